package segment

import topic "github.com/isthmusdata/isthmus/internal/topic"

type Answer struct {
	Verdict  Verdict
	Code     int16
	Offset   topic.Offset
	LogStart topic.Offset
}

func (Answer) Validate() error { panic(0) }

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
}

func (*Commit) Empty() bool { panic(0) }

type Event struct {
	Partition     topic.Partition
	Removed       bool
	Reset         bool
	LogStart      topic.Offset
	HighWatermark topic.Offset
	Locations     []Location
}

type ID struct {
	Incarnation uint32
	Session     uint64
	Sequence    uint64
}

func (ID) String() string { panic(0) }

type Location struct {
	Partition    topic.Partition
	Base         topic.Offset
	Records      uint32
	Object       Object
	Size         uint32
	Position     uint32
	Length       uint32
	MaxTimestamp int64
	Stamped      bool
}

func (*Location) End() topic.Offset { panic(0) }

type Manifest struct {
	Size uint32
	Rows []Row
}

func (*Manifest) Validate() error { panic(0) }

type Nonce [12]byte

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
}

type OffsetQuery struct {
	Partition     topic.Partition
	Timestamp     int64
	ReadCommitted bool
}

type Outcome uint8

type PartitionPlan struct {
	Code          int16
	LogStart      topic.Offset
	HighWatermark topic.Offset
	LastStable    topic.Offset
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

type Row struct {
	Partition    topic.Partition
	Position     uint32
	Length       uint32
	Records      uint32
	MaxTimestamp int64
	Producer     Producer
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

type Verdict uint8
