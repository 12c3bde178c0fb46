package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// States of a request for access.
const (
	RequestAsked     = "asked"
	RequestApproved  = "approved"
	RequestRefused   = "refused"
	RequestWithdrawn = "withdrawn"
)

// Limits on the requests for access that one group can have.
const (
	maxWaitingRequests = 20
	maxRequestsADay    = 50 // keeps a group from flooding the audit's record of changes
	maxKeptRequests    = 200
)

func noRequest(number uint64) base.Status {
	return base.Refuse(kafka.ResourceNotFound, "there is no request %d that you may see: isthmus request list shows them", number)
}

// askForAccess stores a request and returns its number. A waiting request never changes, so an owner approves exactly what they have read.
// A request for the same access on other terms replaces the waiting request, and gets a new number.
func (s *State) askForAccess(in *controlpb.Ask, by string) (uint64, base.Status) {
	a, why := s.checkAsk(in)
	if why.Code != 0 {
		return 0, why
	}
	waiting := s.waitingOf(a.GetGroup())
	same := slices.IndexFunc(waiting, func(r *controlpb.GrantRequest) bool {
		otherOffsetsGrant := a.GetAccess() == controlpb.AccessOffsets && r.GetAsk().GetRenews() != a.GetRenews()
		return sameScope(askedGrant(r.GetAsk()), askedGrant(a)) && !otherOffsetsGrant
	})
	if same >= 0 && proto.Equal(waiting[same].GetAsk(), a) {
		return waiting[same].GetNumber(), base.Status{}
	}
	if same < 0 && len(waiting) >= maxWaitingRequests {
		return 0, base.Refuse(kafka.PolicyViolation, "group %q has %d requests that wait, which is the most it may have: withdraw one with isthmus request withdraw", a.GetGroup(), len(waiting))
	}
	if all := s.sharing.requestsOf[a.GetGroup()]; len(all) >= maxRequestsADay {
		if r, _ := s.sharing.requests.Get(all[len(all)-maxRequestsADay]); s.clock.StateTime < r.GetAskedAt()+oneDay && !r.GetGroupDeleted() {
			return 0, base.Refuse(kafka.PolicyViolation, "group %q has made %d requests within a day, which is the most it may make: try again after %s", a.GetGroup(), maxRequestsADay, base.FormatTime(r.GetAskedAt()+oneDay))
		}
	}
	s.sharing.lastRequest++
	number := s.sharing.lastRequest
	if same >= 0 {
		s.setDecision(waiting[same], RequestWithdrawn, fmt.Sprintf("request %d replaces it", number), by)
	}
	s.sharing.addRequest(&controlpb.GrantRequest{Number: number, Ask: a, AskedBy: by, AskedAt: s.clock.StateTime, State: RequestAsked})
	s.sharing.trimRequests(a.GetGroup())
	asked := askedGrant(a)
	asked.Name = fmt.Sprintf("request %d", number)
	s.recordSharing(&controlpb.AuditEvent{
		Identity: by, Group: a.GetGroup(), Share: a.GetShare(), Grant: a.GetRenews(), Detail: withReason("make "+DescribeGrant(asked), a.GetReason()),
	})
	return number, base.Status{}
}

// checkAsk validates a request, and returns the form to store. A request for the access of an existing or ended grant becomes a renewal.
func (s *State) checkAsk(in *controlpb.Ask) (*controlpb.Ask, base.Status) {
	a := proto.CloneOf(in)
	a.Reason, a.Contact = strings.TrimSpace(a.GetReason()), strings.TrimSpace(a.GetContact())
	if why := checkTexts(limitedText{"reason", a.GetReason(), maxLongText}, limitedText{"contact", a.GetContact(), maxShortText}); why.Code != 0 {
		return nil, why
	}
	if a.GetUntil() != 0 && a.GetUntil() <= s.clock.Now() {
		return nil, base.Refuse(kafka.InvalidRequest, "the access would end at %s, which is in the past", base.FormatTime(a.GetUntil()))
	}
	have, known := s.config.grants.Get(a.GetRenews())
	switch {
	case known:
	case a.GetRenews() != "":
		return nil, noGrantToRenew(a.GetRenews())
	default:
		if why := s.checkAsked(a); why.Code != 0 {
			return nil, why
		}
		if have = s.grantLike(askedGrant(a)); have == nil {
			return a, base.Status{}
		}
	}
	g := have.pb
	switch {
	case g.GetUntil() == 0:
		return nil, base.Refuse(kafka.PolicyViolation, "group %q has this access already, by grant %q, which has no end", g.GetGroup(), g.GetName())
	case a.GetUntil() != 0 && a.GetUntil() <= g.GetUntil():
		return nil, base.Refuse(kafka.PolicyViolation, "grant %q lasts until %s already: ask for a later end", g.GetName(), base.FormatTime(g.GetUntil()))
	}
	a.Renews, a.Group, a.Share, a.Access, a.Topic, a.Prefix = g.GetName(), g.GetGroup(), g.GetShare(), g.GetAccess(), g.GetTopic(), g.GetPrefix()
	a.Partitions = 0
	return a, base.Status{}
}

// checkAsked checks the access that a group asks for. The answer doesn't depend on which shares and topics exist.
func (s *State) checkAsked(a *controlpb.Ask) base.Status {
	namesTopics := a.GetTopic() != "" || a.GetPrefix()
	switch n := int(a.GetPartitions()); {
	case !base.ValidName(a.GetGroup()):
		return base.InvalidName("group", a.GetGroup())
	case topic.CheckConfig(topic.ShareConfig, a.GetShare()) != nil:
		return base.Refuse(kafka.InvalidRequest, "%.80q can't be the name of a share: isthmus find lists them", a.GetShare())
	case a.GetAccess() == controlpb.AccessTable && s.rules() < base.TableRules:
		return tablesNeedUpgrade()
	case a.GetAccess() != controlpb.RoleFetch && a.GetAccess() != controlpb.RoleProduce && a.GetAccess() != controlpb.AccessTable:
		return base.Refuse(kafka.InvalidRequest, "access %.32q is neither fetch nor produce nor table", a.GetAccess())
	case namesTopics && topic.CheckName(a.GetTopic()) != nil, a.GetTopic() == base.OffsetsTopic:
		return base.Refuse(kafka.InvalidRequest, "%.80q is not a valid topic name", a.GetTopic())
	case n != 0 && !namesTopicToWrite(a):
		return base.Refuse(kafka.InvalidRequest, "partitions are for a request to produce to one topic, which the approval creates")
	case n < 0 || n > s.limits.MaxTopicPartitions:
		return base.Refuse(kafka.InvalidPartitions, "a topic has 1 to %d partitions, not %d", s.limits.MaxTopicPartitions, n)
	}
	return base.Status{}
}

func namesTopicToWrite(a *controlpb.Ask) bool {
	return a.GetAccess() == controlpb.RoleProduce && a.GetTopic() != "" && !a.GetPrefix()
}

func asksToRead(a *controlpb.Ask) bool {
	return a.GetAccess() == controlpb.RoleFetch || a.GetAccess() == controlpb.AccessTable
}

func askedGrant(a *controlpb.Ask) *controlpb.Grant {
	return &controlpb.Grant{Group: a.GetGroup(), Share: a.GetShare(), Access: a.GetAccess(), Topic: a.GetTopic(), Prefix: a.GetPrefix(), Until: a.GetUntil()}
}

// sameScope reports whether two grants give the same group the same access to the same topics.
func sameScope(a, b *controlpb.Grant) bool {
	return a.GetGroup() == b.GetGroup() && a.GetShare() == b.GetShare() && a.GetAccess() == b.GetAccess() && a.GetTopic() == b.GetTopic() &&
		a.GetPrefix() == b.GetPrefix()
}

// grantLike returns the longest-lasting grant with the group, share, access and topics of want, or nil. That grant may have ended.
func (s *Reader) grantLike(want *controlpb.Grant) (found *grant) {
	of := s.config.grantsOf[want.GetGroup()]
	// Grants for offsets also differ by consumer group.
	if of == nil || of.shares[want.GetShare()] == nil || want.GetAccess() == controlpb.AccessOffsets {
		return nil
	}
	of.all.Scan(func(_ string, g *grant) bool {
		if sameScope(g.pb, want) && (found == nil || endOf(g.pb) > endOf(found.pb)) {
			found = g
		}
		return true
	})
	return found
}

// endOf returns when a grant ends, or base.Never if it has no end.
func endOf(g *controlpb.Grant) int64 { return cmp.Or(g.GetUntil(), base.Never) }

func (t *sharingTable) addRequest(r *controlpb.GrantRequest) {
	t.requests.Set(r.GetNumber(), r)
	group := r.GetAsk().GetGroup()
	t.requestsOf[group] = append(t.requestsOf[group], r.GetNumber())
}

// trimRequests deletes a group's oldest decided request if the group has more than maxKeptRequests requests.
func (t *sharingTable) trimRequests(group string) {
	if len(t.requestsOf[group]) <= maxKeptRequests {
		return
	}
	for _, number := range t.requestsOf[group] {
		if r, _ := t.requests.Get(number); r.GetState() != RequestAsked {
			t.requests.Delete(number)
			base.RemoveID(t.requestsOf, group, number)
			return
		}
	}
}

// waitingOf returns the requests of a group that have no decision, oldest first.
func (s *Reader) waitingOf(group string) (waiting []*controlpb.GrantRequest) {
	for _, number := range s.sharing.requestsOf[group] {
		if r, _ := s.sharing.requests.Get(number); r.GetState() == RequestAsked {
			waiting = append(waiting, r)
		}
	}
	return waiting
}

// closeRequest refuses or withdraws a request.
func (s *State) closeRequest(c *controlpb.CloseRequest, state, by string) base.Status {
	r, ok := s.sharing.requests.Get(c.GetNumber())
	answer := strings.TrimSpace(c.GetAnswer())
	switch {
	case !ok:
		return noRequest(c.GetNumber())
	case r.GetState() != RequestAsked:
		return decidedAlready(r)
	case state == RequestRefused && answer == "":
		return base.Refuse(kafka.InvalidRequest, "a refusal needs a reason, which the group sees")
	}
	if why := checkTexts(limitedText{"reason", answer, maxLongText}); why.Code != 0 {
		return why
	}
	s.setDecision(r, state, answer, by)
	return base.Status{}
}

func decidedAlready(r *controlpb.GrantRequest) base.Status {
	return base.Refuse(kafka.PolicyViolation, "%s", withReason(fmt.Sprintf("request %d was %s at %s", r.GetNumber(), r.GetState(), base.FormatTime(r.GetDecidedAt())), r.GetAnswer()))
}

// setDecision stores a copy of a request with the decision added, and records the decision in the audit.
func (s *State) setDecision(r *controlpb.GrantRequest, state, answer, by string) {
	r = proto.CloneOf(r)
	r.State, r.Answer, r.DecidedBy, r.DecidedAt = state, answer, by, s.clock.StateTime
	s.sharing.requests.Set(r.GetNumber(), r)
	text := fmt.Sprintf("request %d is %s", r.GetNumber(), state)
	if g, ok := s.config.grants.Get(r.GetGrant()); ok {
		text += " with grant " + DescribeGrant(g.pb)
	}
	s.recordSharing(&controlpb.AuditEvent{Identity: by, Group: r.GetAsk().GetGroup(), Share: r.GetAsk().GetShare(), Grant: r.GetGrant(), Detail: withReason(text, answer)})
}

// approveRequest creates the requested grant, and the requested topic if that is missing. If either fails, it creates neither.
func (s *State) approveRequest(c *controlpb.Approve, topicID []byte, by string) base.Status {
	r, ok := s.sharing.requests.Get(c.GetNumber())
	a := r.GetAsk()
	switch {
	case !ok:
		return noRequest(c.GetNumber())
	case r.GetState() != RequestAsked && r.GetState() != RequestApproved:
		return decidedAlready(r)
	case !s.HasShare(a.GetShare()):
		return base.Refuse(kafka.ResourceNotFound, "there is no share %q yet: create it with isthmus share create %s --bucket URL, then approve again", a.GetShare(), a.GetShare())
	}
	if why := checkTexts(limitedText{"answer", c.GetAnswer(), maxLongText}); why.Code != 0 {
		return why
	}
	r = proto.CloneOf(r)
	r.BucketReady = r.GetBucketReady() || c.GetBucketReady()
	if r.GetState() == RequestApproved {
		if c.GetMirror() != "" && c.GetMirror() != a.GetTopic() {
			return decidedAlready(r)
		}
		if c.GetUntil() != 0 && c.GetUntil() != r.GetUntil() {
			return base.Refuse(kafka.PolicyViolation, "request %d is approved already: isthmus grant alter %s --until changes its end", r.GetNumber(), r.GetGrant())
		}
		s.sharing.requests.Set(r.GetNumber(), r)
		return base.Status{}
	}
	if c.GetMirror() != "" {
		var why base.Status
		if r, why = s.forMirror(r, c); why.Code != 0 {
			return why
		}
	}
	g, why := s.grantRequest(r, c.GetUntil(), topicID, by)
	if why.Code != 0 {
		return why
	}
	r.Grant, r.Until = g.GetName(), g.GetUntil()
	s.setDecision(r, RequestApproved, strings.TrimSpace(c.GetAnswer()), by)
	s.accessChanged()
	return base.Status{}
}

// grantRequest creates or extends the grant of a request, and creates its topic if necessary.
func (s *State) grantRequest(r *controlpb.GrantRequest, until int64, topicID []byte, by string) (*controlpb.Grant, base.Status) {
	a := r.GetAsk()
	g := s.grantFor(r, until, s.clock.Now())
	if g.GetUntil() != 0 && g.GetUntil() <= s.clock.Now() {
		return nil, base.Refuse(kafka.InvalidRequest, "the access would end at %s, which is in the past: choose another end with --until", base.FormatTime(g.GetUntil()))
	}
	if g.GetName() == "" {
		g.Name = s.freeGrantName(g, r.GetNumber())
	}
	if why := s.roomForGrant(g); why.Code != 0 {
		return nil, why
	}
	if why := s.createAskedTopic(a, topicID, by); why.Code != 0 {
		return nil, why
	}
	if why := s.putGrant(g); why.Code != 0 {
		return nil, why
	}
	s.giveAskedRole(a, by)
	s.noteApproval(g.GetName(), by, fmt.Sprintf("request %d", r.GetNumber()), a.GetContact())
	s.giveInvitedRole(g.GetGroup(), g.GetAccess())
	return g, base.Status{}
}

// giveAskedRole lets an invited group's agents use a new grant: it adds the role, such as fetch, to their binding. No admin is needed.
func (s *State) giveAskedRole(a *controlpb.Ask, by string) {
	owner, _ := s.invitations.groups.Get(a.GetGroup())
	before, ok := s.config.bindings.Get(owner.agents)
	if !ok || slices.Contains(before.pb.GetRoles(), a.GetAccess()) {
		return
	}
	s.giveInvitedRole(a.GetGroup(), a.GetAccess())
	if after, _ := s.config.bindings.Get(owner.agents); after != before {
		s.recordSharing(&controlpb.AuditEvent{Identity: by, Group: a.GetGroup(), Detail: "put binding " + DescribeBinding(after.pb)})
	}
}

// grantFor returns the grant that approving a request at time now would store. A new grant has no name yet. An approval never shortens an
// existing grant.
func (s *Reader) grantFor(r *controlpb.GrantRequest, until, now int64) *controlpb.Grant {
	a := r.GetAsk()
	g := askedGrant(a)
	have, ok := s.config.grants.Get(a.GetRenews())
	if !ok || !sameScope(have.pb, g) {
		have = s.grantLike(g)
	}
	if have == nil {
		g.Until = cmp.Or(until, a.GetUntil(), now+DefaultAccessDays*oneDay)
		return g
	}
	g = proto.CloneOf(have.pb)
	if g.GetUntil() != 0 {
		g.Until = max(g.GetUntil(), cmp.Or(until, a.GetUntil(), min(max(now, g.GetUntil()), base.Never/2)+DefaultAccessDays*oneDay))
	}
	return g
}

// freeGrantName returns a name for a new grant, as isthmus grant create would choose it.
func (s *State) freeGrantName(g *controlpb.Grant, request uint64) string {
	stem := g.GetGroup() + "-" + g.GetAccess() + "-" + g.GetShare()
	if !base.ValidName(fmt.Sprintf("%s-%d", stem, s.config.grants.Len()+s.config.offers.Len()+1)) {
		stem = fmt.Sprintf("request-%d", request)
	}
	for name, n := stem, 2; ; name, n = fmt.Sprintf("%s-%d", stem, n), n+1 {
		if s.config.grantNamed(name) == nil {
			return name
		}
	}
}

// createsTopic reports whether approving a request has to create the requested topic.
func (s *Reader) createsTopic(a *controlpb.Ask) bool {
	t := s.rest.Topic(a.GetTopic())
	existsInShare := t != nil && t.Share == a.GetShare()
	return namesTopicToWrite(a) && a.GetRenews() == "" && !existsInShare
}

// createAskedTopic creates the topic to which a group has asked to write. The topic counts against the group's budgets.
func (s *State) createAskedTopic(a *controlpb.Ask, id []byte, by string) base.Status {
	if !s.createsTopic(a) {
		return base.Status{}
	}
	if d := s.AllowName(a.GetGroup(), a.GetTopic()); !d.Allowed {
		return base.Status{Code: d.Code, Reason: d.Reason}
	}
	create := &controlpb.CreateTopicCommand{Name: a.GetTopic(), Id: id, Partitions: max(a.GetPartitions(), 1), Share: a.GetShare(), Group: a.GetGroup()}
	switch made := s.effects.CreateTopic(create); {
	case made.Code == kafka.TopicAlreadyExists:
		return base.Refuse(made.Code, "another share has a topic %q: refuse the request, and ask the group to choose another name", a.GetTopic())
	case made.Code != 0:
		return base.Refuse(made.Code, "%s", withReason(fmt.Sprintf("topic %q can't be created", a.GetTopic()), made.Reason))
	}
	s.recordSharing(&controlpb.AuditEvent{
		Identity: by, Group: a.GetGroup(), Share: a.GetShare(), Topic: a.GetTopic(),
		Detail: fmt.Sprintf("create topic %s with %d partitions for group %s", a.GetTopic(), create.GetPartitions(), a.GetGroup()),
	})
	return base.Status{}
}
