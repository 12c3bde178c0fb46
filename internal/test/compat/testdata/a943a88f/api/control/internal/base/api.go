package base

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import time "time"

type Decoder struct {
	Err     error
	Version uint64
	_       func() // unexported fields, which can't be compared
}

func (*Decoder) Fail(format string, args ...any)        { panic(0) }
func (*Decoder) ReadByte() (byte, error)                { panic(0) }
func (*Decoder) Uint() uint64                           { panic(0) }
func (*Decoder) Int() int64                             { panic(0) }
func (*Decoder) Bool() bool                             { panic(0) }
func (*Decoder) UpTo(bound uint64, what string) uint64  { panic(0) }
func (*Decoder) Uint32(what string) uint32              { panic(0) }
func (*Decoder) Int32(what string) int32                { panic(0) }
func (*Decoder) Int16(what string) int16                { panic(0) }
func (*Decoder) Count(what string) int                  { panic(0) }
func (*Decoder) Raw(b []byte)                           { panic(0) }
func (*Decoder) Bytes(what string) []byte               { panic(0) }
func (*Decoder) String(what string) string              { panic(0) }
func (*Decoder) Finish() error                          { panic(0) }
func (*Decoder) Strings(what string) (out []string)     { panic(0) }
func (*Decoder) Texts(what string, into ...*string)     { panic(0) }
func (*Decoder) Ints(bound uint64, what string) []int64 { panic(0) }

type Encoder struct {
	Version uint64
	Err     error
	_       func() // unexported fields, which can't be compared
}

func (*Encoder) Uint(v uint64)         { panic(0) }
func (*Encoder) Int(v int64)           { panic(0) }
func (*Encoder) Bool(v bool)           { panic(0) }
func (*Encoder) Raw(b []byte)          { panic(0) }
func (*Encoder) Bytes(b []byte)        { panic(0) }
func (*Encoder) String(v string)       { panic(0) }
func (*Encoder) Close() (int64, error) { panic(0) }
func (*Encoder) Strings(v []string)    { panic(0) }
func (*Encoder) Ints(v []int64)        { panic(0) }

type Limits struct {
	Meta                    Meta
	MaxTopics               int
	MaxPartitions           int
	MaxTopicPartitions      int
	MaxTopicConfigBytes     int
	MaxIndexEntries         int
	MaxSegments             int
	MaxDeadObjects          int
	MaxExtentBytes          int64
	MaxProducers            int
	ProducerExpiration      time.Duration
	ProducerIdle            time.Duration
	GapPatience             time.Duration
	MaxTransactionalIDs     int
	TransactionalExpiration time.Duration
	MaxTransactionTime      time.Duration
	MaxSessions             int
	MaxNodes                int
	MaxNames                int
	MaxUnanswered           int
	MaxLosers               int
	AnswersKept             time.Duration
	NodesKept               time.Duration
	Lease                   time.Duration
	Heartbeat               time.Duration
	MaxGroups               int
	MaxGroupBytes           int
	MaxOffsets              int
	MaxOffsetMetadata       int
	OffsetsRetention        time.Duration
	MaxGrants               int
	MaxBindings             int
	MaxJoinTokens           int
	MaxAuditEvents          int
	MaxMeterRows            int
	TickWork                int
	DeletionDelay           time.Duration
	UndeleteWindow          time.Duration
	SweepInterval           time.Duration
}

func (*Limits) Validate() error               { panic(0) }
func (*Limits) Proto() *controlpb.StateLimits { panic(0) }

type Meta struct {
	Cluster     string
	ClusterID   string
	Incarnation uint32
}
