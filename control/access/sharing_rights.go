package access

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Viewer is a caller that reads the listings, requests, reminders or reviews.
type Viewer struct {
	Rights
	Caller Caller
	Agents string // the caller's group if the caller is an agent; empty for a person
	// Now is the leader's time. State time can be older, because it only advances with commands.
	Now int64
	// InUse names the grants whose latest read or write the leader has counted, but not yet written to the audit.
	InUse map[string]bool
}

// sees reports whether the viewer may see the grants and requests that concern both the given group and share.
func (v *Viewer) sees(group, share string) bool {
	agentOfGroup := v.Agents != "" && v.Agents == group
	return v.SeesUse(group, share) || agentOfGroup
}

// seesRequest reports whether the viewer may see a request. Reusing a deleted group's or share's name doesn't reveal its old requests.
func (v *Viewer) seesRequest(r *controlpb.GrantRequest) bool {
	seesGroup := !r.GetGroupDeleted() && v.SeesGroup(r.GetAsk().GetGroup())
	seesShare := !r.GetShareDeleted() && v.SeesShare(r.GetAsk().GetShare())
	return v.SeesAll() || seesGroup || seesShare
}

// seesReview reports whether the viewer may see a finished review. Reusing a deleted share's name doesn't reveal its old reviews.
func (v *Viewer) seesReview(r *controlpb.Review) bool {
	seesShare := !r.GetShareDeleted() && v.SeesShare(r.GetShare())
	return v.SeesAll() || seesShare
}

// AllowSharing decides whether a caller may make a change, such as to a listing, a request for access or a review. A refusal with the code
// ClusterAuthorizationFailed names the missing right. Anything hidden from the caller is refused as if it didn't exist. For a change to a
// topic's listing, AllowSharing also writes the topic's share into the change.
func (s *Reader) AllowSharing(v *Viewer, c *controlpb.ChangeSharingRequest) Decision {
	if s.rules() < base.SharingRules {
		return denyWith(sharingNeedsUpgrade())
	}
	switch change := c.GetChange().(type) {
	case *controlpb.ChangeSharingRequest_SetListing:
		return s.allowListing(v, change.SetListing)
	case *controlpb.ChangeSharingRequest_Ask:
		return s.allowAsk(v, change.Ask)
	case *controlpb.ChangeSharingRequest_Approve:
		return s.allowApproval(v, change.Approve)
	case *controlpb.ChangeSharingRequest_Refuse:
		return s.allowOnRequest(v, change.Refuse.GetNumber(), false)
	case *controlpb.ChangeSharingRequest_Withdraw:
		return s.allowOnRequest(v, change.Withdraw.GetNumber(), true)
	case *controlpb.ChangeSharingRequest_Proof:
		if v.Agents != "" && v.Agents == change.Proof.GetGroup() {
			return allow()
		}
		return needsMember(v, change.Proof.GetGroup())
	case *controlpb.ChangeSharingRequest_Decide:
		return needsOwner(v, change.Decide.GetShare())
	case *controlpb.ChangeSharingRequest_Accept:
		return s.allowAcceptance(v, change.Accept)
	}
	return deny(kafka.InvalidRequest, "this control plane does not know this kind of change")
}

func denyWith(why base.Status) Decision { return deny(why.Code, why.Reason) }

func needsOwner(v *Viewer, share string) Decision {
	if v.Decides(share) {
		return allow()
	}
	return deny(kafka.ClusterAuthorizationFailed, fmt.Sprintf("admin, or own %.80s", share))
}

func needsMember(v *Viewer, group string) Decision {
	if v.ActsFor(group) {
		return allow()
	}
	return deny(kafka.ClusterAuthorizationFailed, fmt.Sprintf("admin, or member %.80s", group))
}

func (s *Reader) allowListing(v *Viewer, c *controlpb.SetListing) Decision {
	if c.GetTopic() == "" {
		return needsOwner(v, c.GetShare())
	}
	t := s.rest.Topic(c.GetTopic())
	if t == nil || !s.seesTopic(v, t) {
		return denyWith(noTopicToSee(c.GetTopic()))
	}
	c.Share = t.Share // log the checked share: by the time the change is applied, the topic's name may be reused in another share
	return needsOwner(v, t.Share)
}

func noTopicToSee(name string) base.Status {
	return base.Refuse(kafka.UnknownTopicOrPartition, "there is no topic %.80q that you may see: isthmus find lists them", name)
}

func (s *Reader) allowAsk(v *Viewer, a *controlpb.Ask) Decision {
	if name := a.GetRenews(); name != "" {
		g, ok := s.config.grants.Get(name)
		if !ok || !v.sees(g.pb.GetGroup(), g.pb.GetShare()) {
			return denyWith(noGrantToRenew(name))
		}
		return needsMember(v, g.pb.GetGroup())
	}
	if d := needsMember(v, a.GetGroup()); !d.Allowed || !asksToRead(a) {
		return d // a group that wants to write may propose a share and a topic that don't exist yet
	}
	if a.GetTopic() != "" && !a.GetPrefix() {
		if t := s.rest.Topic(a.GetTopic()); t == nil || t.Share != a.GetShare() || !s.seesTopic(v, t) {
			return deny(kafka.UnknownTopicOrPartition, fmt.Sprintf("share %.80q has no topic %.80q that you may see: isthmus find lists them", a.GetShare(), a.GetTopic()))
		}
		return allow()
	}
	if !s.seesListing(v, a.GetShare()) {
		return denyWith(noShareToSee(a.GetShare()))
	}
	return allow()
}

func noShareToSee(name string) base.Status {
	return base.Refuse(kafka.ResourceNotFound, "there is no share %.80q that you may see: isthmus find lists them", name)
}

func noGrantToRenew(name string) base.Status {
	return base.Refuse(kafka.ResourceNotFound, "there is no grant %.80q that you may see, or it waits to be accepted: isthmus grant list shows them, and isthmus request create asks for a new one", name)
}

// allowOnRequest decides whether the viewer may close a request: as a member of its group if byGroup is set, or else as the share's owner.
func (s *Reader) allowOnRequest(v *Viewer, number uint64, byGroup bool) Decision {
	r, ok := s.sharing.requests.Get(number)
	a := r.GetAsk()
	switch {
	case !ok || !v.seesRequest(r):
		return denyWith(noRequest(number))
	case byGroup:
		return needsMember(v, a.GetGroup())
	}
	return needsOwner(v, a.GetShare())
}

// allowApproval decides whether the viewer may approve a request. An owner's usual limits on grants and topics apply.
func (s *Reader) allowApproval(v *Viewer, c *controlpb.Approve) Decision {
	d := s.allowOnRequest(v, c.GetNumber(), false)
	r, _ := s.sharing.requests.Get(c.GetNumber())
	if d.Allowed && r.GetState() == RequestAsked && c.GetMirror() != "" {
		var why base.Status
		// An approval may grant a mirror instead of the requested topic, but older control nodes would ignore that choice. forMirror
		// refuses unless the mirror exists. No mirror can exist until all nodes are upgraded, so older nodes never get such an approval.
		if r, why = s.forMirror(r, c); why.Code != 0 {
			return denyWith(why)
		}
		d = needsOwner(v, c.GetMirrorShare())
	}
	if !d.Allowed || v.Admin || r.GetState() != RequestAsked {
		return d
	}
	if reason := s.checkOwnersGrant(v.Rights, s.grantFor(r, c.GetUntil(), s.clock.At(v.Now))); reason != "" {
		return deny(kafka.PolicyViolation, reason)
	}
	if a := r.GetAsk(); s.createsTopic(a) {
		if code, reason := new(OwnerBudget).Take(s, v.Caller, a.GetShare(), 1, int(max(a.GetPartitions(), 1))); code != 0 {
			return deny(code, reason)
		}
	}
	return d
}

// seesListing reports whether a share is in the viewer's listings: it is listed, or one of the viewer's groups has or had a grant in it.
func (s *Reader) seesListing(v *Viewer, share string) bool {
	if !s.HasShare(share) {
		return false
	}
	if v.SeesShare(share) || s.listingOfShare(share).GetListed() {
		return true
	}
	for _, group := range v.Member {
		if s.config.hasGrantIn(group, share) || s.config.needsNoGrant(share) {
			return true
		}
	}
	return false
}

// seesTopic reports whether a topic is in the viewer's listings: it is listed, or one of the viewer's groups has a grant for it.
func (s *Reader) seesTopic(v *Viewer, t *topic.Topic) bool {
	if v.SeesShare(t.Share) || s.isListed(t) {
		return true
	}
	for _, group := range v.Member {
		if s.config.needsNoGrant(t.Share) || s.config.grantsOf[group].findAny(t.Share, t.Name, s.clock.At(v.Now)) != nil {
			return true
		}
	}
	return false
}
