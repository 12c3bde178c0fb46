package server

import (
	"cmp"
	"context"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/logins"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// openClientLogins prepares the checks of Kafka clients' logins. It needs the authority.
func (s *service) openClientLogins(r prometheus.Registerer) (err error) {
	count := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "isthmus_control_client_logins_total", Help: "Logins of Kafka clients, by mechanism and result: ok, wrong, again (it could not be checked).",
	}, []string{"mechanism", "result"})
	const unknown = "unknown"
	for _, mechanism := range []string{controlpb.MechanismPlain, scram.SHA256.String(), scram.SHA512.String(), controlpb.MechanismBearer, controlpb.MechanismCertificate, unknown} {
		for _, result := range []string{logins.OK, logins.Wrong, logins.Again} {
			count.WithLabelValues(mechanism, result)
		}
	}
	if err := r.Register(count); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	peek := func(read func(logins.State)) { s.node.Peek(func(st *control.State) { read(st) }) }
	s.logins, err = logins.New(logins.Deps{Peek: peek, Key: s.authority.DeriveKey, Now: s.clock, Done: func(o logins.Outcome) {
		if o.Result != logins.Again {
			s.tally.LoggedIn(tally.ClientLogin{Group: o.Agent.Group, User: o.User, Mechanism: o.Mechanism, Refused: o.Result == logins.Wrong})
		}
		o.Mechanism = cmp.Or(o.Mechanism, unknown)
		count.WithLabelValues(o.Mechanism, o.Result).Inc()
	}})
	if err == nil {
		s.tunnel.SealWith(s.sealPassword)
		s.tunnel.CompareWith(s.logins.Has)
	}
	return err
}

// CheckLogins answers steps of clients' logins. A follower does so too, so that logins go on during an election.
func (s *usersService) CheckLogins(ctx context.Context, r *controlpb.CheckLoginsRequest) (*controlpb.CheckLoginsResponse, error) {
	if n := len(r.GetSteps()); n > controlpb.MostLoginSteps {
		return nil, fmt.Errorf("%w: %d steps in one call, at most %d are allowed", errInvalid, n, controlpb.MostLoginSteps)
	}
	_, notLeading := s.leading()
	if notLeading != nil && !s.node.Current() {
		return nil, notLeading
	}
	who, err := s.caller(ctx, r.GetSession())
	if err == nil && who.Session == 0 {
		err = fmt.Errorf("%w: only an agent with a session can relay logins", errDenied)
	}
	if err == nil {
		err = s.checkAllowed(who, access.Call{Kind: access.CallMembership})
	}
	if err != nil && notLeading != nil { // the leader may know the session or the binding
		return nil, fmt.Errorf("%w: %s", raft.ErrNotLeader, err.Error())
	}
	if err != nil {
		return nil, err
	}
	answer := &controlpb.CheckLoginsResponse{Answers: make([]*controlpb.LoginAnswer, len(r.GetSteps()))}
	for i, step := range r.GetSteps() {
		answer.Answers[i] = s.logins.Check(ctx, who, step)
		if refusal := answer.GetAnswers()[i].GetRefusal(); refusal != nil && notLeading != nil {
			refusal.Again = true // a follower that is catching up may not know the user yet
		}
	}
	return answer, nil
}

// provePrincipal replaces the principal that an agent claims for a request with the one that its ticket proves.
func (s *service) provePrincipal(who access.Caller, r *controlpb.CallRequest) *controlpb.LoginRefusal {
	r.Principal = "User:ANONYMOUS"
	if len(r.GetTicket()) == 0 {
		return nil
	}
	user, refusal := s.logins.UserOf(logins.Origin{Group: who.Group, Agent: who.Agent, Connection: r.GetConnection()}, r.GetTicket())
	if refusal == nil {
		r.Principal = "User:" + user
	} else if !refusal.GetAgain() {
		s.countTunnelDenied(who, int16(r.GetKey()), access.Call{}, refusal.GetReason())
	}
	return refusal
}
