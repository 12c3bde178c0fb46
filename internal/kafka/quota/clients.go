package quota

import (
	"hash/maphash"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// Clients limits an agent to its part of the quotas of users and client ids. Its zero value has no quotas. It is safe for concurrent use.
type Clients struct {
	table atomic.Pointer[table] // nil: no quotas

	mu       sync.Mutex
	buckets  map[account]*clientBucket
	ids      map[uint64]int // how many buckets each user has
	swept    time.Time
	parts    Parts
	reported time.Time // the last call of Wants
}

// clientBucket is the bucket of an account.
type clientBucket struct {
	Bucket
	name  Account // 0: it is for clients that have no bucket of their own, and keeps an equal part
	whole float64 // the rate of all agents together
}

// table is Rules, prepared for lookups.
type table struct {
	rates  map[Entity]*[Keys]float64
	levels [Keys]uint16 // bit 3*user+client is set if a rule with these ranks has the key
	agents float64
}

// account identifies the clients that share a bucket. Clients choose their ids, so it holds only hashes. 0 means all.
type account struct {
	key          Key
	user, client uint64
}

// Limits of the buckets in use. Beyond the first, further client ids of a user share one bucket. Beyond the second, all further clients do.
const (
	maxBucketsOfUser = 10_000
	maxBuckets       = 100_000
)

var seed = maphash.MakeSeed()

// Set replaces the rules, and the number of agents that divide them. What clients have used beyond the old rates still counts.
func (c *Clients) Set(rules Rules, agents int) {
	if len(rules) == 0 {
		c.table.Store(nil)
		return
	}
	t := &table{rates: make(map[Entity]*[Keys]float64, len(rules)), agents: float64(max(agents, 1))}
	for i := range rules {
		r := &rules[i]
		t.rates[r.Entity] = &r.Rates
		for k, rate := range r.Rates {
			if rate > 0 {
				t.levels[k] |= 1 << (3*r.User.rank() + r.Client.rank())
			}
		}
	}
	c.table.Store(t)
}

// SetParts replaces this agent's parts.
func (c *Clients) SetParts(p Parts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.parts = p
}

// Wants returns what clients have wanted since its last call; see Bucket.Want.
func (c *Clients) Wants(now time.Time) (wants []Want) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range c.buckets {
		if part := b.Want(now, c.reported, b.whole); part > 0 && b.name != 0 {
			wants = append(wants, Want{b.name, part})
		}
	}
	c.reported = now
	return wants
}

// Any reports whether there are quotas.
func (c *Clients) Any() bool { return c.table.Load() != nil }

// find returns the rule that applies to a client, in Kafka's order: the user by name, by default, or not at all, and within each of
// these the client id in the same order.
func (t *table) find(k Key, user, client string) (Entity, float64) {
	users, clients := [...]Name{{Text: user}, {Default: true}, {}}, [...]Name{{Text: client}, {Default: true}, {}}
	for level := 0; t.levels[k]>>level != 0; level++ {
		e := Entity{users[level/3], clients[level%3]}
		if t.levels[k]&(1<<level) == 0 || 3*e.User.rank()+e.Client.rank() != level { // no rule names an empty client id
			continue
		}
		if rates := t.rates[e]; rates != nil && rates[k] > 0 {
			return e, rates[k]
		}
	}
	return Entity{}, 0
}

// scales says how many units of a bucket make one of Take, and one of a rule's rate. Buckets count whole units, but rates may be fractions.
var scales = [Keys]struct{ take, rate float64 }{
	ProducerBytes: {1, 1}, ConsumerBytes: {1, 1}, RequestPercentage: {1000, 1000 * RequestsPerPercent}, Mutations: {1000, 1000},
}

// Take counts n bytes, requests or mutations of a client, and returns how long it must wait.
func (c *Clients) Take(now time.Time, k Key, user, client string, n int64) time.Duration {
	b := c.bucket(now, k, user, client)
	if b == nil {
		return 0
	}
	return b.Take(now, whole(float64(n)*scales[k].take))
}

// Left is how many bytes of Fetch responses a client may get now; see Bucket.Left.
func (c *Clients) Left(now time.Time, user, client string) int64 {
	b := c.bucket(now, ConsumerBytes, user, client)
	if b == nil {
		return math.MaxInt64
	}
	return b.Left(now)
}

func whole(v float64) int64 { return int64(min(math.Ceil(v), 1<<62)) }

// bucket returns the bucket of a client with its current rate, or nil if no quota applies.
func (c *Clients) bucket(now time.Time, k Key, user, client string) *Bucket {
	t := c.table.Load()
	if t == nil {
		return nil
	}
	e, rate := t.find(k, user, client)
	if rate == 0 {
		return nil
	}
	a := account{key: k}
	if e.User.Given() {
		a.user = maphash.String(seed, user)
	}
	if e.Client.Given() {
		a.client = maphash.String(seed, client)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.buckets[a]
	if b == nil {
		b = c.open(now, a, accountOf(k, e, user, client))
	}
	b.whole = rate * scales[k].rate
	part := whole(max(b.whole/t.agents, b.whole*c.parts[b.name]))
	if b.Rate() == 0 { // a new bucket has its whole burst
		b.Bucket = Bucket{rate: part, paid: now.Add(-burst)}
	}
	b.Set(now, part)
	return &b.Bucket
}

// open returns a bucket for an account that has none. The caller holds mu.
func (c *Clients) open(now time.Time, a account, name Account) *clientBucket {
	if now.Sub(c.swept) >= burst {
		c.sweep(now)
	}
	switch {
	case len(c.buckets) >= maxBuckets:
		a.user, a.client, name = overflow, overflow, 0
	case c.ids[a.user] >= maxBucketsOfUser:
		a.client, name = overflow, 0
	}
	if c.buckets[a] == nil {
		c.buckets[a] = &clientBucket{name: name}
		c.ids[a.user]++
	}
	return c.buckets[a]
}

// overflow stands for the users or client ids that have no bucket of their own.
const overflow = 1

// reportWait is how long after the last call of Wants a bucket is kept for the next one.
const reportWait = 5 * time.Second

// sweep drops the buckets that have their whole burst and nothing to report, because a new one is the same. The caller holds mu.
func (c *Clients) sweep(now time.Time) {
	kept, ids := map[account]*clientBucket{}, map[uint64]int{}
	for a, b := range c.buckets {
		if !b.idle(now, c.reported) {
			kept[a] = b
			ids[a.user]++
		}
	}
	c.buckets, c.ids, c.swept = kept, ids, now
}

func (b *Bucket) idle(now, reported time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	wants := now.Sub(reported) < reportWait && (b.used > 0 || b.told.After(reported))
	return !wants && !b.paid.After(now.Add(-burst))
}
