package journal

import (
	"context"
	"fmt"
	"io"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// countedLists counts the keys that lists return.
type countedLists struct {
	*memstore.Store
	keys int
}

func (c *countedLists) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	page, more, err := c.Store.List(ctx, prefix, after, limit)
	c.keys += len(page)
	return page, more, err
}

// followed is a journal with a follower, which notes snapshots as negative numbers.
type followed struct {
	Takeover
	t     *testing.T
	store *countedLists
	got   []int
}

func newFollowed(t *testing.T) *followed {
	f := &followed{t: t, store: &countedLists{Store: memstore.New(nil)}}
	f.Place = Place{Store: f.store, Prefix: "c/meta/1/journal/", Sched: sched.Machine()}
	f.Apply = func(e *Entry) error { f.got = append(f.got, int(e.Index)); return nil }
	f.Begin = func(a *About, state io.ReadCloser) error {
		if a == nil {
			return nil
		}
		f.got = append(f.got, -int(a.Index))
		return state.Close()
	}
	return f
}

func (f *followed) add(parts ...*Part) {
	for _, p := range parts {
		if err := f.Place.put(f.t.Context(), f.Place.partKey(p.First), p.encode()); err != nil {
			f.t.Fatal(err)
		}
	}
}

func partWith(i uint64) *Part { return &Part{First: i, Last: i, Entries: []Entry{entry(i)}} }

func (f *followed) snapshot(index uint64) {
	if err := f.Place.WriteState(f.t.Context(), About{Index: index}, func(io.Writer) error { return nil }); err != nil {
		f.t.Fatal(err)
	}
}

func (f *followed) gets(want string) {
	f.t.Helper()
	f.got, f.store.keys = nil, 0
	if err := f.Follow(f.t.Context()); err != nil || fmt.Sprint(f.got) != want {
		f.t.Errorf("got %v, want %s: %v", f.got, want, err)
	}
}

func TestAFollowerListsOnlyWhatIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollowed(t)
		f.add(partWith(1), partWith(2), partWith(3))
		f.gets("[1 2 3]")
		f.add(partWith(4))
		if f.gets("[4]"); f.store.keys != 1 || f.Closed() {
			t.Errorf("%d keys were listed; closed: %t", f.store.keys, f.Closed())
		}
		f.snapshot(4)
		f.add(partWith(5), &Part{First: 6, Last: 6, Closed: "a test"})
		if f.gets("[5]"); !f.Closed() {
			t.Error("the journal is still open")
		}
	})
}

func TestAFollowerDistrustsPartsThatMayHaveBeenDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollowed(t)
		f.add(partWith(1))
		f.gets("[1]")
		f.add(&Part{First: 2, Last: 2, Fence: 7}, partWith(3), partWith(4)) // the fence is of a frozen process, in place of entry 2
		f.snapshot(2)
		f.snapshot(3)
		f.gets("[-3 4]")
	})
}
