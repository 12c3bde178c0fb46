package chunk

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// aheadScene has room to read about four of its locations ahead.
func aheadScene(t *testing.T) (*bucket, *Reader, []segment.Location) {
	b := newBucket()
	var all []segment.Location
	for n := range uint64(20) {
		all = append(all, b.put(t, n+1, 3300))
	}
	return b, b.reader(t, func(c *Config, _ *Deps) {
		c.MaxChunk, c.HedgeBudget = 20_000, 0
		c.Tail, c.Cold = Limits{1, 20_000, 4}, Limits{70_000, 70_000, 4}
	}), all
}

// getsAhead reads ahead, and returns how many GETs that took.
func getsAhead(b *bucket, r *Reader, locations []segment.Location) int {
	before := b.gets
	r.ReadAhead(locations)
	synctest.Wait()
	return b.gets - before
}

func TestAConsumerThatHasLeftDoesNotEndReadingAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, r, all := aheadScene(t)
		first := getsAhead(b, r, all[:10])
		time.Sleep(2 * time.Minute)
		if next := getsAhead(b, r, all[10:]); first != 4 || next != 4 {
			t.Errorf("%d locations were read ahead for a consumer that has left, and %d for the next", first, next)
		}
	})
}

func TestASlowConsumerKeepsWhatWasReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, r, all := aheadScene(t)
		for range 20 {
			getsAhead(b, r, all)
			time.Sleep(20 * time.Second)
		}
		if b.gets != 4 {
			t.Errorf("%d GETs for the 4 locations that have room", b.gets)
		}
	})
}

func TestTinyEntriesReadAheadLeaveRoomForOthers(t *testing.T) {
	c := newCache(&Config{Cold: Limits{CacheBytes: fewEntries * bytesPerEntry, FlightBytes: 1 << 20}})
	object := func(i uint64) segment.Object { return segment.Object{ID: segment.ID{Sequence: i}} }
	tiny := span{0, 200}
	for i := range uint64(2 * fewEntries) {
		if e := c.add(object(i+1), tiny, Cold, "", true); e != nil {
			c.fill(e, nil, nil, nil)
		}
	}
	c.fill(c.add(object(0), tiny, Cold, "", false), nil, nil, nil)
	if !c.contains(object(0), tiny) {
		t.Error("what another consumer has read was evicted at once")
	}
	if c.find(object(1), tiny, Cold) == nil {
		t.Error("what is needed next was evicted for what is needed later")
	}
	if c.add(object(3*fewEntries), tiny, Cold, "", true) == nil {
		t.Error("an entry that a consumer has asked for still takes the room for reading ahead")
	}
}
