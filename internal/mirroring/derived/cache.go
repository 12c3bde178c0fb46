// Package derived gives filters the schemas that values in Avro and Protobuf have once fields are dropped. For an agent, a schema is
// registered for the mirror before the first value gets its id (I19).
package derived

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

// Register gives a mirror a schema, and returns its id. d.Tag is how the source's records name the schema from.
type Register func(ctx context.Context, d filter.Derivation, from, derived *formats.Schema) (int32, error)

const (
	registerTimeout = 30 * time.Second
	// A Cache forgets all when it has maxBytes. Each entry counts entryBytes besides its layout.
	maxBytes, entryBytes = 512 << 10, 256
)

// Cache has the derived schemas of one version of a mirror's filter. The mirror keeps those until its filter has another version, or the
// cluster is restored. The Cache must then be replaced. It is safe for concurrent use.
type Cache struct {
	register Register
	foreign  bool

	mu      sync.Mutex
	known   map[key]answer
	bytes   int
	running chan struct{} // it is closed when the derivation ends. nil: there is none
	failed  key           // of the last derivation, if it has failed
	err     error
}

// key has the digest, because an outside registry that was wiped may give a tag another schema.
type key struct {
	filter.Derivation
	digest [sha256.Size]byte
}

// answer is a derived schema, or a refusal that lasts.
type answer struct {
	filter.Derived
	refusal error
}

// NewCache returns an empty Cache. foreign means that the source is in another cluster.
func NewCache(register Register, foreign bool) *Cache {
	return &Cache{register: register, foreign: foreign, known: map[key]answer{}}
}

var errLate = errors.New("it is not registered for the mirror yet")

// Get implements filter.Schemas.Derive, for a schema of package formats. What is at hand is returned even after ctx has ended. The rest is
// then derived for a later call.
func (c *Cache) Get(ctx context.Context, f *filter.Filter, s filter.Schema, d filter.Derivation) (filter.Derived, error) {
	from := s.(*formats.Schema)
	k := key{d, from.Digest()}
	for tried := false; ; {
		c.mu.Lock()
		found, known := c.known[k]
		var last error
		if c.failed == k {
			last = c.err
		}
		if known || (tried && last != nil) {
			c.mu.Unlock()
			return found.Derived, cmp.Or(found.refusal, last)
		}
		if c.running == nil {
			c.running, tried = make(chan struct{}), true
			go c.run(context.WithoutCancel(ctx), k, f, from)
		}
		running := c.running
		c.mu.Unlock()
		select {
		case <-running:
		case <-ctx.Done(): // a refusal may take longer than callers wait
			return filter.Derived{}, cmp.Or(last, errLate)
		}
	}
}

func (c *Cache) run(ctx context.Context, k key, f *filter.Filter, from *formats.Schema) {
	d, err := c.derive(ctx, k.Derivation, f, from)
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.running)
	if c.running, c.failed, c.err = nil, k, err; err != nil && !errors.Is(err, filter.ErrHeaderSchemas) {
		return
	}
	if c.bytes >= maxBytes {
		c.known, c.bytes = map[key]answer{}, 0
	}
	c.known[k], c.bytes = answer{d, err}, c.bytes+entryBytes+d.Layout.Bytes()
}

func (c *Cache) derive(ctx context.Context, d filter.Derivation, f *filter.Filter, from *formats.Schema) (filter.Derived, error) {
	got, err := derive(f, from, d)
	// Another cluster's id may mean another schema here. Registered, the schema has the same id unless it does.
	mayCollide := c.foreign && d.Tag.ID >= schema.FirstID
	if err != nil || (got.Layout == nil && !mayCollide) {
		return filter.Derived{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	id, err := c.register(ctx, d, from, got.Schema)
	return filter.Derived{ID: id, Layout: got.Layout}, err
}

// parsing lets all mirrors together take one processor for their derivations.
var parsing sync.Mutex

func derive(f *filter.Filter, from *formats.Schema, d filter.Derivation) (formats.Derived, error) {
	parsing.Lock()
	defer parsing.Unlock()
	got, err := from.Derive(f.Selections(d), d.Parts)
	if err != nil {
		return got, fmt.Errorf("no schema without the dropped fields can be derived from schema %v: %w", d.Tag, err)
	}
	return got, nil
}
