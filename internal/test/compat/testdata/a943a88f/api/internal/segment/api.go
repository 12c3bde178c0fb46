package segment

import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import record "github.com/isthmusdata/isthmus/internal/record"
import schemapb "github.com/isthmusdata/isthmus/internal/schema/schemapb"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

type AbortedTransaction struct {
	Producer int64
	First    topic.Offset
	Last     topic.Offset
}

type Affinity [2]byte

type Answer struct {
	Verdict  Verdict
	Code     int16
	Offset   topic.Offset
	LogStart topic.Offset
}

func (Answer) Validate() error { panic(0) }

type Check struct {
	Object
	Size  uint32
	Slot  uint32
	Fault Fault
}

type Commit struct {
	Session   uint64
	Share     string
	Sequence  uint64
	After     uint64
	Abandoned []uint64
	Nonce     Nonce
	Losers    []Nonce
	Acked     uint64
	Manifest  Manifest
	Schemas   []*schemapb.Noted
	Spans     []*mirrorpb.Span
}

func (*Commit) Empty() bool { panic(0) }

type Event struct {
	Partition     topic.Partition
	Removed       bool
	Reset         bool
	LogStart      topic.Offset
	HighWatermark topic.Offset
	Undecided     int64
	Locations     []Location
	Aborted       []AbortedTransaction
	Age           time.Duration
}

func (*Event) LastStable() topic.Offset { panic(0) }

type Fault uint8

func (Fault) String() string { panic(0) }

type ID struct {
	Incarnation uint32
	Session     uint64
	Sequence    uint64
}

func (ID) String() string  { panic(0) }
func (ID) Compacted() bool { panic(0) }

type Inputs uint64

func (*Inputs) Add(l *Location) { panic(0) }

type Location struct {
	Partition    topic.Partition
	Base         topic.Offset
	Records      uint32
	Empty        uint32
	Epoch        uint32
	Object       Object
	Size         uint32
	Position     uint32
	Length       uint32
	MaxTimestamp int64
	Stamped      bool
	CRC          uint32
	Summed       bool
	Marker       Marker
}

func (*Location) Pieces(marks []Mark, size uint32, from topic.Offset, most int64) []Location {
	panic(0)
}
func (*Location) Batch() record.Batch { panic(0) }
func (*Location) Offsets() int64      { panic(0) }
func (*Location) LeaderEpoch() int32  { panic(0) }
func (*Location) End() topic.Offset   { panic(0) }

type Manifest struct {
	Size uint32
	Rows []Row
}

func (*Manifest) WithAffinity(n Nonce) Nonce { panic(0) }
func (*Manifest) Validate() error            { panic(0) }

type Mark struct {
	Base         topic.Offset
	Position     uint32
	Records      uint32
	MaxTimestamp int64
	CRC          uint32
}

type Marker struct {
	Kind     MarkerKind
	Epoch    int16
	Producer int64
}

type MarkerKind uint8

type Nonce [12]byte

func (Nonce) Affinity() Affinity { panic(0) }

type Object struct {
	Share string
	Group string
	ID    ID
	Nonce Nonce
}

type OffsetFound struct {
	Code      int16
	Offset    topic.Offset
	Timestamp int64
	In        *Location
	Until     topic.Offset
}

type OffsetQuery struct {
	Partition     topic.Partition
	Timestamp     int64
	ReadCommitted bool
	From          topic.Offset
}

type Order uint8

type Outcome uint8

type PartitionPlan struct {
	Code          int16
	LogStart      topic.Offset
	HighWatermark topic.Offset
	LastStable    topic.Offset
	Aborted       []AbortedTransaction
	Locations     []Location
}

type PlanQuery struct {
	Partition topic.Partition
	Offset    topic.Offset
	MaxBytes  int64
}

type Producer struct {
	ID    int64
	Epoch int16
	Order Order
	First int32
	Last  int32
}

type Reply struct {
	Session  uint64
	Share    string
	Sequence uint64
	Outcome  Outcome
	Answers  []Answer
	Last     uint64
}

func (*Reply) SessionForgotten() bool { panic(0) }

type Row struct {
	Partition    topic.Partition
	Position     uint32
	Length       uint32
	Records      uint32
	MaxTimestamp int64
	Producer     Producer
	Transaction  uint64
}

type RowRef struct {
	Row     int
	Records uint32
}

type Sealed struct {
	ID        ID
	Body      [][]byte
	Size      int
	CRC       uint32
	Manifest  Manifest
	Placement []RowRef
}

func (*Sealed) Without(leftOut func(batch int) bool) (m Manifest, placement []RowRef, fits bool) {
	panic(0)
}

type Verdict uint8
