package broker

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// timedLog is a partition with the timestamp of each record, in locations of five records. Records before start are
// deleted. It answers as the index of the control plane does, and searches as an agent does.
type timedLog struct {
	*fakeControl
	times  []int64
	start  topic.Offset
	stable topic.Offset // the last stable offset
}

const perLocation = 5

// record finds the first record in [from, to) that is at or after ts, or the first one with the greatest timestamp.
func (l *timedLog) record(from, to topic.Offset, ts int64) (topic.Offset, int64) {
	found, at := topic.NoOffset, int64(-1)
	for offset := from; offset < min(to, topic.Offset(len(l.times))); offset++ {
		recorded := l.times[offset]
		if (ts == segment.TimestampMax && recorded > at) || (ts >= 0 && found == topic.NoOffset && recorded >= ts) {
			found, at = offset, recorded
		}
	}
	return found, at
}

func (l *timedLog) ListOffsets(_ context.Context, qs []segment.OffsetQuery) (found []segment.OffsetFound, _ error) {
	for _, q := range qs {
		from, best := max(l.start, q.From), segment.OffsetFound{Offset: topic.NoOffset, Timestamp: -1}
		for base := from / perLocation * perLocation; base < topic.Offset(len(l.times)); base += perLocation {
			_, latest := l.record(base, base+perLocation, segment.TimestampMax) // of deleted records too
			if (q.Timestamp == segment.TimestampMax && latest > best.Timestamp) || (q.Timestamp >= 0 && best.In == nil && latest >= q.Timestamp) {
				best = segment.OffsetFound{Offset: max(base, from), Timestamp: latest, In: &segment.Location{Base: base, Records: perLocation}}
			}
		}
		if q.ReadCommitted && best.In != nil {
			if best.Until = l.stable; best.In.Base >= l.stable {
				best = segment.OffsetFound{Offset: topic.NoOffset, Timestamp: -1}
			}
		}
		found = append(found, best)
	}
	return found, nil
}

func (l *timedLog) FindRecord(_ context.Context, in segment.Location, from topic.Offset, ts int64) (topic.Offset, int64, error) {
	offset, at := l.record(max(in.Base, from), in.End(), ts)
	return offset, at, nil
}

// TestListOffsetsSkipsDeletedRecords: a query by time never finds a record before the log start, and no later one than
// the first that fits.
func TestListOffsetsSkipsDeletedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &timedLog{fakeControl: newFakeControl("orders")}
		a := newAgent(t, Default(), l, alone(), nil, func(d *Deps) { d.Refiner = l })
		rng := rand.New(rand.NewPCG(1, 2))
		for range 300 {
			l.times = make([]int64, 1+rng.IntN(20))
			for i := range l.times {
				l.times[i] = rng.Int64N(12)
			}
			l.start = topic.Offset(rng.IntN(len(l.times) + 1))
			l.stable = l.start + topic.Offset(rng.IntN(len(l.times)-int(l.start)+1))
			for ts := int64(-1); ts < 13; ts++ {
				asked := ts
				if ts < 0 {
					asked = segment.TimestampMax
				}
				offset, at := l.record(l.start, topic.Offset(len(l.times)), asked)
				want := fmt.Sprintf("0:%d/%d@3[]", offset, at)
				if offset == topic.NoOffset {
					want = "0:-1/-1@-1[]"
				}
				if got := a.offsets(10, "orders", asked); got != want {
					t.Fatalf("time %d in %v from %d on: %s, want %s", asked, l.times, l.start, got, want)
				}
				if offset >= l.stable { // it may belong to an open transaction
					want = "0:-1/-1@-1[]"
				}
				if got := a.isolatedOffsets(1, 10, "orders", asked); got != want {
					t.Fatalf("time %d in %v from %d to %d, read_committed: %s, want %s", asked, l.times, l.start, l.stable, got, want)
				}
			}
		}
	})
}
