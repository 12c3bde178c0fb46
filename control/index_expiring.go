package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Expiring counts the records that a retention would remove from a topic at the time now, whatever the topic's configs are. It follows
// the rule of nextRetention, and gives up after most index entries. It calls visited as paced.Read describes.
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
		visited(base.EachPart) // the reader doesn't report a part that the loop has left
	}
	count.Complete = true
	return count
}
