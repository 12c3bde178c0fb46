package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/certs"
)

// Login methods in addition to those of package identity.
const (
	methodOpen  = "open"  // from loopback, while the cluster has no bindings
	methodToken = "token" // a join token
)

// Limits of the fields of a login, in bytes.
const (
	maxProof    = 16 << 10
	maxClaim    = 128
	maxRoles    = 8
	tokenScheme = "Bearer "
)

// Begin returns a nonce for the proof, the login methods, and the regions of STS.
func (s *service) Begin(ctx context.Context, _ *controlpb.BeginRequest) (*controlpb.BeginResponse, error) {
	t, err := s.leading()
	if err != nil {
		s.nameNodes(ctx)
		return nil, err
	}
	nonce, err := t.nonces.Give()
	if err != nil {
		return nil, err
	}
	id := s.node.Identity()
	answer := &controlpb.BeginResponse{Cluster: id.Cluster, ClusterId: id.ClusterID, Nonce: nonce, Time: s.wallTime().UnixMilli(), StsRegions: s.stsRegions()}
	if s.isOpen(ctx) {
		answer.Methods = append(answer.Methods, methodOpen)
	}
	for _, a := range s.loginMethods() {
		if a.Method() != methodOpen {
			answer.Methods = append(answer.Methods, a.Method())
		}
	}
	answer.Methods = append(answer.Methods, methodToken)
	return answer, nil
}

// Authenticate verifies a proof of identity, finds its binding, and returns a token and a certificate. Later
// calls check what the binding allows.
func (s *service) Authenticate(ctx context.Context, r *controlpb.AuthenticateRequest) (*controlpb.AuthenticateResponse, error) {
	t, err := s.leading()
	if err != nil {
		return nil, err
	}
	if err := validateLogin(r); err != nil {
		return nil, err
	}
	age, err := t.nonces.Check(r.GetNonce())
	if err != nil {
		return nil, err
	}
	admitted, err := s.admit(ctx, &attempt{r, t.nonces, time.Now().Add(-age)})
	if err != nil {
		return nil, err
	}
	if err := s.checkGroup(admitted.Group); err != nil { // a certificate opens the caches of the group's agents, without any call
		return nil, err
	}
	return s.issueToken(admitted, r.GetCsr())
}

// attempt is a login that is being checked.
type attempt struct {
	*controlpb.AuthenticateRequest
	nonces *authority.Nonces
	began  time.Time // when it got its nonce
}

// How many logins a binding may have in a minute. Its agents renew theirs every five minutes, and in each step of a rotation.
const (
	loginsOfBinding = 10_000
	loginsOfJoined  = 120 // it has one agent, and each login is a command in the log
)

// spend uses the nonce up, and counts the login for its binding. Only authenticated logins get here, so no caller can use up the allowance
// of another.
func (a *attempt) spend(c authority.Claims, most int) error {
	owner := "binding " + c.Binding
	if c.Binding == "" {
		owner = cmp.Or(c.Identity, "callers without a proof")
	}
	if err := a.nonces.TakeFor(owner, most, a.GetNonce()); err != nil {
		return fmt.Errorf("%s: %w", owner, err)
	}
	return nil
}

// admission is the result of a successful login.
type admission struct {
	authority.Claims
	certify    bool   // whether it gets a certificate
	generation uint64 // of the certificate
	host       string // for which it also gets a certificate for Kafka clients; empty: none
}

func validateLogin(r *controlpb.AuthenticateRequest) error {
	if len(r.GetProof()) > maxProof || len(r.GetGroup()) > maxClaim || len(r.GetAgent()) > maxClaim || len(r.GetRoles()) > maxRoles {
		return fmt.Errorf("%w: log in: the request is too large: a proof of %d bytes, a group name of %d, an agent name of %d, %d roles", errInvalid, len(r.GetProof()), len(r.GetGroup()), len(r.GetAgent()), len(r.GetRoles()))
	}
	for _, role := range r.GetRoles() {
		if len(role) > maxClaim {
			return fmt.Errorf("%w: log in: a role of %d bytes", errInvalid, len(role))
		}
	}
	if (r.GetGroup() == "") != (r.GetAgent() == "") {
		return fmt.Errorf("%w: log in: group %q and agent %q: give both, or neither for an operator", errInvalid, r.GetGroup(), r.GetAgent())
	}
	return nil
}

// admit authenticates the caller.
func (s *service) admit(ctx context.Context, r *attempt) (admission, error) {
	switch r.GetMethod() {
	case methodOpen:
		if why := s.whyNotOpen(ctx); why != "" {
			return admission{}, fmt.Errorf("%w: %s", errUnproven, why)
		}
		claims := authority.Claims{Method: methodOpen, Open: true, Admin: true, Group: r.GetGroup(), Agent: r.GetAgent(), Roles: r.GetRoles()}
		return admission{Claims: claims, certify: true}, r.spend(claims, loginsOfBinding)
	case methodToken:
		return s.join(ctx, r)
	}
	proven, err := s.verifyProof(ctx, r.AuthenticateRequest)
	if err != nil {
		s.refusedLogin(ctx, r, "refused", "", err)
		return admission{}, err
	}
	admitted, err := s.bindIdentity(ctx, proven, r)
	switch {
	case errors.Is(err, errDenied):
		s.refusedLogin(ctx, r, "unbound", proven.Name(), err)
	case err != nil:
		s.refusedLogin(ctx, r, "refused", proven.Name(), err)
	default:
		s.m.logins.WithLabelValues(proven.Method, "ok").Inc()
	}
	return admitted, err
}

// refusedLogin counts and logs a refusal. Anyone can cause refusals, so the log is rate-limited.
func (s *service) refusedLogin(ctx context.Context, r *attempt, result, proven string, err error) {
	method, message := loginMethod(r.GetMethod()), "login refused"
	if method == methodToken {
		message = "join token refused"
	}
	s.m.logins.WithLabelValues(method, result).Inc()
	about := []any{"method", method, "group", r.GetGroup(), "agent", r.GetAgent(), "peer", peerAddress(ctx), "error", err}
	if proven != "" {
		about = append(about, "identity", proven)
	}
	if c := connectionOf(ctx); c != nil {
		c.listener.rateLog(s.log).Warn(fmt.Sprint(hostOf(ctx), " ", method, " ", proven, " ", r.GetGroup()), message, about...)
	}
}

// verifyProof passes the proof to the authenticator of its method.
func (s *service) verifyProof(ctx context.Context, r *controlpb.AuthenticateRequest) (identity.Proven, error) {
	methods := s.loginMethods()
	at := slices.IndexFunc(methods, func(a identity.Authenticator) bool { return a.Method() == r.GetMethod() })
	if at < 0 {
		return identity.Proven{}, fmt.Errorf("%w: this control plane does not take logins by %.40q", errUnproven, r.GetMethod())
	}
	challenge := identity.Challenge{
		Server: s.node.Identity().ClusterID, Nonce: r.GetNonce(),
		Claim: identity.Claim{Group: r.GetGroup(), Agent: r.GetAgent(), Roles: r.GetRoles(), CSR: r.GetCsr()},
	}
	proven, err := methods[at].Authenticate(ctx, challenge, r.GetProof(), identity.Peer{Address: peerAddress(ctx), Certificates: peerCertificates(ctx)})
	switch {
	case err == nil:
		return proven, nil
	case identity.Retriable(err):
		return identity.Proven{}, fmt.Errorf("%w: %w", errAway, err)
	case errors.Is(err, identity.ErrMalformed):
		return identity.Proven{}, fmt.Errorf("%w: %w", errInvalid, err)
	}
	return identity.Proven{}, fmt.Errorf("%w: %w", errUnproven, err)
}

// bindIdentity finds what an authenticated identity may be. A certificate from the cluster's own authority
// belongs to an operator or an agent. All other callers need a binding.
func (s *service) bindIdentity(ctx context.Context, p identity.Proven, r *attempt) (admission, error) {
	claims := authority.Claims{Method: p.Method, Identity: p.Name(), Group: r.GetGroup(), Agent: r.GetAgent(), Roles: r.GetRoles()}
	name, err := certs.Parse(p.URI)
	ours := p.Method == identity.MethodMTLS && err == nil && name.Cluster == strings.ToLower(s.node.Identity().Cluster)
	if ours && name.Kind == certs.Admin {
		if r.GetGroup() != "" {
			return admission{}, fmt.Errorf("%w: the certificate %s belongs to an operator, not to an agent", errDenied, name)
		}
		claims.Admin = true
		return admission{Claims: claims}, r.spend(claims, loginsOfBinding)
	}
	if ours && (name.Group != r.GetGroup() || name.ID != r.GetAgent()) {
		return admission{}, fmt.Errorf("%w: the certificate belongs to %s, not to agent %s of group %s", errDenied, name, r.GetAgent(), r.GetGroup())
	}
	if ours && name.Kind == certs.Agent {
		return s.renewLogin(ctx, claims, p, r)
	}
	means := func(b *controlpb.Binding) bool { return identity.Match(matchRule(b.GetMatch()), p) }
	var why string
	if r.GetGroup() == "" {
		claims, why = s.bindPerson(claims, means)
	} else {
		claims, why = s.bindAgent(claims, r.AuthenticateRequest, means)
	}
	if why != "" {
		return admission{}, fmt.Errorf("%w: %s, proven by %s, %s", errDenied, p.Name(), p.Method, why)
	}
	return admission{Claims: claims, certify: true}, r.spend(claims, loginsOfBinding)
}

// renewLogin lets an agent log in with a certificate from the cluster's own authority. Only the binding in
// the certificate counts, because an agent of another binding may have the same name. If that binding matches
// certificates, as one from a join token does, the agent also gets a new certificate. Otherwise the
// certificate serves only until it expires, as a fallback while the agent's platform cannot prove its identity.
func (s *service) renewLogin(ctx context.Context, claims authority.Claims, p identity.Proven, r *attempt) (admission, error) {
	shown := peerCertificates(ctx)[0]
	given := authority.BindingOf(shown)
	if given == "" && s.isOpen(ctx) {
		claims.Open, claims.Admin = true, true
		return admission{Claims: claims, certify: true}, r.spend(authority.Claims{}, loginsOfBinding) // such callers choose their names
	}
	if certs.Epoch(shown) < s.leastEpoch(claims.Group) {
		return admission{}, fmt.Errorf("%w: the certificate of %s became invalid when the group's keys were rotated", errDenied, p.Name())
	}
	name, _, _ := strings.Cut(given, "/")
	var found *controlpb.Binding
	s.node.Peek(func(st *control.State) { found, _ = st.Binding(name) })
	if found == nil || certificateBinding(found) != given {
		return admission{}, fmt.Errorf("%w: %s %s", errDenied, p.Name(), inNoBinding)
	}
	if why := notCovered(found, r.AuthenticateRequest); why != "" {
		return admission{}, fmt.Errorf("%w: %s %s", errDenied, p.Name(), why)
	}
	claims = withBinding(claims, found)
	if identity.Match(matchRule(found.GetMatch()), p) {
		return s.renewJoined(ctx, claims, found.GetHost(), shown, r)
	}
	return admission{Claims: claims}, r.spend(claims, loginsOfBinding)
}

const inNoBinding = "is in no binding: isthmus binding create --help"

func withBinding(c authority.Claims, b *controlpb.Binding) authority.Claims {
	c.Binding, c.Match, c.Admin = b.GetName(), matchHash(b), b.GetAdmin()
	return c
}

// certificateBinding names a binding in a certificate. It contains the hash of the match, so the certificate
// becomes invalid when the match changes.
func certificateBinding(b *controlpb.Binding) string {
	return b.GetName() + "/" + hex.EncodeToString(matchHash(b))
}

// bindAgent puts into the claims the first binding, by name, that matches an agent and covers its login, or returns why there is none.
func (s *service) bindAgent(c authority.Claims, r *controlpb.AuthenticateRequest, means func(*controlpb.Binding) bool) (_ authority.Claims, why string) {
	why = inNoBinding
	s.read(func(st *control.State, visited func(int)) {
		for _, anyGroup := range []bool{false, true} { // matching is slow, and the bindings of other groups can only explain a refusal
			for b := range st.Bindings() {
				if visited(1); (!anyGroup && b.GetGroup() != r.GetGroup()) || !means(b) {
					continue
				}
				if why = notCovered(b, r); why == "" {
					c = withBinding(c, b)
					return
				}
			}
		}
	})
	return c, why
}

// notCovered returns which part of an agent's login a binding does not allow.
func notCovered(b *controlpb.Binding, r *controlpb.AuthenticateRequest) string {
	if access.ForPeople(b) {
		return fmt.Sprintf("is bound by %s as a person, and not to group %s", b.GetName(), r.GetGroup())
	}
	if b.GetGroup() != r.GetGroup() {
		return fmt.Sprintf("is bound by %s to group %q, and not to %s", b.GetName(), b.GetGroup(), r.GetGroup())
	}
	for _, role := range r.GetRoles() {
		if !slices.Contains(b.GetRoles(), role) {
			return fmt.Sprintf("is bound by %s to the roles %v, and not to %s", b.GetName(), b.GetRoles(), role)
		}
	}
	return ""
}

// issueToken returns a token, and a certificate if the login asks for one and is entitled to it.
func (s *service) issueToken(a admission, csr []byte) (*controlpb.AuthenticateResponse, error) {
	token, c, err := s.authority.Sign(a.Claims)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errInvalid, err)
	}
	answer := &controlpb.AuthenticateResponse{
		Token: token, Expires: c.Expires, RenewMs: (authority.TokenLife / 3).Milliseconds(),
		Identity: c.Identity, Binding: c.Binding, Authority: s.authority.Certificate(),
	}
	if len(csr) == 0 || !a.certify || c.Group == "" {
		return answer, nil
	}
	answer.CertificateEpoch = s.keysEpoch(c.Group)
	name := certs.Name{Kind: certs.Agent, Cluster: s.node.Identity().Cluster, Group: c.Group, ID: c.Agent}
	facts, life := certs.AgentFacts{Roles: c.Roles, Generation: a.generation}, authority.AgentLife
	if c.Binding != "" {
		facts.Binding = c.Binding + "/" + hex.EncodeToString(c.Match)
	}
	if c.Identity == name.String() {
		life = authority.JoinedLife // the agent will log in with this certificate
	}
	answer.Certificate, err = s.authority.CertifyAgent(csr, name, facts, answer.CertificateEpoch, life)
	if err != nil {
		return nil, fmt.Errorf("%w: certificate of agent %s of group %s: %w", errInvalid, c.Agent, c.Group, err)
	}
	if a.host != "" {
		if answer.KafkaChain, err = s.authority.CertifyHost(csr, a.host); err != nil {
			return nil, err
		}
	}
	return answer, nil
}

// callerOf authenticates a call by its token. The token's binding must still exist with the same match;
// State.Allow checks what it allows. Calls without a token are admitted only while the cluster is open. A
// stream is authenticated when it opens. After that it depends on its session, which ends with the binding.
func (s *service) callerOf(ctx context.Context) (access.Caller, error) {
	token, err := bearer(ctx)
	if err != nil {
		return access.Caller{}, err
	}
	if token == "" {
		if why := s.whyNotOpen(ctx); why != "" {
			return access.Caller{}, fmt.Errorf("%w: no token came with the call: %s", errUnproven, why)
		}
		connectionOf(ctx).belongsTo("")
		return access.Caller{Open: true, Admin: true}, nil
	}
	c, err := s.authority.Verify(token)
	if err != nil {
		return access.Caller{}, fmt.Errorf("%w: %w", errUnproven, err)
	}
	if s.signedOut.has(c) {
		return access.Caller{}, fmt.Errorf("%w: %s has signed out", errUnproven, c.Identity)
	}
	who, err := s.tokenCaller(ctx, c)
	if err == nil {
		connectionOf(ctx).belongsTo(who.Binding)
	}
	return who, err
}

// tokenCaller returns the caller that a token belongs to.
func (s *service) tokenCaller(ctx context.Context, c authority.Claims) (access.Caller, error) {
	who := access.Caller{Agent: c.Agent, Identity: c.Identity, Binding: c.Binding, Group: c.Group, Roles: c.Roles, Admin: c.Admin, Open: c.Open}
	switch {
	case c.Open && !s.isOpen(ctx):
		return access.Caller{}, fmt.Errorf("%w: %s", errUnproven, s.whyNotOpen(ctx))
	case c.Open:
		who.Admin = c.Group == "" || s.config.TrustAgents
		return who, nil
	case c.Binding == "": // an operator with a certificate
		return who, nil
	}
	var b *controlpb.Binding
	known := false
	s.node.Peek(func(st *control.State) {
		b, known = st.Binding(c.Binding)
		who.MoreBindings = stillBound(st, c.More)
	})
	switch {
	case known && slices.Equal(matchHash(b), c.Match):
		return who, nil
	case len(who.MoreBindings) > 0 && !c.Admin: // a person keeps the rights of the other bindings; a new login may find admin again
		who.Binding, who.MoreBindings = who.MoreBindings[0], who.MoreBindings[1:]
		return who, nil
	case !known:
		return access.Caller{}, fmt.Errorf("%w: the binding %s, which admitted %s, was deleted", errUnproven, c.Binding, c.Identity)
	}
	return access.Caller{}, fmt.Errorf("%w: the binding %s has changed since it admitted %s", errUnproven, c.Binding, c.Identity)
}

// bearer returns the token of a call, or an empty string.
func bearer(ctx context.Context) (string, error) {
	values := metadata.ValueFromIncomingContext(ctx, "authorization")
	switch {
	case len(values) == 0:
		return "", nil
	case len(values) > 1 || !strings.HasPrefix(values[0], tokenScheme):
		return "", fmt.Errorf("%w: a call has one authorization: Bearer TOKEN", errUnproven)
	}
	return strings.TrimPrefix(values[0], tokenScheme), nil
}

func peerAddress(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok {
		return p.Addr.String()
	}
	return "unknown"
}

// matchHash is the hash of a binding's match. A token contains it, so that it becomes invalid when the match
// changes.
func matchHash(b *controlpb.Binding) []byte {
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(b.GetMatch())
	if err != nil {
		return nil // cannot happen: the strings were decoded from a message
	}
	sum := sha256.Sum256(raw)
	return sum[:8]
}

func matchRule(m *controlpb.Match) identity.MatchRule {
	return identity.MatchRule{Method: m.GetMethod(), ARN: m.GetArn(), UniqueID: m.GetUniqueId(), Issuer: m.GetIssuer(), Subject: m.GetSubject(), URI: m.GetUri()}
}

// loginMethod limits a metric's label to known methods, because callers choose the value.
func loginMethod(method string) string {
	switch method {
	case identity.MethodSigV4, identity.MethodOIDC, identity.MethodGoogle, identity.MethodAzure, identity.MethodMTLS, methodOpen, methodToken:
		return method
	}
	return "other"
}

func (s *service) wallTime() time.Time { return s.clock() }
