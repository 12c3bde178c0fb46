package coordinator

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import time "time"

type Assignment struct {
	Member string
	Data   []byte
}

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

const Dead State = "Dead"

func Default() Config { panic(0) }

type Description struct {
	Group        string
	State        State
	ProtocolType string
	Protocol     string
	Generation   int32
	Members      []MemberDescription
}

const Empty State = "Empty"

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

type Reply struct {
	Request RequestID
	Join    *JoinReply
	Sync    *SyncReply
}

type RequestID uint64

const Stable State = "Stable"

type State string

type Store struct {
	Token   uint64
	Command *controlpb.SyncGroupCommand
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
