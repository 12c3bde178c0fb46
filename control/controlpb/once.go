package controlpb

// Once reports whether a Kafka request fails if it is executed twice, by its API key: CreateTopics, DeleteTopics, CreatePartitions,
// DeleteGroups, IncrementalAlterConfigs, DeleteAcls, which would list nothing, AlterUserScramCredentials and DeleteShareGroupOffsets.
func Once(key int32) bool {
	switch key {
	case 19, 20, 31, 37, 42, 44, 51, 92:
		return true
	}
	return false
}

// OnceIn is Once for a version of a request. Up to version 4, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn and TxnOffsetCommit don't specify
// which transaction of an epoch they mean. Executed twice, they could change the next one too. A second ConsumerGroupHeartbeat
// would not repeat the assignment that the first answer had.
func OnceIn(key, version int32) bool {
	return Once(key) || key == 68 || (key == 24 || key == 25 || key == 26 || key == 28) && version <= 4
}

// Changes reports whether a Kafka request changes something, so that a late copy could undo a newer decision. A late Heartbeat or SyncGroup
// can't: it names a generation of its group.
func Changes(key int32) bool {
	switch key {
	case 8, // OffsetCommit
		11, 13, // JoinGroup and LeaveGroup: a late one would replace or remove the process that has an instance id now
		68,             // ConsumerGroupHeartbeat: a late one could give up partitions that the member has got since
		19, 20, 21, 37, // CreateTopics, DeleteTopics, DeleteRecords, CreatePartitions
		22, 24, 25, 26, 27, 28, // transactions
		30, 31, 49, 51, // ACLs, client quotas and passwords
		33, 44, // AlterConfigs and IncrementalAlterConfigs
		76, 78, 91, 92, // share groups
		42, 47: // DeleteGroups and OffsetDelete
		return true
	}
	return false
}

// MostCalls is the maximum number of requests in CallAll.
const MostCalls = 64

// Together reports whether an agent sends a Kafka request with others in CallAll: OffsetCommit, EndTxn, TxnOffsetCommit and ShareFetch. Each
// is small and waits only for the log, and busy clients send many.
func Together(key, version int32) bool {
	return (key == 8 || key == 26 || key == 28 || key == 78) && !OnceIn(key, version)
}
