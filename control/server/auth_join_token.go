package server

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/certs"
)

// join lets one agent log in with a join token. Only the token's hash is stored, and the token can be used
// only once: the agent gets its own binding and certificate. A login that the token does not cover does not
// use it up.
func (s *service) join(ctx context.Context, r *attempt) (admission, error) {
	refuse := func(format string, args ...any) (admission, error) {
		err := fmt.Errorf("%w: %s", errUnproven, fmt.Sprintf(format, args...))
		s.refusedLogin(ctx, r, "refused", "", err)
		return admission{}, err
	}
	if r.GetGroup() == "" || len(r.GetCsr()) == 0 {
		return refuse("a join token is for an agent, which gets a certificate")
	}
	if err := authority.CheckCSR(r.GetCsr()); err != nil {
		return admission{}, fmt.Errorf("%w: %w", errInvalid, err)
	}
	name := certs.Name{Kind: certs.Agent, Cluster: s.node.Identity().Cluster, Group: r.GetGroup(), ID: r.GetAgent()}
	if err := name.Check(); err != nil {
		return admission{}, fmt.Errorf("%w: %w", errInvalid, err)
	}
	hash := sha256.Sum256(r.GetProof())
	var token *controlpb.JoinToken
	known := false
	s.node.Peek(func(st *control.State) { token, known = st.JoinToken(hash[:]) })
	if !known {
		return refuse("the join token is not known: it was already used or has expired")
	}
	asks := &controlpb.Binding{Name: "the join token", Group: token.GetGroup(), Roles: token.GetRoles()}
	if why := notCovered(asks, r.AuthenticateRequest); why != "" {
		return refuse("the agent %s", why)
	}
	if err := s.checkGroup(token.GetGroup()); err != nil {
		return admission{}, err
	}
	if err := r.spend(authority.Claims{Identity: fmt.Sprintf("join token %x", hash[:8])}, loginsOfJoined); err != nil {
		return admission{}, err
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_ConsumeToken{
		ConsumeToken: &controlpb.ConsumeTokenCommand{Hash: hash[:], Agent: r.GetAgent(), Uri: name.String()},
	}})
	if err != nil {
		return admission{}, fmt.Errorf("use a join token: %w", err)
	}
	if results[0].Code != 0 || results[0].Binding == nil {
		return refuse("%s", results[0].Reason)
	}
	s.m.logins.WithLabelValues(methodToken, "ok").Inc()
	s.log.Info("agent joined with a token", "group", r.GetGroup(), "agent", r.GetAgent(), "binding", results[0].Binding.GetName(), "peer", peerAddress(ctx))
	claims := authority.Claims{Method: identity.MethodMTLS, Identity: name.String(), Group: r.GetGroup(), Agent: r.GetAgent(), Roles: r.GetRoles()}
	return admission{Claims: withBinding(claims, results[0].Binding), certify: true, host: results[0].Binding.GetHost()}, nil
}

// renewJoined admits an agent that joined with a token, unless a newer certificate has replaced the one that it presents.
func (s *service) renewJoined(ctx context.Context, claims authority.Claims, host string, shown *x509.Certificate, r *attempt) (admission, error) {
	if err := s.checkGroup(claims.Group); err != nil { // before the log records a renewal that doesn't happen
		return admission{}, err
	}
	use := &controlpb.CertificateCommand{
		Binding: claims.Binding, Generation: certs.Generation(shown), Serial: shown.SerialNumber.Bytes(),
		LoginAgeMs: time.Since(r.began).Milliseconds(), Address: hostOf(ctx),
	}
	admitted := admission{Claims: claims, certify: true, generation: use.GetGeneration(), host: host}
	refusal, news := "", false
	s.node.Peek(func(st *control.State) {
		refusal, news = st.CheckCertificate(use)
		if st.Rules() >= base.JoinCertificateRules { // until then an earlier version may lead again, whose certificates have no generation
			admitted.generation++
		}
	})
	if refusal == "" || news { // a known copy does not use up the agent's logins
		if err := r.spend(claims, loginsOfJoined); err != nil {
			return admission{}, err
		}
	}
	if news {
		results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Certificate{Certificate: use}})
		if err != nil {
			return admission{}, fmt.Errorf("record the certificate of %s: %w", claims.Identity, err)
		}
		refusal = results[0].Reason
	}
	if refusal != "" {
		return admission{}, fmt.Errorf("%w: %s: %s", errDenied, claims.Identity, refusal)
	}
	return admitted, nil
}
