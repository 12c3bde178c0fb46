package control

import (
	"math"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (sn *Snapshot) writeSessions(e *base.Encoder) {
	e.Uint(uint64(sn.sessions.Len()))
	sn.sessions.Scan(func(_ uint64, x *session) bool {
		writeSession(e, x)
		return e.Err == nil
	})
	e.Uint(uint64(sn.nodes.Len()))
	sn.nodes.Scan(func(key string, n node) bool {
		e.String(key)
		e.Int(int64(n.id))
		e.Uint(n.session)
		e.Int(n.endedAt)
		e.String(n.kafka)
		return e.Err == nil
	})
}

func writeSession(e *base.Encoder, x *session) {
	e.Uint(x.id)
	e.String(x.agent)
	e.Uint(uint64(x.group))
	e.Uint(uint64(len(x.roles)))
	for _, role := range x.roles {
		e.String(role)
	}
	for _, v := range []string{x.zone, x.kafka, x.gossip, x.peer, x.version, x.identity, x.binding} {
		e.String(v)
	}
	e.Int(int64(x.node))
	e.Int(x.started)
	e.Uint(uint64(x.level))
	e.Bool(x.ended)
	e.Int(x.endedAt)
	e.Uint(uint64(len(x.commits)))
	for _, l := range x.commits {
		e.Uint(uint64(l.share))
		e.Uint(l.last)
		e.Uint(l.acked)
		e.Uint(uint64(len(l.answers)))
		for _, k := range l.answers {
			e.Uint(k.sequence)
			e.Uint(uint64(len(k.answers)))
			for _, a := range k.answers {
				e.Uint(uint64(a.Verdict))
				e.Int(int64(a.Code))
				e.Int(int64(a.Offset))
				e.Int(int64(a.LogStart))
			}
		}
	}
}

func (s *State) readSessions(d *base.Decoder) {
	if d.Version < 2 {
		for range d.Count("gossip keys") {
			group := d.String("group")
			s.access.SetFirstKey(group, d.Bytes("gossip key"))
			if d.Err != nil {
				return
			}
		}
	}
	for range d.Count("sessions") {
		x := s.sessions.readSession(d)
		if d.Err != nil {
			return
		}
		if !x.ended {
			s.budgets.usageOf(x.group).add(agentsBudget, 1)
			s.sessions.addActive(x)
		}
		s.budgets.usageOf(x.group).answers += x.storedRows()
		s.sessions.byID.Set(x.id, x)
	}
	for range d.Count("nodes") {
		key := d.String("node")
		n := node{id: d.Int32("node id"), session: d.Uint(), endedAt: d.Int()}
		if d.Version >= 9 {
			n.kafka = d.String("address")
		}
		if d.Err != nil {
			return
		}
		s.sessions.setNode(key, n)
	}
}

func (st *sessionTable) readSession(d *base.Decoder) *session {
	x := &session{id: d.Uint(), agent: d.String("agent"), group: st.names.ReadID(d)}
	for range d.UpTo(maxRoles, "roles") {
		x.roles = append(x.roles, d.String("role"))
	}
	for _, v := range []*string{&x.zone, &x.kafka, &x.gossip, &x.peer, &x.version} {
		*v = d.String("session")
	}
	if d.Version >= 2 {
		x.identity, x.binding = d.String("identity"), d.String("binding")
	}
	x.node, x.started = d.Int32("node id"), d.Int()
	if d.Version >= 5 {
		x.level = d.Uint32("feature level")
	}
	x.ended, x.endedAt = d.Bool(), d.Int()
	for range d.UpTo(math.MaxUint16, "shares") {
		x.commits = append(x.commits, st.readCommits(d))
		if d.Err != nil {
			break
		}
	}
	return x
}

func (st *sessionTable) readCommits(d *base.Decoder) shareCommits {
	l := shareCommits{share: st.names.ReadID(d), last: d.Uint(), acked: d.Uint()}
	for range d.Count("answers") {
		k := storedAnswer{sequence: d.Uint()}
		for range d.UpTo(segment.MaxRows, "rows") {
			k.answers = append(k.answers, segment.Answer{
				Verdict: segment.Verdict(d.UpTo(uint64(segment.Refused), "verdict")), Code: d.Int16("code"),
				Offset: topic.Offset(d.Int()), LogStart: topic.Offset(d.Int()),
			})
			if d.Err != nil {
				return l
			}
		}
		l.rows += len(k.answers)
		l.answers = append(l.answers, k)
		if d.Err != nil {
			return l
		}
	}
	return l
}
