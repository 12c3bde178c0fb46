package control

import (
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// shareGroupsPart writes and reads share groups in snapshots. It needs the whole state, to check them against consumer groups and topics.
type shareGroupsPart struct{ s *State }

func (shareGroupsPart) Since() uint64 { return 12 }

func (p shareGroupsPart) Snapshot() func(*base.Encoder) {
	byName := p.s.shareGroups.byName.Copy()
	return func(e *base.Encoder) { writeShareGroups(e, byName) }
}

func (p shareGroupsPart) Read(d *base.Decoder) { p.s.readShareGroups(d) }

// ForgetGroup does nothing. From rules version 10 on, dropConsumersOf deletes the share groups of a deleted agent group, unless another
// agent group may use them.
func (shareGroupsPart) ForgetGroup(string) {}

func writeShareGroups(e *base.Encoder, byName *cow.Map[string, *shareGroup]) {
	e.Uint(uint64(byName.Len()))
	byName.Scan(func(_ string, g *shareGroup) bool {
		e.String(g.name)
		e.String(g.owner)
		e.Uint(uint64(g.epoch))
		e.Uint(uint64(g.members.Len()))
		g.members.Scan(func(_ string, m *ShareGroupMember) bool {
			e.Strings([]string{m.ID, m.ClientID, m.ClientHost, m.Rack})
			e.Uint(uint64(m.Joined))
			e.Strings(m.Subscription)
			e.Uint(uint64(len(m.Topics)))
			for _, id := range m.Topics {
				e.Raw(id[:])
			}
			return e.Err == nil
		})
		e.Uint(uint64(g.opened.Len()))
		g.opened.Scan(func(id string, partitions int32) bool {
			e.Raw([]byte(id))
			e.Uint(uint64(partitions))
			return e.Err == nil
		})
		e.Uint(uint64(g.queues.Len()))
		g.queues.Scan(func(key string, q shareQueue) bool {
			e.Raw([]byte(key))
			writeQueue(e, &q)
			return e.Err == nil
		})
		return e.Err == nil
	})
}

func writeQueue(e *base.Encoder, q *shareQueue) {
	e.Int(q.Start)
	e.Int(q.startTime)
	e.Uint(uint64(len(q.Spans)))
	for _, s := range q.Spans {
		e.Uint(uint64(s.Len()))
		e.Uint(uint64(s.State))
		e.Uint(uint64(s.Deliveries))
		if s.State == queue.Held {
			e.Uint(s.Holder.Member)
			e.Uint(s.Holder.Session)
			e.Uint(s.Holder.Call)
			e.Int(s.Until)
		}
	}
}

func (s *State) readShareGroups(d *base.Decoder) {
	st := &s.shareGroups
	for range d.Count("share groups") {
		name, owner := d.String("share group"), d.String("agent group")
		if _, taken := s.groups.byName.Get(name); d.Err == nil && (taken || s.IsShareGroup(name)) {
			d.Fail("two groups are named %q", name)
		}
		if d.Err != nil {
			return
		}
		g := st.add(name, owner, 0)
		g.epoch = int32(d.UpTo(math.MaxInt32-MaxShareGroupMembers, "epoch"))
		st.readMembers(d, g)
		for range d.Count("topics of a share group") {
			var id topic.ID
			d.Raw(id[:])
			if g.opened.Set(string(id[:]), int32(d.UpTo(base.MaxCount, "partitions"))); d.Err != nil {
				return
			}
		}
		for range d.Count("queues") {
			var key [partitionBytes]byte
			d.Raw(key[:])
			q := s.readQueue(d, partitionOfKey(string(key[:])))
			if d.Err != nil {
				return
			}
			st.setQueue(g, string(key[:]), q)
		}
	}
}

func (st *shareGroupTable) readMembers(d *base.Decoder, g *shareGroup) {
	joined := map[int32]bool{}
	for range d.UpTo(MaxShareGroupMembers, "members of a share group") {
		m := &ShareGroupMember{}
		d.Texts("member", &m.ID, &m.ClientID, &m.ClientHost, &m.Rack)
		m.Joined, m.Subscription = int32(d.UpTo(uint64(g.epoch), "epoch of a member")), d.Strings("subscription")
		for range d.UpTo(MaxShareGroupTopics, "topics of a member") {
			var id topic.ID
			if d.Raw(id[:]); !slices.Contains(m.Topics, id) {
				m.Topics = append(m.Topics, id)
			}
		}
		if _, twice := g.members.Get(m.ID); twice || joined[m.Joined] {
			d.Fail("member %q of share group %q is there twice", m.ID, g.name)
		}
		if d.Err != nil {
			return
		}
		joined[m.Joined] = true
		st.addMember(g, m)
	}
}

func (s *State) readQueue(d *base.Decoder, at topic.Partition) (q shareQueue) {
	q.Start, q.startTime = d.Int(), d.Int()
	for range d.Count("spans") {
		span := queue.Span{First: q.End()}
		span.Last = span.First + int64(d.UpTo(queue.MaxOffset, "offsets")) - 1
		span.State, span.Deliveries = queue.State(d.UpTo(uint64(queue.Done), "state")), int16(d.UpTo(math.MaxInt8, "deliveries"))
		if span.State == queue.Held {
			span.Holder, span.Until = queue.Holder{Member: d.Uint(), Session: d.Uint(), Call: d.Uint()}, d.Int()
		}
		if q.Spans = append(q.Spans, span); d.Err != nil {
			return q
		}
	}
	if q.Start == noStart && q.Spans == nil {
		return q
	}
	if err := q.Validate(); err != nil {
		d.Fail("the queue of %s: %v", at, err)
	} else if p, _ := s.partition(at); p != nil && q.Spans != nil && q.End() > p.shownEnd() {
		d.Fail("the queue of %s ends at %d, after its log", at, q.End())
	}
	return q
}
