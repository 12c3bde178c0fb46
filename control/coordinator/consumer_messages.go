package coordinator

import "github.com/isthmusdata/isthmus/internal/topic"

// Member epochs with which a member leaves.
const (
	EpochLeft  = -1
	EpochPause = -2 // a static member that will return: it keeps its partitions until its session ends
)

// ConsumerHeartbeat is a ConsumerGroupHeartbeat request. The caller has checked its form.
type ConsumerHeartbeat struct {
	Request    RequestID
	Group      string
	Member     string
	Epoch      int32 // 0 joins
	ClientID   string
	ClientHost string

	// A member sends these only if they have changed, or in a full request.
	Instance           string
	Rack               string
	Assignor           string
	RebalanceTimeoutMs int32             // -1: not sent
	Names              []string          // of topics, sorted and distinct; nil: not sent
	Regex              *string           // nil: not sent
	Owned              []topic.Partition // sorted and distinct; nil: not sent

	// From the group's config.
	SessionTimeoutMs     int32
	AssignmentIntervalMs int32

	View View
	// As in a Join.
	AgentGroup string
	MaxGroups  int
}

// full reports whether the member sends all that it knows, as it does after an error.
func (h *ConsumerHeartbeat) full() bool {
	return h.Epoch == 0 || (h.RebalanceTimeoutMs != -1 && (h.Names != nil || h.Regex != nil) && h.Owned != nil)
}

// ConsumerReply answers a ConsumerHeartbeat.
type ConsumerReply struct {
	Code       int16
	Reason     string // without a code, it is for operators: the group can't follow a change of its topics
	Member     string
	Epoch      int32
	Assignment []topic.Partition // sorted; nil: unchanged
}

// View says which topics the sender of a request can see. The machine doesn't know the topics. If it needs them, it changes nothing
// and answers with a TopicQuery, and the caller repeats the request with Found.
type View struct {
	Viewer  string // is equal for senders that see the same topics. It is never empty
	Version ViewVersion
	Found   *FoundTopics
}

// ViewVersion changes when a viewer may see other topics or partitions.
type ViewVersion struct {
	State uint64 // never goes back, and is above 0
	ACLs  uint64
}

// TopicQuery asks for the topics of a subscription.
type TopicQuery struct {
	Names []string
	Regex string // must match a whole name
	// When a classic group changes its protocol, these are the names to which its members subscribe, and those of the topics that they own.
	Others, Owned []string
}

// FoundTopics answers a TopicQuery.
type FoundTopics struct {
	Query   *TopicQuery
	Version ViewVersion // from before the search
	Visited int         // topics, as a measure of its effort
	// Only topics that the viewer can see.
	Topics []Topic // sorted by id
	Others map[string]Topic
	// Owned has all topics that exist. No answer reveals them.
	Owned map[string]Topic
}

// Topic is a topic that a member can see.
type Topic struct {
	ID         topic.ID
	Name       string
	Partitions int32
}
