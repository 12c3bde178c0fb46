package control

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// The index limits a cluster. If this fails, change the capacity in docs/architecture/scale.md too.
func TestAnIndexEntryTakes26Bytes(t *testing.T) {
	if got := bytesPerEntry(); got < 25 || got > 27 {
		t.Errorf("an entry takes %.1f bytes of memory", got)
	}
}

// near draws a number that mostly differs little from another, and else lies around what 32 bits can add, or anywhere.
func near(t *rapid.T, v int64, name string) int64 {
	switch rapid.IntRange(0, 60).Draw(t, "kind of "+name) {
	case 31:
		return v + rapid.SampledFrom([]int64{math.MinInt32, math.MaxInt32, math.MaxUint32}).Draw(t, name) + rapid.Int64Range(-1, 1).Draw(t, "by")
	case 32:
		return rapid.SampledFrom([]int64{math.MinInt64, -1, 0, math.MaxInt64}).Draw(t, name)
	case 33:
		return rapid.Int64().Draw(t, name)
	}
	return v + rapid.Int64Range(0, 9).Draw(t, name)
}

// Any entry reads back as it was added, also through every earlier copy of its block, as snapshots have them.
func TestBlocksKeepEveryEntryWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var pool cow.Pool[entryCell]
		view := pool.View()
		defer view.Release()
		var b entryBlock
		var added []extent
		var copies []entryBlock
		first := extent{base: rapid.Int64Min(0).Draw(t, "base"), maxTime: rapid.Int64().Draw(t, "time"), committed: 1 << 40}
		next, latest := first.base, int64(noTime)
		for range rapid.IntRange(1, cow.BlockLen).Draw(t, "entries") {
			e := extent{
				base: next, maxTime: near(t, first.maxTime, "time"), committed: near(t, first.committed, "commit"),
				segment: rapid.Uint32().Draw(t, "segment"), position: rapid.Uint32().Draw(t, "position"), length: rapid.Uint32().Draw(t, "length"),
				records: uint32(near(t, 1, "records")),
			}
			switch kind := rapid.IntRange(0, 60).Draw(t, "kind"); {
			case kind == 31:
				e.empty = rapid.Uint32().Draw(t, "empty")
			case kind == 32:
				e.epoch = rapid.Uint32().Draw(t, "epoch")
			case kind == 33:
				e.base = near(t, next+1, "base")
			case kind > 40, e.segment == cow.None:
				e.segment, e.length, e.records, e.empty, e.maxTime = cow.None, 0, 0, e.records, rapid.Int64().Draw(t, "producer")
			}
			b.add(&pool, &e)
			added, copies, next, latest = append(added, e), append(copies, b), e.end(), max(latest, e.latest())
		}
		for _, c := range copies {
			for i, want := range added[:c.n] {
				var got extent
				if c.open(&pool).read(i, &got); got != want {
					t.Fatalf("entry %d of %d is %+v, not %+v", i, c.n, got, want)
				}
			}
		}
		if b.maxTime != latest {
			t.Fatalf("the greatest timestamp is %d, not %d", b.maxTime, latest)
		}
	})
}

func TestWhichEntriesMakeABlockWide(t *testing.T) {
	const now, day = 1_800_000_000_000, 24 * 3600 * 1000
	records := func(maxTime int64) extent { return extent{maxTime: maxTime, committed: now, length: 100, records: 10} }
	marker := markerOf(segment.Marker{Kind: segment.Committed, Producer: math.MaxInt64, Epoch: math.MaxInt16})
	marker.committed = now
	gap := extent{maxTime: noTime, committed: now, segment: cow.None, position: 8, empty: 1000}
	thinned, restored := records(now), records(now)
	thinned.empty, restored.epoch = 5, 2
	for _, c := range []struct {
		name    string
		entries []extent
		wide    bool
	}{
		{"late and early records", []extent{records(now), records(now - 24*day), records(now + 24*day)}, false},
		{"no timestamps", []extent{records(-1), records(-1)}, false},
		{"transactions", []extent{marker, records(now), marker}, false},
		{"a mirror of old records", []extent{gap, records(now - 900*day), gap, records(now - 899*day)}, false},
		{"timestamps far apart", []extent{records(now), records(now - 25*day)}, true},
		{"the least timestamp", []extent{records(math.MinInt64), records(now)}, true},
		{"some offsets without a record", []extent{records(now), thinned}, true},
		{"another epoch", []extent{records(now), restored}, true},
	} {
		var pool cow.Pool[entryCell]
		var b entryBlock
		next := int64(1 << 50)
		for _, e := range c.entries {
			e.base = next
			b.add(&pool, &e)
			next = e.end()
		}
		if b.wide != c.wide {
			t.Errorf("%s: wide is %v", c.name, b.wide)
		}
	}
}

// Budgets count entries, so no producer may make one take more than its 48 bytes, or keep cells after it has expired.
func TestWildTimestampsTakeTwoCellsAtMost(t *testing.T) {
	const blocks = 10
	w := newIndexFixture(100, 1)
	p, _ := w.s.partition(w.parts[0])
	for range 3 {
		for i := range int64(blocks * cow.BlockLen) {
			w.commit([]segment.Row{{Partition: w.parts[0], Length: 100, Records: 1, MaxTimestamp: i << 40, Producer: segment.Producer{ID: segment.NoProducer}}})
		}
		if got := w.s.index.blocks.Blocks(); p.entries != blocks*cow.BlockLen || got != 2*blocks+1 { // one is free, from widening
			t.Fatalf("%d entries take %d blocks of the pool", p.entries, got)
		}
		for p.entries > 0 {
			w.s.dropFirst(p)
		}
	}
}
