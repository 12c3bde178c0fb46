package rows

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
)

// This file reads the answer to a fetch, as a consumer with read_committed does.

// offsets returns how many offsets a batch covers.
func offsets(b record.Batch) int64 { return int64(b.LastOffsetDelta()) + 1 }

// split cuts the first batch from data, and checks its header and checksum.
func split(data []byte) (b record.Batch, rest []byte, err error) {
	b, rest, err = record.Split(data)
	switch head := record.Batch(data); {
	case errors.Is(err, record.ErrMagic) && (head.Magic() == 0 || head.Magic() == 1):
		return nil, nil, fmt.Errorf("the records have message format %d, and mirrors need format 2 of Kafka 0.11 and later: "+
			"delete the old records at the source, or wait until they expire", head.Magic())
	case err != nil && !errors.Is(err, record.ErrTruncated):
		return nil, nil, err
	case len(data) >= record.HeaderSize && head.Length() > MaxBatch:
		return nil, nil, fmt.Errorf("a batch of %d bytes is too large: mirrors copy batches of at most %d MiB", head.Length(), MaxBatch>>20)
	case err != nil:
		return nil, nil, err
	}
	if err := record.CheckCRC(b); err != nil {
		return nil, nil, err
	}
	switch n, covered := int64(b.NumRecords()), offsets(b); {
	case b.Codec() > record.CodecZstd:
		return nil, nil, fmt.Errorf("%w: %d", record.ErrCodec, b.Codec())
	case n < 0 || n > covered || covered < 1 || covered > math.MaxInt32:
		return nil, nil, fmt.Errorf("%w: %d records, last offset delta %d", record.ErrCount, n, b.LastOffsetDelta())
	case b.BaseOffset() < 0 || b.BaseOffset() > math.MaxInt64-covered:
		return nil, nil, fmt.Errorf("%w: it begins at offset %d", record.ErrCorrupt, b.BaseOffset())
	}
	return b, rest, nil
}

type abortedTransaction = kmsg.FetchResponseTopicPartitionAbortedTransaction

// aborts follows the aborted transactions through the batches of one answer.
type aborts struct {
	ahead []abortedTransaction // by first offset
	open  map[int64]bool       // by producer
}

func newAborts(all []abortedTransaction) aborts {
	byOffset := func(a, b abortedTransaction) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) }
	return aborts{ahead: slices.SortedFunc(slices.Values(all), byOffset), open: map[int64]bool{}}
}

// maxMarker bounds the record of a control batch, in bytes.
const maxMarker = 64 << 10

// hides reports whether consumers see no record of the next batch.
func (a *aborts) hides(b record.Batch) (bool, error) {
	for len(a.ahead) > 0 && a.ahead[0].FirstOffset < b.BaseOffset()+offsets(b) {
		a.open[a.ahead[0].ProducerID], a.ahead = true, a.ahead[1:]
	}
	aborted := b.IsTransactional() && a.open[b.ProducerID()]
	if aborted && b.IsControl() && b.NumRecords() > 0 {
		// Batch.Aborts expects the key at a fixed place, but a delete horizon makes the timestamp before it longer.
		for r, err := range record.Records(b, maxMarker) {
			if err != nil {
				return false, fmt.Errorf("the end of a transaction: %w", err)
			}
			if len(r.Key) >= 4 && binary.BigEndian.Uint16(r.Key[2:]) == 0 {
				delete(a.open, b.ProducerID())
			}
		}
	}
	return aborted || b.IsControl() || b.NumRecords() == 0, nil
}
