package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// positionHelp describes what records.ParsePosition reads.
const positionHelp = `beginning, end, an offset such as 42, a number of records before the end such as -10, or a time: 2026-11-24T12:00:00Z,
2026-11-24, @1795521600 in seconds or milliseconds since 1970, or a duration ago such as 8h or 7d. Offsets and numbers count in each
partition.`

// timeHelp describes what a target does with a time.
const timeHelp = `A time means the first record at or after it. Only an agent with the role fetch can find that record, so name one with --brokers.
Without one, the command takes the first record that is stored together with it, and says so.`

// target is the position to which an operator's command moves something.
type target struct {
	to      string
	brokers brokers.Config
	given   func() bool // any source has set --brokers
	typed   bool        // the command line has. Brokers of a variable or context may be meant for produce
	failed  error       // why those brokers are not asked again
}

func addTargetFlags(cmd *cobra.Command, usage string) *target {
	t := &target{brokers: brokers.Default()}
	cmd.Flags().StringVar(&t.to, "to", "", usage)
	t.brokers.AddFlags(cmd.Flags())
	f := cmd.Flags().Lookup("brokers")
	f.Usage, f.DefValue, f.Annotations = "agents that find a time exactly, HOST:PORT", "[]", map[string][]string{cli.AnyCluster: {}}
	t.given = func() bool { return f.Changed }
	cmd.PreRun = func(*cobra.Command, []string) { t.typed = f.Changed }
	return t
}

// offsets returns the position in every partition, and whether all are exact. It may take longer than cli.Timeout.
func (g *target) offsets(o *cli.Operator, name string) (_ []topic.Offset, exact bool, _ error) {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	t, err := findTopic(ctx, o, name)
	if err != nil {
		return nil, false, err
	}
	position, err := records.ParsePosition("to", g.to)
	if err != nil {
		return nil, false, err
	}
	states, err := partitionStates(ctx, o, t)
	if err != nil {
		return nil, false, err
	}
	o.Answered() // a search may take long, and the control plane is not to blame
	ends := make([]topic.Offset, len(states))
	for i, p := range states {
		ends[i] = p.LogEnd
	}
	if position = position.Meant(int64(slices.Max(ends)), "to", o.Err); position.Timed {
		return g.atTime(ctx, o, t, position.Timestamp, ends)
	}
	offsets := make([]topic.Offset, len(states))
	for i, p := range states {
		if offsets[i] = topic.Offset(position.Offset); position.Offset < 0 {
			offsets[i] += p.LogEnd
		}
		// With an offset outside the log, a consumer would fall back to its own reset policy.
		offsets[i] = min(max(offsets[i], p.LogStart), p.LogEnd)
	}
	return offsets, true, nil
}

func (g *target) atTime(ctx context.Context, o *cli.Operator, t topic.Topic, millis int64, ends []topic.Offset) (_ []topic.Offset, exact bool, _ error) {
	offsets, exact, err := indexedOffsets(ctx, o, t, millis, ends)
	if err != nil || exact {
		return offsets, exact, err
	}
	const rough = "the offsets of %s may be too early by the records that are stored together with the first one of that time"
	if !g.given() {
		o.Note(rough+": for exact ones, add --brokers with an agent that has the role fetch", t.Name)
		return offsets, false, nil
	}
	var found []int64
	if err = cmp.Or(g.failed, g.brokers.Validate()); err == nil {
		search, cancel := context.WithTimeout(o.Life, brokers.SearchTimeout)
		defer cancel()
		found, err = brokers.OffsetsAt(search, g.brokers, t.Name, len(ends), millis, func(m kadm.Metadata) bool { return topic.ID(m.Topics[t.Name].ID) == t.ID })
	}
	if errors.Is(err, context.DeadlineExceeded) { // which would be blamed on the control plane
		err = fmt.Errorf("the search takes more than %v", brokers.SearchTimeout)
	}
	switch g.failed = err; {
	case err != nil && g.typed:
		return nil, false, fmt.Errorf("find the time in %s, for which --brokers must have the role fetch: %w", t.Name, err)
	case err != nil:
		o.Note(rough+", because the brokers could not find it: %v", t.Name, err)
		return offsets, false, nil
	}
	for i := range offsets {
		offsets[i] = min(topic.Offset(found[i]), ends[i]) // without such a record, the brokers name a later end
	}
	return offsets, true, nil
}

// indexedOffsets asks the control plane, which knows only the greatest timestamp of the records that are stored together.
func indexedOffsets(ctx context.Context, o *cli.Operator, t topic.Topic, millis int64, ends []topic.Offset) (_ []topic.Offset, exact bool, _ error) {
	queries := make([]segment.OffsetQuery, len(ends))
	for i := range queries {
		queries[i] = segment.OffsetQuery{Partition: topic.Partition{Topic: t.ID, Index: int32(i)}, Timestamp: millis}
	}
	found, err := o.Client.ListOffsets(ctx, queries)
	if err != nil {
		return nil, false, err
	}
	if len(found) != len(ends) {
		return nil, false, fmt.Errorf("offsets of topic %s: asked for %d, got %d", t.Name, len(ends), len(found))
	}
	offsets, exact := slices.Clone(ends), true
	for i, f := range found {
		if err := cli.Refused(fmt.Sprintf("offsets of %s/%d", t.Name, i), f.Code, nil); err != nil {
			return nil, false, err
		}
		if f.Offset != topic.NoOffset { // otherwise all records are older
			offsets[i] = f.Offset
		}
		exact = exact && (f.In == nil || f.In.End()-f.In.Base == 1)
	}
	return offsets, exact, nil
}
