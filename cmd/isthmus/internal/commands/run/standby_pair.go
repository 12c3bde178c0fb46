package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// pairFlags are the flags of standby create.
type pairFlags struct {
	region, kmsKey, account string
	buckets, keys           []string // of shares
	maxLag                  time.Duration
}

func newStandbyCreate() *cobra.Command {
	var p pairFlags
	cmd := &cobra.Command{
		Use: "create BUCKET", Short: "Pair the cluster's bucket with one in another region", Args: cobra.ExactArgs(1),
		Long: `create makes an empty bucket the cluster's standby, extends the groups' roles to it, and prints the two services that it needs.
Copying between regions of AWS costs about 6 cents for each GB that is produced. Google and Azure need mirrors instead.

A share in the cluster's bucket gets the same place in the standby's. Any other needs --share-bucket, also before it is created.
Run the command again to add one, to change a key or --max-lag, or after a failure. It keeps what you don't name.

It uses this machine's credentials for the buckets and the roles.`,
		Example: `  isthmus standby create 's3://acme-us?region=us-east-1'
  isthmus standby create 's3://acme-us?region=us-east-1' --share-bucket 'orders=s3://orders-us?region=us-east-1'`,
	}
	f := cmd.Flags()
	f.StringVar(&p.region, "region", "", "region of the bucket, if its URL has none")
	f.StringVar(&p.kmsKey, "kms-key", "", "ARN of the KMS key that encrypts the bucket's objects")
	f.StringVar(&p.account, "account", "", "account that must own the bucket, 12 digits; by default that of the cluster's bucket")
	f.StringSliceVar(&p.buckets, "share-bucket", nil, "SHARE=URL: the second bucket of a share that is not in the cluster's bucket")
	f.StringSliceVar(&p.keys, "share-kms-key", nil, "SHARE=ARN: the second KMS key of a share that has a key of its own")
	units.DurationVar(f, &p.maxLag, "max-lag", time.Minute, "status has a problem if a failover would lose more than this")
	roles := setup.NewFlags()
	roles.Add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if err := roles.Check(); err != nil {
			return err
		}
		c, err := reading.Of(ctx, o.Client, reading.AccessConfig, reading.Status)
		if err != nil {
			return err
		}
		pair, err := p.pair(o, args[0], c.AccessConfig)
		if err != nil {
			return err
		}
		if err := learnBucketKey(ctx, o, c.AccessConfig); err != nil {
			return err
		}
		if err := o.Client.ChangePair(ctx, &controlpb.ChangePairRequest{Put: pair, DryRun: true}); err != nil {
			return err
		}
		if err := prepareBuckets(ctx, o, pair, c.AccessConfig, c.Status); err != nil {
			return err
		}
		if err := o.Client.ChangePair(ctx, &controlpb.ChangePairRequest{Put: pair}); err != nil {
			return err
		}
		return errors.Join(printPair(ctx, o, c.Status.Cluster), rewriteRoles(o, roles, c.AccessConfig))
	})
}

// pair returns what the command line asks for. A new place that names no account gets that of the share's first bucket.
func (p *pairFlags) pair(o *cli.Operator, bucket string, w client.AccessConfig) (*controlpb.Pair, error) {
	first := map[string]client.Share{}
	for _, s := range w.Shares {
		first[s.Name] = s
	}
	pair := &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: bucket, Region: p.region, KmsKey: p.kmsKey, Account: p.account}}
	faults := []error{completePlace(topic.DefaultShare, pair.GetStandby(), first[topic.DefaultShare])}
	if o.Flags().Changed("max-lag") {
		if pair.MaxLagMs = p.maxLag.Milliseconds(); p.maxLag < minMaxLag {
			faults = append(faults, fmt.Errorf("--max-lag %v: a copy that keeps up may be %v behind, so allow at least that", p.maxLag, minMaxLag))
		}
	}
	places := map[string]*controlpb.BucketPlace{}
	read := func(flag, form string, texts []string, set func(*controlpb.BucketPlace, string)) {
		for _, text := range texts {
			name, value, _ := strings.Cut(text, "=")
			if name == "" || value == "" {
				faults = append(faults, fmt.Errorf("--%s %q: write %s", flag, text, form))
				continue
			}
			places[name] = cmp.Or(places[name], &controlpb.BucketPlace{})
			set(places[name], value)
		}
	}
	read("share-bucket", "SHARE=URL", p.buckets, func(at *controlpb.BucketPlace, url string) { at.Bucket = url })
	read("share-kms-key", "SHARE=ARN", p.keys, func(at *controlpb.BucketPlace, key string) { at.KmsKey = key })
	for _, name := range slices.Sorted(maps.Keys(places)) {
		if _, exists := first[name]; !exists {
			o.Note("there is no share %s yet: its second place is kept for it", name)
		}
		if places[name].GetBucket() != "" {
			faults = append(faults, completePlace(name, places[name], first[name]))
		}
		pair.Shares = append(pair.Shares, &controlpb.PairedShare{Name: name, Standby: places[name]})
	}
	if err := errors.Join(faults...); err != nil {
		return nil, usage.Error{Err: err}
	}
	return pair, nil
}

// learnBucketKey gives the share default the KMS key of its bucket, of which control nodes know only the URL. Otherwise each share with
// that key, also a later one, would seem to have a key of its own, and would need another at the standby.
func learnBucketKey(ctx context.Context, o *cli.Operator, w client.AccessConfig) error {
	at := slices.IndexFunc(w.Shares, func(s client.Share) bool { return s.Name == topic.DefaultShare })
	if at < 0 || w.Pair != nil {
		return nil
	}
	home := w.Shares[at]
	note := shares.InheritKey(ctx, &home, w.Shares)
	if home.KMSKey != w.Shares[at].KMSKey {
		if err := o.Client.PutShare(ctx, home); err != nil {
			return err
		}
	}
	if note != "" {
		o.Note("%s", note)
	}
	return nil
}

// minMaxLag is the lowest --max-lag. The report about a copy can be 10 seconds old.
const minMaxLag = 15 * time.Second

// completePlace checks a second place, and fills in what follows from its key and from the share's first place.
func completePlace(name string, at *controlpb.BucketPlace, first client.Share) error {
	spec, err := open.Parse(at.GetBucket())
	if err != nil {
		return err
	}
	if spec.Scheme == "s3" && spec.S3.Region == "" {
		at.Region = cmp.Or(at.GetRegion(), shares.KeyRegion(at.GetKmsKey()))
	}
	if first.Standby.Bucket == "" {
		at.Account = cmp.Or(at.GetAccount(), first.Account)
	}
	return shares.CheckKey(shareIn(name, at))
}

func shareIn(name string, at *controlpb.BucketPlace) client.Share {
	return client.Share{Name: name, Bucket: at.GetBucket(), Region: at.GetRegion(), KMSKey: at.GetKmsKey(), Account: at.GetAccount()}
}

// prepareBuckets refuses new second buckets that don't answer, or that somebody else uses. It then claims the cluster's as a copy,
// because a control node would begin a new cluster in an empty bucket.
func prepareBuckets(ctx context.Context, o *cli.Operator, pair *controlpb.Pair, w client.AccessConfig, id client.Status) error {
	for _, x := range pair.GetShares() {
		named := func(had *controlpb.PairedShare) bool {
			return had.GetName() == x.GetName() && had.GetStandby().GetBucket() != ""
		}
		if x.GetStandby().GetBucket() == "" || slices.ContainsFunc(w.Pair.GetShares(), named) {
			continue
		}
		if err := withStore(ctx, shareIn(x.GetName(), x.GetStandby()), func(store objstore.Store) error {
			return checkEmpty(ctx, store, x.GetStandby().GetBucket(), segment.SharePrefix(id.Cluster, x.GetName()))
		}); err != nil {
			return err
		}
	}
	if w.Pair != nil {
		return nil
	}
	return withStore(ctx, shareIn(topic.DefaultShare, pair.GetStandby()), func(store objstore.Store) error {
		return claimStandby(ctx, o, store, pair.GetStandby().GetBucket(), id)
	})
}

func withStore(ctx context.Context, s client.Share, use func(objstore.Store) error) error {
	store, err := shares.OpenStore(ctx, s)
	if err != nil {
		return err
	}
	return errors.Join(use(store), store.Close())
}

// checkEmpty refuses a bucket with objects below a prefix. The copying process would delete them.
func checkEmpty(ctx context.Context, store objstore.Store, url, prefix string) error {
	page, _, err := store.List(ctx, prefix, "", 1)
	switch {
	case err != nil:
		return fmt.Errorf("cannot tell whether %s is free: %w", place.Name(url), err)
	case len(page) > 0:
		return fmt.Errorf("%s is in use: it has %s. Name an empty bucket or prefix, or delete what is left of an earlier standby", place.Name(url), page[0].Key)
	}
	return nil
}

// claimStandby claims a bucket that is empty, or that has an earlier copy of this cluster.
func claimStandby(ctx context.Context, o *cli.Operator, store objstore.Store, url string, id client.Status) error {
	b := raft.Bucket{Store: store, Name: place.Name(url), Cluster: id.Cluster, Sched: sched.Machine()}
	have, err := b.Claims(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("cannot tell whether %s is free: %w", b.Name, err)
	case have.ClusterID == "":
		if err := checkEmpty(ctx, store, url, id.Cluster+"/data/"); err != nil {
			return err
		}
	case have.ClusterID != id.ClusterID:
		return fmt.Errorf("%s belongs to another cluster with the name %s and the id %s: name an empty bucket or prefix", b.Name, id.Cluster, have.ClusterID)
	case !have.Copy || have.Incarnation > id.Incarnation:
		return fmt.Errorf("this cluster has run at %s, which may have records that it lacks now: name an empty bucket or prefix", b.Name)
	}
	err = b.MakeCopy(ctx, have, id.ClusterID, id.Incarnation)
	if errors.Is(err, objstore.ErrDenied) || errors.Is(err, objstore.ErrKey) { // an administrator may lack the bucket's KMS key
		o.Note("you may not write to %s, so isthmus standby run will claim it. Start no control node there before that, except with --standby", b.Name)
		return nil
	}
	return err
}

// printPair prints the pair, and the services that it needs.
func printPair(ctx context.Context, o *cli.Operator, cluster string) error {
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	active, second := w.Pair.GetActive().GetBucket(), w.Pair.GetStandby().GetBucket()
	common := " --cluster " + shell.Quote(cluster) + " --secrets-key KEY"
	result := struct {
		Active   string   `json:"active"`
		Standby  string   `json:"standby"`
		MaxLagMs int64    `json:"max_lag_ms"`
		Services []string `json:"services"`
	}{active, second, w.Pair.GetMaxLagMs(), []string{
		"isthmus standby run --buckets " + shell.Quote(active+","+second) + common,
		"isthmus control --diskless --standby --bucket " + shell.Quote(second) + common,
	}}
	if o.JSON {
		return o.Print(result, "", nil)
	}
	fmt.Fprintf(o.Out, "✓ %s is the standby of %s.\n\nKeep these running, with the cluster's secrets key as KEY. The first copies, and the second waits for its turn:\n  %s\n\n"+
		"isthmus status then says what a failover would lose.\n", place.Name(second), place.Name(active), strings.Join(result.Services, "\n  "))
	return nil
}

// rewriteRoles gives the groups' roles at AWS the buckets that their shares have now.
func rewriteRoles(o *cli.Operator, flags *setup.Flags, w client.AccessConfig) error {
	keeper := bucketroles.Of(o)
	keeper.Flags = flags
	var faults []error
	groups, suspended := groupsWithRoles(w)
	for _, group := range suspended {
		o.Note("the roles of %s stay as they are, because it is suspended. After you resume it, run: %s", group, reach.RolesCommand(group))
	}
	for _, group := range groups {
		if err := keeper.Repair(bucketroles.Use{Group: group}); err != nil {
			faults = append(faults, fmt.Errorf("%w\nWith credentials of the bucket's account, run: %s", err, reach.RolesCommand(group)))
		}
	}
	return errors.Join(faults...)
}

// groupsWithRoles returns the groups that have a role at a bucket. Those that are suspended are apart: a repair would open roles that a
// lost revocation has closed.
func groupsWithRoles(w client.AccessConfig) (groups, suspended []string) {
	all := map[string]bool{}
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			if r.ARN != "" {
				all[r.Group] = true
			}
		}
	}
	for _, group := range slices.Sorted(maps.Keys(all)) {
		if slices.Contains(w.Suspension.GetGroups(), group) {
			suspended = append(suspended, group)
		} else {
			groups = append(groups, group)
		}
	}
	return groups, suspended
}

func newStandbyDelete() *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use: "delete", Short: "End the pair, so that nothing more is copied", Args: cobra.NoArgs,
		Long: `delete ends the pair, and takes the second buckets out of the groups' roles. It deletes no object: stop the standby's services, and
empty its buckets yourself. Until then they keep all records, also those that are erased later.`,
		Example: `  isthmus standby delete`,
	}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.BoolVar(&force, "force", false, "give up the late records that the old bucket may have after a failover")
	})
	roles := setup.NewFlags()
	roles.Add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if err := roles.Check(); err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err == nil && w.Pair != nil {
			err = o.ConfirmOnTerminal(roles.Yes, "stop copying the cluster to "+place.Name(w.Pair.GetStandby().GetBucket()))
		}
		if err == nil {
			err = o.Within(func(ctx context.Context) error {
				return o.Client.ChangePair(ctx, &controlpb.ChangePairRequest{Force: force})
			})
		}
		if err != nil {
			return err
		}
		left := []string{}
		for _, s := range w.Shares {
			if name := place.Name(s.Standby.Bucket); name != "" && !slices.Contains(left, name) {
				left = append(left, name)
			}
		}
		switch {
		case o.JSON:
			err = o.Print(map[string][]string{"buckets_to_empty": left}, "", nil)
		case len(left) == 0:
			fmt.Fprintln(o.Out, "✓ The cluster has no standby.")
		default:
			fmt.Fprintf(o.Out, "✓ The standby is removed. Stop its services, and delete the cluster's objects in %s.\n", strings.Join(left, ", "))
		}
		return errors.Join(err, rewriteRoles(o, roles, w)) // also without a pair, because an earlier run may have failed there
	})
}
