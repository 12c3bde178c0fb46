package preflight

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/conditional"
)

// Some stores accept several concurrent puts only sometimes, so oneWins tries several rounds. At a store that limits the writes of a
// key, there is one round with two puts.
const (
	raceRounds = 5
	racePuts   = 16
)

// The checks of conditional puts.
const (
	putAgain = "put it again"
	putRace  = "put a new object 16 times at once" // racePuts
	putTwice = "put a new object twice at once"    // instead of putRace
)

// KeepsWritersApart returns the result of the checks of conditional puts, which don't depend on permissions: Excess if the store
// lacks them, so that no control plane can use it. It returns "" if Run didn't get that far, or the role may not put objects.
func KeepsWritersApart(checks []Check) Result {
	var all []Check
	for _, c := range checks {
		if c.Name == putAgain || c.Name == putRace || c.Name == putTwice {
			all = append(all, c)
		}
	}
	switch {
	case len(all) == 0:
		return ""
	case ExitCode(all) == 0:
		return OK
	case ExitCode(all) == 2:
		return Excess
	}
	return Inconclusive
}

// once checks that a second put of a key is refused.
func (r *runner) once(ctx context.Context, key string) {
	const name = putAgain
	switch err := r.put(key, true)(ctx); classify(err) {
	case exists:
		r.add(name, OK, "")
	case allowed:
		r.add(name, Excess, lacks(&conditional.Fault{Lacks: conditional.Refuses, Key: key, Saw: "it accepted a second PUT of"}))
	default:
		r.add(name, Inconclusive, err.Error())
	}
}

// oneWins checks that exactly one of several concurrent puts of a new key succeeds. A control node does the same
// before it leads. get reads an object; it is nil if the role may not.
func (r *runner) oneWins(ctx context.Context, get func(ctx context.Context, key string) ([]byte, error)) {
	name, rounds, interval := putRace, raceRounds, objstore.WriteInterval(r.bucket)
	if interval > 0 {
		name, rounds = putTwice, 1
	}
	bodies := make([][]byte, racePuts)
	for i := range bodies {
		bodies[i] = fmt.Appendf(nil, "isthmus doctor %d\n", i)
	}
	for range rounds {
		o := conditional.Object{Key: r.key(), Interval: interval}
		o.Put = func(ctx context.Context, body []byte) error { return class(r.bucket.Put(ctx, o.Key, body, true)) }
		if get != nil {
			o.Get = func(ctx context.Context) ([]byte, error) { return get(ctx, o.Key) }
		}
		err := o.Create(ctx, bodies...)
		var fault *conditional.Fault
		switch {
		case errors.As(err, &fault):
			r.add(name, Excess, lacks(fault))
			return
		case err != nil:
			r.add(name, Inconclusive, err.Error())
			return
		}
	}
	r.add(name, OK, "")
}

func lacks(fault *conditional.Fault) string {
	return fault.Error() + " (a control plane refuses such a store: docs/operate/buckets.md lists others)"
}

// class adds the error classes that package conditional needs.
func class(err error) error {
	switch status(err) {
	case http.StatusPreconditionFailed:
		return fmt.Errorf("%w: %w", objstore.ErrExists, err)
	case http.StatusConflict:
		return fmt.Errorf("%w: %w: %w", objstore.ErrUnavailable, objstore.ErrConflict, err)
	case http.StatusNotImplemented:
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	case http.StatusNotFound:
		return fmt.Errorf("%w: %w", objstore.ErrNotFound, err)
	}
	return err
}

func (r *runner) body(ctx context.Context, key string) ([]byte, error) {
	body, err := r.bucket.Get(ctx, key)
	return body, class(err)
}
