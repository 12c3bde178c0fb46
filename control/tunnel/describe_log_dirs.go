package tunnel

import (
	"context"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// LogDir is the name of the only log directory: records are in the share's bucket.
const LogDir = "object-storage"

// describeLogDirs answers DescribeLogDirs.
//
// Answers with the stored bytes of the requested partitions, in one directory with the name
// LogDir. Like Apache Kafka, it leaves out partitions that do not exist for the caller. Agents
// request only the partitions for which they advertise themselves as the leader.
func (t *Tunnel) describeLogDirs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeLogDirsRequest)
	dir := kmsg.NewDescribeLogDirsResponseDir()
	dir.Dir = LogDir
	resp := kmsg.NewPtrDescribeLogDirsResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		if f := t.authorizeCluster(s, c); f != nil {
			resp.ErrorCode = f.code
			return
		}
		add := func(tp topic.Topic, partitions iter.Seq[int32]) {
			visited(1)
			if !t.decide(s, c, access.Call{Topic: tp.Name, Share: tp.Share}).Allowed {
				return
			}
			at := kmsg.NewDescribeLogDirsResponseDirTopic()
			at.Topic = tp.Name
			for index := range partitions {
				if size, ok := s.StoredBytes(topic.Partition{Topic: tp.ID, Index: index}); ok {
					ap := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
					ap.Partition, ap.Size = index, size
					at.Partitions = append(at.Partitions, ap)
				}
				visited(1)
			}
			if len(at.Partitions) > 0 {
				dir.Topics = append(dir.Topics, at)
			}
		}
		if req.Topics == nil {
			for tp := range s.Topics() {
				add(tp, func(yield func(int32) bool) {
					for i := int32(0); i < tp.Partitions && yield(i); i++ {
					}
				})
			}
		}
		for _, rt := range req.Topics {
			if tp, known := s.TopicByName(rt.Topic); known {
				add(tp, slices.Values(rt.Partitions))
			}
			visited(1)
		}
	})
	if err == nil && resp.ErrorCode == 0 {
		resp.Dirs = append(resp.Dirs, dir)
	}
	return resp, err
}
