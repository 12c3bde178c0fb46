package access

import (
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// hashBytes is the length of a SHA-256 hash.
const hashBytes = 32

// maxTokenLife is the maximum lifetime of a join token, in milliseconds.
const maxTokenLife = 7 * 24 * 60 * base.Minute

// putJoinToken stores a token with which one agent can join once.
func (ac *accessConfig) putJoinToken(in *controlpb.JoinToken, now int64, limits *base.Limits, rules uint32) base.Status {
	t := &controlpb.JoinToken{
		Hash: append([]byte(nil), in.GetHash()...), Until: in.GetUntil(), Group: in.GetGroup(),
		Roles: base.Sorted(in.GetRoles()), IdPrefixes: base.Sorted(in.GetIdPrefixes()),
	}
	switch {
	case len(t.GetHash()) != hashBytes:
		return base.Refuse(kafka.InvalidRequest, "a join token's hash has %d bytes, not %d", len(t.GetHash()), hashBytes)
	case !base.ValidName(t.GetGroup()):
		return base.InvalidName("group", t.GetGroup())
	case len(t.GetRoles()) == 0:
		return base.Refuse(kafka.InvalidRequest, "a join token of group %q names no roles", t.GetGroup())
	case t.GetUntil() <= now:
		return base.Refuse(kafka.InvalidRequest, "a join token of group %q would already have expired at %s", t.GetGroup(), base.FormatTime(t.GetUntil()))
	case t.GetUntil() > now+maxTokenLife:
		return base.Refuse(kafka.InvalidRequest, "a join token of group %q may be valid for 7 days at most, not until %s", t.GetGroup(), base.FormatTime(t.GetUntil()))
	}
	if host := in.GetHost(); host != "" && rules >= base.GuardRules {
		if err := certs.CheckHost(host); err != nil {
			return base.Refuse(kafka.InvalidRequest, "a join token of group %q: %v", t.GetGroup(), err)
		}
		t.Host = host
	}
	if why := ac.checkRoles("a join token", t.GetGroup(), t.GetRoles(), rules); why.Code != 0 {
		return why
	}
	if why := ac.checkPrefixes("a join token", t.GetGroup(), t.GetIdPrefixes()); why.Code != 0 {
		return why
	}
	have, known := ac.joinTokens.Get(string(t.GetHash()))
	if !known && ac.joinTokens.Len() >= limits.MaxJoinTokens {
		return base.OverLimit(kafka.PolicyViolation, limittext.JoinTokens, limits.MaxJoinTokens, "there are %d unused join tokens", ac.joinTokens.Len())
	}
	if _, room := ac.names.Intern(t.GetGroup(), limits.MaxNames); !room {
		return ac.names.TooMany(limits.MaxNames)
	}
	if known {
		ac.schedule.Delete(tokenTimer(have))
	}
	ac.setToken(t)
	ac.schedule.Set(tokenTimer(t))
	return base.Status{}
}

// checkServersIDs refuses a partner's first server if its consumer groups would be those of others, as an invitation does.
func (s *State) checkServersIDs(t *controlpb.JoinToken) base.Status {
	if s.rules() < base.GuardRules || t.GetHost() == "" || !slices.Contains(t.GetIdPrefixes(), t.GetGroup()+"-") {
		return base.Status{}
	}
	_, hadAgents := s.config.gossip.Get(t.GetGroup())
	return s.checkFreeIDs(t.GetGroup(), hadAgents)
}

// JoinToken finds a valid join token by its hash. Callers must not change it.
func (s *Reader) JoinToken(hash []byte) (*controlpb.JoinToken, bool) {
	t, ok := s.config.joinTokens.Get(string(hash))
	return t, ok && t.GetUntil() > s.clock.Now()
}

// ConsumeToken lets an agent join with a join token, which can be used only once. The agent gets a binding for its new certificate. If the
// agent has a binding from an earlier token, that binding and its certificates end.
//
// Until an operator creates a binding, every caller from loopback is an admin. A join token's binding doesn't end that mode, because it
// can't have the right admin, so nobody would be left to change the configuration.
func (s *State) ConsumeToken(c *controlpb.ConsumeTokenCommand) (*controlpb.Binding, base.Status) {
	t, ok := s.config.joinTokens.Get(string(c.GetHash()))
	if !ok || t.GetUntil() <= s.clock.Now() {
		return nil, base.Refuse(kafka.ClusterAuthorizationFailed, "the join token is not known: it was already used or has expired")
	}
	match := &controlpb.Match{Method: MethodMTLS, Uri: c.GetUri()}
	if c.GetAgent() == "" || len(c.GetAgent()) > base.MaxAgent {
		return nil, base.Refuse(kafka.InvalidRequest, "the name of the agent has %d bytes, it may have 1 to %d", len(c.GetAgent()), base.MaxAgent)
	}
	b := &controlpb.Binding{
		Name: "join-" + hex.EncodeToString(t.GetHash()[:8]), Match: match, Group: t.GetGroup(), Roles: t.GetRoles(),
		IdPrefixes: t.GetIdPrefixes(), MaxAgents: 1, Host: t.GetHost(),
	}
	if why := checkMatch("binding "+b.GetName(), match, s.rules()); why.Code != 0 {
		return nil, why
	}
	ended := ""
	if name, ok := s.config.index.joined[c.GetUri()]; ok && s.rules() < base.JoinCertificateRules {
		b.Name = name
	} else if earlier, known := s.config.bindings.Get(name); ok && known {
		s.dropBinding(earlier)
		ended = ", and ended its binding " + name
	}
	if have, known := s.config.bindings.Get(b.GetName()); known {
		s.effects.EndSessionsBy(have.pb.GetName(), always)
	} else if ended == "" && s.config.bindings.Len() >= s.limits.MaxBindings {
		return nil, base.OverLimit(kafka.PolicyViolation, limittext.Bindings, s.limits.MaxBindings, "there are %d bindings", s.config.bindings.Len())
	}
	s.schedule.Delete(tokenTimer(t))
	s.config.deleteToken(string(t.GetHash()))
	s.config.setBinding(&Binding{pb: b, joined: true})
	s.accessChanged()
	s.Record(&controlpb.AuditEvent{
		Kind: AuditJoin, Identity: c.GetUri(), Binding: b.GetName(), Group: b.GetGroup(), Agent: c.GetAgent(),
		Detail: fmt.Sprintf("a join token let it in as %v%s", b.GetRoles(), ended),
	})
	return b, base.Status{}
}

func (ac *accessConfig) dropTokensOf(group string) {
	var void []*controlpb.JoinToken
	ac.joinTokens.Scan(func(_ string, t *controlpb.JoinToken) bool {
		if t.GetGroup() == group {
			void = append(void, t)
		}
		return true
	})
	for _, t := range void {
		ac.schedule.Delete(tokenTimer(t))
		ac.deleteToken(string(t.GetHash()))
	}
}

func tokenTimer(t *controlpb.JoinToken) base.Timer {
	return base.Timer{At: t.GetUntil(), Kind: base.TimerToken, Name: string(t.GetHash())}
}

// ExpireToken removes a join token that has expired. It returns 1, which counts against the limit on work for due timers.
func (s *State) ExpireToken(d base.Timer) int {
	s.schedule.Delete(d)
	s.config.deleteToken(d.Name)
	return 1
}

// setToken and deleteToken maintain the index of the join tokens.
func (ac *accessConfig) setToken(t *controlpb.JoinToken) {
	ac.deleteToken(string(t.GetHash()))
	ac.joinTokens.Set(string(t.GetHash()), t)
	ac.index.idPrefixes.add(t.GetGroup(), t.GetIdPrefixes(), 1)
}

func (ac *accessConfig) deleteToken(hash string) {
	if t, ok := ac.joinTokens.Delete(hash); ok {
		ac.index.idPrefixes.add(t.GetGroup(), t.GetIdPrefixes(), -1)
	}
}
