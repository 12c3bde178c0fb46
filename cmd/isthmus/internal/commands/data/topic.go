package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func newTopic() *cobra.Command {
	cmd := &cobra.Command{
		Use: "topic", Short: "Create, list, describe, alter, delete and restore topics",
		Example: "  isthmus topic create events --partitions 12\n  isthmus topic list",
	}
	cmd.AddCommand(newTopicCreate(), newTopicList(), newTopicDescribe(), newTopicAlter(), newTopicTrim(), newTopicDelete(), newTopicUndelete())
	return cmd
}

func newTopicCreate() *cobra.Command {
	var (
		partitions int32
		configs    []string
		share      string
	)
	cmd := &cobra.Command{
		Use:     "create NAME",
		Short:   "Create a topic",
		Example: "  isthmus topic create events --partitions 12 --retention 7d",
	}
	cmd.Flags().Int32VarP(&partitions, "partitions", "p", 1, "number of partitions")
	cmd.Flags().StringArrayVarP(&configs, "config", "c", nil, "topic config, KEY=VALUE; can be repeated")
	retention := addRetentionFlag(cmd)
	cmd.Flags().StringVar(&share, "share", "", "share of the topic, which can't change later; default: the share named default")
	listing, contract := shares.AddListingFlags(cmd.Flags(), "topic"), addContractFlags(cmd)
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		pairs, err := parsePairs(configs)
		if err = cmp.Or(err, retention.addTo(pairs), contract.check()); err != nil {
			return err
		}
		if share != "" {
			pairs[topic.ShareConfig] = share
		}
		if err := createTopic(ctx, o, name, partitions, pairs); err != nil {
			return err
		}
		if err := contract.put(ctx, o, name); err != nil {
			return fmt.Errorf("%w (the topic exists without these settings: isthmus topic alter %s sets them)", err, name)
		}
		return listing.PutOfNew(ctx, o, client.ListingChange{Topic: name})
	})
}

func createTopic(ctx context.Context, o *cli.Operator, name string, partitions int32, configs map[string]string) error {
	t, err := topics.Create(ctx, o, topics.New{Name: name, Partitions: partitions, Configs: configs})
	if err != nil {
		return err
	}
	if note := topics.Brief(name, configs); note != "" {
		o.Note("%s", note)
	}
	data := map[string]any{"name": t.Topic, "id": topic.ID(t.TopicID).String(), "partitions": t.NumPartitions}
	return o.Print(data, "", [][]any{{fmt.Sprintf("created topic %s with %s", t.Topic, words.Plural(int64(t.NumPartitions), "partition"))}})
}

func newTopicList() *cobra.Command {
	var deleted bool
	cmd := &cobra.Command{Use: "list", Short: "List the topics", Example: "  isthmus topic list --output json\n  isthmus topic list --deleted"}
	cmd.Flags().BoolVar(&deleted, "deleted", false, "list the deleted topics that can be restored")
	narrow := cli.AddFilters(cmd, cli.By("share", func(f topic.Found) string { return f.Topic.Share }))
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if deleted && cmd.Flags().Changed("share") {
			return usage.Error{Err: errors.New("give --deleted or --share, not both")}
		} else if deleted {
			return listDeleted(ctx, o)
		}
		found, err := o.Client.Topics(ctx, topic.Query{All: true})
		if err != nil {
			return err
		}
		if found, err = narrow(ctx, o, found); err != nil {
			return err
		}
		type row struct {
			Name       string `json:"name"`
			ID         string `json:"id"`
			Partitions int32  `json:"partitions"`
			Share      string `json:"share"`
		}
		data, rows := []row{}, [][]any{}
		for _, f := range found {
			if f.Topic.Internal {
				continue
			}
			data = append(data, row{f.Topic.Name, f.Topic.ID.String(), f.Topic.Partitions, f.Topic.Share})
			rows = append(rows, []any{f.Topic.Name, f.Topic.Partitions, f.Topic.Share})
		}
		return o.Print(data, "TOPIC\tPARTITIONS\tSHARE", rows)
	})
}

// partitionState is a partition as describe prints it.
type partitionState struct {
	Partition int32        `json:"partition"`
	LogStart  topic.Offset `json:"log_start"`
	LogEnd    topic.Offset `json:"log_end"`
	Records   *int64       `json:"records,omitempty"` // nil: they weren't counted
}

func newTopicDescribe() *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe NAME", Short: "Show a topic's configs and the offsets of its partitions", Args: cobra.ExactArgs(1),
		Long: `describe shows a topic's share, the configs that differ from their defaults, and the offsets of each partition. RECORDS doesn't count
gaps and the ends of transactions. It counts the records of aborted transactions until they are compacted.

With --copies it shows instead which copies may still hold removed records, until when, and the step that erases them: the topic's objects,
its mirrors, their tables and the tables' snapshots. To remove one person's records, use isthmus erase. See docs/use/erase.md.`,
		Example: "  isthmus topic describe events\n  isthmus topic describe events --copies",
	}
	copies := cmd.Flags().Bool("copies", false, "show which copies may still hold removed records, and how to erase them")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		t, err := findTopic(ctx, o, args[0])
		if err != nil {
			return err
		}
		states, err := partitionStates(ctx, o, t)
		if err != nil {
			return err
		}
		if *copies {
			return describeCopies(ctx, o, t, states)
		}
		listing, err := shares.ListingOf(ctx, o, "topic", t.Name)
		if err != nil {
			return err
		}
		data := map[string]any{
			"name": t.Name, "id": t.ID.String(), "share": t.Share, "config": t.Overrides, "partitions": states,
		}
		if listing != (client.Listing{}) {
			data["listing"] = listing
		}
		registered, err := schemas.OfTopic(ctx, o.Client, t.Name, false)
		if err != nil {
			return err
		}
		if len(schemaLines(registered)) > 0 {
			data["schema"] = topicSchemasOf(registered)
		}
		erasure, err := o.Client.Erasing(ctx, t.Name)
		if err != nil {
			return err
		}
		if erasure.Trimmed {
			data["erasing_objects"] = erasure.Objects
		}
		mirrored, err := describeMirrors(ctx, o, t.Name, data)
		if err != nil {
			return err
		}
		counts, err := o.Client.CountRecords(ctx, t.Name)
		if err != nil {
			return err
		}
		rows := make([][]any, len(states))
		for i, p := range states {
			records := int64(p.LogEnd - p.LogStart)
			if i < len(counts) {
				records = min(records, counts[i]) // more may have arrived meanwhile
				states[i].Records = &records
			}
			rows[i] = []any{p.Partition, p.LogStart, p.LogEnd, records}
		}
		if !o.JSON {
			fmt.Fprintf(o.Out, "topic  %s\nid     %s\nshare  %s\n", t.Name, t.ID, t.Share)
			for _, line := range slices.Concat(shares.ListingLines(listing), schemaLines(registered), mirrored) {
				fmt.Fprintf(o.Out, "%-6s %s\n", line...)
			}
			for _, key := range slices.Sorted(maps.Keys(t.Overrides)) {
				fmt.Fprintf(o.Out, "config %s=%s\n", key, t.Overrides[key])
			}
			if erasure.Trimmed {
				fmt.Fprintf(play.Advising(o.Out), "trim   %s. For all copies: isthmus topic describe %s --copies\n", describeErasing(erasure.Objects), t.Name)
			}
		}
		heading := "PARTITION\tLOG START\tLOG END\tRECORDS"
		if o.JSON || len(counts) >= len(states) {
			return o.Print(data, heading, rows)
		}
		if err := o.Print(data, heading+" AT MOST", rows); err != nil {
			return err
		}
		o.Note("some offsets may have no record. This counts the records: isthmus consume %s --output json | wc -l", t.Name)
		return nil
	})
}

// findTopic returns a topic by name.
func findTopic(ctx context.Context, o *cli.Operator, name string) (topic.Topic, error) {
	found, err := findTopics(ctx, o, []string{name})
	if err != nil {
		return topic.Topic{}, err
	}
	return found[0], nil
}

// findTopics returns topics by name.
func findTopics(ctx context.Context, o *cli.Operator, names []string) ([]topic.Topic, error) {
	if len(names) == 0 {
		return nil, nil
	}
	found, err := o.Client.Topics(ctx, topic.Query{Names: names})
	if err != nil {
		return nil, err
	}
	if len(found) != len(names) {
		return nil, fmt.Errorf("asked for %d topics, and the control plane answered for %d", len(names), len(found))
	}
	topics := make([]topic.Topic, len(names))
	for i, f := range found {
		if err := cli.Refused("topic "+names[i], f.Code, nil); err != nil {
			return nil, o.TopicFault(ctx, names[i], err)
		}
		topics[i] = f.Topic
	}
	return topics, nil
}

// partitionStates returns the first and the last offset of every partition.
func partitionStates(ctx context.Context, o *cli.Operator, t topic.Topic) ([]partitionState, error) {
	states := make([]partitionState, t.Partitions)
	queries := make([]segment.OffsetQuery, 0, 2*t.Partitions)
	for i := range t.Partitions {
		p := topic.Partition{Topic: t.ID, Index: i}
		queries = append(queries, segment.OffsetQuery{Partition: p, Timestamp: segment.TimestampEarliest}, segment.OffsetQuery{Partition: p, Timestamp: segment.TimestampLatest})
	}
	found, err := o.Client.ListOffsets(ctx, queries)
	if err != nil {
		return nil, err
	}
	if len(found) != len(queries) {
		return nil, fmt.Errorf("offsets of topic %s: asked for %d, got %d", t.Name, len(queries), len(found))
	}
	for i := range states {
		first, last := found[2*i], found[2*i+1]
		if err := cli.Refused(fmt.Sprintf("offsets of %s/%d", t.Name, i), max(first.Code, last.Code), nil); err != nil {
			return nil, err
		}
		states[i] = partitionState{Partition: int32(i), LogStart: first.Offset, LogEnd: last.Offset}
	}
	return states, nil
}

func newTopicAlter() *cobra.Command {
	var (
		partitions   int32
		configs      []string
		unsetConfigs []string
	)
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change a topic's configs, description or contract, or add partitions", Args: cobra.ExactArgs(1),
		Long: "alter changes what its flags name. If the topic would keep fewer records, alter says how many it deletes, and asks.",
		Example: "  isthmus topic alter events --retention 1h --config max.message.bytes=2MiB\n  isthmus topic alter events --partitions 24\n" +
			"  isthmus topic alter events --description 'One record for each page view' --listed\n  isthmus topic alter events --contract",
	}
	cmd.Flags().Int32VarP(&partitions, "partitions", "p", 0, "new number of partitions, which can only grow")
	cmd.Flags().StringArrayVarP(&configs, "config", "c", nil, "topic config to set, KEY=VALUE; can be repeated")
	cmd.Flags().StringArrayVar(&unsetConfigs, "unset-config", nil, "topic config to reset to its default; can be repeated")
	listing, contract, retention := shares.AddListingFlags(cmd.Flags(), "topic"), addContractFlags(cmd), addRetentionFlag(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, cli.YesToLoss)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		pairs, err := parsePairs(configs)
		if err = cmp.Or(err, retention.addTo(pairs), contract.check()); err != nil {
			return err
		}
		if partitions == 0 && len(pairs)+len(unsetConfigs) == 0 && !listing.Given() && !contract.given() {
			return usage.Error{Err: fmt.Errorf("nothing to change: give --partitions, --retention, --config, --unset-config, --owner, --description, --contact, --listed, --contract, --list-fields or --registry")}
		}
		if partitions > 0 && len(pairs)+len(unsetConfigs) > 0 { // or the configs would delete records before the number is refused
			if t, err := findTopic(ctx, o, args[0]); err != nil {
				return err
			} else if partitions <= t.Partitions {
				return fmt.Errorf("nothing was changed: topic %s has %s, and their number can only grow", t.Name, words.Plural(int64(t.Partitions), "partition"))
			}
		}
		if len(pairs)+len(unsetConfigs) > 0 {
			losses, err := topics.LossesByAlter(ctx, o.Client, args[0], pairs, unsetConfigs)
			if err != nil {
				return err
			}
			if err := topics.Confirm(ctx, o, *yes, "alter topic "+args[0], losses...); err != nil {
				return err
			}
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(o.Life, cli.Timeout) // a question may have come in between
			defer cancel()
			if err := topics.AlterConfigs(ctx, o, args[0], pairs, unsetConfigs); err != nil {
				return err
			}
		}
		if partitions > 0 {
			if err := topics.AddPartitions(ctx, o, args[0], partitions); err != nil {
				return err
			}
		}
		if err := contract.put(ctx, o, args[0]); err != nil {
			return err
		}
		// Last, so that a refused config leaves the topic unlisted.
		if err := listing.Put(ctx, o, client.ListingChange{Topic: args[0]}); err != nil {
			return err
		}
		return o.Print(map[string]any{"name": args[0]}, "", [][]any{{"altered topic " + args[0]}})
	})
}

// parsePairs parses KEY=VALUE arguments.
func parsePairs(args []string) (map[string]string, error) {
	pairs := make(map[string]string, len(args))
	for _, arg := range args {
		key, value, found := strings.Cut(arg, "=")
		if !found || key == "" {
			return nil, usage.Error{Err: fmt.Errorf("--config %q: write KEY=VALUE, such as retention.ms=7d", arg)}
		}
		if key = strings.TrimSpace(key); key == "partitions" || key == "num.partitions" {
			return nil, usage.Error{Err: fmt.Errorf("--config %s: the number of partitions is not a config: use --partitions %s", arg, value)}
		}
		plain, err := topics.PlainConfig(key, value)
		if err != nil {
			return nil, usage.Error{Err: fmt.Errorf("--config %s: %w", key, err)}
		}
		pairs[key] = plain
	}
	return pairs, nil
}

// describeMirrors adds a topic's source and its mirrors to data, and returns them as lines.
func describeMirrors(ctx context.Context, o *cli.Operator, name string, data map[string]any) (lines [][]any, err error) {
	all, err := mirrortext.Seen(ctx, o.Client)
	if err == nil && len(all) > 0 {
		all, err = mirrors.WithReaders(o, all...)
	}
	self, copies := mirrortext.Around(all, name)
	if self != nil {
		data["mirror"], lines = self, [][]any{{"mirror", printable.Line("of " + self.Origin() + ": " + self.Progress())}}
	}
	for _, m := range copies {
		data["mirrors"], lines = copies, append(lines, []any{"copied", printable.Line(fmt.Sprintf("to mirror %s in share %s: %s", m.Topic, m.Share, m.Progress()))})
	}
	return lines, err
}
