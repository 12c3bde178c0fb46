package control

import (
	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/limit"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// State holds everything that the control plane decides by.
//
// A snapshot needs cheap copies of the data. So the data is in arrays of package cow, in ordered maps that
// copy on write, or behind pointers that carry the generation in which they were made. The plain maps are
// indexes into that data. Reading a snapshot rebuilds them, and no decision depends on their order.
type State struct {
	limits Limits
	gen    uint64 // rises with every snapshot

	time      int64
	frozenAt  int64 // the clock while frozen
	frozen    bool
	electedAt int64
	term      uint64
	rules     uint32                    // see Rules
	nodeRules btree.Map[string, uint32] // that each control node understands
	level     uint32                    // the feature level that agents need

	names   []string // of shares and agent groups, by name id
	nameIDs map[string]uint16
	shares  btree.Map[string, share]

	// Authorization. accessVersion rises with each change; grantsOf is derived from grants.
	accessVersion    uint64
	agentGroups      btree.Map[string, *controlpb.AgentGroup]
	grants           btree.Map[string, *grant]
	grantsOf         map[string]*grantIndex // by group
	bindings         btree.Map[string, *binding]
	operatorBindings int // bindings made by operators
	enforcement      enforcement
	budgets          budgets
	index            accessIndex
	joinTokens       btree.Map[string, *controlpb.JoinToken] // by hash
	gossip           btree.Map[string, *gossipKeys]          // by group

	audit       btree.Map[uint64, *controlpb.AuditEvent] // by number, oldest first
	auditQueues auditQueues
	nextEvent   uint64

	meter      btree.Map[string, []int64] // usage that agents reported, by meterKey; the lists are immutable
	reported   btree.Map[string, []int64] // totals that each session reported for each share, by reportedKey
	meterSince int64                      // start of the first session that reported usage; 0: none

	topics            btree.Map[string, *topicEntry] // by name
	topicByID         map[topic.ID]*topicEntry
	byUnifiedName     map[string][]string // sorted topic names, by topic.Unified
	partitions        cow.List[partition, *partition]
	deletedPartitions []uint32                         // slots in partitions, of purged topics whose entries are not freed yet; oldest first
	deleted           btree.Map[string, *deletedTopic] // that can be restored, by topic id
	deletedCount      int                              // their partitions
	keptOffsets       int                              // their committed offsets
	keptBy            btree.Map[string, struct{}]      // consumer groups with such offsets, as heldBy and topic id; derived
	nextPartition     uint64

	blocks    cow.Pool[extent]
	segments  segmentTable
	dead      btree.Map[uint64, DeadObject] // the deletion queue, by garbageKey
	garbage   []shareUsage                  // in the deletion queue, by the name id of the share; derived from dead
	nextDead  uint64
	entries   int64
	liveBytes int64

	reports btree.Map[string, report] // of agents whose consumers can't go on, by reportKey

	tasks    btree.Map[uint64, *lease] // that workers have, by number
	nextTask uint64                    // the last number given

	producers     cow.List[producer, *producer] // least recently used first
	producerIDs   cow.List[idEntry, *idEntry]   // least recently used first
	producerAt    map[producerKey]uint32        // slots in producers
	producersOf   producerLists                 // slots in producers, by partition; derived
	idAt          map[int64]uint32              // slots in producerIDs
	idsByGroup    idLists                       // slots in producerIDs, by the group that owns the id
	foreignIDs    map[foreignProducer]int64     // internal ids of producers whose ids another cluster issued
	nextProducer  int64                         // the next number to issue
	rangeStart    int64                         // numbers from here to nextProducer are issued
	oldRangeEnd   int64                         // so are those from firstProducer to here, issued under rules 0 and 1
	issueMarks    []issueMark
	firstRestored int64 // lower numbers were issued before the last restore

	transactionals   btree.Map[string, *transactional]
	transactionalOf  map[int64]string          // transactional ids by their producer ids
	transactionalIDs transactionalIDs          // derived
	open             btree.Map[uint64, string] // transactional ids with an open transaction, by its number; derived
	nextTransaction  uint64                    // the last number given
	undecided        int64                     // partitions of open transactions that have records; derived
	abortedKept      int64                     // aborted transactions that readers must know, of all partitions; derived
	held             btree.Map[string, string] // transactional ids whose open transactions hold an offset, by heldKey; derived
	pendingCount     int                       // their number; derived
	lastSent         int64                     // the last number given to an offset of a consumer group, see nextSent

	sessions     btree.Map[uint64, *session]
	live         int // sessions that have not ended
	nextSession  uint64
	firstSession uint64                  // sessions from here to nextSession are this cluster's for sure; 0: none
	nodes        btree.Map[string, node] // by group and agent
	nextNode     int32

	groups        btree.Map[string, *group]
	offsets       int                         // committed offsets of all groups
	subscribed    int                         // topics in the subscriptions of all groups; derived
	records       btree.Map[int64, recordKey] // of __consumer_offsets, by offset
	nextRecord    int64
	groupsByTopic btree.Map[string, struct{}] // groups with offsets of a topic, as topic id and group name; derived from groups

	schedule *btree.BTreeG[timer]
}

// NewState returns the empty state of a cluster. It does not validate the limits.
func NewState(limits Limits) *State {
	return &State{
		limits:           limits,
		nameIDs:          map[string]uint16{},
		grantsOf:         map[string]*grantIndex{},
		budgets:          budgets{usage: map[string]*usage{}},
		auditQueues:      newAuditQueues(),
		topicByID:        map[topic.ID]*topicEntry{},
		byUnifiedName:    map[string][]string{},
		partitions:       cow.NewList[partition](),
		segments:         segmentTable{free: cow.None},
		producers:        cow.NewList[producer](),
		producerIDs:      cow.NewList[idEntry](),
		producerAt:       map[producerKey]uint32{},
		producersOf:      newProducerLists(),
		idAt:             map[int64]uint32{},
		idsByGroup:       newIDLists(),
		foreignIDs:       map[foreignProducer]int64{},
		nextProducer:     firstProducer,
		rangeStart:       firstProducer,
		nextSession:      1,
		nextTask:         firstTask,
		transactionalOf:  map[int64]string{},
		transactionalIDs: newTransactionalIDs(),
		nextTransaction:  segment.FirstTransaction - 1,
		nextNode:         1,
		schedule:         newSchedule(),
		index:            newAccessIndex(),
	}
}

// Result is the answer to a command. It shares data with the state: callers must not change it.
type Result struct {
	// Code is Kafka's error code; 0 is success. Only Reply says what became of a commit.
	Code int16
	// Reason explains Code to people. It may be empty.
	Reason string
	// Codes answers CommitOffsets, DeleteOffsets and JoinTransaction, with one code for each offset in the command.
	Codes []int16
	// Reply answers a commit.
	Reply segment.Reply
	// Login answers a login; nil when Code is not 0.
	Login *controlpb.LoginResponse
	// ProducerID and ProducerEpoch answer InitProducer, InitTransactions and EndTransaction.
	ProducerID    int64
	ProducerEpoch int16
	// TopicID answers CreateTopic: the id of the new topic, or of the existing one with that name.
	TopicID topic.ID
	// Binding answers ConsumeToken.
	Binding *controlpb.Binding
	// Task answers LeaseTask. Its Number is 0 if there is nothing to do.
	Task Task
	// LeaseOver says that a task's result came too late and changed nothing.
	LeaseOver bool
	// LogStart answers DeleteRecords.
	LogStart topic.Offset
	// Skipped answers Skip.
	Skipped Skipped
	// Events are for watchers, in order.
	Events []segment.Event
}

// clock is the time by which things expire.
func (s *State) clock() int64 {
	if s.frozen {
		return s.frozenAt
	}
	return s.time
}

// tooManyNames refuses a command that needs a new name id.
func (s *State) tooManyNames() status {
	return overLimit(kafka.PolicyViolation, limit.Names, s.limits.MaxNames, "the cluster has had %d names of groups and shares", len(s.names))
}

// nameID returns the id of a name. It assigns one to a new name if MaxNames allows.
func (s *State) nameID(name string) (uint16, bool) {
	if w, ok := s.nameIDs[name]; ok {
		return w, true
	}
	if len(s.names) >= s.limits.MaxNames {
		return 0, false
	}
	w := uint16(len(s.names))
	s.names = append(s.names, name)
	s.nameIDs[name] = w
	return w, true
}
