package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// api is a request that the tunnel supports.
type api struct {
	key      int16
	min, max int16
	parks    bool // it may wait for its group for long
	serve    func(t *Tunnel, ctx context.Context, c *call) (kmsg.Response, error)
	request  func() kmsg.Request // nil: the body is Kafka's
}

// allAPIs returns the handler of each request, with the versions from kafka.Tunnelled.
func allAPIs() map[int16]api {
	apis := map[int16]api{
		kafka.KeyFetch:                        {serve: (*Tunnel).fetchOffsetsTopic},
		kafka.KeyMetadata:                     {serve: (*Tunnel).authorizedTopics},
		kafka.KeyOffsetCommit:                 {serve: (*Tunnel).offsetCommit},
		kafka.KeyOffsetFetch:                  {serve: (*Tunnel).offsetFetch},
		kafka.KeyJoinGroup:                    {parks: true, serve: (*Tunnel).joinGroup},
		kafka.KeyHeartbeat:                    {serve: (*Tunnel).heartbeat},
		kafka.KeyLeaveGroup:                   {serve: (*Tunnel).leaveGroup},
		kafka.KeySyncGroup:                    {parks: true, serve: (*Tunnel).syncGroup},
		kafka.KeyDescribeGroups:               {serve: (*Tunnel).describeGroups},
		kafka.KeyListGroups:                   {serve: (*Tunnel).listGroups},
		kafka.KeyCreateTopics:                 {serve: (*Tunnel).createTopics},
		kafka.KeyDeleteTopics:                 {serve: (*Tunnel).deleteTopics},
		kafka.KeyDeleteRecords:                {serve: (*Tunnel).deleteRecords},
		kafka.KeyInitProducerID:               {serve: (*Tunnel).initProducerID},
		kafka.KeyOffsetForLeaderEpoch:         {serve: (*Tunnel).offsetForLeaderEpoch},
		kafka.KeyAddPartitionsToTxn:           {serve: (*Tunnel).addPartitionsToTxn},
		kafka.KeyAddOffsetsToTxn:              {serve: (*Tunnel).addOffsetsToTxn},
		kafka.KeyEndTxn:                       {serve: (*Tunnel).endTxn},
		kafka.KeyWriteTxnMarkers:              {serve: (*Tunnel).writeTxnMarkers},
		kafka.KeyTxnOffsetCommit:              {serve: (*Tunnel).txnOffsetCommit},
		kafka.KeyDescribeACLs:                 {serve: (*Tunnel).describeACLs},
		kafka.KeyCreateACLs:                   {serve: (*Tunnel).createACLs},
		kafka.KeyDeleteACLs:                   {serve: (*Tunnel).deleteACLs},
		kafka.KeyDescribeConfigs:              {serve: (*Tunnel).describeConfigs},
		kafka.KeyAlterConfigs:                 {serve: (*Tunnel).alterConfigs},
		kafka.KeyDescribeLogDirs:              {serve: (*Tunnel).describeLogDirs},
		kafka.KeyCreatePartitions:             {serve: (*Tunnel).createPartitions},
		kafka.KeyDeleteGroups:                 {serve: (*Tunnel).deleteGroups},
		kafka.KeyElectLeaders:                 {serve: (*Tunnel).electLeaders},
		kafka.KeyIncrementalAlterConfigs:      {serve: (*Tunnel).incrementalAlterConfigs},
		kafka.KeyAlterPartitionAssignments:    {serve: (*Tunnel).alterReassignments},
		kafka.KeyListPartitionReassignments:   {serve: (*Tunnel).listReassignments},
		kafka.KeyOffsetDelete:                 {serve: (*Tunnel).offsetDelete},
		kafka.KeyDescribeClientQuotas:         {serve: (*Tunnel).describeClientQuotas},
		kafka.KeyAlterClientQuotas:            {serve: (*Tunnel).alterClientQuotas},
		kafka.KeyDescribeUserSCRAMCredentials: {serve: (*Tunnel).describeUsers},
		kafka.KeyAlterUserSCRAMCredentials:    {serve: (*Tunnel).alterUsers},
		kafka.KeyDescribeQuorum:               {serve: (*Tunnel).describeQuorum},
		kafka.KeyUpdateFeatures:               {serve: (*Tunnel).updateFeatures},
		kafka.KeyDescribeCluster:              {serve: (*Tunnel).authorizedCluster},
		kafka.KeyDescribeProducers:            {serve: (*Tunnel).describeProducers},
		kafka.KeyDescribeTransactions:         {serve: (*Tunnel).describeTransactions},
		kafka.KeyListTransactions:             {serve: (*Tunnel).listTransactions},
		kafka.KeyConsumerGroupHeartbeat:       {serve: (*Tunnel).consumerGroupHeartbeat},
		kafka.KeyConsumerGroupDescribe:        {serve: (*Tunnel).consumerGroupDescribe},
		kafka.KeyListConfigResources:          {serve: (*Tunnel).listConfigResources},
		kafka.KeyShareGroupHeartbeat:          {serve: (*Tunnel).shareGroupHeartbeat},
		kafka.KeyShareGroupDescribe:           {serve: (*Tunnel).shareGroupDescribe},
		kafka.KeyShareFetch:                   {serve: (*Tunnel).shareFetch, request: func() kmsg.Request { return &queueRequest{} }},
		kafka.KeyDescribeShareGroupOffsets:    {serve: (*Tunnel).describeShareGroupOffsets},
		kafka.KeyAlterShareGroupOffsets:       {serve: (*Tunnel).alterShareGroupOffsets},
		kafka.KeyDeleteShareGroupOffsets:      {serve: (*Tunnel).deleteShareGroupOffsets},
	}
	for key, a := range apis {
		row := kafka.Tunnelled(key)
		a.key, a.min, a.max = key, row.Min, row.Max
		apis[key] = a
	}
	return apis
}
