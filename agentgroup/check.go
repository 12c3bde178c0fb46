package agentgroup

import (
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	checkEvery   = 200 * time.Millisecond // calls within this time share one round of checks
	checkTimeout = 100 * time.Millisecond // no response proves nothing, so Check doesn't wait long
)

// Check finds out whether the processes of other members are still listening. Callers use it before they send clients to
// other members. Gossip notices a killed process only after about a second, but its kernel refuses connections at
// once. A client that has lost its connection asks for brokers within that second, and many libraries ask again only
// after five more.
//
// Members whose gossip port refuses connections are removed from Members, Leader and Owner. Members that don't respond
// are left to gossip. Check takes at most checkTimeout. Only one round runs at a time.
func (g *Group) Check() {
	g.checking.Lock()
	defer g.checking.Unlock()
	now := time.Since(g.start)
	if (g.checked != 0 && now-g.checked < checkEvery) || g.left.Load() {
		return
	}
	refused := refusing(g.others(), g.label())
	g.checked = time.Since(g.start)

	g.mu.Lock()
	defer g.mu.Unlock()
	if maps.Equal(refused, g.refused) {
		return
	}
	g.refused = refused
	g.updateRing()
}

// others returns the gossip addresses of all other known members, by agent name.
func (g *Group) others() map[string]string {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := make(map[string]string, len(g.known))
	for agent, m := range g.known {
		if agent != g.self.Agent {
			all[agent] = m.Gossip
		}
	}
	return all
}

// refusing connects to all addresses at the same time. It returns the agents whose ports refuse connections. Where one
// succeeds, it sends only the group's label, because memberlist then logs no error.
func refusing(addresses map[string]string, label string) map[string]bool {
	var mu sync.Mutex
	var dials sync.WaitGroup
	refused := map[string]bool{}
	for agent, address := range addresses {
		dials.Go(func() {
			conn, err := net.DialTimeout("tcp", address, checkTimeout)
			if err == nil {
				// The process listens. Gossip finds out whether it also responds.
				_ = conn.SetDeadline(time.Now().Add(checkTimeout))
				_ = memberlist.AddLabelHeaderToStream(conn, label)
				conn.Close()
			}
			if errors.Is(err, syscall.ECONNREFUSED) {
				mu.Lock()
				refused[agent] = true
				mu.Unlock()
			}
		})
	}
	dials.Wait()
	return refused
}

// updateRing builds the next ring from the known members that don't refuse connections. The caller holds mu.
func (g *Group) updateRing() {
	members := make([]Member, 0, len(g.known))
	for _, agent := range slices.Sorted(maps.Keys(g.known)) {
		if !g.refused[agent] {
			members = append(members, g.known[agent])
		}
	}
	g.ring.Store(g.ring.Load().With(time.Since(g.start), members))
}
