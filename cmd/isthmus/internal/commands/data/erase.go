package data

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/erasure"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func newErase() *cobra.Command {
	cmd := &cobra.Command{
		Use: "erase", Short: "Erase a person's records from topics, their mirrors and their tables",
		Long: `erase searches topics for records, shows how many it has found, and asks. Workers then erase them for good: from the topics, their mirrors and their tables, and from the bucket. All other records keep their offsets. isthmus erase describe is the receipt.

In a compacted topic, a key whose newest value matches goes with its whole history. It also gets a tombstone, which one of --brokers must write. If isthmus recover has put its late records into TOPIC-late, they are searched too.

It needs the right admin, or own for the share of each topic. The cluster stores no value that you search for. See docs/use/erase.md.`,
		Example: `  isthmus erase --topic orders --where customer.id=7
  isthmus erase --topic players --key p4
  isthmus erase --topic 'shop.*' --field before.id,after.id --values ids.txt
  isthmus erase --topic orders --partition 0 --offset 41`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 { // cobra would repeat the word, which may be a person's id
				return errors.New("erase has the commands describe and list, and otherwise takes only flags: name the topic with --topic, put quotes around a value with spaces, and repeat --key for each key")
			}
			return nil
		},
	}
	f := addEraseFlags(cmd)
	cmd.AddCommand(newEraseDescribe(), newEraseList())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if err := f.check(); err != nil {
			return cli.UsageError(fmt.Errorf("%w (try: isthmus erase --help)", err))
		}
		topics, err := matchTopics(ctx, o, f.topics)
		var late []string
		if err == nil && len(f.offsets) == 0 { // other topics have other offsets
			late, err = lateTopics(ctx, o, topics)
		}
		if err != nil {
			return notErased(o, err)
		}
		e := &erasure.Erasure{
			Cluster: o.Client, Brokers: erasure.Agents{Config: f.brokers}, Waiting: &progress.Waiting{To: o.Err}, Topics: topics, Late: late, Now: f.now,
		}
		if err := f.choose(cmd, e); err != nil {
			return cli.UsageError(err)
		}
		if err := searchAndAsk(o, e, f); err != nil || f.dryRun {
			return err
		}
		return startErasure(o, e)
	})
}

// matchTopics returns the sorted names of the topics that names and patterns stand for. In a pattern only * is special.
func matchTopics(ctx context.Context, o *cli.Operator, given []string) (names []string, _ error) {
	known, err := cli.ShownTopics.Control(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := refuseDeleted(ctx, o, given); err != nil {
		return nil, err
	}
	for _, pattern := range given {
		matched := slices.DeleteFunc(slices.Clone(known), func(name string) bool { return !mirrors.Matches(pattern, name) })
		if len(matched) == 0 && strings.Contains(pattern, "*") {
			return nil, fmt.Errorf("no topic matches %s%s", pattern, o.Sight(ctx).Limit())
		} else if len(matched) == 0 {
			return nil, errors.New(o.Sight(ctx).Missing("topic", pattern, known))
		}
		names = append(names, matched...)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// refuseDeleted refuses names and patterns that also stand for a deleted topic. Workers can't search it, and a restore would bring the
// person back. A deleted mirror follows the erasure of its source.
func refuseDeleted(ctx context.Context, o *cli.Operator, given []string) error {
	deleted, err := o.Client.DeletedTopics(ctx)
	for _, d := range deleted {
		follows := d.Mirror != nil && d.Mirror.GetSource().GetKafka() == ""
		if !follows && slices.ContainsFunc(given, func(pattern string) bool { return mirrors.Matches(pattern, d.Name) }) {
			return errRestorable(o, d)
		}
	}
	return err
}

func errRestorable(o *cli.Operator, d client.DeletedTopic) error {
	return fmt.Errorf("a deleted topic %s can still be restored, and may have such records. Restore it with isthmus topic undelete, "+
		"or erase all of it: isthmus topic delete %[1]s --now --id %s%s", d.Name, d.ID, sameCluster(o))
}

// lateTopics returns the further topics that have late records of the named ones. It refuses if one of them is deleted.
func lateTopics(ctx context.Context, o *cli.Operator, named []string) ([]string, error) {
	found, err := o.Client.Topics(ctx, topic.Query{All: true})
	if err != nil {
		return nil, err
	}
	deleted, err := o.Client.DeletedTopics(ctx)
	late, restorable := erasure.LateTopics(named, found, deleted)
	if len(restorable) > 0 {
		return nil, errRestorable(o, restorable[0])
	}
	return late, err
}

// notErased explains an end before any change.
func notErased(o *cli.Operator, err error) error {
	if o.Life.Err() != nil {
		return errors.New("interrupted, and nothing was erased: run the command again to search from the beginning")
	}
	return fmt.Errorf("%w\nnothing was erased", err)
}

// searchAndAsk shows the preview, and returns an error unless the erasure may start. It changes nothing.
func searchAndAsk(o *cli.Operator, e *erasure.Erasure, f *eraseFlags) error {
	if err := e.Search(o.Life); err != nil {
		return notErased(o, err)
	}
	p, shown := e.Preview(), *o
	if !f.dryRun && (o.JSON || !f.yes) { // a question needs it, wherever the output goes
		shown.Out, shown.JSON = o.Err, false
	}
	if err := shown.Print(p, "", p.Rows()); err != nil || f.dryRun {
		return err
	}
	if err := f.allow(o, p); err != nil {
		return notErased(o, err)
	}
	if err := e.Check(o.Life); err != nil || o.Life.Err() != nil {
		return notErased(o, err)
	}
	if f.yes {
		return nil
	}
	if err := o.NeedYes("erasing can't be undone"); err != nil {
		return err
	}
	question := "Erase " + words.CountOf(p.Records, "record") + " for good"
	if p.Records == 0 {
		question = "No record matches. Erase the bytes that retention and compaction have left in the bucket"
	}
	return o.ConfirmOnTerminal(false, question)
}

// startErasure goes on after a first interrupt. Tombstones can't be called back, and only the end tells whether the erasure exists.
func startErasure(o *cli.Operator, e *erasure.Erasure) error {
	defer context.AfterFunc(o.Life, func() {
		fmt.Fprintln(o.Err, "the erasure is about to start, and tombstones may have been written. To stop anyway, interrupt again. "+
			"If isthmus erase list doesn't show it then, run the same command again")
	})()
	number, err := e.Start(context.WithoutCancel(o.Life))
	switch {
	case errors.Is(err, erasure.ErrUncertain):
		return fmt.Errorf("%w: if isthmus erase list doesn't show it, run the same command again", err)
	case errors.Is(err, erasure.ErrAfterTombstones):
		return fmt.Errorf("%w, but nothing was erased: run the same command again, which uses these tombstones", err)
	case err != nil:
		return fmt.Errorf("%w\nnothing was erased", err)
	}
	p := e.Preview()
	p.Number = number
	receipt := fmt.Sprintf("isthmus erase describe %d%s", number, sameCluster(o))
	if err := o.Print(p, "", [][]any{{fmt.Sprintf("started erasure %d. To wait until it is done: %s --wait 2d", number, receipt)}}); err != nil {
		return err
	}
	if p.Unjudged > 0 {
		return fmt.Errorf("erasure %d runs, but will end as incomplete, because %s could not be judged. The receipt says where: %s", number, words.CountOf(p.Unjudged, "offset"), receipt)
	}
	return nil
}
