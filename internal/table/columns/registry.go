package columns

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/sr"
)

// ErrRegistry means that the schema registry can't be asked at the moment. Records that need it may fit later.
var ErrRegistry = errors.New("the schema registry doesn't answer")

const (
	registryTimeout = 10 * time.Second
	maxAnswer       = 4 << 20 // bytes
	maxReferences   = 100     // of one schema, including those of its references
)

// RegistryClient reads schemas from a Confluent-compatible registry, and caches them. It is safe for concurrent use.
type RegistryClient struct {
	client *sr.Client
	cache  *lru.Cache[int, *registered]
}

// registered is a schema of the registry, or the reason why an id has none that can be used.
type registered struct {
	id    int
	fault string
	avro  *avroSchema // nil: a JSON Schema

	title      string // of a JSON Schema
	properties []member
}

// document is the text of a schema, and the name by which another schema refers to it.
type document struct{ name, text string }

// NewRegistryClient returns a client for the registry at a URL, which may contain a user and a password. It sends no request.
func NewRegistryClient(address string, transport http.RoundTripper) (*RegistryClient, error) {
	address, user, password := withoutLogin(address)
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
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
	r.cache, err = lru.New[int, *registered](maxSchemas)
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

func (r *RegistryClient) cached(id int) (*registered, bool) {
	if r == nil {
		return nil, false
	}
	return r.cache.Get(id)
}

// fetch asks for a schema. It doesn't cache that one is missing, because it may be imported later.
func (r *RegistryClient) fetch(ctx context.Context, id int) (*registered, error) {
	if r == nil {
		return nil, fmt.Errorf("%w: start the agents that have the role jobs with --schema-registry", ErrRegistry)
	}
	schema, err := r.client.SchemaByID(ctx, id)
	var s *registered
	if err == nil {
		s, err = r.compile(ctx, id, schema)
	}
	answer, answered := errors.AsType[*sr.ResponseError](err)
	switch {
	case err == nil:
		r.cache.Add(id, s)
		return s, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case answered && answer.ErrorCode/100 == http.StatusNotFound: // the registry's own codes; a wrong URL has none
		return &registered{fault: fmt.Sprintf("the schema registry has no schema %d, or not all that it refers to", id)}, nil
	}
	return nil, fmt.Errorf("%w: schema %d: %w", ErrRegistry, id, err)
}

// compile parses a schema. It fails only if it can't get the schemas to which that one refers.
func (r *RegistryClient) compile(ctx context.Context, id int, schema sr.Schema) (*registered, error) {
	s := &registered{id: id}
	if schema.Type != sr.TypeAvro && (schema.Type != sr.TypeJSON || !json.Valid([]byte(schema.Schema))) {
		s.fault = fmt.Sprintf("schema %d is neither Avro nor a valid JSON Schema", id)
		return s, nil
	}
	documents, err := r.withReferences(ctx, nil, "", schema, map[sr.SchemaReference]bool{})
	if err != nil {
		return nil, err
	}
	if schema.Type == sr.TypeJSON {
		s.title = strings.ToValidUTF8(fmt.Sprintf("%.256s", gjson.Get(schema.Schema, "title").Str), "")
		s.properties = compileJSONSchema(documents)
	} else if s.avro, err = compileAvro(documents); err != nil {
		s.fault = fmt.Sprintf("schema %d is invalid: %v", id, err)
	}
	return s, nil
}

// withReferences appends a schema to some documents, after the schemas that it needs.
func (r *RegistryClient) withReferences(ctx context.Context, all []document, name string, schema sr.Schema, seen map[sr.SchemaReference]bool) ([]document, error) {
	for _, reference := range schema.References {
		if seen[reference] || len(seen) == maxReferences {
			continue // a missing type makes the schema invalid
		}
		seen[reference] = true
		needed, err := r.client.SchemaByVersion(ctx, reference.Subject, reference.Version)
		if err != nil {
			return nil, err
		}
		if all, err = r.withReferences(ctx, all, reference.Name, needed.Schema, seen); err != nil {
			return nil, err
		}
	}
	return append(all, document{name, schema.Schema}), nil
}
