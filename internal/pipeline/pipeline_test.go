package pipeline

import (
	"math"
	"testing"

	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestRuns(t *testing.T) {
	c := NewConn(new(Budget))
	lane := LaneOf(7, "events", topic.ID{}, 0)
	arrive := func(l Lane, epoch int16, first int32, lowest, heldBack bool) Turn {
		t.Helper()
		turn := c.Arrive(l, epoch, first)
		if turn.Lowest != lowest || turn.HeldBack() != heldBack {
			t.Fatalf("sequence %d: lowest %v, held back %v, want %v and %v", first, turn.Lowest, turn.HeldBack(), lowest, heldBack)
		}
		return turn
	}
	drop := func(turns ...Turn) {
		for _, turn := range turns {
			turn.Drop()
			turn.Answer(false)
		}
	}

	// Sequence numbers wrap within a run. A dropped batch holds back only later ones.
	a, b := arrive(lane, 0, math.MaxInt32, true, false), arrive(lane, 0, 0, false, false)
	if drop(b); a.HeldBack() || b.HeldBack() {
		t.Fatal("a batch is held back by itself or a later one")
	}
	a.Answer(true)
	drop(arrive(lane, 0, 1, false, true))

	// Other lanes don't depend on it.
	for _, other := range []Lane{LaneOf(8, "events", topic.ID{}, 0), LaneOf(7, "orders", topic.ID{}, 0), LaneOf(7, "", topic.ID{1}, 0), LaneOf(7, "events", topic.ID{}, 1)} {
		arrive(other, 0, 2, true, false).Answer(true)
	}

	// The client goes back. If the control plane refuses that batch, the next one is neither held back nor the lowest.
	arrive(lane, 0, 0, true, false).Answer(false)
	drop(arrive(lane, 0, 1, false, false))

	// A new epoch begins a run, whatever its sequence number. When all is stored, nothing is left.
	arrive(lane, 1, 5, true, false).Answer(true)
	if len(c.runs) != 0 || c.failed != 0 {
		t.Errorf("%d runs are left, and %d count as failed", len(c.runs), c.failed)
	}
}

func TestOnlyFailedLanesCountForTheLimit(t *testing.T) {
	c := NewConn(new(Budget))
	lane := func(i int) Lane { return LaneOf(7, "events", topic.ID{}, int32(i)) }
	for range 3 {
		for i := range MaxFailed {
			c.Arrive(lane(i), 0, 0).Answer(false)
			c.Arrive(lane(MaxFailed+i), 0, 0)
		}
	}
	if c.Overflowed() {
		t.Fatal("overflowed at the limit")
	}
	if c.Arrive(lane(-1), 0, 0).Answer(false); !c.Overflowed() || len(c.runs) != 0 {
		t.Errorf("beyond the limit: overflowed %v, with %d runs", c.Overflowed(), len(c.runs))
	}
	// The reader may be in the middle of a request.
	if turn := c.Arrive(lane(0), 0, 1); turn.Lowest || !turn.HeldBack() {
		t.Errorf("behind a forgotten run: lowest %v, held back %v", turn.Lowest, turn.HeldBack())
	}
}

func TestConnectionsShareABudget(t *testing.T) {
	var b Budget
	fail := func(lanes int) *Conn {
		c := NewConn(&b)
		for i := range lanes {
			c.Arrive(Lane{partition: int32(i)}, 0, 0).Answer(false)
		}
		return c
	}
	var all []*Conn
	for range maxShared / 1000 {
		all = append(all, fail(1000))
	}
	few, many := fail(fewFailed), fail(fewFailed+1)
	if all[len(all)-1].Overflowed() || few.Overflowed() || !many.Overflowed() {
		t.Errorf("overflowed: within the budget %v, with few lanes %v, with more %v", all[len(all)-1].Overflowed(), few.Overflowed(), many.Overflowed())
	}
	for _, c := range append(all, few, many) {
		c.Close()
	}
	if left := b.failed.Load(); left != 0 {
		t.Errorf("closed connections still count with %d lanes", left)
	}
}

func TestOnlyBatchesWithoutAProducerIDAreOrphans(t *testing.T) {
	c := NewConn(new(Budget))
	plain, idempotent := c.ArrivePlain(), c.Arrive(Lane{}, 0, 0)
	if plain.Orphan() {
		t.Error("an orphan on an open connection")
	}
	if c.Close(); !plain.Orphan() || idempotent.Orphan() || (Turn{}).Orphan() {
		t.Errorf("orphans: plain %v, idempotent %v, without a turn %v", plain.Orphan(), idempotent.Orphan(), Turn{}.Orphan())
	}
}
