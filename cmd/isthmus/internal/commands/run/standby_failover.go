package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
)

func newStandbyFailover() *cobra.Command {
	m, yes := &moving{}, false
	cmd := m.command(&cobra.Command{
		Use: "failover", Short: "Continue from the standby's copy, because the active bucket is lost",
		Long: `failover first tries a switch, which loses nothing. If the old bucket doesn't answer for 30 seconds, or can't be used, it prints
the time of the copy, asks, and continues from that copy. It needs no control plane. If it fails, run it again.

What was acknowledged after that time is lost until the old bucket answers again; see isthmus recover. Open transactions are aborted, and
new records follow after a gap of offsets. Partners are suspended until isthmus control resume, because the copy may lack a revocation.

Nothing stops the old control plane until isthmus standby run reaches its bucket. So make sure that it is lost to its clients too.`,
		Example: "  isthmus standby failover --to s3://acme-us --buckets s3://acme-eu,s3://acme-us --secrets-key ./key",
	}, moveFailover, func(cmd *cobra.Command, o raft.RestoreOptions, checkKey restoreCheck, result *restoreReport) (*raft.Restored, error) {
		return m.failOver(cmd.Context(), o, checkKey, result, func(loss, question string) error {
			if fmt.Fprintln(m.notes, loss); yes {
				return nil
			} else if !cli.CanAsk(cmd) {
				return errors.New("nothing was changed: there is no terminal to ask on: add --yes")
			}
			return cli.Confirm(cmd.Context(), cmd.InOrStdin(), m.notes, question)
		})
	})
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.BoolVarP(&yes, "yes", "y", false, "do not ask; without a terminal, needed to lose anything")
		f.BoolVar(&m.withoutOld, "without-old-bucket", false, "try no switch first, because the old bucket answers too rarely for one")
	})
	return cmd
}

const losesLate = "Late records of the last failover that are not recovered yet will be deleted."

// trySwitch runs a switch, however far the copy is behind.
func (m *moving) trySwitch(ctx context.Context, o raft.RestoreOptions, checkKey restoreCheck, confirm func(loss, question string) error) (*raft.Restored, error) {
	fmt.Fprintf(m.notes, "trying a switch, which loses nothing, until %s is silent for %s; --without-old-bucket skips that\n", place.Name(m.from), oldBucketPatience)
	o.AcceptGap = false // the copy may have what the old journal has lost
	return m.switchOver(ctx, o, checkKey, func(ctx context.Context, old objstore.Store, read *raft.Restored) error {
		last, err := report.Read(ctx, old, m.Cluster, read.From)
		if err != nil {
			return fmt.Errorf("%w: %w", raft.ErrOldBucket, err)
		}
		if mayKeepLate(last, read) {
			return confirm(losesLate, "Switch anyway")
		}
		return nil
	})
}

// failOver tries a switch, and continues from the copy if that fails because of the old bucket. confirm shows a loss, and asks.
func (m *moving) failOver(ctx context.Context, o raft.RestoreOptions, checkKey restoreCheck, result *restoreReport,
	confirm func(loss, question string) error,
) (*raft.Restored, error) {
	if m.newAuthority {
		if err := confirm("With a new authority the pin changes, and all passwords and certificates are lost.", "Go on"); err != nil {
			return nil, err
		}
	}
	if !m.withoutOld {
		restored, err := m.trySwitch(ctx, o, checkKey, confirm)
		if !errors.Is(err, raft.ErrOldBucket) || ctx.Err() != nil {
			result.Move = moveSwitch
			return restored, err
		}
		fmt.Fprintln(m.notes, err)
	}
	restored, err := raft.FailOver(ctx, o, func(ctx context.Context, read *raft.Restored) error {
		if err := errors.Join(m.checkBuckets(read), checkKey(ctx, read)); err != nil || !read.Crossed {
			return err
		}
		loss := fmt.Sprintf("The copy in %s is of %s, %s ago. What was acknowledged since is lost until %s answers again.",
			place.Name(m.BucketURL), read.Taken.Format(time.RFC3339), time.Since(read.Taken).Round(time.Second), place.Name(m.from))
		if read.State.Pair().GetFailover() != nil {
			loss += " " + losesLate
		}
		return confirm(loss, "Fail over")
	})
	return restored, withLossAdvice(err, false)
}
