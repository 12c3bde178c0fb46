package control

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Limits apply to the whole cluster, so one agent group could exhaust them for everyone. A budget is the part of a limit that a group may
// use. A group that reaches its budget gets the same answer as if the limit itself were reached.
//
// An operator can set a budget. Otherwise a default budget applies, but only while at least two groups can use the limit. The default is a
// quarter of what was free when the second group was added, or twice the group's usage at that time, whichever is greater. So no group is
// refused because another group is added, or because the cluster is upgraded.

// budget is a kind of budget. Snapshots contain its number.
type budget uint8

const (
	entriesBudget budget = iota
	segmentsBudget
	producersBudget
	transactionalBudget
	consumerGroupsBudget
	offsetsBudget
	topicsBudget
	partitionsBudget
	agentsBudget
	garbageBudget
	schemaBudget
	budgetKinds
)

// String returns the budget's name in metrics.
func (b budget) String() string {
	if b == garbageBudget {
		return "deletion-queue"
	}
	return budgetKindOf[b].name
}

// budgetKind describes a kind of budget.
type budgetKind struct {
	name    string           // the flag that sets the budget
	what    string           // what the budget counts, in the words that messages use
	writers bool             // only groups with a grant to produce can consume this resource
	option  limittext.Option // raises the cluster's limit; empty: none does
	limit   func(*base.Limits) int
	total   func(*State) int64                 // the usage of the whole cluster
	set     func(*controlpb.AgentGroup) *int64 // returns the budget that an operator has set; nil: the default applies
}

var budgetKindOf = [budgetKinds]budgetKind{
	entriesBudget: {
		"index-entries", "index entries", true, limittext.IndexEntries, func(l *base.Limits) int { return l.MaxIndexEntries },
		func(s *State) int64 { return s.index.entries + s.index.reserved() }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).IndexEntries },
	},
	segmentsBudget: {
		"segments", "segments", true, limittext.Segments, func(l *base.Limits) int { return l.MaxSegments },
		func(s *State) int64 { return int64(s.index.segments.used) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).Segments },
	},
	producersBudget: {
		"producers", "idempotent producers, one for each partition", true, limittext.Producers, func(l *base.Limits) int { return l.MaxProducers },
		func(s *State) int64 { return int64(s.producers.list.Len()) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).Producers },
	},
	transactionalBudget: {
		"transactional-ids", "transactional ids", false, limittext.TransactionalIDs, func(l *base.Limits) int { return l.MaxTransactionalIDs },
		// Only transactional ids with an open transaction count as usage, because idle ids can be evicted.
		func(s *State) int64 { return int64(s.transactions.open.Len()) },
		func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).TransactionalIds },
	},
	consumerGroupsBudget: {
		"consumer-groups", "consumer groups", false, limittext.Groups, func(l *base.Limits) int { return l.MaxGroups },
		func(s *State) int64 { return int64(s.allGroups()) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).ConsumerGroups },
	},
	offsetsBudget: {
		"offsets", "committed offsets", false, limittext.Offsets, func(l *base.Limits) int { return l.MaxOffsets },
		func(s *State) int64 { return int64(s.allOffsets()) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).Offsets },
	},
	topicsBudget: {
		"topics", "topics", true, limittext.Topics, func(l *base.Limits) int { return l.MaxTopics },
		func(s *State) int64 { return int64(s.topics.byName.Len()) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).Topics },
	},
	partitionsBudget: {
		"partitions", "partitions", true, limittext.Partitions, func(l *base.Limits) int { return l.MaxPartitions },
		func(s *State) int64 { return int64(s.index.partitions.Len() - s.deleted.partitions) },
		func(g *controlpb.AgentGroup) *int64 {
			if n := g.GetQuota().GetPartitions(); n > 0 {
				return &n
			}
			return nil
		},
	},
	agentsBudget: {
		"agents", "agents", false, limittext.Agents, func(l *base.Limits) int { return l.MaxSessions },
		func(s *State) int64 { return int64(s.sessions.live) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).Agents },
	},
	garbageBudget: {
		"segments", "objects that wait for deletion", false, limittext.Segments, func(l *base.Limits) int { return l.MaxSegments },
		func(s *State) int64 { return int64(s.garbage.objects.count) }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).Segments },
	},
	schemaBudget: {
		"schema-bytes", "bytes of schemas", false, "", func(*base.Limits) int { return schema.MaxClusterBytes },
		func(s *State) int64 { _, bytes := s.schemas.Size(); return bytes }, func(g *controlpb.AgentGroup) *int64 { return access.BudgetsOf(g).SchemaBytes },
	},
}

// fixedQueue reports whether b is the budget of a deletion queue that doesn't follow the limits of segments yet.
func (s *State) fixedQueue(b budget) bool {
	return b == garbageBudget && s.rules < base.DeletionQueueRules
}

// limitOf returns the cluster's limit of which a budget is a part.
func (s *State) limitOf(b budget) int {
	if s.fixedQueue(b) {
		return s.limits.MaxDeadObjects
	}
	return budgetKindOf[b].limit(&s.limits)
}

// setBudget returns the budget that an operator has set for a group, or nil if the default applies.
func (s *State) setBudget(g *controlpb.AgentGroup, b budget) *int64 {
	if s.fixedQueue(b) {
		return nil
	}
	return budgetKindOf[b].set(g)
}

// unlimited is the size of a budget that doesn't restrict its group.
const unlimited = base.Never

// budgetOf returns the size of a group's budget.
func (s *State) budgetOf(group string, b budget) int64 {
	if u := s.budgets.usage[group]; u != nil && u.pools[b] != nil {
		return s.pooledBudget(group, u, b)
	}
	g := s.access.Group(group)
	switch set := s.setBudget(g, b); {
	case set != nil && *set > 0:
		return *set
	case set != nil, group == "", !s.budgets.defaults[b].apply:
		return unlimited
	}
	floor, _ := s.budgets.floors.Get(floorKey(b, group))
	return max((int64(s.limitOf(b))-s.budgets.defaults[b].taken)/4, floor, 1)
}

// hasRoom reports whether a group stays within a budget if its usage grows by the given amount.
func (s *State) hasRoom(group string, b budget, more int64) bool {
	return s.budgets.used(group, b)+more <= s.budgetOf(group, b)
}

// overBudget refuses an operation that exceeds a group's budget.
func (s *State) overBudget(code int16, group string, b budget) base.Status {
	return base.Status{Code: code, Reason: s.budgetUse(group, b).String()}
}

// reviewBudgets turns the default budgets on or off. Call it after a change of grants, bindings or the version of the log's rules.
func (s *State) reviewBudgets() {
	for b := range budgetKinds {
		s.reviewBudget(b)
	}
}

func (s *State) reviewBudget(b budget) {
	if s.rules < base.BudgetRules || (b == schemaBudget && s.rules < base.SchemaRules) {
		return
	}
	groups, writers := s.access.CountGroups()
	apply := groups > 1
	if budgetKindOf[b].writers {
		apply = writers > 1
	}
	if apply == s.budgets.defaults[b].apply {
		return
	}
	s.budgets.defaults[b] = budgetDefault{}
	s.budgets.dropFloors(b)
	if apply {
		s.beginDefault(b)
	}
}

func (s *State) beginDefault(b budget) {
	s.budgets.defaults[b] = budgetDefault{apply: true, taken: budgetKindOf[b].total(s)}
	for group, u := range s.budgets.usage {
		s.budgets.raiseFloor(floorKey(b, group), 2*u.of[b])
	}
	if b != agentsBudget {
		return
	}
	for binding, sessions := range s.sessions.byBinding {
		s.budgets.raiseFloor(bindingFloorKey(binding), 2*int64(len(sessions)))
	}
}

// MaxAgents returns how many agents a binding admits. 0 means that only the cluster's limit applies. A default applies while there are at
// least two groups. It is a tenth of the cluster's limit or, if that is more, twice the agents that the binding had when the second group
// was added.
func (s *State) MaxAgents(b *controlpb.Binding) int64 {
	if b.GetMaxAgents() > 0 || !s.budgets.defaults[agentsBudget].apply {
		return int64(b.GetMaxAgents())
	}
	floor, _ := s.budgets.floors.Get(bindingFloorKey(b.GetName()))
	return max(int64(s.limits.MaxSessions)/10, floor, 1)
}

// RowsPerSecond returns how many commit rows a group may send per second. 0 means no limit.
func (s *State) RowsPerSecond(group string) int64 {
	g := s.access.Group(group)
	return g.GetBudgets().GetRows()
}

// GroupBudgets returns how much of its budgets a group uses, or nil if there is no such group.
func (s *State) GroupBudgets(group string) (all []*controlpb.BudgetUse) {
	if group == "" || !s.isGroup(group) {
		return nil
	}
	g := s.access.Group(group)
	for b := range budgetKinds {
		kind := &budgetKindOf[b]
		if b == garbageBudget { // its flag sets the budget of segments too, which has the row
			continue
		}
		u := &controlpb.BudgetUse{Group: group, Name: kind.name, Used: s.budgets.used(group, b), Set: kind.set(g) != nil, Pool: s.poolFor(group, b)}
		if most := s.budgetOf(group, b); most != unlimited {
			u.Limit = most
		}
		all = append(all, u)
	}
	return all
}

// isGroup reports whether an agent group exists: the access config describes it, or it has a binding, an accepted grant or any usage.
func (s *State) isGroup(name string) bool {
	u := s.budgets.usage[name]
	return s.access.KnowsGroup(name) || (u != nil && u.of != [budgetKinds]int64{})
}

// AgentGroupNames returns the sorted names of all groups that the access config describes, or that have a binding, accepted grant or usage.
func (s *State) AgentGroupNames() (names []string) {
	names = slices.Concat(s.names.ByID, s.access.KnownGroups()) // s.names may lack a group known only by a grant from a share's owner
	return base.Sorted(slices.DeleteFunc(names, func(name string) bool { return !s.isGroup(name) }))
}
