package control

import (
	"errors"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A call is an agent's request to acknowledge and acquire records for a member of a share group. Record locks and acknowledgements are in
// the replicated state. So a failover changes nothing for members, and any agent can serve any member.

// QueuePlan says which partitions of a request to acknowledge and acquire a share group's records the leader must write to the log. Most
// requests of idle members need no log entry.
type QueuePlan struct {
	Call   *queuepb.Call
	Answer *queuepb.Answer // the answer to the request. It is final except for the partitions in Logged
	Logged []int           // which of the request's partitions must be written to the log, as indexes into Call.Partitions
}

// PlanQueues does a dry run of a call that acknowledges and acquires a share group's records. The call must name no partition twice.
func (s *State) PlanQueues(c *queuepb.Call) QueuePlan {
	g, ok := s.shareGroups.byName.Get(c.GetGroup())
	if !ok {
		why := s.noShareGroup(c.GetGroup())
		return QueuePlan{Call: c, Answer: &queuepb.Answer{Code: int32(why.Code), Reason: why.Reason}}
	}
	changes := make([]bool, len(c.GetPartitions()))
	plan := QueuePlan{Call: c, Answer: s.callQueues(g, c, func(_ string, i int, _ shareQueue) { changes[i] = true })}
	for i, a := range plan.Answer.GetPartitions() {
		// Log valid acknowledgements even if the dry run has changed nothing. It uses the state time of the last command, so an
		// acknowledgement that renews a record's lock may seem to leave the lock's deadline the same.
		if changes[i] || (len(c.GetPartitions()[i].GetAcknowledgements()) > 0 && a.GetCode() == 0 && a.GetAcknowledgeCode() == 0) {
			plan.Logged = append(plan.Logged, i)
		}
	}
	return plan
}

// Command returns the part of a request to acknowledge and acquire records that must be written to the log.
func (p QueuePlan) Command() *controlpb.Command {
	c := p.Call
	logged := &queuepb.Call{
		Member: c.GetMember(), Session: c.GetSession(), Number: c.GetNumber(), MaxRecords: c.GetMaxRecords(), MaxBytes: c.GetMaxBytes(),
		Exact: c.GetExact(), Close: c.GetClose(),
	}
	for i, a := range p.Answer.GetPartitions() {
		// If the dry run reports acquired records in a partition that it didn't change, the request is a retry and must acquire no new
		// records. The command leaves that partition out, so Apply might not recognize the retry.
		if _, isLogged := slices.BinarySearch(p.Logged, i); !isLogged && len(a.GetAcquired()) > 0 {
			logged.MaxRecords = 0
		}
	}
	for _, i := range p.Logged {
		logged.Partitions = append(logged.Partitions, c.GetPartitions()[i])
	}
	return &controlpb.Command{Op: &controlpb.Command_ShareGroup{ShareGroup: &controlpb.ShareGroupCommand{
		Group: c.GetGroup(), Op: &controlpb.ShareGroupCommand_Call{Call: logged},
	}}}
}

// Complete returns the full answer to a request to acknowledge and acquire records, given the result of applying QueuePlan.Command.
func (p QueuePlan) Complete(r Result) *queuepb.Answer {
	if r.Code != 0 {
		return &queuepb.Answer{Code: int32(r.Code), Reason: r.Reason}
	}
	p.Answer.LockMs, p.Answer.ReadCommitted = r.Queues.GetLockMs(), r.Queues.GetReadCommitted()
	for k, i := range p.Logged {
		p.Answer.Partitions[i] = r.Queues.GetPartitions()[k]
	}
	return p.Answer
}

func queueRules(c groupconfig.Config) queue.Rules {
	return queue.Rules{DeliveryLimit: int16(c.DeliveryLimit), Window: int64(c.RecordLocks), Lock: c.RecordLock.Milliseconds()}
}

// queueCall holds a request to acknowledge and acquire a share group's records, while its partitions are processed.
type queueCall struct {
	*queuepb.Call
	state  *State
	now    int64
	by     queue.Holder
	config groupconfig.Config
	rules  queue.Rules

	// How many more records and bytes the share group's member may acquire in this request.
	records, bytes int64
	room           int64 // how many more records may be in flight
	some           bool  // the request has acquired at least one record
}

// roomInFlight returns how many more records the share groups of an agent group may have in flight.
func (s *State) roomInFlight(group string) int64 {
	st := &s.shareGroups
	return min(int64(s.limits.MaxOffsets-st.total), s.budgetOf(group, offsetsBudget)-int64(st.inFlight[group]),
		s.roomInPool(group, offsetsBudget, st.inFlight, s.limits.MaxOffsets/poolsPart))
}

// callQueues answers a request to acknowledge and acquire a share group's records. For each partition whose state changes, it calls store
// with the partition's index in the request.
func (s *State) callQueues(g *shareGroup, c *queuepb.Call, store func(key string, i int, q shareQueue)) *queuepb.Answer {
	config := s.GroupConfig(g.name)
	x := queueCall{
		Call: c, state: s, now: s.clock.StateTime, config: config, rules: queueRules(config), records: int64(c.GetMaxRecords()), bytes: c.GetMaxBytes(),
		by:   queue.Holder{Member: topic.Hash(c.GetMember()), Session: c.GetSession(), Call: c.GetNumber()},
		room: s.roomInFlight(g.owner),
	}
	if g.hasAnswered(c, x.by) {
		x.records = 0
	}
	all := &queuepb.Answer{LockMs: int32(x.rules.Lock), ReadCommitted: config.ReadCommitted, Partitions: make([]*queuepb.PartitionAnswer, len(c.GetPartitions()))}
	for i, asked := range c.GetPartitions() {
		a := &queuepb.PartitionAnswer{}
		all.Partitions[i] = a
		id, _ := topicID(asked.GetTopicId())
		at := topic.Partition{Topic: id, Index: asked.GetIndex()}
		p, _ := s.partition(at)
		key := partitionKey(at)
		before, ok := g.queues.Get(key)
		switch {
		case p == nil:
			a.Code = int32(s.missing(at))
		case !ok:
			a.Code, a.Reason = int32(kafka.UnknownTopicOrPartition), "no member of the share group has been assigned the partition"
		default:
			q := before
			if x.serve(&q, p, asked, a); q.Start != before.Start || q.startTime != before.startTime || !slices.Equal(q.Spans, before.Spans) {
				store(key, i, q)
			}
		}
	}
	return all
}

// hasAnswered reports whether an earlier attempt of a request has acquired a share group's records. If so, the retry gets just those again.
func (g *shareGroup) hasAnswered(c *queuepb.Call, by queue.Holder) bool {
	return c.GetMaxRecords() > 0 && slices.ContainsFunc(c.GetPartitions(), func(p *queuepb.Partition) bool {
		id, _ := topicID(p.GetTopicId())
		q, _ := g.queues.Get(partitionKey(topic.Partition{Topic: id, Index: p.GetIndex()}))
		return len(q.Acquired(by)) > 0
	})
}

// serve applies a member's acknowledgements to one partition of a share group, and acquires records there for the member.
func (x *queueCall) serve(q *shareQueue, p *partition, asked *queuepb.Partition, a *queuepb.PartitionAnswer) {
	end := p.shownEnd()
	if x.config.ReadCommitted {
		end = p.shownStable()
	}
	waits := x.state.waitsForAgents(p) // locks would expire, and count as failed deliveries
	if q.Start == noStart && asked.GetAcquire() && (!waits || !x.config.Reset.ByDuration) {
		x.chooseStart(q, p, asked)
	}
	if q.Start == noStart {
		if len(asked.GetAcknowledgements()) > 0 {
			a.AcknowledgeCode, a.AcknowledgeReason = int32(kafka.InvalidRecordState), queue.ErrNotHeld.Error()
		}
		if a.Next, a.Drained = end, true; q.startTime != 0 {
			a.StartTime = new(q.startTime)
		}
		return
	}
	inFlight := q.InFlight()
	for _, u := range asked.GetUndelivered() {
		q.TakeBack(x.by, queue.Range{First: u.GetFirst(), Last: u.GetLast()}, u.GetSince())
	}
	q.Expire(x.now, x.rules)
	q.Truncate(p.logStart)
	x.acknowledge(q, asked.GetAcknowledgements(), a)
	if empty := queueRanges(asked.GetEmpty()); queue.Ascending(empty) {
		q.Skip(x.by, empty, end)
	}
	if x.GetClose() {
		q.Close(x.by.Session, x.rules)
	}
	x.room += inFlight - q.InFlight()
	if rest := asked.GetRestOfBatch(); rest != nil && rest.GetFirst() >= 0 && x.room > 0 && !waits {
		before := q.End()
		q.AcquireRest(x.now, x.by, queue.Range{First: rest.GetFirst(), Last: min(rest.GetLast(), end-1, rest.GetFirst()+x.room-1)}, x.rules)
		x.room -= q.End() - before
	}
	if asked.GetAcquire() && !waits {
		x.acquire(q, p, end)
	}
	x.describe(q, p, end, a)
}

// chooseStart sets a share group's start offset in a partition by share.auto.offset.reset. If that config asks for a time, the index is too
// coarse to give the exact offset. So the agent finds the record, and reports its offset in a later request.
func (x *queueCall) chooseStart(q *shareQueue, p *partition, asked *queuepb.Partition) {
	switch reset := x.config.Reset; {
	case q.startTime != 0 && asked.Start != nil:
		q.Start, q.startTime = min(max(asked.GetStart(), p.logStart), p.shownEnd()), 0
	case q.startTime != 0:
	case reset.Earliest:
		q.Start = p.logStart
	case reset.ByDuration:
		since := max(1, x.now-reset.Duration.Milliseconds())
		if _, some := p.byTime(&x.state.index.blocks, since); some {
			q.startTime = since
			return
		}
		fallthrough
	default:
		q.Start = p.shownEnd()
	}
}

func (x *queueCall) acknowledge(q *shareQueue, asked []*queuepb.Acknowledgement, a *queuepb.PartitionAnswer) {
	acks := make([]queue.Acknowledgement, len(asked))
	for i, ack := range asked {
		acks[i] = queue.Acknowledgement{Range: queue.Range{First: ack.GetFirst(), Last: ack.GetLast()}, Type: queue.Type(ack.GetType())}
		if acks[i].Type == queue.Renew && !x.config.Renew {
			a.AcknowledgeCode, a.AcknowledgeReason = int32(kafka.InvalidRecordState), "Renewing acquisition locks is not enabled for the group."
			return
		}
	}
	switch err := q.Acknowledge(x.now, x.by, acks, x.rules); {
	case err == nil:
	case errors.Is(err, queue.ErrNotHeld):
		a.AcknowledgeCode, a.AcknowledgeReason = int32(kafka.InvalidRecordState), err.Error()
	default:
		a.AcknowledgeCode, a.AcknowledgeReason = int32(kafka.InvalidRequest), err.Error()
	}
}

func queueRanges(asked []*queuepb.Range) []queue.Range {
	ranges := make([]queue.Range, len(asked))
	for i, r := range asked {
		ranges[i] = queue.Range{First: r.GetFirst(), Last: r.GetLast()}
	}
	return ranges
}

// freshRoom returns how many undelivered records a share group may acquire in a partition. At the limit of records in flight, it may still
// acquire one record at a time. So a share group whose members never acknowledge their records doesn't block other share groups.
func (x *queueCall) freshRoom(q *shareQueue) int64 {
	if len(q.Spans) == 0 {
		return max(x.room, 1)
	}
	return x.room
}

// acquire locks records below the offset end for a share group's member, as far as the limits of its request allow.
func (x *queueCall) acquire(q *shareQueue, p *partition, end int64) {
	first, ok := q.Next(x.rules)
	if !ok || first >= end || x.records <= 0 || (x.some && x.bytes <= 0) {
		return
	}
	fresh := q.End()
	last := min(end, max(fresh, min(q.Start+x.rules.Window, fresh+x.records)))
	if first == fresh {
		last = min(last, fresh+x.freshRoom(q))
	}
	if last <= first {
		return
	}
	before, boundary := x.state.within(p, first, last, x.bytes)
	// Prefer to stop acquiring at the end of an index entry, where a batch ends too. That saves a second request for the rest of the batch.
	if !x.GetExact() && first == fresh && 2*(boundary-first) >= before-first {
		before = boundary
	}
	q.Acquire(x.now, x.by, queue.Want{Records: x.records, Fresh: x.freshRoom(q), Before: max(before, first+1)}, x.rules)
	x.room -= max(0, q.End()-fresh)
}

// describe adds the records that a member's request has acquired to a partition's answer, and says whether more records are available.
func (x *queueCall) describe(q *shareQueue, p *partition, end int64, a *queuepb.PartitionAnswer) {
	acquired := q.Acquired(x.by)
	for _, span := range acquired {
		a.Acquired = append(a.Acquired, &queuepb.Acquired{First: span.First, Last: span.Last, Deliveries: int32(span.Deliveries)})
		x.records -= span.Len()
	}
	if n := len(acquired); n > 0 {
		a.Bytes = x.state.bytesIn(p, acquired[0].First, acquired[n-1].Last+1)
		x.bytes, x.some = x.bytes-a.GetBytes(), true
	}
	next, ok := q.Next(x.rules)
	if x.state.waitsForAgents(p) {
		next = end
	}
	a.Next, a.Drained = min(next, end), next >= end
	a.Full = next < end && (!ok || (next == q.End() && x.freshRoom(q) <= 0))
}

// within returns how far one can read from offset first with about the given bytes, but at most to offset end. The result boundary is that
// offset rounded down to the end of an index entry, or first if no entry ends in between. The partition must contain offsets first to end.
func (s *State) within(p *partition, first, end, bytes int64) (before, boundary int64) {
	boundary = first
	for _, e := range p.from(&s.index.blocks, p.find(&s.index.blocks, first)) {
		to := min(e.end(), end)
		size := e.bytesIn(boundary, to)
		if size > max(bytes, 0) {
			return boundary + int64(float64(to-boundary)*float64(max(bytes, 0))/float64(size)), boundary
		}
		if bytes -= size; to == e.end() {
			boundary = to
		}
		if to == end {
			break
		}
	}
	return end, boundary
}

// bytesIn estimates the size of the records from offset first up to, but excluding, end.
func (s *State) bytesIn(p *partition, first, end int64) (bytes int64) {
	if first >= p.end { // a mirror has yet to copy them again
		return 0
	}
	for _, e := range p.from(&s.index.blocks, p.find(&s.index.blocks, first)) {
		if e.base >= end {
			break
		}
		bytes += e.bytesIn(max(first, e.base), min(end, e.end()))
	}
	return bytes
}

func (e *extent) bytesIn(first, end int64) int64 {
	return int64(uint64(e.length) * uint64(end-first) / uint64(max(e.end()-e.base, 1)))
}
