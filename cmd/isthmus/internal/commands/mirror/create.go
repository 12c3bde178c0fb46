package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newCreate() *cobra.Command {
	var order mirrors.Order
	var wait time.Duration
	var start string
	cmd := &cobra.Command{
		Use: "create [NAME]", Short: "Create mirrors, with the share, grants and bucket roles that they need", Args: cobra.MaximumNArgs(1),
		Long: `create creates a mirror: a read-only topic with the records of its source at the same offsets, stored in another share. The source is
a topic of this cluster, or KAFKA/TOPIC, where KAFKA is the name in an agent's --source.

A mirror of Kafka has its source's name, and a mirror inside the cluster is named TOPIC-SHARE. NAME gives it another. For several
topics, a * in NAME stands for each source's name. A pattern finds the topics that exist now.

A pattern at Kafka without a filter is also stored, and isthmus status names later topics that match and have no mirror. With
--new-topics mirror, which needs admin, they are mirrored automatically, as long as only today's readers of the share could read them, and
never if a partner could. --new-topics ignore removes the pattern. Without the flag, a stored pattern keeps its choice.

With --where, only some records pass. With --keep or --hash, only the named parts pass, so keys, headers and future fields don't. A record
that the filter can't evaluate is withheld. --dry-run shows recent records before and after.

--drop keeps all fields but some, and --keep-rest keeps those that aren't hashed. Both become a list of the fields that the source has
today, from its schema or else from its newest records at --brokers.

A mirror gets all records that its source still has, unless --start names the end or a time. --retention counts from the copy, so it
doesn't keep old records from readers.

It lists what is missing, asks on a terminal, and creates it. You can run it again. It creates roles at the bucket with this machine's
cloud credentials or, with --print, prints commands or Terraform. It exits with 1 if the bucket refuses the agents that copy. A new role
gets a further minute to take effect.

It needs admin rights, or ownership of both shares. For Kafka, an owner must be a group member. Only an admin creates a share.`,
		Example: `  isthmus mirror create copy --from orders --share for-acme
  isthmus mirror create --from orders --share for-acme --where tenant=acme --keep @key,id,items.sku --dry-run
  isthmus mirror create --from users --share for-acme --drop phone --hash email
  isthmus mirror create --from prod/orders,prod/carts --share shop
  isthmus mirror create --from 'eu/*' --share orders --new-topics mirror
  isthmus mirror create '*-us' --from 'orders*' --share us --bucket s3://acme-us --region us-east-1`,
	}
	f, s := cmd.Flags(), addSettings(cmd)
	f.StringSliceVar(&order.From, "from", nil, "source: TOPIC or KAFKA/TOPIC, in which * matches anything; can be repeated")
	f.StringVar(&order.Share.Name, "share", "", "share that stores the mirrors")
	f.StringVar(&order.Share.Bucket, "bucket", "", "URL of the bucket of a new share (default: the source's, or for Kafka that of the share default)")
	f.StringVar(&order.Share.Region, "region", "", "region of --bucket")
	f.StringVar(&order.JobsGroup, "jobs-group", "", "group whose agents with the role jobs maintain the share (default: those with a grant for all shares)")
	f.StringVar(&start, "start", "beginning", "first record to copy: beginning, end, a time, or a duration ago")
	f.StringVar(&order.NewTopics.Choice, "new-topics", mirrortext.ReportNew, "for later topics that match a pattern at Kafka: report, mirror or ignore")
	units.DurationVar(f, &wait, "wait", 10*time.Second, "how long to show progress at most; copying goes on afterwards")
	f.Lookup("group").Usage += " (default: the only one)"
	f.Lookup("freshness").Usage += fmt.Sprintf(" (default %v)", mirroring.DefaultFreshness)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if err := s.check(cmd); err != nil {
			return err
		}
		order.Name, order.Settings, order.Flags = cmp.Or(args...), s.over(nil), s.filter
		for _, text := range []*string{&order.Name, &order.Share.Name, &order.Share.Bucket, &order.Share.Region, &order.JobsGroup} {
			*text = strings.TrimSpace(*text)
		}
		order.GroupImplied = !cli.Typed(f, "group")
		order.NewTopics = mirrors.NewTopics{Choice: strings.ToLower(strings.TrimSpace(order.NewTopics.Choice)), Asked: f.Changed("new-topics")}
		var err error
		if order.Settings.Filter, err = s.filter.Over(nil); err != nil {
			return err
		}
		if f.Changed("start") {
			if order.Start, err = mirrors.ParseStart(o, "start", start); err != nil {
				return err
			}
		}
		if order.DryRun = s.dry.on; order.Share.Name == "" && len(order.From) > 0 && !order.DryRun {
			return usage.Error{Err: errors.New("--share is missing: name the share for the mirror, which may be new, such as for-acme")}
		}
		plan, err := mirrors.Prepare(ctx, o, order)
		if err != nil {
			return err
		}
		if order.DryRun {
			return s.dry.run(o, plan)
		}
		o.NoteUnknown(ctx, "group", order.JobsGroup)
		made, err := plan.Apply(o, s.cloud)
		if err != nil {
			return err
		}
		printed := slices.ContainsFunc(made.Roles, func(r mirrors.Role) bool { return r.Printed != "" })
		if printed && !f.Changed("wait") {
			wait = 0 // nothing is copied until somebody has applied that
		}
		all, err := mirrors.AwaitBackfill(o, wait, plan.Names())
		var refused error
		if errors.Is(err, mirrors.ErrWaited) {
			if wait > 0 && !printed && s.cloud.Print == "" {
				refused = checkRoles(o, all, made)
			}
			if refused == nil {
				defer o.Note("copying goes on (isthmus mirror list shows how far it is)")
			}
		} else if err != nil {
			return fmt.Errorf("the mirrors exist, but their progress is not known: %w", err)
		}
		mirrors.NoteEmpty(o, all)
		if all, err = mirrors.WithReaders(o, all...); err != nil {
			return fmt.Errorf("the mirrors exist, but their readers are not known: %w", err)
		}
		if o.JSON {
			return errors.Join(o.Print(map[string]any{"mirrors": all, "created": made}, "", nil), checkStopped(all), refused)
		}
		if err := errors.Join(checkStopped(all), refused); err != nil {
			return err
		}
		printCreated(s.cloud.Talk(o), all)
		return nil
	})
}

func checkStopped(all []mirrortext.Mirror) (err error) {
	for _, m := range all {
		if m.State == mirrortext.Stopped {
			err = errors.Join(err, fmt.Errorf("mirror %s has stopped: %s (isthmus mirror delete %[1]s makes room for a new one)", m.Topic, printable.Line(m.Reason)))
		}
	}
	return err
}

// printCreated says how far mirrors are, and how to read them.
func printCreated(w io.Writer, all []mirrortext.Mirror) {
	for _, m := range all {
		fmt.Fprintf(w, "%s: %s\n", m.Topic, printable.Line(m.Progress()))
		if m.Unreadable > 0 {
			fmt.Fprintf(w, "  its filter has withheld %s (isthmus mirror describe %s says why)\n", words.CountOf(m.Unreadable, "unreadable record"), m.Topic)
		}
	}
	m := all[0]
	fmt.Fprintln(w)
	if slices.Contains(m.Readers, m.Group) {
		fmt.Fprintf(w, "Read it at an agent of group %s:\n  isthmus consume %s\n", m.Group, m.Topic)
	}
	fmt.Fprintf(w, "Let another account read all topics of %s:\n  isthmus invite create GROUP --account ACCOUNT --share %[1]s\n", m.Share)
}
