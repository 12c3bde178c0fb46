package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Values of restoreReport.Move.
const moveSwitch, moveFailover = "switch", "failover"

// maxSwitchLag is how far the copy may be behind for a switch.
const maxSwitchLag = time.Minute

// moving holds the options of isthmus standby switch and failover.
type moving struct {
	restoring
	to      string
	buckets []string
	from    string // the other one of buckets

	withoutOld bool // only for a failover
	rest       standby.Completion

	log    *slog.Logger
	notes  io.Writer
	opened openBuckets
}

func newStandbySwitch() *cobra.Command {
	m := &moving{}
	return m.command(&cobra.Command{
		Use: "switch", Short: "Move the cluster to its other bucket, and lose nothing",
		Long: `switch makes the standby's bucket the active one, and the active one the standby. It needs both buckets, and no control plane.

It stops the old control plane for good, waits 20 seconds so that it has noticed, copies the rest, and begins the next incarnation. Control
nodes that wait at the new bucket then start by themselves. Nothing is lost, and open transactions stay open. Without --data-dir, the
new incarnation is for diskless nodes.

It refuses before anything stops if the copy is more than a minute behind, if a share can't be copied, or if late records of a failover
are not recovered or discarded yet. If it fails later, run it again, to either bucket.`,
		Example: "  isthmus standby switch --to s3://acme-us --buckets s3://acme-eu,s3://acme-us --secrets-key ./key",
	}, moveSwitch, func(cmd *cobra.Command, o raft.RestoreOptions, checkKey restoreCheck, _ *restoreReport) (*raft.Restored, error) {
		restored, err := m.switchOver(cmd.Context(), o, checkKey, m.checkCopy)
		if errors.Is(err, raft.ErrOldBucket) {
			err = fmt.Errorf("%w; run the switch again, or in an outage use isthmus standby failover", err)
		}
		return restored, err
	})
}

// command completes the command of a switch or a failover. begin returns the state to save.
func (m *moving) command(cmd *cobra.Command, move string,
	begin func(*cobra.Command, raft.RestoreOptions, restoreCheck, *restoreReport) (*raft.Restored, error),
) *cobra.Command {
	m.controlConfig, cmd.Args = defaultControlConfig(), cobra.NoArgs
	f := cmd.Flags()
	f.StringVar(&m.to, "to", "", "URL of the bucket that becomes the active one")
	f.StringSliceVar(&m.buckets, "buckets", nil, "URLs of both buckets of the pair")
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) {
		f.StringSliceVar(&m.rest.LeaveBehind, "leave-behind", nil,
			"go on without the objects of this `SHARE` that a bucket refuses; its consumers will wait for them")
	})
	m.addFlags(f, move == moveSwitch)
	f.Lookup("bucket").Usage = "URL of the new node's bucket, if a file of options has it; it must be that of --to"
	f.Lookup("diskless").Usage = "begin the incarnation for isthmus control --diskless, even with --data-dir"
	out := cli.AddOutputFlag(cmd)
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) (err error) {
		if err := m.settle(); err != nil {
			return usage.Error{Err: err}
		}
		if m.log, err = cli.NewLogger(cmd); err != nil {
			return err
		}
		m.notes = cmd.ErrOrStderr()
		defer m.opened.close()
		operator, result := &cli.Operator{Out: cmd.OutOrStdout(), JSON: out.JSON()}, &restoreReport{Move: move}
		_, err = m.restore(cmd.Context(), m.log, result, func(o raft.RestoreOptions, checkKey restoreCheck) (*raft.Restored, error) {
			return begin(cmd, o, checkKey, result)
		})
		if errors.Is(err, raft.ErrActive) {
			return operator.Print(map[string]any{"cluster": m.Cluster, "active_already": true}, "", [][]any{{"active bucket", m.BucketURL + ", as before: nothing was changed"}})
		}
		if err != nil {
			return withRecoveryAdvice(err, m.BucketURL)
		}
		return result.print(operator, &m.restoring)
	})
	return cmd
}

// settle checks the options, and derives those of the restore.
func (m *moving) settle() error {
	if len(m.buckets) != 2 || m.to == "" {
		return errors.New("name both buckets of the pair with --buckets URL,URL, and one of them with --to")
	}
	if err := errors.Join(shares.CheckBucket(m.buckets[0]), shares.CheckBucket(m.buckets[1])); err != nil {
		return err
	}
	at := slices.IndexFunc(m.buckets, func(url string) bool { return place.Of(url) == place.Of(m.to) })
	switch {
	case place.Of(m.buckets[0]) == place.Of(m.buckets[1]):
		return errors.New("--buckets names the same bucket twice")
	case at < 0:
		return fmt.Errorf("--to %s is not one of --buckets", m.to)
	case m.BucketURL != "" && place.Of(m.BucketURL) != place.Of(m.to):
		return fmt.Errorf("the options are for a node of bucket %s, not of %s: use those of the new bucket's node", m.BucketURL, m.to)
	case m.drop && len(m.rest.LeaveBehind) > 0:
		return errors.New("with --leave-behind, --drop-missing would destroy records that the old bucket still has: leave it out")
	case m.SecretsKey == "":
		return errors.New("name the cluster's key with --secrets-key, or its replica in the region of --to")
	}
	m.BucketURL, m.from, m.Raft.Diskless = m.buckets[at], m.buckets[1-at], m.Raft.Diskless || m.Raft.Dir == ""
	return m.check()
}

// checkBuckets refuses buckets that are not those of the state's pair. A replica of one of them has the same claims.
func (m *moving) checkBuckets(read *raft.Restored) error {
	pair := read.State.Pair()
	if !read.Crossed {
		if at, _ := read.State.BucketOf(topic.DefaultShare); at != "" && place.Of(at) != place.Of(m.BucketURL) {
			return fmt.Errorf("the cluster's bucket is %s, not %s: check --to", at, m.BucketURL)
		}
		return nil
	}
	active, second := pair.GetActive().GetBucket(), pair.GetStandby().GetBucket()
	if place.Of(active) != place.Of(m.from) || place.Of(second) != place.Of(m.BucketURL) {
		return fmt.Errorf("the cluster has its active bucket at %s, and its standby at %s: name those with --buckets", active, second)
	}
	return nil
}

// switchOver runs a switch. checkCopy gets the old bucket, and decides whether the standby is ready. The switch gives up if a bucket of
// the old side is silent.
func (m *moving) switchOver(ctx context.Context, o raft.RestoreOptions, checkKey restoreCheck,
	checkCopy func(context.Context, objstore.Store, *raft.Restored) error,
) (*raft.Restored, error) {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	old, err := m.opened.open(ctx, &controlpb.BucketPlace{Bucket: m.from})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", raft.ErrOldBucket, err)
	}
	old = watchSilence(old, m.from, giveUp)
	copyRest := func(ctx context.Context, read *raft.Restored) error {
		if err := m.checkBuckets(read); err != nil || !read.Crossed {
			return err
		}
		return m.copyObjects(ctx, old, read, giveUp)
	}
	checked := false
	restored, err := raft.Switch(ctx, raft.SwitchOptions{
		RestoreOptions: o, Old: raft.Bucket{Store: old, Name: m.from, Cluster: m.Cluster, Sched: sched.Machine()}, Copy: copyRest,
		Check: func(ctx context.Context, read *raft.Restored, again bool) error {
			err := errors.Join(m.checkBuckets(read), checkKey(ctx, read))
			if err == nil && read.Crossed && !again {
				err = checkCopy(ctx, old, read)
			}
			if err == nil {
				err = copyRest(ctx, read) // now, so that a missing permission stops nothing
			}
			if checked = err == nil; checked {
				fmt.Fprintln(m.notes, "switching; this takes at least 20 seconds, so that the old control plane notices and stops")
			}
			return err
		},
	})
	if silent := context.Cause(ctx); err != nil && errors.Is(silent, raft.ErrOldBucket) {
		if err = silent; checked {
			err = fmt.Errorf("%w, and the old control plane may be stopped for good", silent)
		}
	}
	return restored, withLossAdvice(err, checked)
}

// copyObjects copies what the new side lacks of a state.
func (m *moving) copyObjects(ctx context.Context, old objstore.Store, read *raft.Restored, giveUp func(error)) error {
	to, err := m.opened.open(ctx, read.State.Pair().GetStandby())
	if err != nil {
		return err
	}
	oldSide := map[string]bool{}
	read.State.EachShare(func(_, bucket string) bool { oldSide[bucket] = true; return true })
	config := standby.Config{
		Cluster: m.Cluster, Sched: sched.Machine(), Logger: m.log,
		Open: func(ctx context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
			switch store, err := openPlace(ctx, at); {
			case !oldSide[at.GetBucket()]:
				return store, err
			case err != nil:
				return nil, oldBucketError{err}
			default:
				return watchSilence(store, at.GetBucket(), giveUp), nil
			}
		},
	}
	err = m.rest.Run(ctx, config, standby.Bucket{Store: old, URL: m.from}, standby.Bucket{Store: to, URL: m.BucketURL}, read.State)
	if failed, ofShare := errors.AsType[*standby.ShareError](err); ofShare && ctx.Err() == nil {
		err = fmt.Errorf("%w; let this command read and write share %s in both of its buckets, or do without what they refuse: --leave-behind %[2]s",
			err, failed.Share)
	}
	if err != nil {
		return fmt.Errorf("copy the rest to %s: %w", place.Name(m.BucketURL), err)
	}
	return nil
}

// checkCopy refuses a switch unless the copying process reports that the standby is ready. A report may be some seconds old, so it
// waits for newer ones.
func (m *moving) checkCopy(ctx context.Context, old objstore.Store, read *raft.Restored) error {
	for waited := time.Duration(0); ; waited += time.Second {
		last, err := report.Read(ctx, old, m.Cluster, read.From)
		if err != nil {
			return fmt.Errorf("%w: %w", raft.ErrOldBucket, err)
		}
		if err = whyNotReady(last, read); err == nil || waited >= 2*report.Interval || !sched.Pause(ctx, time.Second) {
			return err
		}
	}
}

// whyNotReady returns why a report doesn't allow a switch from a state. last may be nil.
func whyNotReady(last *report.Report, read *raft.Restored) error {
	second := read.State.Pair().GetStandby().GetBucket()
	switch {
	case last == nil || last.Index == 0 || place.Of(last.Standby) != place.Of(second):
		return fmt.Errorf("%s has no whole copy yet: start isthmus standby run, and wait until isthmus status shows no problem", place.Name(second))
	case mayKeepLate(last, read):
		return fmt.Errorf("%s may have late records or undone changes of the last failover, and a switch would delete them: "+
			"isthmus recover lists them, and says how to settle them", place.Name(second))
	}
	if behind := read.Taken.Sub(time.UnixMilli(last.Time)); last.Index < read.Index && behind > maxSwitchLag {
		return fmt.Errorf("the copy in %s is %s behind: check isthmus standby run, and isthmus status", place.Name(second), behind.Round(time.Second))
	}
	return nil
}

// mayKeepLate reports whether the standby's bucket may have late records that nobody has settled. last may be nil.
func mayKeepLate(last *report.Report, read *raft.Restored) bool {
	return read.State.Pair().GetFailover() != nil && (last == nil || last.LateKept)
}
