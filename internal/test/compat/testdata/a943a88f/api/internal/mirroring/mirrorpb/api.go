package mirrorpb

import protoreflect "google.golang.org/protobuf/reflect/protoreflect"

type Answer struct {
	Number      uint64
	Fault       string
	ClusterId   string
	HasRegistry bool
	Topics      []*SourceTopic
	Members     int32
	OtherTopics int32
	_           func() // unexported fields, which can't be compared
}

func (*Answer) Reset()                             { panic(0) }
func (*Answer) String() string                     { panic(0) }
func (*Answer) ProtoMessage()                      { panic(0) }
func (*Answer) ProtoReflect() protoreflect.Message { panic(0) }
func (*Answer) Descriptor() ([]byte, []int)        { panic(0) }
func (*Answer) GetNumber() uint64                  { panic(0) }
func (*Answer) GetFault() string                   { panic(0) }
func (*Answer) GetClusterId() string               { panic(0) }
func (*Answer) GetHasRegistry() bool               { panic(0) }
func (*Answer) GetTopics() []*SourceTopic          { panic(0) }
func (*Answer) GetMembers() int32                  { panic(0) }
func (*Answer) GetOtherTopics() int32              { panic(0) }

type Assignment struct {
	Mirror     *Mirror
	Topic      string
	Share      string
	Partitions int32
	Config     map[string]string
	Registry   string
	ShareId    uint64
	_          func() // unexported fields, which can't be compared
}

func (*Assignment) Reset()                             { panic(0) }
func (*Assignment) String() string                     { panic(0) }
func (*Assignment) ProtoMessage()                      { panic(0) }
func (*Assignment) ProtoReflect() protoreflect.Message { panic(0) }
func (*Assignment) Descriptor() ([]byte, []int)        { panic(0) }
func (*Assignment) GetMirror() *Mirror                 { panic(0) }
func (*Assignment) GetTopic() string                   { panic(0) }
func (*Assignment) GetShare() string                   { panic(0) }
func (*Assignment) GetPartitions() int32               { panic(0) }
func (*Assignment) GetConfig() map[string]string       { panic(0) }
func (*Assignment) GetRegistry() string                { panic(0) }
func (*Assignment) GetShareId() uint64                 { panic(0) }

type Counts struct {
	Version uint32
	Passed  int64
	Failed  int64
	Lacking int64
	Deletes int64
	Seen    []int64
	Since   []int64
	_       func() // unexported fields, which can't be compared
}

func (*Counts) Reset()                             { panic(0) }
func (*Counts) String() string                     { panic(0) }
func (*Counts) ProtoMessage()                      { panic(0) }
func (*Counts) ProtoReflect() protoreflect.Message { panic(0) }
func (*Counts) Descriptor() ([]byte, []int)        { panic(0) }
func (*Counts) GetVersion() uint32                 { panic(0) }
func (*Counts) GetPassed() int64                   { panic(0) }
func (*Counts) GetFailed() int64                   { panic(0) }
func (*Counts) GetLacking() int64                  { panic(0) }
func (*Counts) GetDeletes() int64                  { panic(0) }
func (*Counts) GetSeen() []int64                   { panic(0) }
func (*Counts) GetSince() []int64                  { panic(0) }

type Filter struct {
	Format            string
	Where             []string
	Keep              []string
	Hash              []string
	SecretFingerprint string
	Envelope          string
	_                 func() // unexported fields, which can't be compared
}

func (*Filter) Reset()                             { panic(0) }
func (*Filter) String() string                     { panic(0) }
func (*Filter) ProtoMessage()                      { panic(0) }
func (*Filter) ProtoReflect() protoreflect.Message { panic(0) }
func (*Filter) Descriptor() ([]byte, []int)        { panic(0) }
func (*Filter) GetFormat() string                  { panic(0) }
func (*Filter) GetWhere() []string                 { panic(0) }
func (*Filter) GetKeep() []string                  { panic(0) }
func (*Filter) GetHash() []string                  { panic(0) }
func (*Filter) GetSecretFingerprint() string       { panic(0) }
func (*Filter) GetEnvelope() string                { panic(0) }

type Mirror struct {
	TopicId        []byte
	Source         *Source
	Settings       *Settings
	Version        uint32
	State          State
	Reason         string
	Created        int64
	Ended          int64
	CleanupChanged int64
	_              func() // unexported fields, which can't be compared
}

func (*Mirror) Reset()                             { panic(0) }
func (*Mirror) String() string                     { panic(0) }
func (*Mirror) ProtoMessage()                      { panic(0) }
func (*Mirror) ProtoReflect() protoreflect.Message { panic(0) }
func (*Mirror) Descriptor() ([]byte, []int)        { panic(0) }
func (*Mirror) GetTopicId() []byte                 { panic(0) }
func (*Mirror) GetSource() *Source                 { panic(0) }
func (*Mirror) GetSettings() *Settings             { panic(0) }
func (*Mirror) GetVersion() uint32                 { panic(0) }
func (*Mirror) GetState() State                    { panic(0) }
func (*Mirror) GetReason() string                  { panic(0) }
func (*Mirror) GetCreated() int64                  { panic(0) }
func (*Mirror) GetEnded() int64                    { panic(0) }
func (*Mirror) GetCleanupChanged() int64           { panic(0) }

type Misfits struct {
	Count      int64
	LastOffset int64
	LastReason string
	LastAt     int64
	_          func() // unexported fields, which can't be compared
}

func (*Misfits) Reset()                             { panic(0) }
func (*Misfits) String() string                     { panic(0) }
func (*Misfits) ProtoMessage()                      { panic(0) }
func (*Misfits) ProtoReflect() protoreflect.Message { panic(0) }
func (*Misfits) Descriptor() ([]byte, []int)        { panic(0) }
func (*Misfits) GetCount() int64                    { panic(0) }
func (*Misfits) GetLastOffset() int64               { panic(0) }
func (*Misfits) GetLastReason() string              { panic(0) }
func (*Misfits) GetLastAt() int64                   { panic(0) }

type PartitionProgress struct {
	Index         int32
	WantsPosition bool
	Gap           *Span
	SourceStart   int64
	SourceEnd     *int64
	LagMs         int64
	CompleteMsAgo *int64
	SeenAt        int64
	SourceStable  *int64
	_             func() // unexported fields, which can't be compared
}

func (*PartitionProgress) Reset()                             { panic(0) }
func (*PartitionProgress) String() string                     { panic(0) }
func (*PartitionProgress) ProtoMessage()                      { panic(0) }
func (*PartitionProgress) ProtoReflect() protoreflect.Message { panic(0) }
func (*PartitionProgress) Descriptor() ([]byte, []int)        { panic(0) }
func (*PartitionProgress) GetIndex() int32                    { panic(0) }
func (*PartitionProgress) GetWantsPosition() bool             { panic(0) }
func (*PartitionProgress) GetGap() *Span                      { panic(0) }
func (*PartitionProgress) GetSourceStart() int64              { panic(0) }
func (*PartitionProgress) GetSourceEnd() int64                { panic(0) }
func (*PartitionProgress) GetLagMs() int64                    { panic(0) }
func (*PartitionProgress) GetCompleteMsAgo() int64            { panic(0) }
func (*PartitionProgress) GetSeenAt() int64                   { panic(0) }
func (*PartitionProgress) GetSourceStable() int64             { panic(0) }

type PartitionStatus struct {
	Position     *Position
	Start        int64
	End          int64
	SourceEnd    *int64
	LagMs        int64
	SourceStable *int64
	_            func() // unexported fields, which can't be compared
}

func (*PartitionStatus) Reset()                             { panic(0) }
func (*PartitionStatus) String() string                     { panic(0) }
func (*PartitionStatus) ProtoMessage()                      { panic(0) }
func (*PartitionStatus) ProtoReflect() protoreflect.Message { panic(0) }
func (*PartitionStatus) Descriptor() ([]byte, []int)        { panic(0) }
func (*PartitionStatus) GetPosition() *Position             { panic(0) }
func (*PartitionStatus) GetStart() int64                    { panic(0) }
func (*PartitionStatus) GetEnd() int64                      { panic(0) }
func (*PartitionStatus) GetSourceEnd() int64                { panic(0) }
func (*PartitionStatus) GetLagMs() int64                    { panic(0) }
func (*PartitionStatus) GetSourceStable() int64             { panic(0) }

type Position struct {
	Index       int32
	Next        int64
	Epoch       int32
	SourceStart int64
	Missed      int64
	MissedAt    int64
	CompleteAt  int64
	Misfits     *Misfits
	Late        int64
	Checksum    uint32
	Whole       bool
	Trimmed     int64
	Counts      *Counts
	_           func() // unexported fields, which can't be compared
}

func (*Position) Reset()                             { panic(0) }
func (*Position) String() string                     { panic(0) }
func (*Position) ProtoMessage()                      { panic(0) }
func (*Position) ProtoReflect() protoreflect.Message { panic(0) }
func (*Position) Descriptor() ([]byte, []int)        { panic(0) }
func (*Position) GetIndex() int32                    { panic(0) }
func (*Position) GetNext() int64                     { panic(0) }
func (*Position) GetEpoch() int32                    { panic(0) }
func (*Position) GetSourceStart() int64              { panic(0) }
func (*Position) GetMissed() int64                   { panic(0) }
func (*Position) GetMissedAt() int64                 { panic(0) }
func (*Position) GetCompleteAt() int64               { panic(0) }
func (*Position) GetMisfits() *Misfits               { panic(0) }
func (*Position) GetLate() int64                     { panic(0) }
func (*Position) GetChecksum() uint32                { panic(0) }
func (*Position) GetWhole() bool                     { panic(0) }
func (*Position) GetTrimmed() int64                  { panic(0) }
func (*Position) GetCounts() *Counts                 { panic(0) }

type Positions struct {
	TopicId    []byte
	Partitions []*Position
	Version    uint32
	_          func() // unexported fields, which can't be compared
}

func (*Positions) Reset()                             { panic(0) }
func (*Positions) String() string                     { panic(0) }
func (*Positions) ProtoMessage()                      { panic(0) }
func (*Positions) ProtoReflect() protoreflect.Message { panic(0) }
func (*Positions) Descriptor() ([]byte, []int)        { panic(0) }
func (*Positions) GetTopicId() []byte                 { panic(0) }
func (*Positions) GetPartitions() []*Position         { panic(0) }
func (*Positions) GetVersion() uint32                 { panic(0) }

type Progress struct {
	TopicId          []byte
	Partitions       []*PartitionProgress
	Fault            string
	Stop             string
	SourcePartitions int32
	SourceConfig     map[string]string
	Recreated        int64
	_                func() // unexported fields, which can't be compared
}

func (*Progress) Reset()                              { panic(0) }
func (*Progress) String() string                      { panic(0) }
func (*Progress) ProtoMessage()                       { panic(0) }
func (*Progress) ProtoReflect() protoreflect.Message  { panic(0) }
func (*Progress) Descriptor() ([]byte, []int)         { panic(0) }
func (*Progress) GetTopicId() []byte                  { panic(0) }
func (*Progress) GetPartitions() []*PartitionProgress { panic(0) }
func (*Progress) GetFault() string                    { panic(0) }
func (*Progress) GetStop() string                     { panic(0) }
func (*Progress) GetSourcePartitions() int32          { panic(0) }
func (*Progress) GetSourceConfig() map[string]string  { panic(0) }
func (*Progress) GetRecreated() int64                 { panic(0) }

type Question struct {
	Number        uint64
	Kafka         string
	Topics        []string
	ConsumerGroup string
	_             func() // unexported fields, which can't be compared
}

func (*Question) Reset()                             { panic(0) }
func (*Question) String() string                     { panic(0) }
func (*Question) ProtoMessage()                      { panic(0) }
func (*Question) ProtoReflect() protoreflect.Message { panic(0) }
func (*Question) Descriptor() ([]byte, []int)        { panic(0) }
func (*Question) GetNumber() uint64                  { panic(0) }
func (*Question) GetKafka() string                   { panic(0) }
func (*Question) GetTopics() []string                { panic(0) }
func (*Question) GetConsumerGroup() string           { panic(0) }

type Report struct {
	Sources           []string
	Digest            []byte
	Mirrors           []*Progress
	Answers           []*Answer
	SecretFingerprint string
	_                 func() // unexported fields, which can't be compared
}

func (*Report) Reset()                             { panic(0) }
func (*Report) String() string                     { panic(0) }
func (*Report) ProtoMessage()                      { panic(0) }
func (*Report) ProtoReflect() protoreflect.Message { panic(0) }
func (*Report) Descriptor() ([]byte, []int)        { panic(0) }
func (*Report) GetSources() []string               { panic(0) }
func (*Report) GetDigest() []byte                  { panic(0) }
func (*Report) GetMirrors() []*Progress            { panic(0) }
func (*Report) GetAnswers() []*Answer              { panic(0) }
func (*Report) GetSecretFingerprint() string       { panic(0) }

type Settings struct {
	Group       string
	FreshnessMs int64
	RetentionMs int64
	Filter      *Filter
	_           func() // unexported fields, which can't be compared
}

func (*Settings) Reset()                             { panic(0) }
func (*Settings) String() string                     { panic(0) }
func (*Settings) ProtoMessage()                      { panic(0) }
func (*Settings) ProtoReflect() protoreflect.Message { panic(0) }
func (*Settings) Descriptor() ([]byte, []int)        { panic(0) }
func (*Settings) GetGroup() string                   { panic(0) }
func (*Settings) GetFreshnessMs() int64              { panic(0) }
func (*Settings) GetRetentionMs() int64              { panic(0) }
func (*Settings) GetFilter() *Filter                 { panic(0) }

type Source struct {
	Kafka     string
	Topic     string
	TopicId   []byte
	ClusterId string
	Share     string
	_         func() // unexported fields, which can't be compared
}

func (*Source) Reset()                             { panic(0) }
func (*Source) String() string                     { panic(0) }
func (*Source) ProtoMessage()                      { panic(0) }
func (*Source) ProtoReflect() protoreflect.Message { panic(0) }
func (*Source) Descriptor() ([]byte, []int)        { panic(0) }
func (*Source) GetKafka() string                   { panic(0) }
func (*Source) GetTopic() string                   { panic(0) }
func (*Source) GetTopicId() []byte                 { panic(0) }
func (*Source) GetClusterId() string               { panic(0) }
func (*Source) GetShare() string                   { panic(0) }

type SourcePartition struct {
	Start    int64
	Stable   int64
	End      int64
	Position *int64
	Metadata string
	_        func() // unexported fields, which can't be compared
}

func (*SourcePartition) Reset()                             { panic(0) }
func (*SourcePartition) String() string                     { panic(0) }
func (*SourcePartition) ProtoMessage()                      { panic(0) }
func (*SourcePartition) ProtoReflect() protoreflect.Message { panic(0) }
func (*SourcePartition) Descriptor() ([]byte, []int)        { panic(0) }
func (*SourcePartition) GetStart() int64                    { panic(0) }
func (*SourcePartition) GetStable() int64                   { panic(0) }
func (*SourcePartition) GetEnd() int64                      { panic(0) }
func (*SourcePartition) GetPosition() int64                 { panic(0) }
func (*SourcePartition) GetMetadata() string                { panic(0) }

type SourceTopic struct {
	Name       string
	Fault      string
	Id         []byte
	Config     map[string]string
	Partitions []*SourcePartition
	Uncopied   []string
	_          func() // unexported fields, which can't be compared
}

func (*SourceTopic) Reset()                             { panic(0) }
func (*SourceTopic) String() string                     { panic(0) }
func (*SourceTopic) ProtoMessage()                      { panic(0) }
func (*SourceTopic) ProtoReflect() protoreflect.Message { panic(0) }
func (*SourceTopic) Descriptor() ([]byte, []int)        { panic(0) }
func (*SourceTopic) GetName() string                    { panic(0) }
func (*SourceTopic) GetFault() string                   { panic(0) }
func (*SourceTopic) GetId() []byte                      { panic(0) }
func (*SourceTopic) GetConfig() map[string]string       { panic(0) }
func (*SourceTopic) GetPartitions() []*SourcePartition  { panic(0) }
func (*SourceTopic) GetUncopied() []string              { panic(0) }

type Span struct {
	Row          uint32
	From         int64
	Base         int64
	Offsets      uint32
	Next         int64
	FromEpoch    int32
	Epoch        int32
	Version      uint32
	Incarnation  uint32
	Misfits      *Misfits
	FromChecksum uint32
	Checksum     uint32
	Compacted    bool
	Counts       *Counts
	_            func() // unexported fields, which can't be compared
}

func (*Span) Reset()                             { panic(0) }
func (*Span) String() string                     { panic(0) }
func (*Span) ProtoMessage()                      { panic(0) }
func (*Span) ProtoReflect() protoreflect.Message { panic(0) }
func (*Span) Descriptor() ([]byte, []int)        { panic(0) }
func (*Span) GetRow() uint32                     { panic(0) }
func (*Span) GetFrom() int64                     { panic(0) }
func (*Span) GetBase() int64                     { panic(0) }
func (*Span) GetOffsets() uint32                 { panic(0) }
func (*Span) GetNext() int64                     { panic(0) }
func (*Span) GetFromEpoch() int32                { panic(0) }
func (*Span) GetEpoch() int32                    { panic(0) }
func (*Span) GetVersion() uint32                 { panic(0) }
func (*Span) GetIncarnation() uint32             { panic(0) }
func (*Span) GetMisfits() *Misfits               { panic(0) }
func (*Span) GetFromChecksum() uint32            { panic(0) }
func (*Span) GetChecksum() uint32                { panic(0) }
func (*Span) GetCompacted() bool                 { panic(0) }
func (*Span) GetCounts() *Counts                 { panic(0) }

type State int32

func (State) Enum() *State                            { panic(0) }
func (State) String() string                          { panic(0) }
func (State) Descriptor() protoreflect.EnumDescriptor { panic(0) }
func (State) Type() protoreflect.EnumType             { panic(0) }
func (State) Number() protoreflect.EnumNumber         { panic(0) }
func (State) EnumDescriptor() ([]byte, []int)         { panic(0) }

type Status struct {
	Mirror           *Mirror
	Topic            string
	Share            string
	Limited          bool
	Fault            string
	LagMs            *int64
	OffsetsBehind    int64
	OffsetsCopied    int64
	TimeLeftMs       int64
	Missed           int64
	Misfits          int64
	Late             int64
	Bytes            int64
	PartitionCount   int32
	Partitions       []*PartitionStatus
	Readers          []string
	BucketReaders    []string
	SeenMsAgo        *int64
	Delay            string
	Recreated        int64
	Counts           *Counts
	FilterProblems   []string
	FilterWarnings   []string
	WithholdsDeletes bool
	SchemaProblem    string
	_                func() // unexported fields, which can't be compared
}

func (*Status) Reset()                             { panic(0) }
func (*Status) String() string                     { panic(0) }
func (*Status) ProtoMessage()                      { panic(0) }
func (*Status) ProtoReflect() protoreflect.Message { panic(0) }
func (*Status) Descriptor() ([]byte, []int)        { panic(0) }
func (*Status) GetMirror() *Mirror                 { panic(0) }
func (*Status) GetTopic() string                   { panic(0) }
func (*Status) GetShare() string                   { panic(0) }
func (*Status) GetLimited() bool                   { panic(0) }
func (*Status) GetFault() string                   { panic(0) }
func (*Status) GetLagMs() int64                    { panic(0) }
func (*Status) GetOffsetsBehind() int64            { panic(0) }
func (*Status) GetOffsetsCopied() int64            { panic(0) }
func (*Status) GetTimeLeftMs() int64               { panic(0) }
func (*Status) GetMissed() int64                   { panic(0) }
func (*Status) GetMisfits() int64                  { panic(0) }
func (*Status) GetLate() int64                     { panic(0) }
func (*Status) GetBytes() int64                    { panic(0) }
func (*Status) GetPartitionCount() int32           { panic(0) }
func (*Status) GetPartitions() []*PartitionStatus  { panic(0) }
func (*Status) GetReaders() []string               { panic(0) }
func (*Status) GetBucketReaders() []string         { panic(0) }
func (*Status) GetSeenMsAgo() int64                { panic(0) }
func (*Status) GetDelay() string                   { panic(0) }
func (*Status) GetRecreated() int64                { panic(0) }
func (*Status) GetCounts() *Counts                 { panic(0) }
func (*Status) GetFilterProblems() []string        { panic(0) }
func (*Status) GetFilterWarnings() []string        { panic(0) }
func (*Status) GetWithholdsDeletes() bool          { panic(0) }
func (*Status) GetSchemaProblem() string           { panic(0) }

type Work struct {
	Incarnation uint32
	Time        int64
	Digest      []byte
	Assignments []*Assignment
	Positions   []*Positions
	Questions   []*Question
	_           func() // unexported fields, which can't be compared
}

func (*Work) Reset()                             { panic(0) }
func (*Work) String() string                     { panic(0) }
func (*Work) ProtoMessage()                      { panic(0) }
func (*Work) ProtoReflect() protoreflect.Message { panic(0) }
func (*Work) Descriptor() ([]byte, []int)        { panic(0) }
func (*Work) GetIncarnation() uint32             { panic(0) }
func (*Work) GetTime() int64                     { panic(0) }
func (*Work) GetDigest() []byte                  { panic(0) }
func (*Work) GetAssignments() []*Assignment      { panic(0) }
func (*Work) GetPositions() []*Positions         { panic(0) }
func (*Work) GetQuestions() []*Question          { panic(0) }
