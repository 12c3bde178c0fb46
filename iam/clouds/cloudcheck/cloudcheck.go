// Package cloudcheck lets package iam/preflight check roles at buckets of Google Cloud Storage and Azure Blob Storage.
//
// An error counts as a refusal only if the service names a missing permission. Invalid tokens, firewalls and missing buckets
// say nothing about permissions.
package cloudcheck

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/azurestore"
	"github.com/isthmusdata/isthmus/internal/objstore/conditional"
	"github.com/isthmusdata/isthmus/internal/objstore/gcsstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// store is a bucket that can also be asked to replace an object, which isthmus never does.
type store interface {
	objstore.Store
	Replace(ctx context.Context, key string, body []byte) error
}

// Bucket implements preflight.Bucket. After a request without an answer, or with credentials that don't work, it sends no more:
// the others would fail in the same way, and take just as long.
type Bucket struct {
	store  store
	scheme string
	name   string
	gone   atomic.Pointer[error] // of the request without an answer
}

// Known reports whether the package can check roles at the bucket of spec.
func Known(spec open.Spec) bool { return spec.Scheme == "gs" || spec.Scheme == "azblob" }

// timeout limits a request. Checks make many, and the user should learn quickly that there is no answer.
const timeout = 15 * time.Second

// Open opens the bucket of spec, which must be Known. It sends no request.
func Open(spec open.Spec) (*Bucket, error) {
	b := &Bucket{scheme: spec.Scheme}
	if spec.Scheme == "gs" {
		spec.GCS.Timeout = min(spec.GCS.Timeout, timeout)
		s, err := gcsstore.New(spec.GCS)
		if err != nil {
			return nil, err
		}
		b.store, b.name = s, spec.GCS.Bucket
		return b, nil
	}
	spec.Azure.Timeout = min(spec.Azure.Timeout, timeout)
	s, err := azurestore.New(spec.Azure)
	if err != nil {
		return nil, err
	}
	b.store, b.name = s, spec.Azure.Container
	return b, nil
}

// Close releases the bucket's resources.
func (b *Bucket) Close() { _ = b.store.Close() } // which writes nothing

// Options returns what a check of the role needs. The caller can add to it.
func (b *Bucket) Options(role iam.Role, l policy.Layout) preflight.Options {
	l.Bucket = b.name
	o := preflight.Options{Role: role, Layout: l, Bucket: b, Printer: "isthmus iam policy --cloud gcp"}
	switch {
	case b.scheme == "gs" && role == iam.Jobs:
		o.Replaceable = "Google Cloud can't keep whoever may create and delete an object from replacing it"
	case b.scheme == "azblob":
		o.Printer = "isthmus iam policy --cloud azure"
		if role == iam.Jobs || (role == iam.Produce && l.Multipart) {
			o.Replaceable = "Azure can't keep whoever may upload an object in parts from replacing it"
		}
	}
	return o
}

// ask sends a request, and marks its error as a refusal if a permission is missing.
func (b *Bucket) ask(send func() error) error {
	if gone := b.gone.Load(); gone != nil {
		return *gone
	}
	err := send()
	switch {
	case errors.Is(err, objstore.ErrPermission):
		if e, ok := errors.AsType[*objstore.Error](err); ok {
			short := *e
			short.Try = "" // it names a role that allows more than any of isthmus
			err = &short
		}
		if !hidden(err) {
			return preflight.Denied(err)
		}
	case errors.Is(err, objstore.ErrConflict): // another put at the same time
	case errors.Is(err, objstore.ErrDenied), errors.Is(err, objstore.ErrUnavailable), errors.Is(err, objstore.ErrUnknownOutcome):
		b.gone.CompareAndSwap(nil, &err)
	}
	return err
}

// hidden reports whether Google reports that the caller may not list objects, though it didn't ask for a list. So it had the
// permission that it needed, but there is no such object.
func hidden(err error) bool {
	return errors.Is(err, objstore.ErrPermission) && strings.Contains(err.Error(), "storage.objects.list")
}

// write sends a request that changes an object, again if the store refuses it because the object was changed just before. That says
// nothing about permissions.
func (b *Bucket) write(ctx context.Context, send func(context.Context) error) error {
	return b.ask(func() error {
		err := send(ctx)
		if interval := b.WriteInterval(); interval > 0 && errors.Is(err, objstore.ErrThrottled) && !conditional.Racing(ctx) {
			return objstore.WriteAgain(ctx, interval, send)
		}
		return err
	})
}

// WriteInterval implements objstore.Limited.
func (b *Bucket) WriteInterval() time.Duration { return objstore.WriteInterval(b.store) }

// Clock returns the service's time. It needs no permission.
func (b *Bucket) Clock(ctx context.Context) (at time.Time, err error) {
	err = b.ask(func() (err error) {
		at, err = objstore.Clock(ctx, b.store)
		return err
	})
	return at, err
}

// Put implements preflight.Bucket.
func (b *Bucket) Put(ctx context.Context, key string, body []byte, once bool) error {
	return b.write(ctx, func(ctx context.Context) error {
		if once {
			buffers := [][]byte{body}
			return b.store.PutNew(ctx, key, buffers, objstore.Sum(buffers))
		}
		err := b.store.Replace(ctx, key, body)
		if errors.Is(err, objstore.ErrExists) {
			return preflight.Denied(err)
		}
		return err
	})
}

// Get implements preflight.Bucket.
func (b *Bucket) Get(ctx context.Context, key string) (body []byte, err error) {
	err = b.ask(func() (err error) {
		body, err = b.store.GetRange(ctx, key, 0, -1)
		return err
	})
	if hidden(err) {
		err = fmt.Errorf("%w: %w", objstore.ErrNotFound, err)
	}
	return body, err
}

// Head implements preflight.Bucket.
func (b *Bucket) Head(ctx context.Context, key string) error {
	return b.ask(func() error {
		_, err := b.store.Head(ctx, key)
		return err
	})
}

// List implements preflight.Bucket.
func (b *Bucket) List(ctx context.Context, prefix string) error {
	err := b.ask(func() error {
		_, _, err := b.store.List(ctx, prefix, "", 1)
		return err
	})
	if hidden(err) {
		return preflight.Denied(err)
	}
	return err
}

// Delete implements preflight.Bucket.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	err := b.write(ctx, func(ctx context.Context) error { return b.store.Delete(ctx, key) })
	if hidden(err) {
		return nil
	}
	return err
}

// Parts implements preflight.Bucket.
func (b *Bucket) Parts(ctx context.Context, key string) error {
	return b.ask(func() error {
		u, err := b.store.Multipart(ctx, key)
		if err != nil {
			return err
		}
		err = u.Part(ctx, [][]byte{[]byte("isthmus doctor\n")})
		return errors.Join(err, u.Abort(ctx))
	})
}
