package access

import (
	"slices"
	"sort"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
)

// MaxAuditAnswer is the maximum number of events in one answer.
const MaxAuditAnswer = 1000

// Audit finds events in memory, oldest first. more is true if events may follow the last one.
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
		found = append(found, e)
		return true
	})
	return found, more
}

// AuditEvents returns up to n events in memory with numbers between after and before, oldest first. With newest it takes the last n.
func (s *Reader) AuditEvents(after, before uint64, newest bool, n int) (events []*controlpb.AuditEvent) {
	take := func(number uint64, e *controlpb.AuditEvent) bool {
		if number <= after || number >= before {
			return false
		}
		events = append(events, e)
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

// AuditMatches reports whether an event meets the conditions of a request, other than those for its number.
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

// Unarchived returns how many changes and logins the archive lacks, and the oldest n of them. There is no archive before rules 8.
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
			oldest = append(oldest, e)
		}
		return true
	})
	return count, oldest
}
