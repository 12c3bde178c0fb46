package fetch

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxCovered is the maximum number of offsets that a marker covers. A client can add one to its last offset delta without an
// overflow.
const maxCovered = math.MaxInt32

const markerSize = record.MarkerSize

// cover appends batches for the offsets from base to end, skipping those that end at or before next. No client shows
// their records to users, and all clients continue after them. Without these batches they would ask for the same offset
// forever. cover reports full when the next batch exceeds the budget.
//
// Each batch has one control record: the end of a transaction in which no producer takes part. A batch without any record
// would be shorter. But librdkafka gives up after ten answers with nothing else, and KafkaJS asks for the same offset again.
func (c *cutter) cover(base, end topic.Offset) (full bool) {
	var buffer [markerSize + 4]byte
	for base < end {
		first := base
		base = min(end, base+maxCovered)
		if base <= c.next {
			continue
		}
		b := record.AppendMarker(buffer[:0], record.Marker{Committed: true, Producer: -1, Epoch: -1, Time: -1, First: first, Last: base - 1, LeaderEpoch: c.epoch})
		if !c.fits(c.records.size, len(b)) {
			return true
		}
		copy(c.copied(len(b)), b)
		c.next = base
	}
	return false
}
