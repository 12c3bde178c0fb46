package control

import (
	"sync"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// State holds all data on which the control plane bases its decisions. Each part is declared in the file named beside it.
//
// State has the exported methods, and the operations that span several parts. Parts don't know each other, with three exceptions. A part
// may point to names to look up names, to budgets to charge a group for what it stores, and to schedule to set timers.
//
// A snapshot needs cheap copies of the data. So the data is in arrays of package cow, in ordered maps that copy on write, or behind
// pointers that carry the snapshot generation in which they were made. The plain maps are indexes into that data. Reading a snapshot
// rebuilds them, and no decision depends on their order.
//
// The iterators of State, such as Topics and Groups, allow the state to change between two values. So a long list can be read
// in parts, while commands are applied. Entries that are added or removed meanwhile may be missing.
//
// State also has the methods of access.Reader, such as Allow, Rights and Audit. Package access points into the State, so a State must
// not be copied.
type State struct {
	_ [0]sync.Mutex // makes go vet report copies

	limits   base.Limits            // base/limits.go
	rules    uint32                 // rules.go: see Rules
	versions versions               // rules_features.go
	gen      uint64                 // snapshot.go: rises with every snapshot
	clock    base.Clock             // base/clock.go
	schedule cow.Sorted[base.Timer] // apply_schedule.go

	// Scratch memory for commits. It holds no replicated data.
	rows       []segment.Row // commit.go
	prefetched uint64        // commit_prefetch.go

	// The state time before the last elections in a row. It is no replicated data: only a leader needs it, which has applied its election.
	servedUntil int64 // apply.go

	// Access control and the audit. access_lookups.go and access_effects.go connect them with the rest of the state.
	access          *access.State
	*readerOfAccess // embeds the read-only methods of the field access

	// The names of groups and shares, the agents' sessions, and the resources that they use.
	names    *base.Names  // base/names.go
	budgets  *budgets     // budgets_usage.go
	sessions sessionTable // sessions.go
	meter    meterTable   // meter.go

	// Topics, the index of their records, and the background work on those records.
	topics    topicTable    // topics.go
	deleted   deletedTopics // topics_deleted.go
	index     recordIndex   // index.go
	tasks     taskTable     // tasks.go
	garbage   deletionQueue // tasks_deletion.go
	leftovers leftoverTable // remnants.go
	tables    tableCatalog  // tables.go
	mirrors   mirrorTable   // mirrors.go

	erasures erasureBook // erasures.go
	late     lateTable   // late.go

	departures departureTable // sessions_roles.go

	// The state that Kafka's clients keep in the cluster.
	producers    producerTable     // producers.go
	issuer       idIssuer          // producers_ids.go
	transactions transactionTable  // transactions.go
	groups       groupTable        // consumer_groups.go
	shareGroups  shareGroupTable   // share_groups.go
	configs      resourceConfigs   // resource_configs.go
	schemas      registry.Registry // schemas.go
}

// readerOfAccess is an unexported alias, so that State can embed access.Reader and its methods without exporting a field.
type readerOfAccess = access.Reader

// NewState returns the empty state of a cluster. It does not validate the limits.
func NewState(limits base.Limits) *State {
	schedule := base.NewSchedule()
	names := &base.Names{IDs: map[string]uint16{}}
	budgets := &budgets{usage: map[string]*usage{}, pools: map[string]*usage{}, names: names}
	s := &State{
		limits:   limits,
		schedule: schedule,
		names:    names,
		budgets:  budgets,
		sessions: newSessionTable(names, budgets, schedule),
		topics:   topicTable{byID: map[topic.ID]*topicEntry{}, byHash: map[uint64]topic.ID{}, byUnifiedName: map[string][]string{}},
		deleted:  deletedTopics{partitionsIn: base.Counts{}, budgets: budgets, schedule: schedule},
		index: recordIndex{
			partitions: cow.NewList[partition](), segments: segmentTable{free: cow.None},
			names: names, budgets: budgets, schedule: schedule,
		},
		tasks:     taskTable{last: firstTask, schedule: schedule},
		garbage:   deletionQueue{leased: map[uint64]uint64{}, groupIDs: map[string]uint32{}, budgets: budgets},
		meter:     meterTable{rowsIn: base.Counts{}, totalsIn: base.Counts{}},
		tables:    newTableCatalog(),
		mirrors:   mirrorTable{ofSource: topicLists{}, ofKafka: topicLists{}, ofGroup: topicLists{}, inShare: topicLists{}, failedOver: topicLists{}},
		erasures:  newErasureBook(schedule),
		late:      lateTable{byTarget: map[topic.ID][]string{}},
		producers: newProducerTable(budgets),
		issuer:    idIssuer{next: firstProducer, rangeStart: firstProducer, names: names},
		transactions: transactionTable{
			last: segment.FirstTransaction - 1, byProducer: map[int64]string{}, eviction: newTransactionalIDs(),
			budgets: budgets, schedule: schedule,
		},
		groups:      groupTable{budgets: budgets, schedule: schedule},
		shareGroups: shareGroupTable{inFlight: base.Counts{}, budgets: budgets, schedule: schedule},
		configs:     newResourceConfigs(),
	}
	s.access = access.New(access.Host{
		Limits: &s.limits, Rules: &s.rules, Clock: &s.clock, Names: names, Schedule: schedule, Lookups: accessHost{s}, Effects: accessHost{s},
	})
	s.schemas = registry.New(registryHost{accessHost{s}})
	s.readerOfAccess = &s.access.Reader
	s.index.retentionOf, s.index.heldUntil, s.index.heldStart = s.retentionOf, s.heldUntil, s.heldStart
	return s
}

// parts lists the kinds of state that implement base.Part, in the order of their sections in a snapshot. A new part goes at the end.
func (s *State) parts() []base.Part {
	a := s.access.Parts()
	return []base.Part{
		a.Users, a.ACLs, a.Sharing, a.Invitations, &s.tables, a.TableLogins, &s.configs, shareGroupsPart{s}, a.Labels, &s.schemas, mirrorsPart{s}, a.File, a.Revocations, a.Guests,
		followedPart{s}, a.Suspension, a.Encryption, hashesPart{s}, &s.erasures, &s.departures, a.Pair, &s.late,
	}
}

// Meta identifies the cluster and its incarnation.
func (s *State) Meta() base.Meta { return s.limits.Meta }

// Limits returns the limits in effect.
func (s *State) Limits() base.Limits { return s.limits }

// Time returns the state time in Unix milliseconds.
func (s *State) Time() int64 { return s.clock.StateTime }

// Frozen reports whether the state's clock is frozen. It stays frozen until a person confirms that the leader's clock is right.
func (s *State) Frozen() bool { return s.clock.Frozen }

// Term returns the term of the last leader.
func (s *State) Term() uint64 { return s.clock.Term }

// ElectedAt returns the state time at which the leader's term began.
func (s *State) ElectedAt() int64 { return s.clock.ElectedAt }

// Outage returns for how many milliseconds the log had nothing but elections before the leader's term. That includes time in which the
// cluster was idle. No command's result may depend on it.
func (s *State) Outage() int64 { return s.clock.ElectedAt - s.servedUntil }
