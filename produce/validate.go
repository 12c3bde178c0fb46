package produce

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// refusal says why a batch is not accepted.
type refusal struct {
	code    int16
	text    string
	records []kmsg.ProduceResponseTopicPartitionErrorRecord // only if individual records are invalid
}

func refuse(code int16, format string, args ...any) *refusal {
	return &refusal{code: code, text: fmt.Sprintf(format, args...)}
}

// zstdVersion is the first Produce version that may carry zstd.
const zstdVersion = 7

// checkPartition checks that the topic has the partition and that clients may write to it.
func checkPartition(t *topic.Topic, index int32) *refusal {
	switch {
	case t.Internal:
		return refuse(kafka.InvalidTopicException, "topic %s is internal: only the cluster writes to it", t.Name)
	case index < 0 || index >= t.Partitions:
		return refuse(kafka.UnknownTopicOrPartition, "topic %s has partitions 0 to %d, not %d", t.Name, t.Partitions-1, index)
	}
	return nil
}

// checkRecords checks that frame is exactly one batch of format 2, and that its header is correct.
func checkRecords(frame []byte) (record.Batch, *refusal) {
	if len(frame) == 0 {
		return nil, refuse(kafka.InvalidRecord, "a partition must have exactly one record batch, not none")
	}
	b, rest, err := record.Split(frame)
	if err != nil {
		return nil, malformed(err)
	}
	if len(rest) > 0 {
		return nil, refuse(kafka.InvalidRecord, "a partition must have exactly one record batch: %d bytes follow the first", len(rest))
	}
	if err := record.Verify(b); err != nil {
		return nil, malformed(err)
	}
	return b, nil
}

// malformed returns the refusal for an invalid batch, with the same code as Apache Kafka. CORRUPT_MESSAGE is retriable, because bytes that
// were corrupted in transit may arrive correctly the next time. Other errors are permanent.
func malformed(err error) *refusal {
	switch {
	case errors.Is(err, record.ErrMagic), errors.Is(err, record.ErrCount), errors.Is(err, record.ErrTruncated), errors.Is(err, record.ErrRecords):
		r := refuse(kafka.InvalidRecord, "%v", err)
		if fault, ok := errors.AsType[*record.Fault](err); ok {
			r.blame(fault.Record, r.text)
		}
		return r
	case errors.Is(err, record.ErrTooLarge):
		return refuse(kafka.MessageTooLarge, "%v", err) // some clients split the batch and try again
	case errors.Is(err, record.ErrCodec):
		return refuse(kafka.UnsupportedCompressionType, "%v", err)
	default:
		return refuse(kafka.CorruptMessage, "%v", err)
	}
}

// checkHeader checks the fields of a batch's header that clients set. version is the version of the Produce request.
func checkHeader(b record.Batch, t *topic.Topic, version int16) *refusal {
	switch {
	case b.IsControl():
		return refuse(kafka.InvalidRecord, "only the cluster may write control batches")
	case b.Mirrored(): // checks of a stored segment let such a batch have gaps in its offsets
		return refuse(kafka.InvalidRecord, "leader epoch %d is reserved for the batches of mirrors", b.Epoch())
	case b.IsTransactional() && b.ProducerID() < 0:
		return refuse(kafka.InvalidRecord, "a transactional batch without a producer id")
	case b.Codec() == record.CodecZstd && version < zstdVersion:
		return refuse(kafka.UnsupportedCompressionType, "zstd needs Produce version %d, not %d", zstdVersion, version)
	case int64(len(b)) > int64(t.Config.MaxMessageBytes):
		return refuse(kafka.MessageTooLarge, "batch of %d bytes: topic %s takes at most max.message.bytes=%d", len(b), t.Name, t.Config.MaxMessageBytes)
	}
	return checkProducer(b)
}

func checkProducer(b record.Batch) *refusal {
	switch id := b.ProducerID(); {
	case id < -1:
		return refuse(kafka.InvalidRecord, "producer id %d", id)
	case id == -1:
		return nil
	case b.ProducerEpoch() < 0 || b.FirstSequence() < 0:
		return refuse(kafka.InvalidRecord, "producer id %d with epoch %d and sequence %d", id, b.ProducerEpoch(), b.FirstSequence())
	}
	return nil
}

// checkHeaderTimes checks the two timestamps of the header against the topic's bounds. now is in Unix milliseconds.
func checkHeaderTimes(b record.Batch, t *topic.Topic, now int64) *refusal {
	if t.Config.TimestampType == topic.LogAppendTime {
		return nil // the client's timestamps are overwritten
	}
	for _, ts := range [2]int64{b.FirstTimestamp(), b.MaxTimestamp()} {
		if side := outside(ts, &t.Config, now); side != within && ts != NoTimestamp {
			return refuse(kafka.InvalidTimestamp, "%s", side.text(ts, &t.Config))
		}
	}
	return nil
}

// checkEach checks every record of a batch, including its timestamp. It corrects the maximum timestamp in the header, as
// Apache Kafka does, because searches by time use it.
func checkEach(c *record.Checker, b record.Batch, t *topic.Topic, now int64, v record.Visitor) *refusal {
	stamped := t.Config.TimestampType == topic.LogAppendTime
	if stamped && b.LogAppendTime() {
		return refuse(kafka.InvalidTimestamp, "the batch has the attribute LogAppendTime, which only the broker may set")
	}
	times, bad := checkFormat(c, b, t, v)
	if bad != nil {
		return bad
	}
	if stamped {
		return nil
	}
	if outside(times.First, &t.Config, now) != within || outside(times.Last, &t.Config, now) != within {
		if r := blameTimes(c, b, t, now); r != nil {
			return r
		}
	}
	record.SetMaxTimestamp(b, max(times.Last, NoTimestamp))
	return nil
}

// checkFormat checks that every record is well formed and, in a compacted topic, that it has a key.
func checkFormat(c *record.Checker, b record.Batch, t *topic.Topic, v record.Visitor) (record.Times, *refusal) {
	if !t.Config.Cleanup.Keyed() {
		times, err := c.Visit(b, v)
		if err != nil {
			return times, malformed(err)
		}
		return times, nil
	}
	r := &refusal{code: kafka.InvalidRecord}
	keyless := 0
	v.Keyless = func(i int32) {
		keyless++
		if keyless <= maxRecordTexts {
			r.blame(i, "it has no key")
		} else {
			r.blame(i, "")
		}
	}
	times, err := c.Visit(b, v)
	switch {
	case err != nil:
		return times, malformed(err)
	case keyless > 0:
		r.text = fmt.Sprintf("%d of %d records have no key, which compacted topics like %s need", keyless, b.NumRecords(), t.Name)
		return times, r
	}
	return times, nil
}

// blameTimes refuses a batch, and names the records whose timestamps are outside the topic's bounds. It returns nil if all of these records
// have NoTimestamp.
func blameTimes(c *record.Checker, b record.Batch, t *topic.Topic, now int64) *refusal {
	r := &refusal{code: kafka.InvalidTimestamp}
	bad := 0
	if _, err := c.Each(b, func(i int32, ts int64) {
		side := outside(ts, &t.Config, now)
		if side == within || ts == NoTimestamp {
			return
		}
		bad++
		if len(r.records) < maxRecordTexts {
			r.blame(i, side.text(ts, &t.Config))
		} else {
			r.blame(i, "")
		}
	}); err != nil {
		return malformed(err)
	}
	if bad == 0 {
		return nil
	}
	first := r.records[0]
	r.text = fmt.Sprintf("record %d: %s", first.RelativeOffset, *first.ErrorMessage)
	if bad > 1 {
		r.text = fmt.Sprintf("%d of %d records have a timestamp that topic %s does not accept, the first is %s", bad, b.NumRecords(), t.Name, r.text)
	}
	return r
}

// side says on which side of the topic's bounds a timestamp is.
type side int8

const (
	within side = iota
	before
	after
)

// outside compares a timestamp with the topic's bounds.
func outside(ts int64, c *topic.Config, now int64) side {
	switch {
	case ts < now && uint64(now)-uint64(ts) > uint64(c.TimestampBeforeMax):
		return before
	case ts > now && uint64(ts)-uint64(now) > uint64(c.TimestampAfterMax):
		return after
	}
	return within
}

func (s side) text(ts int64, c *topic.Config) string {
	if s == before {
		return fmt.Sprintf("timestamp %d is more than message.timestamp.before.max.ms=%d before now", ts, c.TimestampBeforeMax)
	}
	return fmt.Sprintf("timestamp %d is more than message.timestamp.after.max.ms=%d after now", ts, c.TimestampAfterMax)
}

const (
	maxRecordErrors = 10_000 // the most invalid records that an answer names
	maxRecordTexts  = 16     // the most records with an error text of their own; clients show the partition's text for the rest
)

// blame adds an invalid record to the refusal (KIP-467). why may be empty.
func (r *refusal) blame(index int32, why string) {
	if len(r.records) == maxRecordErrors {
		return
	}
	e := kmsg.NewProduceResponseTopicPartitionErrorRecord()
	e.RelativeOffset = index
	if why != "" {
		e.ErrorMessage = &why
	}
	r.records = append(r.records, e)
}
