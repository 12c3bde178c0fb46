package sim

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/proto"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// shareGroup adds a share group to the transactions scenario. Its members read all partitions through both fetching agents, and move
// between them. The agents' calls are lost, repeated and late, and the leader ignores no copy.
type shareGroup struct {
	t         *transactions
	w         *World
	committed bool // it reads with read_committed
	limit     int16
	records   map[queuedRecord]*recordHistory
}

type queuedRecord struct {
	partition int
	offset    int64
}

// recordHistory is what members know about a record.
type recordHistory struct {
	deliveries map[int16]delivery // by their count
	released   map[string]bool    // members that have sent a release
	handled    bool               // a member has sent accept or reject
	confirmed  time.Duration      // when a member learned that it is done; 0: none has
}

type delivery struct {
	member string
	asked  time.Duration // its lock began no earlier
}

const (
	shareGroupName = "workers"
	shareLock      = 3 * time.Second
	// With shareHighLimit no record reaches the limit. With shareLowLimit some do, because no member can handle them.
	shareHighLimit, shareLowLimit = 25, 3
	// shareGroupsEvery is the interval between seeds that also run this scenario.
	shareGroupsEvery = 3
)

// runShareGroups runs this scenario.
func runShareGroups(seed uint64) Outcome {
	t := newTransactions(seed, false)
	w := t.w
	t.moreRecords = 3 // so that a member gets several records of a trimmed batch
	g := &shareGroup{t: t, w: w, committed: w.rng.IntN(3) > 0, limit: shareHighLimit, records: map[queuedRecord]*recordHistory{}}
	if w.rng.IntN(4) == 0 {
		g.limit = shareLowLimit
	}
	config := map[string]string{
		"share.auto.offset.reset": "earliest", "share.partition.max.record.locks": "100",
		"share.record.lock.duration.ms": strconv.FormatInt(shareLock.Milliseconds(), 10), "share.delivery.count.limit": strconv.Itoa(int(g.limit)),
	}
	if g.committed {
		config["share.isolation.level"] = "read_committed"
	}
	g.setUp(&controlpb.Command{Op: &controlpb.Command_ResourceConfig{ResourceConfig: &controlpb.ResourceConfig{Type: state.GroupResource, Name: shareGroupName, Values: config}}})
	for i := range 3 {
		m := &shareMember{g: g, id: fmt.Sprintf("member-%d", i+1), agent: t.readers[i%len(t.readers)], exact: i == 0}
		g.setUp(&controlpb.Command{Op: &controlpb.Command_ShareGroup{ShareGroup: &controlpb.ShareGroupCommand{
			Group: shareGroupName, AgentGroup: groupName,
			Op: &controlpb.ShareGroupCommand_Join{Join: &controlpb.ShareGroupMember{Id: m.id, TopicIds: [][]byte{shareTopics[0].id[:], compactedID[:]}}},
		}}})
		w.after(w.between(100*time.Millisecond, 10*time.Second), "share member starts", m.fetch)
	}
	w.after(txnFaults+txnCalm-time.Millisecond, "judge the share group", g.end)
	return t.run()
}

func (g *shareGroup) setUp(c *controlpb.Command) {
	g.t.control.propose(c, func(r state.Result) {
		if r.Code != 0 {
			g.w.violated("set up the share group: code %d, %s", r.Code, r.Reason)
		}
	})
}

// CallQueues implements fetch.Queues.
func (r *txnReader) CallQueues(ctx context.Context, _ *wire.Request, call *queuepb.Call) (*queuepb.Answer, error) {
	w := r.w
	call = proto.CloneOf(call)
	for range 2 { // the client of the control plane sends it again
		var answer *queuepb.Answer
		came := make(chan struct{}, 1)
		w.after(w.between(200*time.Microsecond, 5*time.Millisecond), "share call arrives", func() {
			r.t.control.callQueues(call, func(a *queuepb.Answer) {
				if w.chance(0.1) {
					w.saw("share answer lost")
					return
				}
				w.after(w.between(200*time.Microsecond, 5*time.Millisecond), "share answer arrives", func() { r.sched.do(func() { answer = a; came <- struct{}{} }) })
			})
		})
		if w.chance(0.05) {
			w.after(w.between(0, 5*time.Second), "late share call", func() {
				w.saw("share call late")
				r.t.control.callQueues(call, func(*queuepb.Answer) {})
			})
		}
		if r.sched.Wait(ctx, w.now+500*time.Millisecond, came) == 0 {
			return answer, nil
		}
		if w.chance(0.5) {
			break
		}
	}
	return nil, errNoResponse
}

// callQueues does what the tunnel does with a call.
func (c *txnControl) callQueues(call *queuepb.Call, done func(*queuepb.Answer)) {
	if !c.leads {
		return
	}
	plan := c.state.PlanQueues(call)
	if len(plan.Logged) == 0 {
		done(plan.Answer)
		return
	}
	c.propose(plan.Command(), func(r state.Result) { done(plan.Complete(r)) })
}

// shareMember is a share consumer. It acknowledges with its next ShareFetch.
type shareMember struct {
	g     *shareGroup
	id    string
	agent *txnReader
	exact bool
	epoch int32
	acks  [txnPartitions][]kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch
}

func (m *shareMember) fetch() {
	w := m.g.w
	if w.chance(0.05) {
		w.saw("share member moves")
		m.agent, m.epoch = m.g.t.readers[w.rng.IntN(len(m.g.t.readers))], 0
	}
	req := &kmsg.ShareFetchRequest{
		Version: 2, GroupID: new(shareGroupName), MemberID: &m.id, ShareSessionEpoch: m.epoch, MaxWaitMillis: 1000, MinBytes: 1,
		MaxBytes: []int32{1, 1000, 1 << 20}[w.rng.IntN(3)], MaxRecords: []int32{2, 30, 500}[w.rng.IntN(3)],
	}
	if w.quiet {
		req.MaxBytes, req.MaxRecords = 1<<20, 500
	}
	if m.exact {
		req.ShareAcquireMode = 1
	}
	sent := m.acks
	if m.epoch == 0 {
		clear(sent[:]) // they wait for the next request
	} else {
		clear(m.acks[:])
	}
	for i := range txnPartitions {
		p := txnPartition(i)
		req.Topics = append(req.Topics, kmsg.ShareFetchRequestTopic{
			TopicID: p.Topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: p.Index, AcknowledgementBatches: sent[i]}},
		})
	}
	asked, agent := w.now, m.agent
	agent.sched.do(func() {
		fetch.ShareAPIs(agent.handler)[0].Handler.Serve(agent.sched.ctx, &wire.Request{Key: req.Key(), Version: req.Version, ClientID: m.id, Body: req}, func(reply wire.Reply) {
			answer := &kmsg.ShareFetchResponse{Version: req.Version}
			if err := answer.ReadFrom(bytes.Join(reply.Gathered, nil)); err != nil || answer.ErrorCode != 0 {
				w.violated("%s: ShareFetch fails with code %d: %v", m.id, answer.ErrorCode, err)
			}
			reply.Done()
			m.answered(asked, req, &sent, answer)
		})
	})
}

func (m *shareMember) answered(asked time.Duration, req *kmsg.ShareFetchRequest, sent *[txnPartitions][]kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch, answer *kmsg.ShareFetchResponse) {
	w := m.g.w
	m.epoch++
	acquired := int64(0)
	for _, t := range answer.Topics {
		for i := range t.Partitions {
			a := &t.Partitions[i]
			p := txnIndex(topic.Partition{Topic: t.TopicID, Index: a.Partition})
			for _, ack := range sent[p] {
				if h := m.g.history(p, ack.FirstOffset); a.AcknowledgeErrorCode == 0 && queue.Type(ack.AcknowledgeTypes[0]) != queue.Release && h.confirmed == 0 {
					h.confirmed = w.now
				}
			}
			acquired += m.take(asked, p, a)
		}
	}
	if m.exact && acquired > int64(req.MaxRecords) {
		w.violated("%s wants at most %d records, and gets %d", m.id, req.MaxRecords, acquired)
	}
	pause := w.between(0, 300*time.Millisecond)
	if w.chance(0.04) {
		pause = w.between(shareLock/2, 2*shareLock)
	}
	w.after(pause, "share member fetches", m.fetch)
}

// take handles the acquired records of a partition, and returns their number.
func (m *shareMember) take(asked time.Duration, p int, a *kmsg.ShareFetchResponseTopicPartition) (n int64) {
	g, values := m.g, map[int64]string{}
	for data := a.Records; len(data) > 0; {
		b, rest, err := record.Split(data)
		if err != nil {
			g.w.violated("I9: %s gets a batch that can't be read: %v", m.id, err)
			return 0
		}
		for x, err := range record.Records(b, 1<<20) {
			if err == nil && !b.IsControl() {
				values[b.BaseOffset()+int64(x.OffsetDelta)] = string(x.Value)
			}
		}
		data = rest
	}
	m.acks[p] = m.acks[p][:0:0] // those that still wait are given up, to keep the order
	for _, r := range a.AcquiredRecords {
		for offset := r.FirstOffset; offset <= r.LastOffset; offset++ {
			n++
			h, kind := g.history(p, offset), queue.Gap
			g.delivered(queuedRecord{p, offset}, delivery{m.id, asked}, r.DeliveryCount)
			if value, there := values[offset]; there {
				g.checkValue(m.id, p, offset, value)
				kind = []queue.Type{queue.Accept, queue.Reject}[g.w.rng.IntN(2)]
				if g.w.chance(0.1) || (g.limit == shareLowLimit && offset%17 == 0) {
					kind = queue.Release
				}
			}
			h.handled = h.handled || kind == queue.Accept || kind == queue.Reject
			h.released[m.id] = h.released[m.id] || kind == queue.Release
			m.acks[p] = append(m.acks[p], kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{int8(kind)}})
		}
	}
	return n
}

func (g *shareGroup) history(p int, offset int64) *recordHistory {
	key := queuedRecord{p, offset}
	if g.records[key] == nil {
		g.records[key] = &recordHistory{deliveries: map[int16]delivery{}, released: map[string]bool{}}
	}
	return g.records[key]
}

// delivered checks a delivery against the earlier ones.
func (g *shareGroup) delivered(r queuedRecord, d delivery, count int16) {
	h := g.history(r.partition, r.offset)
	same, twice := h.deliveries[count]
	before, again := h.deliveries[count-1]
	switch {
	case h.confirmed != 0 && d.asked > h.confirmed:
		g.w.violated("I15: %s gets %v, whose acknowledgement was confirmed", d.member, r)
	case count > g.limit:
		g.w.violated("%s gets %v for time %d, beyond the limit", d.member, r, count)
	case twice:
		g.w.violated("I15: %s and %s both get delivery %d of %v", same.member, d.member, count, r)
	case again && !h.released[before.member] && g.w.now < before.asked+shareLock-time.Millisecond:
		g.w.violated("I15: %s gets %v while %s holds it", d.member, r, before.member)
	case again:
		g.w.saw("record delivered again")
	}
	h.deliveries[count] = d
}

func (g *shareGroup) checkValue(member string, p int, offset int64, value string) {
	for _, b := range g.t.checks.logs[p] {
		if k := int(offset - int64(b.offset)); k >= 0 && k < b.records && value == b.value(k) && (!g.committed || b.end == segment.Committed) {
			return
		}
	}
	g.w.violated("%s gets %s at %d of partition %d, where no such record is committed", member, value, offset, p)
}

// end checks that the queues are empty, and that members have handled every record that compaction may not remove.
func (g *shareGroup) end() {
	checks := g.t.checks
	for p := range txnPartitions {
		if progress, _ := g.t.control.state.Queue(shareGroupName, txnPartition(p)); progress.Lag != 0 {
			g.w.violated("liveness: the share group is at %d of %s, with a lag of %d", progress.Start, txnPartition(p), progress.Lag)
		}
		for _, b := range checks.logs[p] {
			for k := range b.records {
				at := b.offset + topic.Offset(k)
				stays := b.end == segment.Committed && (p != txnKeyed || checks.latest[b.key(k)] <= at)
				if stays && g.limit == shareHighLimit && !g.history(p, int64(at)).handled {
					g.w.violated("I15: no member has handled %s at %d of %s", b.value(k), at, b.partition)
				}
			}
		}
	}
}
