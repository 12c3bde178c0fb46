package control

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// A sweep lists the objects of a share and finds orphans: objects that nothing refers to, and never will. An abandoned upload
// may arrive late, or the deletion queue was full. An object is an orphan if
//
//   - its session is one of this cluster, in this incarnation,
//   - no future commit or task can name it (see decided), and
//   - neither the segment table nor the deletion queue has exactly this object, nonce included.
//
// Once all of this is true, it stays true. So the leader can compare in parts, while the state changes, and the
// command that queues the orphans need not compare again.

// sessionRange is the number of points at which the session numbers of a cluster may start.
const sessionRange = uint64(1) << 40

// chooseRange moves the next session number to the range of this cluster. Two clusters with the same name may use the same
// prefix of a bucket by mistake, or one after another. Neither may mistake the other's objects for its own garbage. Objects
// from before are not swept.
func (st *sessionTable) chooseRange(meta Meta) {
	m := meta
	sum := sha256.Sum256(fmt.Appendf(nil, "sessions of %s/%d", m.ClusterID, m.Incarnation))
	st.next = max(st.next, binary.BigEndian.Uint64(sum[:8])%sessionRange)
	st.first = st.next
}

// decided reports whether no future commit or task can name an object.
func (s *State) decided(o *segment.Object) bool {
	if o.ID.Incarnation != s.limits.Meta.Incarnation || o.ID.Session < s.sessions.first || o.ID.Session >= s.sessions.next || s.sessions.first == 0 {
		return false
	}
	if o.ID.Sequence > firstTask {
		_, running := s.tasks.leases.Get(o.ID.Sequence)
		return !running && o.ID.Sequence <= s.tasks.last
	}
	x, known := s.sessions.byID.Get(o.ID.Session)
	if !known || x.ended {
		return true
	}
	share, ok := s.names.IDs[o.Share]
	if !ok {
		return false
	}
	at, ok := x.find(share)
	return ok && o.ID.Sequence <= x.commits[at].last
}

// Search finds the orphans among the objects of a share.
type Search struct {
	// Part is how many entries a call of Look compares. 0 is the default, for which the state is locked about a millisecond.
	Part int

	share   string
	objects map[segment.Object]uint32 // sizes
	check   []segment.Object          // those not yet checked for whether a commit can name them
	slot    int                       // the next slot of the segment table
	dead    uint64                    // the last key of the deletion queue
}

// NewSearch returns a search among objects of a share, given with their sizes.
func NewSearch(share string, objects map[segment.Object]uint32) *Search {
	// The state changes during the search, so the order decides what it finds. A seed of the simulation must replay that.
	check := slices.SortedFunc(maps.Keys(objects), func(a, b segment.Object) int {
		return cmp.Or(cmp.Compare(a.ID.Session, b.ID.Session), cmp.Compare(a.ID.Sequence, b.ID.Sequence), slices.Compare(a.Nonce[:], b.Nonce[:]))
	})
	return &Search{share: share, objects: objects, check: check}
}

// searchPart is how many entries of a large table are read while the state is locked once.
const searchPart = 16 << 10

// Look compares the objects with a part of the state. Call it until it returns true. The state may change
// between two calls.
func (f *Search) Look(s *State) (done bool) {
	part := cmp.Or(f.Part, searchPart)
	id, ok := s.names.IDs[f.share]
	if !ok {
		clear(f.objects)
	}
	if n := min(part/4, len(f.check)); len(f.objects) > 0 && len(f.check) > 0 {
		for i := range f.check[:max(n, 1)] {
			if o := &f.check[i]; o.Share != f.share || !s.decided(o) {
				delete(f.objects, *o)
			}
		}
		if f.check = f.check[max(n, 1):]; len(f.check) > 0 {
			return false
		}
	}
	if len(f.objects) == 0 {
		return true
	}
	for end := min(f.slot+part, s.index.segments.slab.Len()); f.slot < end; f.slot++ {
		if g := s.index.segments.at(uint32(f.slot)); g.used && g.share == id {
			delete(f.objects, s.index.object(g))
		}
	}
	if f.slot < s.index.segments.slab.Len() {
		return false
	}
	// An object that has left the table meanwhile is here.
	n := 0
	s.garbage.objects.Ascend(max(f.dead, garbageKey(id, 0)), func(key uint64, o DeadObject) bool {
		if key>>48 != uint64(id) {
			return false
		}
		delete(f.objects, o.Object)
		f.dead = key + 1
		n++
		return n < part
	})
	return n < part
}

// Orphans returns the objects left after the last call of Look, with sizes.
func (f *Search) Orphans() map[segment.Object]uint32 { return f.objects }

// queueOrphans queues the orphans that a sweep has found for deletion.
func (s *State) queueOrphans(c *controlpb.QueueOrphansCommand, r *Result) {
	l, ok := s.tasks.leased(c.GetSession(), c.GetTask())
	if !ok || l.kind != controlpb.TaskKind_TASK_KIND_SWEEP {
		r.LeaseOver = true
		return
	}
	for _, found := range c.GetObjects() {
		o := segment.Object{
			Share: s.names.ByID[l.share], Group: found.GetGroup(),
			ID: segment.ID{Incarnation: found.GetIncarnation(), Session: found.GetSession(), Sequence: found.GetSequence()},
		}
		if copy(o.Nonce[:], found.GetNonce()) == len(o.Nonce) && s.decided(&o) {
			s.queueDeletion(DeadObject{Object: o, Size: found.GetSize(), Since: s.clock.StateTime})
			release(&s.erasure.shares, l.share, 0, s.clock.StateTime) // it may have copies of any deleted records
		}
	}
}

// ObjectList lists the objects of a share that the state knows, part by part, while the state changes.
type ObjectList struct {
	Share string
	slot  int    // the next slot of the segment table
	dead  uint64 // the next key of the deletion queue
}

// Next calls f for the objects of the next part. live means that the index refers to the object. Others wait for
// deletion. An object that becomes garbage meanwhile may come twice. done means that there are no more.
func (l *ObjectList) Next(s *State, f func(o segment.Object, live bool)) (done bool) {
	id, ok := s.names.IDs[l.Share]
	if !ok {
		return true
	}
	for end := min(l.slot+searchPart, s.index.segments.slab.Len()); l.slot < end; l.slot++ {
		if g := s.index.segments.at(uint32(l.slot)); g.used && g.share == id {
			f(s.index.object(g), true)
		}
	}
	if l.slot < s.index.segments.slab.Len() {
		return false
	}
	n := 0
	s.garbage.objects.Ascend(max(l.dead, garbageKey(id, 0)), func(key uint64, o DeadObject) bool {
		if key>>48 != uint64(id) || n == searchPart {
			return false
		}
		f(o.Object, false)
		l.dead = key + 1
		n++
		return true
	})
	return n < searchPart
}
