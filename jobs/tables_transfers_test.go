package jobs

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/table"
)

// distant is a bucket whose requests take a second of a test's virtual time.
type distant struct {
	objstore.Store
	refuse func(key string) error // an upload; may be nil

	mu             sync.Mutex
	uploading, top int64 // bytes
}

func (b *fixture) distant() *distant {
	d := &distant{Store: b.stores["default"].Store}
	b.stores["default"].Store, b.worker.cfg.PageKeys = d, 1000
	return d
}

func (d *distant) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	d.mu.Lock()
	d.uploading += objstore.Size(body)
	d.top = max(d.top, d.uploading)
	d.mu.Unlock()
	time.Sleep(time.Second)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.uploading -= objstore.Size(body); d.refuse != nil {
		if err := d.refuse(key); err != nil {
			return err
		}
	}
	return d.Store.PutNew(ctx, key, body, crc32c)
}

func (d *distant) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	time.Sleep(time.Second)
	return d.Store.GetRange(ctx, key, position, length)
}

// roundTrips returns for how many requests f has waited, one after the other.
func roundTrips(f func()) int {
	began := time.Now()
	f()
	return int(time.Since(began) / time.Second)
}

func manyTables(n int) (all []*table.Work) {
	for i := range n {
		all = append(all, new(newTable(byte(i+1), table.JSON)))
	}
	return all
}

// placeDays gives a table two records on each of some days.
func (b *fixture) placeDays(w *table.Work, days int64) {
	for day := range days {
		b.place(recordtest.Batch(recordtest.Options{Values: []string{`{"price": 1}`, `{"price": 2}`}, Time: day * (24 * time.Hour).Milliseconds()}), w)
	}
}

func TestTablesWaitForTheBucketTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, tables := newFixture(t), manyTables(32)
		b.distant()
		for range mergeAtOnce {
			b.place(valuesBatch(`{"price": 1}`), tables...)
			if n := roundTrips(func() { b.write(tables...) }); n > 8 {
				t.Fatalf("appends took %d round trips", n)
			}
		}
		for _, w := range tables {
			w.Maintain = true
		}
		var results []table.Result
		if n := roundTrips(func() { results = b.write(tables...) }); n > 16 {
			t.Errorf("merges took %d round trips", n)
		}
		for i, r := range results {
			if r.Fault != "" || r.Commit.Files != 1 || len(b.rows(tables[i])) != mergeAtOnce {
				t.Errorf("%+v", r)
			}
		}
	})
}

func TestTheFilesOfATableTravelTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const days = 128
		b, w := newFixture(t), newTable(1, table.JSON)
		b.placeDays(&w, days)
		b.distant()
		step := func(name string, files, rows int64) {
			t.Helper()
			var r table.Result
			if n := roundTrips(func() { r = b.eraseRows(&w) }); n > days/4 || r.Fault != "" || r.Commit.Files != files || r.Commit.Rows != rows {
				t.Fatalf("%s took %d round trips: %+v, %+v", name, n, r, r.Commit)
			}
		}
		step("the first commit", days, 2*days)
		b.place(valuesBatch(`{"price": 2.5}`), &w)
		step("a promotion", days+1, 2*days+1)
		var named []int64
		for day := range int64(days) {
			named = append(named, 2*day)
		}
		w.Erasures = []table.Erasure{erasureOf(1, named...)}
		step("an erasure", days+1, days+1)
		if prices := b.prices(&w); strings.Count(prices, "=2") != days+1 {
			t.Error(prices)
		}
	})
}

func TestALongHistoryIsReadTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const commits = 60
		b, w := newFixture(t), newTable(1, table.JSON)
		for range commits {
			b.place(valuesBatch(`{"price": 1}`), &w)
			b.write(&w)
		}
		b.distant()
		var r table.Result
		w.Sweep = true
		if n := roundTrips(func() { r = b.write(&w)[0] }); n > 6 || !r.Swept || len(r.Garbage) > 0 {
			t.Errorf("a sweep took %d round trips: %+v", n, r)
		}
		time.Sleep(2 * table.History)
		w.Sweep = false
		b.place(valuesBatch(`{"price": 1}`), &w)
		if n := roundTrips(func() { r = b.write(&w)[0] }); n > 12 || len(r.Garbage) < 2*(commits-1) {
			t.Errorf("expiry took %d round trips: %+v", n, r)
		}
	})
}

// TestNoCommitNamesAFileThatHasFailed refuses each upload of a task in turn. The task erases, appends, merges and promotes.
func TestNoCommitNamesAFileThatHasFailed(t *testing.T) {
	for nth, failed := 1, true; failed; nth++ {
		synctest.Test(t, func(t *testing.T) {
			b, w := newFixture(t), newTable(1, table.JSON)
			for range 2 {
				b.placeDays(&w, 2)
				b.write(&w)
			}
			b.place(valuesBatch(`{"price": 2.5}`), &w)
			w.Erasures, w.Maintain = []table.Erasure{erasureOf(1, 0, 2)}, true
			d, puts := b.distant(), 0
			d.refuse = func(string) error {
				if puts++; puts == nth {
					return objstore.ErrDenied
				}
				return nil
			}
			r := b.eraseRows(&w)
			if failed = puts >= nth; d.uploading > 0 || (r.Fault == "") == failed {
				t.Fatalf("upload %d: %d bytes are still under way after %+v", nth, d.uploading, r)
			}
			if rows := int64(len(b.rows(&w))); rows != int64(w.Partitions[0].Next)-w.Erasures[0].Rows || (w.Erasures[0].Removed && w.Erasures[0].Rows != 2) {
				t.Fatalf("upload %d: %d rows after %+v", nth, rows, r)
			}
			d.refuse = nil
			if r := b.eraseRows(&w); r.Fault != "" || b.prices(&w) != "1=2 3=2 4=1 5=2 6=1 7=2 8=2.5" || w.Erasures[0].Rows != 2 {
				t.Fatalf("upload %d: %s, %+v", nth, b.prices(&w), r)
			}
		})
	}
}

func TestFailingTablesWaitForTheirRetriesTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, tables := newFixture(t), manyTables(20)
		b.place(valuesBatch(`{"price": 1}`), tables...)
		b.distant().refuse = func(key string) error {
			if strings.HasPrefix(key, tables[7].Prefix) {
				return nil
			}
			return objstore.ErrUnknownOutcome
		}
		var results []table.Result
		if n := roundTrips(func() { results = b.write(tables...) }); n > 20 { // four attempts, and their pauses
			t.Errorf("the task took %d s", n)
		}
		for i, r := range results {
			if (r.Fault == "") != (i == 7) || (r.Commit != nil) != (i == 7) {
				t.Errorf("%+v", r)
			}
		}
	})
}

func TestUploadsStayWithinTheirMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const file = 100 << 10
		b, tables, random := newFixture(t), manyTables(30), make([]byte, file)
		b.worker.cfg.Memory = 8 << 20
		_, _ = rand.NewChaCha8([32]byte{}).Read(random) // never fails
		b.place(valuesBatch(string(random)), tables...)
		d := b.distant()
		results := b.write(tables...)
		if most := b.worker.tableMemory()/2 + 2*file; d.top > most || d.top < 2*file || slices.ContainsFunc(results, func(r table.Result) bool { return r.Commit == nil }) {
			t.Errorf("%d bytes at once: %+v", d.top, results)
		}
	})
}
