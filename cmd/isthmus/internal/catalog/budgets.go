package catalog

import (
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"
)

const (
	maxConnections       = 16_384
	connectionsOfAddress = 256

	// Requests of strangers that fail, for each address: a second, and at once.
	failuresOfAddress, failureBurst = 2, 60
	// All requests of strangers, a second and at once. It stays far below what the control plane allows a catalog.
	requestsOfStrangers, strangerBurst = 500, 1000

	groupBurst      = 10  // seconds of Config.GroupRate that a group may use at once
	requestsOfGroup = 256 // in progress

	remembered = 65_536 // addresses, and proofs
)

// proof is the hash of a secret or a token.
type proof [sha256.Size]byte

func proofOf(id, secret, token string) proof {
	return sha256.Sum256(fmt.Appendf(nil, "%q%q%q", id, secret, token))
}

// budgets decides whose requests are served. It knows a caller's group before it asks the control plane, from earlier answers. That
// decides only who pays, never what is allowed.
type budgets struct {
	groupRate int
	proxies   []netip.Prefix
	m         *metrics

	mu          sync.Mutex
	known       *simplelru.LRU[proof, string] // the groups of proofs that were accepted
	failures    *simplelru.LRU[netip.Addr, *rate.Limiter]
	strangers   *rate.Limiter
	groups      map[string]*groupBudget // only of groups with a login, so it is bounded
	connections map[netip.Addr]int
}

type groupBudget struct {
	rate       *rate.Limiter
	inProgress int
}

func newBudgets(groupRate int, proxies []netip.Prefix, m *metrics) *budgets {
	return &budgets{
		groupRate: groupRate, proxies: proxies, m: m, known: newLRU[proof, string](remembered), failures: newLRU[netip.Addr, *rate.Limiter](remembered),
		strangers: rate.NewLimiter(requestsOfStrangers, strangerBurst), groups: map[string]*groupBudget{}, connections: map[netip.Addr]int{},
	}
}

func newLRU[K comparable, V any](size int) *simplelru.LRU[K, V] {
	l, err := simplelru.NewLRU[K, V](size, nil)
	if err != nil {
		panic(err) // the size is positive
	}
	return l
}

// admit counts a request. Unless it returns an error, the caller calls done when it has answered.
func (b *budgets) admit(p proof, from netip.Addr, now time.Time) (done func(), err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	group, known := b.known.Get(p)
	if !known {
		if failures, ok := b.failures.Get(budgetAddress(from)); ok && failures.TokensAt(now) < 1 {
			return nil, b.refuse("address", "too many requests from %s have had no valid login: check the secret, and try again in a minute", from)
		}
		if !b.strangers.AllowN(now, 1) {
			return nil, b.refuse("strangers", "the catalog is checking too many new logins: try again later")
		}
		return func() {}, nil
	}
	g := b.groups[group]
	if g == nil {
		g = &groupBudget{rate: rate.NewLimiter(rate.Limit(b.groupRate), groupBurst*b.groupRate)}
		b.groups[group] = g
	}
	if g.inProgress >= requestsOfGroup || !g.rate.AllowN(now, 1) {
		return nil, b.refuse("group", "group %s makes more than %d requests a second, or %d at once: try again later", group, b.groupRate, requestsOfGroup)
	}
	g.inProgress++
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		g.inProgress--
	}, nil
}

func (b *budgets) refuse(budget, format string, a ...any) error {
	b.m.overBudget.WithLabelValues(budget).Inc()
	return &refusal{http.StatusTooManyRequests, "SlowDownException", fmt.Sprintf(format, a...)}
}

// accepted makes further requests with a proof count for a group.
func (b *budgets) accepted(p proof, group string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.known.Add(p, group)
}

// failed counts a refused proof for its address. Requests that were admitted together may put the address in debt.
func (b *budgets) failed(p proof, from netip.Addr, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.known.Remove(p)
	failures, ok := b.failures.Get(budgetAddress(from))
	if !ok {
		failures = rate.NewLimiter(failuresOfAddress, failureBurst)
		b.failures.Add(budgetAddress(from), failures)
	}
	failures.ReserveN(now, 1)
}

// budgetAddress counts the addresses of an IPv6 network as one, because one machine can have all of them.
func budgetAddress(a netip.Addr) netip.Addr {
	if a.Is6() {
		return netip.PrefixFrom(a, 64).Masked().Addr()
	}
	return a
}

func (b *budgets) isProxy(a netip.Addr) bool {
	return slices.ContainsFunc(b.proxies, func(network netip.Prefix) bool { return network.Contains(a) })
}

// parseAddress reads an address with or without a port. It returns the zero address for anything else.
func parseAddress(text string) netip.Addr {
	text = strings.TrimSpace(text)
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	a, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Addr{}
	}
	return a.Unmap().WithZone("")
}

// addressOf returns the address of a caller. Each proxy appends the address that it sees, so only the end of the list can be trusted.
func (b *budgets) addressOf(r *http.Request) netip.Addr {
	from := parseAddress(r.RemoteAddr)
	for _, hop := range slices.Backward(strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")) {
		next := parseAddress(hop)
		if !b.isProxy(from) || !next.IsValid() {
			break
		}
		from = next
	}
	return from
}

// connectionChanged closes the connections of an address beyond its budget, before their TLS handshake.
func (b *budgets) connectionChanged(c net.Conn, state http.ConnState) {
	from := parseAddress(c.RemoteAddr().String())
	if b.isProxy(from) || (state != http.StateNew && state != http.StateClosed) {
		return
	}
	from = budgetAddress(from)
	b.mu.Lock()
	defer b.mu.Unlock()
	if state == http.StateClosed {
		if b.connections[from]--; b.connections[from] == 0 {
			delete(b.connections, from)
		}
		return
	}
	if b.connections[from]++; b.connections[from] > connectionsOfAddress {
		b.m.overBudget.WithLabelValues("connections").Inc()
		c.Close() // nothing was sent on it
	}
}
