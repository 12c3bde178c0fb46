package identity

import (
	"crypto/sha256"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"
)

// Rate is a rate limit with a burst.
type Rate struct {
	PerSecond float64
	Burst     int
}

// CallLimits limit the calls to STS. A zero Rate means the default. The defaults for a source are high,
// because many agents behind a PrivateLink endpoint share an address.
//
// For tokens, Source limits the valid ones per identity and address, and Key the forged ones on a connection.
type CallLimits struct {
	Source  Rate // for an address, or a /64 network of IPv6; default: 20 per second, burst 200
	Key     Rate // for an access key; default: 2 per second, burst 20
	Overall Rate // for all; default: 100 per second, burst 200
}

func (l CallLimits) orDefault() CallLimits {
	pick := func(r *Rate, d Rate) {
		if *r == (Rate{}) {
			*r = d
		}
	}
	pick(&l.Source, Rate{20, 200})
	pick(&l.Key, Rate{2, 20})
	pick(&l.Overall, Rate{100, 200})
	return l
}

const rememberedCallers = 16 << 10

// callLimiter limits the calls to STS. Until STS has answered, nothing distinguishes an honest caller from an attacker, so a flood can use up the
// limits that they share. Two reserves keep logins working then: one for credentials that STS has accepted before, and a small one for
// each address.
//
// It remembers the most recent sources and keys. A client that uses more of them is still limited by the overall rates.
type callLimiter struct {
	limits CallLimits

	mu       sync.Mutex
	overall  *rate.Limiter
	sources  *limiters
	keys     *limiters
	reserve  *rate.Limiter // of all addresses
	reserves *limiters     // by address
	accepted *simplelru.LRU[credentialsHash, acceptedCredentials]
	accounts *limiters // of accepted credentials
}

type limiters = simplelru.LRU[string, *rate.Limiter]

// credentialsHash identifies an access key with its session token. Others can't name it, unless the key has no token.
type credentialsHash [sha256.Size]byte

func hashCredentials(f signed) credentialsHash {
	return sha256.Sum256([]byte(f.accessKey + " " + f.token))
}

type acceptedCredentials struct {
	account string
	calls   *rate.Limiter
}

func newCallLimiter(l CallLimits) *callLimiter {
	l = l.orDefault()
	return &callLimiter{
		limits: l, overall: l.Overall.limiter(), sources: newLimiters(), keys: newLimiters(), reserve: l.Overall.limiter(), reserves: newLimiters(),
		accepted: newRecent[credentialsHash, acceptedCredentials](), accounts: newLimiters(),
	}
}

func (r Rate) limiter() *rate.Limiter { return rate.NewLimiter(rate.Limit(r.PerSecond), r.Burst) }

func newLimiters() *limiters { return newRecent[string, *rate.Limiter]() }

func newRecent[K comparable, V any]() *simplelru.LRU[K, V] {
	l, err := simplelru.NewLRU[K, V](rememberedCallers, nil)
	if err != nil {
		panic(err) // only if the size is not positive
	}
	return l
}

// allow admits a call. If it takes the reserve of accepted credentials, it returns their account.
func (c *callLimiter) allow(now time.Time, address string, f signed) (account string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err = c.allowAnybody(now, SourceOf(address), f.accessKey); err == nil {
		return "", nil
	}
	if a, ok := c.accepted.Get(hashCredentials(f)); ok && a.calls.AllowN(now, 1) && limiterOf(c.accounts, a.account, c.limits.Source).AllowN(now, 1) {
		return a.account, nil
	}
	return "", err
}

// allowAnybody checks the narrowest limit first, so that a refused client does not use up what others share.
func (c *callLimiter) allowAnybody(now time.Time, source, key string) error {
	switch {
	case !limiterOf(c.sources, source, c.limits.Source).AllowN(now, 1):
		return tooMany("from one address")
	case !limiterOf(c.keys, key, c.limits.Key).AllowN(now, 1):
		return tooMany("with one access key")
	case c.overall.AllowN(now, 1):
	case !limiterOf(c.reserves, source, c.limits.Key).AllowN(now, 1) || !c.reserve.AllowN(now, 1):
		return tooMany("of everybody")
	}
	return nil
}

// accept notes that STS has accepted credentials.
func (c *callLimiter) accept(f signed, account string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hash := hashCredentials(f)
	if _, known := c.accepted.Get(hash); !known {
		c.accepted.Add(hash, acceptedCredentials{account, c.limits.Key.limiter()})
	}
}

// tokenLimiter limits logins with tokens. Their signatures are verified here, so no limit is shared: forged tokens count for their
// connection, and valid ones for their identity.
type tokenLimiter struct {
	limits CallLimits

	mu            sync.Mutex
	forged, valid *limiters
}

func newTokenLimiter(l CallLimits) *tokenLimiter {
	return &tokenLimiter{limits: l.orDefault(), forged: newLimiters(), valid: newLimiters()}
}

// mayVerify refuses a connection that has sent too many forged tokens.
func (t *tokenLimiter) mayVerify(now time.Time, connection string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l, ok := t.forged.Get(connection); ok && l.TokensAt(now) < 1 {
		return tooMany("with forged tokens on one connection")
	}
	return nil
}

// countForged may leave a debt, because several tokens are verified at the same time.
func (t *tokenLimiter) countForged(now time.Time, connection string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	limiterOf(t.forged, connection, t.limits.Key).ReserveN(now, 1)
}

// allow admits a token with a valid signature.
func (t *tokenLimiter) allow(now time.Time, address string, valid token) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !limiterOf(t.valid, valid.issuer+" "+SourceOf(address)+" "+valid.subject, t.limits.Source).AllowN(now, 1) {
		return tooMany("of one identity from one address")
	}
	return nil
}

func tooMany(whose string) error {
	return failf(ErrLimited, "log in again in a few seconds", "too many logins %s", whose)
}

func limiterOf(all *limiters, name string, r Rate) *rate.Limiter {
	if l, ok := all.Get(name); ok {
		return l
	}
	l := r.limiter()
	all.Add(name, l)
	return l
}

// SourceOf returns the key under which limits count an address: its host, or its /64 network of IPv6.
func SourceOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return "" // all clients without an address share one limit
	}
	if ip = ip.Unmap().WithZone(""); ip.Is4() {
		return ip.String()
	}
	return netip.PrefixFrom(ip, 64).Masked().String()
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}
