package control

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import io "io"
import time "time"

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
}

const CallAudit CallKind = 14

const CallChange CallKind = 13

const CallCommit CallKind = 1

const CallConfirmClock CallKind = 11

const CallCreateTopic CallKind = 6

type CallKind uint8

const CallListOffsets CallKind = 4

const CallLogin CallKind = 7

const CallMembership CallKind = 8

const CallMeter CallKind = 15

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

type CommittedOffset struct {
	Offset      topic.Offset
	LeaderEpoch int32
	Metadata    string
	At          int64
	_           int // unexported fields
}

type DeadObject struct {
	Object segment.Object
	Size   uint32
	Since  int64
}

type Decision struct {
	Allowed bool
	Code    int16
	Reason  string
	Login   bool
	Grant   string
}

func Default() Limits { panic(0) }

var ErrSnapshot error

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

type GroupRecord struct {
	Offset    topic.Offset
	At        int64
	Group     Group
	Partition topic.Partition
	Committed *CommittedOffset
}

type Limits struct {
	Meta                Meta
	MaxTopics           int
	MaxPartitions       int
	MaxTopicPartitions  int
	MaxTopicConfigBytes int
	MaxIndexEntries     int
	MaxSegments         int
	MaxDeadObjects      int
	MaxExtentBytes      int64
	MaxProducers        int
	ProducerExpiration  time.Duration
	ProducerIdle        time.Duration
	GapPatience         time.Duration
	MaxSessions         int
	MaxNodes            int
	MaxNames            int
	MaxUnanswered       int
	MaxLosers           int
	AnswersKept         time.Duration
	NodesKept           time.Duration
	Lease               time.Duration
	Heartbeat           time.Duration
	MaxGroups           int
	MaxGroupBytes       int
	MaxOffsets          int
	MaxOffsetMetadata   int
	OffsetsRetention    time.Duration
	MaxGrants           int
	MaxBindings         int
	MaxJoinTokens       int
	MaxAuditEvents      int
	MaxMeterRows        int
	TickWork            int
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

const MethodMTLS = "mtls"

const MethodOIDC = "aws-oidc"

const MethodSigV4 = "aws-sigv4"

func NewState(limits Limits) *State { panic(0) }

const OffsetsTopic = "__consumer_offsets"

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
	Events        []segment.Event
}

const RoleFetch = "fetch"

const RoleJobs = "jobs"

const RoleProduce = "produce"

const Rules = 2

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
func (*Snapshot) WriteTo(w io.Writer) (int64, error) { panic(0) }

type State struct {
	_ func() // unexported fields, which can't be compared
}

func (*State) Quota(group string) *controlpb.Quota                                        { panic(0) }
func (*State) Agents(group string) int32                                                  { panic(0) }
func (*State) Allow(who Caller, what Call) Decision                                       { panic(0) }
func (*State) AllowPartition(who Caller, kind CallKind, p topic.Partition) Decision       { panic(0) }
func (*State) Binding(name string) (*controlpb.Binding, bool)                             { panic(0) }
func (*State) Apply(c *controlpb.Command) Result                                          { panic(0) }
func (*State) Audit(q *controlpb.AuditRequest) (found []*controlpb.AuditEvent, more bool) { panic(0) }
func (*State) Walls() uint64                                                              { panic(0) }
func (*State) DescribeWalls() *controlpb.WallsResponse                                    { panic(0) }
func (*State) Open() bool                                                                 { panic(0) }
func (*State) EachBinding(f func(*controlpb.Binding) bool)                                { panic(0) }
func (*State) Brokers(group string) map[int32]Broker                                      { panic(0) }
func (*State) GossipKeys(group string) (*controlpb.GossipKeys, bool)                      { panic(0) }
func (*State) EachRotation(f func(group string, epoch uint64) bool)                       { panic(0) }
func (*State) JoinToken(hash []byte) (*controlpb.JoinToken, bool)                         { panic(0) }
func (*State) Metered(session uint64, report *controlpb.ShareMeter) bool                  { panic(0) }
func (*State) Meter(now int64, span int64) *controlpb.MeterResponse                       { panic(0) }
func (*State) EachGroupRecord(from topic.Offset, f func(GroupRecord) bool)                { panic(0) }
func (*State) ProducerIDs(group string) int64                                             { panic(0) }
func (*State) Meta() Meta                                                                 { panic(0) }
func (*State) Limits() Limits                                                             { panic(0) }
func (*State) Time() int64                                                                { panic(0) }
func (*State) Frozen() bool                                                               { panic(0) }
func (*State) Term() uint64                                                               { panic(0) }
func (*State) TopicByName(name string) (topic.Topic, bool)                                { panic(0) }
func (*State) TopicByID(id topic.ID) (topic.Topic, bool)                                  { panic(0) }
func (*State) EachTopic(f func(topic.Topic) bool)                                         { panic(0) }
func (*State) Ends(p topic.Partition) (logStart topic.Offset, highWatermark topic.Offset, ok bool) {
	panic(0)
}
func (*State) Plan(p topic.Partition, offset topic.Offset, maxBytes int64) segment.PartitionPlan {
	panic(0)
}
func (*State) FindOffset(q segment.OffsetQuery) segment.OffsetFound                   { panic(0) }
func (*State) Group(name string) (Group, bool)                                        { panic(0) }
func (*State) EachGroup(f func(Group) bool)                                           { panic(0) }
func (*State) Offset(group string, p topic.Partition) (CommittedOffset, bool)         { panic(0) }
func (*State) EachOffset(group string, f func(topic.Partition, CommittedOffset) bool) { panic(0) }
func (*State) Session(id uint64) (Session, bool)                                      { panic(0) }
func (*State) EachSession(f func(Session) bool)                                       { panic(0) }
func (*State) Seeds(group string) []string                                            { panic(0) }
func (*State) EachShare(f func(name string, bucket string) bool)                      { panic(0) }
func (*State) EachDeadObject(f func(DeadObject) bool)                                 { panic(0) }
func (*State) NearlyFull() []string                                                   { panic(0) }
func (*State) Stats() Stats                                                           { panic(0) }
func (*State) NextDue() (at int64, ok bool)                                           { panic(0) }
func (*State) ShareFor(who Caller, name string) (share string, d Decision)            { panic(0) }
func (*State) SharesOf(x Session) []*controlpb.Share                                  { panic(0) }
func (*State) Snapshot() *Snapshot                                                    { panic(0) }
func (*State) RoomForPartitions(total int, more int) (code int16, reason string)      { panic(0) }
func (*State) Colliding(name string) (other string, found bool)                       { panic(0) }
func (*State) PartitionsOf(group string) int64                                        { panic(0) }

type Stats struct {
	Topics       int
	Partitions   int
	Segments     int
	DeadObjects  int
	IndexEntries int64
	LiveBytes    int64
	Producers    int
	ProducerIDs  int
	Sessions     int
	Groups       int
	Offsets      int
}
