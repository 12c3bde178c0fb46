package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// createPartitions answers CreatePartitions.
//
// A topic can only grow: the same number of partitions or fewer are answered 37.
// An assignment must name agents of the caller's group for each new partition (39)
// and has no effect. A topic that is listed twice gets one answer, with 42.
// validate_only checks everything and changes nothing.
//
// Left out: the timeout.
func (t *Tunnel) createPartitions(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.CreatePartitionsRequest)
	topics, again := deduplicate(req.Topics, func(rt kmsg.CreatePartitionsRequestTopic) string { return rt.Topic })
	resp := kmsg.NewPtrCreatePartitionsResponse()
	ids := make([]topic.ID, len(topics))
	faults := make([]*fault, len(topics))
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for i, rt := range topics {
			if ids[i], faults[i] = t.checkGrowth(s, c, rt, visited); again[rt.Topic] {
				faults[i] = duplicateTopic()
			}
			visited(1)
		}
	})
	if err != nil {
		return nil, err
	}
	for i, rt := range topics {
		at := kmsg.NewCreatePartitionsResponseTopic()
		at.Topic = rt.Topic
		if faults[i] == nil && !req.ValidateOnly {
			if faults[i], err = t.growTopic(ctx, c, ids[i], rt); err != nil {
				return nil, err
			}
		}
		if f := faults[i]; f != nil {
			at.ErrorCode, at.ErrorMessage = f.code, f.message()
		}
		resp.Topics = append(resp.Topics, at)
	}
	return resp, nil
}

func (t *Tunnel) checkGrowth(s *control.State, c *call, rt kmsg.CreatePartitionsRequestTopic, visited func(int)) (topic.ID, *fault) {
	tp, f := t.findTopic(s, c, rt.Topic)
	if f != nil {
		return tp.ID, f
	}
	switch {
	case tp.Internal:
		return tp.ID, &fault{kafka.InvalidTopicException, fmt.Sprintf("%s is internal and cannot grow", tp.Name)}
	case rt.Count == tp.Partitions:
		return tp.ID, &fault{kafka.InvalidPartitions, fmt.Sprintf("Topic already has %d partition(s).", tp.Partitions)}
	case rt.Count < tp.Partitions:
		return tp.ID, &fault{kafka.InvalidPartitions, fmt.Sprintf("The topic %s currently has %d partition(s); %d would not be an increase.", tp.Name, tp.Partitions, rt.Count)}
	case rt.Assignment != nil && len(rt.Assignment) != int(rt.Count-tp.Partitions):
		return tp.ID, &fault{kafka.InvalidReplicaAssignment, fmt.Sprintf("Attempted to add %d additional partition(s), but only %d assignment(s) were specified.", rt.Count-tp.Partitions, len(rt.Assignment))}
	}
	if code, why := s.RoomForPartitions(int(rt.Count), int(rt.Count-tp.Partitions)); code != 0 {
		return tp.ID, &fault{code, why}
	}
	if code, why := c.added.Take(s, c.who, tp.Share, 0, int(rt.Count-tp.Partitions)); code != 0 {
		return tp.ID, &fault{code, why}
	}
	for _, a := range rt.Assignment {
		visited(1 + len(a.Replicas))
		if f := checkReplicas(a.Replicas, int(tp.ReplicationFactor)); f != nil {
			return tp.ID, f
		}
		if f := checkBrokers(s, c, a.Replicas); f != nil {
			return tp.ID, f
		}
	}
	return tp.ID, nil
}

func (t *Tunnel) growTopic(ctx context.Context, c *call, id topic.ID, rt kmsg.CreatePartitionsRequestTopic) (*fault, error) {
	if err := t.awaitTopicChanges(ctx, 1); err != nil {
		return nil, err
	}
	results, err := t.proposeAs(ctx, c, &controlpb.Command{Op: &controlpb.Command_CreatePartitions{
		CreatePartitions: &controlpb.CreatePartitionsCommand{Id: id[:], Partitions: rt.Count},
	}})
	if err != nil {
		return nil, fmt.Errorf("create partitions of topic %s: %w", rt.Topic, err)
	}
	f := faultOf(results[0])
	if f == nil {
		t.log.Info("partitions added", "topic", rt.Topic, "id", id, "partitions", rt.Count)
	}
	return f, nil
}
