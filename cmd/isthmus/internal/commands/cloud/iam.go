package cloud

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
	"github.com/isthmusdata/isthmus/iam/policy/hcl"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

func newIAM() *cobra.Command {
	return cli.Parent("iam", "Print the IAM policies that a cluster needs, and test what they allow",
		"  isthmus iam policy --role produce --bucket b --cluster c --share s --group g --region eu-west-1\n  isthmus iam trust --principal arn:aws:iam::222222222222:role/isthmus-agent-g --group g --cluster c",
		newIAMRolePolicy(),
		newIAMPolicy("session-policy", "Print a session policy that limits a session to one share and role", new(string), &policy.Layout{}, &tableScopeFlags{}, policy.Session, policy.TableSession),
		newIAMTrust(), newIAMBucketPolicy(), newIAMKeyPolicy(), newIAMSourcePolicy(), newIAMMSKPolicy(), newIAMEndpointPolicy(),
		newIAMLogTablePolicy(), newIAMLogTableResourcePolicy(), newIAMSimulate(), newIAMWhoami())
}

// printsDocument makes cmd print a policy document.
func printsDocument(cmd *cobra.Command, write func() (policy.Document, error)) *cobra.Command {
	format := cmd.Flags().StringP("output", "o", "json", `output format: json, or hcl, which is data "aws_iam_policy_document" for Terraform`)
	compact := cmd.Flags().Bool("compact", false, "print JSON without whitespace, which IAM does not count")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		d, err := write()
		if err != nil {
			return faultsOf(cmd, err)
		}
		text := d.Indent() + "\n"
		switch {
		case *format == "hcl" && !*compact:
			text = hcl.Document(strings.ReplaceAll(cmd.Name(), "-", "_"), d)
		case *format == "json" && *compact:
			text = d.JSON() + "\n"
		case *format != "json":
			return usage.Error{Err: fmt.Errorf("--output %q: write json, or hcl without --compact", *format)}
		}
		_, err = fmt.Fprint(cmd.OutOrStdout(), text)
		return err
	}
	return cmd
}

// faultsOf names the options that invalid fields came from. It returns other errors unchanged.
func faultsOf(cmd *cobra.Command, err error) error {
	var faults policy.Faults
	if !errors.As(err, &faults) {
		return err
	}
	var wrong []error
	for _, f := range faults {
		wrong = append(wrong, fmt.Errorf("--%s %s", f.Field, f.Reason))
	}
	return usage.Error{Err: fmt.Errorf("%w (try: %s --help)", errors.Join(wrong...), cmd.CommandPath())}
}

// layoutFlags adds flags for where a cluster stores its objects.
func layoutFlags(f *pflag.FlagSet, l *policy.Layout) {
	f.StringVar(&l.Bucket, "bucket", "", "name of the bucket")
	f.StringVar(&l.Prefix, "prefix", "", "prefix of all keys, before the name of the cluster")
	f.StringVar(&l.Cluster, "cluster", "", "cluster")
	f.StringVar(&l.Region, "region", "", "region of the bucket, which also gives the partition")
	f.StringVar(&l.Partition, "partition", "", "partition of AWS, such as aws-cn (default: that of --region)")
}

func newIAMRolePolicy() *cobra.Command {
	var l policy.Layout
	var role string
	var tables tableScopeFlags
	cmd := newIAMPolicy("policy", "Print the policy of a role for one share of a bucket", &role, &l, &tables, policy.Permission, policy.TablePermission)
	f := cmd.Flags()
	f.StringVar(&l.Standby.Bucket, "standby-bucket", "", "name of the other bucket of a pair, where the role may do the same")
	f.StringVar(&l.Standby.Prefix, "standby-prefix", "", "as --prefix, in that bucket")
	f.StringVar(&l.Standby.Region, "standby-region", "", "region of that bucket")
	f.StringVar(&l.Standby.KMSKey, "standby-kms-key", "", "ARN of that bucket's KMS key")
	cmd.Long += `

The role standby is for isthmus standby run, switch and failover. It reads, stores and deletes all records of the cluster, in both buckets.

At AWS, the role table also needs the tags that --tags prints. Workers remove them when the grants are gone. isthmus share role creates the
whole role from a group's grants. Control nodes with --log-table also need the policy of isthmus iam log-table-policy.

With --cloud gcp or azure, it prints the custom roles and the conditions for Google Cloud Storage or Azure Blob Storage, and with
--output sh the commands that set them. docs/evidence/iam-truth-table-clouds.md lists what they allow.`
	cmd.Example += `
  isthmus iam policy --role table --bucket b --cluster c --share s --topic orders --topic 'web-*=2027-06-30' --until 90d
  isthmus iam policy --cloud gcp --role fetch --bucket b --cluster c --share s --project p --member serviceAccount:a@p.iam.gserviceaccount.com -o sh
  isthmus iam policy --cloud azure --role jobs --bucket CONTAINER --cluster c --share s --account a --subscription ID --resource-group g --member ID -o hcl`
	return forOtherClouds(withTableTags(cmd, &role, &l, &tables), &role, &l, &tables)
}

func newIAMPolicy(use, short string, role *string, l *policy.Layout, tables *tableScopeFlags,
	write func(iam.Role, policy.Layout) (policy.Document, error), forTables func(policy.Layout, []iam.TableScope) (policy.Document, error),
) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short,
		Long: short + `, as JSON on standard output. The roles are produce (store new objects under its group's prefix), fetch
(read the objects of one share), jobs (list, read, store and delete objects and tables of one share), table (read some tables, for query
engines) and control (the control plane's own objects). docs/evidence/iam-truth-table.md lists what each role may do. Agents with the
role mirror use produce at the mirror's share, and fetch at the share of its source.`,
		Example: "  isthmus iam " + use + " --role produce --bucket b --cluster c --share s --group g --region eu-west-1\n  isthmus iam " + use + " --role fetch --bucket b --cluster c --share s --output hcl",
	}
	f := cmd.Flags()
	layoutFlags(f, l)
	f.StringVar(role, "role", "", "produce, fetch, jobs, table, control or standby")
	tables.add(f)
	f.StringVar(&l.Share, "share", "", "share")
	f.StringVar(&l.Group, "group", "", "group of agents, for the role produce")
	f.StringVar(&l.KMSKey, "kms-key", "", "ARN of the KMS key that encrypts the objects")
	f.BoolVar(&l.Multipart, "multipart", false, "allow multipart uploads, which only agents with the role jobs need (their policy always allows them)")
	f.BoolVar(&l.WithoutConditionalWrites, "without-conditional-writes", false, "allow objects to be overwritten: only for servers that don't know s3:if-none-match, never for AWS")
	return printsDocument(cmd, func() (policy.Document, error) {
		scopes, err := tables.scopes(*role)
		switch {
		case err != nil:
			return policy.Document{}, err
		case *role == grants.Table:
			return forTables(*l, scopes)
		}
		return write(iam.Role(*role), *l)
	})
}

func newIAMTrust() *cobra.Command {
	var s policy.TableTrustSpec
	var cluster, role string
	cmd := &cobra.Command{
		Use: "trust", Short: "Print the trust policy that lets agents assume a role in the bucket's account",
		Long: `trust prints the trust policy that lets agents assume a role in the bucket's account. Agents in AWS do so with their own role. Agents
in Google Cloud and Azure do so with their service account or managed identity, and need no AWS credentials. For Azure, the role's account
needs an identity provider for https://sts.windows.net/TENANT/, with the audience of --azure-audience. Google needs none.

With --role table, it lets query engines and isthmus catalog assume the role. --principal may then also be a user or a whole account.`,
		Example: `  isthmus iam trust --principal arn:aws:iam::222222222222:role/isthmus-agent-g --group g --cluster c
  isthmus iam trust --trust-mode arn --principal arn:aws:iam::222222222222:role/isthmus-agent-g --group g --external-id c/g
  isthmus iam trust --google-id 112233445566778899001 --group g
  isthmus iam trust --azure-identity TENANT/OBJECT --azure-audience api://APP-ID/aws --account 111111111111 --group g
  isthmus iam trust --role table --principal 333333333333 --catalog-role arn:aws:iam::111111111111:role/isthmus-catalog --group g --cluster c`,
	}
	f := cmd.Flags()
	f.StringVar((*string)(&s.Mode), "trust-mode", string(policy.ByCondition), "condition (a role that is deleted and created again stays trusted) or arn (it does not, and must exist first)")
	f.StringSliceVar(&s.Principals, "principal", nil, "ARN of the agents' role in their own account; can be repeated")
	f.StringVar(&role, "role", "", "table, for query engines (default: any role of agents)")
	f.StringSliceVar(&s.Catalogs, "catalog-role", nil, "with --role table: ARN of the role with which isthmus catalog runs; can be repeated")
	f.StringVar(&s.Group, "group", "", "group of agents, which is the prefix of its session names")
	f.StringVar(&cluster, "cluster", "", "cluster, for the external id CLUSTER/GROUP")
	f.StringVar(&s.ExternalID, "external-id", "", "external id (default CLUSTER/GROUP)")
	f.StringVar(&s.OrgID, "org-id", "", "AWS organization that the agents' account must belong to")
	f.StringSliceVar(&s.SourceVPCEs, "source-vpce", nil, "VPC endpoint of STS that requests must come through; can be repeated")
	f.StringSliceVar(&s.GoogleIDs, "google-id", nil, "unique id of the agents' service account in Google Cloud; can be repeated")
	f.StringVar(&s.GoogleAudience, "google-audience", policy.GoogleAudience, "audience of its tokens, as the agents' --sts-audience")
	f.StringSliceVar(&s.AzureIdentities, "azure-identity", nil, "TENANT/OBJECT of the agents' managed identity in Azure; can be repeated")
	f.StringVar(&s.AzureAudience, "azure-audience", "", "audience of its tokens: the agents' --sts-audience, or their --login-audience with /aws at the end")
	f.StringVar(&s.Account, "account", "", "account of the role, 12 digits; for --azure-identity")
	f.StringVar(&s.Partition, "partition", "aws", "partition of the role, such as aws-cn; for --azure-identity")
	f.BoolVar(&s.AllowSessionTags, "allow-session-tags", false, "allow session tags, which EKS Pod Identity sets")
	f.BoolVar(&s.WithoutExternalID, "without-external-id", false, "require no external id: only for servers that don't know sts:ExternalId, never for AWS")
	return printsDocument(cmd, func() (policy.Document, error) {
		if s.ExternalID == "" && cluster != "" && !s.WithoutExternalID && len(s.Principals)+len(s.Catalogs) > 0 {
			s.ExternalID = cluster + "/" + s.Group
		}
		d, err := trustOf(role, s)
		if note := cloudsetup.PathsLeftOut(d); err == nil && note != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "note:", note)
		}
		return d, err
	})
}

const listedRolesOnly = "keep out the roles that isthmus invite create and isthmus share role create"

const pathOfGrants = "path of the roles that isthmus invite create and isthmus share role create (default: /)"

func newIAMBucketPolicy() *cobra.Command {
	var s policy.BucketSpec
	cmd := &cobra.Command{
		Use: "bucket-policy", Short: "Print a bucket policy that denies what nobody should do, and allows nothing",
		Example: "  isthmus iam bucket-policy --bucket b --cluster c\n  isthmus iam bucket-policy --bucket b --cluster c --network-account 222222222222 --break-glass arn:aws:iam::111111111111:role/break-glass",
	}
	f := cmd.Flags()
	layoutFlags(f, &s.Layout)
	f.StringVar(&s.KMSKey, "kms-key", "", "ARN of the bucket's KMS key; requests may name no other but those of --share-key")
	f.StringSliceVar(&s.ShareKeys, "share-key", nil, "ARN of a KMS key that a share uses instead of the bucket's; can be repeated")
	f.StringSliceVar(&s.NetworkAccounts, "network-account", nil, "account whose VPC endpoints requests must come through; can be repeated; does not work for readers behind NAT")
	f.StringSliceVar(&s.Roles, "data-role", nil, "ARN of a role that may read or write data, which the policy denies to all others but those of invitations; can be repeated")
	f.StringVar(&s.Account, "account", "", "account of the bucket, which has the roles of invitations (default: that of all --data-role)")
	f.BoolVar(&s.ListedRolesOnly, "listed-roles-only", false, listedRolesOnly)
	f.StringSliceVar(&s.PinWriters, "pin-writer", nil, "ARN of the control nodes' role, which alone may then store the pin of control --publish-pin; can be repeated")
	f.StringSliceVar(&s.BreakGlass, "break-glass", nil, "ARN of a role for emergencies, exempt from --network-account and --data-role; can be repeated")
	f.StringSliceVar(&s.Recovery, "recovery-role", nil, "ARN of a role like those of --break-glass, which may also overwrite data and store replicas; can be repeated")
	f.StringVar(&s.RolePath, "role-path", "", pathOfGrants)
	f.BoolVar(&s.WithoutConditionalWrites, "without-conditional-writes", false, "allow objects to be overwritten: only for servers that don't know s3:if-none-match, never for AWS")
	return printsDocument(cmd, func() (policy.Document, error) {
		s.Region = cmp.Or(s.Region, shares.KeyRegion(s.KMSKey))
		return policy.Bucket(s)
	})
}

func newIAMKeyPolicy() *cobra.Command {
	var s policy.KeySpec
	cmd := &cobra.Command{
		Use: "kms-policy", Short: "Print the policy of a bucket's KMS key",
		Example: "  isthmus iam kms-policy --bucket b --cluster c --region eu-west-1 --account 111111111111 --encrypt-role arn:aws:iam::111111111111:role/isthmus-c-s-g-produce",
	}
	f := cmd.Flags()
	layoutFlags(f, &s.Layout)
	f.StringVar(&s.Account, "account", "", "account of the key and the bucket, 12 digits")
	f.StringSliceVar(&s.Encrypt, "encrypt-role", nil, "ARN of a role that stores objects; can be repeated")
	f.StringSliceVar(&s.Decrypt, "decrypt-role", nil, "ARN of a role that reads objects; can be repeated")
	f.StringSliceVar(&s.Recovery, "recovery-role", nil, "ARN of a role that restores, copies or replicates the bucket; can be repeated")
	f.StringVar(&s.RolePath, "role-path", "", pathOfGrants)
	f.StringVar(&s.Share, "share", "", "the only share that uses the key (default: any of the cluster)")
	f.BoolVar(&s.ListedRolesOnly, "listed-roles-only", false, listedRolesOnly)
	f.BoolVar(&s.Deletable, "allow-deletion", false, "allow the key's deletion, after which nobody can read its records")
	return printsDocument(cmd, func() (policy.Document, error) { return policy.Key(s) })
}

func newIAMSourcePolicy() *cobra.Command {
	var s policy.SourceSpec
	cmd := &cobra.Command{
		Use: "source-policy", Short: "Print the policy of the agents' role in their own account",
		Long: `source-policy prints the policy of the agents' role in their own account. isthmus names the roles that it creates
isthmus-CLUSTER-SHARE-GROUP-ACCESS. With * for the share, agents may also assume those of later shares, such as a mirror's. Each role's
trust policy still decides who gets it.`,
		Example: "  isthmus iam source-policy --assume-role 'arn:aws:iam::111111111111:role/isthmus-c-*-g-produce'\n  isthmus iam source-policy --assume-role arn:aws:iam::111111111111:role/isthmus-c-s-g-produce --cluster c",
	}
	cmd.Flags().StringSliceVar(&s.Roles, "assume-role", nil, "ARN of a role in the bucket's account, in whose name * may stand for the share; can be repeated")
	cmd.Flags().StringVar(&s.Cluster, "cluster", "", "cluster where the agents log in by aws-oidc")
	cmd.Flags().BoolVar(&s.Azure, "azure", false, "allow tokens for Azure, which agents need for shares in azblob:// buckets")
	return printsDocument(cmd, func() (policy.Document, error) { return policy.Source(s) })
}

func newIAMMSKPolicy() *cobra.Command {
	cmd := &cobra.Command{
		Use: "msk-policy", Short: "Print the policy with which mirrors read topics of Amazon MSK",
		Example: "  isthmus iam msk-policy --msk arn:aws:kafka:eu-west-1:222222222222:cluster/prod/1234abcd-2 --topic orders,carts",
	}
	arn := cmd.Flags().String("msk", "", "ARN of the cluster at MSK")
	topics := cmd.Flags().StringSlice("topic", nil, "topic at MSK, or a pattern with *; can be repeated")
	return printsDocument(cmd, func() (policy.Document, error) { return policy.MSK(*arn, *topics) })
}

func newIAMEndpointPolicy() *cobra.Command {
	var s policy.EndpointSpec
	cmd := &cobra.Command{
		Use: "endpoint-policy", Short: "Print the policy of a VPC endpoint for S3",
		Example: "  isthmus iam endpoint-policy --bucket b --account 111111111111 --region eu-west-1 --ecr",
	}
	f := cmd.Flags()
	f.StringSliceVar(&s.Buckets, "bucket", nil, "name of a bucket; can be repeated")
	f.StringVar(&s.Account, "account", "", "account that owns the buckets and the roles that agents assume, 12 digits")
	f.StringVar(&s.Region, "region", "", "region of the endpoint")
	f.StringVar(&s.Partition, "partition", "", "partition of AWS, such as aws-cn (default: that of --region)")
	f.BoolVar(&s.ECR, "ecr", false, "allow container images from ECR, which stores them in S3")
	return printsDocument(cmd, func() (policy.Document, error) { return policy.Endpoint(s) })
}

// simulation is what isthmus iam simulate prints.
type simulation struct {
	Decision string `json:"decision"` // allow, implicit deny or explicit deny
	By       string `json:"by"`
	Sid      string `json:"sid,omitempty"`
}

func newIAMSimulate() *cobra.Command {
	var identity, resource, sets []string
	var session, trust, principal, expect string
	var r eval.Request
	cmd := &cobra.Command{
		Use: "simulate", Short: "Evaluate policies in files for a request, without AWS",
		Long: `simulate evaluates policies in files for one request, as IAM does: any statement that denies the request wins, and a request that no
statement allows is denied. The request has only the condition keys of --context. With --expect, any other answer is an error.`,
		Example: "  isthmus iam simulate --policy produce.json --action s3:PutObject --resource arn:aws:s3:::b/c/data/s/g/x --context s3:if-none-match='*'\n  isthmus iam simulate --trust trust.json --action sts:AssumeRole --context sts:ExternalId=c/g --context aws:PrincipalAccount=222222222222 --expect allow",
	}
	f := cmd.Flags()
	f.StringArrayVar(&identity, "policy", nil, "file with a policy of the caller; can be repeated")
	f.StringVar(&session, "session-policy", "", "file with the session policy")
	f.StringArrayVar(&resource, "resource-policy", nil, "file with the policy of a bucket, a key or an endpoint; can be repeated")
	f.StringVar(&trust, "trust", "", "file with the trust policy of a role, to be evaluated alone")
	f.StringVar(&principal, "principal", "", "ARN of the caller")
	f.StringVar(&r.Action, "action", "", "action, such as s3:GetObject")
	f.StringVar(&r.Resource, "resource", "", "ARN of the resource")
	f.StringArrayVar(&sets, "context", nil, "condition key, KEY=VALUE; can be repeated")
	f.StringVar(&expect, "expect", "", "allow or deny: any other result is an error")
	out := cli.AddOutputFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if !strings.Contains(r.Action, ":") {
			return usage.Error{Err: fmt.Errorf("--action %q: write an action such as s3:GetObject", r.Action)}
		}
		if expect != "" && expect != "allow" && expect != "deny" {
			return usage.Error{Err: fmt.Errorf("--expect %q: write allow or deny", expect)}
		}
		r.Context = map[string][]string{}
		for _, text := range sets {
			key, value, found := strings.Cut(text, "=")
			if !found || !strings.Contains(key, ":") {
				return usage.Error{Err: fmt.Errorf("--context %q: write KEY=VALUE, such as s3:if-none-match='*'", text)}
			}
			r.Context[key] = append(r.Context[key], value)
		}
		d, err := simulate(identity, resource, session, trust, principal, r)
		if err != nil {
			return err
		}
		o := &cli.Operator{Out: cmd.OutOrStdout(), JSON: out.JSON()}
		if err := o.Print(simulation{d.Effect.String(), d.By, d.Sid}, "", [][]any{{d.String()}}); err != nil {
			return err
		}
		if expect != "" && d.Allowed() != (expect == "allow") {
			return fmt.Errorf("the answer to %s on %s is %v, but --expect is %s", r.Action, r.Resource, d, expect)
		}
		return nil
	}
	return cmd
}

func simulate(identity, resource []string, session, trust, principal string, r eval.Request) (d eval.Decision, err error) {
	if trust != "" {
		if len(identity)+len(resource) > 0 || session != "" {
			return d, usage.Error{Err: errors.New("--trust is evaluated alone: leave out the other files")}
		}
		doc, err := readDocument(trust)
		if err != nil {
			return d, err
		}
		return eval.Trusts(doc, r), nil
	}
	if len(identity)+len(resource) == 0 {
		return d, usage.Error{Err: errors.New("give a file with --policy, --resource-policy or --trust; isthmus iam policy prints one")}
	}
	set := eval.Set{Principal: principal}
	if set.Identity, err = readDocuments(identity); err != nil {
		return d, err
	}
	if set.Resource, err = readDocuments(resource); err != nil {
		return d, err
	}
	if session != "" {
		doc, err := readDocument(session)
		if err != nil {
			return d, err
		}
		set.Session = &doc
	}
	return eval.Evaluate(set, r), nil
}

func readDocuments(paths []string) (docs []policy.Document, err error) {
	for _, path := range paths {
		d, err := readDocument(path)
		if err != nil {
			return nil, err
		}
		docs = append(docs, d)
	}
	return docs, nil
}

func readDocument(path string) (policy.Document, error) {
	b, err := userfile.Read(path, userfile.Config)
	if err != nil {
		return policy.Document{}, err
	}
	if b, err = userfile.Text(b); err != nil {
		return policy.Document{}, fmt.Errorf("%s: %w", path, err)
	}
	d, err := policy.Parse(b)
	if err != nil {
		return d, fmt.Errorf("%s: %w", path, userfile.ExplainJSON(err))
	}
	return d, nil
}

// whoami is the identity of this machine's AWS credentials.
type whoami struct {
	ARN     string `json:"arn"`
	Account string `json:"account"`
	UserID  string `json:"user_id"`
}

func newIAMWhoami() *cobra.Command {
	var region, endpoint string
	cmd := &cobra.Command{
		Use: "whoami", Short: "Print the identity of this machine's AWS credentials",
		Example: "  isthmus iam whoami --region eu-west-1",
	}
	cmd.Flags().StringVar(&region, "region", "", "region whose STS to call (default: that of the environment)")
	cmd.Flags().StringVar(&endpoint, "sts-endpoint", "", "URL of STS, if it is not AWS's")
	out := cli.AddOutputFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), cli.AWSTimeout)
		defer cancel()
		c, err := awsconfig.Load(ctx, config.WithRegion(region))
		if err != nil {
			return fmt.Errorf("read the AWS configuration: %w", err)
		}
		if c.Region == "" {
			return usage.Error{Err: errors.New("--region is missing: name one such as eu-west-1, or set AWS_REGION")}
		}
		answer, err := sts.NewFromConfig(c, func(o *sts.Options) {
			if endpoint != "" {
				o.BaseEndpoint = &endpoint
			}
		}).GetCallerIdentity(ctx, nil)
		if err != nil {
			return fmt.Errorf("ask STS for the identity: %w (set AWS_PROFILE, or run the command where the agent runs)", err)
		}
		w := whoami{aws.ToString(answer.Arn), aws.ToString(answer.Account), aws.ToString(answer.UserId)}
		return (&cli.Operator{Out: cmd.OutOrStdout(), JSON: out.JSON()}).Print(w, "", [][]any{{"arn", w.ARN}, {"account", w.Account}, {"user id", w.UserID}})
	}
	return cmd
}
