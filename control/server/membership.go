package server

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/certreport"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// gossipKeyBytes is the length of an AES-256 key.
const gossipKeyBytes = 32

// maxLoginBytes is more than the state accepts. It keeps larger logins out of the log.
const maxLoginBytes = 16 << 10

// Login opens a session. The state uses the new gossip key only if the group has none.
func (s *service) Login(ctx context.Context, r *controlpb.LoginRequest) (*controlpb.LoginResponse, error) {
	if _, err := s.leading(); err != nil {
		return nil, err
	}
	who, err := s.callerOf(ctx)
	if err != nil {
		return nil, err
	}
	if err := loginAs(&who, r); err != nil {
		return nil, err
	}
	if err := s.checkAllowed(who, access.Call{Kind: access.CallLogin}); err != nil {
		return nil, err
	}
	if r.GetFeatureLevel() < oldestLevel {
		return nil, loginRefused(r, control.Result{Reason: tooOldAgent(r.GetVersion())})
	}
	var unsafe string
	if s.node.Peek(func(st *control.State) { unsafe = st.CheckGuestsListeners(r.GetGroup(), r.GetListeners()) }); unsafe != "" {
		return nil, loginRefused(r, control.Result{Reason: unsafe})
	}
	r.Listeners = nil // the log doesn't need them. No agent has a token for a group before that is a guest
	if size := proto.Size(r); size > maxLoginBytes {
		return nil, fmt.Errorf("%w: a login of %d bytes, at most %d are allowed", errInvalid, size, maxLoginBytes)
	}
	if err := s.countLogin(who); err != nil {
		return nil, err
	}
	if err := s.trustGroup(ctx, who); err != nil {
		return nil, err
	}
	key := make([]byte, gossipKeyBytes)
	if _, err := rand.Read(key); err != nil {
		return nil, fmt.Errorf("create gossip key of group %q: %w", r.GetGroup(), err)
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Login{
		Login: &controlpb.LoginCommand{Request: r, GossipKey: key, Identity: who.Identity, Binding: who.Binding},
	}})
	if err != nil {
		return nil, fmt.Errorf("log in agent %q of group %q: %w", r.GetAgent(), r.GetGroup(), err)
	}
	if results[0].Code != 0 || results[0].Login == nil {
		return nil, loginRefused(r, results[0])
	}
	answer := proto.CloneOf(results[0].Login)
	answer.ControlNodes = s.controlNodes.Load()
	s.node.Peek(func(st *control.State) { answer.Rules = st.Rules() })
	s.leases.grant(answer.GetSession(), s.now())
	s.log.Info("agent logged in", "agent", r.GetAgent(), "group", r.GetGroup(), "roles", r.GetRoles(), "zone", r.GetZone(),
		"session", answer.GetSession(), "node", answer.GetNodeId())
	return answer, nil
}

// loginAs checks that a login has the agent, group and roles of the caller's token. In an open cluster the
// login itself names them.
func loginAs(who *access.Caller, r *controlpb.LoginRequest) error {
	if who.Open && who.Agent == "" {
		who.Agent, who.Group, who.Roles = r.GetAgent(), r.GetGroup(), r.GetRoles()
		return nil
	}
	if who.Agent != r.GetAgent() || who.Group != r.GetGroup() {
		return fmt.Errorf("%w: log in as agent %q of group %q: the token is of %s", errDenied, r.GetAgent(), r.GetGroup(), nameOf(*who))
	}
	for _, role := range r.GetRoles() {
		if !slices.Contains(who.Roles, role) {
			return fmt.Errorf("%w: log in agent %q of group %q with role %q: the token is for %v", errDenied, r.GetAgent(), r.GetGroup(), role, who.Roles)
		}
	}
	who.Roles = r.GetRoles()
	return nil
}

func loginRefused(r *controlpb.LoginRequest, why control.Result) error {
	code := why.Code
	if why.Reason != "" {
		return fmt.Errorf("%w: log in agent %q of group %q: %s", errDenied, r.GetAgent(), r.GetGroup(), why.Reason)
	}
	switch code {
	case kafka.InvalidRequest:
		return fmt.Errorf("%w: log in agent %q of group %q: a name is empty, too long or has characters other than letters, digits, . _ and -", errInvalid, r.GetAgent(), r.GetGroup())
	case kafka.PolicyViolation:
		return fmt.Errorf("%w: log in agent %q of group %q: there are as many groups and shares as the cluster may have", errDenied, r.GetAgent(), r.GetGroup())
	case kafka.ThrottlingQuotaExceeded:
		return fmt.Errorf("%w: log in agent %q of group %q: there are as many sessions as the cluster may have", errDenied, r.GetAgent(), r.GetGroup())
	}
	return fmt.Errorf("log in agent %q of group %q: refused with code %d", r.GetAgent(), r.GetGroup(), code)
}

// Heartbeat renews a lease. It reports the end of a session only after a leadership check: a node that has
// lost leadership without noticing does not know newer sessions.
func (s *service) Heartbeat(ctx context.Context, r *controlpb.HeartbeatRequest) (*controlpb.HeartbeatResponse, error) {
	if _, err := s.leading(); err != nil {
		return nil, err
	}
	who, err := s.callerOf(ctx)
	if err != nil {
		return nil, err
	}
	var x control.Session
	var sources []*access.LoginSource
	known := false
	answer, now := &controlpb.HeartbeatResponse{}, s.node.Now()
	read := func(st *control.State) {
		if x, known = st.Session(r.GetSession()); known {
			answer.Shares, answer.Quota, answer.Agents, answer.Walls = st.SharesOf(x), st.Quota(x.Group), st.Agents(x.Group), st.AccessVersion()
			answer.Keys = keysFor(st, x.Group, r.GetKeysEpoch())
			answer.EndingGrants, answer.UnaskedShares = endingGrants(st, x.Group, now), st.UnaskedShares(x.Group, answer.GetShares())
			answer.EncryptedShares = st.EncryptedAmong(answer.GetShares())
			answer.Topics = s.changedTopics(st, who, x.ID, r.GetTopics(), answer.GetShares())
			answer.Users, answer.Rules = &controlpb.UsersUpdate{Version: st.LoginVersion(x.Group)}, st.Rules()
			sources = st.LoginSources(x.Group)
			if all := st.MetricsSubscriptions(x.Group); all.GetSum() != r.GetSubscriptionsSum() {
				answer.Subscriptions = all
			}
		}
	}
	s.node.Peek(read)
	if !known || x.Ended {
		if err := s.node.View(ctx, read); err != nil {
			return nil, err
		}
	}
	if known && !owns(who, &x) {
		return nil, fmt.Errorf("%w: session %d is not of %s", errDenied, x.ID, nameOf(who))
	}
	if !known || x.Ended {
		s.leases.drop(r.GetSession())
		return &controlpb.HeartbeatResponse{Ended: true}, nil
	}
	if err := s.checkAllowed(who, access.Call{Kind: access.CallMembership}); err != nil {
		return nil, err
	}
	s.leases.grant(x.ID, s.now())
	s.leases.report(x.ID, agentReport{
		faults: shareFaults(r.GetFaults(), answer.GetShares()), held: heldProducers(r.GetHeldProducers()),
		certificates: certreport.Read(r.GetCertificates()), quotas: quota.Reached(quotaWants(r.GetQuotaWants())),
		triedStandby: r.GetStandby() != nil && s.paired.Load(), standbyFaults: shareFaults(r.GetStandby().GetFaults(), answer.GetShares()),
		oneRegion: r.GetStandby().GetOneRegion(),
	})
	s.clientListeners.report(x.ID, x.Group, r.GetUsers(), s.now(), s.config.Raft.Limits.Lease)
	answer.QuotaParts = s.divideQuotas(&x, answer.GetAgents(), r.GetQuotaWants())
	if u := r.GetUsers(); u != nil && u.AuthoritiesVersion != nil && u.GetAuthoritiesVersion() != answer.GetUsers().GetVersion() {
		answer.Users.Authorities = &controlpb.AuthorityNames{Names: s.logins.AuthorityNames(sources)}
	}
	s.rotation.note(x.ID, r.GetKeysEpoch())
	if err := s.countUsage(ctx, &x, r); err != nil {
		return nil, err
	}
	if answer.Acls, err = s.exchangeRules(ctx, &x, r.GetAcls()); err != nil {
		return nil, err
	}
	answer.Seeds, answer.ControlNodes = (*s.seeds.Load())[x.Group], s.controlNodes.Load()
	return answer, nil
}

// EndSession returns after the end is applied. From then on, no more commits of the session are accepted. The
// session may have ended already or may never have existed. Only operators may end the sessions of others.
func (s *service) EndSession(ctx context.Context, r *controlpb.EndSessionRequest) (*controlpb.EndSessionResponse, error) {
	if _, err := s.leading(); err != nil {
		return nil, err
	}
	who, err := s.callerOf(ctx)
	if err != nil {
		return nil, err
	}
	commands := []*controlpb.Command{endSession(r.GetSession())}
	s.node.Peek(func(st *control.State) {
		if x, known := st.Session(r.GetSession()); known && !owns(who, &x) {
			if !st.Rights(who).Admin {
				err = fmt.Errorf("%w: session %d is not of %s", errDenied, x.ID, nameOf(who))
				return
			}
			commands = append(commands, recordChange(who, x.Group, fmt.Sprintf("end session %d of agent %q", x.ID, x.Agent)))
		}
		err = checkState(st, who, access.Call{Kind: access.CallMembership})
	})
	if err != nil {
		return nil, err
	}
	if _, err := s.node.Propose(ctx, commands...); err != nil {
		return nil, fmt.Errorf("end session %d: %w", r.GetSession(), err)
	}
	s.leases.drop(r.GetSession())
	return &controlpb.EndSessionResponse{}, nil
}
