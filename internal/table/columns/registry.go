package columns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// ErrRegistry means that the schema registry can't be asked at the moment. Records that need it may fit later.
var ErrRegistry = errors.New("the schema registry doesn't answer")

const (
	registryTimeout = 10 * time.Second
	maxAnswer       = 4 << 20 // bytes
)

// RegistryClient reads schemas from a Confluent-compatible registry, and caches them. It is safe for concurrent use.
type RegistryClient struct {
	client *sr.Client
	cache  *lru.Cache[int32, *registered]
}

// NewRegistryClient returns a client for the registry at a URL, which may contain a user and a password. It sends no request.
func NewRegistryClient(address string, transport http.RoundTripper) (*RegistryClient, error) {
	address, user, password := withoutLogin(address)
	u, err := url.Parse(address)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return nil, errors.New("the schema registry needs a URL, such as https://registry.example:8081") // the text may contain a password
	}
	options := []sr.ClientOpt{sr.UserAgent("isthmus"), sr.HTTPClient(&http.Client{Timeout: registryTimeout, Transport: bounded{transport}})}
	if user != "" || password != "" {
		options = append(options, sr.BasicAuth(user, password))
	}
	r := &RegistryClient{}
	if r.client, err = sr.NewClient(append(options, sr.URLs(u.String()))...); err != nil {
		return nil, err
	}
	r.cache, err = lru.New[int32, *registered](maxSchemas)
	return r, err
}

// withoutLogin takes USER:PASSWORD@ out of a URL. People paste passwords as they got them, with /, # or ?, so the last @ ends the password.
// Escapes such as %2F are decoded, unless a % in the text is no escape.
func withoutLogin(address string) (rest, user, password string) {
	scheme, rest, _ := strings.Cut(strings.TrimSpace(address), "://")
	at := strings.LastIndexByte(rest, '@')
	user, password, _ = strings.Cut(rest[:max(at, 0)], ":")
	unescaped := func(s string) string {
		if plain, err := url.PathUnescape(s); err == nil {
			return plain
		}
		return s
	}
	return scheme + "://" + rest[at+1:], unescaped(user), unescaped(password)
}

// bounded limits the size of answers.
type bounded struct{ http.RoundTripper }

func (b bounded) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := b.RoundTripper.RoundTrip(r)
	if err == nil {
		answer.Body = struct {
			io.Reader
			io.Closer
		}{io.LimitReader(answer.Body, maxAnswer), answer.Body}
	}
	return answer, err
}

func (r *RegistryClient) cached(id int32) (*registered, bool) {
	if r == nil {
		return nil, false
	}
	return r.cache.Get(id)
}

// fetch asks for a schema. It doesn't cache that one is missing, because it may be imported later.
func (r *RegistryClient) fetch(ctx context.Context, id int32) (*registered, error) {
	if r == nil {
		return nil, fmt.Errorf("%w: give the topic its registry with isthmus topic alter --registry and isthmus schema import, "+
			"or start the agents that have the role jobs with --schema-registry", ErrRegistry)
	}
	found, err := r.client.SchemaByID(ctx, int(id))
	b := &schemapb.Bundle{}
	if err == nil {
		b.Schema, err = r.withImports(ctx, b, found, map[sr.SchemaReference]int32{})
	}
	answer, answered := errors.AsType[*sr.ResponseError](err)
	switch {
	case err == nil:
		s := compile(id, b)
		r.cache.Add(id, s)
		return s, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case answered && answer.ErrorCode/100 == http.StatusNotFound: // the registry's own codes; a wrong URL has none
		return &registered{fault: fmt.Sprintf("the schema registry has no schema %d, or not all that it refers to", id)}, nil
	}
	return nil, fmt.Errorf("%w: schema %d: %w", ErrRegistry, id, err)
}

// withImports returns a schema for a bundle, to which it adds those that the schema needs. ids numbers them.
func (r *RegistryClient) withImports(ctx context.Context, b *schemapb.Bundle, found sr.Schema, ids map[sr.SchemaReference]int32) (*schemapb.Schema, error) {
	s := &schemapb.Schema{Id: int32(len(ids) + 1), Type: found.Type.String(), Text: found.Schema}
	for _, reference := range found.References {
		if ids[reference] == 0 && len(ids) < schema.MaxReferences { // beyond that, a missing type makes the schema invalid
			ids[reference] = int32(len(ids) + 2)
			needed, err := r.client.SchemaByVersion(ctx, reference.Subject, reference.Version)
			if err != nil {
				return nil, err
			}
			imported, err := r.withImports(ctx, b, needed.Schema, ids)
			if err != nil {
				return nil, err
			}
			b.Imports = append(b.Imports, imported)
		}
		s.References = append(s.References, &schemapb.Reference{Name: reference.Name, Id: ids[reference]})
	}
	return s, nil
}
