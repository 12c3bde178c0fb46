package schemacheck

import (
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

// MaxCachedBytes is the memory of a leader's Cache.
const MaxCachedBytes = 64 << 20

// Cache keeps parsed versions, because a transitive level compares each new version with all earlier ones. It keeps no verdicts, and knows
// a schema by its GUID, which is a hash of its text and all that it refers to. So it can't change a verdict. When it is full, the account
// that has the most loses some. It is safe for concurrent use.
type Cache struct {
	limit int

	mu       sync.Mutex
	bytes    int
	accounts map[string]*holding
}

type holding struct {
	bytes    int
	outlines map[schema.GUID]cached
}

type cached struct {
	outline *formats.Outline
	bytes   int
}

// entryBytes is for an entry's place in the maps, which may be the only one of its account.
const entryBytes = 512

// NewCache returns a cache for some bytes.
func NewCache(limit int) *Cache { return &Cache{limit: limit, accounts: map[string]*holding{}} }

// Outlines returns the outline of a stored schema.
type Outlines func(*registry.Text) (*formats.Outline, error)

func parseOutline(t *registry.Text) (*formats.Outline, error) {
	parsed, err := formats.Parse(t.Bundle())
	if err != nil {
		return nil, err
	}
	return parsed.Outline(), nil
}

// For returns an account's view of the cache. Accounts share no entries, so the time of an answer tells nothing about another's schemas.
func (c *Cache) For(account string) Outlines {
	return func(t *registry.Text) (*formats.Outline, error) {
		if o := c.find(account, t.GUID()); o != nil {
			return o, nil
		}
		o, err := parseOutline(t)
		if err == nil {
			c.add(account, t.GUID(), cached{o, entryBytes + o.Bytes() + proto.Size(t.Bundle())})
		}
		return o, err
	}
}

func (c *Cache) find(account string, guid schema.GUID) *formats.Outline {
	c.mu.Lock()
	defer c.mu.Unlock()
	if h := c.accounts[account]; h != nil {
		return h.outlines[guid].outline
	}
	return nil
}

func (c *Cache) add(account string, guid schema.GUID, x cached) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.accounts[account] == nil {
		c.accounts[account] = &holding{outlines: map[schema.GUID]cached{}}
	}
	h := c.accounts[account]
	more := x.bytes - h.outlines[guid].bytes
	h.outlines[guid], h.bytes, c.bytes = x, h.bytes+more, c.bytes+more
	for c.bytes > c.limit {
		c.evict()
	}
}

// evict drops any entry of the largest account. Dropping the least recently used would keep nothing useful of a history that doesn't fit,
// because each request goes through it in the same order.
func (c *Cache) evict() {
	var account string
	var largest *holding
	for name, h := range c.accounts {
		if largest == nil || h.bytes > largest.bytes {
			account, largest = name, h
		}
	}
	for guid, x := range largest.outlines {
		delete(largest.outlines, guid)
		largest.bytes, c.bytes = largest.bytes-x.bytes, c.bytes-x.bytes
		break
	}
	if len(largest.outlines) == 0 {
		delete(c.accounts, account)
	}
}
