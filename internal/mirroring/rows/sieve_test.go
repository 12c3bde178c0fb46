package rows

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
)

func filterOf(t tester, f *mirrorpb.Filter) *filter.Filter {
	rules, err := filter.Parse(f)
	if err != nil {
		t.Fatalf("%v", err)
	}
	ready, err := filter.New(rules, nil, false)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return ready
}

func forTenant(t tester, tenant int) *filter.Filter {
	return filterOf(t, &mirrorpb.Filter{Format: filter.JSON, Where: []string{fmt.Sprint("tenant=", tenant)}, Keep: []string{"tenant"}})
}

func drawOrders(t *rapid.T, n int) (values []string) {
	for range n {
		values = append(values, rapid.SampledFrom([]string{`{"tenant":0,"a":"SECRET"}`, `{"tenant":1,"a":"SECRET"}`, `{"tenant":2}`, "SECRET"}).Draw(t, "value"))
	}
	return values
}

// Two mirrors begin anywhere, have little room, are stopped, and share the fetches of the one that is behind.
func TestI17RowsHaveWhatPasses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSource(t, drawOrders)
		var builders [2]*Builder
		var mirrors [2]placed
		var misfits [2]int64
		for i, cfg := range []Config{{Kafka: true, Epoch: 77, Checker: checker}, {Epoch: mirroring.NoEpoch}} {
			cfg.From = min(max(0, rapid.SampledFrom(s.batches).Draw(t, "first").BaseOffset()+rapid.Int64Range(-2, 4).Draw(t, "into")), s.end-1)
			cfg.Filter = forTenant(t, i)
			builders[i], mirrors[i].position = NewBuilder(cfg), position{next: cfg.From, epoch: cfg.Epoch}
		}
		for min(builders[0].Next(), builders[1].Next()) < s.end {
			p := s.fetch(min(builders[0].Next(), builders[1].Next()), rapid.IntRange(0, 2000).Draw(t, "bytes"))
			sieves := []*Sieve{builders[0].Sieve(rapid.Int64Range(1, 200).Draw(t, "room")), builders[1].Sieve(rapid.Int64Range(1, 200).Draw(t, "room"))}
			Sift(p, sieves, checker, filter.Schemas{}, func() {
				if i := rapid.IntRange(-8, 1).Draw(t, "stop"); i == 1 || i == -8 {
					sieves[i&1].Stop()
				}
			})
			clear(p.RecordBatches)
			for i, b := range builders {
				if _, err := b.AddSifted(sieves[i]); err != nil {
					t.Fatalf("%v", err)
				}
				var rows []Row
				if b.Next() == s.end || rapid.Bool().Draw(t, "take") {
					if rows = b.Take(); len(rows) == 0 && b.taken != b.at {
						rows = []Row{{Span: b.TakeGap()}}
					}
				}
				mirrors[i].add(t, rows...)
				for _, r := range rows {
					x, n := r.Span.GetMisfits(), len(mirrors[i].records)
					if misfits[i] += x.GetCount(); x != nil && (x.GetCount() > r.Span.Next-r.Span.From || x.GetLastOffset() < r.Span.From || x.GetLastOffset() >= r.Span.Next) {
						t.Fatalf("the span %v has misfits outside it", r.Span)
					}
					if len(rows) == 1 && len(r.Batches) > 0 && r.Span.Base+int64(r.Span.Offsets) != mirrors[i].records[n-1].offset+1 {
						t.Fatalf("the span %v doesn't end at its last record", r.Span)
					}
				}
			}
		}
		for i, epoch := range []int32{s.batches[len(s.batches)-1].Epoch(), mirroring.NoEpoch} {
			var want []shown
			for _, r := range s.visible {
				switch passed := fmt.Sprintf(`{"tenant":%d`, i); {
				case r.offset < builders[i].cfg.From:
				case r.text == "SECRET":
					misfits[i]--
				case strings.HasPrefix(r.text, passed):
					want = append(want, shown{r.offset, r.time, passed + "}"})
				}
			}
			if m := mirrors[i]; !slices.Equal(m.records, want) || m.next != s.end || m.epoch != epoch || misfits[i] != 0 {
				t.Fatalf("mirror %d has %v and %d misfits too many, wanted %v until %d of epoch %d", i, m, misfits[i], want, s.end, epoch)
			}
		}
	})
}

func sifted(t *testing.T, f *filter.Filter, find func(schema.Tag) (filter.Schema, error), batches ...record.Batch) (b *Builder, compacted bool, err error) {
	b = NewBuilder(Config{Epoch: mirroring.NoEpoch, Filter: f})
	if _, err := b.Add(answer(batches...)); err == nil {
		t.Fatal("whole batches get past the filter")
	}
	s := b.Sieve(64 << 20)
	Sift(answer(batches...), []*Sieve{s}, checker, filter.Schemas{Find: find}, func() {})
	compacted, err = b.AddSifted(s)
	return b, compacted, err
}

func TestARowNamesOnlyTheSchemasOfRecordsThatPass(t *testing.T) {
	tag := func(n int32) string { return string(schema.AppendID(nil, schema.FirstID+n)) }
	pairs := []recordtest.Pair{{Key: "in", Value: tag(1) + "a"}, {Key: "out", Value: tag(2) + "b"}, {Key: "in", Value: tag(3) + "c"}}
	b, _, err := sifted(t, filterOf(t, &mirrorpb.Filter{Where: []string{"@key=in"}}), nil, recordtest.Batch(recordtest.Options{Pairs: pairs}))
	if err != nil {
		t.Fatal(err)
	}
	if got := b.Take()[0].Tags; string(got.Values) != tag(1)+tag(3) || got.Keys != "" {
		t.Errorf("the row has the tags %q", got)
	}
}

func TestI17ABatchTellsNothingOfWithheldRecords(t *testing.T) {
	rows := func(values []string, time, step int64) []byte {
		b, _, err := sifted(t, forTenant(t, 1), nil, recordtest.Batch(recordtest.Options{Values: values, Time: time, Step: step, Codec: record.CodecZstd, Key: "SECRET"}))
		if err != nil {
			t.Fatal(err)
		}
		return b.Take()[0].Batches[0]
	}
	if a, b := rows([]string{`{}`, `{"tenant":1,"a":2}`, "x"}, 100, 900), rows([]string{`{"tenant":1}`}, 1000, 0); !bytes.Equal(a, b) {
		t.Errorf("%x\n%x", a, b)
	}
}

// A batch that is larger than the checker's memory is read as a stream.
func TestALargeBatchBecomesSmallOnes(t *testing.T) {
	value := fmt.Sprintf(`{"tenant":"%s"}`, strings.Repeat("x", 100_000))
	for codec := range record.CodecZstd + 1 {
		f := filterOf(t, &mirrorpb.Filter{Format: filter.JSON, Keep: []string{"tenant"}})
		b, compacted, err := sifted(t, f, nil, recordtest.Batch(recordtest.Options{Values: slices.Repeat([]string{value}, 60), Codec: codec}))
		m, rows := placed{position: position{epoch: mirroring.NoEpoch}}, b.Take()
		if m.add(t, rows...); err != nil || compacted || len(m.records) != 60 || m.records[59].text != value || rows[0].Batches[0].NumRecords() != 3 || rows[0].Batches[0].Codec() != codec {
			t.Errorf("%s: %d records, %v", record.CodecName(codec), len(m.records), err)
		}
	}
}

func TestADamagedBatchStopsNoFilteredMirror(t *testing.T) {
	good := func(base int64) record.Batch {
		return recordtest.Batch(recordtest.Options{BaseOffset: base, Values: []string{`{"tenant":1}`, `{"tenant":1}`}, Codec: record.CodecGzip})
	}
	damaged := good(2)
	clear(damaged[record.HeaderSize:])
	record.SetCRC(damaged)
	b, _, err := sifted(t, forTenant(t, 1), nil, good(0), damaged, good(4))
	if rows := b.Take(); err != nil || rows[0].Batches[0].NumRecords() != 4 || rows[0].Span.GetMisfits().GetCount() != 2 {
		t.Error(rows, err)
	}
}

func TestAStoppedSieveLeavesTheRestToTheNext(t *testing.T) {
	for codec := range record.CodecZstd + 1 {
		p := answer(recordtest.Batch(recordtest.Options{Values: []string{`{"tenant":1}`, "x", `{"tenant":2}`, "x", `{"tenant":1}`}, Codec: codec}))
		b := NewBuilder(Config{Epoch: mirroring.NoEpoch, Filter: forTenant(t, 1)})
		for next := range int64(5) {
			s, calls := b.Sieve(1<<20), 0
			Sift(p, []*Sieve{s}, checker, filter.Schemas{}, func() {
				if calls++; calls == 2 {
					s.Stop()
				}
			})
			if compacted, err := b.AddSifted(s); compacted || err != nil || b.Next() != next+1 {
				t.Fatalf("%s: at %d instead of %d: %v, %v", record.CodecName(codec), b.Next(), next+1, compacted, err)
			}
		}
		whole, _, _ := sifted(t, forTenant(t, 1), nil, p.RecordBatches)
		if got, want := b.Take()[0].Span, whole.Take()[0].Span; !proto.Equal(got, want) || got.GetMisfits().GetCount() != 2 {
			t.Errorf("%s: got %v, want %v", record.CodecName(codec), got, want)
		}
	}
}

func TestASieveNoticesCompaction(t *testing.T) {
	for i, b := range []record.Batch{batchAt(1, 2), cleaned(batchAt(0, 2), nil, 0), cleaned(batchAt(0, 2), nil, 1), cleaned(batchAt(0, 2), nil), markerAt(1, 1, true)} {
		if _, compacted, err := sifted(t, forTenant(t, 1), nil, b); !compacted || err != nil {
			t.Error(i, err)
		}
	}
}

func TestASieveWaitsAtARecordWithoutItsSchema(t *testing.T) {
	away := errors.New("away")
	f := filterOf(t, &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"a"}})
	b, _, err := sifted(t, f, func(schema.Tag) (filter.Schema, error) { return nil, away },
		recordtest.Batch(recordtest.Options{Values: []string{"plain", string(schema.AppendID(nil, 7)), "plain"}}), batchAt(3, 1))
	if gap := b.TakeGap(); !errors.Is(err, away) || gap.GetNext() != 1 || gap.GetMisfits().GetCount() != 1 {
		t.Error(gap, err)
	}
}

func TestManySievesTogetherKeepOneRoom(t *testing.T) {
	var sieves []*Sieve
	for range 100 {
		sieves = append(sieves, NewBuilder(Config{Filter: filterOf(t, &mirrorpb.Filter{Where: []string{"@key=k"}})}).Sieve(10_000))
	}
	Sift(answer(recordtest.Batch(recordtest.Options{Records: 50, Size: 1000, Key: "k"})), sieves, checker, filter.Schemas{}, func() {})
	kept := int64(0)
	for _, s := range sieves {
		if kept += s.at.next; !s.Full() {
			t.Fatal("a sieve has room left")
		}
	}
	if kept != 10 {
		t.Errorf("they keep %d records", kept)
	}
}

func FuzzSift(f *testing.F) {
	f.Add([]byte(recordtest.Batch(recordtest.Options{Values: []string{`{"tenant":1,"a":2}`, "x"}, Headers: [][]recordtest.Pair{{{Key: "h", Value: "v"}}}})))
	f.Fuzz(func(t *testing.T, data []byte) {
		if b, _, err := record.Split(data); err == nil {
			record.SetCRC(b)
		}
		b, _, _ := sifted(t, forTenant(t, 1), nil, data)
		m := placed{position: position{epoch: mirroring.NoEpoch}}
		m.add(t, b.Take()...)
	})
}
