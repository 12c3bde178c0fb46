package identity

import (
	"context"
	"net/http"
	"time"

	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
)

const maxTokenLife = 300 * time.Second

// Issuer is an accepted issuer of tokens.
type Issuer struct {
	URL     string // exactly as in its tokens
	JWKS    string // URL of its keys; empty: from its configuration below URL
	Account string // the account of its tokens; empty: any
}

// OIDCOptions configure the accepted issuers.
type OIDCOptions struct {
	Issuers []Issuer
	// RequireBound refuses tokens without nonce and claim. A role then needs sts:TagGetWebIdentityToken.
	RequireBound bool
	Insecure     bool // URLs may use http beyond loopback: then somebody on the network can forge any identity
	Limits       CallLimits
	Now          func() time.Time
	Transport    http.RoundTripper // default: a new one
}

// OIDC verifies proofs by aws-oidc.
type OIDC struct {
	signatures
	bound bool
	used  *usedProofs
}

// NewOIDC reports all configuration errors at once. It sends no request.
func NewOIDC(o OIDCOptions) (*OIDC, error) {
	s, err := newSignatures(o)
	return &OIDC{signatures: s, bound: o.RequireBound, used: newUsedProofs(seenTokens)}, err
}

func (v *OIDC) Method() string { return MethodOIDC }

// claims are the claims of a token that are checked.
type claims struct {
	Issuer    string           `json:"iss"`
	Subject   string           `json:"sub"`
	Audience  jwt.Audience     `json:"aud"`
	Expires   *jwt.NumericDate `json:"exp"`
	NotBefore *jwt.NumericDate `json:"nbf"`
	Issued    *jwt.NumericDate `json:"iat"`
	ID        string           `json:"jti"`
	STS       *stsClaims       `json:"https://sts.amazonaws.com/"`
}

type stsClaims struct {
	Account     string            `json:"aws_account"`
	RequestTags map[string]string `json:"request_tags"`
}

// Authenticate verifies a token with the keys of its issuer, which must be configured.
func (v *OIDC) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	if err := c.check(); err != nil {
		return Proven{}, err
	}
	now := v.now()
	i, payload, err := v.verify(ctx, now, proof, peer)
	if err != nil {
		return Proven{}, err
	}
	said, err := parseClaims(payload)
	if err != nil {
		return Proven{}, causef(ErrRefused, err, "", "the claims of the token of %s", i.URL)
	}
	return v.accept(now, c, i, said)
}

// parseClaims refuses duplicate names and names that differ in case.
func parseClaims(payload []byte) (said claims, err error) {
	err = json.Unmarshal(payload, &said)
	return said, err
}

// accept checks the claims of a token with a valid signature.
func (v *OIDC) accept(now time.Time, c Challenge, i *issuer, said claims) (Proven, error) {
	refuse := func(try, format string, args ...any) (Proven, error) {
		return Proven{}, failf(ErrRefused, try, "the token "+format, args...)
	}
	audience := Audience(c.Server)
	switch {
	case said.Issuer != i.URL:
		return refuse("", "is not from the issuer that it claims")
	case len(said.Audience) != 1 || said.Audience[0] != audience:
		return refuse("ask for that audience and no other", "is for %.200q, but must be for %s alone", []string(said.Audience), audience)
	case said.Expires == nil || said.Issued == nil:
		return refuse("", "does not say when it was issued and expires")
	case said.ID == "", len(said.ID) > 256:
		return refuse("", "has no id, or one of more than 256 bytes, so that it could be used twice")
	case said.Subject == "" || len(said.Subject) > 2048:
		return refuse("", "names nobody")
	}
	issued, expires := said.Issued.Time(), said.Expires.Time()
	switch {
	case expires.Sub(issued) > maxTokenLife || !expires.After(issued):
		return refuse("request one that is valid for at most 300 s", "is valid from %s to %s, but must be valid for up to %s", formatTime(issued), formatTime(expires), maxTokenLife)
	case issued.Sub(now) > maxSkew:
		return Proven{}, failf(ErrClock, "set the control plane's clock by NTP", "the token was issued at %s, but the control plane's clock says %s", formatTime(issued), formatTime(now))
	case said.NotBefore != nil && said.NotBefore.Time().Sub(now) > maxSkew:
		return refuse("", "is not valid before %s", formatTime(said.NotBefore.Time()))
	case !expires.After(now):
		return refuse("log in with a new one; if it is new, set the control plane's clock by NTP", "expired at %s, and it is %s", formatTime(expires), formatTime(now))
	}
	p := Proven{Method: MethodOIDC, Issuer: i.URL, Subject: said.Subject, Expires: expires}
	if err := said.checkAccount(i, &p); err != nil {
		return Proven{}, err
	}
	var err error
	if p.Bound, err = said.boundTo(c); err != nil {
		return Proven{}, err
	}
	if v.bound && !p.Bound {
		return refuse("allow sts:TagGetWebIdentityToken to the agent's role", "is not bound to this login, which this control plane requires")
	}
	if err := v.used.add(now, i.URL, i.URL+" "+said.ID, expires.Add(maxSkew)); err != nil {
		return Proven{}, err
	}
	return p, nil
}

// checkAccount checks that the account of the token is that of its subject and the configured one.
func (said claims) checkAccount(i *issuer, p *Proven) error {
	if said.STS != nil {
		p.Account = said.STS.Account
	}
	if i.Account != "" && p.Account != i.Account {
		return failf(ErrRefused, "", "the token is for account %.20q, but its issuer belongs to account %s", p.Account, i.Account)
	}
	if said.STS == nil {
		return nil
	}
	a, err := parseARN(said.Subject)
	if err != nil || a.service != "iam" || a.account != said.STS.Account {
		return failf(ErrRefused, "", "the token's subject %.200q is not one of its account %.20q", said.Subject, said.STS.Account)
	}
	return nil
}

// boundTo reports whether a token has the nonce and claim of c. Other values, or only one of them, are an error.
func (said claims) boundTo(c Challenge) (bool, error) {
	var nonce, claim string
	if said.STS != nil {
		nonce, claim = said.STS.RequestTags[tagNonce], said.STS.RequestTags[tagClaim]
	}
	switch {
	case nonce == "" && claim == "":
		return false, nil
	case nonce != c.nonce():
		return false, failf(ErrRefused, "log in with a new proof", "the token is bound to another nonce")
	case claim != c.claim():
		return false, failf(ErrRefused, "", "the token is bound to another group, agent, roles or certificate than the login names")
	}
	return true, nil
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
