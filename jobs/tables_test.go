package jobs

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The simulation has tables with transactions, deletions and faults of processes.

// newTable returns the work for the empty table of a topic with one partition.
func newTable(number byte, format string) table.Work {
	prefix := table.Prefix("main", "default", fmt.Sprint("topic", number), [16]byte{number})
	return table.Work{
		Number: uint64(number), TopicID: topic.ID{number}, Prefix: prefix, Location: "s3://b/" + strings.TrimSuffix(prefix, "/"),
		Settings:   table.Settings{Format: format, Layout: table.Classic},
		Partitions: make([]table.Partition, 1), Plans: make([]segment.PartitionPlan, 1),
	}
}

// place stores a segment with the same batch for each table, and returns its key.
func (b *fixture) place(batch record.Batch, tables ...*table.Work) string {
	b.t.Helper()
	o := segment.Object{Share: "default", Group: "prod", ID: segment.ID{Incarnation: 1, Session: 2, Sequence: uint64(len(b.keys("default")) + 1)}}
	builder := segment.NewBuilder("main", "default")
	for _, w := range tables {
		builder.Add(topic.Partition{Topic: w.TopicID}, batch)
	}
	sealed, err := builder.Finish(o.ID)
	if err == nil {
		err = b.storeSegment(o, &sealed)
	}
	if err != nil {
		b.t.Fatal(err)
	}
	for i, row := range sealed.Manifest.Rows {
		plan := &tables[i].Plans[0]
		plan.Locations = append(plan.Locations, segment.Location{
			Partition: row.Partition, Base: plan.LastStable, Records: row.Records, Object: o, Size: sealed.Manifest.Size, Position: row.Position, Length: row.Length,
			Empty: uint32(batch.LastOffsetDelta()+1) - row.Records,
		})
		segmenttest.GiveKey(&plan.Locations[len(plan.Locations)-1], segmenttest.Secret(o.ID))
		plan.LastStable += topic.Offset(batch.LastOffsetDelta() + 1)
	}
	return segment.Key("main", o)
}

func valuesBatch(all ...string) record.Batch {
	return recordtest.Batch(recordtest.Options{Values: all, Time: 1000})
}

// write runs a task, and applies its results as the control plane does.
func (b *fixture) write(tables ...*table.Work) []table.Result {
	task := table.Task{Number: 1, Share: "default", Time: time.Now().UnixMilli()}
	for _, w := range tables {
		task.Tables = append(task.Tables, *w)
	}
	results := b.worker.writeTables(b.t.Context(), &task, time.Now().Add(table.MaxTaskAge))
	for i, r := range results {
		if r.Commit != nil {
			tables[i].Pointer = r.Commit.Pointer
		}
		if r.Partitions != nil {
			tables[i].Partitions = r.Partitions
		}
	}
	return results
}

func (b *fixture) eachRow(w *table.Work, f func(iceberg.Schema, *iceberg.Row)) {
	b.t.Helper()
	place := &iceberg.Place{Store: b.stores["default"].Store, Prefix: w.Prefix, URL: w.Location}
	opened, err := iceberg.Open(b.t.Context(), place, w.Pointer)
	if err != nil {
		b.t.Fatalf("%v: %s", err, b.log)
	}
	files, err := opened.Files(b.t.Context())
	for i := 0; err == nil && i < len(files); i++ {
		err = place.EachRow(b.t.Context(), &files[i], opened.Schema(), func(r *iceberg.Row) error { f(opened.Schema(), r); return nil })
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// rows describes the rows of a table: offset, bytes in kafka_value and in the last column, and error.
func (b *fixture) rows(w *table.Work) (rows []string) {
	b.t.Helper()
	b.eachRow(w, func(_ iceberg.Schema, r *iceberg.Row) {
		var last iceberg.Value
		if len(r.Fields) > 1 { // the first is kafka_tombstone
			last = r.Fields[len(r.Fields)-1]
		}
		rows = append(rows, strings.TrimSpace(fmt.Sprint(r.Offset, len(r.Value), len(last.Bytes()), " "+r.Error)))
	})
	slices.Sort(rows)
	return rows
}

func TestTablesShareTheRequestsForTheirSegments(t *testing.T) {
	b, raw, json := newFixture(t), newTable(1, table.Raw), newTable(2, table.JSON)
	b.place(valuesBatch(`{"a":"xy"}`), &raw, &json)
	b.place(valuesBatch(`[]`), &raw, &json)
	b.write(&raw, &json)
	if asked := b.stores["default"].asked; len(asked) != 2 {
		t.Errorf("read %q", asked)
	}
	if got := fmt.Sprint(b.rows(&raw), b.rows(&json)); got != "[0 10 0 1 2 0] [0 0 2 1 2 0 the value is not a JSON object]" {
		t.Error(got)
	}
}

func TestRecordsOf20MBGetRows(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.JSON)
	b.worker.cfg.Memory = 24 << 20 // of the smallest agent
	large := strings.Repeat("x", 20_000_000)
	b.place(valuesBatch(`{"text":"`+large+`"}`), &w)
	b.place(recordtest.Batch(recordtest.Options{Values: []string{large, `{"text":"y"}`}, Codec: record.CodecSnappy}), &w)
	b.write(&w)
	if got, want := b.rows(&w), []string{"0 0 20000000", "1 20000000 0 the value is not valid JSON", "2 0 1"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// TestABatchThatCantBeDecodedGetsRows: agents with --validate headers accept such batches.
func TestABatchThatCantBeDecodedGetsRows(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.Raw)
	broken := recordtest.Batch(recordtest.Options{Records: 2, Size: 100, Codec: record.CodecGzip})
	clear(broken[record.HeaderSize:])
	binary.BigEndian.PutUint32(broken[17:], crc32.Checksum(broken[21:], crc32.MakeTable(crc32.Castagnoli)))
	b.place(broken, &w)
	b.place(valuesBatch("sound"), &w)
	r, got := b.write(&w)[0], b.rows(&w)
	if len(got) != 3 || !strings.HasPrefix(got[1], "1 0 0 its batch can't be read") || got[2] != "2 5 0" || r.Fault != "" || r.Commit.Errors != 2 {
		t.Errorf("%q, %+v", got, r)
	}
}

func TestAMissingObjectStopsOnlyItsPartition(t *testing.T) {
	b, stopped, other := newFixture(t), newTable(1, table.Raw), newTable(2, table.Raw)
	b.place(valuesBatch("a"), &stopped, &other)
	gone := b.place(valuesBatch("b"), &stopped)
	b.place(valuesBatch("c"), &stopped, &other)
	if err := b.stores["default"].Store.Delete(t.Context(), gone); err != nil {
		t.Fatal(err)
	}
	r := b.write(&stopped, &other)
	if !strings.Contains(r[0].Fault, "partition 0 stops at offset 1: object "+gone) || stopped.Partitions[0].Next != 1 || len(b.rows(&stopped)) != 1 {
		t.Errorf("%+v", r[0])
	}
	if r[1].Fault != "" || len(b.rows(&other)) != 2 {
		t.Errorf("the other table: %+v", r[1])
	}
}

func TestATableWaitsForItsRegistryAndThenGoesOn(t *testing.T) {
	b, w, other := newFixture(t), newTable(1, table.Registry), newTable(2, table.Raw)
	b.place(valuesBatch("\x00\x00\x00\x00\x07x"), &w, &other)
	if r := b.write(&w, &other); r[0].Commit != nil || r[0].Partitions != nil || !strings.Contains(r[0].Fault, "--schema-registry") || r[1].Commit == nil {
		t.Fatalf("%+v", r)
	}
	w.WithoutRegistry = true
	if r := b.write(&w)[0]; !strings.Contains(r.Fault, "rows get an error in kafka_error") || !strings.Contains(b.rows(&w)[0], "schema 7 is unknown") {
		t.Errorf("%+v, %q", r, b.rows(&w))
	}
}

func TestSmallFilesAreMergedAndGarbageIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, w := newFixture(t), newTable(1, table.Raw)
		for range mergeAtOnce {
			b.place(valuesBatch("a"), &w)
			b.write(&w)
		}
		before := b.rows(&w)
		w.Maintain = true
		if r := b.write(&w)[0]; r.Commit == nil || r.Commit.Files != 1 || !r.Maintained || len(r.Garbage) > 0 || !slices.Equal(b.rows(&w), before) {
			t.Fatalf("%+v", r)
		}
		time.Sleep(iceberg.History + time.Hour)
		w.Delete = b.write(&w)[0].Garbage
		b.stores["default"].faults = func(op, key string) error {
			if op == "delete" && key == w.Prefix+w.Delete[2] {
				return objstore.ErrDenied
			}
			return nil
		}
		if r := b.write(&w)[0]; len(w.Delete) < 4*mergeAtOnce || r.Deleted > 2 || r.Fault == "" || !slices.Equal(b.rows(&w), before) {
			t.Errorf("%+v, of %d files", r, len(w.Delete))
		}
	})
}

// prices returns the column price of each row, and ! for a row with an error.
func (b *fixture) prices(w *table.Work) string {
	var all []string
	b.eachRow(w, func(schema iceberg.Schema, r *iceberg.Row) {
		text := r.Fields[slices.IndexFunc(schema, func(c iceberg.Column) bool { return c.Name == "price" })].String()
		if r.Error != "" {
			text = "!"
		}
		all = append(all, fmt.Sprint(r.Offset, "=", text))
	})
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestAFractionAfterWholeNumbersIsInTheSameColumn(t *testing.T) {
	for first, want := range map[string]string{
		"10":               "0=10 1=11 2=99.5",
		"9007199254740993": "0=9007199254740993 1=11 2=!", // a double can't hold it
	} {
		b, w := newFixture(t), newTable(1, table.JSON)
		b.place(valuesBatch(`{"price": `+first+`}`), &w)
		b.write(&w)
		b.place(valuesBatch(`{"price": 11}`, `{"price": "99.50"}`), &w)
		if r := b.write(&w)[0]; b.prices(&w) != want || r.Fault != "" {
			t.Errorf("%s: %s, %+v", first, b.prices(&w), r)
		}
	}
}

func TestALargeTableGetsAWiderTypeInSeveralTasks(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.JSON)
	b.worker.cfg.PromotedFiles = 1
	for _, price := range []string{"1", "2", "3", "4"} {
		b.place(valuesBatch(`{"price": `+price+`}`), &w)
		b.write(&w)
	}
	b.place(valuesBatch(`{"price": 5}`, `{"price": 5.5}`), &w)
	for i, want := range []string{"0=1 1=2 2=3 3=4", "1=2 2=3 3=4", "1=2 2=3 3=4", "1=2 2=3 3=4", "1=2 2=3 3=4 4=5 5=5.5"} {
		r := b.write(&w)[0]
		if got := b.prices(&w); got != want || r.Fault != "" || r.Backlog != (i < 4) {
			t.Fatalf("task %d: %s, %+v", i, got, r)
		}
		w.Partitions[0].Deleted = 1 // a trim doesn't wait for the rewrite
	}
}

func TestATaskSweepsOnlySomeSnapshots(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.Raw)
	for range 10 {
		b.place(valuesBatch("a"), &w)
		b.write(&w)
	}
	w.Sweep = true
	results := b.write(slices.Repeat([]*table.Work{&w}, maxSwept/10+1)...)
	if last := len(results) - 1; !results[last-1].Swept || results[last].Swept || results[last].Fault != "" {
		t.Errorf("%+v", results[last-1:])
	}
}

// slowPuts stores one file at a time.
type slowPuts struct {
	objstore.Store
	each time.Duration
	busy chan bool
}

func (s slowPuts) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	s.busy <- true
	time.Sleep(s.each)
	<-s.busy
	return s.Store.PutNew(ctx, key, body, crc32c)
}

// TestManyDaysDontOutlastTheLease: a slow task makes fewer files, and leaves rewrites to later tasks.
func TestManyDaysDontOutlastTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const days = 350
		b, first, second := newFixture(t), newTable(1, table.Raw), newTable(2, table.Raw)
		for i := range int64(2 * days) {
			b.place(recordtest.Batch(recordtest.Options{Values: []string{"a"}, Time: i % days * (24 * time.Hour).Milliseconds()}), &first, &second)
		}
		b.stores["default"].Store = slowPuts{b.stores["default"].Store, tablePhase / (days - 100), make(chan bool, 1)}
		b.worker.cfg.RequestTimeout = tablePhase
		if r := b.write(&first, &second); r[0].Commit.Files != days || r[1].Commit.Files != 9 || r[1].Commit.Rows != 2*days {
			t.Fatalf("%+v, %+v", r[0].Commit, r[1].Commit)
		}
		first.Partitions[0].Deleted, second.Partitions[0].Deleted = days, days
		for backlog := true; backlog; {
			began := time.Now()
			r := b.write(&first, &second)
			if backlog = r[0].Backlog || r[1].Backlog; time.Since(began) > 2*tablePhase || r[0].Fault+r[1].Fault != "" {
				t.Fatalf("after %s: %+v", time.Since(began), r)
			}
			for _, w := range []*table.Work{&first, &second} {
				if rows := len(b.rows(w)); (rows == days) != (w.Partitions[0].Erased == days) || (!backlog && rows != days) {
					t.Fatalf("%d rows, %+v", rows, w.Partitions)
				}
			}
		}
	})
}

func TestAWorkerThatWasFrozenForADayStoresNoFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, w := newFixture(t), newTable(1, table.Raw)
		b.place(valuesBatch("a"), &w)
		before, stores := b.keys("default"), b.worker.deps.Stores
		b.worker.deps.Stores = func(ctx context.Context, share string) (Store, error) {
			time.Sleep(24 * time.Hour)
			return stores(ctx, share)
		}
		if r := b.write(&w)[0]; r.Commit != nil || !strings.Contains(r.Fault, "frozen") || !slices.Equal(b.keys("default"), before) {
			t.Fatalf("%+v, and the bucket has %v", r, b.keys("default"))
		}
		b.worker.deps.Stores = stores
		if r := b.write(&w)[0]; r.Fault != "" || len(b.rows(&w)) != 1 {
			t.Errorf("the next task: %+v", r)
		}
	})
}

func TestLongTypesDontStopATable(t *testing.T) {
	var schema iceberg.Schema
	for range table.MaxColumns {
		c := iceberg.Column{Name: "c", Type: iceberg.Decimal(38, 10)}
		for range 10 {
			c = iceberg.Column{Name: strings.Repeat("n", 120), Type: iceberg.Struct, Parts: iceberg.Schema{c}}
		}
		schema = append(schema, c)
	}
	all, size := describeColumns(schema), 0
	for _, c := range all {
		if size += len(c.Type); !table.IsNestedType(c.Type) {
			t.Fatal(c.Type)
		}
	}
	if size > table.MaxTypesText || len(all) != len(schema) || all[0].Type != schema[0].TypeText() {
		t.Errorf("%d columns take %d bytes", len(all), size)
	}
}

// Files that wait for deletion look like forgotten ones, and must not hide those that sort after them.
func TestASweepReportsFilesFromTheWholeList(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.Raw)
	for i := range 2 * table.MaxSweptFiles {
		body := [][]byte{{1}}
		if err := b.stores["default"].PutNew(t.Context(), fmt.Sprintf("%sdata/%05d", w.Prefix, i), body, objstore.Sum(body)); err != nil {
			t.Fatal(err)
		}
	}
	w.Sweep = true
	found := b.write(&w)[0].Garbage
	slices.Sort(found)
	if found = slices.Compact(found); len(found) != table.MaxSweptFiles || found[len(found)*3/4] < fmt.Sprintf("data/%05d", table.MaxSweptFiles) {
		t.Errorf("%d files, up to %s", len(found), found[len(found)-1:])
	}
}

// loseFile deletes the data file of a table that has an offset.
func (b *fixture) loseFile(w *table.Work, offset int64) string {
	b.t.Helper()
	store := b.stores["default"].Store
	opened, err := iceberg.Open(b.t.Context(), &iceberg.Place{Store: store, Prefix: w.Prefix, URL: w.Location}, w.Pointer)
	if err != nil {
		b.t.Fatal(err)
	}
	files, err := opened.Files(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	name := files[slices.IndexFunc(files, func(f iceberg.DataFile) bool { return f.Offsets[0].First == offset })].Name
	if err := store.Delete(b.t.Context(), w.Prefix+name); err != nil {
		b.t.Fatal(err)
	}
	return name
}

func TestFailingMaintenanceStopsNoPromotion(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.JSON)
	b.place(valuesBatch(`{"id": 1}`, `{"id": 2}`), &w)
	b.write(&w)
	b.place(valuesBatch(`{"price": 3}`), &w)
	b.write(&w)
	name := b.loseFile(&w, 0)
	w.Partitions[0].Deleted = 1
	b.place(valuesBatch(`{"price": 3.5}`), &w)
	if r := b.write(&w)[0]; !strings.Contains(r.Fault, name) || w.Partitions[0].Next != 4 || w.Partitions[0].Erased != 0 {
		t.Errorf("%+v", r)
	}
}

func TestAFileThatStopsAPromotionIsNamed(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.JSON)
	b.place(valuesBatch(`{"price": 3}`), &w)
	b.write(&w)
	name := b.loseFile(&w, 0)
	b.place(valuesBatch(`{"price": 3.5}`), &w)
	if r := b.write(&w)[0]; !strings.Contains(r.Fault, "new rows wait for a change of type") || !strings.Contains(r.Fault, name) || r.Backlog {
		t.Errorf("%+v", r)
	}
	w.Partitions[0].Deleted = 1 // a trim drops the file without reading it
	if r := b.write(&w)[0]; r.Fault != "" || b.prices(&w) != "1=3.5" {
		t.Errorf("%+v", r)
	}
}

type seenPuts struct {
	objstore.Store
	see func(key string)
}

func (s seenPuts) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	s.see(key)
	return s.Store.PutNew(ctx, key, body, crc32c)
}

func TestATrimWaitsForNoPromotionOfAnotherTable(t *testing.T) {
	b, widened, trimmed := newFixture(t), newTable(1, table.JSON), newTable(2, table.JSON)
	b.place(valuesBatch(`{"price": 1}`, `{"price": 2}`), &widened, &trimmed)
	b.write(&widened, &trimmed)
	b.place(valuesBatch(`{"price": 2.5}`), &widened)
	trimmed.Partitions[0].Deleted = 1
	var commits []bool // whether each is of the trimmed table
	b.stores["default"].Store = seenPuts{b.stores["default"].Store, func(key string) {
		if strings.HasSuffix(key, ".metadata.json") {
			commits = append(commits, strings.HasPrefix(key, trimmed.Prefix))
		}
	}}
	r := b.write(&widened, &trimmed)
	if !slices.Equal(commits, []bool{true, false, false}) || b.prices(&trimmed) != "1=2" || b.prices(&widened) != "0=1 1=2 2=2.5" {
		t.Errorf("%v, %+v", commits, r)
	}
}
