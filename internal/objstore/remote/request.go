package remote

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// ErrTimeout is the cause if Limits.Timeout ended a request.
var ErrTimeout = errors.New("no answer in time")

// Request is one call of a store, with what is needed to classify its error.
type Request struct {
	Op     string // as in objstore.Error
	Name   string // the key, or the bucket if there is no key
	Write  bool   // it changes the bucket
	Caller context.Context
	sent   atomic.Bool // some of its headers were written
}

// Bound limits the time of requests.
type Bound func(context.Context) (context.Context, context.CancelFunc)

// Bound returns the limit for one request.
func (l Limits) Bound(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, l.Timeout, ErrTimeout)
}

// Begin limits a request's time and records whether anything of it is sent.
func Begin(ctx context.Context, bound Bound, op, name string, write bool) (*Request, context.Context, context.CancelFunc) {
	r := &Request{Op: op, Name: name, Write: write, Caller: ctx}
	ctx, cancel := bound(ctx)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		WroteHeaderField: func(string, []string) { r.sent.Store(true) },
	})
	return r, ctx, cancel
}

// Apart returns ctx for a request to another server, such as one for credentials. Request doesn't notice that it is sent.
func Apart(ctx context.Context) context.Context { return apart{ctx} }

type apart struct{ context.Context }

// Value hides the trace of Begin.
func (apart) Value(any) any { return nil }

// Refused forgets that something was sent, because the server has refused it and the request is sent again.
func (r *Request) Refused() { r.sent.Store(false) }

// Unknown returns the class for a request that may have been carried out.
func (r *Request) Unknown() error {
	if r.Write {
		return objstore.ErrUnknownOutcome
	}
	return objstore.ErrUnavailable
}

// Plain hides wrapped errors. Otherwise the timeout of a connection would look like the end of the caller's context.
func Plain(err error) error { return plain{err} }

type plain struct{ error }

// Advice describes what to try if a request gets no answer.
type Advice struct {
	Connect string // the server can't be reached
	Trust   string // its certificate isn't trusted
	Keys    string // there are no credentials
}

// NoAnswer returns the error for a request without an answer of the server. ctx is the context from Begin.
func (r *Request) NoAnswer(ctx context.Context, err error, try Advice) error {
	e := &objstore.Error{Op: r.Op, Name: r.Name, Cause: Plain(err)}
	if r.Caller.Err() != nil {
		e.Cause = objstore.ContextError(r.Caller)
		if r.Write && r.sent.Load() {
			e.Class = objstore.ErrUnknownOutcome
		}
		return e
	}
	if ctx.Err() != nil {
		e.Cause = Plain(fmt.Errorf("%w: %w", context.Cause(ctx), err))
	}
	e.Try, e.Class = r.classify(err, try)
	e.Explained = errors.Is(e.Class, objstore.ErrDenied) // there are no credentials
	return e
}

// temporary is an error of credentials that has its own advice. Temporary reports whether a later retry may succeed.
type temporary interface{ Temporary() bool }

// CredentialsError marks errors from getting credentials, to distinguish them from the bucket's.
type CredentialsError struct{ Err error }

// Error returns the message in one line. Azure's has several.
func (e CredentialsError) Error() string { return strings.Join(strings.Fields(e.Err.Error()), " ") }

func (e CredentialsError) Unwrap() error { return e.Err }

// classify classifies a request without an answer. If anything was sent, it may have been carried out.
func (r *Request) classify(err error, try Advice) (advice string, class error) {
	if errors.As(err, new(CredentialsError)) {
		var known temporary
		switch {
		case errors.As(err, new(net.Error)):
			return try.Connect, objstore.ErrUnavailable
		case !errors.As(err, &known):
			return try.Keys, objstore.ErrDenied
		case known.Temporary():
			return "", objstore.ErrUnavailable
		}
		return "", objstore.ErrDenied
	}
	if r.sent.Load() {
		return "", r.Unknown()
	}
	if IsTrust(err) {
		_, remedy := certs.Distrust(err, "give the endpoint a name that its certificate has", try.Trust)
		return remedy, objstore.ErrUnavailable
	}
	return try.Connect, objstore.ErrUnavailable
}

// attempts is the number of attempts for a request that may be repeated.
const attempts = 4

// Repeat calls send again if it fails with a temporary error, for requests that may be carried out twice. It doesn't
// repeat throttled requests: the caller knows all other requests to the bucket, and slows them down. longest limits the
// pause before each repetition. ctx is the context from Begin, so all attempts share its time.
func (r *Request) Repeat(ctx context.Context, longest time.Duration, send func() error) error {
	for attempt, wait := 1, 50*time.Millisecond; ; attempt, wait = attempt+1, 2*wait {
		err := send()
		passes := errors.Is(err, objstore.ErrUnavailable) || errors.Is(err, objstore.ErrUnknownOutcome)
		if !passes || attempt == attempts || ctx.Err() != nil {
			return err
		}
		if half := min(wait, longest) / 2; !sched.Pause(ctx, half+rand.N(half+1)) {
			if r.Caller.Err() != nil {
				return r.NoAnswer(ctx, err, Advice{})
			}
			return err
		}
		objstore.Repeat(ctx)
	}
}

// WithoutURL removes the URL from an error. The URL is long, and is a secret if it has a signature or names a resumable upload.
func WithoutURL(err error) error {
	if outer, ok := errors.AsType[*url.Error](err); ok {
		return outer.Err
	}
	return err
}
