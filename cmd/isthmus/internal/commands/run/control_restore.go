package run

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/logtable/dynamo"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// restoring holds the options of isthmus control restore.
type restoring struct {
	controlConfig
	shares []string // NAME=URL
	drop   bool
	gap    bool

	newAuthority   bool
	withoutTable   bool
	withoutStandby bool
}

func newControlRestore() *cobra.Command {
	r := restoring{controlConfig: defaultControlConfig()}
	cmd := &cobra.Command{
		Use: "restore [FILE]", Short: "Rebuild the control plane from the bucket or from a backup", Args: cobra.MaximumNArgs(1),
		Long: `restore rebuilds a control plane whose data directory is lost. It needs only the bucket, where the control plane keeps a copy of
its log, the journal. It writes a new data directory, with which you then start isthmus control.
With --diskless it writes only to the bucket, for isthmus control --diskless. Either way it can move a cluster from one kind to the other.

Any control plane that is still running will stop. To make sure of that, restore waits for 20 seconds. All agents log in again automatically.
Consumers notice that the end of the log may have changed, because the leader epoch of all partitions increases.

With a whole journal and its table, if it has one, nothing is lost unless the control plane ran with --journal async, and open transactions
stay open. Any other restore aborts them, and suspends all groups and people until isthmus control resume, because it
may have undone a revocation.

If a part of the journal is gone or damaged, restore refuses and changes nothing. With --accept-gap it goes back to the state before that
part. FILE is a backup, for the day when the journal is gone: restore refuses it if the journal reaches as far.

If a leader with --log-table has not stopped cleanly, the end of the log is in that table, and restore reads and closes it with your own
credentials. If it can't, it refuses. With --without-log-table it then loses what the bucket lacks, usually the last second.

If the cluster's secrets key is lost or can't be reached, restore refuses too. With --new-authority it restores everything else, and lists
what must be issued again. --secrets-key then names the key for the new authority.

In a copy of the bucket, the shares that were in the old bucket move too. restore lists them, and those that stay elsewhere. It names
holes in partitions, and the later changes of access, filters and trims that it undoes, as far as the bucket shows them.

If the cluster has a standby, restore reads that bucket too, and refuses if the cluster has moved there. To continue from a standby, use
isthmus standby switch or failover.`,
		Example: "  isthmus control restore --bucket 's3://my-bucket/streams?region=eu-west-1' --data-dir ./control\n" +
			"  isthmus control restore control.backup --bucket file:///var/lib/isthmus/bucket --data-dir ./control",
	}
	f := cmd.Flags()
	r.addFlags(f, false)
	f.StringSliceVar(&r.shares, "share-bucket", nil, "SHARE=URL: the share's objects are in another bucket now")
	f.BoolVar(&r.withoutStandby, "without-standby", false, "restore although the other bucket of the pair can't be read; if the cluster has moved there, that splits it")
	out := cli.AddOutputFlag(cmd)
	cli.AddConfigFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.Configured(func(cmd *cobra.Command) error {
			if err := r.check(); err != nil {
				return usage.Error{Err: err}
			}
			defer cli.ShowProgress(cmd, "restoring")()
			log, err := cli.NewLogger(cmd)
			if err != nil {
				return err
			}
			fmt.Fprintln(cmd.ErrOrStderr(), "restoring; this takes at least 20 seconds, so that any control plane that is still running notices and stops")
			report, err := r.run(cmd.Context(), strings.Join(args, ""), log)
			if err != nil {
				return withRecoveryAdvice(err, r.BucketURL)
			}
			return report.print(&cli.Operator{Out: cmd.OutOrStdout(), JSON: out.JSON()}, &r)
		})(cmd, nil)
	}
	return cmd
}

// addFlags adds the flags that a restore shares with a switch and a failover. A switch promises to keep the cluster's authority.
func (r *restoring) addFlags(f *pflag.FlagSet, keepsAuthority bool) {
	f.StringVar(&r.BucketURL, "bucket", "", "URL of the cluster's bucket")
	f.StringVar(&r.Raft.Dir, "data-dir", "", "new folder for the control plane's log")
	f.BoolVar(&r.Raft.Diskless, "diskless", false, "restore for isthmus control --diskless, and ignore --data-dir; needs --secrets-key")
	f.StringVar(&r.Cluster, "cluster", r.Cluster, "name of the cluster")
	f.StringVar(&r.Raft.NodeID, "id", r.Raft.NodeID, "id of the new node")
	f.StringVar(&r.SecretsKey, "secrets-key", "", secretsKeyUsage)
	if !keepsAuthority {
		f.BoolVar(&r.newAuthority, "new-authority", false, "do without the former secrets key: records and offsets stay, but the pin changes, and certificates and passwords are lost")
	}
	f.BoolVar(&r.drop, "drop-missing", false, "remove records from the index whose objects are missing; without it, consumers wait for them")
	f.BoolVar(&r.gap, "accept-gap", false, "if a part of the journal is gone or damaged, lose everything from there on")
	f.BoolVar(&r.withoutTable, "without-log-table", false, "if the log ends in a table that can't be used, lose what only that table has")
	f.StringVar(&r.Admission.STSEndpoint, "sts-endpoint", "", "URL of STS, for closed networks; default: the URL of the region")
	addMetaRoleFlags(f, &r.Meta)
}

func (r *restoring) check() error {
	var faults []error
	if r.BucketURL == "" || (r.Raft.Dir == "" && !r.Raft.Diskless) {
		faults = append(faults, errors.New("--bucket and --data-dir: give both, or --bucket and --diskless (try: isthmus control restore --help)"))
	} else {
		faults = append(faults, shares.CheckBucket(r.BucketURL))
	}
	if r.Raft.Diskless && r.SecretsKey == "" {
		faults = append(faults, errDisklessKey)
	}
	for _, pair := range r.shares {
		name, url, ok := strings.Cut(pair, "=")
		if !ok || name == "" {
			faults = append(faults, fmt.Errorf("--share-bucket %q: write SHARE=URL", pair))
			continue
		}
		faults = append(faults, shares.CheckBucket(url))
	}
	return errors.Join(append(faults, r.Meta.Validate(r.BucketURL))...)
}

// run restores a backup, or the journal in the bucket if file is empty.
func (r *restoring) run(ctx context.Context, file string, log *slog.Logger) (_ *restoreReport, err error) {
	var backup io.Reader
	if file != "" {
		f, err := os.Open(file)
		if err != nil {
			return nil, fmt.Errorf("open the backup: %w", err)
		}
		defer f.Close()
		backup = bufio.NewReaderSize(f, 1<<20)
	}
	return r.restore(ctx, log, &restoreReport{backup: backup != nil}, func(o raft.RestoreOptions, checkKey restoreCheck) (_ *raft.Restored, err error) {
		var other openBuckets
		defer other.close()
		if o.Backup = backup; !r.withoutStandby {
			o.OtherBucket = func(ctx context.Context, pair *controlpb.Pair) (raft.Bucket, error) {
				return r.openOtherOf(ctx, pair, &other)
			}
		}
		checked := false // from then on, the restore stops the old control plane
		restored, err := raft.Restore(ctx, o, func(ctx context.Context, read *raft.Restored) error {
			checked = true
			return errors.Join(r.checkShares(read.State), checkKey(ctx, read))
		})
		if errors.Is(err, raft.ErrNoOtherBucket) {
			return nil, fmt.Errorf("%w; if you are sure that nobody has failed over to it, add --without-standby", err)
		}
		return restored, withLossAdvice(err, checked)
	})
}

// restoreCheck may refuse a restore before it has stopped anything.
type restoreCheck = func(context.Context, *raft.Restored) error

// restore gets a state from begin, compares it with the buckets, and saves it.
func (r *restoring) restore(ctx context.Context, log *slog.Logger, report *restoreReport,
	begin func(raft.RestoreOptions, restoreCheck) (*raft.Restored, error),
) (_ *restoreReport, err error) {
	var key *seal.Key
	if r.SecretsKey != "" {
		if key, err = seal.Open(r.SecretsKey); err != nil && !r.newAuthority {
			return nil, fmt.Errorf("%w; %s", err, withoutKey)
		} else if err != nil {
			return nil, err
		}
	}
	store, closeBucket, err := node.OpenBucket(ctx, r.Config, node.Deps{Log: log, Registry: obs.NewRegistry()})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeBucket()) }()
	if r.Raft.Diskless {
		r.Raft.Dir = ""
	} else {
		missing := missingFolders(r.Raft.Dir)
		if err := os.MkdirAll(filepath.Dir(filepath.Clean(r.Raft.Dir)), 0o700); err != nil {
			return nil, fmt.Errorf("create the folder above --data-dir: %w", err)
		}
		defer func() { // after a try with sudo, the service's user couldn't use them
			for _, folder := range missing {
				if err == nil || os.Remove(folder) != nil { // one with files stays
					break
				}
			}
		}()
	}
	restored, err := begin(raft.RestoreOptions{
		Dir: r.Raft.Dir, Diskless: r.Raft.Diskless, NodeID: r.Raft.NodeID, Cluster: r.Cluster, Store: store, Bucket: r.BucketURL, Logger: log,
		AcceptGap: r.gap, OpenTable: dynamo.Open, WithoutTable: r.withoutTable,
	}, func(ctx context.Context, read *raft.Restored) error {
		return r.checkKey(ctx, key, read.Identity.ClusterID, read.Secrets)
	})
	if err != nil {
		return nil, err
	}
	if err := errors.Join(r.save(ctx, restored, key, report), restored.Close()); err != nil {
		return nil, fmt.Errorf("%w; the old control plane has been stopped for good, so run the %s again", err, cmp.Or(report.Move, "restore"))
	}
	return report, nil
}

// save completes a restore and its report.
func (r *restoring) save(ctx context.Context, restored *raft.Restored, key *seal.Key, report *restoreReport) error {
	report.Cluster, report.ClusterID, report.Incarnation = r.Cluster, restored.Identity.ClusterID, restored.Identity.Incarnation
	report.Taken, report.MissingSeconds, report.Gap = restored.Taken, restored.Missing.Seconds(), restored.Gap
	report.WithoutTable, report.NotSeen, report.Unindexed, report.Missing = restored.WithoutTable, restored.Unread, []string{}, []string{}
	if report.Move == "" {
		r.moveShares(ctx, restored.State, report)
		restored.Origin.Copied = report.copied
		leavePair(restored.State, report)
	}
	if err := r.compare(ctx, restored.State, report); err != nil {
		return err
	}
	report.noteLosses(restored)
	if len(report.Holes)+len(report.NotCompared) > 0 {
		report.NotSeen = append(report.NotSeen, "a hole can also split a transaction whose marker compaction has merged, and bring back older values of a compacted topic")
	}
	stats := restored.State.Stats()
	report.Topics, report.IndexEntries = stats.Topics, stats.IndexEntries
	if err := r.restoreAuthority(ctx, restored, key, report); err != nil {
		return err
	}
	if err := restored.Save(ctx); err != nil {
		return err
	}
	report.Suspended, report.PeopleSuspended = restored.State.Suspension().GetGroups(), restored.State.Suspension().GetPeople()
	return nil
}

// withLossAdvice says what to do about a journal or a table that lacks something. begun means that the old control plane may be stopped.
func withLossAdvice(err error, begun bool) error {
	if errors.As(err, new(*journal.Gap)) {
		return fmt.Errorf("%w; everything that was acknowledged from there on would be lost. Keep any control node that still has its data directory, "+
			"or bring the object back from a version or a copy, or accept the loss with --accept-gap", err)
	}
	if errors.As(err, new(*journal.TableError)) {
		return withTableAdvice(err, begun)
	}
	return err
}

// withTableAdvice says what a restore would lose without the log's table, and what to do.
func withTableAdvice(err error, begun bool) error {
	if errors.Is(err, journal.ErrTableAhead) {
		return fmt.Errorf("%w; this bucket is an older copy, so everything that was acknowledged after that entry would be lost. "+
			"Restore from a newer copy, or accept the loss with --without-log-table", err)
	}
	first := "Keep a leader that still runs, or restore"
	if begun {
		first = "The old control plane may have been stopped for good, so restore again"
	}
	return fmt.Errorf("%w; without the table, what was acknowledged after that entry would be lost: usually the last second before the leader stopped, "+
		"or more in a copy of the bucket. %s when the table can be used, or accept the loss with --without-log-table", err, first)
}

// missingFolders returns a folder and those above it, as far as they don't exist.
func missingFolders(folder string) (missing []string) {
	for folder = filepath.Clean(folder); folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if _, err := os.Lstat(folder); !errors.Is(err, os.ErrNotExist) {
			break
		}
		missing = append(missing, folder)
	}
	return missing
}
