package registry

import (
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Host is the rest of the state.
type Host interface {
	// Topic and TopicWithID return a topic that is not deleted, or nil.
	Topic(name string) *topic.Topic
	TopicWithID(id topic.ID) *topic.Topic
	// ShareOf also knows deleted topics. It is empty for purged ones.
	ShareOf(id topic.ID) string
	// Mirrored reports whether a topic is a mirror, and whether its source is in this cluster.
	Mirrored(id topic.ID) (mirror, inherits bool)
	// Filter returns the filter of a mirror, and its source if that is in this cluster. Both may be nil.
	Filter(id topic.ID) (_ *mirrorpb.Filter, source *topic.Topic)
	// OutsideName returns the name by which an outside registry knows a topic. For a mirror of Kafka, that is its source's.
	OutsideName(t *topic.Topic) string
	Time() int64

	// Room returns a refusal unless a payer's budget has room for more bytes.
	Room(payer string, bytes int64) error
	Charge(payer string, bytes int64)
	// Record adds an event to the audit. t is nil for a subject of the group.
	Record(by *controlpb.Author, t *topic.Topic, group, detail string)
	// Changed tells agents that a topic's contract or registry has changed.
	Changed(t *topic.Topic)
}

// Action is what a caller may need a permission for, beyond seeing.
type Action uint8

// The actions.
const (
	Write  Action = iota // register, and set a level
	Delete               // delete, and set a mode
	Decide               // break a contract, and change a topic's settings
)

// Caller decides what somebody may do with the state as it is now.
type Caller interface {
	// Group names whose own subjects the caller sees. It is empty for none.
	Group() string
	// Sees reports whether a topic exists for the caller, and Until when that ends, or 0.
	Sees(t *topic.Topic) bool
	Until(t *topic.Topic) int64
	// Unasked reports whether the caller sees a topic only by a grant that its group has not agreed to.
	Unasked(t *topic.Topic) bool
	// Follows reports whether the topic's breaks concern the caller.
	Follows(t *topic.Topic) bool
	// Finds reports whether the topic is in the caller's catalogue.
	Finds(t *topic.Topic) bool
	// SeesUse reports whether the caller may know what a group does with a topic.
	SeesUse(group string, t *topic.Topic) bool
	// May returns a refusal, or nil. t is nil for the group's own subjects.
	May(a Action, t *topic.Topic) error
}

// sharePayer begins a payer that is a share. No group has a / in its name.
const sharePayer = "share/"

// PayingShare returns the share that a payer stands for, if it is no group.
func PayingShare(payer string) (share string, ok bool) { return strings.CutPrefix(payer, sharePayer) }
