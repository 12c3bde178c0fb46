package control

import (
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Many clients commit only the offset after the last record that they have read. In a quiet partition, the gap of a failover would then
// count as lag until the next record arrives.

// pastGap returns a committed offset as it is stored: one in a failover's gap becomes the end of the gap.
func (s *State) pastGap(partition string, o CommittedOffset) CommittedOffset {
	at, _ := s.mirrors.positions.Get(partition)
	if s.rules >= base.FailoverOffsetRules && at.GetNext() <= int64(o.Offset) && int64(o.Offset) < at.GetResumed() {
		// The gap may have a later leader epoch than the last record. With the record's epoch, Java's consumer would see a truncation.
		o.Offset, o.LeaderEpoch = topic.Offset(at.GetResumed()), mirroring.NoEpoch
	}
	if end, inGap := s.endOfPairGap(partition, int64(o.Offset)); inGap {
		o.Offset, o.LeaderEpoch = topic.Offset(end), mirroring.NoEpoch
	}
	return o
}

// moveOffsetsPastGaps applies pastGap to the offsets that are already committed in a topic.
func (s *State) moveOffsetsPastGaps(id topic.ID) {
	prefix := string(id[:])
	for key := range base.Each(&s.groups.byTopic, prefix) {
		name, found := strings.CutPrefix(key, prefix)
		if !found {
			return
		}
		g, _ := s.groups.byName.Get(name)
		var moved []string
		for partition, o := range base.Each(&g.offsets, prefix) {
			if !strings.HasPrefix(partition, prefix) {
				break
			}
			if s.pastGap(partition, o) != o {
				moved = append(moved, partition)
			}
		}
		for _, partition := range moved {
			g = s.groups.mut(name, s.gen)
			o, _ := g.offsets.Get(partition)
			s.groups.setOffset(g, partition, s.pastGap(partition, o), s.clock.StateTime, s.limits.OffsetsRetention)
		}
	}
}
