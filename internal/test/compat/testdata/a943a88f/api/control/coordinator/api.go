package coordinator

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

const Assigning State = "Assigning"

type Assignment struct {
	Member string
	Data   []byte
}

const ClassicType = "classic"

func CompareTopics(a Topic, b Topic) int { panic(0) }

const CompletingRebalance State = "CompletingRebalance"

type Config struct {
	MinSessionTimeout     time.Duration
	MaxSessionTimeout     time.Duration
	InitialRebalanceDelay time.Duration
	NewMemberJoinTimeout  time.Duration
	MaxMembers            int
	MaxGroups             int
	MaxMemberBytes        int
	MaxGroupBytes         int
	MaxTotalBytes         int
}

func (Config) Validate() error { panic(0) }

type ConsumerDescription struct {
	State           State
	Epoch           int32
	AssignmentEpoch int32
	Assignor        string
	Members         []ConsumerMemberDescription
}

type ConsumerHeartbeat struct {
	Request              RequestID
	Group                string
	Member               string
	Epoch                int32
	ClientID             string
	ClientHost           string
	Instance             string
	Rack                 string
	Assignor             string
	RebalanceTimeoutMs   int32
	Names                []string
	Regex                *string
	Owned                []topic.Partition
	SessionTimeoutMs     int32
	AssignmentIntervalMs int32
	View                 View
	AgentGroup           string
	MaxGroups            int
}

type ConsumerMemberDescription struct {
	ID         string
	Instance   string
	Rack       string
	ClientID   string
	ClientHost string
	Classic    bool
	Epoch      int32
	Names      []string
	Regex      string
	Assigned   []topic.Partition
	Target     []topic.Partition
}

type ConsumerReply struct {
	Code       int16
	Reason     string
	Member     string
	Epoch      int32
	Assignment []topic.Partition
}

const ConsumerType = "consumer"

const Dead State = "Dead"

func Default() Config { panic(0) }

type Description struct {
	Group        string
	Type         string
	State        State
	ProtocolType string
	Protocol     string
	Generation   int32
	Members      []MemberDescription
}

const Empty State = "Empty"

const EpochLeft = -1

const EpochPause = -2

type FoundTopics struct {
	Query   *TopicQuery
	Version ViewVersion
	Visited int
	Topics  []Topic
	Others  map[string]Topic
	Owned   map[string]Topic
}

type Identity struct {
	Group      string
	Member     string
	Instance   string
	Generation int32
}

type Join struct {
	Request            RequestID
	Group              string
	Member             string
	Instance           string
	ClientID           string
	ClientHost         string
	Random             string
	RequireMember      bool
	SkipAssignment     bool
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	ProtocolType       string
	Protocols          []Protocol
	AgentGroup         string
	MaxGroups          int
	View               View
}

type JoinMember struct {
	ID       string
	Instance string
	Metadata []byte
}

type JoinReply struct {
	Code           int16
	Reason         string
	Generation     int32
	ProtocolType   string
	Protocol       string
	Leader         string
	Member         string
	SkipAssignment bool
	Members        []JoinMember
}

type Leaver struct {
	Member   string
	Instance string
}

type Machine struct {
	_ func() // unexported fields, which can't be compared
}

func (*Machine) Refresh(now int64, who Identity, v View, maxGroups int) *TopicQuery { panic(0) }
func (*Machine) DescribeConsumers(name string) (ConsumerDescription, bool)          { panic(0) }
func (*Machine) Type(name string) string                                            { panic(0) }
func (*Machine) ConsumerHeartbeat(now int64, h ConsumerHeartbeat)                   { panic(0) }
func (*Machine) CheckOffsets(now int64, who Identity, notFound int16, offsets []*controlpb.GroupOffset) int16 {
	panic(0)
}
func (*Machine) UsesEpochs(who Identity) bool  { panic(0) }
func (*Machine) CheckFetch(who Identity) int16 { panic(0) }
func (*Machine) RestoreConsumers(now int64, term uint64, stored *controlpb.ConsumerGroupCommand) {
	panic(0)
}
func (*Machine) Describe(name string) (Description, bool)                                 { panic(0) }
func (*Machine) Groups() []Description                                                    { panic(0) }
func (*Machine) Idle(since int64) []string                                                { panic(0) }
func (*Machine) Sizes() (groups int, members int, parked int)                             { panic(0) }
func (*Machine) Join(now int64, j Join)                                                   { panic(0) }
func (*Machine) Take() Output                                                             { panic(0) }
func (*Machine) Next() (at int64, ok bool)                                                { panic(0) }
func (*Machine) Restore(now int64, term uint64, stored *controlpb.SyncGroupCommand)       { panic(0) }
func (*Machine) Forget(now int64, request RequestID)                                      { panic(0) }
func (*Machine) Tick(now int64)                                                           { panic(0) }
func (*Machine) Resign()                                                                  { panic(0) }
func (*Machine) Drop(name string) int16                                                   { panic(0) }
func (*Machine) Persisted(now int64, token uint64, code int16)                            { panic(0) }
func (*Machine) Heartbeat(now int64, h Identity) int16                                    { panic(0) }
func (*Machine) Leave(now int64, name string, leavers []Leaver) (int16, []int16)          { panic(0) }
func (*Machine) CheckCommit(now int64, c Identity, notFound int16) int16                  { panic(0) }
func (*Machine) CheckDelete(name string) (subscribed func(topic string) bool, code int16) { panic(0) }
func (*Machine) Sync(now int64, s Sync)                                                   { panic(0) }

const MaxGroupName = 1024

type MemberDescription struct {
	ID         string
	Instance   string
	ClientID   string
	ClientHost string
	Metadata   []byte
	Assignment []byte
}

func New(cfg Config) *Machine { panic(0) }

type Output struct {
	Replies []Reply
	Stores  []Store
}

const PreparingRebalance State = "PreparingRebalance"

type Protocol struct {
	Name     string
	Metadata []byte
}

const Reconciling State = "Reconciling"

type Reply struct {
	Request  RequestID
	Join     *JoinReply
	Sync     *SyncReply
	Consumer *ConsumerReply
	Query    *TopicQuery
}

type RequestID uint64

const Stable State = "Stable"

type State string

type Store struct {
	Token    uint64
	Command  *controlpb.SyncGroupCommand
	Consumer *controlpb.ConsumerGroupCommand
}

type Sync struct {
	Request      RequestID
	Group        string
	Member       string
	Instance     string
	Generation   int32
	ProtocolType string
	Protocol     string
	Assignments  []Assignment
}

type SyncReply struct {
	Code         int16
	Reason       string
	ProtocolType string
	Protocol     string
	Assignment   []byte
}

type Topic struct {
	ID         topic.ID
	Name       string
	Partitions int32
}

type TopicQuery struct {
	Names  []string
	Regex  string
	Others []string
	Owned  []string
}

type View struct {
	Viewer  string
	Version ViewVersion
	Found   *FoundTopics
}

type ViewVersion struct {
	State uint64
	ACLs  uint64
}
