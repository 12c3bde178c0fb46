package tunnel

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// topicToDelete is one topic of the request.
type topicToDelete struct {
	named bool // given by name
	name  string
	id    topic.ID
	fault *fault
}

// deleteTopics answers DeleteTopics.
//
// Topics are named or, from version 6, named or given by id, but not both (42). Unknown names are
// answered 3, unknown ids 100, the internal topic 17. A topic that is listed twice, by name, id or
// both, gets one answer, with 42, and is not deleted. Deleting a topic deletes its committed
// offsets. A topic that is created again has another id.
func (t *Tunnel) deleteTopics(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DeleteTopicsRequest)
	topics := topicsToDelete(req)
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, d := range topics {
			t.findTopicToDelete(s, c, d)
			visited(1)
		}
	})
	if err != nil {
		return nil, err
	}
	topics = distinct(topics)
	if err := t.proposeDeletions(ctx, c, topics); err != nil {
		return nil, err
	}
	resp := kmsg.NewPtrDeleteTopicsResponse()
	for _, d := range topics {
		at := kmsg.NewDeleteTopicsResponseTopic()
		at.Topic, at.TopicID = &d.name, d.id
		if !d.named && d.name == "" {
			at.Topic = nil // the id is unknown, or the caller may not see the name
		}
		if d.fault != nil {
			at.ErrorCode, at.ErrorMessage = d.fault.code, d.fault.message()
		}
		resp.Topics = append(resp.Topics, at)
	}
	return resp, nil
}

// distinct removes duplicates. If a topic was given by name and by id, the name is
// kept.
func distinct(topics []*topicToDelete) []*topicToDelete {
	type key struct {
		name string
		id   topic.ID
	}
	topics, again := deduplicate(topics, func(d *topicToDelete) key { return key{d.name, d.id} })
	for _, d := range topics {
		if again[key{d.name, d.id}] {
			d.fault = duplicateTopic()
		}
	}
	return topics
}

func topicsToDelete(req *kmsg.DeleteTopicsRequest) []*topicToDelete {
	var out []*topicToDelete
	if req.Version < 6 {
		for _, name := range req.TopicNames {
			out = append(out, &topicToDelete{named: true, name: name})
		}
		return out
	}
	for _, rt := range req.Topics {
		d := &topicToDelete{named: rt.Topic != nil, name: text(rt.Topic), id: rt.TopicID}
		if d.named != d.id.IsZero() {
			d.fault = &fault{kafka.InvalidRequest, "give a topic's name or its id, and not both"}
		}
		out = append(out, d)
	}
	return out
}

// findTopicToDelete finds the topic and checks whether the caller may delete it. A topic that
// the caller may not describe is answered like an unknown one.
func (t *Tunnel) findTopicToDelete(s *control.State, c *call, d *topicToDelete) {
	if d.fault != nil {
		return
	}
	// As in Kafka, a client that may describe a name learns that there is no such topic, even if it may not delete it.
	if r := acl.OnTopic(d.name); d.named {
		if _, ok := c.permitted(s, acl.Describe, r); !ok {
			if d.fault = cmp.Or(t.checkACLs(s, c, r), t.checkOperation(s, c, acl.Describe, r)); d.fault != nil {
				return
			}
		}
	}
	unknown := &fault{kafka.UnknownTopicID, "there is no topic with this id"}
	tp, known := s.TopicByID(d.id)
	if d.named {
		unknown = &fault{kafka.UnknownTopicOrPartition, fmt.Sprintf("there is no topic %s", safe(d.name))}
		tp, known = s.TopicByName(d.name)
	}
	if !known || !t.mayDescribe(s, c, tp) {
		d.fault = unknown
		return
	}
	if d.fault = t.checkACLs(s, c, acl.OnTopic(tp.Name)); d.fault != nil {
		if !c.aclsAllow(s, acl.Describe, acl.OnTopic(tp.Name)) {
			d.fault.text = "the ACLs don't allow the client to delete the topic with this id"
		}
		return
	}
	if f := t.authorizeTopic(s, c, tp); f != nil {
		d.fault = f
		return
	}
	d.name, d.id = tp.Name, tp.ID
	if tp.Internal {
		d.fault = &fault{kafka.InvalidTopicException, fmt.Sprintf("%s is internal and cannot be deleted", tp.Name)}
	}
}

func (t *Tunnel) proposeDeletions(ctx context.Context, c *call, topics []*topicToDelete) error {
	var valid []*topicToDelete
	for _, d := range topics {
		if d.fault == nil {
			valid = append(valid, d)
		}
	}
	for chunk := range slices.Chunk(valid, commandsAtOnce) {
		if err := t.awaitTopicChanges(ctx, len(chunk)); err != nil {
			return err
		}
		commands := make([]*controlpb.Command, len(chunk))
		for i, d := range chunk {
			commands[i] = &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: d.id[:]}}}
		}
		results, err := t.proposeAs(ctx, c, commands...)
		if err != nil {
			return fmt.Errorf("delete topics: %w", err)
		}
		for i, d := range chunk {
			if d.fault = faultOf(results[i]); d.fault == nil {
				t.log.Info("topic deleted", "topic", d.name, "id", d.id)
			}
		}
	}
	return nil
}
