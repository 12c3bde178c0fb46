package mirrors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Start says where new mirrors begin. The zero value is the beginning of their sources.
type Start struct {
	later   bool
	at      time.Time // zero: the end
	brokers *brokers.Config
}

// ParseStart parses the value of a flag. Only a broker can find a time inside a batch, so a command without brokers (nil) takes no time.
func ParseStart(o *cli.Operator, flag, text string, at *brokers.Config) (Start, error) {
	p, err := records.ParsePosition(flag, text)
	switch p = p.Meant(0, flag, o.Err); {
	case err != nil || !p.Timed:
		err = errors.New("write beginning, end, a time such as 2026-11-24T12:00:00Z or 2026-11-24, or a duration ago such as 8h or 7d")
	case p.Timestamp == records.Earliest || p.Timestamp == records.Latest:
		return Start{later: p.Timestamp == records.Latest}, nil
	case at == nil:
		err = errors.New("write beginning or end. For a time, first run isthmus mirror create with --start and --share for-GROUP, then leave this flag out")
	case p.Timestamp > time.Now().UnixMilli():
		err = errors.New("that is in the future, and a mirror can't wait for it: write end, or an earlier time")
	default:
		if err = at.Validate(); err == nil {
			return Start{true, time.UnixMilli(p.Timestamp).UTC(), at}, nil
		}
	}
	return Start{}, usage.Error{Err: fmt.Errorf("--%s %q: %w", flag, text, err)}
}

func (s Start) String() string {
	if s.at.IsZero() {
		return "its present end"
	}
	return "its first record from " + s.at.Format(time.RFC3339) + " or later"
}

// planStarts finds the offsets at which the mirrors begin.
func (p *Plan) planStarts(ctx context.Context, o *cli.Operator, c *Cluster) error {
	start := p.order.Start
	if !start.later {
		return nil
	}
	for _, m := range p.mirrors {
		var err error
		if m.Starts, err = c.ends(ctx, o, m); err == nil && !start.at.IsZero() {
			err = start.findTime(ctx, c.topics[m.GetSource()].ID, m)
		}
		switch {
		case err != nil:
			return fmt.Errorf("find where the mirror of %s starts: %w", m.source(), err)
		case m.exists:
			if err := checkStarts(ctx, o, m); err != nil {
				return err
			}
		case c.compacts(m):
			p.note("%s is compacted, and its mirror will lack every key that isn't written again after the start: readers can't build the whole table from it", m.source())
		}
	}
	return nil
}

// StartAt makes the plan's only mirror begin at some offsets.
func (p *Plan) StartAt(starts []int64) { p.mirrors[0].Starts = starts }

// ends returns the end of each partition of a mirror's source.
func (c *Cluster) ends(ctx context.Context, o *cli.Operator, m planned) (ends []int64, _ error) {
	if m.GetKafka() != "" {
		for _, p := range m.GetSeen().GetTopics()[0].GetPartitions() {
			ends = append(ends, p.GetEnd())
		}
		return ends, nil
	}
	all, err := Offsets(ctx, o.Client, segment.TimestampLatest, c.topics[m.GetSource()])
	return all[m.GetSource()], err
}

// Offsets returns, by topic, the earliest or the latest offset of each partition.
func Offsets(ctx context.Context, c *client.Client, timestamp int64, topics ...topic.Topic) (map[string][]int64, error) {
	var queries []segment.OffsetQuery
	var names []string
	for _, t := range topics {
		for i := range t.Partitions {
			queries, names = append(queries, segment.OffsetQuery{Partition: topic.Partition{Topic: t.ID, Index: i}, Timestamp: timestamp}), append(names, t.Name)
		}
	}
	all := map[string][]int64{}
	if len(queries) == 0 {
		return all, nil
	}
	found, err := c.ListOffsets(ctx, queries)
	for i, f := range found {
		if f.Code != 0 {
			return nil, cli.Refused(fmt.Sprintf("partition %d of %s", queries[i].Partition.Index, names[i]), f.Code, nil)
		}
		all[names[i]] = append(all[names[i]], int64(f.Offset))
	}
	return all, err
}

// findTime moves a mirror's starts back from the ends of its source to the first records of the time. id is that of a source in this cluster.
func (s Start) findTime(ctx context.Context, id topic.ID, m planned) error {
	name := m.GetSource()
	found, err := brokers.OffsetsAt(ctx, *s.brokers, name, len(m.GetStarts()), s.at.UnixMilli(), func(meta kadm.Metadata) bool {
		if m.GetKafka() != "" {
			return meta.Cluster == m.GetSeen().GetClusterId()
		}
		return topic.ID(meta.Topics[name].ID) == id
	})
	if err != nil {
		return fmt.Errorf("a time needs --brokers with the address of a broker that serves this source, and its login: %w", err)
	}
	for i, end := range m.GetStarts() {
		m.Starts[i] = min(found[i], end) // without such a record, the brokers name a later end
	}
	return nil
}

// checkStarts refuses to take an existing mirror for one that starts later, because a new reader would get the earlier records.
func checkStarts(ctx context.Context, o *cli.Operator, m planned) error {
	have, err := Find(ctx, o, m.GetTopic())
	for i, p := range have.GetPartitions()[:min(len(have.GetPartitions()), len(m.GetStarts()))] {
		if start := m.GetStarts()[i]; p.GetStart() < min(p.GetEnd(), start) || p.GetPosition().GetNext() < start {
			return fmt.Errorf("mirror %s exists already, with earlier records of %s: to use it as it is, leave out the start. Otherwise choose another share", m.GetTopic(), m.source())
		}
	}
	return err
}

// noteStarts says which part of their sources' history the new mirrors get.
func (p *Plan) noteStarts() {
	for _, m := range p.mirrors {
		switch ms := m.GetSettings().GetRetentionMs(); {
		case m.exists:
		case p.order.Start.later:
			p.note("%s gets nothing of %s before %s", m.GetTopic(), m.source(), p.order.Start)
		case ms > 0:
			p.note("retention counts from the copy, so readers first get the whole history for %s (--start leaves it out)", overview.Duration(time.Duration(ms)*time.Millisecond))
		}
	}
}
