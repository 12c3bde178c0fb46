package control

import (
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// A failover continues from a standby's copy, which may lack the last records. Readers with their own checkpoints may have seen their
// offsets, so new records follow after a gap.

// skipLostOffsets ends each partition with a gap. Mirrors get none, because they take the offsets of their sources.
func (s *State) skipLostOffsets(now int64) {
	for _, name := range s.topics.byName.Keys() {
		t, _ := s.topics.byName.Get(name)
		if s.mirrors.readOnly(t.topic.ID) != nil {
			continue
		}
		for i, slot := range t.slots {
			s.skipTo(t, i, mirroring.ResumeAt(s.recentEnds(s.index.partitions.At(slot)), now), &Result{})
		}
		s.moveOffsetsPastGaps(t.topic.ID)
	}
}

// recentEnds describes a partition's rate before the state's time, as a mirror would have noted it. An entry has only the time of its last
// commit, so a merged one makes the rate too high rather than too low.
func (s *State) recentEnds(p *partition) *mirrorpb.Position {
	now := s.clock.StateTime
	since, used := now-mirroring.RateWindow, int64(0)
	first := true
	for _, e := range p.all(&s.index.blocks) {
		if _, gap := e.gapPayer(); gap || e.committed <= now-mirroring.RateWindow {
			first = false
		} else if first && p.entries > 1 { // the partition is younger than the window, or retention has removed the rest
			since, first = min(e.committed, now-1000), false
		} else {
			used += e.end() - e.base
		}
	}
	return &mirrorpb.Position{Next: p.end, SourceEnds: []int64{p.end - used, p.end}, SourceTimes: []int64{since, now}}
}

// endOfPairGap returns the end of the gap that an offset is in, if the pair's last failover has left one there.
func (s *State) endOfPairGap(key string, offset int64) (end int64, inGap bool) {
	failover := s.Pair().GetFailover()
	if failover == nil {
		return 0, false
	}
	id := partitionOfKey(key)
	p, _ := s.partition(id)
	if p == nil || p.entries == 0 || offset < p.first(&s.index.blocks).base || offset >= p.end || s.mirrors.readOnly(id.Topic) != nil {
		return 0, false
	}
	for _, e := range p.from(&s.index.blocks, p.find(&s.index.blocks, offset)) {
		if _, gap := e.gapPayer(); !gap || e.epoch <= failover.GetIncarnation() {
			break
		}
		end, inGap = e.end(), true
	}
	return end, inGap
}

// copyingGroups returns the groups that copy mirrors of this cluster's topics.
func (s *State) copyingGroups() (groups []string) {
	for _, m := range s.mirrors.byID.Values() {
		if !fromKafka(m) && m.GetState() != promoted {
			groups = append(groups, m.GetSettings().GetGroup())
		}
	}
	return groups
}

// Unpair removes the pair from a restored state whose shares have moved to buckets that the pair doesn't know.
func (s *State) Unpair() { s.access.RemovePair("restore") }
