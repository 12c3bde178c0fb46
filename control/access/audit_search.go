package access

import (
	"slices"
	"sort"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// MaxAuditAnswer is the maximum number of events in one answer.
const MaxAuditAnswer = 1000

// Audit returns the events in memory that match a request, oldest first. more is true if further events may follow the last one returned.
func (s *Reader) Audit(q *controlpb.AuditRequest) (found []*controlpb.AuditEvent, more bool) {
	bound := MaxAuditAnswer
	if n := int(q.GetLimit()); n > 0 && n < bound {
		bound = n
	}
	s.audit.events.Ascend(q.GetAfter()+1, func(_ uint64, e *controlpb.AuditEvent) bool {
		if !AuditMatches(q, e) {
			return true
		}
		if len(found) == bound {
			more = true
			return false
		}
		found = append(found, encodable(e))
		return true
	})
	return found, more
}

// AuditEvents returns up to n events in memory, oldest first. Their numbers are above after and below before. If newest is true, it takes
// the last n such events, and otherwise the first n.
func (s *Reader) AuditEvents(after, before uint64, newest bool, n int) (events []*controlpb.AuditEvent) {
	take := func(number uint64, e *controlpb.AuditEvent) bool {
		if number <= after || number >= before {
			return false
		}
		events = append(events, encodable(e))
		return len(events) < n
	}
	if !newest {
		s.audit.events.Ascend(after+1, take)
		return events
	}
	s.audit.events.Descend(before-1, take)
	slices.Reverse(events)
	return events
}

// LastAuditEvent returns the number of the last event, even if only the archive has that event.
func (s *Reader) LastAuditEvent() uint64 { return s.audit.last }

// AuditMatches reports whether an event meets the conditions of a request. It ignores conditions on the event's number.
func AuditMatches(q *controlpb.AuditRequest, e *controlpb.AuditEvent) bool {
	fits := func(wanted, value string) bool { return wanted == "" || wanted == value }
	namesFit := fits(q.GetGroup(), e.GetGroup()) && fits(q.GetShare(), e.GetShare()) && fits(q.GetTopic(), e.GetTopic())
	timeFits := e.GetTime() >= q.GetSince() && (q.GetUntil() == 0 || e.GetTime() < q.GetUntil())
	if !namesFit || !timeFits {
		return false
	}
	if len(q.GetKinds()) > 0 && !slices.Contains(q.GetKinds(), e.GetKind()) {
		return false
	}
	return q.GetContains() == "" || eventMentions(e, strings.ToLower(q.GetContains()))
}

func eventMentions(e *controlpb.AuditEvent, lower string) bool {
	return slices.ContainsFunc(auditTexts(e), func(text *string) bool { return strings.Contains(strings.ToLower(*text), lower) })
}

// IsArchived reports whether events of a kind go to the archive.
func IsArchived(kind string) bool { return isChange(kind) || kind == AuditLogin || kind == AuditTopic }

// Unarchived returns how many events wait to be archived, and the oldest n of them. The archive needs version 8 of the log's rules.
func (s *Reader) Unarchived(n int) (count int, oldest []*controlpb.AuditEvent) {
	if s.rules() < base.ArchiveRules {
		return 0, nil
	}
	al := &s.audit
	changes := al.queues.changes
	count = al.queues.logins.count + al.queues.topics.count + len(changes) - sort.Search(len(changes), func(i int) bool { return changes[i] > al.archived })
	al.events.Ascend(al.archived+1, func(_ uint64, e *controlpb.AuditEvent) bool {
		if len(oldest) == min(n, count) {
			return false
		}
		if IsArchived(e.GetKind()) {
			oldest = append(oldest, encodable(e))
		}
		return true
	})
	return count, oldest
}
