package tunnel

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// harmless are the requests whose late copies undo nothing: reads, and those that name a generation of their consumer group.
var harmless = []kmsg.Key{
	kmsg.Fetch, kmsg.Metadata, kmsg.OffsetFetch, kmsg.Heartbeat, kmsg.SyncGroup, kmsg.DescribeGroups, kmsg.ListGroups, kmsg.OffsetForLeaderEpoch,
	kmsg.DescribeConfigs, kmsg.DescribeLogDirs, kmsg.DescribeCluster, kmsg.DescribeProducers, kmsg.DescribeTransactions, kmsg.ListTransactions,
	kmsg.DescribeACLs, kmsg.DescribeClientQuotas, kmsg.DescribeUserSCRAMCredentials,
	kmsg.ConsumerGroupDescribe, kmsg.ShareGroupDescribe, kmsg.DescribeShareGroupOffsets,
	kmsg.ElectLeaders, kmsg.AlterPartitionAssignments, kmsg.ListPartitionReassignments, kmsg.DescribeQuorum, kmsg.UpdateFeatures, kmsg.ListConfigResources,
}

// TestEveryChangeIsMarked: clients give an ID to every other request, so that late copies are ignored.
func TestEveryChangeIsMarked(t *testing.T) {
	reads := map[int16]bool{}
	for _, key := range harmless {
		reads[int16(key)] = true
	}
	for key := range allAPIs() {
		if controlpb.Changes(int32(key)) == reads[key] {
			t.Errorf("%s: it is a change or harmless, not both or neither", kmsg.NameForKey(key))
		}
	}
}
