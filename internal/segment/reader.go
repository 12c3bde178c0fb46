package segment

import (
	"context"
	"iter"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/crc32c"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// RangeGetter is the part of an object store that readers use. It returns exactly length bytes from position, or an
// error.
type RangeGetter interface {
	GetRange(ctx context.Context, key string, position, length int64) ([]byte, error)
}

func getExactly(ctx context.Context, get RangeGetter, key string, position, length int64) ([]byte, error) {
	b, err := get.GetRange(ctx, key, position, length)
	if err != nil {
		return nil, err
	}
	if int64(len(b)) != length {
		return nil, corrupt("%d bytes at %d, asked for %d", len(b), position, length)
	}
	return b, nil
}

// Batches yields the batches in the bytes of a location, which VerifyRange has accepted, each with its base offset.
func (l *Location) Batches(data []byte) iter.Seq2[record.Batch, topic.Offset] {
	return func(yield func(record.Batch, topic.Offset) bool) {
		for rest, base := data, l.Base; len(rest) > 0; {
			b := record.Batch(rest)
			if b = b[:b.Length():b.Length()]; l.Stamped {
				base = topic.Offset(b.BaseOffset())
			}
			if !yield(b, base) {
				return
			}
			rest, base = rest[len(b):], base+topic.Offset(b.LastOffsetDelta())+1
		}
	}
}

// VerifyRange checks the bytes of one location without the footer. They must be whole batches with correct CRCs, as many
// records as the index says, and no offsets outside of the range. If the batches have offsets, these must ascend, and
// there may be gaps around them. Otherwise their last offset deltas must cover the range exactly. The CRC of a batch doesn't
// cover all of its header. Those fields are checked here, or overwritten before a consumer gets the batch.
func VerifyRange(b []byte, l *Location) error {
	if uint64(len(b)) != uint64(l.Length) {
		return corrupt("%s at %d: %d bytes, the index says %d", l.Partition, l.Base, len(b), l.Length)
	}
	if l.Summed {
		if got := crc32c.Checksum(b); got != l.CRC {
			return corrupt("%s at %d: CRC-32C is %08x, wanted %08x", l.Partition, l.Base, got, l.CRC)
		}
	}
	next, end, records := l.Base, l.End(), uint64(0)
	for len(b) > 0 {
		batch, rest, err := record.Split(b)
		if err == nil {
			err = record.CheckCRC(batch)
		}
		if err != nil {
			return corrupt("%s at %d: %v", l.Partition, next, err)
		}
		base, last, n := next, batch.LastOffsetDelta(), batch.NumRecords()
		if l.Stamped {
			if base = topic.Offset(batch.BaseOffset()); (l.Empty == 0 && base != next) || batch.Epoch() != l.LeaderEpoch() {
				return corrupt("%s at %d: batch at %d of leader epoch %d", l.Partition, next, base, batch.Epoch())
			}
		}
		if base < next || base >= end || last < 0 || topic.Offset(last) >= end-base {
			return corrupt("%s at %d: batch at %d with last offset delta %d, the range ends at %d", l.Partition, next, base, last, end)
		}
		if n < 0 || int64(n) > int64(last)+1 || (!l.Stamped && (n == 0 || (l.Empty == 0 && int64(n) != int64(last)+1))) {
			return corrupt("%s at %d: %d records, last offset delta %d", l.Partition, base, n, last)
		}
		next = base + topic.Offset(last) + 1
		records += uint64(n)
		b = rest
	}
	if records != uint64(l.Records) {
		return corrupt("%s at %d: %d records, the index says %d", l.Partition, l.Base, records, l.Records)
	}
	if !l.Stamped && l.Length > 0 && next != end {
		return corrupt("%s at %d: the batches end at %d, the index says %d", l.Partition, l.Base, next, end)
	}
	return nil
}
