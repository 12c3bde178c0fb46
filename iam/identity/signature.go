package identity

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
)

const maxToken = 16 << 10

// algorithms are the accepted signature algorithms. None of them uses a shared secret.
var algorithms = []jose.SignatureAlgorithm{jose.ES384, jose.RS256}

// signatures verify who signed a token. All methods with tokens use them; each checks the claims by its own rules.
type signatures struct {
	issuers map[string]*issuer
	limits  *tokenLimiter
	now     func() time.Time
}

type issuer struct {
	Issuer
	keys *keySet
}

// newSignatures reports all configuration errors at once. It sends no request.
func newSignatures(o OIDCOptions) (signatures, error) {
	v := signatures{issuers: map[string]*issuer{}, limits: newTokenLimiter(o.Limits), now: o.Now}
	if v.now == nil {
		v.now = time.Now
	}
	var faults []error
	if len(o.Issuers) == 0 {
		faults = append(faults, errors.New("no issuer is accepted: name one with --oidc-issuer"))
	}
	client := newHTTPClient(o.Transport)
	for _, i := range o.Issuers {
		if _, err := parseServiceURL(i.URL, o.Insecure); err != nil {
			faults = append(faults, fmt.Errorf("the issuer: %w", err))
		}
		if i.JWKS != "" {
			if _, err := parseServiceURL(i.JWKS, o.Insecure); err != nil {
				faults = append(faults, fmt.Errorf("the keys of the issuer %s: %w", i.URL, err))
			}
		}
		if i.Account != "" && !hasOnly(i.Account, 12, 12, digits) {
			faults = append(faults, fmt.Errorf("the account %.20q of the issuer %s is not 12 digits", i.Account, i.URL))
		}
		if v.issuers[i.URL] != nil {
			faults = append(faults, fmt.Errorf("the issuer %s is named twice", i.URL))
		}
		v.issuers[i.URL] = &issuer{Issuer: i, keys: &keySet{client: client, issuer: i.URL, jwks: i.JWKS, insecure: o.Insecure}}
	}
	return v, errors.Join(faults...)
}

// Of returns the accepted issuers.
func (v *signatures) Of() []string { return slices.Sorted(maps.Keys(v.issuers)) }

// verify returns the claims of a token with a valid signature, and its issuer.
func (v *signatures) verify(ctx context.Context, now time.Time, proof []byte, peer Peer) (*issuer, json.RawMessage, error) {
	token, err := parseToken(proof)
	if err != nil {
		return nil, nil, err
	}
	i := v.issuers[token.issuer]
	if i == nil {
		return nil, nil, failf(ErrRefused, "add it with --oidc-issuer if its account may log in", "this control plane does not accept tokens of issuer %.200q", token.issuer)
	}
	if err := v.limits.mayVerify(now, peer.Address); err != nil {
		return nil, nil, err
	}
	key, err := i.keys.find(ctx, now, token.kid, token.algorithm)
	if err != nil {
		return nil, nil, err
	}
	var payload json.RawMessage
	if err := token.jwt.Claims(key, &payload); err != nil {
		v.limits.countForged(now, peer.Address)
		return nil, nil, causef(ErrRefused, err, "", "the token is not signed by the key %.60q of %s", token.kid, i.URL)
	}
	if err := v.limits.allow(now, peer.Address, token); err != nil {
		return nil, nil, err
	}
	return i, payload, nil
}

// token is a token that is not verified yet.
type token struct {
	jwt                  *jwt.JSONWebToken
	issuer, subject, kid string
	algorithm            jose.SignatureAlgorithm
}

// parseToken reads the fields that select a key. It ignores keys and key URLs in the token.
func parseToken(proof []byte) (token, error) {
	if len(proof) > maxToken {
		return token{}, failf(ErrMalformed, "", "the token has %d bytes, the limit is %d", len(proof), maxToken)
	}
	parsed, err := jwt.ParseSigned(string(proof), algorithms)
	if err != nil {
		return token{}, causef(ErrMalformed, err, "ask for ES384", "the proof is not a token signed with ES384 or RS256")
	}
	if len(parsed.Headers) != 1 {
		return token{}, failf(ErrMalformed, "", "the token has %d signatures, but needs exactly one", len(parsed.Headers))
	}
	h := parsed.Headers[0]
	if !printable(h.KeyID, 256) {
		return token{}, failf(ErrMalformed, "", "the token does not name its key, or not in 256 printable characters")
	}
	var unsure struct {
		Issuer  string `json:"iss"`
		Subject string `json:"sub"`
	}
	if err := parsed.UnsafeClaimsWithoutVerification(&unsure); err != nil {
		return token{}, causef(ErrMalformed, err, "", "the token's claims are not JSON")
	}
	return token{jwt: parsed, issuer: unsure.Issuer, subject: unsure.Subject, kid: h.KeyID, algorithm: jose.SignatureAlgorithm(h.Algorithm)}, nil
}

func printable(s string, most int) bool {
	return s != "" && len(s) <= most && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}
