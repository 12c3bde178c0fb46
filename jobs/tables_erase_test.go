package jobs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// pricedTable returns a table with files of three rows each, whose prices are their offsets.
func (b *fixture) pricedTable(files int) *table.Work {
	w := newTable(1, table.JSON)
	for i := 0; i < 3*files; i += 3 {
		b.place(valuesBatch(fmt.Sprintf(`{"price": %d}`, i), fmt.Sprintf(`{"price": %d}`, i+1), fmt.Sprintf(`{"price": %d}`, i+2)), &w)
		b.write(&w)
	}
	return &w
}

func erasureOf(number uint64, at ...int64) table.Erasure {
	return table.Erasure{Number: number, Named: table.Named{0: offsets.Of(at...)}}
}

// eraseRows runs a task, and applies the progress of its erasures as the control plane does.
func (b *fixture) eraseRows(w *table.Work) table.Result {
	before := slices.Clone(w.Erasures)
	for i := range w.Erasures {
		w.Erasures[i].Rows = 0
	}
	r := b.write(w)[0]
	for i, e := range r.Erasures {
		to := &w.Erasures[i]
		if to.ErasureProgress, to.Rows = e.ErasureProgress, before[i].Rows+e.Rows; e.Removed {
			to.Named, to.Values = nil, nil
		}
	}
	return r
}

func (b *fixture) parquetReads() (n int) {
	for _, asked := range b.stores["default"].asked {
		if strings.Contains(fmt.Sprint(asked), ".parquet") {
			n++
		}
	}
	return n
}

func TestAnErasureRewritesOnlyFilesWithItsRows(t *testing.T) {
	b := newFixture(t)
	w := b.pricedTable(3)
	w.Erasures = []table.Erasure{erasureOf(1, 1, 6, 7, 8, 10), erasureOf(2, 1)}
	w.Skip = table.Named{0: offsets.Of(10)}
	b.place(valuesBatch(`{"price": 9}`, `{"price": 10}`), w)
	r := b.eraseRows(w)
	if got := b.prices(w); got != "0=0 2=2 3=3 4=4 5=5 9=9" || r.Fault != "" || w.Partitions[0] != (table.Partition{Next: 11}) {
		t.Fatalf("%s, %+v", got, r)
	}
	if e := w.Erasures; e[0].Rows != 4 || e[1].Rows != 1 || !e[0].Removed || e[0].Expired {
		t.Errorf("%+v", e)
	}
	// The new file's offsets still span the erased one.
	w.Erasures = []table.Erasure{erasureOf(3, 1)}
	if r := b.eraseRows(w); r.Commit != nil || !w.Erasures[0].Removed || w.Erasures[0].Expired {
		t.Errorf("%+v", r)
	}
}

func TestALargeTableIsErasedInSeveralTasks(t *testing.T) {
	b := newFixture(t)
	w := b.pricedTable(mergeAtOnce)
	b.worker.cfg.PromotedFiles = 1
	w.Erasures = []table.Erasure{erasureOf(1, 1, 4, 19, 22)}
	for task := range int64(2) {
		before := b.parquetReads()
		if r := b.eraseRows(w); !r.Backlog || w.Erasures[0].Rows != task+1 || b.parquetReads()-before != 1 {
			t.Fatalf("%+v, after %d reads", r, b.parquetReads()-before)
		}
	}
	w.Maintain = true // the merged file counts as checked, so the merge must leave out the last row
	b.eraseRows(w)
	if r := b.eraseRows(w); !w.Erasures[0].Removed || w.Erasures[0].Rows != 4 || len(b.rows(w)) != 20 || w.Partitions[0].First != 0 {
		t.Errorf("%+v, %s", r, b.prices(w))
	}
}

func TestATableThatCantAppendIsErased(t *testing.T) {
	b := newFixture(t)
	w := b.pricedTable(3)
	name := b.loseFile(w, 0)
	w.Settings.Format = table.Registry
	b.place(valuesBatch("\x00\x00\x00\x00\x07x"), w)
	w.Erasures = []table.Erasure{erasureOf(1, 1, 7)}
	r := b.eraseRows(w)
	if e := w.Erasures[0]; !strings.Contains(r.Fault, name) || !strings.Contains(r.Fault, "--schema-registry") || e.Removed || e.Rows != 1 || r.Commit.Rows != 8 {
		t.Errorf("%+v", r)
	}
}

// filesOf returns the names of a table's files in the bucket.
func (b *fixture) filesOf(w *table.Work) (names []string) {
	for _, key := range b.keys("default") {
		if name, own := strings.CutPrefix(key, w.Prefix); own {
			names = append(names, name)
		}
	}
	return names
}

func TestNoFileDescribesAnErasedRowOnceTheSnapshotsHaveExpired(t *testing.T) {
	for _, now := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := newFixture(t)
			w := b.pricedTable(1)
			old := b.filesOf(w)
			for range 70 { // more than one commit expires
				b.place(valuesBatch(`{"price": 1}`), w)
				b.write(w)
			}
			w.Erasures = []table.Erasure{erasureOf(1, 2)}
			w.Erasures[0].Now = now
			if b.eraseRows(w); !now {
				time.Sleep(iceberg.History - time.Minute)
				w.Maintain = true
				if b.eraseRows(w); w.Erasures[0].Expired {
					t.Fatal("the history is lost")
				}
				time.Sleep(2 * time.Minute)
				b.eraseRows(w)
			}
			if b.eraseRows(w); !w.Erasures[0].Expired {
				t.Fatalf("%+v", w.Erasures)
			}
			w.Sweep, w.Maintain = true, false
			swept := b.eraseRows(w)
			w.Sweep, w.Delete = false, swept.Garbage
			b.eraseRows(w)
			if left := b.filesOf(w); !swept.SweptAll || slices.ContainsFunc(old, func(name string) bool { return slices.Contains(left, name) }) || len(b.rows(w)) != 72 {
				t.Errorf("of %q, the bucket has %q", old, left)
			}
		})
	}
}

func TestAnErasureWaitsOnlyForSnapshotsWithRemovedRows(t *testing.T) {
	for _, trimmed := range []bool{false, true} {
		b := newFixture(t)
		w := b.pricedTable(mergeAtOnce)
		if w.Maintain = true; trimmed { // no search sees these rows
			w.Partitions[0].Deleted = 3
		}
		b.write(w)
		w.Erasures = []table.Erasure{erasureOf(1)}
		if b.eraseRows(w); !w.Erasures[0].Removed || w.Erasures[0].Expired == trimmed {
			t.Errorf("trimmed %t: %+v", trimmed, w.Erasures)
		}
	}
}

func TestTheSweepOfAnErasureSaysWhetherItHasFoundAll(t *testing.T) {
	b := newFixture(t)
	w := b.pricedTable(1)
	for i := range table.MaxSweptFiles + 1 {
		body := [][]byte{{1}}
		if err := b.stores["default"].PutNew(t.Context(), fmt.Sprintf("%sdata/%05d", w.Prefix, i), body, objstore.Sum(body)); err != nil {
			t.Fatal(err)
		}
	}
	b.worker.cfg.PageKeys = 1000
	w.Sweep, w.Erasures = true, []table.Erasure{erasureOf(1)}
	first := b.eraseRows(w)
	for _, name := range first.Garbage {
		w.Waiting = append(w.Waiting, table.HashOfName(name))
	}
	if second := b.eraseRows(w); first.SweptAll || !second.SweptAll || len(second.Garbage) != 1 {
		t.Errorf("%t, then %+v", first.SweptAll, second)
	}
}

func TestATableKeepsTheDeletesThatAFilterHasMade(t *testing.T) {
	for _, format := range []string{table.Raw, table.JSON} {
		b, w := newFixture(t), newTable(1, format)
		changes := recordtest.Batch(recordtest.Options{Pairs: []recordtest.Pair{{Key: "a", Value: `{}`}, {Key: "a"}}})
		b.place(changes, &w)
		b.write(&w)
		b.place(changes, &w)
		w.Erasures, w.SkipValues = []table.Erasure{{Number: 1, Values: table.Named{0: {0, 4}}}}, table.Named{0: {2, 4}}
		if b.eraseRows(&w); fmt.Sprint(b.rows(&w)) != "[1 0 0 3 0 0]" {
			t.Errorf("%s: %q", format, b.rows(&w))
		}
	}
}
