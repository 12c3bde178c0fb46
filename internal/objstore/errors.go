package objstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// Error is the type of all errors from stores. It has the operation, its object, the class, the cause, and advice.
type Error struct {
	Op    string // put, get, head, delete, list, multipart, clock, open
	Name  string // the key, or the bucket if there is no key
	Class error  // one of the Err variables; nil if the context ended before anything was sent
	Cause error  // may be nil
	Try   string // advice; may be empty

	// Explained marks a denial that has another reason than a lack of permission, such as a disabled key or expired credentials.
	Explained bool
}

// Explained reports whether err is a denial with a reason of its own. Stores may hide a missing object behind a lack of permission,
// but not behind such a denial.
func Explained(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Explained
}

// Transient reports whether a request failed only because the store was busy or did not answer.
func Transient(err error) bool {
	return errors.Is(err, ErrThrottled) || errors.Is(err, ErrUnavailable) || errors.Is(err, ErrUnknownOutcome)
}

func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString(e.Op)
	if e.Name != "" {
		fmt.Fprintf(&b, " %s", e.Name)
	}
	if e.Class != nil {
		fmt.Fprintf(&b, ": %v", e.Class)
	}
	if e.Cause != nil {
		fmt.Fprintf(&b, ": %v", e.Cause)
	}
	if e.Try != "" {
		fmt.Fprintf(&b, "; try: %s", e.Try)
	}
	return b.String()
}

// Unwrap makes errors.Is find the class and the cause.
func (e *Error) Unwrap() []error {
	wrapped := make([]error, 0, 2)
	if e.Class != nil {
		wrapped = append(wrapped, e.Class)
	}
	if e.Cause != nil {
		wrapped = append(wrapped, e.Cause)
	}
	return wrapped
}

// Invalid returns an error of class ErrInvalid, or nil if cause is nil. So the check of an argument fits in one line.
func Invalid(op, name string, cause error) error {
	if cause == nil {
		return nil
	}
	return &Error{Op: op, Name: name, Class: ErrInvalid, Cause: cause}
}

// Ended returns the error for a request whose context ended before it was sent, or nil if the context has not ended.
func Ended(ctx context.Context, op, name string) error {
	if ctx.Err() == nil {
		return nil
	}
	return &Error{Op: op, Name: name, Cause: ContextError(ctx)}
}

// Check reports why a request can't begin: the key is invalid, or the context has ended.
func Check(ctx context.Context, op, key string) error {
	if err := Invalid(op, key, CheckKey(key)); err != nil {
		return err
	}
	return Ended(ctx, op, key)
}

// ContextError returns the error of a context that has ended. If the context has its own cause, errors.Is finds both.
func ContextError(ctx context.Context) error {
	err := ctx.Err()
	if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, err) {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}

// Lost returns the error for a request whose context ended after it was sent. A write may still be carried out.
func Lost(ctx context.Context, op, name string, write bool) error {
	e := &Error{Op: op, Name: name, Cause: ContextError(ctx)}
	if write {
		e.Class = ErrUnknownOutcome
	}
	return e
}

func isContext(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// Class returns the result of a request as one word, for metrics and tables: ok, exists, missing, no_bucket, denied,
// throttled, unknown, unavailable, invalid, canceled or other.
func Class(err error) string {
	for _, c := range classes {
		if errors.Is(err, c.err) {
			return c.name
		}
	}
	switch {
	case err == nil:
		return "ok"
	case isContext(err):
		return "canceled"
	}
	return "other"
}

// classes has all classes with their names. Nothing may change it.
var classes = []struct {
	err  error
	name string
}{
	{ErrExists, "exists"},
	{ErrNotFound, "missing"},
	{ErrNoBucket, "no_bucket"},
	{ErrDenied, "denied"},
	{ErrThrottled, "throttled"},
	{ErrUnknownOutcome, "unknown"},
	{ErrUnavailable, "unavailable"},
	{ErrInvalid, "invalid"},
}

// CheckGet is Check for a read of a range.
func CheckGet(ctx context.Context, key string, position, length int64) error {
	if err := Check(ctx, "get", key); err != nil {
		return err
	}
	return Invalid("get", key, CheckRange(position, length))
}

// CheckUpload returns why a multipart upload can't continue, or nil.
func CheckUpload(ctx context.Context, key string, over bool) error {
	if over {
		return Invalid("multipart", key, ErrUploadOver)
	}
	return Ended(ctx, "multipart", key)
}
