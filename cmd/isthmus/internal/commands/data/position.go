package data

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// positionHelp describes what records.ParsePosition reads.
const positionHelp = `beginning, end, an offset such as 42, a number of records before the end such as -10, or a time: 2026-11-24T12:00:00Z,
2026-11-24, @1795521600 in seconds or milliseconds since 1970, or a duration ago such as 8h or 7d. Offsets and numbers count in each
partition.`

// timeHelp describes what a target does with a time.
const timeHelp = `A time means the first record at or after it. An agent with the role jobs finds that record. If none can, the agents of --brokers do, which
need the role fetch. Otherwise nothing is changed.`

// target is the position to which an operator's command moves something.
type target struct {
	to       string
	position *records.Position // parsed once, so that a duration ago is the same time in all topics
	brokers  brokers.Config
	named    *pflag.Flag // --brokers
}

func addTargetFlags(cmd *cobra.Command, usage string) *target {
	t := &target{brokers: brokers.Default()}
	cmd.Flags().StringVar(&t.to, "to", "", usage)
	t.brokers.AddFlags(cmd.Flags())
	t.named = cmd.Flags().Lookup("brokers")
	t.named.Usage, t.named.DefValue = "agents that find a time if no worker can, HOST:PORT", "[]"
	t.named.Annotations = map[string][]string{cli.AnyCluster: {}}
	return t
}

// offsets returns the position in every partition. It may take longer than cli.Timeout.
func (g *target) offsets(o *cli.Operator, name string) ([]topic.Offset, error) {
	if g.position == nil {
		parsed, err := records.ParsePosition("to", g.to)
		if err != nil {
			return nil, err
		}
		g.position = &parsed
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	t, err := findTopic(ctx, o, name)
	if err != nil {
		return nil, err
	}
	states, err := partitionStates(ctx, o, t)
	if err != nil {
		return nil, err
	}
	ends := make([]topic.Offset, len(states))
	for i, p := range states {
		ends[i] = p.LogEnd
	}
	position := g.position.Meant(int64(slices.Max(ends)), "to", o.Err)
	if position.Timed {
		return g.offsetsAt(o, t, position.Timestamp, ends)
	}
	offsets := make([]topic.Offset, len(states))
	for i, p := range states {
		if offsets[i] = topic.Offset(position.Offset); position.Offset < 0 {
			offsets[i] += p.LogEnd
		}
		// With an offset outside the log, a consumer would fall back to its own reset policy.
		offsets[i] = min(max(offsets[i], p.LogStart), p.LogEnd)
	}
	return offsets, nil
}

// offsetsAt returns for each partition its first record at or after a time, or else its end.
func (g *target) offsetsAt(o *cli.Operator, t topic.Topic, millis int64, ends []topic.Offset) ([]topic.Offset, error) {
	offsets, err := o.Client.OffsetsAt(o.Life, t, millis)
	switch {
	case err != nil && g.named.Changed && o.Life.Err() == nil:
		return g.askBrokers(o, t, millis, ends, err)
	case err != nil:
		return nil, fmt.Errorf("nothing was changed: %w", err)
	}
	for i, offset := range offsets {
		if offset == topic.NoOffset {
			offsets[i] = ends[i]
		}
	}
	return offsets, nil
}

// askBrokers is offsetsAt for a share whose workers have failed with cause, or that has none.
func (g *target) askBrokers(o *cli.Operator, t topic.Topic, millis int64, ends []topic.Offset, cause error) ([]topic.Offset, error) {
	if err := g.brokers.Validate(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(o.Life, brokers.SearchTimeout)
	defer cancel()
	found, err := brokers.OffsetsAt(ctx, g.brokers, t.Name, len(ends), millis, func(m kadm.Metadata) bool { return topic.ID(m.Topics[t.Name].ID) == t.ID })
	if errors.Is(err, context.DeadlineExceeded) { // which would be blamed on the control plane
		err = fmt.Errorf("the search takes more than %v", brokers.SearchTimeout)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing was changed: %w. Nor can --brokers find it, which need the role fetch: %w", cause, err)
	}
	offsets := make([]topic.Offset, len(ends))
	for i := range offsets {
		offsets[i] = min(topic.Offset(found[i]), ends[i]) // without such a record, the brokers name a later end
	}
	return offsets, nil
}
