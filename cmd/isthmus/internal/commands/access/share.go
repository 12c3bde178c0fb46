package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var shareObject = object[client.Share]{
	what: "share",
	all:  func(w client.AccessConfig) []client.Share { return w.Shares },
	name: func(s client.Share) string { return s.Name },

	lines: func(s client.Share) [][]any {
		rows := [][]any{{"share", s.Name}, {"bucket", s.Bucket}, {"region", words.OrDash(s.Region)}, {"kms key", words.OrDash(s.KMSKey)}, {"account", words.OrDash(s.Account)}}
		if s.Standby.Bucket != "" {
			rows = append(rows, []any{"standby", s.Standby.Bucket, words.OrDash(s.Standby.KMSKey)})
		}
		for _, r := range s.Roles {
			rows = append(rows, []any{"role of " + r.Group + "/" + r.Role, words.OrDash(r.ARN), words.OrDash(r.ExternalID)})
		}
		return rows
	},
	remove: func(ctx context.Context, c *client.Client, name string) error { return c.RemoveShare(ctx, name) },
	guard:  guardDeletedTopics,
	left: func(s client.Share) string {
		return fmt.Sprintf("the objects of the share stay in %s. Delete those whose keys begin with CLUSTER/data/%s/, where CLUSTER is the name of the cluster", s.Bucket, s.Name)
	},
}

// guardDeletedTopics needs a yes if a share has topics that could still be restored, because they go with it.
func guardDeletedTopics(ctx context.Context, o *cli.Operator, share string) error {
	deleted, err := o.Client.DeletedTopics(ctx)
	if err != nil {
		return err
	}
	for _, d := range deleted {
		if d.Share == share {
			return o.NeedYes(fmt.Sprintf("the deleted topic %s could no longer be restored", d.Name))
		}
	}
	return nil
}

func newShare() *cobra.Command {
	return cli.Parent("share", "Define the bucket in which a set of topics is stored",
		"  isthmus share create orders --bucket s3://acme-orders --region eu-west-1\n  isthmus share list",
		newShareCreate(), newShareList(), newShareDescribe(), newShareAlter(), newShareRole(), newShareCanary(), newShareClaim(), newShareCheck(),
		newShareEncrypt(), shareObject.deleteCommand("Delete a share that has neither topics nor grants", "orders"))
}

// shareFlags holds the flags of a share.
type shareFlags struct {
	bucket, region, kmsKey, account string
	roles, noRoles                  []string
}

func (f *shareFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.region, "region", "", "region of the bucket")
	flags.StringVar(&f.kmsKey, "kms-key", "", "ARN of the KMS key that encrypts the bucket's objects")
	flags.StringVar(&f.account, "account", "", "account that must own the bucket, 12 digits")
	flags.StringArrayVar(&f.roles, "role", nil, "IAM role for a group's agents, GROUP/ROLE=ARN[,EXTERNAL-ID]; the default external id is CLUSTER/GROUP; with gs:// buckets GROUP/ROLE=SERVICE-ACCOUNT[,PROVIDER], with azblob:// GROUP/ROLE=CLIENT-ID,TENANT-ID; can be repeated")
}

func newShareCreate() *cobra.Command {
	var f shareFlags
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a share", Args: cobra.ExactArgs(1),
		Long: `create creates a share: a named set of topics whose records are stored in one bucket. The bucket can't change later. Use separate
shares for data that must stay separate, because each object in the bucket holds records of many topics of a share. A group can use the
share once it has a grant (isthmus grant create).

Without --bucket, the share gets the bucket and the KMS key of the share default.
With --bucket and without --kms-key, it has no KMS key, and create warns if another share of its bucket has one. --kms-key '' ends the warning.`,
		Example: `  isthmus share create scores
  isthmus share create orders --bucket s3://acme-orders --region eu-west-1
  isthmus share create orders --bucket s3://acme-orders --role prod/produce=arn:aws:iam::111111111111:role/prod-produce`,
	}
	cmd.Flags().StringVar(&f.bucket, "bucket", "", "URL of the bucket, such as s3://acme-orders/prefix, gs://acme-orders or azblob://orders?account=acme (default: that of the share default)")
	f.add(cmd.Flags())
	listing := shares.AddListingFlags(cmd.Flags(), "share")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if err := shares.CheckBucket(f.bucket); err != nil && cmd.Flags().Changed("bucket") {
			return usage.Error{Err: fmt.Errorf("--bucket: %w", err)}
		}
		roles, err := parseShareRoles(f.roles)
		if err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if err := shareObject.absent(w, args[0]); err != nil {
			return err
		}
		s := client.Share{Name: args[0], Bucket: f.bucket, Region: strings.TrimSpace(f.region), KMSKey: strings.TrimSpace(f.kmsKey), Account: strings.TrimSpace(f.account)}
		if f.bucket == "" {
			if !shares.InDefaultBucket(&s, w.Shares) {
				return usage.Error{Err: errors.New("give --bucket, such as s3://acme-orders, because there is no share default whose bucket it could use")}
			}
			if cmd.Flags().Changed("kms-key") {
				s.KMSKey = strings.TrimSpace(f.kmsKey)
			} else if note := shares.InheritKey(ctx, &s, w.Shares); note != "" {
				o.Note("%s", note)
			}
		}
		if note := shares.MissingKey(s, w.Shares); note != "" && !cmd.Flags().Changed("kms-key") {
			o.Note("%s", note)
		}
		if err := setRoles(ctx, o, &s, roles); err != nil {
			return err
		}
		if err := cmp.Or(shares.Check(s), shares.CheckKey(s)); err != nil {
			return usage.Error{Err: err}
		}
		if err := o.Client.PutShare(ctx, s); err != nil {
			return err
		}
		if err := listing.PutOfNew(ctx, o, client.ListingChange{Share: s.Name}); err != nil {
			return err
		}
		noteRoles(ctx, o, w, roles)
		return shareObject.done(o, "created", s)
	})
}

func newShareAlter() *cobra.Command {
	var f shareFlags
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change how agents reach a share's bucket, or its owner and description", Args: cobra.ExactArgs(1),
		Long: `alter changes the region, key, account and roles of a share. The bucket can't change: create another share for another bucket.
Agents learn of the change with their next heartbeat.

--owner, --description, --contact and --listed describe the share for isthmus find. Its topics inherit all but the description.`,
		Example: "  isthmus share alter orders --role billing/fetch=arn:aws:iam::111111111111:role/billing-fetch\n  isthmus share alter orders --remove-role billing/fetch\n" +
			"  isthmus share alter orders --owner 'Team Checkout' --contact orders@acme.example --description 'Orders of the web shop' --listed",
	}
	f.add(cmd.Flags())
	cli.AcceptYes(cmd)
	cmd.Flags().StringArrayVar(&f.noRoles, "remove-role", nil, "role to remove, GROUP/ROLE; can be repeated")
	listing := shares.AddListingFlags(cmd.Flags(), "share")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		roles, err := parseShareRoles(f.roles)
		if err != nil {
			return err
		}
		changed := cmd.Flags().Changed
		reaches := changed("region") || changed("kms-key") || changed("account") || len(roles)+len(f.noRoles) > 0
		if !reaches && !listing.Given() {
			return usage.Error{Err: errors.New("nothing to change: give --region, --kms-key, --account, --role, --remove-role, --owner, --description, --contact or --listed")}
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		s, err := shareObject.find(ctx, o, w, args[0])
		if err != nil {
			return err
		}
		if changed("region") {
			s.Region = strings.TrimSpace(f.region)
		}
		if changed("kms-key") {
			s.KMSKey = strings.TrimSpace(f.kmsKey)
		}
		if changed("account") {
			s.Account = strings.TrimSpace(f.account)
		}
		if err := shares.CheckKey(s); err != nil && (changed("region") || changed("kms-key")) {
			return usage.Error{Err: err}
		}
		if err := removeRoles(&s, f.noRoles); err != nil {
			return err
		}
		if err := setRoles(ctx, o, &s, roles); err != nil {
			return err
		}
		if err := shares.Check(s); err != nil && reaches {
			return usage.Error{Err: err}
		}
		if err := listing.Put(ctx, o, client.ListingChange{Share: s.Name}); err != nil {
			return err
		}
		if !reaches {
			return shareObject.done(o, "altered", s)
		}
		if err := o.Client.PutShare(ctx, s); err != nil {
			return err
		}
		noteRoles(ctx, o, w, roles)
		return shareObject.done(o, "altered", s)
	})
}

func noteRoles(ctx context.Context, o *cli.Operator, w client.AccessConfig, roles []client.ShareRole) {
	for _, r := range roles {
		o.NoteNear(ctx, "group", r.Group, cli.GroupsOf(w))
	}
}

// parseShareRoles parses GROUP/ROLE=ARN[,EXTERNAL-ID].
func parseShareRoles(texts []string) ([]client.ShareRole, error) {
	var roles []client.ShareRole
	for _, text := range texts {
		who, as, found := strings.Cut(text, "=")
		group, role, whole := strings.Cut(who, "/")
		role = grants.ParseAccess(role)
		arn, external, _ := strings.Cut(as, ",")
		if !found || !whole || group == "" || arn == "" {
			return nil, usage.Error{Err: fmt.Errorf("--role %q: write GROUP/ROLE=ARN, such as prod/produce=arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce", text)}
		}
		if err := cli.CheckOneOf(grants.NamedRoles, role); err != nil {
			return nil, usage.Error{Err: fmt.Errorf("--role %q: there is no role %w", text, err)}
		}
		roles = append(roles, client.ShareRole{Group: group, Role: role, ARN: arn, ExternalID: external})
	}
	return roles, nil
}

func removeRoles(s *client.Share, texts []string) error {
	for _, text := range texts {
		group, role, _ := strings.Cut(text, "/")
		at := slices.IndexFunc(s.Roles, func(r client.ShareRole) bool { return r.Group == group && r.Role == grants.ParseAccess(role) })
		if at < 0 {
			return fmt.Errorf("share %s has no role of %s (isthmus share describe %s lists its roles)", s.Name, text, s.Name)
		}
		s.Roles = slices.Delete(s.Roles, at, at+1)
	}
	return nil
}

// setRoles adds roles, and replaces those of the same group and role. The external id of an AWS role names its cluster and group, so
// that agents of one group can't use the role of another by mistake.
func setRoles(ctx context.Context, o *cli.Operator, s *client.Share, roles []client.ShareRole) error {
	aws := !strings.HasPrefix(s.Bucket, "gs://") && !strings.HasPrefix(s.Bucket, "azblob://")
	if aws && slices.ContainsFunc(roles, func(r client.ShareRole) bool { return r.ExternalID == "" }) {
		status, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		for i, r := range roles {
			if r.ExternalID == "" {
				roles[i].ExternalID = status.Cluster + "/" + r.Group
			}
		}
	}
	for _, r := range roles {
		s.Roles = slices.DeleteFunc(s.Roles, func(have client.ShareRole) bool { return have.Group == r.Group && have.Role == r.Role })
		s.Roles = append(s.Roles, r)
	}
	shares.TidyRoles(s)
	return nil
}

// shownShare is a share as list and describe print it.
type shownShare struct {
	client.Share
	Encryption client.ShareEncryption `json:"encryption"`
	Listing    client.Listing         `json:"listing,omitzero"`
}

func newShareList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the shares", Example: "  isthmus share list --output json"}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		w, err := o.Client.AccessConfigWithOlderGroups(ctx)
		if err != nil {
			return err
		}
		all, rows := make([]shownShare, len(w.Shares)), make([][]any, len(w.Shares))
		for i, s := range w.Shares {
			all[i] = shownShare{Share: s, Encryption: w.Encryption[s.Name]}
			rows[i] = []any{s.Name, s.Bucket, words.OrDash(s.Region), len(s.Roles), describeEncryption(all[i].Encryption)}
		}
		return o.Print(all, "SHARE\tBUCKET\tREGION\tROLES\tENCRYPTED", rows)
	})
}

func newShareDescribe() *cobra.Command {
	cmd := &cobra.Command{Use: "describe NAME", Short: "Show everything about one share", Args: cobra.ExactArgs(1), Example: "  isthmus share describe orders"}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		w, err := o.Client.AccessConfigWithOlderGroups(ctx)
		if err != nil {
			return err
		}
		s, err := shareObject.find(ctx, o, w, args[0])
		if err != nil {
			return err
		}
		l, err := shares.ListingOf(ctx, o, "share", s.Name)
		if err != nil {
			return err
		}
		e := w.Encryption[s.Name]
		return o.Print(shownShare{s, e, l}, "", slices.Concat(shareObject.lines(s), [][]any{{"encrypted", describeEncryption(e)}}, shares.ListingLines(l)))
	})
}
