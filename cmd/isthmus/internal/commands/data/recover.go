package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/recovery"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror"
)

// recovering is one run of isthmus recover.
type recovering struct {
	*cli.Operator
	brokers        brokers.Config
	sources        []string
	discard, force bool
	yes            *bool

	found recovery.Found
}

func newRecover() *cobra.Command {
	r := recovering{brokers: brokers.Default()}
	cmd := &cobra.Command{
		Use: "recover [TOPIC]...", Short: "List or append the records that only the old cluster has after a failover", Args: cobra.ArbitraryArgs,
		Long: `Without a topic, recover lists late records: those that only the old cluster has after a failover or a promotion. For a pair of
buckets it also lists the changes of access, erasures and deletions that the failover has undone, until you repeat them. It needs admin.

With topics, it appends their late records at new offsets, through the agents at --brokers. A * in a name matches anything. It creates
missing topics, partitions and schemas. You can repeat it after any failure: no record is appended twice.

A compacted topic's records go to TOPIC-late, because they could replace newer values. Your application decides what to do with them.
Discard the output of a stream processor that has read its input again, or it is there twice.

The old bucket of a pair is read with your own credentials, which need the recovery role. Kafka is read with the agents' source file.

--discard gives up the late records of the topics. Without topics, it gives up all that are left, and settles the undone changes as they are.`,
		Example: "  isthmus recover\n  isthmus recover orders\n  isthmus recover '*' --source eu=eu.yaml\n  isthmus recover totals --discard",
	}
	f := cmd.Flags()
	addBrokersFlags(f, &r.brokers)
	f.Lookup("brokers").Annotations = map[string][]string{cli.AnyCluster: {}} // checkAppendable compares the clusters
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) {
		f.StringSliceVar(&r.sources, "source", nil, "NAME=FILE, as for the agents that watch Kafka; can be repeated")
		f.BoolVar(&r.discard, "discard", false, "give the records up")
		f.BoolVar(&r.force, "force", false, "append although an erasure hasn't seen the records; it then stays incomplete, so erase again")
	})
	r.yes = cli.AddYesFlag(cmd)
	return cli.AsOperator(cmd, func(_ context.Context, o *cli.Operator, args []string) (err error) {
		r.Operator = o
		if err := r.brokers.Validate(); err != nil {
			return usage.Error{Err: err}
		}
		if r.found, err = recovery.Find(o); err != nil {
			return err
		}
		switch {
		case len(args) == 0 && r.discard:
			return r.discardAll()
		case len(args) == 0:
			return r.list()
		}
		chosen, err := r.choose(args)
		if err == nil && r.discard {
			err = r.discardTopics(chosen)
		} else if err == nil {
			err = r.appendAll(chosen)
		}
		return errors.Join(err, r.found.Unknown)
	})
}

// lateTopic is a topic as isthmus recover lists it.
type lateTopic struct {
	Topic      string   `json:"topic"`
	From       string   `json:"from"`
	Records    int64    `json:"records"` // at most
	Partitions int      `json:"partitions"`
	Target     string   `json:"target"`
	Fault      string   `json:"fault,omitempty"`
	Erasures   []uint64 `json:"erasures,omitempty"`
}

// lateChange is a change that a failover has undone.
type lateChange struct {
	Time   time.Time `json:"time"`
	Change string    `json:"change"`
}

func originOf(late *controlpb.LateTopic) string {
	if kafka := late.GetOrigin().GetKafka(); kafka != "" {
		return kafka + "/" + late.GetName()
	}
	return "the old bucket"
}

func (r *recovering) list() error {
	topics, changes, rows := []lateTopic{}, []lateChange{}, [][]any{}
	for _, late := range r.found.Topics {
		t := lateTopic{late.GetTopic(), originOf(late), late.GetRecords(), len(late.GetPartitions()), late.GetTarget(), late.GetFault(), late.GetErasures()}
		topics, rows = append(topics, t), append(rows, []any{t.Topic, t.From, t.Records, t.Partitions, cmp.Or(t.Fault, t.Target)})
	}
	for _, c := range r.found.Changes {
		changes = append(changes, lateChange{time.UnixMilli(c.GetTime()).UTC(), c.GetChange()})
	}
	heading := "TOPIC\tFROM\tRECORDS, AT MOST\tPARTITIONS\tGO TO"
	if len(rows) == 0 {
		if heading = ""; r.found.Unknown == nil {
			rows = [][]any{{"no late records"}}
		}
		if r.found.Unknown == nil && len(changes) > 0 {
			rows = [][]any{{"no late records, but the failover isn't settled: it has undone " + words.CountOf(int64(len(changes)), "change")}}
		}
	}
	data := map[string]any{"topics": topics, "changes": changes, "complete": r.found.Unknown == nil}
	if err := r.Print(data, heading, rows); err != nil || r.JSON {
		return errors.Join(err, r.found.Unknown)
	}
	if len(topics) > 0 {
		r.Note("stop the old cluster's producers, and then append a topic's records, or give them up with --discard: %s", recoverCommand(r.found.Topics[0]))
	}
	return errors.Join(r.printChanges(), r.found.Unknown)
}

func (r *recovering) printChanges() error {
	var rows [][]any
	for _, c := range r.found.Changes {
		rows = append(rows, []any{words.Minute(time.UnixMilli(c.GetTime()).UTC()), c.GetChange()})
	}
	if len(rows) == 0 || r.JSON {
		return nil
	}
	if !r.discard {
		defer r.Note("make these changes again. isthmus standby run notices most of them within seconds, and they leave this list. " +
			"To settle the others as they are, once no late records are left that you need: isthmus recover --discard")
	}
	return r.Print(nil, "\nTIME\tUNDONE BY THE FAILOVER", rows)
}

func recoverCommand(late *controlpb.LateTopic) string {
	text := "isthmus recover " + shell.Quote(late.GetTopic())
	if kafka := late.GetOrigin().GetKafka(); kafka != "" {
		text += " --source " + shell.Quote(kafka+"="+cmp.Or(late.GetSourceFile(), "FILE"))
	}
	return text
}

// choose returns the late topics that the arguments name. A topic without late records is no error, so that a run can be repeated.
func (r *recovering) choose(names []string) (chosen []*controlpb.LateTopic, _ error) {
	for _, name := range names {
		matches := func(late *controlpb.LateTopic) bool { return mirroring.Matches([]string{name}, late.GetTopic()) }
		if slices.ContainsFunc(r.found.Topics, matches) || r.found.Unknown != nil {
			continue
		}
		if known, err := recovery.Knows(r.Operator, name); err != nil || !known {
			return nil, cmp.Or(err, fmt.Errorf("there is no topic %s, here or among the late ones: isthmus recover lists those", name))
		}
		r.Note("%s has no late records", name)
	}
	return slices.DeleteFunc(slices.Clone(r.found.Topics), func(late *controlpb.LateTopic) bool { return !mirroring.Matches(names, late.GetTopic()) }), nil
}

func describeLate(all []*controlpb.LateTopic) string {
	var records int64
	var names []string
	for _, late := range all {
		records, names = records+late.GetRecords(), append(names, late.GetTopic())
	}
	return "up to " + words.CountOf(records, "late record") + " of " + words.Some(slices.Compact(names))
}

func (r *recovering) confirm(risk, question string) error {
	if err := r.NeedYes(risk); err != nil {
		return err
	}
	return r.ConfirmOnTerminal(*r.yes, question)
}

const discardIsFinal = "discarded records can't be recovered"

func (r *recovering) discardTopics(chosen []*controlpb.LateTopic) error {
	if len(chosen) > 0 {
		if err := r.confirm(discardIsFinal, "Give up "+describeLate(chosen)); err != nil {
			return err
		}
	}
	return r.giveUp(chosen, nil)
}

// discardQuestion says what it means to give up all that was found. Both results are empty if that is nothing.
func discardQuestion(f *recovery.Found) (risk, question string) {
	changes := words.CountOf(int64(len(f.Changes)), "undone change")
	switch {
	case f.Unknown != nil:
		return discardIsFinal, "Give up what only the old cluster has, without knowing all of it"
	case len(f.Topics) > 0 && len(f.Changes) > 0:
		return discardIsFinal, "Give up " + describeLate(f.Topics) + ", and stop reporting " + changes
	case len(f.Topics) > 0:
		return discardIsFinal, "Give up " + describeLate(f.Topics)
	case len(f.Changes) > 0:
		return "no record is lost, but the changes that you haven't repeated stay undone", "No record is lost. Stop reporting " + changes
	}
	return "", ""
}

// discardAll needs no old bucket, which may be lost for good.
func (r *recovering) discardAll() error {
	if r.found.Unknown != nil {
		r.Note("%v", r.found.Unknown)
	}
	if err := r.printChanges(); err != nil {
		return err
	}
	if risk, question := discardQuestion(&r.found); question != "" {
		if err := r.confirm(risk, question); err != nil {
			return err
		}
	}
	return r.giveUp(r.found.Topics, r.found.Forks)
}

func (r *recovering) giveUp(topics []*controlpb.LateTopic, forks []*controlpb.Fork) error {
	names, rows := []string{}, [][]any{}
	for _, late := range topics {
		if err := recovery.Discard(r.Operator, late); err != nil {
			return fmt.Errorf("discard the late records of %s: %w", late.GetTopic(), err)
		}
		names, rows = append(names, late.GetTopic()), append(rows, []any{"discarded " + describeLate([]*controlpb.LateTopic{late})})
	}
	for _, f := range forks {
		if err := recovery.DiscardFork(r.Operator, f); err != nil {
			return err
		}
		rows = append(rows, []any{fmt.Sprintf("the old bucket need keep nothing of incarnation %d", f.GetIncarnation())})
	}
	if len(rows) == 0 {
		rows = [][]any{{"nothing to discard"}}
	}
	return r.Print(map[string]any{"discarded": names}, "", rows)
}

// checkAppendable refuses what it can before any record is appended.
func (r *recovering) checkAppendable(chosen []*controlpb.LateTopic, files map[string]string) error {
	for _, late := range chosen {
		switch kafka := late.GetOrigin().GetKafka(); {
		case late.GetFault() != "":
			return fmt.Errorf("nothing was appended: %s: %s", late.GetTopic(), late.GetFault())
		case len(late.GetErasures()) > 0 && !r.force:
			return fmt.Errorf("nothing was appended: the late records of %s could bring back what erasure %d has removed. "+
				"Give them up with --discard, or append them with --force and then erase again", late.GetTopic(), late.GetErasures()[0])
		case kafka != "" && files[kafka] == "":
			return fmt.Errorf("nothing was appended: name the file of source %s, which its agents have: %s", kafka, recoverCommand(late))
		}
	}
	id, err := brokers.ClusterID(r.Life, r.brokers)
	if err == nil && id != r.found.ClusterID {
		err = errors.New("nothing was appended: the brokers belong to another cluster than the control plane: name this cluster's agents with --brokers")
	}
	if err != nil && !r.Flags().Changed("brokers") {
		return cli.NeedBrokers(cli.ClusterOf(r.Flags()), err)
	}
	return err
}

func (r *recovering) appendAll(chosen []*controlpb.LateTopic) error {
	results, rows := []recovery.Result{}, [][]any{}
	files, err := source.Files(r.sources)
	if err == nil && len(chosen) > 0 {
		if err = r.checkAppendable(chosen, files); err == nil {
			err = r.ConfirmOnTerminal(*r.yes, "Append "+describeLate(chosen)+" after the newer records")
		}
	}
	if err != nil {
		return err
	}
	var faults []error
	for _, late := range chosen {
		result, err := r.appendTopic(late, files)
		if err != nil {
			faults = append(faults, fmt.Errorf("recover %s: %w. You can repeat the command", late.GetTopic(), err))
		}
		if err == nil || result.Appended > 0 {
			results = append(results, result)
			rows = append(rows, []any{fmt.Sprintf("appended %s from %s to %s", words.CountOf(result.Appended, "record"), originOf(late), result.Target)})
		}
		faults = append(faults, r.remarks(late, result))
	}
	if len(rows) > 0 || r.JSON {
		faults = append(faults, r.Print(results, "", rows))
	}
	return errors.Join(faults...)
}

// remarks says what the user must still do, and returns an error if late records are left.
func (r *recovering) remarks(late *controlpb.LateTopic, x recovery.Result) error {
	if x.Expired > 0 {
		r.Note("%s had already deleted %s, whose records are lost", originOf(late), words.CountOf(x.Expired, "offset"))
	}
	if x.Appended > 0 && x.Target != x.Topic {
		r.Note("%s is compacted, so its records went to %s, where they replace no newer values", x.Topic, x.Target)
	}
	if x.Appended > 0 && len(late.GetErasures()) > 0 {
		r.Note("erase again in %s what these erasures have removed: %v", x.Target, late.GetErasures())
	}
	if x.Waiting > 0 {
		return fmt.Errorf("%s has %s behind an open transaction: repeat the command when that has ended", originOf(late), words.CountOf(x.Waiting, "offset"))
	}
	return nil
}

func (r *recovering) appendTopic(late *controlpb.LateTopic, files map[string]string) (recovery.Result, error) {
	run := &recovery.Run{Operator: r.Operator, Brokers: r.brokers, Late: late, DespiteErasures: r.force}
	if err := r.open(run, files[late.GetOrigin().GetKafka()]); err != nil {
		return recovery.Result{}, err
	}
	defer run.Source.Close()
	return run.Append(r.Life)
}

func (r *recovering) open(run *recovery.Run, path string) error {
	o := run.Late.GetOrigin()
	if o.GetKafka() == "" {
		return r.found.Open(r.Life, run)
	}
	file, err := source.Read(path)
	if err != nil {
		return err
	}
	var id topic.ID
	copy(id[:], o.GetTopicId())
	run.Source, err = mirror.OpenFormerSource(r.Life, o.GetKafka(), file, run.Late.GetClusterId(), run.Late.GetName(), id)
	return err
}
