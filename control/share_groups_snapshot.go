package control

import (
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (sn *Snapshot) writeShareGroups(e *encoder) {
	e.uint(uint64(sn.shareGroups.Len()))
	sn.shareGroups.Scan(func(_ string, g *shareGroup) bool {
		e.string(g.name)
		e.string(g.owner)
		e.uint(uint64(g.epoch))
		e.uint(uint64(g.members.Len()))
		g.members.Scan(func(_ string, m *ShareGroupMember) bool {
			e.strings([]string{m.ID, m.ClientID, m.ClientHost, m.Rack})
			e.uint(uint64(m.Joined))
			e.strings(m.Subscription)
			e.uint(uint64(len(m.Topics)))
			for _, id := range m.Topics {
				e.raw(id[:])
			}
			return e.err == nil
		})
		e.uint(uint64(g.opened.Len()))
		g.opened.Scan(func(id string, partitions int32) bool {
			e.raw([]byte(id))
			e.uint(uint64(partitions))
			return e.err == nil
		})
		e.uint(uint64(g.queues.Len()))
		g.queues.Scan(func(key string, q shareQueue) bool {
			e.raw([]byte(key))
			writeQueue(e, &q)
			return e.err == nil
		})
		return e.err == nil
	})
}

func writeQueue(e *encoder, q *shareQueue) {
	e.int(q.Start)
	e.int(q.startTime)
	e.uint(uint64(len(q.Spans)))
	for _, s := range q.Spans {
		e.uint(uint64(s.Len()))
		e.uint(uint64(s.State))
		e.uint(uint64(s.Deliveries))
		if s.State == queue.Held {
			e.uint(s.Holder.Member)
			e.uint(s.Holder.Session)
			e.uint(s.Holder.Call)
			e.int(s.Until)
		}
	}
}

func (s *State) readShareGroups(d *decoder) {
	st := &s.shareGroups
	for range d.count("share groups") {
		name, owner := d.string("share group"), d.string("agent group")
		if _, taken := s.groups.byName.Get(name); d.err == nil && (taken || s.IsShareGroup(name)) {
			d.fail("two groups are named %q", name)
		}
		if d.err != nil {
			return
		}
		g := st.add(name, owner, 0)
		g.epoch = int32(d.upTo(math.MaxInt32-MaxShareGroupMembers, "epoch"))
		st.readMembers(d, g)
		for range d.count("topics of a share group") {
			var id topic.ID
			d.raw(id[:])
			if g.opened.Set(string(id[:]), int32(d.upTo(maxCount, "partitions"))); d.err != nil {
				return
			}
		}
		for range d.count("queues") {
			var key [partitionBytes]byte
			d.raw(key[:])
			q := s.readQueue(d, partitionOfKey(string(key[:])))
			if d.err != nil {
				return
			}
			st.setQueue(g, string(key[:]), q)
		}
	}
}

func (st *shareGroupTable) readMembers(d *decoder, g *shareGroup) {
	joined := map[int32]bool{}
	for range d.upTo(MaxShareGroupMembers, "members of a share group") {
		m := &ShareGroupMember{}
		d.texts("member", &m.ID, &m.ClientID, &m.ClientHost, &m.Rack)
		m.Joined, m.Subscription = int32(d.upTo(uint64(g.epoch), "epoch of a member")), d.strings("subscription")
		for range d.upTo(MaxShareGroupTopics, "topics of a member") {
			var id topic.ID
			if d.raw(id[:]); !slices.Contains(m.Topics, id) {
				m.Topics = append(m.Topics, id)
			}
		}
		if _, twice := g.members.Get(m.ID); twice || joined[m.Joined] {
			d.fail("member %q of share group %q is there twice", m.ID, g.name)
		}
		if d.err != nil {
			return
		}
		joined[m.Joined] = true
		st.addMember(g, m)
	}
}

func (s *State) readQueue(d *decoder, at topic.Partition) (q shareQueue) {
	q.Start, q.startTime = d.int(), d.int()
	for range d.count("spans") {
		span := queue.Span{First: q.End()}
		span.Last = span.First + int64(d.upTo(queue.MaxOffset, "offsets")) - 1
		span.State, span.Deliveries = queue.State(d.upTo(uint64(queue.Done), "state")), int16(d.upTo(math.MaxInt8, "deliveries"))
		if span.State == queue.Held {
			span.Holder, span.Until = queue.Holder{Member: d.uint(), Session: d.uint(), Call: d.uint()}, d.int()
		}
		if q.Spans = append(q.Spans, span); d.err != nil {
			return q
		}
	}
	if q.Start == noStart && q.Spans == nil {
		return q
	}
	if err := q.Validate(); err != nil {
		d.fail("the queue of %s: %v", at, err)
	} else if p, _ := s.partition(at); p != nil && q.Spans != nil && q.End() > p.end {
		d.fail("the queue of %s ends at %d, after its log", at, q.End())
	}
	return q
}
