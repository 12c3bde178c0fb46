package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// completeStart leaves a mirror its start unless the entry names a time, because "end" counts only when the mirror is created.
func (x *topicObject) completeStart(old object) {
	switch {
	case !clusterfile.TimeOfStart(x.Mirror.Start).IsZero():
	case isMirror(old):
		x.Mirror.Start = old.(*topicObject).Mirror.Start
	case x.Mirror.Start == clusterfile.StartAtBeginning:
		x.Mirror.Start = ""
	}
}

// start returns the mirror's start as the control plane takes it.
func (x *topicObject) start() int64 {
	if at := clusterfile.TimeOfStart(x.Mirror.Start); !at.IsZero() {
		return at.UnixMilli()
	} else if x.Mirror.Start == clusterfile.StartAtEnd {
		return mirroring.StartNow
	}
	return 0
}

// ExportStarts gives start: end to the mirrors of an export that have no start, but lack the oldest records of their sources. Otherwise a
// mirror that is made again from the file would reveal them.
func (x *Cluster) ExportStarts(ctx context.Context, c *client.Client, f *clusterfile.File) error {
	entries := those(f.Topics, func(t clusterfile.Topic) bool { return t.Mirror != nil && t.Mirror.Start == "" })
	var copies []topic.Topic
	for _, t := range entries {
		copies = append(copies, x.topics[t.Name])
	}
	starts, err := logStarts(ctx, c, copies)
	if err != nil {
		return fmt.Errorf("find where the mirrors start: %w", err)
	}
	entries = those(entries, func(t clusterfile.Topic) bool { return slices.Max(starts[t.Name]) > 0 })
	// Sources come second, because their starts only grow, and their mirrors follow.
	ofSources, err := x.startsOfSources(ctx, c, entries)
	if err != nil {
		return fmt.Errorf("find where the sources of mirrors start: %w", err)
	}
	for _, t := range entries {
		own, source := starts[t.Name], ofSources[t.Mirror.From]
		x.leaveOut(len(source) == 0, "the start of mirror", t.Name, "its source is gone, hidden or out of reach: with start: end, a new mirror gets no history")
		for i := range min(len(own), len(source)) {
			if own[i] > source[i] {
				t.Mirror.Start = clusterfile.StartAtEnd
			}
		}
	}
	return nil
}

// startsOfSources returns the log starts of some mirrors' sources, as far as the caller can learn them.
func (x *Cluster) startsOfSources(ctx context.Context, c *client.Client, entries []clusterfile.Topic) (map[string][]int64, error) {
	inside, atKafka := map[string]topic.Topic{}, map[[2]string][]string{}
	for _, t := range entries {
		if from := t.Mirror.Origin(); !t.Mirror.Inside() {
			by := [2]string{t.Mirror.Group, from.GetKafka()}
			atKafka[by] = append(atKafka[by], from.GetTopic())
		} else if source, seen := x.topics[t.Mirror.From]; seen && slices.Equal(source.ID[:], x.mirrors.byTopic[t.Name].GetSource().GetTopicId()) {
			inside[source.Name] = source
		}
	}
	all, err := logStarts(ctx, c, slices.Collect(maps.Values(inside)))
	if err != nil {
		return nil, err
	}
	for by, names := range atKafka {
		answer, err := c.AskSource(ctx, by[0], &mirrorpb.Question{Kafka: by[1], Topics: names})
		if err != nil { // an export must work without agents, and with only the right view. Its comments name these mirrors
			continue
		}
		for _, t := range answer.GetTopics() {
			var starts []int64
			for _, p := range t.GetPartitions() {
				starts = append(starts, p.GetStart())
			}
			all[by[1]+"/"+t.GetName()] = starts
		}
	}
	return all, nil
}

// logStarts returns, by topic, the earliest offset of each partition.
func logStarts(ctx context.Context, c *client.Client, topics []topic.Topic) (map[string][]int64, error) {
	var queries []segment.OffsetQuery
	var names []string
	for _, t := range topics {
		for i := range t.Partitions {
			queries = append(queries, segment.OffsetQuery{Partition: topic.Partition{Topic: t.ID, Index: i}, Timestamp: segment.TimestampEarliest})
			names = append(names, t.Name)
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
