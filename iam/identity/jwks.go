package identity

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
)

const (
	maxJWKS      = 256 << 10
	maxKeys      = 64
	keysFresh    = time.Hour        // then they are fetched again
	keysValid    = 24 * time.Hour   // how long they are used if the issuer does not answer
	keysInterval = 15 * time.Second // minimum time between two requests, whatever key ids tokens have
)

// keySet has the keys of an issuer. It keeps them, so logins work while the issuer is unreachable. It fetches
// unknown keys, but rarely: otherwise a client could cause requests with invented key ids.
type keySet struct {
	client   *http.Client
	issuer   string
	jwks     string // empty: from the issuer's configuration
	insecure bool

	mu        sync.Mutex
	set       []jose.JSONWebKey
	fetchedAt time.Time
	lastFetch time.Time
	fetching  chan struct{} // closed when the current request has ended; nil: none
	lastError error         // of the last request
}

// find returns the key with an id and an algorithm. It waits only for unknown keys.
func (k *keySet) find(ctx context.Context, now time.Time, kid string, algorithm jose.SignatureAlgorithm) (any, error) {
	key, asking, asked := k.lookup(now, kid, algorithm)
	if key != nil {
		return key, nil
	}
	if asking != nil {
		select {
		case <-asking:
		case <-ctx.Done():
			return nil, causef(ErrUnavailable, ctx.Err(), "", "wait for the keys of %s", k.issuer)
		}
		if key, _, _ = k.lookup(now, kid, algorithm); key != nil {
			return key, nil
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case k.lastError != nil:
		return nil, causef(ErrUnavailable, k.lastError, "the control plane must reach the issuer by HTTPS", "the keys of %s", k.issuer)
	case !asked:
		return nil, failf(ErrUnavailable, "log in again in a minute", "%s had no key %.60q for %s a moment ago", k.issuer, kid, algorithm)
	default:
		return nil, failf(ErrRefused, "", "%s has no key %.60q for %s", k.issuer, kid, algorithm)
	}
}

// lookup returns a known key, and starts a request to the issuer if one is due. asked reports whether it
// has started one.
func (k *keySet) lookup(now time.Time, kid string, algorithm jose.SignatureAlgorithm) (key any, asking chan struct{}, asked bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	age := now.Sub(k.fetchedAt).Abs()
	if !k.fetchedAt.IsZero() && age < keysValid {
		key = k.byID(kid, algorithm)
	}
	due := k.lastFetch.IsZero() || now.Sub(k.lastFetch).Abs() >= keysInterval
	if k.fetching == nil && due && (key == nil || age >= keysFresh) {
		k.lastFetch, k.fetching, asked = now, make(chan struct{}), true
		go k.refresh(now, k.fetching)
	}
	return key, k.fetching, asked
}

// byID returns the matching key. If two match, it returns none.
func (k *keySet) byID(kid string, algorithm jose.SignatureAlgorithm) any {
	var found any
	for _, key := range k.set {
		if key.KeyID != kid || !fits(key, algorithm) {
			continue
		}
		if found != nil {
			return nil
		}
		found = key.Key
	}
	return found
}

func fits(key jose.JSONWebKey, algorithm jose.SignatureAlgorithm) bool {
	if (key.Algorithm != "" && key.Algorithm != string(algorithm)) || (key.Use != "" && key.Use != "sig") {
		return false
	}
	switch pub := key.Key.(type) {
	case *ecdsa.PublicKey:
		return (algorithm == jose.ES384 && pub.Curve == elliptic.P384()) || (algorithm == jose.ES256 && pub.Curve == elliptic.P256())
	case *rsa.PublicKey:
		return (algorithm == jose.RS256 || algorithm == jose.RS384 || algorithm == jose.RS512 || algorithm == jose.PS256) && pub.Size() >= 256
	default:
		return false
	}
}

// refresh fetches the keys. It continues if the callers that wait for it disconnect.
func (k *keySet) refresh(now time.Time, done chan struct{}) {
	ctx, cancel := context.WithTimeout(context.Background(), stsTimeout)
	defer cancel()
	set, err := k.fetch(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.lastError = err; err == nil {
		k.set, k.fetchedAt = set, now
	}
	k.fetching = nil
	close(done)
}

func (k *keySet) fetch(ctx context.Context) ([]jose.JSONWebKey, error) {
	from := k.jwks
	if from == "" {
		var configuration struct {
			Issuer string `json:"issuer"`
			JWKS   string `json:"jwks_uri"`
		}
		body, err := k.get(ctx, strings.TrimSuffix(k.issuer, "/")+"/.well-known/openid-configuration")
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(body, &configuration); err != nil {
			return nil, fmt.Errorf("its configuration: %w", err)
		}
		if configuration.Issuer != k.issuer {
			return nil, fmt.Errorf("its configuration names another issuer, %.200q", configuration.Issuer)
		}
		if _, err := parseServiceURL(configuration.JWKS, k.insecure); err != nil {
			return nil, fmt.Errorf("the URL of its keys: %w", err)
		}
		from = configuration.JWKS
	}
	body, err := k.get(ctx, from)
	if err != nil {
		return nil, err
	}
	return parseJWKS(body)
}

func (k *keySet) get(ctx context.Context, url string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	r.Header.Set("User-Agent", "isthmus")
	reply, err := k.client.Do(r)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	if reply.StatusCode == http.StatusUnauthorized || reply.StatusCode == http.StatusForbidden {
		return nil, fmt.Errorf("%s answered %d, but must answer without a login (at Kubernetes, publish a copy of the keys, or bind the cluster role "+
			"system:service-account-issuer-discovery to the group system:unauthenticated)", url, reply.StatusCode)
	}
	if reply.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answered %d; redirects are not followed", url, reply.StatusCode)
	}
	body, err := readBounded(reply.Body, maxJWKS)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", url, err)
	}
	return body, nil
}

// parseJWKS returns the public keys of supported types and ignores others.
func parseJWKS(body []byte) ([]jose.JSONWebKey, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(body, &set); err != nil {
		return nil, fmt.Errorf("its keys: %w", err)
	}
	if len(set.Keys) > maxKeys {
		return nil, fmt.Errorf("it has %d keys, the limit is %d", len(set.Keys), maxKeys)
	}
	var public []jose.JSONWebKey
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if err := key.UnmarshalJSON(raw); err != nil || !key.Valid() || !key.IsPublic() {
			continue // an unsupported type, or invalid: tokens with this key are refused
		}
		public = append(public, key)
	}
	if len(public) == 0 {
		return nil, errors.New("it has no key that can be used")
	}
	return public, nil
}
