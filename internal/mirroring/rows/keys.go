package rows

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/keyset"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
)

// ErrNeedsKeys stops a Builder without Keys at the first delete that depends on them.
var ErrNeedsKeys = errors.New("the filter must read the mirror's keys first")

// ErrKeyMemory ends a Replay whose keys don't fit.
var ErrKeyMemory = errors.New("the agent has too little memory for the mirror's keys")

var (
	errLacksKeys = errors.New("the record may have to delete a key, and the agent doesn't know all keys of the mirror")
	errOvertaken = errors.New("a later read of the partition has taken over the mirror's keys")
)

// Keys are the keys whose latest record in a partition of a mirror has a value. They outlast Builders, but not a version of the filter
// or an incarnation.
//
// They run ahead of the mirror, because a record must find the key of the record before it. So changes are noted until their rows are
// placed, and taken back otherwise. Only the latest Sieve or Replay may use the keys. They are safe for concurrent use.
type Keys struct {
	secret  keyset.Secret
	reserve func(bytes int64) bool
	placed  atomic.Int64 // the rows with the changes before this offset are placed
	lack    atomic.Int32 // a mirrorpb.KeyLack: why through doesn't advance

	mu      sync.Mutex
	table   keyset.Table
	changes []change // by offset
	held    int64    // bytes
	user    uint64   // counts Sieves and Replays
	through int64    // the table has had all records of the mirror before this offset
	current bool     // a Replay has finished, so through follows placed unless keys are lacking
	lost    bool     // except some that were gone before they were read
}

// change is a key that a record has added or removed.
type change struct {
	keyset.Hash
	added  bool
	offset int64
}

// NewKeys returns Keys that need a Replay first. reserve takes memory if there is any, and gives it back for a negative number.
func NewKeys(random [16]byte, reserve func(bytes int64) bool) *Keys {
	return &Keys{secret: keyset.NewSecret(random), reserve: reserve, table: keyset.NewTable(0)}
}

// Placed says that the mirror has the rows that were built with the keys, up to an offset. Calls must not overlap.
func (k *Keys) Placed(next int64) { k.placed.Store(max(k.placed.Load(), next)) }

// Lack says why keys are missing that a further Replay could bring.
func (k *Keys) Lack() mirrorpb.KeyLack { return mirrorpb.KeyLack(k.lack.Load()) }

// Free gives the memory back. The keys must not be used again.
func (k *Keys) Free() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.reserve(-k.held)
	k.table, k.changes, k.held = keyset.NewTable(0), nil, 0
	k.user++
}

// rewind takes back the changes from an offset on, forgets those that are placed, and hands the keys to a new user.
func (k *Keys) rewind(from int64) (user uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for n := len(k.changes); n > 0 && k.changes[n-1].offset >= from; n-- {
		if last := &k.changes[n-1]; last.added {
			k.table.Remove(&last.Hash)
		} else {
			k.table.Add(&last.Hash) // the table has had room for it
		}
		k.changes = k.changes[:n-1]
	}
	placed, done := k.placed.Load(), 0
	for done < len(k.changes) && k.changes[done].offset < placed {
		done++
	}
	if k.changes = slices.Delete(k.changes, 0, done); k.current && k.Lack() == 0 {
		k.through = max(k.through, placed)
	}
	k.user++
	return k.user
}

// usedBy reports whether nobody has taken the keys over from a user.
func (k *Keys) usedBy(user uint64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.user == user
}

// holds says whether the mirror has a key. What it tells an overtaken user is never placed, but may be uploaded, so that user gets an error.
func (k *Keys) holds(user uint64, key []byte) (filter.Holding, error) {
	h := k.secret.Hash(key)
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case k.user != user:
		return filter.NotHeld, errOvertaken
	case k.table.Has(&h):
		return filter.Held, nil
	case k.lost || k.Lack() != 0:
		return filter.MaybeHeld, nil
	}
	return filter.NotHeld, nil
}

// note applies a record that has passed the filter.
func (k *Keys) note(user uint64, offset int64, c *record.Content) {
	x := change{Hash: k.secret.Hash(c.Key), added: c.Value != nil, offset: offset}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.user != user || k.table.Has(&x.Hash) == x.added {
		return
	}
	if k.roomForChange() && k.apply(&x) {
		k.changes = append(k.changes, x)
	} else {
		k.lack.CompareAndSwap(0, int32(mirrorpb.KeyLack_KEY_LACK_MEMORY))
	}
}

// apply adds a key that the table lacks, or removes one that it has. It fails if there is no memory.
func (k *Keys) apply(x *change) bool {
	switch {
	case !x.added:
		k.table.Remove(&x.Hash)
	case k.table.Full() && !k.grow():
		return false
	default:
		k.table.Add(&x.Hash)
	}
	return true
}

// doubledSlots is the size up to which a table doubles. A larger one grows by half, which takes more time and less memory.
const doubledSlots = 1 << 16

func (k *Keys) grow() bool {
	had := k.table.Slots()
	slots := had + max(had/2, min(had, doubledSlots))
	if !k.hold(int64(slots) * keyset.SlotBytes) { // both tables exist for a moment
		return false
	}
	if k.table = k.table.Grown(slots); had > keyset.MinSlots {
		k.hold(-int64(had) * keyset.SlotBytes)
	}
	return true
}

func (k *Keys) roomForChange() bool {
	if len(k.changes) < cap(k.changes) {
		return true
	}
	more := max(len(k.changes), 16)
	if !k.hold(int64(more) * int64(unsafe.Sizeof(change{}))) {
		return false
	}
	k.changes = append(make([]change, 0, len(k.changes)+more), k.changes...)
	return true
}

func (k *Keys) hold(bytes int64) bool {
	if !k.reserve(bytes) {
		return false
	}
	k.held += bytes
	return true
}

// Replay brings Keys up to a position, with the records that the mirror has and they haven't had.
type Replay struct {
	// From and End are the offsets of the mirror that are left to read.
	From, End int64

	keys *Keys
	user uint64
	next int64
}

// Replay takes back all changes that aren't known to be placed. next is the partition's position, and the bounds are of the same moment.
// No Builder may use the keys before Finish.
func (k *Keys) Replay(next int64, b *mirrorpb.Bounds) *Replay {
	user := k.rewind(k.placed.Load())
	k.mu.Lock()
	defer k.mu.Unlock()
	k.hold(-int64(cap(k.changes)) * int64(unsafe.Sizeof(change{})))
	k.changes, k.current = nil, false
	k.lost = k.lost || (b.GetLost() && k.through < b.GetStart())
	return &Replay{From: max(k.through, b.GetStart()), End: b.GetEnd(), keys: k, user: user, next: next}
}

// Add applies the mirror's next batch, which begins at the offset base.
func (r *Replay) Add(b record.Batch, base int64, checker *record.Checker) (err error) {
	if b.IsControl() || b.NumRecords() == 0 {
		return nil
	}
	damage := checker.Stream(b, 2*field.MaxBytes, func(x record.Record) bool { // a filter adds headers
		if offset := base + int64(x.OffsetDelta); x.Key != nil && offset >= r.From && offset < r.End {
			err = r.apply(&change{Hash: r.keys.secret.Hash(x.Key), added: x.Value != nil, offset: offset})
		}
		return err == nil
	})
	if err == nil && damage != nil {
		return fmt.Errorf("the batch at offset %d: %w", base, damage)
	}
	return err
}

func (r *Replay) apply(x *change) error {
	k := r.keys
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.user != r.user {
		return errOvertaken
	}
	if k.table.Has(&x.Hash) != x.added && !k.apply(x) {
		return ErrKeyMemory
	}
	k.through = x.offset + 1
	return nil
}

// Finish lets Builders use the keys. lack says why not all records up to End were added, if so.
func (r *Replay) Finish(lack mirrorpb.KeyLack) {
	k := r.keys
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.user == r.user {
		k.lack.Store(int32(lack))
		k.placed.Store(r.next)
		k.current = true
	}
}
