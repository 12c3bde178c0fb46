package finding

const runbook = "docs/reference/alerts.md#"

// The control plane. In this file, causes come before their effects.
var (
	Leader = define(Kind{
		Name: "leader", Title: "there is no leader",
		Page: "docs/operate/recovery.md#lost-quorum", Alert: "IsthmusNoLeader", Global: true, Stops: Reading | Writing, Class: "leader", Local: true,
	})
	Journal = define(Kind{
		Name: "journal", Title: "the control plane can't use its bucket",
		Page: runbook + "isthmusjournalstalled", Alert: "IsthmusJournalStalled", Global: true, Stops: Writing,
	})
	LogTable = define(Kind{
		Name: "log_table", Title: "the leader doesn't use the log's table",
		Page: runbook + "isthmuslogtablenotused", Alert: "IsthmusLogTableNotUsed",
	})
	SilentNode = define(Kind{
		Name: "silent_node", Title: "control node %s doesn't answer",
		Page: "docs/operate/control-nodes.md#replace-a-node", Alert: "IsthmusControlNodeSilent",
	})
	NodeBehind = define(Kind{
		Name: "node_behind", Title: "control node %s is behind the leader",
		Page: "docs/operate/control-nodes.md#when-a-node-is-ready", Alert: "IsthmusControlNodeSilent", Label: "silent_node",
	})
	NodeBucket = define(Kind{
		Name: "node_bucket", Title: "control node %s can't use the bucket",
		Page: "docs/operate/buckets.md#errors", Alert: "IsthmusControlNodeSilent", Label: "silent_node",
	})
	CatchingUp = define(Kind{
		Name: "catching_up", Title: "control node %s is catching up",
		Page: "docs/operate/control-nodes.md", Class: "catching_up", Local: true,
	})
	OldNodes = define(Kind{
		Name: "old_nodes", Title: "control nodes are too old",
		Page: "docs/operate/install.md#upgrade", Alert: "IsthmusOldControlNodes", Global: true, Stops: Reading | Writing,
	})
	OldRules = define(Kind{
		Name: "old_rules", Title: "the upgrade of the control nodes is unfinished",
		Page: "docs/operate/install.md#upgrade",
	})
	Clock = define(Kind{
		Name: "clock", Title: "the leader's clock has jumped",
		Page: runbook + "isthmusclockfrozen", Alert: "IsthmusClockFrozen", Class: "clock", Local: true,
	})
	Suspended = define(Kind{
		Name: "suspended", Title: "group %s is suspended",
		Page: runbook + "isthmussuspended", Alert: "IsthmusSuspended", Stops: Reading | Writing,
	})
	PeopleSuspended = define(Kind{
		Name: "people_suspended", Title: "people are suspended",
		Page: runbook + "isthmussuspended", Alert: "IsthmusSuspended", Label: "suspended",
	})
	SecretsKey = define(Kind{
		Name: "secrets_key", Title: "a restore would lose the pin and all passwords",
		Page: "docs/operate/configuration.md#secrets-key", Alert: "IsthmusSecretsKeyMissing",
	})
	CertificateExpired = define(Kind{
		Name: "certificate_expired", Title: "a certificate of %s has expired",
		Page: "docs/reference/certificates.md", Alert: "IsthmusCertificateExpired", Hinders: Reading | Writing, Class: "certificate",
	})
	CertificateDue = define(Kind{
		Name: "certificate_due", Title: "a certificate of %s needs renewing",
		Page: "docs/reference/certificates.md", Alert: "IsthmusCertificateDue", Class: "certificate",
	})
)

// Buckets.
var (
	BucketSilent = define(Kind{
		Name: "bucket_silent", Title: "the bucket of share %s doesn't answer",
		Page: runbook + "isthmusbucketunreachable", Alert: "IsthmusBucketUnreachable", Stops: Reading | Writing, Class: "share", Local: true,
	})
	BucketRefuses = define(Kind{
		Name: "bucket_refuses", Title: "agents can't use the bucket of share %s",
		Page: runbook + "isthmusbucketaccessdenied", Alert: "IsthmusBucketAccessDenied", Stops: Reading | Writing, Class: "share", Local: true,
	})
	Throttling = define(Kind{
		Name: "throttling", Title: "the bucket of share %s slows agents down",
		Page: "docs/architecture/throttling.md", Alert: "IsthmusBucketThrottles", Class: "throttling", Local: true,
	})
	Requests = define(Kind{
		Name: "requests", Title: "requests to the bucket of share %s fail",
		Page: "docs/operate/buckets.md", Alert: "IsthmusBucketRequestsFail", Class: "requests", Local: true,
	})
	DamagedObjects = define(Kind{
		Name: "damaged_objects", Title: "objects of share %s are missing or damaged",
		Page: "docs/operate/recovery.md#missing-objects", Alert: "IsthmusObjectsLost", Hinders: Reading,
	})
)

// Agents.
var (
	NoAgents = define(Kind{
		Name: "no_agents", Title: "group %s has no agents",
		Page: runbook + "isthmusgrouphasnoagents", Alert: "IsthmusGroupHasNoAgents", StartsAgent: true, Stops: Reading | Writing, Class: "no_agents",
	})
	LostRole = define(Kind{
		Name: "lost_role", Title: "group %s has lost a role",
		Page: runbook + "isthmusgrouplostrole", Alert: "IsthmusGroupLostRole", StartsAgent: true, Stops: Reading | Writing, Class: "no_agents",
	})
	RelayedAgents = define(Kind{
		Name: "relayed_agents", Title: "agents of group %s can't reach the leader directly",
		Page: "docs/reference/control-addresses.md#if-the-leader-cant-be-reached",
	})
	Versions = define(Kind{
		Name: "versions", Title: "agents run different versions",
		Page: "docs/operate/install.md#upgrade", Class: "versions", Local: true,
	})
	CopiedCertificate = define(Kind{
		Name: "copied_certificate", Title: "a certificate of binding %s was copied",
		Page: runbook + "isthmuscertificatecopied", Alert: "IsthmusCertificateCopied",
	})
)

// Access and limits.
var (
	BudgetUsedUp = define(Kind{
		Name: "budget_used_up", Title: "group %s has used up a budget",
		Page: runbook + "isthmusbudgetusedup", Alert: "IsthmusBudgetUsedUp", Hinders: Reading | Writing,
	})
	LimitNear = define(Kind{
		Name: "limit_near", Title: "the cluster has little left of a limit",
		Page: runbook + "isthmuslimitnear", Alert: "IsthmusLimitNear",
	})
	BudgetNear = define(Kind{
		Name: "budget_near", Title: "a budget of %s is nearly used up",
		Page: runbook + "isthmuslimitnear", Alert: "IsthmusLimitNear",
	})
	LockedOut = define(Kind{
		Name: "locked_out", Title: "group %s locks out every client",
		Page: "docs/secure/users.md#acls", Alert: "IsthmusClientsLockedOut", Stops: Reading | Writing,
	})
	AnonymousClients = define(Kind{
		Name: "anonymous_clients", Title: "group %s has connections without a login",
		Page: "docs/secure/users.md",
	})
	BypassedFilter = define(Kind{
		Name: "bypassed_filters", Title: "the filter of mirror %s can be bypassed",
		Page: "docs/use/filters.md#bypassed-filters", Alert: "IsthmusFilterBypassed",
	})
	AccessFile = define(Kind{
		Name: "access_file", Title: "Terraform's access file isn't applied completely",
		Page: "docs/reference/access-files.md#the-file", Alert: "IsthmusAccessFileNotApplied",
	})
	ReopenedRole = define(Kind{
		Name: "reopened_role", Title: "the revoked group %s has a new bucket role",
		Page: "docs/reference/access-files.md#taking-away-and-giving-back", Alert: "IsthmusAccessFileNotApplied", Label: "access_file",
	})
	AccessDifference = define(Kind{
		Name: "access_differences", Title: "the cluster differs from Terraform's access file",
		Page: "docs/reference/access-files.md#taking-away-and-giving-back",
	})
	AgentsTooOld = define(Kind{
		Name: "encryption", Title: "agents of group %s are too old for encrypted shares",
		Page: runbook + "isthmusencryptionshutsout", Alert: "IsthmusEncryptionShutsOut",
	})
	PlainRecords = define(Kind{
		Name: "plain_records", Title: "older records of topic %s wait for a worker",
		Page: runbook + "isthmusencryptionshutsout", Alert: "IsthmusEncryptionShutsOut", Label: "encryption",
	})
	Unencrypted = define(Kind{
		Name: "unencrypted", Title: "old agents of group %s keep shares unencrypted",
		Page: "docs/operate/install.md#upgrade",
	})
	TableRoles = define(Kind{
		Name: "table_roles", Title: "engines may keep access to the tables of share %s",
		Page: "docs/use/tables.md",
	})
)

// Background work.
var (
	Garbage = define(Kind{
		Name: "garbage", Title: "unused objects of share %s aren't deleted",
		Page: runbook + "isthmusgarbagenotdeleted", Alert: "IsthmusGarbageNotDeleted",
	})
	MergeBacklog = define(Kind{
		Name: "merge_backlog", Title: "merging falls behind in share %s",
		Page: "docs/operate/configuration.md#workers", Alert: "IsthmusMergingBehind",
	})
	Uncompacted = define(Kind{
		Name: "uncompacted", Title: "topic %s isn't compacted completely",
		Page: "docs/use/topics.md#memory-and-cost",
	})
	ErasureOverdue = define(Kind{
		Name: "erasure", Title: "erasure %s is overdue",
		Page: runbook + "isthmuserasureoverdue", Alert: "IsthmusErasureOverdue",
	})
	AuditArchive = define(Kind{
		Name: "audit_archive", Title: "the audit's archive is behind",
		Page: runbook + "isthmusauditnotarchived", Alert: "IsthmusAuditNotArchived",
	})
	NoticeWebhook = define(Kind{
		Name: "notice_webhook", Title: "notices don't reach the webhook",
		Page: "docs/use/sharing.md#webhook", Alert: "IsthmusNoticesNotDelivered",
	})
)

// Topics, mirrors, tables and their readers.
var (
	LongTransaction = define(Kind{
		Name: "long_transaction", Title: "transaction %s holds back consumers",
		Page: runbook + "isthmustransactionstuck", Alert: "IsthmusTransactionStuck",
	})
	OutsideRegistry = define(Kind{
		Name: "outside_registry", Title: "schemas of topic %s can't be copied from its registry",
		Page: "docs/use/registry.md", Alert: "IsthmusSchemasNotCopied",
	})
	SchemaBreak = define(Kind{
		Name: "schema_break", Title: "a schema of topic %s may break its readers",
		Page: runbook + "isthmusschemabreaksreaders", Alert: "IsthmusSchemaBreaksReaders",
	})
	MirrorStopped = define(Kind{
		Name: "mirror_stopped", Title: "mirror %s has stopped",
		Page: runbook + "isthmusmirrorsnotcopied", Alert: "IsthmusMirrorsNotCopied", Label: "mirrors",
	})
	MirrorStalled = define(Kind{
		Name: "mirror_stalled", Title: "mirror %s doesn't advance",
		Page: runbook + "isthmusmirrorsnotcopied", Alert: "IsthmusMirrorsNotCopied", Label: "mirrors",
	})
	LateRecords = define(Kind{
		Name: "late_records", Title: "topic %s lacks records of its former source",
		Page: runbook + "isthmusmirrorsnotcopied", Alert: "IsthmusMirrorsNotCopied", Label: "mirrors",
	})
	MirrorSchemas = define(Kind{
		Name: "mirror_schemas", Title: "readers can't decode all of mirror %s",
		Page: "docs/use/registry.md", Alert: "IsthmusMirrorsNotCopied", Label: "mirrors",
	})
	FilterBroken = define(Kind{
		Name: "filter_broken", Title: "the filter of mirror %s has a problem",
		Page: "docs/reference/filter-rules.md#warnings", Alert: "IsthmusMirrorsNotCopied", Label: "mirrors",
	})
	MirrorWaits = define(Kind{
		Name: "mirror_delays", Title: "mirror %s waits",
		Page: "docs/use/mirrors.md",
	})
	MirrorMissed = define(Kind{
		Name: "mirror_missed", Title: "mirror %s has missed records",
		Page: runbook + "isthmusmirrormaylackrecords", Alert: "IsthmusMirrorMayLackRecords", Label: "mirror_records",
	})
	Unwatched = define(Kind{
		Name: "source_unwatched", Title: "nobody sees the former source of topic %s",
		Page: runbook + "isthmusmirrormaylackrecords", Alert: "IsthmusMirrorMayLackRecords", Label: "mirror_records",
	})
	Withheld = define(Kind{
		Name: "filter_withheld", Title: "the filter of mirror %s has withheld unreadable records",
		Page: runbook + "isthmusmirrormaylackrecords", Alert: "IsthmusMirrorMayLackRecords", Label: "mirror_records",
	})
	FilterDoubt = define(Kind{
		Name: "filter_doubt", Title: "the filter of mirror %s may be wrong",
		Page: "docs/reference/filter-rules.md#warnings", Alert: "IsthmusMirrorMayLackRecords", Label: "mirror_records",
	})
	Standby = define(Kind{
		Name: "standby", Title: "a failover from %s would lose too much",
		Page: runbook + "isthmusstandbybehind", Alert: "IsthmusStandbyBehind",
	})
	StandbyCopy = define(Kind{
		Name: "standby_copy", Title: "the standby's copy is not up to date",
		Page: runbook + "isthmusstandbynotready", Alert: "IsthmusStandbyNotReady", Label: "pair",
	})
	StandbyReach = define(Kind{
		Name: "standby_reach", Title: "group %s may not follow a failover",
		Page: runbook + "isthmusstandbynotready", Alert: "IsthmusStandbyNotReady", Label: "pair",
	})
	StandbyLate = define(Kind{
		Name: "standby_late", Title: "the old bucket has what the failover lost",
		Page: runbook + "isthmusstandbynotready", Alert: "IsthmusStandbyNotReady", Label: "pair",
	})
	FollowedSource = define(Kind{
		Name: "followed_sources", Title: "source %s isn't followed completely",
		Page: runbook + "isthmussourcenotfollowed", Alert: "IsthmusSourceNotFollowed",
	})
	TableFails = define(Kind{
		Name: "table_fails", Title: "table %s can't be written",
		Page: "docs/use/tables.md#when-a-table-isnt-written", Alert: "IsthmusTablesNotWritten", Label: "tables",
	})
	TableBehind = define(Kind{
		Name: "table_behind", Title: "table %s is far behind",
		Page: "docs/use/tables.md#when-a-table-isnt-written", Alert: "IsthmusTablesNotWritten", Label: "tables",
	})
	TableLoses = define(Kind{
		Name: "table_loses", Title: "table %s loses rows to retention",
		Page: "docs/use/tables.md#when-a-table-isnt-written", Alert: "IsthmusTablesNotWritten", Label: "tables",
	})
	TableErrors = define(Kind{
		Name: "table_errors", Title: "many rows of table %s have an error",
		Page: "docs/use/tables.md#records-that-dont-fit", Alert: "IsthmusTablesNotWritten", Label: "tables",
	})
	ConsumerBehind = define(Kind{
		Name: "consumer_group", Title: "consumer group %s is behind",
		Page: runbook + "isthmusconsumergroupbehind", Alert: "IsthmusConsumerGroupBehind", Class: "consumer_group", Local: true,
	})
)

// Sharing.
var (
	GrantEnded = define(Kind{
		Name: "grant_ended", Title: "grant %s has expired",
		Page: "docs/use/sharing.md#renew", Alert: "IsthmusGrantHasEnded", Class: "grant_ended", Local: true,
	})
	GrantEnds = define(Kind{
		Name: "grant_ends", Title: "grant %s expires soon",
		Page: "docs/use/sharing.md#expiry", Alert: "IsthmusGrantEndsSoon", Class: "grant_ends", Local: true,
	})
	NeedsRole = define(Kind{
		Name: "invitation", Title: "invitation %s waits for a bucket role",
		Page: "docs/reference/partners.md#roles-at-the-bucket", Class: "invitation", Local: true,
	})
	GuestLogin = define(Kind{
		Name: "guest_login", Title: "the guest %s can't log in",
		Page: "docs/use/guests.md", Class: "guest", Local: true,
	})
	GuestAddress = define(Kind{
		Name: "guest_address", Title: "agents of the guest %s advertise another address",
		Page: "docs/use/guests.md#run-its-agents", Class: "guest", Local: true,
	})
	GuestIdle = define(Kind{
		Name: "guest_idle", Title: "agents of the guest %s run for nothing",
		Page: "docs/use/guests.md#change-or-revoke-its-access", Class: "guest", Local: true,
	})
	NewFields = define(Kind{
		Name: "new_fields", Title: "the filter of mirror %s may let new fields pass",
		Page: "docs/reference/filter-rules.md#warnings", Class: "new_fields", Local: true,
	})
	FilterLeak = define(Kind{
		Name: "filter_leak", Title: "the filter of mirror %s may let too much pass",
		Page: "docs/reference/filter-rules.md#warnings", Class: "filter_leak", Local: true,
	})
	ReviewMissed = define(Kind{
		Name: "review_missed", Title: "the access review of share %s is overdue",
		Page: "docs/use/sharing.md", Class: "review_missed", Local: true,
	})
)

// Other is the kind of what a control node of another version reports, if this version doesn't know its kind.
var Other = define(Kind{Name: "other", Page: "docs/reference/status.md", Local: true})
