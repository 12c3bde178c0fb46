package remote

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// View is the metadata that one broker has about some topics. It may be out of date.
type View struct {
	ClusterID string
	Topics    map[string]*Topic // has an entry for every topic that was asked for
	brokers   []int32
}

// Topic is a topic at Kafka.
type Topic struct {
	Err        error // why the topic can't be mirrored now, or nil
	ID         topic.ID
	Partitions []Partition
	Absent     bool // Err says that Kafka has no topic of that name

	// The method Survey sets the fields below. Look leaves them empty.
	Config    map[string]string
	ConfigErr error
	Lookalike bool     // the source isn't Apache Kafka: offsets may be missing without compaction, and whole batches may be rewritten
	isthmus   bool     // the source is a cluster of isthmus
	uncopied  []string // NAME=VALUE of the configs that a mirror doesn't copy
}

// Partition is a partition at Kafka.
type Partition struct {
	Leader, Epoch int32 // Leader is negative if there is none

	// The method Survey sets the fields below. Look leaves them empty.
	Start, Stable, End int64
	Err                error // why the offsets are unknown, or nil
}

// Lacks reports whether the broker says that the topic is deleted, or has another id. A missing permission doesn't look like either,
// because Kafka answers it with an error of its own.
func (t *Topic) Lacks(id topic.ID) bool { return t.Absent || (t.Err == nil && t.ID != id) }

// Look asks any broker for topics and their leaders.
func (c *Cluster) Look(ctx context.Context, names []string) (*View, error) {
	return c.look(ctx, c.client, names)
}

func (c *Cluster) look(ctx context.Context, at kmsg.Requestor, names []string) (*View, error) {
	v := &View{Topics: map[string]*Topic{}}
	req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
	for _, name := range names {
		switch {
		case v.Topics[name] != nil:
		case c.file.Kafka.MayLeave(name):
			v.Topics[name] = &Topic{Err: errLeftOut}
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		default:
			v.Topics[name] = &Topic{Err: fmt.Errorf("topic %s may not leave source %s: add it to topics in the source's file, and restart the agents", name, c.name)}
		}
	}
	resp, err := ask[*kmsg.MetadataResponse](ctx, c, at, req)
	switch {
	case err != nil:
		return nil, err
	case resp.ClusterID == nil || len(resp.Brokers) == 0:
		return nil, fmt.Errorf("source %s names no cluster id or no broker: it may be starting", c.name)
	case *resp.ClusterID == c.ownID:
		return nil, fmt.Errorf("source %s is this cluster itself: name its topics without %[1]s/, or correct brokers in the source's file", c.name)
	}
	v.ClusterID = *resp.ClusterID
	for _, b := range resp.Brokers {
		v.brokers = append(v.brokers, b.NodeID)
	}
	for _, t := range resp.Topics {
		if t.Topic != nil && v.Topics[*t.Topic] != nil && c.file.Kafka.MayLeave(*t.Topic) {
			v.Topics[*t.Topic] = c.topicOf(t)
		}
	}
	return v, nil
}

func (c *Cluster) topicOf(t kmsg.MetadataResponseTopic) *Topic {
	switch {
	case t.ErrorCode != 0:
		return &Topic{Err: c.Refusal(t.ErrorCode, "Read", "topic "+*t.Topic), Absent: t.ErrorCode == kafka.UnknownTopicOrPartition}
	case t.IsInternal:
		return &Topic{Err: fmt.Errorf("topic %s is internal to Kafka", *t.Topic)}
	case topic.ID(t.TopicID).IsZero():
		return &Topic{Err: fmt.Errorf("source %s %s", c.name, tooOld)}
	case len(t.Partitions) == 0:
		return &Topic{Err: errLeftOut}
	}
	partitions := slices.Repeat([]Partition{{Leader: -1}}, len(t.Partitions))
	for _, p := range t.Partitions {
		if p.Partition < 0 || int(p.Partition) >= len(partitions) {
			return &Topic{Err: errLeftOut}
		}
		partitions[p.Partition] = Partition{Leader: p.Leader, Epoch: p.LeaderEpoch}
	}
	return &Topic{ID: t.TopicID, Partitions: partitions}
}

// LookEverywhere asks every broker of v for the topics. It fails unless all brokers answer, as members of the same cluster.
func (c *Cluster) LookEverywhere(ctx context.Context, v *View, names []string) (all []*View, _ error) {
	for _, broker := range v.brokers {
		own, err := c.look(ctx, c.client.Broker(int(broker)), names)
		if err != nil {
			return nil, err
		}
		if own.ClusterID != v.ClusterID || len(own.brokers) != len(v.brokers) {
			return nil, fmt.Errorf("the brokers of source %s don't agree on their cluster", c.name)
		}
		all = append(all, own)
	}
	return all, nil
}
