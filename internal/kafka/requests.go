package kafka

// Request describes a request that agents send through the tunnel to the control plane.
type Request struct {
	Min, Max    int16 // versions
	Unavailable int16 // the error code for clients if the control plane doesn't answer
	Denied      int16 // the error code for clients if the control plane denies the agent the request
	Effect      Effect
	// Batched means that agents send the request together with others, in the versions that they may repeat. Such a request is small and
	// waits only for the log, and busy clients send many.
	Batched bool
}

// Effect says what a second or late copy of a request would do. That decides when an agent may send the request again.
type Effect int8

const (
	// Harmless requests only read, or name a generation of their group, as Heartbeat and SyncGroup do.
	Harmless Effect = iota
	// Changes means that a late copy could undo a newer decision. For example, a late JoinGroup or LeaveGroup would replace or remove the
	// process that has an instance id now. The effects below include this effect.
	Changes
	// ChangesTransaction means that old versions don't specify which transaction of an epoch they mean. A second copy could change the next
	// transaction too.
	ChangesTransaction
	// AnswersOnce means that the answer to a second copy would lack the assignment that the first answer had.
	AnswersOnce
	// FailsTwice means that a second copy would fail. A second DeleteAcls would list nothing.
	FailsTwice
)

// Tunnelled returns the description of a request. It is zero if the tunnel doesn't carry the key.
func Tunnelled[K ~int16 | ~int32](key K) Request {
	if key < 0 || int(key) >= len(tunnelled) {
		return Request{}
	}
	return tunnelled[key]
}

const alone, batched = false, true

var tunnelled = [...]Request{
	// Agents pass these on for their clients, in the client's version.
	KeyOffsetCommit:                 {0, 10, CoordinatorNotAvailable, GroupAuthorizationFailed, Changes, batched},
	KeyOffsetFetch:                  {0, 10, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyJoinGroup:                    {0, 9, CoordinatorNotAvailable, GroupAuthorizationFailed, Changes, alone},
	KeyHeartbeat:                    {0, 4, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyLeaveGroup:                   {0, 5, CoordinatorNotAvailable, GroupAuthorizationFailed, Changes, alone},
	KeySyncGroup:                    {0, 5, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyDescribeGroups:               {0, 6, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyListGroups:                   {0, 5, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyCreateTopics:                 {0, 7, RequestTimedOut, TopicAuthorizationFailed, FailsTwice, alone},
	KeyDeleteTopics:                 {0, 6, RequestTimedOut, TopicAuthorizationFailed, FailsTwice, alone},
	KeyDeleteRecords:                {0, 2, RequestTimedOut, TopicAuthorizationFailed, Changes, alone},
	KeyInitProducerID:               {0, 5, CoordinatorLoadInProgress, ClusterAuthorizationFailed, Changes, alone},
	KeyOffsetForLeaderEpoch:         {0, 4, LeaderNotAvailable, TopicAuthorizationFailed, Harmless, alone},
	KeyAddPartitionsToTxn:           {0, 3, CoordinatorNotAvailable, TransactionalIDAuthorizationFailed, ChangesTransaction, alone},
	KeyAddOffsetsToTxn:              {0, 4, CoordinatorNotAvailable, TransactionalIDAuthorizationFailed, ChangesTransaction, alone},
	KeyEndTxn:                       {0, 5, CoordinatorNotAvailable, TransactionalIDAuthorizationFailed, ChangesTransaction, batched},
	KeyWriteTxnMarkers:              {0, 1, CoordinatorNotAvailable, ClusterAuthorizationFailed, Changes, alone},
	KeyTxnOffsetCommit:              {0, 5, CoordinatorNotAvailable, TransactionalIDAuthorizationFailed, ChangesTransaction, batched},
	KeyDescribeACLs:                 {0, 3, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyCreateACLs:                   {0, 3, RequestTimedOut, ClusterAuthorizationFailed, Changes, alone},
	KeyDeleteACLs:                   {0, 3, RequestTimedOut, ClusterAuthorizationFailed, FailsTwice, alone},
	KeyDescribeConfigs:              {0, 4, RequestTimedOut, TopicAuthorizationFailed, Harmless, alone},
	KeyAlterConfigs:                 {0, 2, RequestTimedOut, TopicAuthorizationFailed, Changes, alone},
	KeyDescribeLogDirs:              {0, 4, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyCreatePartitions:             {0, 3, RequestTimedOut, TopicAuthorizationFailed, FailsTwice, alone},
	KeyDeleteGroups:                 {0, 2, CoordinatorNotAvailable, GroupAuthorizationFailed, FailsTwice, alone},
	KeyElectLeaders:                 {0, 2, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyIncrementalAlterConfigs:      {0, 1, RequestTimedOut, TopicAuthorizationFailed, FailsTwice, alone},
	KeyAlterPartitionAssignments:    {0, 1, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyListPartitionReassignments:   {0, 0, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyOffsetDelete:                 {0, 0, CoordinatorNotAvailable, GroupAuthorizationFailed, Changes, alone},
	KeyDescribeClientQuotas:         {0, 1, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyAlterClientQuotas:            {0, 1, RequestTimedOut, ClusterAuthorizationFailed, Changes, alone},
	KeyDescribeUserSCRAMCredentials: {0, 0, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyAlterUserSCRAMCredentials:    {0, 0, RequestTimedOut, ClusterAuthorizationFailed, FailsTwice, alone},
	KeyDescribeQuorum:               {0, 2, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyUpdateFeatures:               {0, 2, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyDescribeProducers:            {0, 0, LeaderNotAvailable, TopicAuthorizationFailed, Harmless, alone},
	KeyDescribeTransactions:         {0, 0, CoordinatorNotAvailable, TransactionalIDAuthorizationFailed, Harmless, alone},
	KeyListTransactions:             {0, 2, CoordinatorNotAvailable, TransactionalIDAuthorizationFailed, Harmless, alone},
	KeyConsumerGroupHeartbeat:       {0, 1, CoordinatorNotAvailable, GroupAuthorizationFailed, AnswersOnce, alone},
	KeyConsumerGroupDescribe:        {0, 1, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyListConfigResources:          {0, 1, RequestTimedOut, ClusterAuthorizationFailed, Harmless, alone},
	KeyShareGroupHeartbeat:          {1, 1, CoordinatorNotAvailable, GroupAuthorizationFailed, Changes, alone},
	KeyShareGroupDescribe:           {1, 1, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyDescribeShareGroupOffsets:    {0, 1, CoordinatorNotAvailable, GroupAuthorizationFailed, Harmless, alone},
	KeyAlterShareGroupOffsets:       {0, 0, CoordinatorNotAvailable, GroupAuthorizationFailed, Changes, alone},
	KeyDeleteShareGroupOffsets:      {0, 0, CoordinatorNotAvailable, GroupAuthorizationFailed, FailsTwice, alone},

	// Agents answer these themselves, and in other versions. They use the tunnel for the part that only the control plane knows.
	KeyFetch:           {12, 12, None, None, Harmless, alone},
	KeyMetadata:        {12, 12, None, None, Harmless, alone},
	KeyDescribeCluster: {0, 0, None, None, Harmless, alone},
	KeyShareFetch:      {0, 0, None, None, Changes, batched},
}
