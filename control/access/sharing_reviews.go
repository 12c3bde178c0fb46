package access

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// The decisions that a share's owner can make about a grant in a review.
const (
	ReviewKeep    = "keep"
	ReviewShorten = "shorten"
	ReviewEnd     = "end"
)

const (
	// MaxDecisions is the maximum number of review decisions in one command.
	MaxDecisions = 1000
	// A share keeps its last maxKeptReviews reviews, or fewer if their lines (grants and mirrors) exceed maxKeptLines. The newest stays.
	maxKeptReviews = 8
	maxKeptLines   = 20_000
)

// decideReview applies all of a command's review decisions, or none. If the command finishes the review, it returns the review's number.
func (s *State) decideReview(c *controlpb.Decide, by string) (uint64, base.Status) {
	if why := s.checkDecisions(c); why.Code != 0 {
		return 0, why
	}
	for _, d := range c.GetDecisions() {
		s.applyDecision(d, by)
	}
	if !c.GetFinish() {
		return 0, base.Status{}
	}
	return s.finishReview(c.GetShare(), by), base.Status{}
}

func (s *State) checkDecisions(c *controlpb.Decide) base.Status {
	share, now := c.GetShare(), s.clock.Now()
	if !s.HasShare(share) {
		return noShareToSee(share)
	}
	if n := len(c.GetDecisions()); n > MaxDecisions {
		return base.Refuse(kafka.InvalidRequest, "%d decisions at once, at most %d", n, MaxDecisions)
	}
	decided := map[string]bool{}
	for _, d := range c.GetDecisions() {
		g, ok := s.config.grants.Get(d.GetGrant())
		switch {
		case !ok || g.pb.GetShare() != share:
			return base.Refuse(kafka.ResourceNotFound, "share %q has no grant %.80q: isthmus access review lists them", share, d.GetGrant())
		case decided[g.name()]:
			return base.Refuse(kafka.InvalidRequest, "there are two decisions on grant %q", g.name())
		}
		if why := checkDecision(d, g, now); why.Code != 0 {
			return why
		}
		decided[g.name()] = true
	}
	if !c.GetFinish() {
		return base.Status{}
	}
	var open mentions
	s.config.grants.Scan(func(name string, g *grant) bool {
		if g.pb.GetShare() == share && g.lives(now) && !decided[name] {
			if r, _ := s.sharing.records.Get(name); r.GetDecision() == nil {
				open.add("grant", name)
			}
		}
		return true
	})
	if open.n > 0 {
		return base.Refuse(kafka.PolicyViolation, "the review can't be finished without a decision on %s: keep, shorten or end each", &open)
	}
	return base.Status{}
}

func checkDecision(d *controlpb.ReviewDecision, g *grant, now int64) base.Status {
	switch action := d.GetAction(); {
	case action != ReviewKeep && action != ReviewShorten && action != ReviewEnd:
		return base.Refuse(kafka.InvalidRequest, "grant %q: %.32q is neither keep nor shorten nor end", g.name(), action)
	case !g.lives(now):
		return base.Refuse(kafka.PolicyViolation, "grant %q ended at %s and needs no decision", g.name(), base.FormatTime(g.pb.GetUntil()))
	case action != ReviewShorten && d.GetUntil() != 0:
		return base.Refuse(kafka.InvalidRequest, "grant %q: only shorten takes a time", g.name())
	case action == ReviewShorten && d.GetUntil() <= now:
		return base.Refuse(kafka.InvalidRequest, "grant %q: shorten needs a time in the future; end takes effect at once", g.name())
	case action == ReviewShorten && d.GetUntil() >= endOf(g.pb):
		return base.Refuse(kafka.InvalidRequest, "grant %q ends at %s: shorten needs an earlier time, and isthmus grant alter --until extends it", g.name(), base.FormatTime(g.pb.GetUntil()))
	}
	return checkTexts(limitedText{"note", d.GetNote(), maxLongText})
}

// applyDecision applies a checked review decision. A grant that the decision ends is kept as expired, so its group can ask to renew it.
func (s *State) applyDecision(in *controlpb.ReviewDecision, by string) {
	g, _ := s.config.grants.Get(in.GetGrant())
	d := &controlpb.ReviewDecision{
		Grant: g.name(), Action: in.GetAction(), Until: in.GetUntil(), Note: strings.TrimSpace(in.GetNote()), By: by, At: s.clock.StateTime,
	}
	if d.GetAction() != ReviewKeep {
		have := g
		g = have.with(proto.CloneOf(have.pb))
		s.config.dropOffer(g.name()) // or the group could accept the offer, and regain the access that the review takes away
		if g.pb.Until = d.GetUntil(); d.GetAction() == ReviewEnd {
			g.pb.Until = max(s.clock.Now(), 1) // end the grant now; an end time of 0 would mean that it never ends
		}
		s.schedule.Delete(grantTimer(have))
		s.config.setGrant(g)
		s.grantPut(have, g)
		if d.GetAction() == ReviewEnd {
			s.ExpireGrant(grantTimer(g))
		} else {
			s.accessChanged()
		}
	}
	s.changeRecord(g, func(r *controlpb.GrantRecord) { r.Decision = d })
	s.recordSharing(&controlpb.AuditEvent{
		Identity: by, Group: g.pb.GetGroup(), Share: g.pb.GetShare(), Grant: g.name(),
		// The text omits the reviewer's note, because the grant's group sees this audit event.
		Detail: fmt.Sprintf("review: %s grant %s", d.GetAction(), DescribeGrant(g.pb)),
	})
}

// finishReview stores a share's review in its current state, and schedules the next review.
func (s *State) finishReview(share, by string) uint64 {
	t := &s.sharing
	review := s.newReviewer(&Viewer{}, func(name string) bool { return name == share }, func(int) {}).review(share)
	t.lastReview++
	review.Number, review.By, review.Due = t.lastReview, by, quarterAfter(s.clock.Now())
	t.addReview(review)
	t.trimReviews(share)
	t.reviewDue.Set(share, review.GetDue())
	counts := map[string]int{}
	for _, line := range review.GetLines() {
		if d := line.GetRecord().GetDecision(); d != nil {
			counts[d.GetAction()]++
			g, _ := s.config.grants.Get(line.GetGrant().GetName())
			s.changeRecord(g, func(r *controlpb.GrantRecord) { r.Decision = nil })
		}
	}
	s.recordSharing(&controlpb.AuditEvent{Identity: by, Share: share, Detail: fmt.Sprintf(
		"finish review %d of share %s: %d grants kept, %d shortened, %d ended", review.GetNumber(), share, counts[ReviewKeep], counts[ReviewShorten], counts[ReviewEnd],
	)})
	return review.GetNumber()
}

func (t *sharingTable) addReview(r *controlpb.Review) {
	t.reviews.Set(r.GetNumber(), r)
	t.reviewsOf[r.GetShare()] = append(t.reviewsOf[r.GetShare()], r.GetNumber())
}

func (t *sharingTable) trimReviews(share string) {
	lines := 0
	for _, number := range t.reviewsOf[share] {
		r, _ := t.reviews.Get(number)
		lines += len(r.GetLines()) + extraLines(r)
	}
	for n := len(t.reviewsOf[share]); n > 1 && (n > maxKeptReviews || lines > maxKeptLines); n-- {
		oldest, _ := t.reviews.Delete(t.reviewsOf[share][0])
		lines -= len(oldest.GetLines()) + extraLines(oldest)
		base.RemoveID(t.reviewsOf, share, oldest.GetNumber())
	}
}
