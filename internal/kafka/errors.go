// Package kafka defines the error codes and API keys of Kafka's protocol as constants. The packages kerr and kmsg of
// franz-go have them only as variables and as their own types, which constant expressions and int16 switches cannot use.
//
// Tunnelled describes each request that the control plane answers. Agents and the control plane both use that table, so
// they agree on versions and retries.
package kafka

// Error codes, named as kerr names them.
const (
	None                               int16 = 0
	UnknownServerError                 int16 = -1  // UNKNOWN_SERVER_ERROR
	OffsetOutOfRange                   int16 = 1   // OFFSET_OUT_OF_RANGE
	CorruptMessage                     int16 = 2   // CORRUPT_MESSAGE
	UnknownTopicOrPartition            int16 = 3   // UNKNOWN_TOPIC_OR_PARTITION
	LeaderNotAvailable                 int16 = 5   // LEADER_NOT_AVAILABLE
	NotLeaderForPartition              int16 = 6   // NOT_LEADER_FOR_PARTITION
	RequestTimedOut                    int16 = 7   // REQUEST_TIMED_OUT
	MessageTooLarge                    int16 = 10  // MESSAGE_TOO_LARGE
	OffsetMetadataTooLarge             int16 = 12  // OFFSET_METADATA_TOO_LARGE
	CoordinatorLoadInProgress          int16 = 14  // COORDINATOR_LOAD_IN_PROGRESS
	CoordinatorNotAvailable            int16 = 15  // COORDINATOR_NOT_AVAILABLE
	NotCoordinator                     int16 = 16  // NOT_COORDINATOR
	InvalidTopicException              int16 = 17  // INVALID_TOPIC_EXCEPTION
	NotEnoughReplicas                  int16 = 19  // NOT_ENOUGH_REPLICAS
	InvalidRequiredAcks                int16 = 21  // INVALID_REQUIRED_ACKS
	IllegalGeneration                  int16 = 22  // ILLEGAL_GENERATION
	InconsistentGroupProtocol          int16 = 23  // INCONSISTENT_GROUP_PROTOCOL
	InvalidGroupID                     int16 = 24  // INVALID_GROUP_ID
	UnknownMemberID                    int16 = 25  // UNKNOWN_MEMBER_ID
	InvalidSessionTimeout              int16 = 26  // INVALID_SESSION_TIMEOUT
	RebalanceInProgress                int16 = 27  // REBALANCE_IN_PROGRESS
	TopicAuthorizationFailed           int16 = 29  // TOPIC_AUTHORIZATION_FAILED
	GroupAuthorizationFailed           int16 = 30  // GROUP_AUTHORIZATION_FAILED
	ClusterAuthorizationFailed         int16 = 31  // CLUSTER_AUTHORIZATION_FAILED
	InvalidTimestamp                   int16 = 32  // INVALID_TIMESTAMP
	UnsupportedSaslMechanism           int16 = 33  // UNSUPPORTED_SASL_MECHANISM
	IllegalSaslState                   int16 = 34  // ILLEGAL_SASL_STATE
	UnsupportedVersion                 int16 = 35  // UNSUPPORTED_VERSION
	TopicAlreadyExists                 int16 = 36  // TOPIC_ALREADY_EXISTS
	InvalidPartitions                  int16 = 37  // INVALID_PARTITIONS
	InvalidReplicationFactor           int16 = 38  // INVALID_REPLICATION_FACTOR
	InvalidReplicaAssignment           int16 = 39  // INVALID_REPLICA_ASSIGNMENT
	InvalidConfig                      int16 = 40  // INVALID_CONFIG
	NotController                      int16 = 41  // NOT_CONTROLLER
	InvalidRequest                     int16 = 42  // INVALID_REQUEST
	PolicyViolation                    int16 = 44  // POLICY_VIOLATION
	OutOfOrderSequenceNumber           int16 = 45  // OUT_OF_ORDER_SEQUENCE_NUMBER
	DuplicateSequenceNumber            int16 = 46  // DUPLICATE_SEQUENCE_NUMBER
	InvalidProducerEpoch               int16 = 47  // INVALID_PRODUCER_EPOCH
	InvalidTxnState                    int16 = 48  // INVALID_TXN_STATE
	InvalidProducerIDMapping           int16 = 49  // INVALID_PRODUCER_ID_MAPPING
	InvalidTransactionTimeout          int16 = 50  // INVALID_TRANSACTION_TIMEOUT
	ConcurrentTransactions             int16 = 51  // CONCURRENT_TRANSACTIONS
	TransactionalIDAuthorizationFailed int16 = 53  // TRANSACTIONAL_ID_AUTHORIZATION_FAILED
	SecurityDisabled                   int16 = 54  // SECURITY_DISABLED
	OperationNotAttempted              int16 = 55  // OPERATION_NOT_ATTEMPTED
	KafkaStorageError                  int16 = 56  // KAFKA_STORAGE_ERROR
	SaslAuthenticationFailed           int16 = 58  // SASL_AUTHENTICATION_FAILED
	UnknownProducerID                  int16 = 59  // UNKNOWN_PRODUCER_ID
	NonEmptyGroup                      int16 = 68  // NON_EMPTY_GROUP
	GroupIDNotFound                    int16 = 69  // GROUP_ID_NOT_FOUND
	FetchSessionIDNotFound             int16 = 70  // FETCH_SESSION_ID_NOT_FOUND
	InvalidFetchSessionEpoch           int16 = 71  // INVALID_FETCH_SESSION_EPOCH
	FencedLeaderEpoch                  int16 = 74  // FENCED_LEADER_EPOCH
	UnknownLeaderEpoch                 int16 = 75  // UNKNOWN_LEADER_EPOCH
	UnsupportedCompressionType         int16 = 76  // UNSUPPORTED_COMPRESSION_TYPE
	MemberIDRequired                   int16 = 79  // MEMBER_ID_REQUIRED
	PreferredLeaderNotAvailable        int16 = 80  // PREFERRED_LEADER_NOT_AVAILABLE
	GroupMaxSizeReached                int16 = 81  // GROUP_MAX_SIZE_REACHED
	FencedInstanceID                   int16 = 82  // FENCED_INSTANCE_ID
	ElectionNotNeeded                  int16 = 84  // ELECTION_NOT_NEEDED
	NoReassignmentInProgress           int16 = 85  // NO_REASSIGNMENT_IN_PROGRESS
	GroupSubscribedToTopic             int16 = 86  // GROUP_SUBSCRIBED_TO_TOPIC
	InvalidRecord                      int16 = 87  // INVALID_RECORD
	UnstableOffsetCommit               int16 = 88  // UNSTABLE_OFFSET_COMMIT
	ThrottlingQuotaExceeded            int16 = 89  // THROTTLING_QUOTA_EXCEEDED
	ProducerFenced                     int16 = 90  // PRODUCER_FENCED
	ResourceNotFound                   int16 = 91  // RESOURCE_NOT_FOUND
	DuplicateResource                  int16 = 92  // DUPLICATE_RESOURCE
	UnacceptableCredential             int16 = 93  // UNACCEPTABLE_CREDENTIAL
	InvalidUpdateVersion               int16 = 95  // INVALID_UPDATE_VERSION
	FeatureUpdateFailed                int16 = 96  // FEATURE_UPDATE_FAILED
	UnknownTopicID                     int16 = 100 // UNKNOWN_TOPIC_ID
	InconsistentTopicID                int16 = 103 // INCONSISTENT_TOPIC_ID
	TransactionalIDNotFound            int16 = 105 // TRANSACTIONAL_ID_NOT_FOUND
	FencedMemberEpoch                  int16 = 110 // FENCED_MEMBER_EPOCH
	UnreleasedInstanceID               int16 = 111 // UNRELEASED_INSTANCE_ID
	UnsupportedAssignor                int16 = 112 // UNSUPPORTED_ASSIGNOR
	StaleMemberEpoch                   int16 = 113 // STALE_MEMBER_EPOCH
	MismatchedEndpointType             int16 = 114 // MISMATCHED_ENDPOINT_TYPE
	UnsupportedEndpointType            int16 = 115 // UNSUPPORTED_ENDPOINT_TYPE
	UnknownSubscriptionID              int16 = 117 // UNKNOWN_SUBSCRIPTION_ID
	TelemetryTooLarge                  int16 = 118 // TELEMETRY_TOO_LARGE
	TransactionAbortable               int16 = 120 // TRANSACTION_ABORTABLE
	InvalidRecordState                 int16 = 121 // INVALID_RECORD_STATE
	ShareSessionNotFound               int16 = 122 // SHARE_SESSION_NOT_FOUND
	InvalidShareSessionEpoch           int16 = 123 // INVALID_SHARE_SESSION_EPOCH
	FencedStateEpoch                   int16 = 124 // FENCED_STATE_EPOCH
	InvalidRegularExpression           int16 = 128 // INVALID_REGULAR_EXPRESSION
	ShareSessionLimitReached           int16 = 133 // SHARE_SESSION_LIMIT_REACHED
)
