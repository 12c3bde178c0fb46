package jobs

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/table"
)

func idIn(values ...string) *searchpb.Query {
	return &searchpb.Query{Condition: &searchpb.Condition{Fields: []string{"id"}, Values: strings.Join(values, "\n")}, Fields: []*searchpb.Field{{Plain: true}}}
}

func searchTask(plan segment.PartitionPlan, q *searchpb.Query, asked ...int64) *search.Task {
	return &search.Task{Number: 1, Share: "default", Topic: "orders", Plan: plan, Query: q, Partitions: []*searchpb.Offsets{{Offsets: asked}}}
}

func (b *fixture) search(t *search.Task) *searchpb.Result {
	b.t.Helper()
	result, err := (&searcher{Worker: b.worker}).search(b.t.Context(), t)
	if err != nil {
		b.t.Fatal(err)
	}
	return result
}

func describeFound(r *searchpb.Result) string {
	p := r.GetPartitions()[0]
	var matches []string
	for _, m := range p.GetMatches() {
		matches = append(matches, fmt.Sprintf("%d%s%s%s", m.GetOffset(), m.GetKey(),
			map[bool]string{true: "/tombstone"}[m.GetTombstone()], map[bool]string{true: "/aborted"}[m.GetAborted()]))
	}
	return fmt.Sprintf("%d records before %d: %v, unjudged %v, absent %v", r.GetRecords(), p.GetNext(), matches, p.GetUnjudged(), p.GetAbsent())
}

func TestSearchesRecords(t *testing.T) {
	b, w := newFixture(t), &table.Work{Plans: make([]segment.PartitionPlan, 1)}
	plan := &w.Plans[0]
	b.place(valuesBatch(`{"id": 7}`, `{"id": 7}`, `{"id": 8}`, `{"id": 7`), w)                                                            // 0 to 3
	b.place(recordtest.Batch(recordtest.Options{Values: []string{`{"id": 7}`}, Idempotent: true, Transactional: true, ProducerID: 5}), w) // 4
	plan.Locations = append(plan.Locations, segment.Location{Base: 5, Empty: 1, Marker: segment.Marker{Kind: 1, Producer: 5}})
	plan.Aborted, plan.LogStart, plan.LastStable = []segment.AbortedTransaction{{Producer: 5, First: 4, Last: 5}}, 1, 8
	lost := b.place(valuesBatch(`{"id": 7}`, `{"id": 8}`), w)                                                                                       // 8 and 9
	b.place(recordtest.Batch(recordtest.Options{Pairs: []recordtest.Pair{{Key: "a", Value: `{"id": 7}`}, {Key: "a"}}, Codec: record.CodecZstd}), w) // 10 and 11
	if err := b.stores["default"].Delete(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	byKey := searchTask(*plan, &searchpb.Query{Condition: &searchpb.Condition{Keys: [][]byte{[]byte("a")}}, Fields: []*searchpb.Field{{Plain: true}}}, 10, 12)
	withKeys := searchTask(*plan, &searchpb.Query{Condition: &searchpb.Condition{EveryRecord: true}}, 5, 6, 11, 12)
	withKeys.WithKeys = true
	for want, task := range map[string]*search.Task{
		"6 records before 14: [1 4/aborted 10], unjudged [3 4 8 10], absent [0 1 6 10 12 14]": searchTask(*plan, idIn("7"), 0, 14),
		"2 records before 11: [10], unjudged [9 10], absent [9 10]":                           searchTask(*plan, idIn("7"), 2, 3, 9, 11),
		"2 records before 12: [10 11/tombstone], unjudged [], absent []":                      byKey,
		"1 records before 12: [11a/tombstone], unjudged [], absent []":                        withKeys,
	} {
		if got := describeFound(b.search(task)); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestASearchForATimeEndsAtItsFirstRecord(t *testing.T) {
	b, w := newFixture(t), &table.Work{Plans: make([]segment.PartitionPlan, 1)}
	batch := valuesBatch("a", "b", "c")
	b.place(batch, w)
	lost := b.place(batch, w)
	b.place(batch, w)
	if err := b.stores["default"].Delete(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	last := batch.MaxTimestamp()
	for _, c := range []struct {
		from, at int64
		want     string
	}{
		{1, 0, "1 records before 2: [1], unjudged []"},
		{3, 0, "1 records before 7: [6], unjudged [3 6]"},
		{6, last + 1, "0 records before 9: [], unjudged []"},
	} {
		q := &searchpb.Query{Condition: &searchpb.Condition{EveryRecord: true}, FirstAt: new(c.at)}
		if got := describeFound(b.search(searchTask(w.Plans[0], q, c.from, 9))); !strings.HasPrefix(got, c.want) {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

// TestSearchesALargeExtentInParts: a part ends in the middle of a batch when its result is full, and the next goes on there.
func TestSearchesALargeExtentInParts(t *testing.T) { synctest.Test(t, searchALargeExtent) }

func searchALargeExtent(t *testing.T) {
	const batches, records = 12, 9000
	b, w := newFixture(t), &table.Work{Plans: make([]segment.PartitionPlan, 1)}
	for range batches {
		b.place(valuesBatch(slices.Repeat([]string{`{"id": 7, "text": "some more bytes"}`}, records)...), w)
	}
	task := b.written(0, 0, 0)
	task.Runs = []Run{{Locations: w.Plans[0].Locations}}
	merged, err := b.worker.compact(t.Context(), b.stores["default"], task)
	if err != nil || len(merged.Ranges) != 1 {
		t.Fatal(merged, err)
	}
	l := merged.Ranges[0].Location
	l.Object, l.Size, l.Stamped = merged.Outputs[0].Object, merged.Outputs[0].Size, true
	segmenttest.GiveKey(&l, merged.Outputs[0].Secret)
	b.worker.cfg.Memory = 1 // it reads 1 MiB at once
	var found offsets.Set
	var ends []int64
	for next := int64(0); next < batches*records; ends = append(ends, next) {
		p := b.search(searchTask(segment.PartitionPlan{Locations: []segment.Location{l}}, idIn("7"), next, batches*records)).GetPartitions()[0]
		for _, m := range p.GetMatches() {
			found.Add(m.GetOffset(), m.GetOffset()+1)
		}
		if next = p.GetNext(); len(p.GetAbsent())+len(p.GetUnjudged()) > 0 || len(p.GetMatches()) > search.MaxMatches {
			t.Fatalf("absent %v, unjudged %v, %d matches", p.GetAbsent(), p.GetUnjudged(), len(p.GetMatches()))
		}
	}
	if !slices.Equal(found, offsets.Set{0, batches * records}) || len(ends) != 3 {
		t.Errorf("found %v in parts that end at %v", found, ends)
	}
}

// slowGets takes some time for each read.
type slowGets struct{ *bucket }

func (s slowGets) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	time.Sleep(searchTurn)
	return s.bucket.GetRange(ctx, key, position, length)
}

func TestAPartEndsWithItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, w := newFixture(t), &table.Work{Plans: make([]segment.PartitionPlan, 1)}
		b.place(recordtest.Batch(recordtest.Options{Values: slices.Repeat([]string{strings.Repeat("x", 1<<20)}, 4), Codec: record.CodecZstd}), w)
		b.worker.deps.Stores = func(context.Context, string) (Store, error) { return slowGets{b.stores["default"]}, nil }
		if got := describeFound(b.search(searchTask(w.Plans[0], idIn("7"), 2, 4))); got != "1 records before 3: [], unjudged [], absent []" {
			t.Error(got)
		}
	})
}

// searches is a SearchSource that has no more parts after its list, and then lets each call wait.
type searches struct {
	*fixture
	left   []*search.Task
	faults []string
	calls  int
}

func (s *searches) TakeSearch(ctx context.Context) (t *search.Task, _ error) {
	if len(s.left) > 0 {
		t, s.left = s.left[0], s.left[1:]
		return t, nil
	}
	s.calls++
	select {
	case <-time.After(20 * time.Second):
	case <-ctx.Done():
	}
	return &search.Task{}, nil
}

func (s *searches) FinishSearch(_ context.Context, _ uint64, _ *searchpb.Result, fault string) error {
	s.faults = append(s.faults, fault)
	return nil
}

func TestAWorkerReportsWhyItCannotSearchAndWaitsWithoutAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		denied := searchTask(segment.PartitionPlan{}, idIn("the-person"), 0, 1)
		denied.Share = "unknown"
		s := &searches{fixture: b, left: []*search.Task{denied, searchTask(segment.PartitionPlan{}, idIn("the-person"), 0, 1)}}
		b.worker.deps.Control = s
		b.run(201 * time.Second)
		if len(s.faults) != 2 || !strings.Contains(s.faults[0], "share unknown") || s.faults[1] != "" || s.calls != 11 {
			t.Errorf("faults %q, and %d calls", s.faults, s.calls)
		}
		if !strings.Contains(b.log.String(), "a search has failed") || strings.Contains(b.log.String()+s.faults[0], "the-person") {
			t.Error(b.log)
		}
	})
}

// BenchmarkSearch searches an encrypted part of JSON records with 200 bytes, for one value and for 100,000. It reports the CPU time
// for each GiB before compression. Both take turns, so that a busy machine slows them alike.
func BenchmarkSearch(b *testing.B) {
	const batches, records = 64, 5000
	f, w, random, bytes := newFixture(b), &table.Work{Plans: make([]segment.PartitionPlan, 1)}, rand.New(rand.NewPCG(1, 2)), 0
	for range batches {
		values := make([]string, records)
		for i := range values {
			values[i] = fmt.Sprintf(`{"order":"%016x","customer":{"name":"Customer %d","city":"Lisbon"},"id":%d,"total":%d.%02d,`+
				`"status":"PAID","items":[{"sku":"A-%d","count":2}],"placed":"2027-01-08T17:%02d:00Z"}`,
				random.Uint64(), random.IntN(1e6), random.IntN(1e9), random.IntN(1000), random.IntN(100), random.IntN(1e4), random.IntN(60))
			bytes += len(values[i])
		}
		f.place(recordtest.Batch(recordtest.Options{Values: values, Codec: record.CodecZstd}), w)
	}
	many := make([]string, search.MaxValues)
	for i := range many {
		many[i] = fmt.Sprint(random.IntN(1e9))
	}
	lists, searchers := [][]string{many[:1], many}, []*searcher{{Worker: f.worker}, {Worker: f.worker}}
	var took [2]time.Duration
	b.ReportAllocs()
	for b.Loop() {
		for i, s := range searchers {
			task, before := searchTask(w.Plans[0], idIn(lists[i]...), 0, batches*records), cpuTime(b)
			if r, err := s.search(b.Context(), task); err != nil || r.GetRecords() != batches*records {
				b.Fatal(r.GetRecords(), err)
			}
			took[i] += cpuTime(b) - before
		}
	}
	b.ReportMetric(took[0].Seconds()/(float64(b.N*bytes)/(1<<30)), "cpu-s/GiB")
	b.ReportMetric(float64(took[1])/float64(took[0]), "many/one")
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestTheSearchesOfSmallPartitionsShareRequests(t *testing.T) {
	const partitions, segments = 100, 3
	b := newFixture(t)
	runs, s := b.smallPartitions(partitions, segments), &searcher{Worker: b.worker}
	searchAll := func(order []int, with, without string) {
		t.Helper()
		for _, p := range order {
			result, err := s.search(t.Context(), searchTask(segment.PartitionPlan{Locations: runs[p].Locations}, idIn("0", "31", "32", "99"), 0, 2*segments))
			if err != nil {
				t.Fatal(err)
			}
			want := without
			if slices.Contains([]int{0, 31, 32, 99}, p) {
				want = with
			}
			if got := describeFound(result); !strings.Contains(got, want) {
				t.Fatalf("partition %d: %s", p, got)
			}
		}
	}
	shuffled := rand.New(rand.NewPCG(1, 2)).Perm(partitions)
	searchAll(slices.Sorted(slices.Values(shuffled)), "6 records before 6: [1 3 5], unjudged []", "6 records before 6: [], unjudged []")
	if reads := len(b.stores["default"].asked); reads > 4*segments {
		t.Errorf("%d reads", reads)
	}
	searchAll(shuffled, "[1 3 5], unjudged []", "[], unjudged []")
	if err := b.stores["default"].Delete(t.Context(), segment.Key("main", runs[0].Locations[1].Object)); err != nil {
		t.Fatal(err)
	}
	s.nearby = nil
	searchAll(shuffled, "[1 5], unjudged [2 4]", "[], unjudged [2 4]")
}
