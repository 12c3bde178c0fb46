package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newShareRole() *cobra.Command {
	var group, access string
	cmd := &cobra.Command{
		Use: "role NAME", Short: "Create or repair the role with which a group uses a share's bucket", Args: cobra.ExactArgs(1),
		Long: `role creates the role with which a group's agents use the share's bucket, and names it in the share. The role allows only that share
and access, and trusts only those agents. The group must have a grant there.

With --access table, the role is for the group's query engines. It may read the tables of the group's grants, each until its end. Run the
command again when the group gets another grant or a later end. The role trusts isthmus catalog, and the account that was invited or those
of --principal. Without --principal, a role that exists keeps whom it trusts.

It uses this machine's credentials: those of AWS, or gcloud or az. With --print it prints commands or Terraform instead.`,
		Example: `  isthmus share role orders --group analytics --access fetch
  isthmus share role orders --group analytics --access fetch --print terraform > role.tf
  isthmus share role orders --group lake --access table --principal 333333333333
  isthmus share role orders --group analytics --access fetch --bucket-role arn:aws:iam::222222222222:role/readers`,
	}
	cmd.Flags().StringVar(&group, "group", "", "group of agents")
	cmd.Flags().StringVar(&access, "access", accessFetch, "fetch, produce, jobs or table")
	flags := addSetupFlags(cmd)
	return asOperator(cmd, func(_ context.Context, o *operator, args []string) error {
		if group == "" {
			return usage.Error{Err: errors.New("--group is missing: name the group whose agents use the role")}
		}
		if err := checkOneOf(namedRoles, access); err != nil {
			return usage.Error{Err: fmt.Errorf("--access %w", err)}
		}
		flags.Repair = true
		result, err := o.setUpBucketRole(cmd, flags, args[0], group, access)
		switch {
		case err != nil:
			return err
		case result.Missing != "":
			return errors.New("no role was created: " + result.Missing)
		case o.json:
			return o.print(result, "", nil)
		}
		return nil
	})
}

// bucketRoleResult is what became of a share's role for a group.
type bucketRoleResult struct {
	Role    string `json:"bucket_role,omitempty"` // that the share names
	Created bool   `json:"created"`
	Printed string `json:"printed,omitempty"` // commands or Terraform that somebody must still apply
	Missing string `json:"missing,omitempty"` // why the role can't be created yet
}

// setUpBucketRole says what a share's role for a group would be, asks, creates or prints it, and names it in the share. The group must have
// a grant there. With JSON output it prints nothing to standard output.
func (o *operator) setUpBucketRole(cmd *cobra.Command, flags *setupFlags, share, group, access string) (result bucketRoleResult, err error) {
	if err := flags.check(); err != nil {
		return result, err
	}
	facts, err := o.client.BucketRoleFacts(o.life, share, group, access)
	if o.answered(); err != nil {
		return result, err
	}
	plan, err := flags.planBucketRole(cmd, facts)
	if err != nil {
		return result, err
	}
	role := plan.Role
	switch {
	case plan.Waits && flags.Repair:
		result.Missing = plan.Note
	case plan.Waits:
		result.Missing = plan.Note
		fmt.Fprintf(flags.talk(o), "\n  %s\n  Then run: %s\n", plan.Note, cloudsetup.RoleCommand(share, group, access))
	case plan.Empty():
		fmt.Fprintf(flags.talk(o), "\n  %s\n", plan.Note)
	default:
		form, err := flags.decide(cmd, o, plan, "")
		if err != nil {
			return result, err
		}
		if role, result, err = flags.carryOut(o, plan, form, facts); err != nil {
			return result, err
		}
	}
	if result.Role = facts.Role().ARN; role.Group == "" {
		return result, nil
	}
	if err := o.client.PutBucketRole(o.life, share, role); err != nil {
		return result, err
	}
	result.Role = role.ARN
	if result.Created && access == accessTable {
		fmt.Fprintf(flags.talk(o), "\n  The role is ready, and %s names it for %s. Its engines read with %s", share, group, role.ARN)
		if strings.HasPrefix(role.ARN, "arn:") && !strings.EqualFold(flags.ExternalID, "none") {
			fmt.Fprintf(flags.talk(o), " and the external id %s", role.ExternalID)
		}
		fmt.Fprintln(flags.talk(o), ".")
	} else if result.Created {
		fmt.Fprintf(flags.talk(o), "\n  The role is ready, and %s names it for %s. Running agents start to use it by themselves.\n", share, group)
	}
	return result, nil
}

// planBucketRole plans the role of a share for a group, or takes the one of --bucket-role.
func (f *setupFlags) planBucketRole(cmd *cobra.Command, facts client.BucketRoleFacts) (*cloudsetup.Plan, error) {
	role, atS3 := client.ShareRole{Group: facts.Group, Role: facts.Access}, strings.HasPrefix(facts.Share.Bucket, "s3://")
	users := "The agents of "
	if facts.Access == accessTable {
		users = "The engines of "
	}
	switch given := strings.TrimSpace(f.role); {
	case len(f.Principals) > 0 && (facts.Access != accessTable || given != ""):
		return nil, usage.Error{Err: errors.New("--principal is for a role that this command creates for the access table: roles of agents trust the group's bindings")}
	case f.ExternalID != "" && (len(f.Principals) == 0 || !atS3):
		return nil, usage.Error{Err: errors.New("--external-id is for a table role at S3, and needs --principal to say who uses it")}
	case strings.EqualFold(given, "none"):
		return &cloudsetup.Plan{Role: role, Note: users + facts.Group + " use the bucket with their own credentials."}, nil
	case given != "":
		role.ARN, role.ExternalID, _ = strings.Cut(given, ",")
		if atS3 && role.ExternalID == "" {
			role.ExternalID = facts.Cluster + "/" + facts.Group
		}
		facts.Share.Roles = []client.ShareRole{role}
		tidyRoles(&facts.Share)
		return &cloudsetup.Plan{Role: facts.Role(), Note: users + facts.Group + " use the bucket as " + facts.Role().ARN + "."}, nil
	}
	if atS3 && facts.BucketAccount == "" && (len(facts.Agents) > 0 || facts.Access == accessTable) && f.print == "" && consoleClient(cmd.Context()) == nil {
		ctx, cancel := context.WithTimeout(cmd.Context(), awsTimeout)
		defer cancel()
		var err error
		if _, f.Account, err = cloudsetup.Caller(ctx, f.Options); err != nil {
			return nil, fmt.Errorf("find the account for the bucket's role: %w; --print and --bucket-role need no credentials", err)
		}
	}
	return cloudsetup.BucketRole(facts, f.Options)
}

// carryOut applies or prints the plan for a bucket's role. It returns the role that the share must name, as far as it is known.
func (f *setupFlags) carryOut(o *operator, plan *cloudsetup.Plan, form string, facts client.BucketRoleFacts) (role client.ShareRole, result bucketRoleResult, err error) {
	if form != "" || plan.Empty() {
		f.showPlan(o, plan, form)
		return plan.Role, bucketRoleResult{Printed: printed(plan, form)}, nil
	}
	ctx, cancel := context.WithTimeout(o.life, setupTimeout)
	defer cancel()
	if role, err = plan.Apply(ctx); err != nil {
		return role, result, err
	}
	if plan.Lacks != "" {
		fmt.Fprintf(o.err, "note: %s\n", plan.Lacks)
	}
	if facts.Access == accessFetch && facts.Share.KMSKey == "" { // with a key, only a worker's object shows that the role can read
		ctx, cancel := context.WithTimeout(ctx, awsTimeout)
		defer cancel()
		if _, err := writeCanary(ctx, facts.Cluster, facts.Share); err != nil {
			fmt.Fprintf(o.err, "Until an agent with the role jobs has run, the role's check reads the canary. If the bucket has none, run isthmus share canary %s: %v\n", facts.Share.Name, err)
		}
	}
	return role, bucketRoleResult{Created: true}, nil
}
