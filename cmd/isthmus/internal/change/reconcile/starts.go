package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ends returns the end of each partition of a new mirror's source, which the same plan may have created.
func (x *topicObject) ends(ctx context.Context, c *client.Client) (ends []int64, _ error) {
	if !x.Mirror.Inside() {
		for _, t := range x.seen.GetTopics() {
			for _, p := range t.GetPartitions() {
				ends = append(ends, p.GetEnd())
			}
		}
		return ends, nil
	}
	found, err := c.Topics(ctx, topic.Query{Names: []string{x.Mirror.From}})
	if err != nil {
		return nil, err
	}
	if found[0].Code != 0 {
		return nil, fmt.Errorf("topic %s is gone", x.Mirror.From)
	}
	all, err := mirrors.Offsets(ctx, c, segment.TimestampLatest, found[0].Topic)
	return all[x.Mirror.From], err
}

// ExportStarts gives start: end to the mirrors of an export that lack the oldest records of their sources. Otherwise a mirror that is made
// again from the file would reveal them.
func (x *Cluster) ExportStarts(ctx context.Context, c *client.Client, f *clusterfile.File) error {
	entries := those(f.Topics, func(t clusterfile.Topic) bool { return t.Mirror != nil })
	var copies []topic.Topic
	for _, t := range entries {
		copies = append(copies, x.topics[t.Name])
	}
	starts, err := mirrors.Offsets(ctx, c, segment.TimestampEarliest, copies...)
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
	all, err := mirrors.Offsets(ctx, c, segment.TimestampEarliest, slices.Collect(maps.Values(inside))...)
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
