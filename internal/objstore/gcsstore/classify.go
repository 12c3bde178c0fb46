package gcsstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

const (
	tryBucket  = "create the bucket, or check its name and endpoint"
	tryDenied  = "check the bucket's IAM policy and your identity (gcloud auth list)"
	tryKey     = "check the state of the bucket's key in Cloud KMS, and that the service agent of Cloud Storage may use it"
	tryConnect = "check the endpoint, DNS and firewall rules"
	tryTrust   = "set the server's CA with ?ca=FILE"
	tryKeys    = "set GOOGLE_APPLICATION_CREDENTIALS to a key file, run gcloud auth application-default login, or attach a service account"
)

// answer is an error status of the server.
type answer struct {
	status          int
	reason, message string // may be empty
	date            string // the header
	foreign         bool   // nothing shows that the store has sent it, and not a proxy
}

func (a *answer) Error() string {
	text := fmt.Sprintf("status %d", a.status)
	if a.reason != "" {
		text += " " + a.reason
	}
	if a.message != "" {
		text += " (" + a.message + ")"
	}
	return text
}

// readAnswer reads the reason of an error. It is JSON, or plain text if an object was asked for.
func readAnswer(response *http.Response) *answer {
	a := &answer{status: response.StatusCode, date: response.Header.Get("Date"), foreign: true}
	body, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if err != nil {
		return a // the status is enough
	}
	var detail struct {
		Error struct {
			Message string
			Errors  []struct{ Reason string }
		}
	}
	switch {
	case json.Unmarshal(body, &detail) == nil:
		a.message = detail.Error.Message
		if len(detail.Error.Errors) > 0 {
			a.reason = detail.Error.Errors[0].Reason
		}
		a.foreign = a.reason == "" && a.message == ""
	case len(body) <= 300 && !strings.HasPrefix(strings.TrimSpace(string(body)), "<"):
		a.message = strings.TrimSpace(string(body))
		a.foreign = !strings.HasPrefix(a.message, "No such object")
	}
	return a
}

// request is one call of the store.
type request struct{ *remote.Request }

// begin limits a request's time and records whether anything of it was sent.
func (s *Store) begin(ctx context.Context, op, name string, write bool) (request, context.Context, context.CancelFunc) {
	r, ctx, cancel := remote.Begin(ctx, s.cfg.Bound, op, name, write)
	return request{r}, ctx, cancel
}

// failed converts an error of send to an *objstore.Error. ctx is the context from begin.
func (r request) failed(ctx context.Context, err error) error {
	var a *answer
	if !errors.As(err, &a) {
		return r.NoAnswer(ctx, err, remote.Advice{Connect: tryConnect, Trust: tryTrust, Keys: tryKeys})
	}
	e := &objstore.Error{Op: r.Op, Name: r.Name, Cause: a}
	e.Try, e.Class = r.answered(a)
	switch {
	case e.Try == tryKey:
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrKey, a)
	case a.status == http.StatusRequestedRangeNotSatisfiable:
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrShort, a)
	case errors.Is(e.Class, objstore.ErrUnavailable) && a.status == http.StatusConflict:
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrConflict, a)
	case errors.Is(e.Class, objstore.ErrDenied) && a.status == http.StatusForbidden && strings.Contains(a.message, "storage.objects."):
		e.Cause = fmt.Errorf("%w: %w", objstore.ErrPermission, a) // other reasons don't name a permission
	}
	if errors.Is(e.Class, objstore.ErrDenied) {
		e.Try, e.Explained = remote.DeniedAdvice(a.date, e.Try), !errors.Is(e.Cause, objstore.ErrPermission)
	}
	return e
}

// blamesKey reports whether the server refuses a request because of an encryption key. Downloads have only a message.
func (a *answer) blamesKey() bool {
	refuses := a.status == http.StatusBadRequest || a.status == http.StatusForbidden
	return refuses && (strings.HasPrefix(a.reason, "cloudKms") || strings.Contains(a.message, "Cloud KMS"))
}

// answered classifies an error status, by its reason if that is more specific.
func (r request) answered(a *answer) (try string, class error) {
	if a.blamesKey() {
		return tryKey, objstore.ErrDenied
	}
	switch a.status {
	case http.StatusPreconditionFailed:
		return "", objstore.ErrExists
	case http.StatusNotFound:
		if r.Op == "put" || r.Op == "multipart" || r.Op == "list" || strings.Contains(a.message, "bucket does not exist") {
			return tryBucket, objstore.ErrNoBucket
		}
		if a.foreign {
			return tryConnect, objstore.ErrUnavailable
		}
		return "", objstore.ErrNotFound
	case http.StatusUnauthorized:
		return tryKeys, objstore.ErrDenied
	case http.StatusForbidden:
		if strings.Contains(strings.ToLower(a.reason), "ratelimitexceeded") {
			return "", objstore.ErrThrottled
		}
		if stores := r.Op == "put" || r.Op == "multipart"; stores && strings.Contains(a.message, "storage.objects.delete") {
			return "", objstore.ErrExists // only replacing an object needs this permission
		}
		return tryDenied, objstore.ErrDenied
	case http.StatusTooManyRequests:
		return "", objstore.ErrThrottled
	case http.StatusServiceUnavailable:
		if !r.Write {
			return "", objstore.ErrThrottled
		}
	case http.StatusConflict:
		return "", objstore.ErrUnavailable
	case http.StatusRequestTimeout:
		return "", r.Unknown()
	}
	if a.status < 500 {
		return "", objstore.ErrInvalid
	}
	return "", r.Unknown()
}
