package identity

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
	lru "github.com/hashicorp/golang-lru/v2"
)

// bearerAlgorithms are those of Kafka clients' tokens. None of them uses a shared secret.
var bearerAlgorithms = []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.ES256, jose.ES384}

// bearerWait is how long logins wait for a request to an issuer. Kafka clients give up soon, and other logins wait behind them.
const bearerWait = 3 * time.Second

// Bearer is the token of a Kafka client. It is not verified yet.
type Bearer struct {
	Issuer string
	jwt    *jwt.JSONWebToken
}

// ParseBearer reads the fields that select a key. It ignores keys and key URLs in the token.
func ParseBearer(raw []byte) (Bearer, error) {
	if len(raw) > maxToken {
		return Bearer{}, failf(ErrMalformed, "", "the token has %d bytes, the limit is %d", len(raw), maxToken)
	}
	parsed, err := jwt.ParseSigned(string(raw), bearerAlgorithms)
	if err != nil || len(parsed.Headers) != 1 { // the error may quote the token
		return Bearer{}, failf(ErrMalformed, "unsecured and opaque tokens don't work", "the token is not a JSON Web Token that is signed with one of %v", bearerAlgorithms)
	}
	var unsure struct {
		Issuer string `json:"iss"`
	}
	if err := parsed.UnsafeClaimsWithoutVerification(&unsure); err != nil {
		return Bearer{}, failf(ErrMalformed, "", "the token's claims are not JSON, or its issuer is not a text")
	}
	return Bearer{unsure.Issuer, parsed}, nil
}

// SameIssuer reports whether a token's issuer is a configured one. A tenant of Azure has an issuer for each version of tokens.
func SameIssuer(configured, said string) bool {
	global := func(url string) bool {
		return strings.HasPrefix(url, azureIssuers[0].before) || strings.HasPrefix(url, azureIssuers[1].before)
	}
	tenant := AzureTenant(configured)
	return configured == said || (tenant != "" && tenant == AzureTenant(said) && global(configured) && global(said))
}

// CheckBearerURLs returns an error unless keys can be fetched safely from an issuer, or from keys if that is not empty.
func CheckBearerURLs(issuer, keys string) error {
	if keys != "" && issuer != "" {
		issuer = keys // then the issuer is only a name
	}
	if _, err := parseServiceURL(issuer, false); err != nil {
		return fmt.Errorf("its URL: %w", err)
	}
	return nil
}

// BearerKeys keeps the keys of issuers that come and go while the program runs.
type BearerKeys struct {
	client *http.Client
	sets   *lru.Cache[[2]string, *keySet]
}

// NewBearerKeys sends no request. A nil transport is the default.
func NewBearerKeys(t http.RoundTripper) *BearerKeys {
	sets, _ := lru.New[[2]string, *keySet](4096) // fails only for a size below 1
	return &BearerKeys{newHTTPClient(t), sets}
}

// BearerClaims are the claims of a token that is genuine and valid at the moment.
type BearerClaims struct {
	All     map[string]any // numbers keep their digits
	Expires time.Time
}

// Verify checks a token's signature and times. The caller has checked that it accepts the token's issuer, which Verify asks for its keys
// unless keysURL is set. Clocks may differ by a minute.
func (b *BearerKeys) Verify(ctx context.Context, now time.Time, t Bearer, keysURL string) (BearerClaims, error) {
	set := &keySet{client: b.client, issuer: t.Issuer, jwks: keysURL}
	if had, ok, _ := b.sets.PeekOrAdd([2]string{t.Issuer, keysURL}, set); ok {
		set = had
	}
	header := t.jwt.Headers[0]
	key, err := set.findSoon(ctx, now, header.KeyID, jose.SignatureAlgorithm(header.Algorithm))
	if err != nil {
		return BearerClaims{}, err
	}
	var payload json.RawMessage
	if err := t.jwt.Claims(key, &payload); err != nil {
		return BearerClaims{}, failf(ErrRefused, "", "the token is not signed by the key %.60q of %s", header.KeyID, t.Issuer)
	}
	var times struct {
		Expires   *jwt.NumericDate `json:"exp"`
		NotBefore *jwt.NumericDate `json:"nbf"`
		Issued    *jwt.NumericDate `json:"iat"`
	}
	var said BearerClaims
	all := json.NewDecoder(bytes.NewReader(payload))
	all.SetNumberType(json.UnmarshalJSONNumber)
	const clocks = "if the token is new, set the clocks of the issuer and the control plane by NTP"
	switch {
	case all.Decode(&said.All) != nil || json.Unmarshal(payload, &times) != nil:
		return said, failf(ErrRefused, "", "the token has a claim twice, or a time that is not a number")
	case times.Expires == nil:
		return said, failf(ErrRefused, "", "the token does not say when it expires")
	case now.Sub(times.Expires.Time()) > maxSkew:
		return said, failf(ErrRefused, clocks, "the token expired at %s, and it is %s", formatTime(times.Expires.Time()), formatTime(now))
	}
	for _, from := range []*jwt.NumericDate{times.NotBefore, times.Issued} {
		if from != nil && from.Time().Sub(now) > maxSkew {
			return said, failf(ErrClock, clocks, "the token is not valid before %s, and it is %s", formatTime(from.Time()), formatTime(now))
		}
	}
	said.Expires = times.Expires.Time()
	return said, nil
}

// findSoon is find for callers that others wait behind. All of them together wait bearerWait for one request to the issuer.
func (k *keySet) findSoon(ctx context.Context, now time.Time, kid string, algorithm jose.SignatureAlgorithm) (any, error) {
	wait := bearerWait
	k.mu.Lock()
	if k.fetching != nil {
		wait -= now.Sub(k.lastFetch).Abs()
	}
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	return k.find(ctx, now, kid, algorithm)
}
