package segment

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// PlanQuery asks where the records of a partition are, beginning at an offset.
type PlanQuery struct {
	Partition topic.Partition
	Offset    topic.Offset
	// MaxBytes ends the plan after the location that reaches it. A plan has at least one location.
	MaxBytes int64
}

// PartitionPlan answers a PlanQuery from a confirmed read at the leader. So records that it doesn't show don't exist
// (I9).
type PartitionPlan struct {
	Code          int16 // Kafka error code: 0, 3 or 100 for an unknown topic or partition, 29 for one that is not granted
	LogStart      topic.Offset
	HighWatermark topic.Offset
	// LastStable is the first offset that may belong to an open transaction, or the high watermark. Aborted has all aborted
	// transactions with records in Locations before it. Use the two only together, and only for these Locations.
	LastStable topic.Offset
	Aborted    []AbortedTransaction
	// Locations are contiguous. The first one contains the requested offset. There are none if that offset is outside of
	// [LogStart, HighWatermark).
	Locations []Location
	// Stopped means that the offset is the end of a mirror that gets no more records. Code is 29 then, and the ends are set.
	Stopped bool
}

// Uncopied reports whether the offset of a query is one that a mirror has yet to copy again. No other plan with error 56 has ends.
func (p *PartitionPlan) Uncopied() bool {
	return p.Code == kafka.KafkaStorageError && p.HighWatermark > 0
}

// Event is a change of a watched partition.
type Event struct {
	Partition topic.Partition
	// Removed means that the topic is deleted or no longer granted. The other fields are not set then.
	Removed bool
	// Stopped means that the topic is a mirror that has stopped, or a mirror of one. A reader at the end must ask for a plan.
	Stopped bool
	// Reset means that events before this one were dropped. So Locations don't continue the last ones.
	Reset bool
	// LogStart and HighWatermark never decrease while a partition is watched. In the first event after an Add, they
	// come from a confirmed read at the leader.
	LogStart      topic.Offset
	HighWatermark topic.Offset
	// Undecided is how many offsets before the high watermark consumers with read_committed must not see yet, because
	// transactions are open.
	Undecided int64
	Locations []Location
	// Aborted are the transactions that were aborted since the event before.
	Aborted []AbortedTransaction
	// Age is the maximum age of the locations.
	Age time.Duration
}

// LastStable is the first offset that may belong to an open transaction, or the high watermark.
func (e *Event) LastStable() topic.Offset { return e.HighWatermark - topic.Offset(e.Undecided) }

// Kafka's special timestamps. In an OffsetQuery, they ask for a position and not for a time.
const (
	TimestampLatest        = -1 // the end of the log
	TimestampEarliest      = -2 // the start of the log
	TimestampMax           = -3 // the record with the highest timestamp
	TimestampEarliestLocal = -4 // the start of the local tier, here the start of the log
	TimestampLatestTiered  = -5 // the end of the remote tier, which doesn't exist here
)

// OffsetQuery asks for an offset by time or by one of Kafka's special timestamps.
type OffsetQuery struct {
	Partition     topic.Partition
	Timestamp     int64 // Unix milliseconds, or a special one
	ReadCommitted bool
	// From is the first offset to search, for a time or TimestampMax. 0 means the log start.
	From topic.Offset
}

// OffsetFound answers an OffsetQuery from a confirmed read at the leader.
type OffsetFound struct {
	Code int16
	// Offset is topic.NoOffset if no record is that new. In a query by time, it is the first offset of the extent with
	// the record, or the log start if that is later. So it can be too early but not too late.
	Offset    topic.Offset
	Timestamp int64
	// In is the location that contains the exact record. It is nil if the answer is exact already.
	In *Location
	// Until is the last stable offset in a query with ReadCommitted. If the record is not before it, the answer is NoOffset, as in
	// Apache Kafka. 0 means that every record counts.
	Until topic.Offset
}
