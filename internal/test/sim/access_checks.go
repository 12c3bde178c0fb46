package sim

import (
	"strings"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// accessChecks keeps its own model of the access config, and checks every row of every commit against it (I6). A placed row must have
// been granted at that moment to the group that owns the producer id, and a granted row must not be denied.
type accessChecks struct {
	w      *World
	grants map[string]*controlpb.Grant
	closed bool
	topics map[topic.ID]string
	owner  map[int64]string // of producer ids
	ids    []int64

	time, frozenAt int64
	frozen         bool
}

func newAccessChecks(w *World) *accessChecks {
	return &accessChecks{w: w, grants: map[string]*controlpb.Grant{}, topics: map[topic.ID]string{}, owner: map[int64]string{}}
}

// clock returns the time against which grants expire.
func (k *accessChecks) clock() int64 {
	if k.frozen {
		return k.frozenAt
	}
	return k.time
}

func (k *accessChecks) applied(s *state.State, c *controlpb.Command, r state.Result) {
	before := k.time
	k.time = max(k.time, c.GetTime())
	switch e := c.GetElect(); {
	case e.GetFrozen() && !k.frozen:
		k.frozen, k.frozenAt = true, before
	case c.GetConfirmClock() != nil:
		k.frozen = false
	}
	if t := c.GetCreateTopic(); t != nil && r.Code == 0 {
		k.topics[topic.ID(t.GetId())] = t.GetName()
	}
	if p := c.GetInitProducer(); p != nil && r.Code == 0 {
		k.owner[r.ProducerID] = p.GetGroup()
		k.ids = append(k.ids, r.ProducerID)
	}
	if n := s.ProducerIDs(byzantineGroup); n > byzantineIDQuota {
		k.w.violated("I10: group %s has %d producer ids, and its quota is %d", byzantineGroup, n, byzantineIDQuota)
	}
	if ch := c.GetChangeWalls().GetChange(); ch != nil && r.Code == 0 {
		k.changed(s, ch)
	}
}

func (k *accessChecks) changed(s *state.State, ch *controlpb.WallChange) {
	switch {
	case ch.GetPutGrant() != nil:
		k.grants[ch.GetPutGrant().GetName()] = ch.GetPutGrant()
	case ch.GetRemoveGrant() != "":
		delete(k.grants, ch.GetRemoveGrant())
	case ch.GetPutBinding() != nil:
		k.closed = true
	case ch.GetRemoveBinding() != "":
		s.EachSession(func(x state.Session) bool {
			if x.Binding == ch.GetRemoveBinding() {
				k.w.checks.ended[x.ID] = true
			}
			return true
		})
	}
}

// commit checks the first response to a commit.
func (k *accessChecks) commit(s *state.State, q *controlpb.CommitRequest, r segment.Reply) {
	m, err := segment.ParseManifest(q.GetManifest())
	x, known := s.Session(q.GetSession())
	if err != nil || r.Outcome != segment.Answered || len(m.Rows) != len(r.Answers) || !known {
		return
	}
	for i, a := range r.Answers {
		k.row(x, q.GetShare(), &m.Rows[i], a)
	}
}

func (k *accessChecks) row(x state.Session, share string, row *segment.Row, a segment.Answer) {
	name, there := k.topics[row.Partition.Topic]
	granted := k.granted(x.Group, share, name)
	owner, owned := k.owner[row.Producer.ID]
	switch {
	case a.Verdict != segment.Refused && !granted:
		k.w.violated("I6: group %s places in topic %s of share %s, and has no grant at %d", x.Group, name, share, k.clock())
	case a.Verdict != segment.Refused && owned && owner != "" && owner != x.Group:
		k.w.violated("I6: group %s uses producer %d of group %s", x.Group, row.Producer.ID, owner)
	case a.Code == kafka.TopicAuthorizationFailed && there && granted && k.w.checks.shares[row.Partition.Topic] == share:
		k.w.violated("I6: group %s is denied topic %s of share %s, and has a grant at %d", x.Group, name, share, k.clock())
	case a.Code == kafka.ClusterAuthorizationFailed && owner == x.Group:
		k.w.violated("I6: group %s is denied producer %d, which is its own", x.Group, row.Producer.ID)
	case a.Code == kafka.ClusterAuthorizationFailed:
		k.w.saw("foreign producer denied")
	}
}

func (k *accessChecks) granted(group, share, name string) bool {
	if !k.closed && k.w.upgraded && share == shareTopics[0].share {
		return true
	}
	for _, g := range k.grants {
		if g.GetGroup() != group || g.GetShare() != share || g.GetAccess() != controlpb.RoleProduce || (g.GetUntil() != 0 && k.clock() >= g.GetUntil()) {
			continue
		}
		if g.GetTopic() == "" || g.GetTopic() == name || (g.GetPrefix() && strings.HasPrefix(name, g.GetTopic())) {
			return true
		}
	}
	return false
}

// another returns a producer id that belongs to another group, if there is one.
func (k *accessChecks) another(w *World, group string) int64 {
	if len(k.ids) == 0 {
		return segment.NoProducer
	}
	if id := k.ids[w.rng.IntN(len(k.ids))]; k.owner[id] != group {
		return id
	}
	return segment.NoProducer
}
