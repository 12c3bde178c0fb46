package access

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

const (
	// reviewPageLines limits a page of reviews: once it has this many lines (shares, grants and mirrors), no further review is added.
	reviewPageLines = 5000
	// maxLineIdentities limits how many identities a review lists per grant, and how many reading groups per mirror. A grant can have many
	// identities, because each agent that joins with a token has its own.
	maxLineIdentities = 20
)

// Reviews returns reviews of the shares that the viewer sees. It reports its progress to visited, which may pause it.
func (s *Reader) Reviews(v *Viewer, q *controlpb.ReviewsRequest, visited func(entries int)) *controlpb.ReviewsResponse {
	wanted := func(share string) bool { return v.SeesShare(share) && queryFieldMatches(q.GetShare(), share) }
	answer := &controlpb.ReviewsResponse{}
	switch {
	case q.GetNumber() != 0:
		if r, ok := s.sharing.reviews.Get(q.GetNumber()); ok && wanted(r.GetShare()) && v.seesReview(r) {
			answer.Reviews = append(answer.Reviews, r)
		}
		return answer
	case q.GetFinished():
		return s.finishedReviews(q.GetAfter(), func(r *controlpb.Review) bool { return wanted(r.GetShare()) && v.seesReview(r) }, visited)
	}
	x, lines := s.newReviewer(v, wanted, visited), 0
	for share := range base.Each(&s.config.shares, q.GetAfter()) {
		if visited(1); share == q.GetAfter() || !wanted(share) {
			continue
		}
		if lines >= reviewPageLines {
			answer.Next = answer.GetReviews()[len(answer.GetReviews())-1].GetShare()
			break
		}
		answer.Reviews = append(answer.Reviews, x.review(share))
		lines += 1 + len(x.grants[share]) + extraLines(answer.GetReviews()[len(answer.GetReviews())-1])
	}
	return answer
}

// finishedReviews lists summaries of finished reviews, newest first. A summary has no details about grants.
func (s *Reader) finishedReviews(after string, wanted func(*controlpb.Review) bool, visited func(int)) *controlpb.ReviewsResponse {
	answer := &controlpb.ReviewsResponse{}
	before, err := strconv.ParseUint(after, 10, 64)
	for number, r := range base.Each(&s.sharing.reviews, 0) {
		inRange := err != nil || number < before // the first page is requested without a review number, so parsing fails
		if visited(1); wanted(r) && inRange {
			answer.Reviews = append(answer.Reviews, &controlpb.Review{
				Number: number, Share: r.GetShare(), Listing: r.GetListing(), Bucket: r.GetBucket(), Topics: r.GetTopics(),
				At: r.GetAt(), By: r.GetBy(), Previous: r.GetPrevious(), Due: r.GetDue(), ShareDeleted: r.GetShareDeleted(),
			})
		}
	}
	if slices.Reverse(answer.GetReviews()); len(answer.GetReviews()) > maxPage {
		answer.Reviews = answer.GetReviews()[:maxPage]
		answer.Next = strconv.FormatUint(answer.GetReviews()[maxPage-1].GetNumber(), 10)
	}
	return answer
}

// reviewer builds the reviews of shares. It scans the state once, however many shares it reviews.
type reviewer struct {
	s        *Reader
	v        *Viewer
	visited  func(int)
	grants   map[string][]*grant // by share
	bindings map[string][]*Binding
	topics   map[string]int32
	mirrors  map[string][]*mirrorpb.Status // by the share that their records come from
	readers  func(*mirrorpb.Status)
}

func (s *Reader) newReviewer(v *Viewer, wanted func(share string) bool, visited func(int)) *reviewer {
	x := &reviewer{s: s, v: v, visited: visited, grants: map[string][]*grant{}, bindings: s.bindingsByGroup(visited), topics: s.topicsByShare(visited)}
	x.mirrors, x.readers = s.rest.MirrorsFrom(wanted, visited), s.Readers(maxLineIdentities, visited)
	for _, g := range base.Each(&s.config.grants, "") {
		if share := g.pb.GetShare(); wanted(share) {
			x.grants[share] = append(x.grants[share], g)
		}
		visited(1)
	}
	return x
}

// review returns a share's current, unfinished review.
func (x *reviewer) review(share string) *controlpb.Review {
	s := x.s
	sh, _ := s.config.shares.Get(share)
	r := &controlpb.Review{
		Share: share, Listing: s.listingOfShare(share), Bucket: sh.PB.GetBucket(), Topics: x.topics[share], At: s.clock.At(x.v.Now),
		Unenforced: s.config.needsNoGrant(share), Mirrors: x.mirrors[share], OpenRoles: s.openRoles(sh.PB),
		Encryption: s.encryptionForReview(share),
	}
	for _, m := range r.GetMirrors() {
		x.readers(m)
	}
	r.Due, _ = s.sharing.reviewDue.Get(share)
	previous, grants := s.lastReviewOf(share), x.grants[share]
	slices.SortStableFunc(grants, func(a, b *grant) int { return cmp.Compare(a.pb.GetGroup(), b.pb.GetGroup()) })
	for _, g := range grants {
		r.Lines = append(r.Lines, x.line(g, sh.PB, r.GetAt()))
		x.visited(10 + len(x.bindings[g.pb.GetGroup()]))
	}
	if previous != nil && !previous.GetShareDeleted() {
		r.Previous, r.Changes = previous.GetAt(), reviewChanges(previous.GetLines(), r.GetLines())
	}
	return r
}

// lastReviewOf returns the last finished review of a share, or nil.
func (s *Reader) lastReviewOf(share string) (last *controlpb.Review) {
	if numbers := s.sharing.reviewsOf[share]; len(numbers) > 0 {
		last, _ = s.sharing.reviews.Get(numbers[len(numbers)-1])
	}
	return last
}

func (x *reviewer) line(g *grant, sh *controlpb.Share, now int64) *controlpb.ReviewLine {
	s, group := x.s, g.pb.GetGroup()
	line := &controlpb.ReviewLine{Grant: g.pb, Ended: !g.lives(now), Proof: s.proofOf(group, sh.GetName(), g.pb.GetAccess())}
	line.Guest = s.Guest(group).GetAddress()
	line.Record, _ = s.sharing.records.Get(g.name())
	if x.v.InUse[g.name()] {
		line.Record = cmp.Or(proto.CloneOf(line.GetRecord()), &controlpb.GrantRecord{})
		line.Record.LastUsed = now
	}
	for _, r := range sh.GetRoles() {
		if r.GetGroup() == group && r.GetRole() == g.pb.GetAccess() {
			line.BucketRole = r.GetRoleArn()
		}
	}
	if g.pb.GetAccess() == controlpb.AccessTable {
		line.Identities = []string{"the group's logins at the catalog, and whoever may use its role"}
		return line
	}
	if s.config.open() {
		line.Identities = append(line.Identities, "anybody on the control node's machine")
	}
	users := s.usersOf(g.pb, x.bindings[group])
	for _, b := range users[:min(len(users), maxLineIdentities)] {
		m := b.pb.GetMatch()
		name := m.GetArn() + m.GetSubject() + m.GetUri()
		if m.GetIssuer() != "" {
			name += " of " + m.GetIssuer()
		}
		line.Identities = append(line.Identities, name)
	}
	if len(users) > maxLineIdentities {
		line.Identities = append(line.Identities, fmt.Sprintf("and %d more", len(users)-maxLineIdentities))
	}
	return line
}

// reviewChanges lists how grants have changed between two reviews. Its texts are part of the replicated state and must not change.
func reviewChanges(before, now []*controlpb.ReviewLine) (changes []*controlpb.ReviewChange) {
	add := func(g *controlpb.Grant, kind, detail string) {
		changes = append(changes, &controlpb.ReviewChange{Grant: g.GetName(), Group: g.GetGroup(), Kind: kind, Detail: detail})
	}
	key := func(l *controlpb.ReviewLine) string {
		return base.UseKey(l.GetGrant().GetGroup(), l.GetGrant().GetName())
	}
	was := make(map[string]*controlpb.ReviewLine, len(before))
	for _, l := range before {
		was[key(l)] = l
	}
	for _, l := range now {
		g, old := l.GetGrant(), was[key(l)]
		delete(was, key(l))
		switch {
		case old == nil:
			add(g, "new", describeAccess(g))
		case l.GetEnded() && !old.GetEnded():
			add(g, "ended", "at "+base.FormatTime(g.GetUntil()))
		default:
			if differences := lineDifferences(old, l); len(differences) > 0 {
				add(g, "changed", strings.Join(differences, "; "))
			}
		}
	}
	for _, l := range before {
		if was[key(l)] != nil && !l.GetEnded() {
			add(l.GetGrant(), "removed", describeAccess(l.GetGrant()))
		}
	}
	return changes
}

// describeAccess is DescribeGrant without the grant's name.
func describeAccess(g *controlpb.Grant) string {
	return strings.TrimPrefix(DescribeGrant(g), g.GetName()+": ")
}

func lineDifferences(old, l *controlpb.ReviewLine) (all []string) {
	end := func(g *controlpb.Grant) string {
		if g.GetUntil() == 0 {
			return "none"
		}
		return base.FormatTime(g.GetUntil())
	}
	if a, b := old.GetGrant(), l.GetGrant(); !sameButEnd(a, b) {
		all = append(all, describeAccess(b)+", before: "+describeAccess(a))
	} else if a.GetUntil() != b.GetUntil() {
		all = append(all, "end "+end(b)+", before: "+end(a))
	}
	if old.GetBucketRole() != l.GetBucketRole() {
		all = append(all, "bucket role "+cmp.Or(l.GetBucketRole(), "none")+", before: "+cmp.Or(old.GetBucketRole(), "none"))
	}
	for _, id := range l.GetIdentities() {
		if !slices.Contains(old.GetIdentities(), id) {
			all = append(all, "new identity "+id)
		}
	}
	for _, id := range old.GetIdentities() {
		if !slices.Contains(l.GetIdentities(), id) {
			all = append(all, "no longer "+id)
		}
	}
	return all
}
