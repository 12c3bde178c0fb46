package control

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (sn *Snapshot) writeSessions(e *encoder) {
	e.uint(uint64(sn.sessions.Len()))
	sn.sessions.Scan(func(_ uint64, x *session) bool {
		writeSession(e, x)
		return e.err == nil
	})
	e.uint(uint64(sn.nodes.Len()))
	sn.nodes.Scan(func(key string, n node) bool {
		e.string(key)
		e.int(int64(n.id))
		e.uint(n.session)
		e.int(n.endedAt)
		e.string(n.kafka)
		return e.err == nil
	})
}

func writeSession(e *encoder, x *session) {
	e.uint(x.id)
	e.string(x.agent)
	e.uint(uint64(x.group))
	e.uint(uint64(len(x.roles)))
	for _, role := range x.roles {
		e.string(role)
	}
	for _, v := range []string{x.zone, x.kafka, x.gossip, x.peer, x.version, x.identity, x.binding} {
		e.string(v)
	}
	e.int(int64(x.node))
	e.int(x.started)
	e.uint(uint64(x.level))
	e.bool(x.ended)
	e.int(x.endedAt)
	e.uint(uint64(len(x.commits)))
	for _, l := range x.commits {
		e.uint(uint64(l.share))
		e.uint(l.last)
		e.uint(l.acked)
		e.uint(uint64(len(l.answers)))
		for _, k := range l.answers {
			e.uint(k.sequence)
			e.uint(uint64(len(k.answers)))
			for _, a := range k.answers {
				e.uint(uint64(a.Verdict))
				e.int(int64(a.Code))
				e.int(int64(a.Offset))
				e.int(int64(a.LogStart))
			}
		}
	}
}

func (s *State) readSessions(d *decoder) {
	if d.version < 2 {
		for range d.count("gossip keys") {
			group := d.string("group")
			s.access.setFirstKey(group, d.bytes("gossip key"))
			if d.err != nil {
				return
			}
		}
	}
	for range d.count("sessions") {
		x := s.sessions.readSession(d)
		if d.err != nil {
			return
		}
		if !x.ended {
			s.budgets.usageOf(x.group).add(agentsBudget, 1)
			s.sessions.addActive(x)
		}
		s.budgets.usageOf(x.group).answers += x.storedRows()
		s.sessions.byID.Set(x.id, x)
	}
	for range d.count("nodes") {
		key := d.string("node")
		n := node{id: d.int32("node id"), session: d.uint(), endedAt: d.int()}
		if d.version >= 9 {
			n.kafka = d.string("address")
		}
		if d.err != nil {
			return
		}
		s.sessions.setNode(key, n)
	}
}

func (st *sessionTable) readSession(d *decoder) *session {
	x := &session{id: d.uint(), agent: d.string("agent"), group: st.names.readID(d)}
	for range d.upTo(maxRoles, "roles") {
		x.roles = append(x.roles, d.string("role"))
	}
	for _, v := range []*string{&x.zone, &x.kafka, &x.gossip, &x.peer, &x.version} {
		*v = d.string("session")
	}
	if d.version >= 2 {
		x.identity, x.binding = d.string("identity"), d.string("binding")
	}
	x.node, x.started = d.int32("node id"), d.int()
	if d.version >= 5 {
		x.level = d.uint32("feature level")
	}
	x.ended, x.endedAt = d.bool(), d.int()
	for range d.upTo(math.MaxUint16, "shares") {
		x.commits = append(x.commits, st.readCommits(d))
		if d.err != nil {
			break
		}
	}
	return x
}

func (st *sessionTable) readCommits(d *decoder) shareCommits {
	l := shareCommits{share: st.names.readID(d), last: d.uint(), acked: d.uint()}
	for range d.count("answers") {
		k := storedAnswer{sequence: d.uint()}
		for range d.upTo(segment.MaxRows, "rows") {
			k.answers = append(k.answers, segment.Answer{
				Verdict: segment.Verdict(d.upTo(uint64(segment.Refused), "verdict")), Code: d.int16("code"),
				Offset: topic.Offset(d.int()), LogStart: topic.Offset(d.int()),
			})
			if d.err != nil {
				return l
			}
		}
		l.rows += len(k.answers)
		l.answers = append(l.answers, k)
		if d.err != nil {
			return l
		}
	}
	return l
}
