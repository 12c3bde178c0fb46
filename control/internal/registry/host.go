package registry

import (
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Host connects the registry to the rest of the control plane's state.
type Host interface {
	// Topic and TopicWithID return a topic that is not deleted, or nil.
	Topic(name string) *topic.Topic
	TopicWithID(id topic.ID) *topic.Topic
	// ShareOf returns the share of a topic, even of a deleted topic. It returns "" for a purged topic.
	ShareOf(id topic.ID) string
	// Mirrored reports whether a topic is a mirror, and whether its source is in this cluster.
	Mirrored(id topic.ID) (mirror, inherits bool)
	// Followed reports whether a topic is a mirror that may have to take the place of its source, and so needs all of its subjects.
	Followed(id topic.ID) bool
	// Filter returns a mirror's filter, and the mirror's source topic if that is in this cluster. Each result may be nil.
	Filter(id topic.ID) (_ *mirrorpb.Filter, source *topic.Topic)
	// FilterVersion returns the version of a mirror's filter.
	FilterVersion(id topic.ID) uint32
	// Copies reports whether a session's agent may copy records to a topic that exists, as a member of the group of that mirror.
	Copies(session uint64, id topic.ID) bool
	// IsOlder reports whether a session's agent is too old to tell an id that its registry lacks from one that it can't copy.
	IsOlder(session uint64) bool
	// OutsideName returns the name by which an outside registry knows a topic. A mirror of a Kafka cluster has its source's name there.
	OutsideName(t *topic.Topic) string
	Time() int64
	// Rules returns the version of the log's rules.
	Rules() uint32

	// Room returns a refusal unless the budget of payer, a group or share, has room for this many more bytes.
	Room(payer string, bytes int64) error
	Charge(payer string, bytes int64)
	// Record adds an event to the audit. t is nil if the event is about one of the group's own subjects.
	Record(by *controlpb.Author, t *topic.Topic, group, detail string)
	// Changed tells agents that a topic's contract or registry has changed.
	Changed(t *topic.Topic)
}

// Action is a kind of change for which a caller needs a permission. Seeing the topic is not enough.
type Action uint8

// The actions that need a permission.
const (
	Write  Action = iota // register a schema, or set a compatibility level
	Delete               // delete versions, or set the read-only mode
	Decide               // break a contract, and change a topic's settings
)

// Caller answers which schemas one agent or person may see and change in the current state.
type Caller interface {
	// Group returns the group whose own subjects the caller sees, or "" if there is no such group.
	Group() string
	// Sees reports whether the caller may see a topic. Until returns when that permission ends, or 0 if it has no end.
	Sees(t *topic.Topic) bool
	Until(t *topic.Topic) int64
	// Unasked reports whether the caller sees a topic only by a grant that its group has not agreed to.
	Unasked(t *topic.Topic) bool
	// Follows reports whether the caller should be alerted to the topic's breaks.
	Follows(t *topic.Topic) bool
	// Finds reports whether the topic is in the caller's listings.
	Finds(t *topic.Topic) bool
	// SeesUse reports whether the caller may know that a group uses a topic, for example that the group copies the topic's schemas.
	SeesUse(group string, t *topic.Topic) bool
	// Owners returns the groups whose defaults bind the caller's group at a topic, by name. It is empty unless that group is a partner there.
	Owners(t *topic.Topic) []string
	// May returns a refusal if the caller may not take an action on a topic's schemas. t is nil for the group's own subjects.
	May(a Action, t *topic.Topic) error
}

// sharePayer is the prefix that marks a budget's owner as a share, not a group. No group has a / in its name.
const sharePayer = "share/"

// PayingShare takes the name of a budget's owner, and returns the share that it stands for. ok is false if the owner is a group.
func PayingShare(payer string) (share string, ok bool) { return strings.CutPrefix(payer, sharePayer) }
