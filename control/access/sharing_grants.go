package access

import (
	"cmp"
	"fmt"
	"iter"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// changeRecord changes a grant's GrantRecord, which has its approval and last use. It also schedules the share's review if none is planned.
func (s *State) changeRecord(g *grant, change func(*controlpb.GrantRecord)) {
	if s.rules() < base.SharingRules {
		return
	}
	record := &controlpb.GrantRecord{}
	if have, ok := s.sharing.records.Get(g.name()); ok {
		record = proto.CloneOf(have)
	}
	change(record)
	s.sharing.records.Set(g.name(), record)
	if _, ok := s.sharing.reviewDue.Get(g.pb.GetShare()); !ok && !isForAllShares(g.pb) {
		s.sharing.reviewDue.Set(g.pb.GetShare(), quarterAfter(s.clock.Now()))
	}
}

func quarterAfter(at int64) int64 { return time.UnixMilli(at).UTC().AddDate(0, 3, 0).UnixMilli() }

// grantPut updates the index of end times and the GrantRecord after a grant was stored. have is the grant that it replaces, or nil.
func (s *State) grantPut(have, g *grant) {
	s.file.noteEnd(g.name(), g.pb.GetUntil())
	if have != nil {
		s.sharing.ends.Delete(endKey(have))
		s.sharing.ended.Delete(endKey(have))
	}
	if g.pb.GetUntil() != 0 {
		s.sharing.ends.Set(endKey(g), g)
	}
	switch {
	case have == nil || proto.Equal(have.pb, g.pb):
		return
	case !sameScope(have.pb, g.pb):
		s.keepOffsetsAfter(have)
	}
	if !sameUse(have.pb, g.pb) {
		s.forgetGrant(have) // the new grant is unrelated to the old one, and only reuses its name
		return
	}
	s.changeRecord(g, func(r *controlpb.GrantRecord) {
		if r.Decision = nil; have.pb.GetUntil() != g.pb.GetUntil() {
			r.NoticedDays = 0
		}
	})
}

// putGrantBy stores a grant that an operator or a share's owner has given.
func (s *State) putGrantBy(c *controlpb.ChangeWallsCommand, in *controlpb.Grant) base.Status {
	if s.rules() >= base.ConsentRules && len(c.GetOwn()) > 0 && !hasName(c.GetMember(), in.GetGroup()) && s.Guest(in.GetGroup()) == nil { // its owners act for a guest
		return s.putOwnersGrant(in, c.GetIdentity())
	}
	have, _ := s.config.grants.Get(in.GetName())
	why := s.putGrant(in)
	if why.Code == 0 {
		s.noteApprovalOf(have, in, c.GetIdentity())
		s.giveGrantsRole(have, in, c.GetIdentity())
	}
	return why
}

// noteApprovalOf records a grant's author as its approver, unless the grant is unchanged or only shortened. have is the old grant, or nil.
func (s *State) noteApprovalOf(have *grant, in *controlpb.Grant, by string) {
	if have == nil || !sameButEnd(have.pb, in) || endOf(in) > endOf(have.pb) {
		s.noteApproval(in.GetName(), by, "", "")
	}
}

func sameButEnd(a, b *controlpb.Grant) bool {
	return sameScope(a, b) && a.GetCreate() == b.GetCreate() && a.GetConsumerGroup() == b.GetConsumerGroup()
}

// noteApproval records who has approved a grant, and its origin, such as "request 41". An empty contact keeps the grant's old contact.
func (s *State) noteApproval(name, by, origin, contact string) {
	g, ok := s.config.grants.Get(name)
	if !ok {
		return
	}
	for _, g := range append(s.config.copiesOf(name), g) {
		s.changeRecord(g, func(r *controlpb.GrantRecord) {
			r.ApprovedBy, r.ApprovedAt, r.Origin, r.Contact = by, s.clock.StateTime, origin, cmp.Or(contact, r.GetContact())
		})
	}
}

// dropGrant removes a grant with its copies, and the data that the state keeps about them.
func (s *State) dropGrant(g *grant) {
	if _, exists := s.config.grants.Get(g.name()); !exists { // a copy that has gone with its original
		return
	}
	s.setCopies(g.name(), nil)
	if g.lives(s.clock.Now()) { // deleting a grant that has already ended takes no access away
		s.file.noteEnd(g.name(), deleted)
	}
	s.grantEnded(g)
	s.config.dropGrant(g)
	s.forgetGrant(g)
}

// forgetGrant deletes a removed grant's GrantRecord. If the group has no other grant in the share, it also deletes the
// group's reports of isthmus doctor for that share.
func (s *State) forgetGrant(g *grant) {
	s.sharing.records.Delete(g.name())
	if of := s.config.grantsOf[g.pb.GetGroup()]; of == nil || of.shares[g.pb.GetShare()] == nil {
		for _, c := range roleCalls {
			s.sharing.proofs.Delete(proofKey(g.pb.GetGroup(), g.pb.GetShare(), c.role))
		}
		s.sharing.proofs.Delete(proofKey(g.pb.GetGroup(), g.pb.GetShare(), controlpb.AccessTable))
	}
}

// Use says that agents of a group have used a topic in a role.
type Use struct {
	Group, Role string
	Topic       topic.ID
}

// grantsUsedBy yields all grants that let a group use a topic in a role. If grants overlap, all count as used, so that none looks unused.
func (s *Reader) grantsUsedBy(group, role, share, name string) iter.Seq[*grant] {
	return func(yield func(*grant) bool) {
		of := s.config.grantsOf[group]
		if of == nil || of.shares[share] == nil || of.shares[share].accesses[role] == nil {
			return
		}
		for list := range of.shares[share].accesses[role].topics.matching(name) {
			for _, g := range list {
				if !yield(g) {
					return
				}
			}
		}
	}
}

// noteUse takes an audit event about reading or writing a topic, and updates the time of last use of each grant that allows this access.
func (s *State) noteUse(e *controlpb.AuditEvent) {
	aboutRecords := e.GetKind() == controlpb.RoleProduce || e.GetKind() == controlpb.RoleFetch || e.GetKind() == controlpb.AccessTable
	if s.rules() < base.SharingRules || e.GetTopic() == "" || !aboutRecords {
		return
	}
	for g := range s.grantsUsedBy(e.GetGroup(), e.GetKind(), e.GetShare(), e.GetTopic()) {
		if s.lastUse(g.name()) != s.clock.StateTime {
			s.changeRecord(g, func(r *controlpb.GrantRecord) { r.LastUsed = s.clock.StateTime })
		}
	}
}

// lastUse returns when a grant was last used to write or read records, or 0.
func (s *Reader) lastUse(grant string) int64 {
	r, _ := s.sharing.records.Get(grant)
	return r.GetLastUsed()
}

// GrantsInUse returns the names of the grants that allow the given reads and writes of topics, which the leader has counted but not yet
// written to the audit. It reports its progress to visited, which may pause it.
func (s *Reader) GrantsInUse(uses []Use, visited func(entries int)) map[string]bool {
	names := map[string]bool{}
	for _, u := range uses {
		if t := s.rest.TopicWithID(u.Topic); t != nil {
			for g := range s.grantsUsedBy(u.Group, u.Role, t.Share, t.Name) {
				names[g.name()] = true
			}
		}
		visited(1)
	}
	return names
}

// AuditProof is the kind of audit event for an access test by isthmus doctor. Agents can report any number of tests, so these events don't
// share a kind with changes of the configuration.
const AuditProof = "proof"

func proofKey(group, share, role string) string { return base.UseKey(group, share) + "/" + role }

// proofOf returns the last report of isthmus doctor about a group's role in a share, or nil.
func (s *Reader) proofOf(group, share, role string) *controlpb.Proof {
	p, _ := s.sharing.proofs.Get(proofKey(group, share, role))
	return p
}

func (s *State) putProof(in *controlpb.Proof, by string) base.Status {
	group, share, role := in.GetGroup(), in.GetShare(), in.GetRole()
	if !isShareRoleName(role, s.rules()) {
		return base.Refuse(kafka.InvalidRequest, "role %.32q is neither produce nor fetch nor jobs nor table", role)
	}
	if s.config.grantsOf[group].find(share, "", role, false, s.clock.Now()) == nil {
		return base.Refuse(kafka.ResourceNotFound, "group %.80q has no grant to %s in share %.80q", group, role, share)
	}
	p := &controlpb.Proof{
		Group: group, Share: share, Role: role, Ok: in.GetOk(), Detail: clipText(strings.TrimSpace(in.GetDetail()), maxLongText), By: by, At: s.clock.StateTime,
	}
	s.sharing.proofs.Set(proofKey(group, share, role), p)
	result := "failed"
	if p.GetOk() {
		result = "passed"
		s.revocations.open(closedKey(share, group, role)) // somebody has opened the role, or created it again
	}
	detail := withReason(fmt.Sprintf("doctor %s for the role %s", result, role), p.GetDetail())
	s.Record(&controlpb.AuditEvent{Kind: AuditProof, Identity: by, Group: group, Share: share, Detail: clipText(detail, maxAuditText)})
	return base.Status{}
}
