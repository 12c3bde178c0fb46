package years

import (
	"context"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// snapshotEvery is the time between two snapshots. It doesn't divide a day, so new leaders have to replay entries.
const snapshotEvery = 14 * time.Hour

// journalKeeper keeps the log in the bucket, as a diskless control node does.
type journalKeeper struct {
	bucket *metaBucket
	log    *journal.Log
	leader *journal.Leader
	turn   uint64
	fences map[uint64]bool // by index
	entry  controlpb.Entry // the commands of this step

	listsYesterday int64
}

// metaBucket holds the objects of the control plane.
type metaBucket struct {
	*memstore.Store
	lists atomic.Int64
}

func (b *metaBucket) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	b.lists.Add(1)
	return b.Store.List(ctx, prefix, after, limit)
}

func newJournalKeeper() *journalKeeper {
	return &journalKeeper{bucket: &metaBucket{Store: memstore.New(time.Now)}, fences: map[uint64]bool{}}
}

// takeOver stops the leader. The next one rebuilds the state from the journal.
func (w *world) takeOver() {
	j := w.journal
	if j.leader != nil {
		w.check(j.leader.Stop(w.t.Context()))
	}
	j.log = &journal.Log{
		Place: journal.Place{Store: j.bucket, Prefix: segment.MetaKey(cluster, "1/journal/"), Sched: sched.Machine()},
		Turns: segment.MetaKey(cluster, "1/turns/"), Begin: w.load, Apply: w.replay, Logger: slog.New(slog.DiscardHandler),
	}
	j.turn++
	var err error
	j.leader, err = j.log.Lead(w.t.Context(), journal.Turn{Number: j.turn, ClusterID: w.limits.Meta.ClusterID, Nonce: w.name("node-")})
	w.check(err)
	j.fences[j.log.Last()] = true
}

func (w *world) load(about *journal.About, from io.ReadCloser) (err error) {
	if about == nil {
		w.state = control.NewState(w.limits)
		return nil
	}
	defer from.Close()
	w.state, err = control.ReadState(from, w.limits)
	return err
}

func (w *world) replay(e *journal.Entry) error {
	var entry controlpb.Entry
	if err := proto.Unmarshal(e.Data, &entry); err != nil {
		return err
	}
	for _, c := range entry.GetCommands() {
		w.state.Apply(c)
	}
	return nil
}

// storeEntry appends the commands of a step to the journal.
func (w *world) storeEntry() {
	j := w.journal
	data, err := proto.Marshal(&j.entry)
	w.check(err)
	j.entry.Commands = nil
	index, err := j.leader.Append(w.t.Context(), j.turn, data)
	w.check(err)
	if w.every(snapshotEvery) {
		w.check(j.leader.WriteState(w.t.Context(), journal.About{Index: index, Term: j.turn}, func(to io.Writer) error {
			w.snapshot(to)
			return nil
		}))
	}
}

func (w *world) snapshot(to io.Writer) int64 {
	s := w.state.Snapshot()
	defer s.Release()
	n, err := s.WriteTo(to)
	w.check(err)
	return n
}
