package sim

import (
	"fmt"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tablesWriter writes to the topics of the tables scenario, partly in transactions. It never retries: the checks learn from the log what
// was placed.
type tablesWriter struct {
	w       *World
	control *node
	session uint64
	last    uint64 // sequence of the session
	written int
	days    int // over which the timestamps of the compacted topic spread

	// The open transaction.
	open      bool
	producer  int64
	epoch     int16
	sequences map[topic.Partition]int32
}

const tablesTransaction = "loader"

func (t *tablesWriter) run() {
	t.w.after(t.w.between(50*time.Millisecond, time.Second), "write", func() {
		if t.control = t.w.control.reached(t.control); t.w.quiet {
			return
		}
		t.run()
		switch {
		case t.control == nil:
		case t.session == 0:
			t.control.tryLogin("writer", "prod", []string{controlpb.RoleProduce}, func(session uint64) { t.session, t.last = session, 0 })
		case t.w.chance(0.25):
			t.transact()
		default:
			t.control.heartbeat(t.session, func() {})
			t.commit()
		}
	})
}

// transact ends the open transaction, or prepares one, which aborts any that remains.
func (t *tablesWriter) transact() {
	if t.open {
		t.open = false
		end := &controlpb.EndTransactionCommand{Id: tablesTransaction, ProducerId: t.producer, Epoch: int32(t.epoch), Commit: t.w.rng.IntN(2) == 0}
		t.control.propose(&controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: end}}, func(state.Result) {})
		return
	}
	begin := &controlpb.InitTransactionsCommand{Id: tablesTransaction, TimeoutMs: 60_000, ProducerId: -1, Epoch: -1}
	t.control.propose(&controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: begin}}, func(r state.Result) {
		t.open, t.producer, t.epoch, t.sequences = r.Code == 0, r.ProducerID, r.ProducerEpoch, map[topic.Partition]int32{}
	})
}

// value returns a value that no other record has. Fields appear as time passes, whole numbers are followed by fractions, some
// numbers are in quotes, and some values don't fit.
func (t *tablesWriter) value() string {
	t.written++
	if t.w.rng.IntN(10) == 0 {
		return fmt.Sprint("no JSON ", t.written)
	}
	n := float64(t.written)
	// In half the runs, the first fraction comes when the table has many files.
	if draw := t.w.rng.IntN(60); (draw == 0 && t.days > 1) || (draw < 4 && t.written > 70) {
		n += 0.5
	}
	number := fmt.Sprint(n)
	if t.written%13 == 0 {
		number = `"` + number + `"`
	}
	return fmt.Sprintf(`{"n": %s, "lines": [{"field%d": true}]}`, number, t.written/100)
}

func (t *tablesWriter) commit() {
	w, b := t.w, segment.NewBuilder(clusterName, tableShare)
	for range 1 + w.rng.IntN(3) {
		p := []topic.Partition{{Topic: compactedID}, {Topic: ordersID}, {Topic: ordersID, Index: 1}, {Topic: ordersID, Index: 2}}[w.rng.IntN(4)]
		o := recordtest.Options{Time: w.unix(), Codec: int8(w.rng.IntN(2)) * record.CodecSnappy}
		if p.Topic == compactedID {
			o.Time -= int64(w.rng.IntN(t.days)) * (24 * time.Hour).Milliseconds()
		}
		for range 1 + w.rng.IntN(4) {
			o.Pairs = append(o.Pairs, recordtest.Pair{Key: fmt.Sprint("key", w.rng.IntN(8)), Value: t.value()})
		}
		if !t.open || w.rng.IntN(2) == 0 {
			b.Add(p, recordtest.Batch(o))
			continue
		}
		o.Idempotent, o.Transactional, o.ProducerID, o.Epoch, o.Sequence = true, true, t.producer, t.epoch, t.sequences[p]
		t.sequences[p] += int32(len(o.Pairs))
		b.AddIn(segment.EpochTransaction, p, recordtest.Batch(o))
	}
	c := &segment.Commit{Session: t.session, Share: tableShare, After: t.last, Sequence: t.last + 1, Acked: t.last}
	for i := range c.Nonce {
		c.Nonce[i] = byte(w.rng.Uint32())
	}
	id := segment.ID{Incarnation: incarnation, Session: c.Session, Sequence: c.Sequence}
	sealed, err := b.Finish(id)
	if err != nil {
		w.violated("seal a segment: %v", err)
		return
	}
	c.Manifest, c.Secret = sealed.Manifest, w.secretFor(t.control.state, tableShare)
	object := segment.Object{Share: tableShare, Group: "prod", ID: id, Nonce: c.Nonce}
	w.bucket.store(segment.Key(clusterName, object), w.objectOf(&sealed, c.Nonce, c.Secret))
	t.control.order(c, func(r segment.Reply) {
		switch {
		case t.session != c.Session:
		case r.Outcome == segment.SessionEnded, r.Outcome == segment.Unauthorized, r.SessionForgotten():
			t.session = 0
		default:
			t.last = max(t.last, r.Last)
		}
	})
}
