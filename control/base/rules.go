package base

// The first version of the log's rules with each change. control.Rules describes the versions in full. Logs depend on these numbers, so
// they never change.
const (
	KafkaNameRules     = 2 // topic names collide in . and _; offsets of the empty group name and of __consumer_offsets
	ProducerStartRules = 2 // an unknown producer may start in the middle of its sequence
	ProducerRangeRules = 2 // each cluster issues producer ids from its own range

	JobRules           = 3 // tasks for workers, and grants for jobs
	LogCompactionRules = 3 // compacted topics
	UndeleteRules      = 3 // deleted topics can be restored
	SessionRangeRules  = 3 // each cluster numbers sessions from its own start
	ProducerWaitRules  = 3 // a producer that starts in the middle waits longer for lower batches

	TransactionRules   = 4 // transactions, and grants for their offsets
	CloudIdentityRules = 4 // bindings for identities of Google and Azure

	CloudRoleRules       = 5 // bucket roles at Google and Azure
	ReplacedProcessRules = 5 // a process with transactions names the process that it replaces

	OffsetLifeRules     = 6 // which committed offset counts, when it expires, and that a deleted offset stays deleted
	QuarantineRules     = 6 // damage quarantines one index entry, and no compaction replaces that entry
	ForgottenIDRules    = 6 // idle transactional ids make room, and their processes may continue
	RestartedAgentRules = 6 // a restarted agent gets the node id of its address
	TransactionGapRules = 6 // in a transaction, a repeated batch is placed after a gap

	BudgetRules          = 7 // budgets, topic prefixes, and grants that are enforced from the first one on
	GroupAuditRules      = 7 // the audit has a space for changes, and names the group of what is removed
	JoinCertificateRules = 7 // a binding for each join token, and generations of certificates
	FaultRules           = 7 // commands about missing objects

	ClientLoginRules = 8 // users, ACLs and client quotas
	PeopleRules      = 8 // the rights view, own and member
	SharingRules     = 8 // the listings, invitations, requests and reviews
	ArchiveRules     = 8 // the audit has an archive, and a space for logins

	TableRules            = 9 // tables, with their grants, roles and logins
	ResourceConfigRules   = 9 // configs of groups, brokers and client metrics
	ConsumerProtocolRules = 9 // groups of the consumer protocol
	ShareGroupRules       = 9 // share groups

	Snapshot13Rules  = 10 // snapshots have version 13 or later
	OrderRules       = 10 // a batch is placed over a gap only if its agent vouches for the order
	OnePasswordRules = 10 // replacing a password for one kind of SCRAM removes the other kind
	ErasureRules     = 10 // the state notes objects with bytes of removed records
	TopicAuditRules  = 10 // audit events about topics, authors in commands, and trims of several partitions
	ConsentRules     = 10 // offers, ids and pools of budgets
	FirstSweepRules  = 10 // the first sweep of a share at S3 is due at once
	PathRules        = 10 // invitations ignore the path in a binding's ARN
	LayoutRules      = 10 // layouts of tables, and nested columns
	LabelRules       = 10 // labels of the objects that files have created
	SchemaRules      = 10 // the schema registry
	MirrorRules      = 10 // mirrors, and their role

	AccessFileRules = 11 // the access file, and snapshots of version 17

	SourceHistoryRules = 12 // mirrors leave retention to their sources, and notice when Kafka's history changes

	RevocationRules = 13 // revocations and closed bucket roles, and snapshots of version 18

	FilterRules = 14 // the counts of filters, and each owner's part of the group that copies

	RegistryRules = 15 // the registry's settings follow Confluent's and bind partners; more references; ids and GUIDs of other registries

	MeshRules = 16 // a topic may have more than 100 mirrors

	DeletionQueueRules = 17 // the deletion queue follows the limits of segments, and sweeps leave room in it
	PartnerRules       = 17 // preconditions of grants, purged mirrors, and the records from before a narrower filter
	GuestRules         = 17 // guests, and snapshots of version 19
	FailoverRules      = 17 // failovers, the ends of sources, and followed offsets and patterns

	SuspensionRules = 18 // groups and people wait after a restore, and snapshots of version 20
	EncryptionRules = 18 // shares switch to encrypted segments, whose secrets the index keeps
	AbortedGapRules = 18 // a transaction doesn't wait for a batch of an earlier one
	DeleteRules     = 18 // mirrors note their first records, and shares whether they have hashed numbers as they are written
	GuardRules      = 18 // the state refuses access that would leak, always enforces grants, and copies those for all shares

	StoppedMirrorRules  = 18 // watches learn of a stop, and a stopped mirror of Kafka applies the retention that it has copied
	FailoverOffsetRules = 18 // a committed offset in a failover's gap is stored as the gap's end
	ListRules           = 18 // conditions have long lists, and a list of fields replaces a * that covers a hashed path
	RecopyRules         = 18 // a mirror copies its source again for a narrower filter or for compaction, and stores its start
	DerivedSchemaRules  = 18 // filtered mirrors get derived schemas, and an outside registry is asked about built-in ids
	TableHoldRules      = 18 // retention waits for tables
	LostRoleRules       = 18 // the state remembers which roles each group has served
	LateRules           = 18 // the state counts the late records that are recovered
	EraseOffsetsRules   = 18 // erasures remove records by their offsets
	PairRules           = 18 // a second bucket is paired with the cluster's
	LostSourceRules     = 18 // a followed source's subjects are imported, and its transactions end as after a restore
	OffsetAuditRules    = 18 // the audit has resets of offsets and the values of quotas, and keeps each author's changes apart
)

// SchemaSnapshot is the first version of snapshots with the schema registry and its budget.
const SchemaSnapshot = 15
