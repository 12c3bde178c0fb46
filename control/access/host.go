package access

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Lookups is what this package reads of the rest of the state. Callers must not change the results.
type Lookups interface {
	// Topic and TopicWithID return a topic that is not deleted, or nil.
	Topic(name string) *topic.Topic
	TopicWithID(id topic.ID) *topic.Topic
	// TopicForClients finds a topic by name. It also finds __consumer_offsets (base.OffsetsTopic), which the state doesn't store.
	TopicForClients(name string) (topic.Topic, bool)
	// Topics yields the stored topics, sorted by name. The state may change during the iteration.
	Topics() iter.Seq[*topic.Topic]
	// HasDeletedTopics reports whether a share has deleted topics that can still be restored.
	HasDeletedTopics(share string) bool
	// IsEmpty reports whether the index has no object of a share.
	IsEmpty(share string) bool
	// PlainObjects returns how many of a share's objects are not encrypted.
	PlainObjects(share string) int64
	HasTable(id topic.ID) bool
	// Mirror returns the mirror with a topic's name, or nil if the topic is not a mirror. MirrorsFrom lists, for each wanted share, the
	// mirrors that have records of that share, sorted by name and without their readers.
	Mirror(topic string) *mirrorpb.Mirror
	MirrorsFrom(wanted func(share string) bool, visited func(int)) map[string][]*mirrorpb.Status
	// MirrorsIn yields the mirrors of a share, each with the id of its Family.
	MirrorsIn(share string) iter.Seq2[Relative, string]
	HasMirrors() bool
	Family(id string) Family
	// FieldWords returns the words by which a search finds the fields of a topic's schema, and whether people without a grant may search them.
	FieldWords(id topic.ID) (words string, listed bool)

	// IsOthersSession reports whether a session exists and belongs to an agent other than the named agent. Every commit asks this.
	IsOthersSession(session uint64, group, agent string) bool
	// Agents yields the agents that are logged in. The state may change during the iteration.
	Agents() iter.Seq[Agent]
	CountAgents(group string) int32
	// DescribeAgents names some of the agents for which the function returns true. The result is empty if there are none.
	DescribeAgents(which func(Agent) bool) string

	// OwnerOf returns the agent group that first used a consumer group or share group, or "".
	OwnerOf(consumerGroup string) string
	// ReadsOwnShare reports whether a consumer group or share group reads a share that the person owns.
	ReadsOwnShare(r Rights, consumerGroup string) bool
	// UsesIDs reports whether any consumer group id or transactional id begins with a prefix.
	UsesIDs(prefix string) bool
	// OthersUseIDs reports whether another agent group has a consumer group, share group, group config or transactional id that begins with a
	// prefix. If the given group has never had agents (hadAgents is false), every id with the prefix counts as another group's.
	OthersUseIDs(group, prefix string, hadAgents bool) bool

	// IsGroup reports whether a group has stored settings, a grant or a binding, or uses part of a budget. GroupNames lists such groups.
	IsGroup(name string) bool
	GroupNames() []string
	// HasConsumerGroups reports whether any consumer group counts against the budget of an agent group.
	HasConsumerGroups(group string) bool
}

// Effects is what a change of access does to the rest of the state. Only commands cause effects. An effect may call the State again,
// for example to record an event.
type Effects interface {
	// EndSessions ends the sessions of the agents for which end returns true, oldest first. EndSessionsBy does the same, but only for the
	// sessions of one binding.
	EndSessions(end func(Agent) bool)
	EndSessionsBy(binding string, end func(Agent) bool)

	// ReviewBudgets turns on or off the default budgets, which limit groups that have no budgets set. They apply only while several groups
	// use the cluster. Call it after a change of grants, bindings or the version of the log's rules.
	ReviewBudgets()
	// AssignPool decides which budgets of a group count against a pool. Call it after a change of the group's budgets, or of
	// groupOrigin.sponsor, the share whose owner has invited the group.
	AssignPool(group string)
	// BeginPools puts the invited groups of an upgraded cluster into pools.
	BeginPools()

	// CreateTopic creates the topic that an approved request for a grant asks for.
	CreateTopic(c *controlpb.CreateTopicCommand) base.Status

	// ForgetGroup calls ForgetGroup of every base.Part, including the Parts of this package.
	ForgetGroup(name string)
	// DropConsumersOf deletes the consumer groups, share groups, configs and transactional ids of a deleted group. It keeps the consumer
	// groups and share groups for which used returns true.
	DropConsumersOf(group string, used func(id string) bool)
	// ReleaseGroup frees the node ids and budgets of a deleted group. Its metered usage is kept apart from a later group with its name.
	ReleaseGroup(name, sponsor string)

	// DropTopicsOf purges the deleted topics of a removed share, and forgets its tables.
	DropTopicsOf(share string)
	// ReleaseShare frees the budget pool of a removed share. Its metered usage is kept apart from a later share with its name.
	ReleaseShare(name string)
	// DropTasksOf ends the tasks of a removed share, and forgets its garbage. share is the id of the share's name in base.Names.
	DropTasksOf(share uint16)
}

// Agent is an agent that is logged in.
type Agent struct {
	Group string
	Roles []string
	Level uint32 // its feature level
}
