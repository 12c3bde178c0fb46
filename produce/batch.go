package produce

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Batch is one record batch of a client. The caller of Append sets the exported fields, and does not touch Bytes until the
// writer releases it.
type Batch struct {
	// Ref identifies the recipient of the answer. Only the caller uses it.
	Ref       any
	Share     string
	Partition topic.Partition
	// Bytes is one whole batch that record.Verify accepted.
	Bytes record.Batch
	// AppendTime means that the topic uses the agent's time, which is written into Bytes when the segment is sealed.
	AppendTime bool
	// NoAcks means that the client has sent the batch with acks=0, and never sends it again.
	NoAcks bool
	// Punctual means that the agent asks the client to pause until just before each segment is due. Segments must then not be sealed early.
	Punctual bool
	// Patience is how long the batch may wait until its commit is sent. 0 means Config.AnswerTimeout, which is
	// also the maximum.
	Patience time.Duration
	// Waited is how long the batch was in the agent before Append. It counts as part of Patience.
	Waited time.Duration

	// Transaction is the transaction in which the batch may be placed; see segment.Row.
	Transaction uint64
	// Turn is the batch's place in the order of its connection's batches. The writer notes in it whether the batch was stored.
	Turn pipeline.Turn
	// Tags are the schema ids that the batch's records carry.
	Tags tagset.Tags

	mirrored *mirroredRow // the mirror's row that the batch belongs to; nil if a client has sent the batch
	producer segment.Producer
	arrived  time.Duration
	giveUp   time.Duration  // when Patience runs out
	stamp    int64          // Unix milliseconds written into Bytes, or NoTimestamp
	in       *sealedSegment // the segment that holds the batch; nil until the batch is sealed
	row      int            // the number of the batch's row, once it is sealed; see segment.Builder.RowFor
	relayed  bool           // another agent stores the batch
	own      bool           // this agent must store the batch itself, and can't relay it
	leftOut  bool           // answered with an error before its commit was sent, so the commit does not contain it
}

// NoTimestamp means that the timestamp is unknown, as in Kafka's protocol.
const NoTimestamp int64 = -1

// overhead is the memory that a batch needs besides its data, in bytes.
const overhead = 512

// lane is a producer id, epoch and partition, whose batches must stay in order. If one is left out of a commit, all later ones are too.
type lane struct {
	producer  int64
	epoch     int16
	partition topic.Partition
}

func (b *Batch) idempotent() bool { return b.producer.ID != segment.NoProducer }

func (b *Batch) lane() lane {
	return lane{producer: b.producer.ID, epoch: b.producer.Epoch, partition: b.Partition}
}

// receive initializes the unexported fields of b when the batch reaches the writer.
func (b *Batch) receive(now time.Duration, cfg *Config) {
	b.arrived, b.stamp, b.leftOut = now, NoTimestamp, false
	b.giveUp = max(b.receivedAt()+cfg.timeout(b.Patience), now+minWait)
	b.producer = segment.ProducerOf(b.Bytes)
	b.own = !b.relayable(cfg)
}

// receivedAt returns when the agent received the batch.
func (b *Batch) receivedAt() time.Duration { return b.arrived - b.Waited }

// minWait is the time that a batch still gets for its commit, if its timeout has already run out when it reaches the writer or is sealed.
const minWait = time.Second

// timeout clamps the timeout that a client has asked for. A timeout shorter than a flush could never be met.
func (c *Config) timeout(asked time.Duration) time.Duration {
	if asked <= 0 || asked > c.AnswerTimeout {
		return c.AnswerTimeout
	}
	return min(max(asked, minWait, 4*c.FlushInterval), c.AnswerTimeout)
}

// Answer is the response for one batch.
type Answer struct {
	Code       int16        // Kafka error code
	Offset     topic.Offset // the offset of the first record, or topic.NoOffset
	LogStart   topic.Offset // the partition's log start offset, or topic.NoOffset
	AppendTime int64        // Unix milliseconds, or NoTimestamp if the topic uses CreateTime
	Text       string       // human-readable; empty on success
	// Next is the time until the share's next segment is sealed. It is 0 if that is unknown, or the batch was refused.
	Next time.Duration
}

// refused returns an answer with an error.
func refused(code int16, text string) Answer {
	return Answer{Code: code, Offset: topic.NoOffset, LogStart: topic.NoOffset, AppendTime: NoTimestamp, Text: text}
}
