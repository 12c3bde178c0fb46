package access

import (
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Stages that a request for access goes through after its approval.
const (
	StageBucketReady = "bucket ready"
	StageReading     = "reading"
	StageWriting     = "writing"
	StageEnded       = "ended"
)

// MissingRole is the hint on an approved request for access, until somebody has created, tested or used the group's bucket role.
const MissingRole = "the role at the bucket is not confirmed: the owner creates it with isthmus share role, and the group checks it with isthmus doctor --report"

// ListRequests lists the requests for access that the viewer may see, newest first. It calls visited so that it can be paused.
func (s *Reader) ListRequests(v *Viewer, q *controlpb.ListRequestsRequest, visited func(entries int)) *controlpb.ListRequestsResponse {
	var found []*controlpb.GrantRequest
	for number, r := range base.Each(&s.sharing.requests, q.GetNumber()) {
		otherNumber := q.GetNumber() != 0 && number != q.GetNumber()
		tooNew := q.GetBefore() != 0 && number >= q.GetBefore()
		if otherNumber || tooNew {
			break
		}
		a := r.GetAsk()
		stateMatches := !q.GetWaiting() || r.GetState() == RequestAsked
		if v.seesRequest(r) && queryFieldMatches(q.GetGroup(), a.GetGroup()) && queryFieldMatches(q.GetShare(), a.GetShare()) && stateMatches {
			found = append(found, r)
		}
		visited(1)
	}
	size := pageSize(q.GetLimit())
	answer := &controlpb.ListRequestsResponse{More: len(found) > size}
	if len(found) == 0 {
		return answer
	}
	slices.Reverse(found)
	sizes, bindings := s.topicsByShare(visited), s.bindingsByGroup(visited)
	for _, r := range found[:min(size, len(found))] {
		a := r.GetAsk()
		ownsShare := v.Decides(a.GetShare()) && !r.GetShareDeleted()
		p := &controlpb.RequestProgress{Request: r, Stage: r.GetState(), MayDecide: v.Admin || ownsShare}
		if !r.GetShareDeleted() && (asksToRead(a) || s.seesListing(v, a.GetShare())) {
			p.ShareTopics = sizes[a.GetShare()]
		}
		past := r.GetGroupDeleted() || r.GetShareDeleted() // a new group or share may have reused the name in the request
		switch {
		case past && r.GetState() == RequestApproved:
			p.Stage, p.Ends = StageEnded, r.GetUntil()
		case r.GetState() == RequestAsked:
			p.Ends = s.grantFor(r, 0, s.clock.At(v.Now)).GetUntil()
		case r.GetState() == RequestApproved:
			p.Stage, p.Missing = s.stageOf(v, r, bindings[a.GetGroup()])
			p.Ends = r.GetUntil()
			if g, ok := s.config.grants.Get(r.GetGrant()); ok && sameUse(g.pb, askedGrant(a)) && g.pb.GetUntil() != 0 {
				p.Ends = min(p.GetEnds(), g.pb.GetUntil())
			}
		}
		if q.GetNumber() != 0 && p.GetMayDecide() && !past {
			s.addRequestDetails(p, bindings[a.GetGroup()])
		}
		answer.Requests = append(answer.Requests, p)
		visited(10)
	}
	return answer
}

// bindingsByGroup returns the bindings for agents, by group. It leaves out the bindings for people.
func (s *Reader) bindingsByGroup(visited func(int)) map[string][]*Binding {
	of := map[string][]*Binding{}
	for _, b := range base.Each(&s.config.bindings, "") {
		if group := b.pb.GetGroup(); group != "" {
			of[group] = append(of[group], b)
		}
		visited(1)
	}
	return of
}

// usersOf returns the bindings whose agents can use a grant. It chooses among the given bindings of the grant's group.
func (s *Reader) usersOf(g *controlpb.Grant, bindings []*Binding) (users []*Binding) {
	roles := usingGrants(g.GetAccess())
	if g.GetAccess() == controlpb.AccessOffsets {
		roles = []string{controlpb.RoleProduce}
	}
	for _, b := range bindings {
		has := func(role string) bool {
			return s.config.hasRole(&principal{group: g.GetGroup(), roles: roles, binding: b}, role)
		}
		if b.Covers(g.GetShare()) && slices.ContainsFunc(roles, has) {
			users = append(users, b)
		}
	}
	return users
}

// stageOf returns the stage that an approved request has reached, and a hint at what is still missing.
func (s *Reader) stageOf(v *Viewer, r *controlpb.GrantRequest, bindings []*Binding) (stage, missing string) {
	a := r.GetAsk()
	g, ok := s.config.grants.Get(r.GetGrant())
	approvalEnded := r.GetUntil() != 0 && r.GetUntil() <= s.clock.At(v.Now)
	if !ok || !g.lives(s.clock.At(v.Now)) || !sameScope(g.pb, askedGrant(a)) || approvalEnded {
		return StageEnded, ""
	}
	used, proof := s.lastUse(g.name()), s.proofOf(a.GetGroup(), a.GetShare(), a.GetAccess())
	if v.InUse[g.name()] {
		used = s.clock.At(v.Now)
	}
	checkedSinceApproval := proof != nil && proof.GetAt() >= r.GetDecidedAt()
	switch {
	case a.GetAccess() != controlpb.AccessTable && !s.config.open() && len(s.usersOf(g.pb, bindings)) == 0:
		return RequestApproved, fmt.Sprintf("no binding lets agents of group %s %s in share %s: an admin adds that with isthmus binding create or alter", a.GetGroup(), a.GetAccess(), a.GetShare())
	case proof != nil && !proof.GetOk() && proof.GetAt() >= used:
		return RequestApproved, withReason("doctor failed", proof.GetDetail())
	case used >= r.GetDecidedAt() && a.GetAccess() == controlpb.RoleProduce:
		return StageWriting, ""
	case used >= r.GetDecidedAt():
		return StageReading, ""
	case a.GetAccess() == controlpb.AccessTable && !r.GetBucketReady() && !checkedSinceApproval:
		// The IAM policy for reading tables lists each grant's topics and end time. So a table read, or an access test by isthmus doctor,
		// from before this grant's approval doesn't show that the policy includes this grant.
	case used != 0 || proof != nil || r.GetBucketReady():
		return StageBucketReady, ""
	}
	return RequestApproved, MissingRole
}

// addRequestDetails adds the facts that an owner needs to decide on a request: the bucket, the group's bindings, and other writers.
func (s *Reader) addRequestDetails(p *controlpb.RequestProgress, bindings []*Binding) {
	a := p.GetRequest().GetAsk()
	if sh, ok := s.config.shares.Get(a.GetShare()); ok {
		p.Share = s.withRoles(sh.PB, nil)
		p.Share.Roles = slices.DeleteFunc(slices.Clone(sh.PB.GetRoles()), func(r *controlpb.ShareRole) bool { return r.GetGroup() != a.GetGroup() })
	}
	for _, b := range s.usersOf(askedGrant(a), bindings) {
		p.Bindings = append(p.Bindings, &controlpb.Binding{Name: b.pb.GetName(), Group: a.GetGroup(), Roles: b.pb.GetRoles(), Match: b.pb.GetMatch()})
	}
	p.OtherWriters = slices.DeleteFunc(slices.Sorted(maps.Keys(s.config.index.writersOf[a.GetShare()])), func(group string) bool { return group == a.GetGroup() })
	p.CreatesTopic = p.GetStage() == RequestAsked && s.createsTopic(a)
}
