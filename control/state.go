package control

import (
	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// State holds all data on which the control plane bases its decisions. Each part is declared in the file named beside it.
//
// State has the exported methods, and the operations that span several parts. Parts don't know each other, with three exceptions: a
// part may hold pointers to names, budgets and schedule, to look up names, to charge what it stores to a group, and to set timers.
//
// A snapshot needs cheap copies of the data. So the data is in arrays of package cow, in ordered maps that
// copy on write, or behind pointers that carry the generation in which they were made. The plain maps are
// indexes into that data. Reading a snapshot rebuilds them, and no decision depends on their order.
type State struct {
	limits   Limits               // limits.go
	rules    uint32               // rules.go: see Rules
	versions versions             // rules_features.go
	gen      uint64               // snapshot.go: rises with every snapshot
	clock    stateClock           // clock.go
	schedule *btree.BTreeG[timer] // apply_schedule.go

	// Memory that commits use, and no data.
	rows       []segment.Row // commit.go
	prefetched uint64        // commit_prefetch.go

	// Who may do what, and what they did.
	names    *nameTable   // names.go
	access   accessConfig // access.go
	budgets  *budgets     // budgets_usage.go
	sessions sessionTable // sessions.go
	audit    auditLog     // audit.go
	meter    meterTable   // meter.go

	// What Kafka's clients may do, and how accounts arrange sharing.
	users       userTable       // users.go
	acls        aclTable        // acls.go
	sharing     sharingTable    // sharing.go
	invitations invitationTable // invitations.go

	// Where the records are.
	topics  topicTable    // topics.go
	deleted deletedTopics // topics_deleted.go
	index   recordIndex   // index.go
	tasks   taskTable     // tasks.go
	garbage deletionQueue // tasks_deletion.go
	erasure erasureTable  // erasure.go
	tables  tableCatalog  // tables.go

	tableLogins tableLogins // table_logins.go

	// What Kafka's clients keep here.
	producers    producerTable    // producers.go
	issuer       idIssuer         // producers_ids.go
	transactions transactionTable // transactions.go
	groups       groupTable       // consumer_groups.go
	shareGroups  shareGroupTable  // share_groups.go
	configs      resourceConfigs  // resource_configs.go
}

// NewState returns the empty state of a cluster. It does not validate the limits.
func NewState(limits Limits) *State {
	schedule := newSchedule()
	names := &nameTable{ids: map[string]uint16{}}
	budgets := &budgets{usage: map[string]*usage{}, pools: map[string]*usage{}, names: names}
	return &State{
		limits:   limits,
		schedule: schedule,
		names:    names,
		access:   accessConfig{grantsOf: map[string]*grantIndex{}, index: newAccessIndex(), names: names, schedule: schedule},
		budgets:  budgets,
		sessions: newSessionTable(names, budgets, schedule),
		audit:    auditLog{queues: newAuditQueues()},
		topics:   topicTable{byID: map[topic.ID]*topicEntry{}, byUnifiedName: map[string][]string{}},
		deleted:  deletedTopics{partitionsIn: counts{}, budgets: budgets, schedule: schedule},
		index: recordIndex{
			partitions: cow.NewList[partition](), segments: segmentTable{free: cow.None},
			names: names, budgets: budgets, schedule: schedule,
		},
		tasks:     taskTable{last: firstTask, schedule: schedule},
		garbage:   deletionQueue{budgets: budgets},
		meter:     meterTable{rowsIn: counts{}, totalsIn: counts{}},
		tables:    newTableCatalog(),
		producers: newProducerTable(budgets),
		issuer:    idIssuer{next: firstProducer, rangeStart: firstProducer, names: names},
		transactions: transactionTable{
			last: segment.FirstTransaction - 1, byProducer: map[int64]string{}, eviction: newTransactionalIDs(),
			budgets: budgets, schedule: schedule,
		},
		groups:      groupTable{budgets: budgets, schedule: schedule},
		shareGroups: shareGroupTable{inFlight: counts{}, budgets: budgets, schedule: schedule},
		configs:     newResourceConfigs(),
		users:       newUserTable(),
		acls:        newACLTable(),
		sharing:     newSharingTable(),
		invitations: newInvitationTable(),
	}
}

// Meta identifies the cluster and its incarnation.
func (s *State) Meta() Meta { return s.limits.Meta }

// Limits returns the limits in effect.
func (s *State) Limits() Limits { return s.limits }
