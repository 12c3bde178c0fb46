// Package contract checks that values fit the schemas of their topic. It keeps these schemas in bounded memory, and calls one unknown only
// after an answer of the control plane that began after the request was read.
package contract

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

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Source reads from the control plane.
type Source interface {
	// Values returns the topic's schemas for values, by the ids that records may have. The error wraps topic.ErrUnknown if the topic
	// is gone or hidden.
	Values(ctx context.Context, t *topic.Topic) (map[int32]Listed, error)
	// Find returns a schema that the topic has in any way, or nil. The error is ErrWanted while the topic waits for the schema.
	Find(ctx context.Context, t *topic.Topic, tag schema.Tag) (*schemapb.Bundle, error)
	Parse(*schemapb.Bundle) (Schema, error)
	// Incarnation changes when the cluster is restored.
	Incarnation() uint32
}

// Listed describes an id of a topic.
type Listed struct {
	Lasting bool // the topic keeps it, and it keeps its meaning (I18)
	Wanted  bool // the topic doesn't have it yet, and waits for its outside registry
}

// ErrWanted is the error of Cache.Schema for an id or GUID that the topic waits for.
var ErrWanted = errors.New("the source's schema has not been copied from its outside registry yet")

// Schema is a parsed schema, as in package formats.
type Schema interface {
	Type() string
	Check(payload []byte) error
}

const (
	// A schema that no record has used yet can be deleted. So after maxAge a request asks again, and waits for recentTimeout.
	maxAge        = time.Second
	recentTimeout = 250 * time.Millisecond

	readTimeout = 10 * time.Second
	retryPause  = 100 * time.Millisecond

	// All requests together cause this many reads a second that may find nothing. The burst is for an agent that starts.
	readsPerSecond = 20
	readsAtOnce    = 200

	maxTags   = 65536
	maxLists  = 128
	maxAbsent = 1024
	// What a parsed schema is taken to need: parsedBase, and parsedFactor times its text.
	parsedBase, parsedFactor = 8 << 10, 32
)

// Cache is safe for concurrent use.
type Cache struct {
	source Source
	memory int
	reads  *rate.Limiter
	flight singleflight.Group

	mu          sync.Mutex
	tags        *simplelru.LRU[key, *entry]
	lists       *simplelru.LRU[topic.ID, list]
	absent      *simplelru.LRU[key, time.Time] // when the read began. Kept apart, so that wrong tags displace no right ones
	parsed      *simplelru.LRU[string, parsed] // by GUID, since topics share schemas
	parsedBytes int
}

type key struct {
	topic topic.ID
	tag   schema.Tag
}

type entry struct {
	Listed
	guid        string
	read        time.Time
	incarnation uint32
	renewal     context.Context // ends when requests stop waiting for a new read; nil: none is running
}

type list struct {
	ids   map[int32]Listed
	began time.Time
}

type parsed struct {
	Schema
	bytes int
}

// NewCache returns an empty cache. Its parsed schemas take about this many bytes, or what one of them needs.
func NewCache(source Source, memory int) *Cache {
	c := &Cache{source: source, memory: memory, reads: rate.NewLimiter(readsPerSecond, readsAtOnce)}
	// These fail only for a size below 1.
	c.tags, _ = simplelru.NewLRU[key, *entry](maxTags, nil)
	c.lists, _ = simplelru.NewLRU[topic.ID, list](maxLists, nil)
	c.absent, _ = simplelru.NewLRU[key, time.Time](maxAbsent, nil)
	c.parsed, _ = simplelru.NewLRU(maxTags, func(_ string, p parsed) { c.parsedBytes -= p.bytes })
	return c
}

// cached returns nil for a schema that it doesn't have. old is set if the topic may have lost the schema.
func (c *Cache) cached(k key) (_ Schema, old *entry) {
	incarnation := c.source.Incarnation()
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.tags.Get(k)
	if !ok {
		return nil, nil
	}
	if e.incarnation != incarnation || (!e.Lasting && time.Since(e.read) > maxAge) {
		old = e
	}
	p, _ := c.parsed.Get(e.guid)
	return p.Schema, old
}

// get returns one of the topic's schemas for values, or nil if an answer since a time says that there is none. It tries until ctx ends.
func (c *Cache) get(ctx context.Context, t *topic.Topic, tag schema.Tag, since time.Time) (Schema, error) {
	if s, old := c.cached(key{t.ID, tag}); s != nil && old != nil {
		select {
		case <-c.renew(t, tag, old).Done():
		case <-ctx.Done(): // the waits for a batch's many tags add up
		}
	}
	if s, _ := c.cached(key{t.ID, tag}); s != nil {
		return s, nil
	}
	return c.readUntil(ctx, t, tag, since)
}

// renew reads an entry again in the background. All requests share one wait, so an outage hardly slows known schemas.
func (c *Cache) renew(t *topic.Topic, tag schema.Tag, e *entry) context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.renewal != nil {
		return e.renewal
	}
	var done context.CancelFunc
	e.renewal, done = context.WithTimeout(context.Background(), recentTimeout)
	go func() {
		defer done()
		ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
		defer cancel()
		s, err := c.readUntil(ctx, t, tag, time.Now())
		c.mu.Lock()
		defer c.mu.Unlock()
		if e.renewal = nil; (s == nil && err == nil) || errors.Is(err, topic.ErrUnknown) {
			c.tags.Remove(key{t.ID, tag})
		}
	}()
	return e.renewal
}

// Schema is for filters, which can wait, and must not guess. It returns one of the topic's schemas for values, or nil if an answer since a
// time says that there is none. What is at hand is returned even after ctx has ended. The rest is then read for a later call.
func (c *Cache) Schema(ctx context.Context, t *topic.Topic, tag schema.Tag, since time.Time) (_ Schema, err error) {
	s, old := c.cached(key{t.ID, tag})
	if s == nil || (old != nil && (old.read.Before(since) || old.incarnation != c.source.Incarnation())) { // or else a slow read is always too old
		if s, err = c.read(ctx, t, tag, since); errors.Is(err, ErrWanted) { // who waits asks again with the same time
			since = time.Now().Add(-maxAge)
			s, err = c.read(ctx, t, tag, since)
		}
		if errors.Is(err, errLate) {
			go func() {
				ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readTimeout)
				defer cancel()
				_, _ = c.read(ctx, t, tag, since) // the next call meets the same error
			}()
		}
	}
	if u, ok := s.(unreadable); ok {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, u.err)
	}
	return s, err
}

func (c *Cache) readUntil(ctx context.Context, t *topic.Topic, tag schema.Tag, since time.Time) (Schema, error) {
	for {
		s, err := c.read(ctx, t, tag, since)
		if errors.Is(err, ErrWanted) { // a contract allows only what the topic has
			return nil, nil
		}
		if err == nil || errors.Is(err, topic.ErrUnknown) {
			return s, err
		}
		if !sched.Pause(ctx, retryPause) {
			return nil, err
		}
	}
}

func (c *Cache) read(ctx context.Context, t *topic.Topic, tag schema.Tag, since time.Time) (Schema, error) {
	l, err := c.list(ctx, t, since)
	if id, listed := l.ids[tag.ID]; err != nil || (tag.ID != 0 && !listed) {
		return nil, err
	} else if id.Wanted {
		return nil, ErrWanted
	}
	k := key{t.ID, tag}
	for {
		c.mu.Lock()
		began, absent := c.absent.Get(k)
		c.mu.Unlock()
		if absent && !began.Before(since) {
			return nil, nil
		}
		s, err := shared(ctx, c, fmt.Sprint(k), func(ctx context.Context) (Schema, error) { return c.find(ctx, t, tag, l) })
		if s != nil || err != nil {
			return s, err
		}
	}
}

// list returns a list whose read has begun since a time.
func (c *Cache) list(ctx context.Context, t *topic.Topic, since time.Time) (l list, err error) {
	c.mu.Lock()
	l, _ = c.lists.Get(t.ID)
	c.mu.Unlock()
	for err == nil && (l.began.IsZero() || l.began.Before(since)) {
		l, err = shared(ctx, c, t.ID.String(), func(ctx context.Context) (l list, err error) {
			if err := c.reads.Wait(ctx); err != nil {
				return l, err
			}
			l.began = time.Now()
			if l.ids, err = c.source.Values(ctx, t); err == nil {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.lists.Add(t.ID, l)
			}
			return l, err
		})
	}
	return l, err
}

// find reads a schema. It must be in l, because a topic also has the schemas of its keys, and those that others refer to.
func (c *Cache) find(ctx context.Context, t *topic.Topic, tag schema.Tag, l list) (Schema, error) {
	incarnation := c.source.Incarnation()
	if tag.ID == 0 { // a list has no GUIDs
		if err := c.reads.Wait(ctx); err != nil {
			return nil, err
		}
	}
	b, err := c.source.Find(ctx, t, tag)
	id := cmp.Or(tag.ID, b.GetSchema().GetId())
	if _, listed := l.ids[id]; b != nil && !listed { // a GUID's schema may have been copied after l was read
		l, err = c.list(ctx, t, time.Now())
	}
	if err != nil {
		return nil, err
	}
	listed, ok := l.ids[id]
	var s Schema
	if ok && b != nil {
		s = c.parse(b)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if s == nil {
		c.absent.Add(key{t.ID, tag}, l.began)
	} else {
		c.tags.Add(key{t.ID, tag}, &entry{Listed: listed, guid: string(b.GetSchema().GetGuid()), read: l.began, incarnation: incarnation})
	}
	return s, nil
}

func (c *Cache) parse(b *schemapb.Bundle) Schema {
	guid := string(b.GetSchema().GetGuid())
	c.mu.Lock()
	p, known := c.parsed.Get(guid)
	c.mu.Unlock()
	if known {
		return p.Schema
	}
	s, err := c.source.Parse(b)
	if err != nil {
		s = unreadable{err}
	}
	p = parsed{s, parsedBase + parsedFactor*proto.Size(b)}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.parsed.Remove(guid) // another topic may have added it meanwhile
	for c.parsedBytes+p.bytes > c.memory && c.parsed.Len() > 0 {
		c.parsed.RemoveOldest()
	}
	c.parsed.Add(guid, p)
	c.parsedBytes += p.bytes
	return s
}

// unreadable is a schema that only a newer version can parse. No value passes it.
type unreadable struct{ err error }

func (unreadable) Type() string { return "" }

func (u unreadable) Check([]byte) error {
	return fmt.Errorf("%w: %w", ErrUnreadable, u.err)
}

// ErrUnreadable is about a schema that only a newer version can parse.
var ErrUnreadable = errors.New("this agent can't read that schema, and may need an upgrade")

var errLate = errors.New("the control plane has not answered in time")

// shared joins a read with the same name, or starts it. The read continues if ctx ends, so a client's next try finds its result.
func shared[T any](ctx context.Context, c *Cache, name string, read func(context.Context) (T, error)) (result T, _ error) {
	done := c.flight.DoChan(name, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
		defer cancel()
		return read(ctx)
	})
	select {
	case r := <-done:
		result, _ = r.Val.(T) // a nil interface has no type
		return result, r.Err
	case <-ctx.Done():
		return result, errLate
	}
}
