package control

import "github.com/isthmusdata/isthmus/control/base"

// One group usually copies the mirrors of many owners, and any of them could use up its budgets. So each share has a reserve: its mirrors
// go on beyond a budget while the group uses less than an eighth of that budget in the share. Only operators create shares. All reserves
// together are as large as the budget, so that a group can't fill the cluster.

const reservePart = 8

// withReserve returns the size of a group's budget for the mirrors of a share, in which the group already uses inShare.
func (s *State) withReserve(group string, b budget, inShare int64) int64 {
	most := s.budgetOf(group, b)
	if s.rules < base.FilterRules || most > unlimited/2 || s.poolFor(group, b) != "" {
		return most
	}
	left := max(most/reservePart, 1) - inShare
	return max(most, min(2*most, s.budgets.used(group, b)+left))
}

// withReserve returns a copy of a placement whose budgets include the reserve of its share.
func (pl *placement) withReserve() *placement {
	s, wider := pl.state, *pl
	group := s.names.ByID[pl.group]
	wider.maxEntries = s.withReserve(group, entriesBudget, pl.usage.entriesIn[pl.share])
	wider.maxSegments = s.withReserve(group, segmentsBudget, pl.usage.segmentsIn[pl.share])
	return &wider
}

// budgetToGrow checks that the group that has created a topic may have more partitions in it.
func (s *State) budgetToGrow(t *topicEntry, more int) base.Status {
	if u := s.budgets.usage[t.creator]; u != nil && s.mirrors.readOnly(t.topic.ID) != nil {
		most := s.withReserve(t.creator, partitionsBudget, int64(u.partitionsIn[t.topic.Share]))
		if u.of[partitionsBudget]+int64(more) <= most {
			return base.Status{}
		}
	}
	return s.checkPartitionQuota(t.creator, more)
}
