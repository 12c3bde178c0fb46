package data

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// importedGroup is what isthmus consumer-group import prints as JSON.
type importedGroup struct {
	Group     string   `json:"consumer_group"`
	Topics    []string `json:"topics"`
	Positions int64    `json:"positions"`
	LeftOut   int32    `json:"topics_left_out"`              // in which it has positions at Kafka too
	Unread    []string `json:"topics_not_checked,omitempty"` // promoted, and their sources are gone or can't be read
}

func newConsumerGroupImport() *cobra.Command {
	var from string
	var names []string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "import GROUP", Short: "Give a consumer group its positions from Kafka, in the mirrors of its topics", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Freely,
		Long: `import lets consumers continue here where they have stopped at Kafka. Stop them first: the consumer group must have no members there,
and no positions here. Jobs such as Flink's commit without being members, so the positions must also stand still for 10 seconds. The
command waits until the mirrors have reached the positions, and then stores all or none. An agent with the role
mirror reads them, so you need no login at Kafka. It needs admin.

isthmus consumer-group follow keeps copying the offsets of many consumer groups instead, also while they run. An import replaces such copies.`,
		Example: "  isthmus consumer-group import billing\n  isthmus consumer-group import billing --from prod --topic orders",
	}
	cmd.Flags().StringVar(&from, "from", "", "Kafka cluster, by its name in the agents' --source (default: the only one)")
	cmd.Flags().StringSliceVar(&names, "topic", nil, "only this mirror, in which * matches anything; can be repeated")
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation, as when there is no terminal")
	units.DurationVar(cmd.Flags(), &timeout, "timeout", 10*time.Minute, "how long to wait for the positions and the mirrors, but never less than 20s")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if args[0] == "" {
			return usage.Error{Err: errors.New("the name of the consumer group is empty")}
		}
		all, err := mirrorsToImport(ctx, o, strings.ToLower(strings.TrimSpace(from)), names)
		if err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		o.Note("stop jobs such as Flink's first: they commit without being members, and one whose positions don't move for %v goes unnoticed", mirrors.Quiet)
		if err := o.ConfirmOnTerminal(*yes, "import the positions of consumer group "+args[0]); err != nil {
			return err
		}
		var done importedGroup
		positions := mirrors.Stillness{}
		// A shorter timeout could never succeed.
		err = mirrors.Await(o, max(timeout, 2*mirrors.Quiet), func(ctx context.Context) (string, error) {
			asked := time.Now()
			seen, err := mirrors.Ask(ctx, o, all, args[0]) // anew for each try, because a consumer may have run there meanwhile
			if errors.Is(err, mirrors.ErrUnseen) {
				return "", fmt.Errorf("%w (without the source, consumers can continue only from what isthmus consumer-group follow has copied)", err)
			} else if err != nil {
				return "", err
			}
			if done, err = choosePositions(seen, args[0], all, len(names) > 0); err != nil {
				return "", err
			}
			switch quiet, moved := positions.See(seen, (*mirrorpb.SourcePartition).GetPosition, asked, time.Now()); {
			case moved != "":
				return fmt.Sprintf("consumer group %s still commits positions in %s at Kafka: stop its job", args[0], moved), nil
			case !quiet:
				return fmt.Sprintf("the positions at Kafka must stand still for %v", mirrors.Quiet), nil
			}
			change := &controlpb.ImportPositions{ConsumerGroup: args[0], Topics: done.Topics, Seen: seen}
			return mirrors.Behind(o.Client.ChangeMirror(ctx, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Import{Import: change}}))
		})
		if errors.Is(err, mirrors.ErrWaited) {
			return fmt.Errorf("nothing was imported: %w (--timeout waits longer)", err)
		} else if err != nil {
			return err
		}
		noteImported(o, w, all, done)
		return o.Print(done, "", [][]any{{fmt.Sprintf("imported %s of consumer group %s, in %s", words.Plural(done.Positions, "position"), done.Group, strings.Join(done.Topics, ", "))}})
	})
}

// mirrorsToImport returns the named mirrors, or else those of a Kafka cluster.
func mirrorsToImport(ctx context.Context, o *cli.Operator, from string, names []string) (all []*mirrorpb.Status, err error) {
	if len(names) > 0 {
		all, err = mirrors.Select(ctx, o, names)
	} else {
		var listed *controlpb.ListMirrorsResponse
		listed, err = o.Client.ListMirrors(ctx, "")
		all = slices.DeleteFunc(listed.GetMirrors(), func(s *mirrorpb.Status) bool { return s.GetMirror().GetState() == mirrorpb.State_STATE_STOPPED })
	}
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		if from != "" && slices.Contains(names, s.GetTopic()) && s.GetMirror().GetSource().GetKafka() != from {
			return nil, fmt.Errorf("%s is no mirror of %s: import from one Kafka cluster at a time", s.GetTopic(), from)
		}
	}
	clusters, same := map[string]string{}, map[string]bool{}
	all = slices.DeleteFunc(all, func(s *mirrorpb.Status) bool {
		at := s.GetMirror().GetSource().GetKafka()
		return (at == "" && len(names) == 0) || (from != "" && at != from)
	})
	// A partner's filtered mirror must not keep the others from their import. If there are only such mirrors, Ask says why they won't do.
	filtered := func(s *mirrorpb.Status) bool { return s.GetMirror().GetSettings().GetFilter() != nil }
	if whole := slices.DeleteFunc(slices.Clone(all), filtered); len(names) == 0 && len(whole) > 0 {
		all = whole
	}
	for _, s := range all {
		if at := s.GetMirror().GetSource(); at.GetKafka() != "" {
			clusters[at.GetClusterId()], same[s.GetTopic()] = at.GetKafka(), s.GetTopic() == at.GetTopic()
		}
	}
	switch {
	case len(all) == 0:
		return nil, fmt.Errorf("there is no mirror of %s%s to import into (isthmus mirror list shows all mirrors)", cmp.Or(from, "Kafka"), o.Sight(ctx).Limit())
	case len(clusters) > 1 && from == "":
		return nil, usage.Error{Err: fmt.Errorf("there are mirrors of several Kafka clusters: give --from with one of %s", strings.Join(slices.Sorted(maps.Values(clusters)), ", "))}
	}
	// Of several mirrors of one topic, consumers read the one that has its name.
	return slices.DeleteFunc(all, func(s *mirrorpb.Status) bool {
		return len(names) == 0 && !same[s.GetTopic()] && same[s.GetMirror().GetSource().GetTopic()]
	}), nil
}

// choosePositions leaves in an answer the topics whose positions are to be imported. named says that the user has chosen the mirrors.
func choosePositions(seen *mirrorpb.Answer, group string, all []*mirrorpb.Status, named bool) (importedGroup, error) {
	done := importedGroup{Group: group, LeftOut: seen.GetOtherTopics()}
	if n := seen.GetMembers(); n > 0 {
		return done, fmt.Errorf("consumer group %s still has %s at Kafka: stop its consumers first", group, words.Plural(int64(n), "member"))
	}
	for _, t := range seen.GetTopics() {
		n := mirrors.Positions(t)
		for _, s := range all {
			switch m := s.GetMirror(); {
			case m.GetSource().GetTopic() != t.GetName():
			case !named && m.GetState() == mirrorpb.State_STATE_PROMOTED && !bytes.Equal(t.GetId(), m.GetSource().GetTopicId()):
				done.Unread = append(done.Unread, s.GetTopic()) // people delete the source after a promotion
			case t.GetFault() != "":
				return done, fmt.Errorf("%s at Kafka: %s (--topic names the mirrors to import into)", t.GetName(), t.GetFault())
			case n > 0:
				done.Topics, done.Positions = append(done.Topics, s.GetTopic()), done.Positions+n
			}
		}
	}
	switch {
	case len(done.Topics) > 0:
	case done.LeftOut > 0:
		return done, fmt.Errorf("consumer group %s has positions at Kafka only in %s: create mirrors of what it reads", group, words.Plural(int64(done.LeftOut), "other topic"))
	default:
		return done, fmt.Errorf("consumer group %q has no positions at Kafka that the agent's login may see: check its name, and Kafka's ACLs", group)
	}
	seen.Topics = slices.DeleteFunc(seen.Topics, func(t *mirrorpb.SourceTopic) bool { return mirrors.Positions(t) == 0 })
	return done, nil
}

// noteImported says what may still keep the consumers from continuing.
func noteImported(o *cli.Operator, w client.AccessConfig, all []*mirrorpb.Status, done importedGroup) {
	if done.LeftOut > 0 {
		o.Note("left out: its positions in %s at Kafka", words.Plural(int64(done.LeftOut), "other topic"))
	}
	if len(done.Unread) > 0 {
		o.Note("left out: %s, whose sources are gone or can't be read since their promotion", strings.Join(done.Unread, ", "))
	}
	o.Note("Kafka hides positions in topics that the agent's login may not describe (kafka-consumer-groups.sh --describe --group %s lists all)", shell.Quote(done.Group))
	readers := map[string]bool{}
	for _, s := range all {
		if !slices.Contains(done.Topics, s.GetTopic()) {
			continue
		}
		for _, group := range s.GetReaders() {
			readers[group] = true
		}
		if was := s.GetMirror().GetSource().GetTopic(); was != s.GetTopic() {
			o.Note("its consumers must read %s here, instead of %s", s.GetTopic(), was)
		}
	}
	if !w.Open && !mirrors.MayUseName(w.Bindings, readers, done.Group) {
		o.Note("no group that reads these topics may use the name %s yet: add it to the id prefixes of the agents' binding, with isthmus binding alter --id-prefixes", done.Group)
	}
}
