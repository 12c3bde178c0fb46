// Package conditional checks that a store honours If-None-Match: * on PUT.
//
// That header keeps writers apart: of several that store an object under one key, the first succeeds and the others are
// refused. Some stores accept the header and ignore it. Others look for the key first and store later, so that requests
// that arrive together all succeed.
//
// The package promises:
//
//	certain   a *Fault follows from what the store answered. Temporary errors are returned unchanged
//	harmless  the key never holds anything but a body of the caller, provided that the key was free before
package conditional

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Feature is something that isthmus requires of a store.
type Feature string

// The features.
const (
	Refuses  Feature = "it must refuse a second PUT of an existing key (If-None-Match: *)"
	OneWins  Feature = "exactly one of several concurrent PUTs of a key must succeed (If-None-Match: *)"
	Supports Feature = "it must support conditional PUTs (If-None-Match: *)"
	ReadsNew Feature = "a GET must return what was just stored"
)

// Fault is a feature that a store lacks.
type Fault struct {
	Lacks Feature
	Key   string
	Saw   string
}

func (f *Fault) Error() string {
	return fmt.Sprintf("the store lacks a feature: %s; %s %s", f.Lacks, f.Saw, f.Key)
}

// Object is a key at a store. Put and Get make one request each and return the error classes of objstore.
type Object struct {
	Key string
	// Put stores body on the condition that the key is free.
	Put func(ctx context.Context, body []byte) error
	// Get reads the object; nil if the caller may not.
	Get func(ctx context.Context) ([]byte, error)
	// Interval is the time that the store needs between two writes of a key; see objstore.Limited.
	Interval time.Duration
}

// fewPuts is how many PUTs of a key are sent at once to a store that limits them. One more than it carries out shows whether it
// keeps writers apart.
const fewPuts = 2

// Create stores one of bodies, which must differ. It puts them all at once and then puts the stored one again. If the store limits the
// writes of a key, it puts two at once, and waits before it puts one again.
//
// It returns nil if the store did both right, a *Fault if it did not, and objstore.ErrExists if the key was taken. After any
// other error one of the bodies may be stored, now or later, and nothing is known about the store.
func (o Object) Create(ctx context.Context, bodies ...[]byte) error {
	if o.Interval > 0 {
		bodies = bodies[:min(len(bodies), fewPuts)]
	}
	stored, err := o.race(ctx, bodies)
	if err != nil {
		return err
	}
	again := func(ctx context.Context) error { return o.Put(ctx, bodies[stored]) }
	switch err := objstore.WriteAgain(ctx, o.Interval, again); {
	case err == nil:
		return &Fault{Refuses, o.Key, "it accepted a second PUT of"}
	case errors.Is(err, objstore.ErrExists):
		return nil
	default:
		return err
	}
}

// race puts all bodies at once and returns the index of the one that is stored.
func (o Object) race(ctx context.Context, bodies [][]byte) (stored int, err error) {
	answers := make([]error, len(bodies))
	together := ctx
	if len(bodies) > 1 {
		together = context.WithValue(ctx, gateKey{}, newGate(len(bodies)))
	}
	var puts sync.WaitGroup
	for i, body := range bodies {
		puts.Go(func() { answers[i] = o.Put(together, body) })
	}
	puts.Wait()

	var accepted []int
	var refused, other error // other: anything else that went wrong; an unknown outcome is preferred
	for i, err := range answers {
		switch {
		case err == nil:
			accepted = append(accepted, i)
		case errors.Is(err, objstore.ErrExists):
			refused = err
		case errors.Is(err, objstore.ErrConflict), o.Interval > 0 && errors.Is(err, objstore.ErrThrottled):
			refused = cmp.Or(refused, err) // because of another one, and the PUT after the race shows more
		case errors.Is(err, errors.ErrUnsupported):
			return 0, &Fault{Supports, o.Key, fmt.Sprintf("it answered %q to a PUT of", err)}
		case other == nil || errors.Is(err, objstore.ErrUnknownOutcome):
			other = err
		}
	}
	switch {
	case len(accepted) > 1:
		return 0, &Fault{OneWins, o.Key, fmt.Sprintf("it accepted %d of %d concurrent PUTs of", len(accepted), len(bodies))}
	case len(accepted) == 0 && !errors.Is(other, objstore.ErrUnknownOutcome):
		return 0, cmp.Or(other, refused)
	case len(bodies) > 1 && refused == nil:
		return 0, other // the store refused nothing, so nothing is known about it
	}
	return o.readBack(ctx, bodies, accepted, other)
}

// readBack returns the index of the stored body. It must be the accepted one, if there is one; otherwise the outcome of at
// least one PUT is unknown.
func (o Object) readBack(ctx context.Context, bodies [][]byte, accepted []int, unknown error) (stored int, err error) {
	if o.Get == nil {
		if len(accepted) == 0 {
			return 0, unknown
		}
		return accepted[0], nil
	}
	body, err := o.Get(ctx)
	missing := errors.Is(err, objstore.ErrNotFound)
	if err != nil && !missing {
		return 0, err
	}
	stored = slices.IndexFunc(bodies, func(b []byte) bool { return bytes.Equal(b, body) })
	switch {
	case len(accepted) == 0 && missing:
		return 0, unknown
	case len(accepted) == 0 && stored < 0:
		return 0, fmt.Errorf("put %s: %w", o.Key, objstore.ErrExists)
	case missing:
		return 0, &Fault{ReadsNew, o.Key, "it accepted a PUT and then did not find"}
	case len(accepted) == 1 && stored != accepted[0]:
		return 0, &Fault{OneWins, o.Key, "it accepted one of several concurrent PUTs and then returned another body for"}
	}
	return stored, nil
}
