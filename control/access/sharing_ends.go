package access

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// NoticeDays lists how many days before a grant's end the share's owner and the group get a notice, smallest number first.
func NoticeDays() [3]int32 { return [3]int32{1, 3, firstNoticeDays} }

const (
	firstNoticeDays = 14
	// keptOffsetsDays is how long a group's consumer groups keep their offsets after its grant has ended.
	keptOffsetsDays = 30
	// MaxEnds is the maximum number of ending grants that one answer lists.
	MaxEnds = 200
)

// endKey returns a key that sorts grants by group, then by end time.
func endKey(g *grant) string { return endsFrom(g.pb.GetGroup(), g.pb.GetUntil()) + g.name() }

// endsFrom returns the lowest key of a group's grants that end at a time.
func endsFrom(group string, until int64) string {
	return group + "/" + string(binary.BigEndian.AppendUint64(nil, uint64(until)))
}

// grantEnded removes an expired or deleted grant from the index of end times, and protects its group's committed offsets.
func (s *State) grantEnded(g *grant) {
	s.sharing.ends.Delete(endKey(g))
	s.sharing.ended.Delete(endKey(g))
	s.keepOffsetsAfter(g)
}

// keepOffsetsAfter keeps a group's committed offsets from expiring after its grant ends, so that consumers can resume after a renewal.
func (s *State) keepOffsetsAfter(g *grant) {
	if s.rules() < base.SharingRules || g.expired || !concernsOffsets(g) || isForAllShares(g.pb) {
		return
	}
	kept := s.offsetsKeptFor(g.pb.GetGroup())
	for share, until := range kept {
		if until <= s.clock.Now() {
			s.sharing.keptOffsets.Delete(base.UseKey(g.pb.GetGroup(), share))
		}
	}
	until := min(endOf(g.pb), s.clock.Now()) + keptOffsetsDays*oneDay
	s.sharing.keptOffsets.Set(base.UseKey(g.pb.GetGroup(), g.pb.GetShare()), max(until, kept[g.pb.GetShare()]))
}

func concernsOffsets(g *grant) bool {
	return g.pb.GetAccess() == controlpb.RoleFetch || g.pb.GetAccess() == controlpb.AccessOffsets
}

// offsetsKeptFor returns, for each share, the time until which a group's committed offsets don't expire. It is nil for most groups.
func (s *State) offsetsKeptFor(group string) (kept map[string]int64) {
	s.sharing.keptOffsets.Ascend(base.UseKey(group, ""), func(key string, until int64) bool {
		share, ok := strings.CutPrefix(key, base.UseKey(group, ""))
		if ok {
			if kept == nil {
				kept = map[string]int64{}
			}
			kept[share] = until
		}
		return ok
	})
	return kept
}

// KeepOffsetsOfDue keeps a group's committed offsets from expiring if their grant has ended, but the grant's timer has not fired yet. That
// timer normally extends their life. But after an outage, the timer that expires the offsets may fire first.
func (s *State) KeepOffsetsOfDue(group string) {
	s.eachEndOf(group, s.clock.Now(), func(g *grant) bool { s.keepOffsetsAfter(g); return true })
}

// eachEndOf calls f for a group's grants that end by the given time and aren't marked expired yet, soonest first, until f returns false.
func (s *Reader) eachEndOf(group string, before int64, f func(*grant) bool) {
	s.sharing.ends.Ascend(group+"/", func(_ string, g *grant) bool {
		return g.pb.GetGroup() == group && g.pb.GetUntil() <= before && f(g)
	})
}

// GrantEndsOf returns a group's grants that end within 14 days of the leader's time, soonest first. The parameter most limits their number.
func (s *Reader) GrantEndsOf(group string, now int64, most int) (ends []*controlpb.GrantEnd) {
	now = s.clock.At(now)
	s.eachEndOf(group, now+firstNoticeDays*oneDay, func(g *grant) bool {
		for _, days := range NoticeDays() {
			if g.lives(now) && g.pb.GetUntil()-now <= int64(days)*oneDay {
				ends = append(ends, &controlpb.GrantEnd{Grant: g.pb, Days: days, Unasked: g.unasked})
				break
			}
		}
		return len(ends) < most
	})
	return ends
}

// EndedGrantsOf returns a group's grants that have expired within the last 14 days, and so may have cut its clients off. It leaves out
// unasked grants, grants that a valid grant has replaced, and grants whose end an owner has decided or seen in a review. The parameter most
// limits how many grants it looks at.
func (s *Reader) EndedGrantsOf(group string, now int64, most int) (ended []*controlpb.Grant) {
	now = s.clock.At(now)
	s.sharing.ended.Ascend(endsFrom(group, max(now-firstNoticeDays*oneDay, 0)), func(key, name string) bool {
		if !strings.HasPrefix(key, group+"/") {
			return false
		}
		g, _ := s.config.grants.Get(name)
		record, _ := s.sharing.records.Get(name)
		reviewed := record.GetDecision().GetAction() == ReviewEnd || s.lastReviewOf(g.pb.GetShare()).GetAt() >= g.pb.GetUntil()
		if !reviewed && !s.isReplaced(g.pb, now) {
			ended = append(ended, g.pb)
		}
		most--
		return most > 0
	})
	return ended
}

// isReplaced reports whether a valid grant covers all topics of an expired grant.
func (s *Reader) isReplaced(old *controlpb.Grant, now int64) bool {
	for g := range s.grantsUsedBy(old.GetGroup(), old.GetAccess(), old.GetShare(), old.GetTopic()) {
		if g.lives(now) && coversTopics(g.pb, old) && g.pb.GetConsumerGroup() == old.GetConsumerGroup() {
			return true
		}
	}
	return false
}

// indexEnded leaves out unasked grants, with which any owner could hide a group's own grants from EndedGrantsOf.
func (t *sharingTable) indexEnded(g *grant) {
	if !g.unasked {
		t.ended.Set(endKey(g), g.name())
	}
}

// GrantEnds returns all grants that end within 14 days of the leader's time, soonest first. It reports its progress to visited,
// which may release the state's lock for a moment.
func (s *Reader) GrantEnds(now int64, visited func(entries int)) (all []*controlpb.GrantEnd) {
	for _, group := range slices.Collect(maps.Keys(s.config.grantsOf)) {
		ends := s.GrantEndsOf(group, now, s.config.grants.Len())
		all = append(all, ends...)
		visited(1 + len(ends))
	}
	slices.SortFunc(all, func(a, b *controlpb.GrantEnd) int {
		return cmp.Or(cmp.Compare(a.GetGrant().GetUntil(), b.GetGrant().GetUntil()), cmp.Compare(a.GetGrant().GetName(), b.GetGrant().GetName()))
	})
	return all
}

// renewalOf returns the number of a waiting request to renew a grant, or 0.
func (s *Reader) renewalOf(g *controlpb.Grant) uint64 {
	for _, r := range s.waitingOf(g.GetGroup()) {
		if r.GetAsk().GetRenews() == g.GetName() {
			return r.GetNumber()
		}
	}
	return 0
}

// Reminders lists the viewer's ending grants, waiting requests for access and due reviews. It calls visited so that it can be paused.
func (s *Reader) Reminders(v *Viewer, visited func(entries int)) *controlpb.RemindersResponse {
	answer := &controlpb.RemindersResponse{}
	for _, e := range s.GrantEnds(v.Now, visited) {
		g := e.GetGrant()
		seesAgreedGrant := !e.GetUnasked() && v.sees(g.GetGroup(), g.GetShare())
		if v.SeesShare(g.GetShare()) || seesAgreedGrant {
			if answer.TotalEnds++; len(answer.GetEnds()) < MaxEnds {
				e.Renewal = s.renewalOf(g)
				answer.Ends = append(answer.Ends, e)
			}
		}
		visited(1)
	}
	for _, group := range slices.Sorted(maps.Keys(s.config.grantsOf)) {
		ended := s.EndedGrantsOf(group, v.Now, MaxEnds)
		for _, g := range ended {
			if v.sees(group, g.GetShare()) && len(answer.GetEnded()) < MaxEnds {
				answer.Ended = append(answer.Ended, &controlpb.GrantEnd{Grant: g, Renewal: s.renewalOf(g)})
			}
		}
		visited(1 + len(ended))
	}
	for _, r := range base.Each(&s.sharing.requests, 0) {
		if r.GetState() == RequestAsked && v.sees(r.GetAsk().GetGroup(), r.GetAsk().GetShare()) {
			answer.WaitingRequests++
		}
		visited(1)
	}
	now := s.clock.At(v.Now)
	for share, due := range base.Each(&s.sharing.reviewDue, "") {
		if visited(1); due <= now+firstNoticeDays*oneDay && v.SeesShare(share) {
			if s.isGranted(share, now) {
				answer.Reviews = append(answer.Reviews, &controlpb.DueReview{Share: share, Due: due})
			}
			visited(len(s.config.grantsOf) / 10)
		}
	}
	slices.SortStableFunc(answer.GetReviews(), func(a, b *controlpb.DueReview) int { return cmp.Compare(a.GetDue(), b.GetDue()) })
	return answer
}

// isGranted reports whether any group has a valid grant in a share.
func (s *Reader) isGranted(share string, now int64) bool {
	for _, of := range s.config.grantsOf {
		if of.findAny(share, "", now) != nil {
			return true
		}
	}
	return false
}

// Notice tells a share's owner and a grant's group that the grant will end soon.
type Notice struct {
	*controlpb.GrantEnd
	Owner, OwnerContact, GroupContact string
}

// Notices returns the notices that are due at the leader's time and not yet delivered to --notice-webhook, soonest end first. If a grant
// has missed several notices, only the latest is due. Notices reports its progress to visited, which may pause it.
func (s *Reader) Notices(now int64, visited func(entries int)) (due []Notice) {
	if s.rules() < base.SharingRules { // older log rules can't record that a notice was sent
		return nil
	}
	for _, e := range s.GrantEnds(now, visited) {
		r, _ := s.sharing.records.Get(e.GetGrant().GetName())
		if r.GetNoticedDays() == 0 || e.GetDays() < r.GetNoticedDays() {
			l := s.listingOfShare(e.GetGrant().GetShare())
			e.Renewal = s.renewalOf(e.GetGrant())
			due = append(due, Notice{e, l.GetOwner(), l.GetContact(), r.GetContact()})
		}
		visited(10)
	}
	return due
}

// AuditNotice is the kind of the audit event for a notice that was delivered to the URL in --notice-webhook.
const AuditNotice = "notice"

func (s *State) noteNotice(n *controlpb.NoticeSent) base.Status {
	g, ok := s.config.grants.Get(n.GetGrant())
	if !ok || g.pb.GetUntil() != n.GetUntil() || n.GetDays() <= 0 {
		return base.Refuse(kafka.ResourceNotFound, "grant %.80q has changed since the notice", n.GetGrant())
	}
	s.changeRecord(g, func(r *controlpb.GrantRecord) {
		r.NoticedDays = min(cmp.Or(r.GetNoticedDays(), n.GetDays()), n.GetDays())
	})
	s.Record(&controlpb.AuditEvent{
		Kind: AuditNotice, Group: g.pb.GetGroup(), Share: g.pb.GetShare(), Grant: g.name(),
		Detail: fmt.Sprintf("the webhook has the %d-day notice that grant %s ends at %s", n.GetDays(), g.name(), base.FormatTime(n.GetUntil())),
	})
	return base.Status{}
}
