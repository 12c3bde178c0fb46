package schemacopy

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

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
}

type lookup struct {
	topic       string
	id          int32
	differences uint64 // what was read before a doubt may be from the wrong registry
}

// answer has neither a schema nor an error if there is none for the topic.
type answer struct {
	schema *formats.Schema
	bytes  int
	err    error
	began  time.Time
}

// Values returns an empty cache, which reads until life ends. Its schemas take about this many bytes, or what one of them needs.
func (c *Copier) Values(life context.Context, memory int) *Values {
	v := &Values{copier: c, life: life, memory: memory, lookups: rate.NewLimiter(lookupsPerSecond, lookupsAtOnce)}
	// These fail only for a size below 1.
	v.found, _ = simplelru.NewLRU(maxFound, func(_ lookup, a answer) { v.bytes -= a.bytes })
	v.misses, _ = simplelru.NewLRU[lookup, answer](maxMisses, nil)
	return v
}

// Schema returns a schema that may leave for a topic at Kafka, or nil if an answer since a time says that there is none. What is at hand is
// returned even after ctx has ended. The rest is then read for a later call. Other accounts may see the errors.
func (v *Values) Schema(ctx context.Context, topic string, id int32, since time.Time) (*formats.Schema, error) {
	for {
		l := lookup{topic, id, v.copier.differences.Load()}
		if err := v.copier.Doubt(); err != nil {
			return nil, err
		}
		last, known := v.last(l)
		if last.schema != nil || (known && last.err == nil && !last.began.Before(since)) { // who waits asks again with the same time
			return last.schema, nil
		}
		select {
		case done := <-v.flight.DoChan(fmt.Sprint(l), func() (any, error) { return v.keep(l, v.read(l)), nil }):
			if a := done.Val.(answer); a.schema != nil || a.err != nil || !a.began.Before(since) {
				return a.schema, a.err
			}
		case <-ctx.Done():
			if last.err != nil { // a registry that never answers takes longer to fail than callers wait
				return nil, last.err
			}
			return nil, errors.New("the registry has not answered yet")
		}
	}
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
	b, _, err := c.read(ctx, want{topic: l.topic, id: l.id})
	if err == nil {
		if a.schema, err = formats.Parse(b); err == nil {
			a.bytes = parsedBase + parsedFactor*proto.Size(b)
			return a
		}
		err = &fault{public: "the agent can't parse the registry's schema, and its log says why", cause: err}
	} else if errors.Is(err, errAbsent) {
		failing := c.failing.Load()
		if failing == nil {
			return a
		}
		err = failing // a wiped registry lacks everything, and a withheld record doesn't come back
	}
	a.schema, a.err = nil, errors.New(faultOf(err).public)
	c.rate.Warn(l.topic+a.err.Error(), "cannot read a schema for a filter", "topic", l.topic, "error", err)
	return a
}

func (v *Values) keep(l lookup, a answer) answer {
	v.mu.Lock()
	defer v.mu.Unlock()
	if a.schema == nil {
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
