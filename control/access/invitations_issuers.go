package access

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Limits of the token issuers that operators add. The limit of invitations bounds the issuers that invitations add.
const (
	maxAgentIssuers = 10_000
	maxAudiences    = 8
)

// issuerOf returns the URL of the token issuer that proves identities of an account. It returns "" for AWS, where STS proves them. The
// control plane fetches keys from this URL, so an invitation can't choose it: it follows from the account, and is Google's or Microsoft's.
func issuerOf(a *controlpb.CloudAccount) string {
	switch a.GetCloud() {
	case CloudGoogle:
		return "https://accounts.google.com"
	case CloudAzure:
		return "https://sts.windows.net/" + a.GetId() + "/"
	}
	return ""
}

// acceptIssuerOf adds the token issuer of an invited account to the issuers that the cluster trusts.
func (t *invitationTable) acceptIssuerOf(a *controlpb.CloudAccount, audience string) {
	url := issuerOf(a)
	if url == "" {
		return
	}
	have, known := t.issuers.Get(url)
	next := &controlpb.AgentIssuer{Url: url, Audiences: have.GetAudiences(), Jwks: have.GetJwks(), Invited: !known || have.GetInvited()}
	if a.GetCloud() == CloudAzure {
		next.Audiences = base.Sorted(append(slices.Clone(next.Audiences), audience))
	}
	t.issuers.Set(url, next)
}

// dropUnusedIssuer removes an issuer that an invitation has added, if no invitation or binding needs it.
func (s *State) dropUnusedIssuer(a *controlpb.CloudAccount) {
	url := issuerOf(a)
	if have, _ := s.invitations.issuers.Get(url); !have.GetInvited() {
		return
	}
	used := false
	s.invitations.byName.Scan(func(_ string, i *invitation) bool {
		used = issuerOf(i.pb.GetAccount()) == url
		return !used
	})
	s.config.bindings.Scan(func(_ string, b *Binding) bool {
		m := b.pb.GetMatch()
		usesGoogle := a.GetCloud() == CloudGoogle && m.GetMethod() == MethodGoogle
		usesTenant := m.GetMethod() == MethodAzure && m.GetIssuer() == a.GetId()
		used = used || usesGoogle || usesTenant
		return !used
	})
	if !used {
		s.invitations.issuers.Delete(url)
	}
}

// putAgentIssuer adds or replaces a token issuer. The leader has already checked that it can verify the issuer's tokens.
func (s *State) putAgentIssuer(identity string, in *controlpb.AgentIssuer) base.Status {
	_, known := s.invitations.issuers.Get(in.GetUrl())
	tooLong := func(s string) bool { return len(s) > base.MaxIdentity }
	switch {
	case in.GetUrl() == "" || tooLong(in.GetUrl()) || tooLong(in.GetJwks()) || slices.ContainsFunc(in.GetAudiences(), tooLong):
		return base.Refuse(kafka.InvalidRequest, "the URLs and audiences of an issuer have 1 to %d bytes", base.MaxIdentity)
	case len(in.GetAudiences()) > maxAudiences:
		return base.Refuse(kafka.InvalidRequest, "issuer %s: %d audiences, at most %d", in.GetUrl(), len(in.GetAudiences()), maxAudiences)
	case !known && s.invitations.issuers.Len() >= maxAgentIssuers:
		return base.Refuse(kafka.PolicyViolation, "there are %d issuers, which is the limit: delete some with isthmus binding issuer delete", s.invitations.issuers.Len())
	}
	s.invitations.issuers.Set(in.GetUrl(), &controlpb.AgentIssuer{Url: in.GetUrl(), Audiences: base.Sorted(in.GetAudiences()), Jwks: in.GetJwks()})
	s.recordChange(identity, "", "", "put issuer %s with audiences [%s] and keys at %q", in.GetUrl(), strings.Join(in.GetAudiences(), " "), in.GetJwks())
	return base.Status{}
}

func (s *State) removeAgentIssuer(identity, url string) base.Status {
	if _, ok := s.invitations.issuers.Delete(url); !ok {
		return base.Refuse(kafka.ResourceNotFound, "the cluster's state has no issuer %.200q (one of --oidc-issuer goes only with that option)", url)
	}
	s.recordChange(identity, "", "", "remove issuer %s", url)
	return base.Status{}
}

// AgentIssuer returns the issuer with a URL, or nil. It is immutable.
func (s *Reader) AgentIssuer(url string) *controlpb.AgentIssuer {
	i, _ := s.invitations.issuers.Get(url)
	return i
}

// AgentIssuers returns the issuers in the state, by URL. They are immutable.
func (s *Reader) AgentIssuers() []*controlpb.AgentIssuer { return s.invitations.issuers.Values() }
