package agentgroup

import (
	"hash/fnv"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// RoleFetch is the role of members that own chunks.
const RoleFetch = "fetch"

const roleProduce = "produce"

// maxRelaying is how many members write their segments together at most.
const maxRelaying = 8

// rememberGone is how long a ring remembers that a member left. If it returns in that time, it must settle again.
const rememberGone = time.Hour

// Ring decides which member leads a partition or owns a chunk. A Ring never changes; With returns the next one. Times
// are durations since a fixed start.
//
// It uses rendezvous hashing. Each member has a weight for each partition or chunk, from a hash of its slot and the
// key. The candidate with the highest weight is chosen. So when a member leaves, only its own keys move, and they
// spread over all others. When one joins, it takes keys from all others, and no other keys move.
//
// All groups and zones count their slots from 1. So a member that produces leads the same partitions as the member with its slot in a
// group that fetches, as far as both have the same slots. Its segments then concern one agent there, and not all. Members of several
// zones can't be told apart by slots, so their node ids count instead.
//
// Settled members are preferred. A member is settled if it reports that it has been alive for the settling time, and if
// this ring has not seen it leave and return within that time. So a leader that leaves is replaced at once, but a new or
// returned member leads only after it has settled. This avoids changes with every restart of a crashing agent or every
// loss of packets. If no candidate is settled, as in a new group, all are equal.
//
// A member that has lost the control plane can neither commit nor confirm that a topic doesn't exist. So it doesn't
// lead, if at most half of the members with the role have this problem. If there are more, the control plane itself has
// probably failed, and other leaders would not help. Such a member still owns chunks, because it may still reach the
// bucket.
//
// Candidates in the requested zone come first, then settled ones, then those with the highest weight. So a new member
// that is alone in its zone leads there at once, which avoids traffic between zones.
//
// Two agents may choose different leaders until gossip reaches both, or for the settling time after a member came back.
// Leadership is only a hint. At worst, two agents cache the same partition.
type Ring struct {
	members []Member // resolved
	zones   map[string]bool
	settle  time.Duration
	gone    map[int32]time.Duration // when a member left
	back    map[int32]time.Duration // when a member came back

	mu       sync.Mutex                // guards selected
	selected map[selection]*candidates // results of selectCandidates, because a client that asks for all partitions needs the same one each time
}

// NewRing returns a ring without members.
func NewRing(settle time.Duration) *Ring { return &Ring{settle: settle} }

// With returns the ring for these members at the time now.
func (r *Ring) With(now time.Duration, members []Member) *Ring {
	next := &Ring{
		members: resolve(members),
		settle:  r.settle,
		gone:    make(map[int32]time.Duration),
		back:    make(map[int32]time.Duration),
		zones:   make(map[string]bool),
	}
	for i := range next.members {
		if m := &next.members[i]; !m.Draining {
			next.zones[m.Zone] = true
		}
	}
	for id, at := range r.gone {
		if now-at < rememberGone {
			next.gone[id] = at
		}
	}
	for _, m := range r.members {
		if _, stays := next.find(m.NodeID); !stays {
			next.gone[m.NodeID] = now
		}
	}
	for _, m := range next.members {
		if at, returned := r.back[m.NodeID]; returned && now-at < r.settle {
			next.back[m.NodeID] = at
		}
		if _, returned := next.gone[m.NodeID]; returned {
			next.back[m.NodeID] = now
			delete(next.gone, m.NodeID)
		}
	}
	return next
}

// Members returns the members, one for each node id, sorted by node id. The slice is shared.
func (r *Ring) Members() []Member { return r.members }

func (r *Ring) find(id int32) (Member, bool) {
	for _, m := range r.members {
		if m.NodeID == id {
			return m, true
		}
	}
	return Member{}, false
}

// Leader is the member with the role that clients in the zone should use for a partition. With zone "" it is that of
// the whole group. It returns false if no member has the role.
func (r *Ring) Leader(now time.Duration, p topic.Partition, zone, role string) (Member, bool) {
	return r.leader(now, p, selection{zone: zone, role: role})
}

func (r *Ring) leader(now time.Duration, p topic.Partition, c selection) (Member, bool) {
	if !r.zones[c.zone] {
		c.zone = "" // clients can name any zone, and this one has no members
	}
	affinity := segment.AffinityOf(p)
	return r.choose(now, hashOf(string(affinity[:])), c)
}

// Layout is a hash of the members that lead partitions for the clients of any zone. While it stays the same, so do the leaders, except at a
// listener that only some members have.
func (r *Ring) Layout(now time.Duration) (sum uint64) {
	for _, zone := range append(slices.Sorted(maps.Keys(r.zones)), "") {
		for _, role := range []string{roleProduce, RoleFetch} {
			e := r.selectCandidates(now, selection{zone: zone, role: role})
			for at, i := range e.members {
				sum = mix(sum+e.nodes[at]) + r.members[i].Session
			}
		}
	}
	return sum
}

// passesOver reports whether members that have lost the control plane are excluded from leading: there are some with the role, but at most
// half. A member that is excluded from one role can't lead for several.
func (r *Ring) passesOver(role string) bool {
	if first, rest, several := strings.Cut(role, ","); several {
		return r.passesOver(first) || r.passesOver(rest)
	}
	cut, all := 0, 0
	for i := range r.members {
		if m := &r.members[i]; m.HasRole(role) {
			all++
			if m.Cut {
				cut++
			}
		}
	}
	return cut > 0 && 2*cut <= all
}

// Owner is the member that owns a chunk in a zone. It has the role fetch and a chunk server, and is in that zone. It
// returns false if there is none. A chunk whose name is the affinity of a partition belongs to the leader of that partition.
func (r *Ring) Owner(now time.Duration, chunk, zone string) (Member, bool) {
	return r.choose(now, hashOf(chunk), selection{zone: zone, role: RoleFetch, owner: true})
}

// relayTarget is the member that stores the batches that self relays. The members of a zone and relay set are taken by node id, in runs
// of maxRelaying. The first of each run is the target of the others. A target has a lower node id than self, so no batch can go round in a circle.
func (r *Ring) relayTarget(now time.Duration, self Member) (Member, bool) {
	if self.RelaySet == 0 {
		return Member{}, false
	}
	all := r.selectCandidates(now, selection{zone: self.Zone, role: roleProduce, relay: self.RelaySet}).members
	before := sort.Search(len(all), func(i int) bool { return r.members[all[i]].NodeID >= self.NodeID })
	if before%maxRelaying == 0 {
		return Member{}, false
	}
	return r.members[all[before-before%maxRelaying]], true
}

// choose returns the candidate with the highest weight for a key.
func (r *Ring) choose(now time.Duration, key uint64, c selection) (Member, bool) {
	e := r.selectCandidates(now, c)
	best, bestWeight := -1, uint64(0)
	for i, node := range e.nodes {
		// Members are sorted by node id, so with equal weights every agent chooses the lowest id.
		if w := mix(key ^ node); best < 0 || w > bestWeight {
			best, bestWeight = i, w
		}
	}
	if best < 0 {
		return Member{}, false
	}
	return r.members[e.members[best]], true
}

// selection is the part of a query that doesn't depend on the key.
type selection struct {
	zone, role string
	listener   string // empty: any
	owner      bool   // for the owner of a chunk, which must be in the zone
	anyAge     bool   // settled members are not preferred
	relay      uint32 // for the target of relayed batches, which must be in the zone and in this relay set
	source     uint32 // for the member that mirrors a partition of this Kafka cluster
}

// admits reports whether m can be chosen at all. passed says whether members that have lost the control plane are passed over.
func (c *selection) admits(m *Member, passed bool) bool {
	switch {
	case m.Draining || !m.HasRole(c.role) || !m.listens(c.listener) || (passed && m.Cut):
		return false
	case c.owner:
		return m.Zone == c.zone && m.Peer != ""
	case c.source != 0:
		return slices.Contains(m.Sources, c.source)
	case c.relay != 0:
		return m.Zone == c.zone && m.RelaySet == c.relay && !m.Cut
	}
	return true
}

// candidates are the members with the highest rank for a selection. Only their weights decide.
type candidates struct {
	since, until time.Duration // when it is valid
	members      []int         // their indexes in the ring
	nodes        []uint64      // the hash of each, see hashes
}

// selectCandidates finds the candidates at a time. It caches them, because with 500 members and 100,000 partitions, a
// client that asks for all leaders would otherwise need a second of processor time for each role.
func (r *Ring) selectCandidates(now time.Duration, c selection) *candidates {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.selected[c]; e != nil && e.since <= now && now < e.until {
		return e
	}
	passed := !c.owner && r.passesOver(c.role)
	e := &candidates{since: now, until: math.MaxInt64}
	best := -1
	for i := range r.members {
		m := &r.members[i]
		if at, returned := r.back[m.NodeID]; returned && now-at < r.settle {
			e.until = min(e.until, at+r.settle) // then it settles, which may change the candidates
		}
		if !c.admits(m, passed) {
			continue
		}
		rank := 0
		if c.zone != "" && m.Zone == c.zone {
			rank += 2
		}
		if c.anyAge || r.settled(now, m) {
			rank++
		}
		if rank > best {
			best, e.members = rank, e.members[:0]
		}
		if rank == best {
			e.members = append(e.members, i)
		}
	}
	e.nodes = r.hashes(e.members)
	if r.selected == nil {
		r.selected = map[selection]*candidates{}
	}
	r.selected[c] = e
	return e
}

func (r *Ring) settled(now time.Duration, m *Member) bool {
	at, returned := r.back[m.NodeID]
	return m.Settled && (!returned || now-at >= r.settle)
}

// hashes returns what stands for each of some members in its weights: its slot if that tells it from the others, or else its node id.
// The number is mixed, so that every bit of it changes every bit of a weight.
func (r *Ring) hashes(members []int) []uint64 {
	oneZone := !slices.ContainsFunc(members, func(i int) bool { return r.members[i].Zone != r.members[members[0]].Zone })
	hashes, taken := make([]uint64, len(members)), map[uint32]bool{0: true}
	for at, i := range members {
		m := &r.members[i]
		number := uint64(uint32(m.NodeID))
		if oneZone && !taken[m.Slot] {
			number, taken[m.Slot] = 1<<32|uint64(m.Slot), true
		}
		hashes[at] = mix(number + 0x9e3779b97f4a7c15)
	}
	return hashes
}

func hashOf(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name)) // a hash never fails
	return h.Sum64()
}

// mix is the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
