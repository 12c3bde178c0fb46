package coordinator

import "github.com/isthmusdata/isthmus/control/controlpb"

// RequestID identifies a parked request. The caller chooses it. It must be unique within
// the life of a Machine.
type RequestID uint64

// Protocol is an assignment strategy of a member, with its metadata.
type Protocol struct {
	Name     string
	Metadata []byte
}

// Join is a JoinGroup request.
type Join struct {
	Request    RequestID
	Group      string
	Member     string // empty: a new member
	Instance   string // empty: a dynamic member
	ClientID   string
	ClientHost string
	// Random is the random part of a new member's id. The caller chooses it.
	Random string
	// RequireMember: a new dynamic member first gets its id and must join again with it
	// (v4+).
	RequireMember bool
	// SkipAssignment: a static leader that returns can be told not to assign (v9+).
	SkipAssignment     bool
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	ProtocolType       string
	Protocols          []Protocol
	// AgentGroup is the one through which the request came. A new group counts against its budgets. MaxGroups is its budget of consumer
	// groups; 0: it has no budget for them or for the memory of their members.
	AgentGroup string
	MaxGroups  int
	// View is needed if the group uses the consumer protocol.
	View View
}

// JoinReply answers a Join.
type JoinReply struct {
	Code           int16
	Reason         string // for a limit; Kafka's protocol has no field for it
	Generation     int32  // -1 with an error
	ProtocolType   string
	Protocol       string
	Leader         string
	Member         string
	SkipAssignment bool
	Members        []JoinMember // only for the leader
}

// JoinMember is a member in the leader's answer.
type JoinMember struct {
	ID, Instance string
	Metadata     []byte
}

// Sync is a SyncGroup request.
type Sync struct {
	Request      RequestID
	Group        string
	Member       string
	Instance     string
	Generation   int32
	ProtocolType string // empty: not sent (before v5)
	Protocol     string // empty: not sent (before v5)
	Assignments  []Assignment
}

// Assignment is a member's assignment.
type Assignment struct {
	Member string
	Data   []byte
}

// SyncReply answers a Sync.
type SyncReply struct {
	Code         int16
	Reason       string // as in a JoinReply
	ProtocolType string
	Protocol     string
	Assignment   []byte
}

// Identity is the sender of a Heartbeat or an offset commit.
type Identity struct {
	Group      string
	Member     string
	Instance   string
	Generation int32 // or the member epoch
}

// Reply is the answer to a parked request. One of its pointers is set.
type Reply struct {
	Request  RequestID
	Join     *JoinReply
	Sync     *SyncReply
	Consumer *ConsumerReply
	Query    *TopicQuery // see View
}

// Store requests applying one of its two commands. The caller must apply Stores in the order of Take
// and report each with Persisted.
type Store struct {
	Token    uint64
	Command  *controlpb.SyncGroupCommand
	Consumer *controlpb.ConsumerGroupCommand
}

// Output is the output of the machine since the last Take.
type Output struct {
	Replies []Reply
	Stores  []Store
}
