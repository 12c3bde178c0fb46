package jobs

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/table"
)

// slowRows is a bucket in which each read of a table's data file takes some of a test's virtual time.
type slowRows struct {
	objstore.Store
	each time.Duration
}

func (s slowRows) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if strings.HasSuffix(key, ".parquet") {
		time.Sleep(s.each)
	}
	return s.Store.GetRange(ctx, key, position, length)
}

// slowTables returns three tables with some files of one row, each of which takes a while to read.
func (b *fixture) slowTables(files int, each time.Duration) []*table.Work {
	tables := manyTables(3)
	for range files {
		b.place(valuesBatch(`{"price": 1}`), tables...)
		b.write(tables...)
	}
	b.stores["default"].Store, b.worker.cfg.RequestTimeout = slowRows{b.stores["default"].Store, each}, 2*each
	return tables
}

func TestATableThatIsLateAtItsTurnMergesInALaterTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// All tables get the files that they read ahead in time. The first one reads the rest during its turn, which ends late.
		const files = 3 * mergeAtOnce
		b := newFixture(t)
		tables := b.slowTables(files, tablePhase*2/3)
		for _, w := range tables {
			w.Maintain = true
		}
		for task := range tables {
			merged := 0
			for i, r := range b.write(tables...) {
				if r.Commit != nil && r.Commit.Files == 1 {
					merged, tables[i].Maintain = merged+1, false
				}
				if waits := tables[i].Maintain; r.Fault != "" || r.Backlog != waits || (waits && r.Maintained) {
					t.Errorf("task %d, table %d: %+v", task, i, r)
				}
			}
			if merged != 1 {
				t.Fatalf("task %d has merged the files of %d tables, want 1", task, merged)
			}
		}
		for i, w := range tables {
			if rows := len(b.rows(w)); rows != files {
				t.Errorf("table %d has %d rows", i, rows)
			}
		}
	})
}

func TestAPromotionTakesOneFileIfThoseBeforeItHaveTakenTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		tables := b.slowTables(3, tablePhase)
		b.place(valuesBatch(`{"price": 2.5}`), tables...)
		// The second table needs two tasks for its files, and the third needs three. Each gets its new row in the task after that.
		for task, want := range []string{"[4 3 3]", "[4 3 3]", "[4 4 3]", "[4 4 4]"} {
			var rows []int
			for i, r := range b.write(tables...) {
				if rows = append(rows, len(b.rows(tables[i]))); r.Fault != "" || (rows[i] == 3 && (!r.Backlog || r.Commit == nil)) {
					t.Errorf("task %d, table %d: %+v", task, i, r)
				}
			}
			if fmt.Sprint(rows) != want {
				t.Fatalf("after task %d, the tables have %v rows, want %s", task, rows, want)
			}
		}
		for i, w := range tables {
			if prices := b.prices(w); prices != "0=1 1=1 2=1 3=2.5" {
				t.Errorf("table %d: %s", i, prices)
			}
		}
	})
}
