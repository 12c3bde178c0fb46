package control

import (
	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// auditLog holds the latest audit events.
type auditLog struct {
	events btree.Map[uint64, *controlpb.AuditEvent] // by number, oldest first
	last   uint64                                   // the last number given
	queues auditQueues
}

// Kinds of audit events that Apply records. The leader counts other events, such as denied calls and bytes
// moved, and sends them with AuditCommand.
const (
	AuditChange = "change" // of the access config
	AuditJoin   = "join"   // a join token was used
	AuditLogin  = "login"  // a session was opened
)

// maxAuditText is the maximum length of each text of an event, in bytes.
const maxAuditText = 1024

// record adds an event to the audit log, at the current time and under the current limit.
func (s *State) record(e *controlpb.AuditEvent) {
	s.audit.add(e, s.clock.stateTime, s.rules, s.limits.MaxAuditEvents)
}

// add appends an event. It may drop old ones.
func (al *auditLog) add(e *controlpb.AuditEvent, stateTime int64, rules uint32, maxAuditEvents int) {
	al.last++
	e.Number = al.last
	if e.Time == 0 || e.Time > stateTime {
		e.Time = stateTime
	}
	for _, text := range []*string{&e.Kind, &e.Identity, &e.Binding, &e.Group, &e.Agent, &e.Grant, &e.Share, &e.Topic, &e.Detail} {
		if len(*text) > maxAuditText {
			*text = (*text)[:maxAuditText]
		}
	}
	al.events.Set(e.Number, e)
	q := &al.queues
	q.push(e)
	for rules < 7 && al.events.Len() > maxAuditEvents {
		_, oldest, _ := al.events.PopMin()
		q.pop(isChange(oldest), oldest.GetGroup())
	}
	for len(q.changes) > maxAuditEvents {
		al.events.Delete(q.pop(true, ""))
	}
	for al.events.Len()-len(q.changes) > maxAuditEvents {
		largest, _ := q.sizes.most.Min()
		al.events.Delete(q.pop(false, largest.group))
	}
}

// auditQueues holds the numbers of the events, oldest first. It is derived from auditLog.events.
//
// Agents control the number of logins, denials and usage sums. So access changes, which only operators cause, have their own
// space. When the other events exceed the limit, the group with the most loses its oldest.
type auditQueues struct {
	changes []uint64
	others  map[string][]uint64 // by group
	sizes   groupSizes          // of others
}

func newAuditQueues() auditQueues {
	return auditQueues{others: map[string][]uint64{}, sizes: newGroupSizes()}
}

// isChange reports whether an event is a change of access. A join token makes a binding, and can be used only once. That
// binding has at most one event for a copied certificate, and the attacker must not be able to push it out of the log.
func isChange(e *controlpb.AuditEvent) bool {
	return e.GetKind() == AuditChange || e.GetKind() == AuditJoin || e.GetKind() == AuditCopy
}

func (q *auditQueues) push(e *controlpb.AuditEvent) {
	if isChange(e) {
		q.changes = append(q.changes, e.GetNumber())
		return
	}
	q.others[e.GetGroup()] = append(q.others[e.GetGroup()], e.GetNumber())
	q.sizes.count(e.GetGroup(), 1)
}

// pop removes the oldest change, or the oldest other event of a group, and returns its number.
func (q *auditQueues) pop(change bool, group string) (number uint64) {
	if change {
		number, q.changes = q.changes[0], q.changes[1:]
		return number
	}
	number = q.others[group][0]
	removeID(q.others, group, number)
	q.sizes.count(group, -1)
	return number
}

// addAudit records events that the leader has counted.
func (s *State) addAudit(c *controlpb.AuditCommand) {
	for _, e := range c.GetEvents() {
		s.record(proto.CloneOf(e))
	}
}

// maxAuditAnswer is the maximum number of events in one answer.
const maxAuditAnswer = 1000

// Audit finds events, oldest first. more is true if events may follow the last one.
func (s *State) Audit(q *controlpb.AuditRequest) (found []*controlpb.AuditEvent, more bool) {
	bound := maxAuditAnswer
	if n := int(q.GetLimit()); n > 0 && n < bound {
		bound = n
	}
	s.audit.events.Ascend(q.GetAfter()+1, func(_ uint64, e *controlpb.AuditEvent) bool {
		if !matches(q, e) {
			return true
		}
		if len(found) == bound {
			more = true
			return false
		}
		found = append(found, e)
		return true
	})
	return found, more
}

func matches(q *controlpb.AuditRequest, e *controlpb.AuditEvent) bool {
	return (q.GetGroup() == "" || q.GetGroup() == e.GetGroup()) && (q.GetShare() == "" || q.GetShare() == e.GetShare()) &&
		(q.GetTopic() == "" || q.GetTopic() == e.GetTopic()) && e.GetTime() >= q.GetSince() && (q.GetUntil() == 0 || e.GetTime() < q.GetUntil())
}
