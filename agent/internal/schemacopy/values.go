package schemacopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

const (
	// Values that aren't what they should be look like ids, so lookups have a budget. The burst is for an agent that starts.
	lookupsPerSecond, lookupsAtOnce = 20, 200
	lookupTimeout                   = 30 * time.Second

	maxFound, maxMisses = 65536, 4096
	// What a parsed schema is taken to need: parsedBase, and parsedFactor times its text.
	parsedBase, parsedFactor = 8 << 10, 32
)

// Values reads the schemas of records that are still at Kafka. A filter needs them before any topic here wants them. It is safe for
// concurrent use.
type Values struct {
	copier  *Copier
	life    context.Context
	memory  int
	lookups *rate.Limiter
	flight  singleflight.Group

	mu     sync.Mutex
	found  *simplelru.LRU[lookup, answer]
	misses *simplelru.LRU[lookup, answer] // kept apart, so that wrong ids displace no right ones
	bytes  int                            // of found
	healed time.Time                      // when a lookup that had failed last got an answer. A registry that has just started lags too
}

type lookup struct {
	topic       string
	tag         schema.Tag
	differences uint64 // what was read before a doubt may be from the wrong registry
}

// answer has neither bytes nor an error if there is no such schema for the topic.
type answer struct {
	schema      *formats.Schema
	id, version int32 // as in found
	bytes       int
	err         error
	began       time.Time
	healed      time.Time // that of Values, when the answer came
}

// Values returns an empty cache, which reads until life ends. Its schemas take about this many bytes, or what one of them needs.
func (c *Copier) Values(life context.Context, memory int) *Values {
	v := &Values{copier: c, life: life, memory: memory, lookups: rate.NewLimiter(lookupsPerSecond, lookupsAtOnce)}
	// These fail only for a size below 1.
	v.found, _ = simplelru.NewLRU(maxFound, func(_ lookup, a answer) { v.bytes -= a.bytes })
	v.misses, _ = simplelru.NewLRU[lookup, answer](maxMisses, nil)
	return v
}

// Schema returns a schema that may leave for a topic at Kafka, or nil if the registry still lacks it 10 s after a time. What is at hand is
// returned even after ctx has ended. The rest is then read for a later call. Other accounts may see the errors.
func (v *Values) Schema(ctx context.Context, topic string, tag schema.Tag, since time.Time) (*formats.Schema, error) {
	a := v.get(ctx, lookup{topic: topic, tag: tag}, since.Add(lagTime))
	return a.schema, a.err
}

// Origin returns the id of a schema that Schema has found, and its version in the topic's subject or 0.
func (v *Values) Origin(ctx context.Context, topic string, tag schema.Tag) (id, version int32, _ error) {
	a := v.get(ctx, lookup{topic: topic, tag: tag}, time.Time{})
	if a.schema == nil {
		return 0, 0, cmp.Or(a.err, errLagging)
	}
	return a.id, a.version, nil
}

var errLagging = fmt.Errorf("the registry lacks it so far, and gets %v to catch up", lagTime)

// get believes that there is no such schema only if a lookup from the time due on says so. Who waits asks again with the same time.
func (v *Values) get(ctx context.Context, l lookup, due time.Time) answer {
	l.differences = v.copier.differences.Load()
	if err := v.copier.Doubt(); err != nil {
		return answer{err: err}
	}
	final := func(a answer) bool {
		return a.bytes > 0 || (a.err == nil && !a.began.Before(due) && a.began.Sub(a.healed) >= lagTime)
	}
	a, known := v.last(l)
	if !known || a.err != nil || (!final(a) && time.Since(a.began) >= pollInterval) {
		select {
		case done := <-v.flight.DoChan(fmt.Sprint(l), func() (any, error) { return v.keep(l, v.read(l)), nil }):
			a = done.Val.(answer)
		case <-ctx.Done(): // a registry that never answers takes longer to fail than callers wait
			return answer{err: cmp.Or(a.err, errors.New("the registry has not answered yet"))}
		}
	}
	if !final(a) {
		a.err = cmp.Or(a.err, errLagging)
	}
	return a
}

func (v *Values) last(l lookup) (answer, bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if a, ok := v.found.Get(l); ok {
		return a, true
	}
	return v.misses.Get(l)
}

func (v *Values) read(l lookup) answer {
	ctx, cancel := context.WithTimeout(v.life, lookupTimeout)
	defer cancel()
	if v.lookups.Wait(ctx) != nil {
		return answer{err: errors.New("records name more unknown schemas than the registry may be asked for")}
	}
	c, a := v.copier, answer{began: time.Now()}
	err := v.readSchema(ctx, l, &a)
	if err == nil {
		return a
	}
	public := faultOf(err).public
	c.rate.Warn(l.topic+public, "cannot read a schema for a filter", "topic", l.topic, "error", err)
	return answer{began: a.began, err: errors.New(public)}
}

func (v *Values) readSchema(ctx context.Context, l lookup, a *answer) error {
	got, err := v.copier.read(ctx, want{topic: l.topic, tag: l.tag})
	if errors.Is(err, errAbsent) {
		if failing := v.copier.failing.Load(); failing != nil { // a wiped registry lacks everything, and a withheld record doesn't come back
			return failing
		}
		return v.copier.registry.showsAny(ctx)
	} else if err != nil {
		return err
	}
	if a.schema, err = formats.Parse(got.bundle); err != nil {
		return &fault{public: "the agent can't parse the registry's schema, and its log says why", cause: err}
	}
	a.id, a.version = got.named.ID, got.version
	a.bytes = parsedBase + parsedFactor*proto.Size(got.bundle)
	return nil
}

func (v *Values) keep(l lookup, a answer) answer {
	v.mu.Lock()
	defer v.mu.Unlock()
	if last, _ := v.misses.Peek(l); last.err != nil && !last.began.IsZero() && a.err == nil { // a lookup over the budget never began
		v.healed = a.began
	}
	if a.healed = v.healed; a.bytes == 0 {
		v.misses.Add(l, a)
		return a
	}
	v.misses.Remove(l)
	v.found.Remove(l)
	for v.bytes+a.bytes > v.memory && v.found.Len() > 0 {
		v.found.RemoveOldest()
	}
	v.found.Add(l, a)
	v.bytes += a.bytes
	return a
}
