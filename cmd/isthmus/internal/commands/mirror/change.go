package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newAlter() *cobra.Command {
	cmd := &cobra.Command{
		Use: "alter [NAME]...", Short: "Change the filter, group, freshness or retention of mirrors", Args: cobra.ArbitraryArgs,
		Long: `alter changes mirrors. A * in a name matches anything, and --from names all mirrors of a topic. Another group gets the grants and
bucket roles that it lacks, and continues where the first has stopped. Partitions and other configs follow the source.

Each of --where, --keep and --hash replaces that list of the filter, and the others stay. A filter that hides anything, or changes hashes,
applies to the old records too: the mirror copies its source again, at the same offsets. A wider one applies from now on, unless you
give --history, or no record has passed yet.

If readers could learn more than before, alter asks, and a script needs --yes. Before a shorter retention or --trim, alter says how many
records it deletes, and asks on a terminal.

--drop removes fields from those that pass now. Like --keep-rest, it replaces each * by the fields that the source has today.`,
		Example: `  isthmus mirror alter copy --freshness 10s --retention 1d
  isthmus mirror alter 'orders*' --group export
  isthmus mirror alter orders-acme --keep id
  isthmus mirror alter orders-acme --keep id,total --history
  isthmus mirror alter --from orders --drop phone`,
	}
	s := addSettings(cmd)
	var trim, history, deleteRecords bool
	var from []string
	refilter := mirrors.Refilter{Flags: s.filter}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringSliceVar(&from, "from", nil, "change all mirrors of this source: TOPIC or KAFKA/TOPIC, in which * matches anything; can be repeated")
		f.BoolVar(&refilter.Remove, "remove-filter", false, "let everything pass; with --where, --keep or --hash, these are the whole new filter")
		f.BoolVar(&refilter.NewSecret, "new-secret", false, "hash with the secret that the agents have now, which changes all hashes")
		f.BoolVar(&trim, "trim", false, "delete all records that the mirror has so far; they are not copied again")
		f.BoolVar(&history, "history", false, "copy the old records again with the filter, even if they then show more")
		f.BoolVar(&deleteRecords, "delete-records", false, "in a script: let copying again delete a table's rows that the source no longer has")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		if err := s.check(cmd); err != nil {
			return err
		}
		refilter.DryRun, refilter.OfSource = s.dry.on, cmd.Flags().Changed("from")
		if refilter.OfSource == (len(args) > 0) {
			return usage.Error{Err: errors.New("name either the mirrors, or their source with --from")}
		}
		concernsFilter := refilter.Asked() || trim || history || s.dry.on
		if trim && history {
			return usage.Error{Err: errors.New("--trim deletes the old records, and --history copies them again: choose one")}
		}
		if s.group == "" && s.freshness == 0 && !cmd.Flags().Changed("retention") && !concernsFilter {
			return usage.Error{Err: errors.New("nothing to change: give --group, --freshness, --retention, --where, --keep, --hash or --drop")}
		}
		choose := func(ctx context.Context) ([]*mirrorpb.Status, error) {
			if refilter.OfSource {
				return mirrors.SelectFrom(ctx, o, from)
			}
			return mirrors.Select(ctx, o, args)
		}
		all, err := choose(ctx)
		if err != nil {
			return err
		}
		if refilter.OfSource {
			all, refilter.Stopped = setStoppedAside(s.cloud.Talk(o), all, refilter, s.over, trim, history)
			if len(all) == 0 && len(refilter.Stopped) > 0 {
				return errStopped(refilter.Stopped)
			}
			defer func() { err = errors.Join(err, errStopped(refilter.Stopped)) }()
		}
		var changes []*controlpb.AlterMirror
		for _, m := range all {
			was := m.GetMirror().GetSettings()
			changes = append(changes, &controlpb.AlterMirror{Topic: m.GetTopic(), Settings: s.over(was), Was: was, Trim: trim})
		}
		var takeOver *mirrors.Plan
		if s.group != "" {
			if takeOver, err = mirrors.PrepareGroup(ctx, o, all, s.group, !cli.Typed(cmd.Flags(), "group")); err != nil {
				return err
			}
		}
		var needs consents
		if concernsFilter || s.group != "" { // another group needs the same secret
			plan, err := mirrors.PrepareFilters(ctx, o, all, changes, refilter)
			if err != nil {
				return err
			}
			if needs, err = tellFilters(o, all, changes, history); err != nil {
				return err
			}
			if s.dry.on {
				return s.dry.run(o, plan)
			}
			plan.Note(o)
		}
		if len(needs.losses) > 0 && !deleteRecords && (s.cloud.Yes || !o.CanAsk()) {
			return fmt.Errorf("nothing was changed: %s would lose records that can't be copied again. If that is meant, add --delete-records", strings.Join(needs.losses, ", "))
		}
		if err := confirmChanges(ctx, o, s.cloud.Yes, needs, changes); err != nil {
			return err
		}
		bucketroles.Of(o).Flags = s.cloud // a new condition may need a role to read the mirror's keys
		var made mirrors.Made
		if takeOver != nil {
			if made, err = takeOver.Apply(o, s.cloud); err != nil {
				return err
			}
		}
		for i, m := range all {
			change, was := changes[i], changes[i].GetWas()
			if refilter.OfSource && !trim && !history && proto.Equal(was, change.GetSettings()) {
				fmt.Fprintf(s.cloud.Talk(o), "mirror %s needs no change\n", m.GetTopic())
				continue
			}
			if err := mirrors.Change(o, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: change}}); err != nil {
				return fmt.Errorf("alter mirror %s: %w", m.GetTopic(), err)
			}
			fmt.Fprintf(s.cloud.Talk(o), "altered mirror %s\n", m.GetTopic())
			if s.group != "" && s.group != was.GetGroup() {
				o.Note("group %s keeps its grants (isthmus grant list --group %[1]s shows them)", was.GetGroup())
				noteRegistry(o, m, s.group)
			}
		}
		if refilter.OfSource && len(needs.copied) > 0 {
			o.Note("groups that read the source itself still get all its fields (isthmus access TOPIC lists them)")
		}
		if trim || len(needs.copied) > 0 {
			mirrors.AwaitAgents(o)
		}
		shown, err := readAgain(o, choose)
		if err != nil {
			return fmt.Errorf("the mirrors are altered, but can't be read again: %w", err)
		}
		for _, m := range shown {
			if m.CopiesAgain {
				o.Note("%s is being copied again (isthmus mirror describe %[1]s --wait 1h shows how far it is)", m.Topic)
			}
		}
		return o.Print(map[string]any{"mirrors": shown, "created": made}, "", nil)
	})
}

// readAgain returns altered mirrors. Only the control plane knows how far they have been copied again.
func readAgain(o *cli.Operator, choose func(context.Context) ([]*mirrorpb.Status, error)) ([]mirrortext.Mirror, error) {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // questions have come in between
	defer cancel()
	all, err := choose(ctx)
	if err != nil {
		return nil, err
	}
	return mirrors.WithReaders(o, mirrortext.OfAll(all)...)
}

// noteRegistry warns if a mirror of Kafka has left the group that copies its schemas. An error only costs the note.
func noteRegistry(o *cli.Operator, m *mirrorpb.Status, group string) {
	if m.GetMirror().GetSource().GetKafka() == "" {
		return
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // questions have come in between
	defer cancel()
	t, err := schemas.OfTopic(ctx, o.Client, m.GetTopic(), false)
	if err != nil {
		o.Note("cannot check which group copies the schemas: %v", err)
	} else if text := schemas.StaysBehind(t, group); text != "" {
		o.Note("%s", text)
	}
}
