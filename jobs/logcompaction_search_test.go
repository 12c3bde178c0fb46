package jobs

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// measuring counts the bytes that are read.
type measuring struct {
	Store
	bytes atomic.Int64
}

func (m *measuring) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	m.bytes.Add(length)
	return m.Store.GetRange(ctx, key, position, length)
}

// write appends segments of 100 records each.
func (l *keptLog) write(t tester, records int, pair func(i int) recordtest.Pair) {
	for i := 0; i < records; {
		var o recordtest.Options
		for ; i < records && len(o.Pairs) < 100; i++ {
			o.Pairs = append(o.Pairs, pair(i))
		}
		l.append(t, o)
	}
}

// compact compacts the whole log.
func (l *keptLog) compact(t tester, store Store, run Run) Compacted {
	*l.segments++
	number := segment.FirstTask + *l.segments
	run.Locations = slices.Clone(l.locations)
	got, err := l.b.worker.compact(t.Context(), store, Task{Number: number, Kind: LogCompaction, Share: "default", Runs: []Run{run},
		Output: segment.Object{Share: "default", Group: "maintenance", ID: segment.ID{Incarnation: 1, Session: 5, Sequence: number}}})
	if err != nil {
		t.Fatal(err)
	}
	l.apply(t, &got)
	return got
}

// seeded makes the worker's secrets and keys the same in every run.
func (b *fixture) seeded() {
	random := rand.NewChaCha8([32]byte{})
	b.worker.deps.Nonce = func(to []byte) error { _, err := random.Read(to); return err }
}

// TestPasses counts how often the search reads a partition. The keys are to the memory as 100 million to a worker with 1 GiB.
func TestPasses(t *testing.T) {
	const many = 50_000
	for name, tc := range map[string]struct {
		records, keys int
		most          float64
	}{
		"each key once":           {many, many, 2.4},
		"a tenth of them twice":   {many * 11 / 10, many, 2.4},
		"all twice":               {2 * many, many, 6.3},
		"a quarter as many twice": {many / 2, many / 4, 1},
		"few keys":                {many, 100, 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			b.seeded()
			b.worker.cfg.Memory = (512 << 20) * many / 100_000_000
			l := &keptLog{b: b, segments: new(uint64)}
			l.write(t, tc.records, func(i int) recordtest.Pair { return recordtest.Pair{Key: fmt.Sprint("key", i%tc.keys), Value: "value"} })
			size, kept := int64(0), int64(0)
			for i, in := range l.locations {
				if size += int64(in.Length); i >= (tc.records-tc.keys)/100 {
					kept += int64(in.Length) // is read once more, to be written. The rest isn't
				}
			}
			store := &measuring{Store: b.stores["default"]}
			got := l.compact(t, store, Run{})
			if len(got.Ranges) != 1 || int(got.Ranges[0].Records) != tc.keys {
				t.Fatalf("%+v", got)
			}
			passes := float64(store.bytes.Load()-kept) / float64(size)
			if t.Logf("%.2f passes", passes); passes < 1 || passes > tc.most {
				t.Errorf("wanted at most %.1f passes", tc.most)
			}
		})
	}
}

// TestManyKeys: with more keys than fit, some of them repeated, a log compaction leaves what the model leaves. If an object can't be
// read from some moment on, it may leave more, but a consumer still ends with the same values.
func TestManyKeys(t *testing.T) {
	b := newFixture(t)
	b.seeded()
	values := func(records []kept) map[string]string {
		all := map[string]string{}
		for _, r := range records {
			if all[r.Key] = r.Value; r.Value == "" {
				delete(all, r.Key)
			}
		}
		return all
	}
	rapid.Check(t, func(t *rapid.T) {
		b.emptyBucket()
		bucket := b.stores["default"]
		b.worker.cfg.Memory = rapid.Int64Range(500, 20_000).Draw(t, "memory")
		l := &keptLog{b: b, segments: new(uint64)}
		random, keys := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)), rapid.SampledFrom([]int{300, 3000, 100_000}).Draw(t, "keys")
		write := func() {
			l.write(t, rapid.IntRange(1, 15).Draw(t, "segments")*100, func(i int) recordtest.Pair {
				return recordtest.Pair{Key: fmt.Sprint("key", random.IntN(keys)), Value: []string{"", fmt.Sprint(int(l.end) + i)}[min(random.IntN(4), 1)]}
			})
		}
		var run Run
		if rapid.Bool().Draw(t, "clean part") {
			write()
			run.Dirty = l.compact(t, bucket, run).Partitions[0].End
			run.Tombstones = run.Dirty
		}
		write()
		lost := segment.Key("main", rapid.SampledFrom(l.locations).Draw(t, "lost").Object)
		reads := rapid.SampledFrom([]int{0, 1, 2, 3, 1000, 1000}).Draw(t, "reads before it is lost")
		bucket.faults = func(op, key string) error {
			if op != "get" || key != lost {
				return nil
			}
			if reads--; reads >= 0 {
				return nil
			}
			return &objstore.Error{Op: op, Name: key, Class: objstore.ErrNotFound}
		}
		got := l.compact(t, bucket, run)
		bucket.faults = nil
		l.clean(l.end, run.Tombstones)
		read := l.read(t, 0)
		if clean := got.Partitions[0].End == l.end; clean != (reads >= 0) || (clean && !slices.Equal(read, l.want)) {
			t.Fatalf("clean: %v, with %d records, and the model has %d", clean, len(read), len(l.want))
		}
		if !maps.Equal(values(read), values(l.want)) {
			t.Fatal("a consumer ends with other values")
		}
	})
}
