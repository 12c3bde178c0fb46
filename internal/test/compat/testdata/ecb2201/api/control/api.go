package control

import compact "github.com/isthmusdata/isthmus/control/compact"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import io "io"
import iter "iter"
import time "time"

const AccessOffsets = "offsets"

type ActiveProducer struct {
	ID    int64
	Epoch int16
	Last  int32
	At    int64
	Open  topic.Offset
	Ended bool
}

const AnyID = "*"

const AuditChange = "change"

const AuditJoin = "join"

const AuditLogin = "login"

type Broker struct {
	Zone string
}

type Call struct {
	Kind          CallKind
	Share         string
	Topic         string
	Key           int16
	Group         string
	Unnamed       bool
	Transactional string
	Role          string
}

const CallAudit CallKind = 14

const CallBucketToken CallKind = 19

const CallChange CallKind = 13

const CallCommit CallKind = 1

const CallConfirmClock CallKind = 11

const CallCreateTopic CallKind = 6

const CallDeletedTopics CallKind = 17

const CallJobs CallKind = 16

type CallKind uint8

const CallListOffsets CallKind = 4

const CallLogin CallKind = 7

const CallMembership CallKind = 8

const CallMeter CallKind = 15

const CallNodes CallKind = 18

const CallPlan CallKind = 2

const CallStatus CallKind = 10

const CallTopics CallKind = 5

const CallTunnel CallKind = 9

const CallWalls CallKind = 12

const CallWatch CallKind = 3

type Caller struct {
	Session  uint64
	Agent    string
	Identity string
	Binding  string
	Group    string
	Roles    []string
	Admin    bool
	Open     bool
}

func Check(c *controlpb.Command) error { panic(0) }

type CommittedOffset struct {
	Offset      topic.Offset
	LeaderEpoch int32
	Metadata    string
	At          int64
	_           int // unexported fields
}

func CompactionKind(t *compact.Task) controlpb.TaskKind { panic(0) }

type CompactionRun struct {
	Partition  topic.Partition
	Locations  []segment.Location
	Dirty      topic.Offset
	Tombstones topic.Offset
	Aborted    []segment.AbortedTransaction
}

type Compactions struct {
	_ func() // unexported fields, which can't be compared
}

func (*Compactions) Next(peek func(func(*State)), w Worker, now int64) (share string, t compact.Task, runs []CompactionRun) {
	panic(0)
}
func (*Compactions) Started(number uint64, t compact.Task) { panic(0) }

type DeadObject struct {
	Object segment.Object
	Size   uint32
	Since  int64
	_      int // unexported fields
}

type Decision struct {
	Allowed bool
	Code    int16
	Reason  string
	Login   bool
	Grant   string
}

func Default() Limits { panic(0) }

type DeletedTopic struct {
	Topic   topic.Topic
	Bytes   int64
	Deleted int64
	Until   int64
}

var ErrSnapshot error

const FeatureLevel = 2

type Garbage struct {
	Objects int64
	Bytes   int64
	Oldest  int64
}

type Group struct {
	Name         string
	ProtocolType string
	Protocol     string
	Generation   int32
	Leader       string
	Members      []Member
	Packed       []byte
	Offsets      int
}

func (*Group) HasMembers() bool { panic(0) }

type GroupLag struct {
	Name    string
	Members bool
	Records int64
	Since   int64
	Topic   string
}

type GroupLags struct {
	_ int // unexported fields
}

func (*GroupLags) Next(s *State, f func(GroupLag)) (done bool) { panic(0) }

type GroupRecord struct {
	Offset    topic.Offset
	At        int64
	Group     Group
	Partition topic.Partition
	Committed *CommittedOffset
}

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

const MaxMetered = 256

const MaxPlanLocations = 4096

const MaxSeeds = 32

type Member struct {
	ID                 string
	InstanceID         string
	ClientID           string
	ClientHost         string
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	Assignment         []byte
	Protocols          []Protocol
}

type Meta struct {
	Cluster     string
	ClusterID   string
	Incarnation uint32
}

const MethodAzure = "azure-oidc"

const MethodGoogle = "google-oidc"

const MethodMTLS = "mtls"

const MethodOIDC = "aws-oidc"

const MethodSigV4 = "aws-sigv4"

func NewCompactions(c compact.Config) *Compactions { panic(0) }

func NewSearch(share string, objects map[segment.Object]uint32) *Search { panic(0) }

func NewState(limits Limits) *State { panic(0) }

func NewTransactionTimeouts() *TransactionTimeouts { panic(0) }

type ObjectList struct {
	Share string
	_     int // unexported fields
}

func (*ObjectList) Next(s *State, f func(o segment.Object, live bool)) (done bool) { panic(0) }

const OffsetsTopic = "__consumer_offsets"

func Plain(t topic.Topic) topic.Topic { panic(0) }

type ProducerList struct {
	_ func() // unexported fields, which can't be compared
}

func (*ProducerList) Next(s *State, f func(ActiveProducer)) (done bool) { panic(0) }

type Protocol struct {
	Name     string
	Metadata []byte
}

func ReadState(r io.Reader, limits Limits) (*State, error) { panic(0) }

type Result struct {
	Code          int16
	Reason        string
	Codes         []int16
	Reply         segment.Reply
	Login         *controlpb.LoginResponse
	ProducerID    int64
	ProducerEpoch int16
	TopicID       topic.ID
	Binding       *controlpb.Binding
	Task          Task
	LeaseOver     bool
	LogStart      topic.Offset
	Events        []segment.Event
}

const RoleFetch = "fetch"

const RoleJobs = "jobs"

const RoleProduce = "produce"

const Rules = 6

type Search struct {
	Part int
	_    func() // unexported fields, which can't be compared
}

func (*Search) Look(s *State) (done bool)          { panic(0) }
func (*Search) Orphans() map[segment.Object]uint32 { panic(0) }

type Session struct {
	ID       uint64
	Agent    string
	Group    string
	Roles    []string
	Zone     string
	Kafka    string
	Gossip   string
	Peer     string
	Version  string
	Level    uint32
	NodeID   int32
	Started  int64
	Identity string
	Binding  string
	Ended    bool
}

func (*Session) Caller() Caller { panic(0) }

type Snapshot struct {
	_ func() // unexported fields, which can't be compared
}

func (*Snapshot) Release()                           { panic(0) }
func (*Snapshot) WithoutSecrets() *Snapshot          { panic(0) }
func (*Snapshot) WriteTo(w io.Writer) (int64, error) { panic(0) }

type State struct {
	_ func() // unexported fields, which can't be compared
}

func (*State) TopicSize(id topic.ID) (t TopicSize, ok bool)                               { panic(0) }
func (*State) EmptyGroups() (names []string)                                              { panic(0) }
func (*State) Quota(group string) *controlpb.Quota                                        { panic(0) }
func (*State) Agents(group string) int32                                                  { panic(0) }
func (*State) Allow(who Caller, what Call) Decision                                       { panic(0) }
func (*State) AllowPartition(who Caller, kind CallKind, p topic.Partition) Decision       { panic(0) }
func (*State) Binding(name string) (*controlpb.Binding, bool)                             { panic(0) }
func (*State) Apply(c *controlpb.Command) Result                                          { panic(0) }
func (*State) DamageWarnings() (warnings []string)                                        { panic(0) }
func (*State) Audit(q *controlpb.AuditRequest) (found []*controlpb.AuditEvent, more bool) { panic(0) }
func (*State) Walls() uint64                                                              { panic(0) }
func (*State) DescribeWalls() *controlpb.WallsResponse                                    { panic(0) }
func (*State) Open() bool                                                                 { panic(0) }
func (*State) EachBinding(f func(*controlpb.Binding) bool)                                { panic(0) }
func (*State) Brokers(group string) map[int32]Broker                                      { panic(0) }
func (*State) BucketOf(name string) (bucket string, others []string)                      { panic(0) }
func (*State) EachDeletedTopic(f func(DeletedTopic) bool)                                 { panic(0) }
func (*State) Topics() iter.Seq[topic.Topic]                                              { panic(0) }
func (*State) Groups() iter.Seq[Group]                                                    { panic(0) }
func (*State) Offsets(group string) iter.Seq2[topic.Partition, CommittedOffset]           { panic(0) }
func (*State) GroupRecords(from topic.Offset) iter.Seq[GroupRecord]                       { panic(0) }
func (*State) Transactions() iter.Seq[Transaction]                                        { panic(0) }
func (*State) DeletedTopics() iter.Seq[DeletedTopic]                                      { panic(0) }
func (*State) Bindings() iter.Seq[*controlpb.Binding]                                     { panic(0) }
func (*State) ActiveSessions() iter.Seq[Session]                                          { panic(0) }
func (*State) Rules() uint32                                                              { panic(0) }
func (*State) TopicFor(level uint32, roles []string, t topic.Topic) (_ topic.Topic, ok bool) {
	panic(0)
}
func (*State) AgentWarnings() []string                                            { panic(0) }
func (*State) NodeRules(node string) (rules uint32, known bool)                   { panic(0) }
func (*State) Garbage(share string) (g Garbage)                                   { panic(0) }
func (*State) GarbageWarnings(now int64) (warnings []string)                      { panic(0) }
func (*State) GossipKeys(group string) (*controlpb.GossipKeys, bool)              { panic(0) }
func (*State) EachRotation(f func(group string, epoch uint64) bool)               { panic(0) }
func (*State) BeginIncarnation(incarnation uint32, newKey func() []byte)          { panic(0) }
func (*State) MoveShare(name string, bucket string) bool                          { panic(0) }
func (*State) Undecided(o segment.Object) bool                                    { panic(0) }
func (*State) Adopt(o segment.Object, m *segment.Manifest) (placed int, left int) { panic(0) }
func (*State) DropObjects(gone func(segment.Object) bool) map[string]int64        { panic(0) }
func (*State) EndOfEpoch(at topic.Partition, epoch uint32) (found uint32, end topic.Offset, ok bool) {
	panic(0)
}
func (*State) JoinToken(hash []byte) (*controlpb.JoinToken, bool)        { panic(0) }
func (*State) Metered(session uint64, report *controlpb.ShareMeter) bool { panic(0) }
func (*State) Meter(now int64, span int64) *controlpb.MeterResponse      { panic(0) }
func (*State) MeterInParts(now int64, span int64, visited func(int)) *controlpb.MeterResponse {
	panic(0)
}
func (*State) EachGroupRecord(from topic.Offset, f func(GroupRecord) bool) { panic(0) }
func (*State) ProducerIDs(group string) int64                              { panic(0) }
func (*State) Meta() Meta                                                  { panic(0) }
func (*State) Limits() Limits                                              { panic(0) }
func (*State) Time() int64                                                 { panic(0) }
func (*State) Frozen() bool                                                { panic(0) }
func (*State) Term() uint64                                                { panic(0) }
func (*State) TopicByName(name string) (topic.Topic, bool)                 { panic(0) }
func (*State) TopicByID(id topic.ID) (topic.Topic, bool)                   { panic(0) }
func (*State) EachTopic(f func(topic.Topic) bool)                          { panic(0) }
func (*State) Ends(p topic.Partition) (logStart topic.Offset, highWatermark topic.Offset, ok bool) {
	panic(0)
}
func (*State) Changed(p topic.Partition) (e segment.Event, ok bool) { panic(0) }
func (*State) StoredBytes(p topic.Partition) (bytes int64, ok bool) { panic(0) }
func (*State) Plan(p topic.Partition, offset topic.Offset, maxBytes int64) segment.PartitionPlan {
	panic(0)
}
func (*State) PlanSome(p topic.Partition, offset topic.Offset, maxBytes int64, most int) segment.PartitionPlan {
	panic(0)
}
func (*State) FindOffset(q segment.OffsetQuery) segment.OffsetFound                     { panic(0) }
func (*State) Group(name string) (Group, bool)                                          { panic(0) }
func (*State) EachGroup(f func(Group) bool)                                             { panic(0) }
func (*State) Offset(group string, p topic.Partition) (CommittedOffset, bool)           { panic(0) }
func (*State) EachOffset(group string, f func(topic.Partition, CommittedOffset) bool)   { panic(0) }
func (*State) Session(id uint64) (Session, bool)                                        { panic(0) }
func (*State) EachSession(f func(Session) bool)                                         { panic(0) }
func (*State) Seeds(group string) []string                                              { panic(0) }
func (*State) HasShare(name string) bool                                                { panic(0) }
func (*State) EachShare(f func(name string, bucket string) bool)                        { panic(0) }
func (*State) EachSegment(f func(o segment.Object, size uint32) bool)                   { panic(0) }
func (*State) EachDeadObject(f func(DeadObject) bool)                                   { panic(0) }
func (*State) NearlyFull() []string                                                     { panic(0) }
func (*State) Stats() Stats                                                             { panic(0) }
func (*State) NextDue() (at int64, ok bool)                                             { panic(0) }
func (*State) ShareFor(who Caller, name string) (share string, d Decision)              { panic(0) }
func (*State) SharesOf(x Session) []*controlpb.Share                                    { panic(0) }
func (*State) Snapshot() *Snapshot                                                      { panic(0) }
func (*State) NextTask(session uint64, now int64, skip []string) (due TaskDue, ok bool) { panic(0) }
func (*State) Leased(session uint64, task uint64) (share string, ok bool)               { panic(0) }
func (*State) RoomForPartitions(total int, more int) (code int16, reason string)        { panic(0) }
func (*State) Colliding(name string) (other string, found bool)                         { panic(0) }
func (*State) PartitionsOf(group string) int64                                          { panic(0) }
func (*State) Unstable(group string, p topic.Partition) bool                            { panic(0) }
func (*State) Transaction(id string) (Transaction, bool)                                { panic(0) }
func (*State) EachTransaction(f func(Transaction) bool)                                 { panic(0) }
func (*State) EachOpenTransaction(f func(Transaction) bool)                             { panic(0) }
func (*State) TransactionOf(producer int64) (Transaction, bool)                         { panic(0) }
func (*State) OpenTransaction(producer int64, epoch int16) (number uint64, code int16)  { panic(0) }
func (*State) ElectedAt() int64                                                         { panic(0) }
func (*State) ActiveProducers(at topic.Partition) (all []ActiveProducer)                { panic(0) }
func (*State) ProducersOf(at topic.Partition) ProducerList                              { panic(0) }
func (*State) TransactionWarnings(now int64) (warnings []string)                        { panic(0) }

type Stats struct {
	Topics           int
	Partitions       int
	Segments         int
	DeadObjects      int
	IndexEntries     int64
	LiveBytes        int64
	Producers        int
	ProducerIDs      int
	Sessions         int
	Groups           int
	Offsets          int
	Tasks            int
	Transactional    int
	OpenTransactions int
}

type Task struct {
	Number  uint64
	Kind    controlpb.TaskKind
	Share   string
	Objects []DeadObject
	Claim   bool
}

type TaskDue struct {
	Kind  controlpb.TaskKind
	Share string
}

type TopicSize struct {
	topic.Topic
	Bytes int64
}

type TopicSizes struct {
	_ int // unexported fields
}

func (*TopicSizes) Next(s *State, f func(TopicSize)) (done bool) { panic(0) }

type Transaction struct {
	ID         string
	Group      string
	Producer   int64
	Epoch      int16
	Timeout    int64
	State      TransactionState
	Number     uint64
	Began      int64
	Changed    int64
	Partitions []topic.Partition
	Offsets    bool
}

const TransactionAborted TransactionState = "CompleteAbort"

const TransactionCommitted TransactionState = "CompleteCommit"

const TransactionEmpty TransactionState = "Empty"

const TransactionOngoing TransactionState = "Ongoing"

type TransactionState string

type TransactionTimeouts struct {
	_ func() // unexported fields, which can't be compared
}

func (*TransactionTimeouts) Late(s *State, now int64) (late []*controlpb.EndTransactionCommand) {
	panic(0)
}
func (*TransactionTimeouts) LateInParts(s *State, now int64, visited func(int)) (late []*controlpb.EndTransactionCommand) {
	panic(0)
}

type UnknownError struct {
	What string
}

func (*UnknownError) Error() string { panic(0) }

func WithoutSecrets(entry []byte) []byte { panic(0) }

type Worker struct {
	Session uint64
	Memory  int64
	Logs    bool
	Skip    []string
}
