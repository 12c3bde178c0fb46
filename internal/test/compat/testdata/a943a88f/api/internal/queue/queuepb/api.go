package queuepb

import protoreflect "google.golang.org/protobuf/reflect/protoreflect"

type Acknowledgement struct {
	First int64
	Last  int64
	Type  int32
	_     func() // unexported fields, which can't be compared
}

func (*Acknowledgement) Reset()                             { panic(0) }
func (*Acknowledgement) String() string                     { panic(0) }
func (*Acknowledgement) ProtoMessage()                      { panic(0) }
func (*Acknowledgement) ProtoReflect() protoreflect.Message { panic(0) }
func (*Acknowledgement) Descriptor() ([]byte, []int)        { panic(0) }
func (*Acknowledgement) GetFirst() int64                    { panic(0) }
func (*Acknowledgement) GetLast() int64                     { panic(0) }
func (*Acknowledgement) GetType() int32                     { panic(0) }

type Acquired struct {
	First      int64
	Last       int64
	Deliveries int32
	_          func() // unexported fields, which can't be compared
}

func (*Acquired) Reset()                             { panic(0) }
func (*Acquired) String() string                     { panic(0) }
func (*Acquired) ProtoMessage()                      { panic(0) }
func (*Acquired) ProtoReflect() protoreflect.Message { panic(0) }
func (*Acquired) Descriptor() ([]byte, []int)        { panic(0) }
func (*Acquired) GetFirst() int64                    { panic(0) }
func (*Acquired) GetLast() int64                     { panic(0) }
func (*Acquired) GetDeliveries() int32               { panic(0) }

type Answer struct {
	Code          int32
	Reason        string
	LockMs        int32
	ReadCommitted bool
	Partitions    []*PartitionAnswer
	_             func() // unexported fields, which can't be compared
}

func (*Answer) Reset()                             { panic(0) }
func (*Answer) String() string                     { panic(0) }
func (*Answer) ProtoMessage()                      { panic(0) }
func (*Answer) ProtoReflect() protoreflect.Message { panic(0) }
func (*Answer) Descriptor() ([]byte, []int)        { panic(0) }
func (*Answer) GetCode() int32                     { panic(0) }
func (*Answer) GetReason() string                  { panic(0) }
func (*Answer) GetLockMs() int32                   { panic(0) }
func (*Answer) GetReadCommitted() bool             { panic(0) }
func (*Answer) GetPartitions() []*PartitionAnswer  { panic(0) }

type Call struct {
	Group      string
	Member     string
	Session    uint64
	Number     uint64
	MaxRecords int32
	MaxBytes   int64
	Exact      bool
	Close      bool
	Partitions []*Partition
	Abandoned  bool
	_          func() // unexported fields, which can't be compared
}

func (*Call) Reset()                             { panic(0) }
func (*Call) String() string                     { panic(0) }
func (*Call) ProtoMessage()                      { panic(0) }
func (*Call) ProtoReflect() protoreflect.Message { panic(0) }
func (*Call) Descriptor() ([]byte, []int)        { panic(0) }
func (*Call) GetGroup() string                   { panic(0) }
func (*Call) GetMember() string                  { panic(0) }
func (*Call) GetSession() uint64                 { panic(0) }
func (*Call) GetNumber() uint64                  { panic(0) }
func (*Call) GetMaxRecords() int32               { panic(0) }
func (*Call) GetMaxBytes() int64                 { panic(0) }
func (*Call) GetExact() bool                     { panic(0) }
func (*Call) GetClose() bool                     { panic(0) }
func (*Call) GetPartitions() []*Partition        { panic(0) }
func (*Call) GetAbandoned() bool                 { panic(0) }

type Partition struct {
	TopicId          []byte
	Index            int32
	Acquire          bool
	Acknowledgements []*Acknowledgement
	Empty            []*Range
	Undelivered      []*Undelivered
	RestOfBatch      *Range
	Start            *int64
	_                func() // unexported fields, which can't be compared
}

func (*Partition) Reset()                                  { panic(0) }
func (*Partition) String() string                          { panic(0) }
func (*Partition) ProtoMessage()                           { panic(0) }
func (*Partition) ProtoReflect() protoreflect.Message      { panic(0) }
func (*Partition) Descriptor() ([]byte, []int)             { panic(0) }
func (*Partition) GetTopicId() []byte                      { panic(0) }
func (*Partition) GetIndex() int32                         { panic(0) }
func (*Partition) GetAcquire() bool                        { panic(0) }
func (*Partition) GetAcknowledgements() []*Acknowledgement { panic(0) }
func (*Partition) GetEmpty() []*Range                      { panic(0) }
func (*Partition) GetUndelivered() []*Undelivered          { panic(0) }
func (*Partition) GetRestOfBatch() *Range                  { panic(0) }
func (*Partition) GetStart() int64                         { panic(0) }

type PartitionAnswer struct {
	Code              int32
	Reason            string
	AcknowledgeCode   int32
	AcknowledgeReason string
	Acquired          []*Acquired
	Bytes             int64
	Next              int64
	Full              bool
	StartTime         *int64
	Drained           bool
	_                 func() // unexported fields, which can't be compared
}

func (*PartitionAnswer) Reset()                             { panic(0) }
func (*PartitionAnswer) String() string                     { panic(0) }
func (*PartitionAnswer) ProtoMessage()                      { panic(0) }
func (*PartitionAnswer) ProtoReflect() protoreflect.Message { panic(0) }
func (*PartitionAnswer) Descriptor() ([]byte, []int)        { panic(0) }
func (*PartitionAnswer) GetCode() int32                     { panic(0) }
func (*PartitionAnswer) GetReason() string                  { panic(0) }
func (*PartitionAnswer) GetAcknowledgeCode() int32          { panic(0) }
func (*PartitionAnswer) GetAcknowledgeReason() string       { panic(0) }
func (*PartitionAnswer) GetAcquired() []*Acquired           { panic(0) }
func (*PartitionAnswer) GetBytes() int64                    { panic(0) }
func (*PartitionAnswer) GetNext() int64                     { panic(0) }
func (*PartitionAnswer) GetFull() bool                      { panic(0) }
func (*PartitionAnswer) GetStartTime() int64                { panic(0) }
func (*PartitionAnswer) GetDrained() bool                   { panic(0) }

type Range struct {
	First int64
	Last  int64
	_     func() // unexported fields, which can't be compared
}

func (*Range) Reset()                             { panic(0) }
func (*Range) String() string                     { panic(0) }
func (*Range) ProtoMessage()                      { panic(0) }
func (*Range) ProtoReflect() protoreflect.Message { panic(0) }
func (*Range) Descriptor() ([]byte, []int)        { panic(0) }
func (*Range) GetFirst() int64                    { panic(0) }
func (*Range) GetLast() int64                     { panic(0) }

type Undelivered struct {
	First int64
	Last  int64
	Since uint64
	_     func() // unexported fields, which can't be compared
}

func (*Undelivered) Reset()                             { panic(0) }
func (*Undelivered) String() string                     { panic(0) }
func (*Undelivered) ProtoMessage()                      { panic(0) }
func (*Undelivered) ProtoReflect() protoreflect.Message { panic(0) }
func (*Undelivered) Descriptor() ([]byte, []int)        { panic(0) }
func (*Undelivered) GetFirst() int64                    { panic(0) }
func (*Undelivered) GetLast() int64                     { panic(0) }
func (*Undelivered) GetSince() uint64                   { panic(0) }
