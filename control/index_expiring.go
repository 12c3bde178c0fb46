package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Expiring counts the records that the given retention limit would remove from a topic at the time now, ignoring the topic's own configs.
// It follows the rule of nextRetention. The parameter most limits how many index entries it counts: beyond that, it gives up. It calls
// visited as paced.Read describes.
func (s *State) Expiring(t *topic.Topic, limit *controlpb.Retention, now int64, most int, visited func(int)) *controlpb.Expiring {
	var reader entryReader
	count := &controlpb.Expiring{}
	for i := range t.Partitions {
		at := topic.Partition{Topic: t.ID, Index: i}
		left, _ := s.StoredBytes(at)
		for e := range reader.from(s, at, 0, visited) {
			left -= int64(e.length)
			tooOld := limit.GetMs() >= 0 && max(now-e.committed, 0) >= limit.GetMs()
			tooMuch := limit.GetBytes() >= 0 && left >= limit.GetBytes()
			if !tooOld && !tooMuch {
				break
			}
			if most--; most < 0 {
				return count
			}
			count.Records += min(int64(e.records), e.end()-reader.p.logStart)
		}
		// entryReader doesn't call visited for the entries that it had read when the loop above stopped.
		visited(base.EachPart)
	}
	count.Complete = true
	return count
}
