package columns

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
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
	id     int
	fault  string
	fields []iceberg.Column // without names
	avro   *avro.Schema     // nil: a JSON Schema
	record bool             // the Avro schema is one of records
}

// NewRegistryClient returns a client for the registry at a URL, which may contain a user and a password. It sends no request.
func NewRegistryClient(address string, transport http.RoundTripper) (*RegistryClient, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, errors.New("the schema registry needs a URL, such as https://registry.example:8081") // the text may contain a password
	}
	options := []sr.ClientOpt{sr.UserAgent("isthmus"), sr.HTTPClient(&http.Client{Timeout: registryTimeout, Transport: bounded{transport}})}
	if password, ok := u.User.Password(); ok {
		options = append(options, sr.BasicAuth(u.User.Username(), password))
	}
	u.User = nil
	r := &RegistryClient{}
	if r.client, err = sr.NewClient(append(options, sr.URLs(u.String()))...); err != nil {
		return nil, err
	}
	r.cache, err = lru.New[int, *registered](maxSchemas)
	return r, err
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
	switch {
	case schema.Type == sr.TypeJSON && json.Valid([]byte(schema.Schema)):
		s.fields = jsonSchemaFields(gjson.Parse(schema.Schema))
	case schema.Type == sr.TypeAvro:
		texts, err := r.withReferences(ctx, schema, map[sr.SchemaReference]bool{})
		if err != nil {
			return nil, err
		}
		var named avro.SchemaCache
		for _, text := range texts {
			if s.avro, err = named.Parse(text); err != nil {
				return &registered{fault: fmt.Sprintf("schema %d is invalid: %v", id, err)}, nil
			}
		}
		root := s.avro.Root()
		s.fields, s.record = avroFields(root), root.Type == "record"
	default:
		s.fault = fmt.Sprintf("schema %d is neither Avro nor a valid JSON Schema", id)
	}
	return s, nil
}

// withReferences returns the text of a schema, after those that it needs.
func (r *RegistryClient) withReferences(ctx context.Context, schema sr.Schema, seen map[sr.SchemaReference]bool) (texts []string, err error) {
	for _, reference := range schema.References {
		if seen[reference] || len(seen) == maxReferences {
			continue // a missing type makes the schema invalid
		}
		seen[reference] = true
		needed, err := r.client.SchemaByVersion(ctx, reference.Subject, reference.Version)
		if err != nil {
			return nil, err
		}
		more, err := r.withReferences(ctx, needed.Schema, seen)
		if err != nil {
			return nil, err
		}
		texts = append(texts, more...)
	}
	return append(texts, schema.Schema), nil
}
