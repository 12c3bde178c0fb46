package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	hraft "github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/journal"
)

// ErrNotBegun means that a journal has no snapshot to begin with.
var ErrNotBegun = errors.New("the journal has not begun")

// Follower reads a journal into a state, also while its leader writes it. It changes nothing in the bucket. Only one goroutine at a time
// may use it. Its functions may be nil, and may call all methods but Read.
type Follower struct {
	Bucket      Bucket
	ClusterID   string
	Incarnation uint32
	// Began is called when State is a new one: at first, and whenever the parts that would come next were deleted.
	Began func() error
	// Entry is called after all commands of an entry.
	Entry func(*journal.Entry) error

	reader  *journal.Takeover
	machine *machine
}

// Read applies the entries that the bucket has got since the last call. It may be called again after an error. If that came from Began or
// Entry, it then starts over.
func (f *Follower) Read(ctx context.Context) error {
	if f.reader == nil {
		f.reader = &journal.Takeover{Place: f.Bucket.Journal(f.Incarnation), Begin: f.begin, Apply: f.apply}
	}
	if err := f.reader.Follow(ctx); err != nil {
		return fmt.Errorf("read the journal of incarnation %d in %s: %w", f.Incarnation, f.Bucket.Name, err)
	}
	return nil
}

func (f *Follower) begin(about *journal.About, state io.ReadCloser) (err error) {
	if about == nil && f.Incarnation > 1 {
		return ErrNotBegun
	}
	m, err := newReplayer(base.Meta{Cluster: f.Bucket.Cluster, ClusterID: f.ClusterID, Incarnation: f.Incarnation})
	if err != nil {
		return err
	}
	if about != nil {
		if err := m.Restore(state); err != nil {
			return err
		}
		m.index.Store(about.Index)
		m.term = about.Term
	}
	if f.machine = m; f.Began == nil {
		return nil
	}
	return f.Began()
}

func (f *Follower) apply(e *journal.Entry) error {
	if err := f.machine.replay(e); err != nil || f.Entry == nil {
		return err
	}
	err := f.Entry(e)
	if err != nil {
		f.reader = nil // the state has the entry, and the reader would pass it on again
	}
	return err
}

// State returns the state after the last entry that was applied. It is nil until Read has begun.
func (f *Follower) State() *control.State {
	if f.machine == nil {
		return nil
	}
	return f.machine.state
}

// Index returns the index of that entry.
func (f *Follower) Index() uint64 {
	if f.machine == nil {
		return 0
	}
	return f.machine.index.Load()
}

// Closed reports whether Read has reached the end of a journal that will get no more entries.
func (f *Follower) Closed() bool { return f.reader != nil && f.reader.Closed() }

// Snapshot copies the state for another journal. The caller must set the description's Secrets, and call release. Any goroutine may call
// write, also beside Read.
func (f *Follower) Snapshot() (about journal.About, write func(io.Writer) error, release func()) {
	about, write, release = f.machine.copy()
	about.Cluster, about.ClusterID, about.Incarnation = f.Bucket.Cluster, f.ClusterID, f.Incarnation
	return about, write, release
}

// newReplayer returns a state machine that passes nothing on.
func newReplayer(meta base.Meta) (*machine, error) {
	m, err := newMetrics(prometheus.NewRegistry())
	if err != nil {
		return nil, fmt.Errorf("register metrics: %w", err)
	}
	limits := base.DefaultLimits()
	limits.Meta = meta
	return &machine{
		limits: limits, applied: func(*control.State, control.Result) {}, restored: func() {}, fail: func(error) {}, m: m,
		stopping: func() bool { return false }, several: func() bool { return false }, mono: func() time.Duration { return 0 }, state: control.NewState(limits),
	}, nil
}

// replay applies an entry as a node does. An entry that can't be applied ends the journal, unless a newer version has written it.
func (f *machine) replay(e *journal.Entry) error {
	answer := f.applyEntry(&hraft.Log{Index: e.Index, Term: e.Term, Data: e.Data})
	err, failed := answer.(error)
	switch {
	case !failed || errors.Is(err, ErrNotLeader):
		f.index.Store(e.Index)
		f.term = e.Term
		return nil
	case f.state.Rules() > control.Rules:
		return err
	}
	return fmt.Errorf("%w: %w", journal.ErrDamaged, err)
}
