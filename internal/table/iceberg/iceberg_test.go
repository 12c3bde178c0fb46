package iceberg

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

const start = 1_800_000_000_000

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newPlace(store objstore.Store, url string) *Place {
	n := 0
	return &Place{Store: store, Prefix: "t/", URL: url, NewID: func() string { n++; return fmt.Sprint(n) }}
}

func write(t testing.TB, p *Place, schema Schema, rows ...Row) []DataFile {
	t.Helper()
	w := must(NewWriter(p, schema, 1<<20))
	for i := range rows {
		if err := w.Write(t.Context(), &rows[i]); err != nil {
			t.Fatal(err)
		}
	}
	return must(w.Flush(t.Context()))
}

func show(r *Row) string {
	text := fmt.Sprintf("%d/%04d at %d %#v %#v %q", r.Partition, r.Offset, r.Timestamp, r.Key, r.Value, r.Error)
	for _, h := range r.Headers {
		text += fmt.Sprintf(" %s=%#v", h.Key, h.Value)
	}
	for i, v := range r.Fields {
		if !v.IsNull() {
			text += fmt.Sprintf(" %d:%q", i, v.String())
		}
	}
	return text
}

func rowsOf(t *testing.T, table *Table) (rows []string) {
	t.Helper()
	for _, f := range must(table.Files(t.Context())) {
		if err := table.place.EachRow(t.Context(), &f, len(table.schema), func(r *Row) error { rows = append(rows, show(r)); return nil }); err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(rows)
	return rows
}

var everyType = Schema{
	{"b", Boolean, "B"}, {"i", Int, ""}, {"l", Long, ""}, {"f", Float, ""}, {"d", Double, ""}, {"s", String, ""}, {"y", Binary, ""}, {"day", Date, ""},
	{"local", Timestamp, ""}, {"utc", Timestamptz, ""}, {"small", Decimal(9, 2), ""}, {"medium", Decimal(18, 2), ""}, {"large", Decimal(38, 2), ""},
}

func everyRow() []Row {
	decimal := func(precision int) Value { v, _ := DecimalValue(big.NewInt(-1234), precision); return v }
	return []Row{
		{Offset: 0, Timestamp: start, Key: []byte("k"), Value: []byte{}, Headers: []Header{{"a", []byte("1")}, {"null", nil}, {"empty", []byte{}}}, Fields: []Value{
			parquet.BooleanValue(true), parquet.Int32Value(-5), parquet.Int64Value(math.MinInt64), parquet.FloatValue(1.5), parquet.DoubleValue(2.5),
			parquet.ByteArrayValue([]byte("é")), parquet.ByteArrayValue([]byte{0xff}), parquet.Int32Value(20_000), parquet.Int64Value(start * 1000),
			parquet.Int64Value(start * 1000), decimal(9), decimal(18), decimal(38),
		}},
		{Offset: 1, Timestamp: NoTimestamp, Value: []byte("{"), Error: "not JSON"},
		{Offset: 2, Timestamp: -2},
		{Partition: 3, Offset: 9, Timestamp: start},
	}
}

func TestRowsComeBackAsTheyWere(t *testing.T) {
	p, rows := newPlace(memstore.New(time.Now), "s3://b/t"), everyRow()
	next, _, err := New(p, [16]byte{1}).Commit(t.Context(), Change{Schema: everyType, Add: write(t, p, everyType, rows...), Time: start})
	if err != nil {
		t.Fatal(err)
	}
	table := must(Open(t.Context(), p, next.Pointer()))
	var want []string
	for i := range rows {
		want = append(want, show(&rows[i]))
	}
	if got := rowsOf(t, table); !slices.Equal(got, want) || !slices.Equal(table.Schema(), everyType) {
		t.Errorf("schema %v, rows\n%s\nwant\n%s", table.Schema(), strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	var files []string
	for _, f := range must(table.Files(t.Context())) {
		newest, _ := f.Newest()
		files = append(files, fmt.Sprint(f.Day, f.AnyDay, f.Offsets, f.Errors(), newest))
	}
	if want := []string{"20833 false [{0 0 0 1} {3 9 9 1}] 0 1800000000000", "-1 false [{0 2 2 1}] 0 -2", "0 true [{0 1 1 1}] 1 0"}; !slices.Equal(files, want) {
		t.Errorf("files %q", files)
	}
}

// TestTimestampsCantMakeManyFiles: rows of further days, and those that engines can't show, share a file.
func TestTimestampsCantMakeManyFiles(t *testing.T) {
	rows := []Row{{Timestamp: math.MaxInt64}, {Timestamp: math.MinInt64}}
	for day := range int64(1000) {
		rows = append(rows, Row{Offset: day, Timestamp: day * dayMillis})
	}
	files := write(t, newPlace(memstore.New(time.Now), "s3://b/t"), nil, rows...)
	if len(files) != maxDays+1 || !files[0].AnyDay || files[0].Rows != int64(len(rows)-maxDays) || files[0].stats[timestampID].nulls != 2 {
		t.Errorf("%d files, the first is %+v", len(files), files[0])
	}
}

func TestFilesEndByTheirBytes(t *testing.T) {
	noise, rows := rand.NewChaCha8([32]byte{}), make([]Row, 50)
	for i := range rows {
		rows[i] = Row{Offset: int64(i), Value: make([]byte, 100<<10)}
		must(noise.Read(rows[i].Value))
	}
	files := write(t, newPlace(memstore.New(time.Now), "s3://b/t"), nil, rows...)
	if len(files) != 5 || totalsOf(files).Rows != 50 {
		t.Errorf("%+v", totalsOf(files))
	}
}

func TestSchemasOnlyGrow(t *testing.T) {
	old := Schema{{Name: "a", Type: Int}, {Name: "b", Type: Long}}
	for _, s := range []Schema{
		old[:1], {old[0], {Name: "b", Type: Double}}, {old[0], {Name: "c", Type: Long}}, {old[0], old[1], old[0]},
		{old[0], old[1], {Name: "kafka_key", Type: Int}}, {old[0], old[1], {Name: "c", Type: Decimal(39, 0)}},
	} {
		if s.follows(old) == nil {
			t.Errorf("%v may become %v", old, s)
		}
	}
}

// TestGarbageIsExactlyWhatNoSnapshotNeeds appends, merges, deletes, evolves and moves a table for days. After each commit, the bucket has the
// files of the kept snapshots and no others.
func TestGarbageIsExactlyWhatNoSnapshotNeeds(t *testing.T) {
	ctx, store, random := t.Context(), memstore.New(time.Now), rand.New(rand.NewPCG(1, 2))
	p := newPlace(store, "s3://b/t")
	table, schema, now, want := New(p, [16]byte{1}), Schema{{Name: "n", Type: Int}}, int64(start), map[int64]string{}
	for step := range int64(150) {
		now += []int64{1, 5, 20, 200}[random.IntN(4)] * 60_000
		c, files := Change{Time: now}, must(table.Files(ctx))
		switch k := random.IntN(20); {
		case step == 100:
			p.URL = "s3://moved/t"
		case k == 0:
			schema = append(slices.Clone(schema), Column{Name: fmt.Sprint("c", step), Type: String})
			schema[0].Type = Long
		case k <= 2 && len(files) > 2:
			c.Remove, c.Merged = files[:2], k == 1
			w := must(NewWriter(p, schema, 1<<20))
			for i := range c.Remove {
				must(0, p.EachRow(ctx, &c.Remove[i], len(schema), func(r *Row) error {
					if !c.Merged {
						delete(want, r.Offset)
						return nil
					}
					return w.Write(ctx, r)
				}))
			}
			c.Add = must(w.Flush(ctx))
		default:
			r := Row{Offset: step, Timestamp: []int64{now, now, NoTimestamp}[random.IntN(3)], Fields: []Value{parquet.Int32Value(int32(-step))}}
			c.Add, want[step] = write(t, p, schema, r), show(&r)
		}
		c.Schema = schema
		next, garbage, err := table.Commit(ctx, c)
		if err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		for _, name := range garbage {
			must(store.Head(ctx, p.Prefix+name))
			must(0, store.Delete(ctx, p.Prefix+name))
		}
		if table = next; step%5 != 0 {
			continue
		}
		table = must(Open(ctx, p, next.Pointer()))
		stored, _, err := store.List(ctx, p.Prefix, "", 1000)
		if needed := must(table.Referenced(ctx)); err != nil || len(stored) != len(needed) {
			t.Fatalf("step %d: %d files are stored, and %d needed: %v", step, len(stored), len(needed), err)
		}
		list := must(table.list(ctx, table.current()))
		if n := len(table.meta.Snapshots); n > 40 || len(list) > maxSmallManifests+1 || len(list) > 0 && !strings.HasPrefix(list[0].Path, p.URL) {
			t.Fatalf("step %d: %d snapshots, manifests %v", step, n, list)
		}
	}
	if got := rowsOf(t, table); !slices.Equal(got, slices.Sorted(maps.Values(want))) || table.Totals().Rows != int64(len(want)) {
		t.Errorf("%+v, rows %q", table.Totals(), got)
	}
}

// TestAnIdleTableGivesUpRemovedRows: it asks for one commit a day after the removal, and then for none.
func TestAnIdleTableGivesUpRemovedRows(t *testing.T) {
	p := newPlace(memstore.New(time.Now), "s3://b/t")
	table := New(p, [16]byte{1})
	commit := func(c Change) (garbage []string) {
		var err error
		if table, garbage, err = table.Commit(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		return garbage
	}
	files := write(t, p, nil, Row{})
	commit(Change{Add: files, Time: start})
	commit(Change{Remove: must(table.Files(t.Context())), Time: start + 1})
	if table.Stale(start+dayMillis) || !table.Stale(start+dayMillis+1) {
		t.Fatal("it isn't stale from a day after the removal")
	}
	if garbage := commit(Change{Time: start + dayMillis + 1}); !slices.Contains(garbage, files[0].Name) || table.Stale(start+9*dayMillis) {
		t.Errorf("garbage %v, stale %t", garbage, table.Stale(start+9*dayMillis))
	}
}

func FuzzMetadata(f *testing.F) {
	p := newPlace(memstore.New(time.Now), "s3://b/t")
	table, _, err := New(p, [16]byte{1}).Commit(f.Context(), Change{Schema: everyType, Add: write(f, p, everyType, everyRow()...), Time: start})
	if err != nil {
		f.Fatal(err)
	}
	for name := range must(table.Referenced(f.Context())) {
		f.Add(must(p.get(f.Context(), name)))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if table := newTable(p, "x"); table.parse(body) == nil && table.schema.follows(nil) != nil {
			t.Errorf("accepted the schema %v", table.schema)
		}
		files, _ := decodeManifest(body)
		for _, file := range files {
			if strings.Count(file.Name, "/") != 1 || strings.HasSuffix(file.Name, "/..") {
				t.Errorf("accepted the name %q", file.Name)
			}
		}
	})
}

// TestDamageIsNotCopied: a changed bit in any file but the metadata is an error.
func TestDamageIsNotCopied(t *testing.T) {
	store := memstore.New(time.Now)
	p := newPlace(store, "s3://b/t")
	table, _, err := New(p, [16]byte{1}).Commit(t.Context(), Change{Schema: everyType, Add: write(t, p, everyType, everyRow()...), Time: start})
	if err != nil {
		t.Fatal(err)
	}
	names := must(table.Referenced(t.Context()))
	delete(names, table.Pointer())
	for name := range names {
		p.Store = flipping{store, p.Prefix + name}
		files, err := must(Open(t.Context(), p, table.Pointer())).Files(t.Context())
		for i := 0; err == nil && i < len(files); i++ {
			err = p.EachRow(t.Context(), &files[i], len(everyType), func(*Row) error { return nil })
		}
		if err == nil || !strings.Contains(err.Error(), name+" is damaged") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// flipping changes a bit in one object.
type flipping struct {
	Store
	key string
}

func (f flipping) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	body, err := f.Store.GetRange(ctx, key, position, length)
	if err == nil && key == f.key {
		body[len(body)-20] ^= 1
	}
	return body, err
}
