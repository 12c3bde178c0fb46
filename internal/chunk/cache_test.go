package chunk

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// TestCacheBounds: whatever is begun, joined, filled, failed, dropped and released, a class
// holds no more than it may, a range being read is never started twice by a caller that looks first,
// and at the end everything is accounted for (I10).
func TestCacheBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cfg := testConfig()
		cfg.Tail.CacheBytes, cfg.Tail.FlightBytes, cfg.Cold.CacheBytes, cfg.Cold.FlightBytes = 100, 50, 40, 30
		c := newCache(&cfg)
		var flying, held []*entry
		drawn := func(name string, n int) int { return rapid.IntRange(0, n-1).Draw(t, name) }
		take := func(list *[]*entry, i int) *entry {
			p := (*list)[i]
			*list = append((*list)[:i:i], (*list)[i+1:]...)
			return p
		}
		for range rapid.IntRange(1, 200).Draw(t, "steps") {
			switch drawn("step", 6) {
			case 0, 1: // look, and begin what is not there
				o := segment.Object{ID: segment.ID{Sequence: uint64(drawn("object", 4))}}
				from := int64(drawn("from", 50))
				s := span{from, from + 1 + int64(drawn("size", 60))}
				cl := Class(drawn("class", classes))
				if p := c.find(o, s, cl); p != nil {
					if !p.contains(s) || !p.listed {
						t.Fatalf("found %v for %v", p.span, s)
					}
					held = append(held, p)
					continue
				}
				ahead := drawn("ahead", 4) == 0
				if c.contains(o, s) {
					continue // there is no memory to use it now
				}
				if p := c.add(o, s, cl, "", ahead); p != nil {
					flying = append(flying, p)
					if again := c.find(o, s, cl); again != p {
						t.Fatal("a range being read is not joined")
					} else {
						held = append(held, p)
					}
				}
			case 2:
				if len(flying) > 0 {
					p := take(&flying, drawn("flight", len(flying)))
					if drawn("fails", 4) == 0 {
						c.fill(p, nil, nil, errors.New("failed"))
					} else {
						c.fill(p, make([]byte, p.size()), nil, nil)
					}
				}
			case 3, 4:
				if len(held) > 0 {
					c.release(take(&held, drawn("held", len(held))))
				}
			case 5:
				if len(held) > 0 {
					if p := held[drawn("corrupt", len(held))]; p.done {
						c.remove(p)
					}
				}
			}
			c.check(t)
		}
		for len(flying) > 0 {
			c.fill(take(&flying, 0), nil, nil, errors.New("failed"))
		}
		for len(held) > 0 {
			c.release(take(&held, 0))
		}
		c.check(t)
		for i := range c.accounts {
			if a := &c.accounts[i]; a.used != a.unused {
				t.Fatalf("class %d at the end: %d used, %d idle", i, a.used, a.unused)
			}
		}
	})
}

func (c *cache) check(t *rapid.T) {
	var idle, listed, ahead [classes]int64
	for o, held := range c.entries {
		for _, p := range held {
			if p.object != o || !p.listed {
				t.Fatal("a piece stands where it must not")
			}
			listed[p.class] += p.size()
			if p.refs == 0 {
				idle[p.class] += p.size()
			}
			if p.ahead {
				ahead[p.class] += p.size()
			}
		}
	}
	for i := range c.accounts {
		a := &c.accounts[i]
		if a.unused != idle[i] || a.ahead != ahead[i] || a.used < listed[i] || (Class(i) == Tail && a.unused > a.unusedLimit) {
			t.Fatalf("class %d: used %d idle %d ahead %d, counted %d %d %d", i, a.used, a.unused, a.ahead, listed[i], idle[i], ahead[i])
		}
	}
	// Alone, one larger than the bound is let in; these never are that large.
	tail, cold := &c.accounts[Tail], &c.accounts[Cold]
	if tail.used > 150 || cold.used-cold.unused > 70 || tail.used+cold.used > 220 || tail.ahead > 50 || cold.ahead > 95 {
		t.Fatalf("used %d and %d, of which %d are idle", tail.used, cold.used, cold.unused)
	}
}

// TestCacheOrder: the least recently used goes first; a reader of history does not count as use
// of the tail; a batch above the bound is read alone.
func TestCacheOrder(t *testing.T) {
	cfg := testConfig()
	cfg.Tail.CacheBytes, cfg.Tail.FlightBytes = 30, 10
	c := newCache(&cfg)
	object := func(i uint64) segment.Object { return segment.Object{ID: segment.ID{Sequence: i}} }
	load := func(i uint64, size int64) bool {
		p := c.add(object(i), span{0, size}, Tail, "", false)
		if p == nil {
			return false
		}
		c.fill(p, make([]byte, size), nil, nil)
		return true
	}
	there := func() (out string) {
		for i := range uint64(9) {
			if c.contains(object(i), span{0, 1}) {
				out += fmt.Sprint(i)
			}
		}
		return out
	}
	for i := range uint64(3) {
		load(i, 10)
	}
	c.release(c.find(object(0), span{0, 10}, Tail))
	c.release(c.find(object(1), span{0, 10}, Cold))
	load(3, 10)
	if got := there(); got != "023" {
		t.Errorf("held %s after a fourth, wanted 023", got)
	}
	held := c.find(object(0), span{2, 3}, Tail)
	if !load(4, 30) || there() != "04" {
		t.Errorf("held %s beside one in use, wanted 04", there())
	}
	if load(5, 40) {
		t.Error("40 bytes beside 10 in use, of 40")
	}
	c.release(held)
	if !load(6, 1000) {
		t.Error("a large one is not let in alone")
	}
	if there() != "" {
		t.Errorf("held %s: the large one is more than the cache may keep", there())
	}
}

// TestChunks: a small object is one chunk, a large one aligned ranges.
func TestChunks(t *testing.T) {
	cfg := testConfig()
	cfg.MaxChunk, cfg.ChunkAlign, cfg.CoalesceGap = 100, 40, 5
	for _, c := range []struct {
		size, pos, length uint32
		want              span
	}{
		{100, 10, 20, span{0, 100}},
		{1000, 10, 20, span{0, 40}},
		{1000, 40, 40, span{40, 80}},
		{1000, 39, 42, span{0, 120}},
		{1000, 990, 10, span{960, 1000}},
	} {
		l := segment.Location{Size: c.size, Position: c.pos, Length: c.length, Records: 1}
		if got := chunkOf(&cfg, &l); got != c.want || !got.contains(spanOf(&l)) {
			t.Errorf("%+v: %v", c, got)
		}
	}
	if l := (segment.Location{Size: 10, Position: 8, Length: 3, Records: 1}); insideObject(&l) {
		t.Error("a location past the end of its object fits")
	}
	got := coalesce([]span{{50, 60}, {0, 10}, {15, 20}, {26, 30}, {17, 18}}, 5, 1000)
	if fmt.Sprint(got) != "[{0 20} {26 30} {50 60}]" {
		t.Errorf("coalesced to %v", got)
	}
}

func TestTinyEntriesAreBoundedByTheirNumber(t *testing.T) {
	const room = 2 * fewEntries
	c := newCache(&Config{Tail: Limits{CacheBytes: room * bytesPerEntry, FlightBytes: 1 << 20}})
	for i := range uint64(3 * room) {
		c.fill(c.add(segment.Object{ID: segment.ID{Sequence: i}}, span{0, 200}, Tail, "", false), nil, nil, nil)
	}
	if len(c.entries) != room {
		t.Errorf("%d entries, not %d", len(c.entries), room)
	}
}

// TestHistoryTakesMemoryOnlyIfItIsReadAgain: a scan keeps scanBytes. Once a dropped chunk is wanted, the whole cache is used.
func TestHistoryTakesMemoryOnlyIfItIsReadAgain(t *testing.T) {
	const size = 4 << 20
	c := newCache(&Config{Cold: Limits{CacheBytes: 4 * scanBytes, FlightBytes: size}})
	scan := func() (misses int) {
		for i := range uint64(3 * scanBytes / size) {
			o, whole := segment.Object{ID: segment.ID{Sequence: i}}, span{0, size}
			if e := c.find(o, whole, Cold); e != nil {
				c.release(e)
				continue
			}
			misses++
			c.fill(c.add(o, whole, Cold, "", false), nil, nil, nil)
		}
		return misses
	}
	if scan(); c.accounts[Cold].used != scanBytes {
		t.Errorf("%d bytes after one scan", c.accounts[Cold].used)
	}
	if second, third := scan(), scan(); second != 2*scanBytes/size || third != 0 {
		t.Errorf("the second scan misses %d chunks, and the third %d", second, third)
	}
}
