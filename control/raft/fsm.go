package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	hraft "github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
)

// machine implements raft's state machine. Apply holds the lock while it changes the state and passes the events on.
// So a reader that holds the lock sees the state and the event stream at the same point: a watch can register and
// read the ends in one step.
type machine struct {
	limits   base.Limits
	applied  func(*control.State, control.Result) // called under the lock, in order
	restored func()                               // called under the lock after the state was replaced
	fail     func(error)
	stopping func() bool // reports whether the node stops, and not only its term
	several  func() bool // reports whether another node may have continued the journal
	m        *metrics
	mono     func() time.Duration           // monotonic, because the wall clock may jump between an entry and its snapshot
	journal  atomic.Pointer[journal.Writer] // gets all entries before they are applied; nil: this node doesn't lead

	entry  sync.Mutex // held while an entry is applied, for copies of the state, which must have whole entries
	mu     sync.RWMutex
	state  *control.State
	broken error // set if an entry cannot be decoded; never reset

	index   atomic.Uint64 // last applied entry
	term    uint64        // its term; guarded by mu
	members atomic.Uint64 // last change of members that raft has passed on, after all entries before it
	bytes   atomic.Int64  // of log applied since the last snapshot
	pending atomic.Int64  // when the oldest entry without a snapshot was applied, by mono; 0: none
	size    atomic.Int64  // of the last snapshot written or read

	observer atomic.Pointer[func(entryBytes int) (done func())] // see Node.Observe
}

func (f *machine) read(read func(*control.State)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if observe := f.observer.Load(); observe != nil {
		defer (*observe)(0)()
	}
	read(f.state)
}

// Apply implements raft.FSM.
func (f *machine) Apply(l *hraft.Log) any { return f.ApplyBatch([]*hraft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM. Each response is []control.Result or an error.
func (f *machine) ApplyBatch(logs []*hraft.Log) []any {
	over := f.awaitJournal(logs)
	answers := make([]any, len(logs))
	for i, l := range logs {
		if l.Type != hraft.LogCommand {
			f.passMembers(l.Index)
			continue
		}
		if answers[i] = f.applyEntry(l); over != nil {
			answers[i] = over
		}
	}
	return answers
}

func (f *machine) passMembers(index uint64) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.broken == nil {
		f.members.Store(index)
	}
}

// reached returns an index up to which the state has every entry. It includes changes of members, because raft may refuse a snapshot on a
// follower that hasn't passed them.
func (f *machine) reached() uint64 { return max(f.index.Load(), f.members.Load()) }

// awaitJournal passes entries to the journal. It returns when they may be applied, so answers, watches and reads wait for
// a journal that is behind. If the term ends first, the entries are applied, but their callers get an error, because a
// restore may not have them. If the node stops, nothing more is applied: the next start does that.
func (f *machine) awaitJournal(logs []*hraft.Log) (over error) {
	w := f.journal.Load()
	if w == nil {
		return nil
	}
	w.Add(journalEntries(logs)...)
	err := w.Wait(context.Background())
	if errors.Is(err, journal.ErrClosed) || (errors.Is(err, journal.ErrForeign) && !f.several()) || (err != nil && f.stopping()) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.broken = err
	}
	if err != nil {
		return fmt.Errorf("%w: the term ended while the entry waited for the journal: %w", ErrUnknownOutcome, err)
	}
	return nil
}

// applyEntry applies a whole entry or nothing of it.
//
// An entry contains the term in which it was proposed. If raft logged it in another term, its proposer lost
// leadership and won it again without noticing. Then the times in the entry are from an old clock, and it may precede
// the barrier of the new term. Every node ignores such an entry, at every replay.
func (f *machine) applyEntry(l *hraft.Log) any {
	start := time.Now()
	entry := &controlpb.Entry{}
	err := proto.Unmarshal(l.Data, entry)
	for _, c := range entry.GetCommands() {
		err = errors.Join(err, control.Check(c))
	}
	f.entry.Lock()
	defer f.entry.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return f.broken
	}
	if err != nil {
		return f.stop(l, err)
	}
	if entry.GetTerm() != l.Term {
		return ErrNotLeader
	}
	if observe := f.observer.Load(); observe != nil {
		defer (*observe)(len(l.Data))()
	}
	results := make([]control.Result, len(entry.GetCommands()))
	locked := time.Now()
	for i, c := range entry.GetCommands() {
		if time.Since(locked) > lockTime { // others read between two commands of a long entry
			f.mu.Unlock()
			f.mu.Lock()
			locked = time.Now()
		}
		results[i] = f.state.Apply(c)
		f.applied(f.state, results[i])
	}
	if rules := f.state.Rules(); rules > control.Rules {
		return f.stop(l, &control.UnknownError{What: fmt.Sprintf("rules %d", rules)})
	}
	f.index.Store(l.Index)
	f.term = l.Term
	f.bytes.Add(int64(len(l.Data)))
	f.pending.CompareAndSwap(0, int64(f.mono()))
	f.m.applied.Set(float64(l.Index))
	f.m.unsnapshotted.Set(float64(f.bytes.Load()))
	f.m.apply.Observe(time.Since(start).Seconds())
	return results
}

// lockTime is how long the commands of an entry keep readers waiting, unless a single one takes longer. After each change of the access
// config, all streams read the state, so the lock is not released after every command.
const lockTime = 2 * time.Millisecond

// stop makes the node fail at an entry that it does not understand. If it continued, its state would differ from that of
// the other nodes.
func (f *machine) stop(l *hraft.Log, err error) error {
	f.broken = fmt.Errorf("read entry %d of the log: %w", l.Index, err)
	f.fail(f.broken)
	return f.broken
}

// Snapshot implements raft.FSM. It only copies pointers; Persist writes the data.
func (f *machine) Snapshot() (hraft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return nil, f.broken
	}
	return &fsmSnapshot{snapshot: f.state.Snapshot(), machine: f, bytes: f.bytes.Load(), pending: f.pending.Swap(0)}, nil
}

// copy returns a copy of the state for the journal and for backups. Its only secrets are those of objects. The caller must call release.
func (f *machine) copy() (about journal.About, write func(io.Writer) error, release func()) {
	about, s := f.snapshot()
	return about, writerOf(s), s.Release
}

func (f *machine) snapshot() (journal.About, *control.Snapshot) {
	f.entry.Lock()
	defer f.entry.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	return journal.About{Index: f.index.Load(), Term: f.term, Taken: time.UnixMilli(f.state.Time()).UTC()}, f.state.Snapshot().WithoutSecrets()
}

func writerOf(s *control.Snapshot) func(io.Writer) error {
	return func(to io.Writer) error {
		_, err := s.WriteTo(to)
		return err
	}
}

// Restore implements raft.FSM.
func (f *machine) Restore(r io.ReadCloser) error {
	counted := &countedReader{r: r}
	state, err := control.ReadState(counted, f.limits)
	if counted.err != nil {
		err = counted.err // it has the file and the position
	}
	if err = errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("read snapshot: %w", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = state
	f.bytes.Store(0)
	f.pending.Store(0)
	f.size.Store(counted.n)
	f.restored()
	return nil
}

// countedReader counts bytes and keeps the first error except io.EOF.
type countedReader struct {
	r   io.Reader
	n   int64
	err error
}

func (c *countedReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		c.err = err
	}
	return n, err
}

// fsmSnapshot is a snapshot that is being written.
type fsmSnapshot struct {
	snapshot *control.Snapshot
	machine  *machine
	bytes    int64
	pending  int64
	stored   bool
}

// Persist implements raft.FSMSnapshot.
func (s *fsmSnapshot) Persist(sink hraft.SnapshotSink) error {
	n, err := s.snapshot.WriteTo(sink)
	if err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	s.stored = true
	s.machine.size.Store(n)
	return nil
}

// Release implements raft.FSMSnapshot. If the snapshot was not written, its log counts as not covered again.
func (s *fsmSnapshot) Release() {
	s.snapshot.Release()
	if s.stored {
		s.machine.bytes.Add(-s.bytes)
		s.machine.m.unsnapshotted.Set(float64(s.machine.bytes.Load()))
		return
	}
	if s.pending != 0 {
		s.machine.pending.Store(s.pending)
	}
}
