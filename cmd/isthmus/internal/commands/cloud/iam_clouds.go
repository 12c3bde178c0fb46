package cloud

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// cloudPolicy restricts a role in a bucket outside AWS.
type cloudPolicy interface {
	HCL() string
	Commands() string
}

// optionsOf lists the options of iam policy that apply to only one cloud.
var optionsOf = map[string][]string{
	"aws":   {"region", "partition", "kms-key", "without-conditional-writes", "tags", "standby-bucket", "standby-prefix", "standby-region", "standby-kms-key"},
	"gcp":   {"project", "by-folder"},
	"azure": {"account", "subscription", "resource-group"},
}

// forOtherClouds adds --cloud to iam policy. Without it, the command prints the policy for AWS.
func forOtherClouds(cmd *cobra.Command, role *string, l *policy.Layout, tables *tableScopeFlags) *cobra.Command {
	var s cloudpolicy.Spec
	f := cmd.Flags()
	cloud := f.String("cloud", "aws", "aws, gcp (Google Cloud Storage) or azure (Azure Blob Storage)")
	f.StringVar(&s.Member, "member", "", "who gets the role. gcp: such as serviceAccount:EMAIL; azure: the object id of a managed identity or service principal")
	f.StringVar(&s.Project, "project", "", "gcp: project for the custom roles")
	f.BoolVar(&s.ByFolder, "by-folder", false, fmt.Sprintf("gcp: use managed folders instead of conditions; for a member with more than %d shares in a bucket", cloudpolicy.GoogleConditions))
	f.StringVar(&s.Account, "account", "", "azure: storage account")
	f.StringVar(&s.Subscription, "subscription", "", "azure: id of the storage account's subscription")
	f.StringVar(&s.ResourceGroup, "resource-group", "", "azure: resource group of the storage account")
	f.Lookup("output").Usage = "output format: json, hcl (for Terraform), or with --cloud gcp or azure also sh (commands of gcloud or az)"
	f.Lookup("role").Usage = "produce, fetch, jobs, table, control or standby; with --cloud gcp or azure also issuer, for a control plane with --issue-bucket-tokens"
	aws := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name := strings.ToLower(strings.TrimSpace(*cloud))
		if _, known := optionsOf[name]; !known {
			return usage.Error{Err: fmt.Errorf("--cloud %q: write aws, gcp or azure", *cloud)}
		}
		for other, options := range optionsOf {
			for _, option := range options {
				if other != name && f.Changed(option) {
					return usage.Error{Err: fmt.Errorf("--%s is only for --cloud %s: leave it out with --cloud %s", option, other, name)}
				}
			}
		}
		if name == "aws" {
			if f.Changed("member") {
				return usage.Error{Err: errors.New("--member is only for --cloud gcp and azure: on AWS, isthmus iam trust says who may assume a role")}
			}
			if iam.Role(*role) == cloudpolicy.Issuer {
				return usage.Error{Err: errors.New("--role issuer is only for --cloud gcp and azure: at S3, agents assume IAM roles")}
			}
			return aws(cmd, args)
		}
		s.Role, s.Layout = iam.Role(*role), *l
		var p cloudPolicy
		var err error
		if s.Tables, err = tables.scopes(*role); err != nil {
			return err
		}
		if name == "gcp" {
			p, err = cloudpolicy.NewGoogle(s)
		} else {
			p, err = cloudpolicy.NewAzure(s)
		}
		if err != nil {
			return faultsOf(cmd, err)
		}
		return printCloudPolicy(cmd, p)
	}
	return cmd
}

func printCloudPolicy(cmd *cobra.Command, p cloudPolicy) error {
	compact, err := cmd.Flags().GetBool("compact")
	if err != nil {
		return err
	}
	format := cmd.Flag("output").Value.String()
	var text string
	switch {
	case format == "json":
		text = cloudpolicy.JSON(p, compact) + "\n"
	case format == "hcl" && !compact:
		text = p.HCL()
	case format == "sh" && !compact:
		text = p.Commands()
	default:
		return usage.Error{Err: fmt.Errorf("--output %q: write json, or hcl or sh without --compact", format)}
	}
	_, err = fmt.Fprint(cmd.OutOrStdout(), text)
	return err
}
