package broker

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestPagesHaveEachPartitionOnce follows the cursor with pages of each size, for some topics and for all.
func TestPagesHaveEachPartitionOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl()
		want := []string{"__consumer_offsets0"}
		for i, name := range []string{"a", "b", "c"} {
			for p := range control.create(name, int32(3-i)).Partitions {
				want = append(want, fmt.Sprint(name, p))
			}
		}
		a := newAgent(t, Default(), control, alone(), nil)
		for _, topics := range [][]kmsg.DescribeTopicPartitionsRequestTopic{nil, {{Topic: "c"}, {Topic: "a"}, {Topic: "ab"}, {Topic: "b"}, {Topic: "__consumer_offsets"}, {Topic: "a"}}} {
			for size := range int32(len(want) + 2) {
				var got []string
				req := &kmsg.DescribeTopicPartitionsRequest{Topics: topics, ResponsePartitionLimit: size}
				for range len(want) + 2 {
					resp, before := a.ask(req, 0).(*kmsg.DescribeTopicPartitionsResponse), len(got)
					for _, rt := range resp.Topics {
						for _, p := range rt.Partitions {
							got = append(got, fmt.Sprint(*rt.Topic, p.Partition))
						}
					}
					if len(got)-before > max(int(size), 1) {
						t.Errorf("a page of %d has %v", size, got[before:])
					}
					if resp.NextCursor == nil {
						break
					}
					req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: resp.NextCursor.Topic, Partition: resp.NextCursor.Partition}
				}
				if !slices.Equal(got, want) {
					t.Errorf("pages of %d for %d names have %v", size, len(topics), got)
				}
			}
		}
	})
}
