package segment

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ID identifies a segment within a cluster. Hedged uploads of one sequence have the same ID and the same bytes, and
// differ only in their Nonce.
type ID struct {
	Incarnation uint32 // the first one of a cluster is 1
	Session     uint64 // the agent's session; grows within an incarnation
	Sequence    uint64 // counted from 1 within a session and share
}

// String returns incarnation-session-sequence.
func (id ID) String() string {
	return fmt.Sprintf("%d-%d-%d", id.Incarnation, id.Session, id.Sequence)
}

// FirstTask is below the numbers of all tasks of the role jobs. The object that a task stores has its number as sequence,
// which no segment of a client's records ever reaches.
const FirstTask = uint64(1) << 48

// Compacted reports whether the segment is compacted.
func (id ID) Compacted() bool { return id.Sequence > FirstTask }

// Nonce makes an object's key unguessable, and gives each hedge its own key (I8). It begins with an Affinity.
type Nonce [12]byte

// Object identifies one stored object. With the cluster's name, it determines the key.
type Object struct {
	Share string
	Group string // the group whose agent wrote it; IAM policies keep groups apart by it
	ID    ID
	Nonce Nonce
}

// Producer is the idempotent producer of one record batch. For a batch without a producer id, ID is NoProducer and the
// other fields are zero.
type Producer struct {
	ID    int64
	Epoch int16
	Order Order // no part of the encoded manifest; see EncodeOrder
	First int32 // first sequence number of the batch
	Last  int32 // last sequence number; sequences wrap from 2^31-1 to 0
}

// NoProducer is the producer id of a batch without deduplication.
const NoProducer int64 = -1

// ProducerOf reads the producer from a batch's header.
func ProducerOf(b record.Batch) Producer {
	if b.ProducerID() < 0 {
		return Producer{ID: NoProducer}
	}
	return Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch(), First: b.FirstSequence(), Last: b.LastSequence()}
}

// Row is one entry of a manifest. The control plane places or refuses it as a whole. A batch with a producer id has
// its own row. Batches of a partition without one share a row.
type Row struct {
	Partition    topic.Partition
	Position     uint32 // bytes from the start of the object
	Length       uint32 // bytes
	Records      uint32
	MaxTimestamp int64 // Unix milliseconds
	Producer     Producer
	// Transaction says in which transaction the batch may be placed. Only a batch with a producer id can have one.
	Transaction uint64
}

// Special values of a row's Transaction.
const (
	// NoTransaction: the batch is not transactional.
	NoTransaction uint64 = 0
	// EpochTransaction: each transaction of the producer has its own epoch, which the batch names (KIP-890). The batch adds its
	// partition to the transaction.
	EpochTransaction uint64 = 1
	// FirstTransaction is the lowest number of a transaction. Older clients use an epoch for many transactions, so their batches
	// have the number of the one that was open when the agent received them.
	FirstTransaction uint64 = 2
)

// Manifest describes a stored segment to the control plane. Rows are sorted by position. The rows of a partition are
// consecutive, and in the order in which they must be placed.
type Manifest struct {
	Size uint32 // bytes of the whole object
	Rows []Row
}

// Verdict is the result for one row.
type Verdict uint8

const (
	// Placed means that the row begins at Offset.
	Placed Verdict = iota + 1
	// Duplicate means that the batch was placed earlier, at Offset. If the control plane has forgotten that offset, Code
	// is 46 and Offset is topic.NoOffset.
	Duplicate
	// Refused means that the row has no offsets and never gets any (I11). Code is Kafka's error code.
	Refused
)

// Answer is the control plane's answer for one row. Answers have the order of the rows.
type Answer struct {
	Verdict  Verdict
	Code     int16 // Kafka error code; 0 unless Refused, or 46 for a forgotten Duplicate
	Offset   topic.Offset
	LogStart topic.Offset // the partition's log start offset at that time, or topic.NoOffset
}

// Commit asks for the offsets of one stored segment. With an empty manifest, it only abandons sequences or
// acknowledges answers. An agent may repeat a Commit until it gets an answer, and may change only Acked. The answer is
// the same each time (I2).
type Commit struct {
	Session  uint64
	Share    string
	Sequence uint64
	// After is the last sequence before this one that was committed or abandoned.
	After uint64
	// Abandoned lists every sequence between After and Sequence, in order and excluding both.
	Abandoned []uint64
	Nonce     Nonce
	Losers    []Nonce // other hedges of this sequence, whose objects may exist
	// Acked is the highest sequence up to which the agent has all answers.
	Acked    uint64
	Manifest Manifest
	// Schemas are those that the rows of Manifest name.
	Schemas []*schemapb.Noted
	// Spans say where the rows of mirrors belong.
	Spans []*mirrorpb.Span
	// Secret is that of the stored object.
	Secret Secret
}

// Empty reports whether the commit has no rows.
func (c *Commit) Empty() bool { return len(c.Manifest.Rows) == 0 }

// Outcome is the result of a whole Commit.
type Outcome uint8

const (
	// Answered means that Answers has one answer for each row, so none for an empty commit.
	Answered Outcome = iota + 1
	// Gone means that the commit's result is unknown. The control plane has dropped the answers to this sequence, or has
	// forgotten the whole session.
	Gone
	// SessionEnded means that the session ended before the sequence was committed. It will never be committed.
	SessionEnded
	// OutOfOrder means that After is not the last sequence, or that Abandoned is incomplete. Nothing changed. The agent
	// must repeat all unanswered commits in order.
	OutOfOrder
	// Unauthorized means that the session may not write to the share. Nothing changed, and the sequence can be used
	// again.
	Unauthorized
)

// Reply answers a Commit.
type Reply struct {
	Session  uint64
	Share    string
	Sequence uint64 // the Commit's
	Outcome  Outcome
	Answers  []Answer
	Last     uint64 // the last sequence of this session and share that was committed or abandoned
}

// SessionForgotten reports whether the control plane no longer knows the commit's session. For a session that the control plane knows,
// only sequences up to Last can be gone.
func (r *Reply) SessionForgotten() bool { return r.Outcome == Gone && r.Last < r.Sequence }

// Location says where the bytes of consecutive records are. Without records there are no bytes and no object.
type Location struct {
	Partition    topic.Partition
	Base         topic.Offset // first offset of the range
	Records      uint32
	Empty        uint32 // offsets of the range that have no record, after compaction or in a mirror
	Epoch        uint32 // leader epoch of the records; 0: the object's incarnation
	Object       Object
	Size         uint32 // bytes of the whole object
	Position     uint32
	Length       uint32
	MaxTimestamp int64
	// Stamped means that the stored batches have their offsets and leader epochs already, as in compacted segments.
	// Those of level-0 segments get them when a consumer fetches them.
	Stamped bool
	// CRC is the CRC-32C of the bytes, if Summed says that it is known. Pieces of compacted extents with gaps in their
	// offsets have one. In others, the offsets must be consecutive, which is an equally exact check.
	CRC    uint32
	Summed bool
	// Marker: the location is the end of a transaction, which has no bytes. MaxTimestamp is when it ended.
	Marker Marker
	// Encryption says whether the bytes are encrypted, and has their key.
	Encryption Encryption
}

// Marker is the end of a transaction in a partition. Readers get it as a control batch.
type Marker struct {
	Kind     MarkerKind
	Epoch    int16
	Producer int64
}

// MarkerKind is how a transaction ended.
type MarkerKind uint8

const (
	NoMarker MarkerKind = iota
	Aborted
	Committed
)

// AbortedTransaction is a transaction whose records in a partition are not shown to consumers with read_committed.
type AbortedTransaction struct {
	Producer int64
	First    topic.Offset // of its first record
	Last     topic.Offset // of its marker
}

// Batch returns the control batch of a location that is a marker.
func (l *Location) Batch() record.Batch {
	return record.AppendMarker(nil, record.Marker{
		Committed: l.Marker.Kind == Committed, Producer: l.Marker.Producer, Epoch: l.Marker.Epoch, Time: l.MaxTimestamp,
		First: l.Base, Last: l.Base, LeaderEpoch: l.LeaderEpoch(),
	})
}

// Offsets is the number of offsets that the location covers.
func (l *Location) Offsets() int64 { return int64(l.Records) + int64(l.Empty) }

// IsGap reports whether the location has neither records nor the end of a transaction.
func (l *Location) IsGap() bool { return l.Length == 0 && l.Marker.Kind == NoMarker }

// LeaderEpoch is the leader epoch of the records.
func (l *Location) LeaderEpoch() int32 {
	if l.Epoch == 0 {
		return int32(l.Object.ID.Incarnation)
	}
	return int32(l.Epoch)
}

// End is the offset after the range.
func (l *Location) End() topic.Offset { return l.Base + topic.Offset(l.Offsets()) }
