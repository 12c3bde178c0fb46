package journal

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

func copiedEntries(first, last uint64) (entries []Entry) {
	for i := first; i <= last; i++ {
		entries = append(entries, Entry{Index: i, Term: 1, Data: []byte{1}})
	}
	return entries
}

// skipCopy does what a process does that continues with a snapshot.
func skipCopy(t *testing.T, c *Copy, index uint64) {
	t.Helper()
	err := c.Place.WriteState(t.Context(), About{Index: index}, func(to io.Writer) error { _, err := to.Write([]byte("state")); return err })
	if err == nil {
		_, _, err = c.Open(t.Context())
	}
	if err = errors.Join(err, c.Place.Trim(t.Context(), index)); err != nil {
		t.Fatal(err)
	}
}

// endOfCopy returns the last entry that a restore would have.
func endOfCopy(t *testing.T, place Place) (uint64, error) {
	reader := &Takeover{Place: place, Begin: func(*About, io.ReadCloser) error { return nil }, Apply: func(e *Entry) error {
		if e.Data[0] != 1 {
			return ErrDamaged
		}
		return nil
	}}
	err := reader.Read(t.Context())
	return reader.Last(), err
}

func TestProcessesThatDivideACopyDifferentlyFormOneChain(t *testing.T) {
	place := Place{Store: memstore.New(time.Now), Prefix: "j/", Sched: sched.Machine()}
	a, frozen := &Copy{Place: place}, &Copy{Place: place}
	step := func(c *Copy, after, last, want uint64) {
		t.Helper()
		if err := c.Append(t.Context(), after, copiedEntries(after+1, last)); err != nil {
			t.Fatal(err)
		}
		if end, err := endOfCopy(t, place); end != want || err != nil {
			t.Fatalf("the copy ends with entry %d, not %d: %v", end, want, err)
		}
	}
	step(frozen, 0, 5, 5)
	step(a, 0, 3, 5)
	step(a, 3, 10, 10)
	skipCopy(t, a, 20)
	step(a, 20, 22, 22)
	step(frozen, 5, 30, 30) // its first attempt has the key of a deleted part
	step(frozen, 30, 35, 35)
	step(a, 22, 40, 40)
	if _, err := place.Close(t.Context(), 41, "a failover"); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*Copy{a, {Place: place}} {
		if err := c.Append(t.Context(), 40, copiedEntries(41, 42)); !errors.Is(err, ErrClosed) {
			t.Errorf("a closed copy: %v", err)
		}
	}
	if err := place.Discard(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, _, _ := place.Store.List(t.Context(), "j/", "", 10); len(left) != 1 || left[0].Key != place.partKey(41) {
		t.Errorf("a discarded journal has %v", left)
	}
}

func TestABridgeWithoutItsSnapshotIsAGap(t *testing.T) {
	store := memstore.New(time.Now)
	c := &Copy{Place: Place{Store: store, Prefix: "j/", Sched: sched.Machine()}}
	skipCopy(t, c, 20)
	if err := errors.Join(c.Append(t.Context(), 20, copiedEntries(21, 22)), store.Delete(t.Context(), c.Place.aboutKey(20))); err != nil {
		t.Fatal(err)
	}
	if end, err := endOfCopy(t, c.Place); !errors.As(err, new(*Gap)) {
		t.Errorf("the copy ends with entry %d: %v", end, err)
	}
	if err := (&Copy{Place: c.Place}).Append(t.Context(), 30, copiedEntries(31, 32)); !errors.Is(err, ErrDamaged) {
		t.Errorf("entries after a gap: %v", err)
	}
}
