package tunnel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// queueRequest and queueResponse give the messages the interfaces of Kafka's.
type queueRequest struct {
	kmsg.ShareFetchRequest
	call *queuepb.Call
}

type queueResponse struct {
	kmsg.ShareFetchResponse
	encoded []byte
}

// AppendTo appends the answer.
func (r *queueResponse) AppendTo(dst []byte) []byte { return append(dst, r.encoded...) }

// ReadFrom decodes and checks a call. It drops unknown fields, at which control nodes would stop if they were in the log.
func (r *queueRequest) ReadFrom(body []byte) error {
	if len(body) > queuepb.MaxBytes {
		return fmt.Errorf("%d bytes, at most %d are allowed", len(body), queuepb.MaxBytes)
	}
	r.call = &queuepb.Call{}
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(body, r.call); err != nil {
		return err
	}
	c := r.call
	if c.GetNumber() == 0 || len(c.GetMember()) > queuepb.MaxMember || len(c.GetPartitions()) > queuepb.MaxPartitions {
		return errors.New("the call has no number, too long a member id, or too many partitions")
	}
	seen := make(map[topic.Partition]bool, len(c.GetPartitions()))
	acknowledgements, empty := 0, 0
	for _, p := range c.GetPartitions() {
		if len(p.GetTopicId()) != len(topic.ID{}) || seen[partitionOf(p)] {
			return errors.New("the call names a partition twice, or with an invalid topic id")
		}
		seen[partitionOf(p)] = true
		acknowledgements, empty = acknowledgements+len(p.GetAcknowledgements()), empty+len(p.GetEmpty())
		if max(acknowledgements, empty) > queuepb.MaxRanges || len(p.GetUndelivered()) > queuepb.MaxUndelivered {
			return errors.New("the call has too many ranges")
		}
	}
	if c.GetAbandoned() { // it skips the ACLs, so it must do no more than give back the records of its session
		c.Close, c.MaxRecords = true, 0
		for i, p := range c.GetPartitions() {
			c.Partitions[i] = &queuepb.Partition{TopicId: p.GetTopicId(), Index: p.GetIndex(), Undelivered: p.GetUndelivered()}
		}
	}
	return nil
}

func partitionOf(p *queuepb.Partition) topic.Partition {
	return topic.Partition{Topic: topic.ID(p.GetTopicId()), Index: p.GetIndex()}
}

// shareFetch serves agents. They answer ShareFetch and ShareAcknowledge, because they have the share sessions and the records. For both,
// they send a queuepb.Call under the key of ShareFetch, and get a queuepb.Answer.
//
// The control plane checks grants and ACLs, and answers at once. The agent waits for new records.
func (t *Tunnel) shareFetch(ctx context.Context, c *call) (kmsg.Response, error) {
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	answer, err := tm.callQueues(ctx, c, c.req.(*queueRequest).call)
	if err != nil {
		return nil, err
	}
	encoded, err := proto.Marshal(answer)
	return &queueResponse{encoded: encoded}, err
}

func (tm *term) callQueues(ctx context.Context, c *call, asked *queuepb.Call) (*queuepb.Answer, error) {
	t, all := tm.t, asked.GetPartitions()
	c.forAgent = asked.GetAbandoned()
	var plan control.QueuePlan
	var refused []*queuepb.PartitionAnswer // for each of all; nil: it is in the plan
	err := t.peekOrView(ctx, func(s *control.State, visited func(int)) (missing bool) {
		if f := t.checkShareGroup(s, c, asked.GetGroup()); f != nil {
			plan = control.QueuePlan{Answer: &queuepb.Answer{Code: int32(f.code), Reason: f.text}}
			return false
		}
		asked.Partitions, refused = t.allowedQueues(s, c, all, visited)
		plan = s.PlanQueues(asked)
		failed := func(a *queuepb.PartitionAnswer) bool { return a.GetCode() != 0 || a.GetAcknowledgeCode() != 0 }
		return plan.Answer.GetCode() != 0 || slices.ContainsFunc(refused, failed) || slices.ContainsFunc(plan.Answer.GetPartitions(), failed)
	})
	if err != nil {
		return nil, err
	}
	defer tm.acquiring.claim(&plan)()
	answer := plan.Answer
	if len(plan.Logged) > 0 {
		results, err := t.propose(ctx, plan.Command())
		if err != nil {
			return nil, err
		}
		answer = plan.Complete(results[0])
	}
	if answer.GetCode() != 0 {
		return answer, nil
	}
	t.metrics.shareGroups.count(asked, answer)
	planned := answer.GetPartitions()
	for i := range refused {
		if refused[i] == nil {
			refused[i], planned = planned[0], planned[1:]
		}
	}
	answer.Partitions = refused
	return answer, nil
}

// allowedQueues returns the partitions that the caller may fetch, and the answers for the others.
func (t *Tunnel) allowedQueues(s *control.State, c *call, all []*queuepb.Partition, visited func(int)) (allowed []*queuepb.Partition, refused []*queuepb.PartitionAnswer) {
	refused = make([]*queuepb.PartitionAnswer, len(all))
	faults := map[topic.ID]*fault{}
	for i, p := range all {
		id := topic.ID(p.GetTopicId())
		f, checked := faults[id]
		if !checked {
			f = t.checkQueueTopic(s, c, id)
			faults[id] = f
			visited(1)
		}
		if f == nil {
			allowed = append(allowed, p)
		} else {
			refused[i] = &queuepb.PartitionAnswer{Code: int32(f.code), Reason: f.text}
		}
	}
	return allowed, refused
}

// checkQueueTopic checks access to a topic that a client names by its id. Like Fetch, it tells a client that knows the id of a topic
// when it has no grant for it, but not the topic's name.
func (t *Tunnel) checkQueueTopic(s *control.State, c *call, id topic.ID) *fault {
	tp, known := s.TopicByID(id)
	switch {
	case !known || tp.Internal:
		return &fault{code: kafka.UnknownTopicID}
	case !t.mayDescribe(s, c, tp):
		return &fault{code: kafka.TopicAuthorizationFailed}
	}
	if f := t.checkACLs(s, c, acl.OnTopic(tp.Name)); f != nil {
		return f
	}
	if f := t.authorizeTopic(s, c, tp); f != nil {
		return &fault{kafka.TopicAuthorizationFailed, f.text}
	}
	return nil
}

// acquiring are the queues whose last available records a command is about to acquire. A new record wakes all members that wait for its
// partition. Without this, each of them would write a command, and all but the first would get nothing. The zero value is ready to use.
type acquiring struct {
	mu   sync.Mutex
	upTo map[groupQueue]int64 // the end of the log that the command has seen
}

type groupQueue struct {
	group     string
	partition topic.Partition
}

// claim removes the partitions from a plan in which it would only acquire what another command takes, and notes the others. Call the
// result when the plan's command is applied.
func (a *acquiring) claim(plan *control.QueuePlan) (done func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.upTo == nil {
		a.upTo = map[groupQueue]int64{}
	}
	var claimed []groupQueue
	plan.Logged = slices.DeleteFunc(plan.Logged, func(i int) bool {
		asked, tried := plan.Call.GetPartitions()[i], plan.Answer.GetPartitions()[i]
		n := len(tried.GetAcquired())
		if n == 0 || !tried.GetDrained() {
			return false
		}
		key := groupQueue{plan.Call.GetGroup(), partitionOf(asked)}
		upTo, taken := a.upTo[key]
		if !taken {
			a.upTo[key], claimed = tried.GetNext(), append(claimed, key)
		}
		if !taken || upTo < tried.GetNext() || !onlyAcquires(asked) {
			return false
		}
		tried.Acquired, tried.Bytes = nil, 0
		return true
	})
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		for _, key := range claimed {
			delete(a.upTo, key)
		}
	}
}

func onlyAcquires(p *queuepb.Partition) bool {
	return len(p.GetAcknowledgements())+len(p.GetEmpty())+len(p.GetUndelivered()) == 0 && p.GetRestOfBatch() == nil
}
