package tunnel

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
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

// TestEveryRequestHasARow: without error codes, an agent would answer a request that has failed with NONE.
func TestEveryRequestHasARow(t *testing.T) {
	answeredByAgents := []kmsg.Key{kmsg.Fetch, kmsg.Metadata, kmsg.DescribeCluster, kmsg.ShareFetch}
	apis := allAPIs()
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		row := kafka.Tunnelled(key)
		switch _, served := apis[int16(key)]; {
		case !served && row != kafka.Request{}:
			t.Errorf("%s has a row, but no handler", key.Name())
		case served && !slices.Contains(answeredByAgents, key) && (row.Unavailable == kafka.None || row.Denied == kafka.None):
			t.Errorf("%s lacks an error code: %+v", key.Name(), row)
		}
	}
}

// TestRequestsThatAreNeverRepeated: agents and control nodes of different releases must agree on them.
func TestRequestsThatAreNeverRepeated(t *testing.T) {
	never := []kmsg.Key{
		kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.DeleteGroups, kmsg.IncrementalAlterConfigs, kmsg.DeleteACLs,
		kmsg.AlterUserSCRAMCredentials, kmsg.DeleteShareGroupOffsets, kmsg.ConsumerGroupHeartbeat,
	}
	beforeVersion5 := []kmsg.Key{kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.EndTxn, kmsg.TxnOffsetCommit}
	for key, a := range allAPIs() {
		for version := a.min; version <= a.max; version++ {
			want := slices.Contains(never, kmsg.Key(key)) || (slices.Contains(beforeVersion5, kmsg.Key(key)) && version < 5)
			once, together := controlpb.OnceIn(int32(key), int32(version)), controlpb.Together(int32(key), int32(version))
			if once != want || (once && together) { // if CallAll fails, the client repeats its requests
				t.Errorf("%s v%d: sent only once: %t, sent with others: %t", kmsg.NameForKey(key), version, once, together)
			}
		}
	}
}
