package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Expiring counts the records that the given retention limit would remove from a topic at the time now, ignoring the topic's own configs.
// It must agree with nextRetention. It gives up once it has counted as many index entries as the parameter most allows. It reports its
// progress to visited, which may unlock the state for a while (see paced.Read).
func (s *State) Expiring(t *topic.Topic, limit *controlpb.Retention, now int64, most int, visited func(int)) *controlpb.Expiring {
	var reader entryReader
	count := &controlpb.Expiring{}
	for i := range t.Partitions {
		at := topic.Partition{Topic: t.ID, Index: i}
		left, _ := s.StoredBytes(at)
		before := count.Records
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
		count.PartitionRecords = append(count.PartitionRecords, count.Records-before)
		// visited pauses this scan after a number of index entries. If the loop above ends early, entryReader doesn't tell visited about the
		// last entries that it has read. So count them here, or the scan would pause too rarely.
		visited(base.EachPart)
	}
	count.Complete = true
	return count
}
