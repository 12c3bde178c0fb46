package gcsstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"cloud.google.com/go/auth"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/conditional"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// Store is a bucket. Its methods are safe for concurrent use.
type Store struct {
	cfg       Config
	endpoint  string
	client    *http.Client
	transport *remote.Transport
	tokens    *tokens // nil: requests have no credentials
}

// New returns a store. It sends no request, and looks for credentials at the first one.
func New(c Config) (*Store, error) {
	invalid := func(err error, try string) error {
		return &objstore.Error{Op: "open", Name: c.name(), Class: objstore.ErrInvalid, Cause: err, Try: try}
	}
	if err := c.Validate(); err != nil {
		return nil, invalid(err, "")
	}
	endpoint, err := c.endpoint()
	if err != nil {
		return nil, invalid(err, "")
	}
	transport, err := remote.NewTransport(c.Limits, c.CAFile)
	if err != nil {
		return nil, invalid(err, "set ca= to a readable PEM file")
	}
	s := &Store{cfg: c, endpoint: endpoint, transport: transport, client: remote.NewClient(transport)}
	if c.SendsTokens() {
		find := detect
		if c.Credentials != nil {
			find = func() (auth.TokenProvider, error) { return c.Credentials, nil }
		}
		s.tokens = newTokens(find)
	}
	return s, nil
}

// name returns the bucket as a URL, for errors.
func (c Config) name() string { return "gs://" + c.Bucket }

// String describes the store in logs.
func (s *Store) String() string {
	if s.cfg.Endpoint == "" {
		return s.cfg.name()
	}
	return s.cfg.name() + " at " + s.cfg.Endpoint
}

// Close implements objstore.Store.
func (s *Store) Close() error {
	s.transport.CloseIdleConnections()
	return nil
}

// WriteInterval implements objstore.Limited.
func (s *Store) WriteInterval() time.Duration { return s.cfg.WriteInterval }

// bucketURL returns the address of the bucket's objects. kind is "" or "/upload".
func (s *Store) bucketURL(kind string) string {
	return s.endpoint + kind + "/storage/v1/b/" + url.PathEscape(s.cfg.Bucket) + "/o"
}

func (s *Store) objectURL(key string) string { return s.bucketURL("") + "/" + url.PathEscape(key) }

// call is one HTTP request.
type call struct {
	method, url string
	header      map[string]string
	body        [][]byte
	session     bool // the URL belongs to a resumable upload; it is a secret, so no token is needed
}

// send sends a request, and sends it again if the server refuses the access token and there is another. An error status
// becomes an *answer. The caller closes the body of the response.
func (s *Store) send(ctx context.Context, r *remote.Request, c call) (*http.Response, error) {
	if s.tokens == nil || c.session {
		return s.sendWith(ctx, c, "")
	}
	token, err := s.tokens.get(ctx)
	if err != nil {
		return nil, err
	}
	response, err := s.sendWith(ctx, c, token)
	var a *answer
	if !errors.As(err, &a) || a.status != http.StatusUnauthorized || !s.tokens.refused(token) {
		return response, err
	}
	r.Refused()
	if token, err = s.tokens.get(ctx); err != nil {
		return nil, err
	}
	return s.sendWith(ctx, c, token)
}

func (s *Store) sendWith(ctx context.Context, c call, token string) (*http.Response, error) {
	body := remote.NewBody(c.body)
	defer body.Release()
	var reader io.Reader = http.NoBody
	if body.Size() > 0 {
		reader = body
	}
	request, err := http.NewRequestWithContext(ctx, c.method, c.url, reader)
	if err != nil {
		return nil, remote.WithoutURL(err)
	}
	request.ContentLength = body.Size()
	request.Header.Set("User-Agent", "isthmus")
	for name, value := range c.header {
		request.Header.Set(name, value)
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := conditional.Client(ctx, s.client).Do(request)
	if err != nil {
		return nil, remote.WithoutURL(err)
	}
	if response.StatusCode < 300 || (c.session && response.StatusCode == http.StatusPermanentRedirect) {
		return response, nil
	}
	defer response.Body.Close()
	return nil, readAnswer(response)
}

// receive sends a request and decodes the JSON of its response into v, unless v is nil.
func (s *Store) receive(ctx context.Context, r request, c call, v any) error {
	response, err := s.send(ctx, r.Request, c)
	if err != nil {
		return r.failed(ctx, err)
	}
	defer response.Body.Close()
	if v == nil {
		_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxAnswer)) // so that the connection can be used again
		return nil
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, maxAnswer)).Decode(v); err != nil {
		return r.failed(ctx, fmt.Errorf("read the response: %w", err))
	}
	return nil
}

// maxAnswer limits a response that isn't an object, in bytes. A list of 1000 keys is the longest.
const maxAnswer = 16 << 20
