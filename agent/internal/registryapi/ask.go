package registryapi

import (
	"context"
	"crypto/sha256"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/wire"
)

const (
	// fresh is how long most answers are used without asking again.
	fresh = 2 * time.Second
	// staleAfter is how long a request waits for the control plane if it could have an older answer.
	staleAfter = time.Second
)

// question is a call whose answer is cached.
type question[Q, A proto.Message] struct {
	call    func(context.Context, Q) (A, error)
	message Q
	subject string
	maxAge  time.Duration
	// useful reports whether a cached answer has something for this client; nil: always. Only the control plane can say that there is nothing.
	useful func(A) bool
}

// ask answers from the cache or the control plane. A refusal comes with its answer.
func ask[Q, A proto.Message](r *request, q question[Q, A]) (none A, _ error) {
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(q.message)
	if err != nil {
		return none, err
	}
	sum, since := sha256.Sum256(encoded), time.Now().Add(-q.maxAge)
	key := string(proto.MessageName(q.message).Name()) + string(sum[:])
	cached := func() (answer A, found, recent bool) {
		m, recent := r.cache.get(key, since)
		answer, found = m.(A)
		found = found && (q.useful == nil || q.useful(answer))
		return answer, found, found && recent
	}
	result := "miss"
	defer func() { r.lookups.WithLabelValues(result).Inc() }()
	// Equal questions take turns, so that one answer serves all that wait.
	inTurn := func(ctx context.Context) (A, error) {
		leave, err := r.turns.Enter(fair.With(ctx, key), 1)
		if err != nil {
			return none, err
		}
		if answer, _, recent := cached(); recent {
			leave()
			result = "hit"
			return answer, nil
		}
		return q.refresh(ctx, r.API, key, leave)
	}
	answer, found, recent := cached()
	if recent {
		result = "hit"
		return answer, nil
	}
	if found && !r.waited && r.Reachable() == nil {
		short, cancel := context.WithTimeout(r.ctx, staleAfter)
		defer cancel()
		if answer, err = inTurn(short); !unanswered(err) {
			return answer, err
		}
		r.waited = true
		answer, found, _ = cached() // a grant may have ended meanwhile
	}
	if found {
		result = "stale"
		return answer, nil
	}
	return inTurn(r.ctx)
}

// uncached makes a call when it is its turn among those of its kind. The leader takes a group's schemas one at a time, so without
// a limit, one reader's checks could hold up all registrations.
func uncached[Q, A any](r *request, kind string, call func(context.Context, Q) (A, error), message Q) (none A, _ error) {
	leave, err := r.calls.Enter(fair.With(r.ctx, kind), 1)
	if err != nil {
		return none, errBusy
	}
	defer leave()
	return call(r.ctx, message)
}

// refresh makes the call, and then calls done. The call may outlast ctx, or a slow control plane would never replace an old answer.
func (q question[Q, A]) refresh(ctx context.Context, a *API, key string, done func()) (none A, _ error) {
	leave, err := a.calls.Enter(fair.With(ctx, string(proto.MessageName(q.message))), 1)
	if err != nil {
		done()
		return none, err
	}
	var answer A
	answered := make(chan error, 1)
	go func() {
		defer done()
		defer leave()
		ctx, cancel := context.WithTimeout(a.Life, wire.HTTPTimeout)
		defer cancel()
		var err error
		asked := time.Now()
		if answer, err = q.call(ctx, q.message); err == nil {
			a.cache.put(key, newEntry(answer, q.subject, asked))
		} else if !unanswered(err) && schema.CodeOf(err) != schema.TooOften {
			a.cache.remove(key)
		}
		answered <- err
	}()
	select {
	case err := <-answered:
		return answer, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}
