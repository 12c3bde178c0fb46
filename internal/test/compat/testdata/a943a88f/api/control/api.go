package control

import compact "github.com/isthmusdata/isthmus/control/compact"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import access "github.com/isthmusdata/isthmus/control/internal/access"
import base "github.com/isthmusdata/isthmus/control/internal/base"
import registry "github.com/isthmusdata/isthmus/control/internal/registry"
import groupconfig "github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import queuepb "github.com/isthmusdata/isthmus/internal/queue/queuepb"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import table "github.com/isthmusdata/isthmus/internal/table"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import io "io"
import iter "iter"
import time "time"

const AccessOffsets = "offsets"

const AccessTable = "table"

type ActiveProducer struct {
	ID    int64
	Epoch int16
	Last  int32
	At    int64
	Open  topic.Offset
	Ended bool
}

const AnyID = "*"

type AssignedTopic struct {
	Topic      topic.Topic
	Partitions []int32
}

const AuditChange = "change"

const AuditCopy = "copy"

const AuditJoin = "join"

const AuditLogin = "login"

func AuditMatches(q *controlpb.AuditRequest, e *controlpb.AuditEvent) bool { panic(0) }

const AuditNotice = "notice"

const AuditProof = "proof"

const AuditTopic = "topic"

type Broker struct {
	Zone string
}

const BrokerResource = 4

func BucketKind(url string) string { panic(0) }

type Call = access.Call

const CallAccessConfig access.CallKind = 12

const CallAudit access.CallKind = 14

const CallBackup access.CallKind = 22

const CallBucketToken access.CallKind = 19

const CallCatalog access.CallKind = 23

const CallChange access.CallKind = 13

const CallCommit access.CallKind = 1

const CallConfirmClock access.CallKind = 11

const CallCreateTopic access.CallKind = 6

const CallDecide access.CallKind = 21

const CallDeletedTopics access.CallKind = 17

const CallJobs access.CallKind = 16

type CallKind = access.CallKind

const CallListOffsets access.CallKind = 4

const CallLogin access.CallKind = 7

const CallMembership access.CallKind = 8

const CallMeter access.CallKind = 15

const CallNodes access.CallKind = 18

const CallPerson access.CallKind = 20

const CallPlan access.CallKind = 2

const CallStatus access.CallKind = 10

const CallTopics access.CallKind = 5

const CallTunnel access.CallKind = 9

const CallWalls access.CallKind = 12

const CallWatch access.CallKind = 3

type Caller = access.Caller

func Check(c *controlpb.Command) error { panic(0) }

func CheckFind(q *controlpb.FindRequest) error { panic(0) }

func CheckUserName(name string) error { panic(0) }

type Checks struct {
	Most int
	_    func() // unexported fields, which can't be compared
}

func (*Checks) Next(peek func(func(*State)), session uint64, skip []string, now int64) (objects []segment.Check) {
	panic(0)
}
func (*Checks) Done(peek func(func(*State)), r *controlpb.CheckedRequest) { panic(0) }
func (*Checks) BeginReport(group string) (end func(), ok bool)            { panic(0) }

const ClientMetricsResource = 16

type ClientRules = access.ClientRules

const CloudAWS = "aws"

const CloudAzure = "azure"

const CloudGoogle = "gcp"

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
	Start      topic.Offset
}

type Compactions struct {
	_ func() // unexported fields, which can't be compared
}

func (*Compactions) Checks() *Checks { panic(0) }
func (*Compactions) Next(peek func(func(*State)), w Worker, now int64) (share string, t compact.Task, runs []CompactionRun) {
	panic(0)
}
func (*Compactions) Started(number uint64, t compact.Task) { panic(0) }

const ConsumerProtocolRules = 9

type DeadObject struct {
	Object segment.Object
	Size   uint32
	Since  int64
	_      int // unexported fields
}

type Decision = access.Decision

func Default() Limits { panic(0) }

const DefaultAccessDays = 90

type DeletedTopic struct {
	Topic   topic.Topic
	Bytes   int64
	Deleted int64
	Until   int64
}

type Entry struct {
	segment.Location
	EntryNotes
}

type EntryList struct {
	_ func() // unexported fields, which can't be compared
}

func (*EntryList) Done() bool                    { panic(0) }
func (*EntryList) Next(s *State) iter.Seq[Entry] { panic(0) }

type EntryNotes struct {
	Topic    string
	Deleted  bool
	Fault    segment.Fault
	Finder   string
	Reporter string
}

var ErrSnapshot error

const FeatureLevel = 5

func ForPeople(b *controlpb.Binding) bool { panic(0) }

type Garbage struct {
	Objects int64
	Bytes   int64
	Oldest  int64
}

type Group struct {
	Name         string
	AgentGroup   string
	ProtocolType string
	Protocol     string
	Generation   int32
	Leader       string
	Members      []Member
	Packed       []byte
	Offsets      int
	Consumers    int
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

const GroupResource = 32

type Hole struct {
	Topic     string
	Deleted   bool
	Partition int
	First     int64
	Last      int64
	Records   int64
	MaySplit  bool
}

func InCase(letterCase string, name string) string { panic(0) }

const InvitationLife time.Duration = 604800000000000

func IsArchived(kind string) bool { panic(0) }

type Limits = base.Limits

type LoginSource = access.LoginSource

const MaxAuditAnswer = 1000

const MaxChecks = 20000

const MaxDecisions = 1000

const MaxEnds = 200

const MaxMeterCounts = 64

const MaxMetered = 256

const MaxPlanLocations = 4096

const MaxSeeds = 32

const MaxShareGroupMembers = 1000

const MaxShareGroupTopics = 1000

const MaxSkips = 4096

const MaxTables = 2000

const MaxTablesOfShare = 250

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

type Meta = base.Meta

const MethodAzure = "azure-oidc"

const MethodGoogle = "google-oidc"

const MethodMTLS = "mtls"

const MethodOIDC = "aws-oidc"

const MethodSSO = "sso"

const MethodSigV4 = "aws-sigv4"

const MissingRole = "the role at the bucket is not confirmed: the owner creates it with isthmus share role, and the group checks it with isthmus doctor --report"

func NewChecks(every time.Duration) *Checks { panic(0) }

func NewCompactions(c compact.Config) *Compactions { panic(0) }

func NewSearch(share string, objects map[segment.Object]uint32) *Search { panic(0) }

func NewState(limits Limits) *State { panic(0) }

func NewTransactionTimeouts() *TransactionTimeouts { panic(0) }

type Notice = access.Notice

func NoticeDays() [3]int32 { panic(0) }

type ObjectList struct {
	Share string
	_     int // unexported fields
}

func (*ObjectList) Next(s *State, f func(o segment.Object, live bool)) (done bool) { panic(0) }

const OffsetsTopic = "__consumer_offsets"

type OwnerBudget struct {
	_ func() // unexported fields, which can't be compared
}

func (*OwnerBudget) Take(s *State, who Caller, share string, topics int, partitions int) (code int16, reason string) {
	panic(0)
}

func Plain(t topic.Topic) topic.Topic { panic(0) }

type ProducerList struct {
	_ func() // unexported fields, which can't be compared
}

func (*ProducerList) Next(s *State, f func(ActiveProducer)) (done bool) { panic(0) }

type Protocol struct {
	Name     string
	Metadata []byte
}

type QueuePlan struct {
	Call   *queuepb.Call
	Answer *queuepb.Answer
	Logged []int
}

func (QueuePlan) Command() *controlpb.Command       { panic(0) }
func (QueuePlan) Complete(r Result) *queuepb.Answer { panic(0) }

type QueueProgress struct {
	Start topic.Offset
	Lag   int64
}

func ReadState(r io.Reader, limits Limits) (*State, error) { panic(0) }

const RequestApproved = "approved"

const RequestAsked = "asked"

const RequestRefused = "refused"

const RequestWithdrawn = "withdrawn"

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
	LogStarts     []topic.Offset
	Number        uint64
	Skipped       Skipped
	Queues        *queuepb.Answer
	Events        []segment.Event
}

const ReviewEnd = "end"

const ReviewKeep = "keep"

const ReviewShorten = "shorten"

type Rights = access.Rights

const RoleFetch = "fetch"

const RoleJobs = "jobs"

const RoleMirror = "mirror"

const RoleProduce = "produce"

const Rules = 16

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

type ShareGroup struct {
	Name       string
	AgentGroup string
	Epoch      int32
	Members    int
}

type ShareGroupMember struct {
	ID           string
	ClientID     string
	ClientHost   string
	Rack         string
	Joined       int32
	Subscription []string
	Topics       []topic.ID
}

type Skipped struct {
	Entries int
	Records map[topic.ID]int64
}

type Snapshot struct {
	_ func() // unexported fields, which can't be compared
}

func (*Snapshot) Secrets() (secrets []byte)          { panic(0) }
func (*Snapshot) Release()                           { panic(0) }
func (*Snapshot) WithoutSecrets() *Snapshot          { panic(0) }
func (*Snapshot) WriteTo(w io.Writer) (int64, error) { panic(0) }

const StageBucketReady = "bucket ready"

const StageEnded = "ended"

const StageReading = "reading"

const StageWriting = "writing"

type State struct {
	*readerOfAccess
	_ func() // unexported fields, which can't be compared
}

func (*State) AllowPartition(who Caller, kind CallKind, p topic.Partition) Decision    { panic(0) }
func (*State) Agents(group string) int32                                               { panic(0) }
func (*State) SharesOf(x Session) []*controlpb.Share                                   { panic(0) }
func (*State) TableRoles(session uint64, now int64) (all []*controlpb.ShareTableRoles) { panic(0) }
func (*State) LagsFor(r Rights, visited func(int)) (all []GroupLag)                    { panic(0) }
func (*State) TopicsFor(r Rights, visited func(int)) (all []TopicSize)                 { panic(0) }
func (*State) CheckOwnersDeleted(who Caller, id []byte, restore *controlpb.RestoreTopicCommand) (code int16, reason string) {
	panic(0)
}
func (*State) Apply(c *controlpb.Command) Result                                          { panic(0) }
func (*State) NextDue() (at int64, ok bool)                                               { panic(0) }
func (*State) MaxAgents(b *controlpb.Binding) int64                                       { panic(0) }
func (*State) RowsPerSecond(group string) int64                                           { panic(0) }
func (*State) GroupBudgets(group string) (all []*controlpb.BudgetUse)                     { panic(0) }
func (*State) AgentGroupNames() (names []string)                                          { panic(0) }
func (*State) BudgetWarnings() (reached []string, near []string)                          { panic(0) }
func (*State) BudgetWarningsOf(groups []string) (reached []string, near []string)         { panic(0) }
func (*State) MaxConsumerGroups(agentGroup string) int64                                  { panic(0) }
func (*State) EachGroupRecord(from topic.Offset, f func(GroupRecord) bool)                { panic(0) }
func (*State) GroupRecords(from topic.Offset) iter.Seq[GroupRecord]                       { panic(0) }
func (*State) ConsumerGroup(name string) *controlpb.ConsumerGroupCommand                  { panic(0) }
func (*State) TopicsVersion() uint64                                                      { panic(0) }
func (*State) Group(name string) (Group, bool)                                            { panic(0) }
func (*State) EachGroup(f func(Group) bool)                                               { panic(0) }
func (*State) Groups() iter.Seq[Group]                                                    { panic(0) }
func (*State) Offset(group string, p topic.Partition) (CommittedOffset, bool)             { panic(0) }
func (*State) EachOffset(group string, f func(topic.Partition, CommittedOffset) bool)     { panic(0) }
func (*State) Offsets(group string) iter.Seq2[topic.Partition, CommittedOffset]           { panic(0) }
func (*State) TopicLags(name string, only topic.ID, visited func(int)) iter.Seq[GroupLag] { panic(0) }
func (*State) News(r *controlpb.CheckedRequest, visited func(int)) (news []*controlpb.CheckedObject) {
	panic(0)
}
func (*State) KnowsFaults() bool                                                    { panic(0) }
func (*State) DamageWarnings() []string                                             { panic(0) }
func (*State) WantsReport(r *controlpb.UnreadableRequest, now int64) bool           { panic(0) }
func (*State) ListEntries(share string, visited func(int)) *EntryList               { panic(0) }
func (*State) Walls() uint64                                                        { panic(0) }
func (*State) DescribeWalls() *controlpb.WallsResponse                              { panic(0) }
func (*State) Erasing(id topic.ID, visited func(int)) (objects int64, trimmed bool) { panic(0) }
func (*State) Expiring(t *topic.Topic, limit *controlpb.Retention, now int64, most int, visited func(int)) *controlpb.Expiring {
	panic(0)
}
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
func (*State) FindOffset(q segment.OffsetQuery) segment.OffsetFound { panic(0) }
func (*State) EndOfEpoch(at topic.Partition, epoch uint32) (found uint32, end topic.Offset, ok bool) {
	panic(0)
}
func (*State) EachSegment(f func(o segment.Object, size uint32) bool)    { panic(0) }
func (*State) Metered(session uint64, report *controlpb.ShareMeter) bool { panic(0) }
func (*State) MayReport(group string, share string) bool                 { panic(0) }
func (*State) Meter(now int64, span int64) *controlpb.MeterResponse      { panic(0) }
func (*State) MeterInParts(now int64, span int64, visited func(int)) *controlpb.MeterResponse {
	panic(0)
}
func (*State) Assignments(session uint64, visited func(int)) (all []*mirrorpb.Assignment) { panic(0) }
func (*State) MirrorPositions(session uint64, p *mirrorpb.Progress) *mirrorpb.Positions   { panic(0) }
func (*State) MirrorNews(session uint64, p *mirrorpb.Progress, now int64) (news *mirrorpb.Progress, fault string) {
	panic(0)
}
func (*State) CheckMirrorChange(c *controlpb.MirrorsCommand) (code int16, reason string)   { panic(0) }
func (*State) MirrorOf(id topic.ID) *mirrorpb.Mirror                                       { panic(0) }
func (*State) ReadOnly(t *topic.Topic) string                                              { panic(0) }
func (*State) AwaitsPromotion(id topic.ID) bool                                            { panic(0) }
func (*State) MirrorNames(r Rights, visited func(int)) (names []string)                    { panic(0) }
func (*State) MirrorStatus(r Rights, name string, now int64) *mirrorpb.Status              { panic(0) }
func (*State) MirrorReaders(r Rights, name string, visited func(int)) []string             { panic(0) }
func (*State) AddMirrorReaders(r Rights, x *mirrorpb.Status, visited func(int))            { panic(0) }
func (*State) IsMirror(id topic.ID) bool                                                   { panic(0) }
func (*State) ProducerIDs(group string) int64                                              { panic(0) }
func (*State) ActiveProducers(at topic.Partition) (all []ActiveProducer)                   { panic(0) }
func (*State) ProducersOf(at topic.Partition) ProducerList                                 { panic(0) }
func (*State) GroupConfig(name string) groupconfig.Config                                  { panic(0) }
func (*State) ResourceConfig(kind int32, agentGroup string, name string) map[string]string { panic(0) }
func (*State) ConfiguredGroups() iter.Seq2[string, *controlpb.ResourceConfig]              { panic(0) }
func (*State) MetricsSubscriptions(agentGroup string) *controlpb.MetricsSubscriptions      { panic(0) }
func (*State) CheckResourceConfig(c *controlpb.ResourceConfig) Result                      { panic(0) }
func (*State) BeginIncarnation(incarnation uint32, newKey func() []byte)                   { panic(0) }
func (*State) MoveShare(name string, bucket string) bool                                   { panic(0) }
func (*State) Holes(gone func(segment.Object) bool) (holes []Hole)                         { panic(0) }
func (*State) Undoes(events []*controlpb.AuditEvent) (undone []Undone)                     { panic(0) }
func (*State) Undecided(o segment.Object) bool                                             { panic(0) }
func (*State) Adopt(o segment.Object, m *segment.Manifest) (placed int, left int)          { panic(0) }
func (*State) DropObjects(gone func(segment.Object) bool) map[string]int64                 { panic(0) }
func (*State) Rules() uint32                                                               { panic(0) }
func (*State) TopicFor(level uint32, roles []string, t topic.Topic) (_ topic.Topic, ok bool) {
	panic(0)
}
func (*State) AgentWarnings() []string                                                      { panic(0) }
func (*State) NodeRules(node string) (rules uint32, known bool)                             { panic(0) }
func (*State) Registry() *registry.Registry                                                 { panic(0) }
func (*State) SchemasFor(who Caller, group string, visited func(entries int)) registry.View { panic(0) }
func (*State) WithSchemas(t topic.Topic) topic.Topic                                        { panic(0) }
func (*State) MayProduce(group string, t *topic.Topic) bool                                 { panic(0) }
func (*State) WritersWithoutSchemas(t *topic.Topic) string                                  { panic(0) }
func (*State) Brokers(group string) map[int32]Broker                                        { panic(0) }
func (*State) LastAgentLeft(group string) (at int64)                                        { panic(0) }
func (*State) Session(id uint64) (Session, bool)                                            { panic(0) }
func (*State) EachSession(f func(Session) bool)                                             { panic(0) }
func (*State) ActiveSessions() iter.Seq[Session]                                            { panic(0) }
func (*State) Seeds(group string) []string                                                  { panic(0) }
func (*State) PlanQueues(c *queuepb.Call) QueuePlan                                         { panic(0) }
func (*State) AllGroups() iter.Seq2[string, bool]                                           { panic(0) }
func (*State) ShareGroupMember(group string, id string) (m *ShareGroupMember, current bool) { panic(0) }
func (*State) ShareGroupAssignment(group string, m *ShareGroupMember) (all []AssignedTopic) { panic(0) }
func (*State) CheckShareGroups() error                                                      { panic(0) }
func (*State) ShareGroup(name string) (ShareGroup, bool)                                    { panic(0) }
func (*State) IsShareGroup(name string) bool                                                { panic(0) }
func (*State) ShareGroups() iter.Seq[ShareGroup]                                            { panic(0) }
func (*State) ShareGroupMembers(name string) []*ShareGroupMember                            { panic(0) }
func (*State) Queue(name string, at topic.Partition) (_ QueueProgress, ok bool)             { panic(0) }
func (*State) Queues(name string) iter.Seq2[topic.Partition, QueueProgress]                 { panic(0) }
func (*State) ShareGroupSizes() (groups int, inFlight int)                                  { panic(0) }
func (*State) Snapshot() *Snapshot                                                          { panic(0) }
func (*State) SetSecrets(secrets []byte) error                                              { panic(0) }
func (*State) Meta() Meta                                                                   { panic(0) }
func (*State) Limits() Limits                                                               { panic(0) }
func (*State) Time() int64                                                                  { panic(0) }
func (*State) Frozen() bool                                                                 { panic(0) }
func (*State) Term() uint64                                                                 { panic(0) }
func (*State) ElectedAt() int64                                                             { panic(0) }
func (*State) Stats() Stats                                                                 { panic(0) }
func (*State) NearlyFull() []string                                                         { panic(0) }
func (*State) GrantedTables(group string, r *controlpb.GrantedTablesRequest, now int64) (*controlpb.GrantedTablesResponse, error) {
	panic(0)
}
func (*State) CheckTable(t topic.Topic, settings *controlpb.TableSettings) (code int16, reason string) {
	panic(0)
}
func (*State) Tables() []*controlpb.Table           { panic(0) }
func (*State) TableOf(id topic.ID) *controlpb.Table { panic(0) }
func (*State) TableStatuses(tables []*controlpb.Table, whole bool, now int64) (all []*controlpb.TableStatus, err error) {
	panic(0)
}
func (*State) TableWarnings(now int64) (warnings []string)                           { panic(0) }
func (*State) NextTables(session uint64, now int64) (name string)                    { panic(0) }
func (*State) NextTablesFor(session uint64, now int64, version int32) (name string)  { panic(0) }
func (*State) TablesTask(session uint64, number uint64) (task table.Task, err error) { panic(0) }
func (*State) TablesTaskFor(session uint64, number uint64, version int32) (task table.Task, err error) {
	panic(0)
}
func (*State) NextTask(session uint64, now int64, skip []string) (due TaskDue, ok bool) { panic(0) }
func (*State) Leased(session uint64, task uint64) (share string, ok bool)               { panic(0) }
func (*State) Garbage(share string) (g Garbage)                                         { panic(0) }
func (*State) GarbageWarnings(now int64) (warnings []string)                            { panic(0) }
func (*State) EachDeadObject(f func(DeadObject) bool)                                   { panic(0) }
func (*State) RoomForPartitions(total int, more int) (code int16, reason string)        { panic(0) }
func (*State) Colliding(name string) (other string, found bool)                         { panic(0) }
func (*State) PartitionsOf(group string) int64                                          { panic(0) }
func (*State) TopicsChangedSince(version uint64, shares []string) (changed []topic.Topic, latest uint64, known bool) {
	panic(0)
}
func (*State) TrimsTogether() bool                                                     { panic(0) }
func (*State) EachDeletedTopic(f func(DeletedTopic) bool)                              { panic(0) }
func (*State) DeletedTopics() iter.Seq[DeletedTopic]                                   { panic(0) }
func (*State) TopicByName(name string) (topic.Topic, bool)                             { panic(0) }
func (*State) TopicByID(id topic.ID) (topic.Topic, bool)                               { panic(0) }
func (*State) EachTopic(f func(topic.Topic) bool)                                      { panic(0) }
func (*State) Topics() iter.Seq[topic.Topic]                                           { panic(0) }
func (*State) TopicSize(id topic.ID) (t TopicSize, ok bool)                            { panic(0) }
func (*State) Unstable(group string, p topic.Partition) bool                           { panic(0) }
func (*State) Transaction(id string) (Transaction, bool)                               { panic(0) }
func (*State) EachTransaction(f func(Transaction) bool)                                { panic(0) }
func (*State) EachOpenTransaction(f func(Transaction) bool)                            { panic(0) }
func (*State) TransactionOf(producer int64) (Transaction, bool)                        { panic(0) }
func (*State) OpenTransaction(producer int64, epoch int16) (number uint64, code int16) { panic(0) }
func (*State) CheckProducer(transactionalID string, producer int64) (code int16)       { panic(0) }
func (*State) Transactions() iter.Seq[Transaction]                                     { panic(0) }
func (*State) TransactionWarnings(now int64) (warnings []string)                       { panic(0) }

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

const TableLoginIdentity = "table login "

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

type Undone struct {
	Kind   string
	Time   time.Time
	Change string
}

type UnknownError struct {
	What string
}

func (*UnknownError) Error() string { panic(0) }

type Use = access.Use

type Viewer = access.Viewer

func WithoutSecrets(entry []byte) []byte { panic(0) }

type Worker struct {
	Session uint64
	Memory  int64
	Logs    bool
	Erases  bool
	Skip    []string
}

type readerOfAccess = access.Reader
