package topic

type CleanupPolicy int8

func (CleanupPolicy) Expires() bool { panic(0) }
func (CleanupPolicy) Keyed() bool   { panic(0) }

type Config struct {
	MaxMessageBytes        int32
	TimestampType          TimestampType
	TimestampBeforeMax     int64
	TimestampAfterMax      int64
	CompressionType        string
	Cleanup                CleanupPolicy
	RetentionMs            int64
	RetentionBytes         int64
	MinCleanableDirtyRatio float64
	MinCompactionLagMs     int64
	MaxCompactionLagMs     int64
	DeleteRetentionMs      int64
}

type Found struct {
	Topic Topic
	Code  int16
}

type ID [16]byte

func (ID) String() string { panic(0) }
func (ID) IsZero() bool   { panic(0) }

type Offset int64

type Partition struct {
	Topic ID
	Index int32
}

func (Partition) String() string          { panic(0) }
func (Partition) Compare(q Partition) int { panic(0) }

type Query struct {
	All    bool
	Names  []string
	IDs    []ID
	Create bool
}

type TimestampType int8

func (TimestampType) String() string { panic(0) }

type Topic struct {
	Name              string
	ID                ID
	Partitions        int32
	ReplicationFactor int32
	Share             string
	Internal          bool
	Unwritable        string
	Mirror            bool
	Config            Config
	Overrides         map[string]string
	Contract          bool
	Registry          string
}
