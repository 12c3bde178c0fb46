package gcsstore

import (
	"context"
	"errors"
	"sync"
	"time"

	"cloud.google.com/go/auth"
	"cloud.google.com/go/auth/credentials"

	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// detect finds the application default credentials: a file that GOOGLE_APPLICATION_CREDENTIALS names (a key, or workload
// identity), those of gcloud, or the machine's service account.
func detect() (auth.TokenProvider, error) {
	return credentials.DetectDefault(&credentials.DetectOptions{Scopes: []string{"https://www.googleapis.com/auth/devstorage.read_write"}})
}

// tokens gets access tokens, which the library keeps until shortly before they expire.
type tokens struct {
	detect func() (auth.TokenProvider, error)

	mu       sync.Mutex
	provider auth.TokenProvider // nil: not found yet, or its token was refused
	last     string             // token that was returned last
	renewed  time.Time          // when the last token was refused
}

func newTokens(detect func() (auth.TokenProvider, error)) *tokens { return &tokens{detect: detect} }

const (
	tokenTimeout = 30 * time.Second
	renewAfter   = time.Minute // between two refused tokens. The server may refuse every token of an identity
)

// get returns an access token. The library doesn't stop looking for credentials when a context ends, so it does that in the
// background, and the next request benefits.
func (t *tokens) get(ctx context.Context) (string, error) {
	type result struct {
		token string
		err   error
	}
	done := make(chan result, 1)
	go func() {
		bounded, cancel := context.WithTimeout(remote.Apart(context.WithoutCancel(ctx)), tokenTimeout)
		defer cancel()
		token, err := t.fetch(bounded)
		done <- result{token, err}
	}()
	select {
	case r := <-done:
		if r.err != nil {
			return "", remote.CredentialsError{Err: r.err}
		}
		return r.token, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (t *tokens) fetch(ctx context.Context) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.provider == nil {
		found, err := t.detect()
		if err != nil {
			return "", err
		}
		t.provider = found
	}
	token, err := t.provider.Token(ctx)
	if err != nil {
		return "", err
	}
	if token.Value == "" {
		return "", errors.New("the credentials gave an empty token")
	}
	t.last = token.Value
	return token.Value, nil
}

// refused forgets a token that the server has refused, and the file that it came from, which may have changed. It reports
// whether it is worth asking for another.
func (t *tokens) refused(token string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last != token {
		return true // another request has renewed it
	}
	if !t.renewed.IsZero() && time.Since(t.renewed) < renewAfter {
		return false
	}
	if keeps, ok := t.provider.(interface{ Invalidate() }); ok { // it would return the same token until that expires
		keeps.Invalidate()
	}
	t.provider, t.renewed = nil, time.Now()
	return true
}
