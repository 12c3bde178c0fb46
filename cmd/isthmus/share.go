package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var shareObject = object[client.Share]{
	what: "share",
	all:  func(w client.AccessConfig) []client.Share { return w.Shares },
	name: func(s client.Share) string { return s.Name },

	heading: "SHARE\tBUCKET\tREGION\tROLES",
	row:     func(s client.Share) []any { return []any{s.Name, s.Bucket, orDash(s.Region), len(s.Roles)} },
	lines: func(s client.Share) [][]any {
		rows := [][]any{{"share", s.Name}, {"bucket", s.Bucket}, {"region", orDash(s.Region)}, {"kms key", orDash(s.KMSKey)}, {"account", orDash(s.Account)}}
		for _, r := range s.Roles {
			rows = append(rows, []any{"role of " + r.Group + "/" + r.Role, orDash(r.ARN), orDash(r.ExternalID)})
		}
		return rows
	},
	remove: func(ctx context.Context, c *client.Client, name string) error { return c.RemoveShare(ctx, name) },
	left: func(s client.Share) string {
		return fmt.Sprintf("the objects of the share stay in %s. Delete those whose keys begin with CLUSTER/data/%s/, where CLUSTER is the name of the cluster", s.Bucket, s.Name)
	},
}

func newShare() *cobra.Command {
	return parent("share", "Define the bucket in which a set of topics is stored",
		"  isthmus share create orders --bucket s3://acme-orders --region eu-west-1\n  isthmus share list",
		newShareCreate(), shareObject.listCommand(), newShareDescribe(), newShareAlter(), newShareRole(), newShareCanary(), newShareClaim(), newShareCheck(),
		shareObject.deleteCommand("Delete a share that has neither topics nor grants", "orders"))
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
share once it has a grant (isthmus grant create).`,
		Example: `  isthmus share create orders --bucket s3://acme-orders --region eu-west-1
  isthmus share create orders --bucket s3://acme-orders --role prod/produce=arn:aws:iam::111111111111:role/prod-produce`,
	}
	cmd.Flags().StringVar(&f.bucket, "bucket", "", "URL of the bucket, such as s3://acme-orders/prefix, gs://acme-orders or azblob://orders?account=acme")
	f.add(cmd.Flags())
	listing := addListingFlags(cmd, "share")
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		if f.bucket == "" {
			return usage.Error{Err: errors.New("give --bucket, such as s3://acme-orders (try: isthmus share create --help)")}
		}
		if err := checkBucket(f.bucket); err != nil {
			return usage.Error{Err: fmt.Errorf("--bucket: %w", err)}
		}
		roles, err := parseShareRoles(f.roles)
		if err != nil {
			return err
		}
		w, err := o.client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if err := shareObject.absent(w, args[0]); err != nil {
			return err
		}
		s := client.Share{Name: args[0], Bucket: f.bucket, Region: strings.TrimSpace(f.region), KMSKey: strings.TrimSpace(f.kmsKey), Account: strings.TrimSpace(f.account)}
		if err := o.setRoles(ctx, &s, roles); err != nil {
			return err
		}
		if err := cmp.Or(checkShare(s), checkKey(s)); err != nil {
			return usage.Error{Err: err}
		}
		if err := o.client.PutShare(ctx, s); err != nil {
			return err
		}
		if err := listing.putOfNew(ctx, o, client.ListingChange{Share: s.Name}); err != nil {
			return err
		}
		o.noteRoles(ctx, w, roles)
		return shareObject.done(o, "created", s)
	})
}

func newShareAlter() *cobra.Command {
	var f shareFlags
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change how agents reach a share's bucket, or its entry in the catalogue", Args: cobra.ExactArgs(1),
		Long: `alter changes the region, key, account and roles of a share. The bucket can't change: create another share for another bucket.
Agents learn of the change with their next heartbeat.

--owner, --description, --contact and --listed describe the share for isthmus find. Its topics inherit all but the description.`,
		Example: "  isthmus share alter orders --role billing/fetch=arn:aws:iam::111111111111:role/billing-fetch\n  isthmus share alter orders --remove-role billing/fetch\n" +
			"  isthmus share alter orders --owner 'Team Checkout' --contact orders@acme.example --description 'Orders of the web shop' --listed",
	}
	f.add(cmd.Flags())
	cmd.Flags().StringArrayVar(&f.noRoles, "remove-role", nil, "role to remove, GROUP/ROLE; can be repeated")
	listing := addListingFlags(cmd, "share")
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		roles, err := parseShareRoles(f.roles)
		if err != nil {
			return err
		}
		changed := cmd.Flags().Changed
		reaches := changed("region") || changed("kms-key") || changed("account") || len(roles)+len(f.noRoles) > 0
		if !reaches && !listing.given() {
			return usage.Error{Err: errors.New("nothing to change: give --region, --kms-key, --account, --role, --remove-role, --owner, --description, --contact or --listed")}
		}
		w, err := o.client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		s, err := shareObject.find(ctx, o, w, args[0])
		if err != nil {
			return err
		}
		if err := listing.put(ctx, o, client.ListingChange{Share: s.Name}); err != nil {
			return err
		}
		if !reaches {
			return shareObject.done(o, "altered", s)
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
		if err := checkKey(s); err != nil && (changed("region") || changed("kms-key")) {
			return usage.Error{Err: err}
		}
		if err := removeRoles(&s, f.noRoles); err != nil {
			return err
		}
		if err := o.setRoles(ctx, &s, roles); err != nil {
			return err
		}
		if err := checkShare(s); err != nil {
			return usage.Error{Err: err}
		}
		if err := o.client.PutShare(ctx, s); err != nil {
			return err
		}
		o.noteRoles(ctx, w, roles)
		return shareObject.done(o, "altered", s)
	})
}

func (o *operator) noteRoles(ctx context.Context, w client.AccessConfig, roles []client.ShareRole) {
	for _, r := range roles {
		o.noteNear(ctx, "group", r.Group, groupsOf(w))
	}
}

// parseShareRoles parses GROUP/ROLE=ARN[,EXTERNAL-ID].
func parseShareRoles(texts []string) ([]client.ShareRole, error) {
	var roles []client.ShareRole
	for _, text := range texts {
		who, as, found := strings.Cut(text, "=")
		group, role, whole := strings.Cut(who, "/")
		arn, external, _ := strings.Cut(as, ",")
		if !found || !whole || group == "" || arn == "" {
			return nil, usage.Error{Err: fmt.Errorf("--role %q: write GROUP/ROLE=ARN, such as prod/produce=arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce", text)}
		}
		if err := checkOneOf(namedRoles, role); err != nil {
			return nil, usage.Error{Err: fmt.Errorf("--role %q: there is no role %w", text, err)}
		}
		roles = append(roles, client.ShareRole{Group: group, Role: role, ARN: arn, ExternalID: external})
	}
	return roles, nil
}

func removeRoles(s *client.Share, texts []string) error {
	for _, text := range texts {
		at := slices.IndexFunc(s.Roles, func(r client.ShareRole) bool { return r.Group+"/"+r.Role == text })
		if at < 0 {
			return fmt.Errorf("share %s has no role of %s (isthmus share describe %s lists its roles)", s.Name, text, s.Name)
		}
		s.Roles = slices.Delete(s.Roles, at, at+1)
	}
	return nil
}

// setRoles adds roles, and replaces those of the same group and role. The external id of an AWS role names its cluster and group, so
// that agents of one group can't use the role of another by mistake.
func (o *operator) setRoles(ctx context.Context, s *client.Share, roles []client.ShareRole) error {
	aws := !strings.HasPrefix(s.Bucket, "gs://") && !strings.HasPrefix(s.Bucket, "azblob://")
	if aws && slices.ContainsFunc(roles, func(r client.ShareRole) bool { return r.ExternalID == "" }) {
		status, err := o.client.Status(ctx)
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
	tidyRoles(s)
	return nil
}
