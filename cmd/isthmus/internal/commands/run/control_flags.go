package run

import (
	"strconv"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Usage of the flags that control nodes and agents share.
const (
	healthUsage  = "address of /healthz, /readyz and /startupz alone, in plain text, for load balancers and Kubernetes; default: none"
	metricsUsage = "address of /metrics alone, in plain text, for Prometheus on another machine; default: none"
)

const secretsKeyUsage = "key that encrypts the cluster's authority in the bucket and in backups: a file outside --data-dir, or the ARN of a KMS key; needed beyond loopback, and for users"

func addControlFlags(f *pflag.FlagSet, config *controlConfig) {
	f.StringVar(&config.Raft.Dir, "data-dir", "", "folder for the log; without it the cluster is lost")
	f.BoolVar(&config.Raft.Diskless, "diskless", false, "keep the log in the bucket instead of on a disk, and ignore --data-dir; needs --secrets-key. Another such node waits to take over")
	f.StringVar(&config.Raft.LogTable, "log-table", "", "with --diskless: ARN of a DynamoDB table for the end of the log, so that acknowledgements don't wait for the journal in the bucket; the node uses its own credentials")
	f.BoolVar(&config.Raft.Standby, "standby", false, "for the second bucket of a pair: wait there even while it is empty, instead of creating a cluster")
	f.StringVar(&config.BucketURL, "bucket", "", "URL of the bucket: s3://BUCKET/PREFIX?region=..., gs://BUCKET/PREFIX, azblob://CONTAINER/PREFIX?account=..., file:///DIR")
	f.StringVar(&config.Cluster, "cluster", config.Cluster, "name of the cluster, the first part of every key")
	f.StringVar(&config.Listen, "listen", config.Listen, "address for agents")
	f.StringVar(&config.HTTP, "http", config.HTTP, "address of metrics, health and profiles; empty: none")
	f.StringVar(&config.Health, "health", config.Health, healthUsage)
	f.StringVar(&config.Metrics, "metrics", config.Metrics, metricsUsage)
	f.StringVar(&config.Raft.NodeID, "id", config.Raft.NodeID, "id of this node; with --diskless the default is random")
	f.StringSliceVar(&config.Raft.Peers, "peers", nil, "all control nodes of the cluster, ID=HOST:PORT,..., with the address at which they reach each other; the same list for each; default: this node alone")
	f.StringVar(&config.JoinToken, "join-token", "", "token of isthmus control join, or a file with it, with which a node with an empty --data-dir joins a cluster")
	f.StringSliceVar(&config.Advertise, "advertise", nil, "more names and addresses of this node, for its certificate")
	f.StringSliceVar(&config.AgentAddresses, "advertise-address", nil, "HOST:PORT at which agents reach this node, if there are several; they learn it from the others; default: as --listen, or with the name in --peers")
	f.StringVar(&config.Access, "access", "", "sha256:HEX of CLUSTER/meta/access.yaml in the bucket, in which Terraform names its shares, groups, grants and bindings; the leader applies that file")
	addAdmissionFlags(f, &config.Admission)
	addMetaRoleFlags(f, &config.Meta)
	f.StringVar(&config.journal, "journal", config.journal, "sync: every answer waits until the bucket has its entry of the log; async: answers are faster, but losing most disks loses a second")
	f.StringVar(&config.SecretsKey, "secrets-key", "", secretsKeyUsage)
	f.BoolVar(&config.PublishPin, "publish-pin", false, "while this node leads, keep the value for --control-pin in the object CLUSTER/meta/pin of a bucket at S3")
	f.BoolVar(&config.IssueTokens, "issue-bucket-tokens", false, "issue short-lived tokens for shares at Google and Azure to agents with --credentials issued; this node's own identity needs access to their records")
	f.Var(&config.webhook, "notice-webhook", "URL that gets a POST 14, 3 and 1 days before a grant expires, or a file with it; the same for each node")
	f.StringVar(&config.statusLog, "status-log", "", "ARN of a stream of CloudWatch Logs, to which the leader writes the verdict of isthmus status each minute, with the role of its machine or task")
	f.BoolVar(&config.Insecure, "insecure", false, "allow plain text on addresses that other machines can reach")
	f.BoolVar(&config.AutoCreate, "auto-create-topics", config.AutoCreate, "create a topic when a client asks for it by name")
	f.Int32Var(&config.DefaultPartitions, "num-partitions", config.DefaultPartitions, "partitions of a topic if its creator does not choose a number")
	f.BoolVar(&config.TrustAgents, "trust-agents", config.TrustAgents, "for trying things on one machine, before the first binding: "+
		"Kafka clients may change every topic, and each group gets grants for the share default until somebody creates another grant")
	cli.AddUnder(f, "The console, with single sign-on:", func(f *pflag.FlagSet) { addConsoleFlags(f, &config.console) })
	cli.AddUnder(f, "Limits and durations that most clusters never change:", func(f *pflag.FlagSet) { limitFlags(f, &config.Config.Config) })
}

func addAdmissionFlags(f *pflag.FlagSet, a *node.Admission) {
	f.StringVar(&a.TLSCert, "tls-cert", a.TLSCert, "PEM file with the certificate for callers, read again when it changes; default: a certificate of the cluster's own authority")
	f.StringVar(&a.TLSKey, "tls-key", a.TLSKey, "PEM file with its key")
	f.BoolVar(&a.RequireLogin, "require-login", a.RequireLogin, "admit nobody without a login, also on loopback before the first binding; use it behind a proxy or tunnel")
	f.StringSliceVar(&a.STSRegions, "sts-regions", a.STSRegions, "AWS regions whose STS verifies logins by aws-sigv4")
	f.StringVar(&a.STSEndpoint, "sts-endpoint", a.STSEndpoint, "URL of STS, for closed networks; default: the URL of each region")
	f.StringSliceVar(&a.Issuers, "oidc-issuer", a.Issuers, "URL of an issuer of tokens: each AWS account has one, for outbound web identity federation; "+identity.GoogleIssuer+" is Google's; https://sts.windows.net/TENANT/ is that of a tenant in Azure")
	f.StringSliceVar(&a.Audiences, "oidc-audience", a.Audiences, "audience that tokens from Azure must have: the URI of an app that is registered for the control plane")
	f.BoolVar(&a.BoundTokens, "oidc-bound", a.BoundTokens, "accept only tokens that are bound to one login; the roles of agents in AWS then need sts:TagGetWebIdentityToken")
	f.StringSliceVar(&a.JWKS, "oidc-jwks", a.JWKS, "ISSUER=URL of the issuer's keys, for closed networks; default: where the issuer's configuration says")
	f.StringSliceVar(&a.ClientCAs, "client-ca", a.ClientCAs, "DOMAIN=FILE: PEM file of an authority whose certificates with a URI spiffe://DOMAIN/... callers may log in with")
}

func addMetaRoleFlags(f *pflag.FlagSet, m *node.MetaRole) {
	f.StringVar(&m.ARN, "meta-role-arn", "", "IAM role, service account of Google or client id of Azure with which this node reaches CLUSTER/meta/ in the bucket; default: the node's own credentials")
	f.StringVar(&m.ExternalID, "meta-external-id", "", "external id that the role requires; workload identity provider at Google, tenant id at Azure")
}

// limitFlags adds flags for the limits of a cluster. docs/reference/limits.md lists them.
func limitFlags(f *pflag.FlagSet, c *server.Config) {
	l, groups := &c.Raft.Limits, &c.Tunnel.Coordinator
	for _, o := range []struct {
		value *int
		name  string
		usage string
	}{
		{&l.MaxTopics, "max-topics", "maximum number of topics in the cluster"},
		{&l.MaxPartitions, "max-partitions", "maximum number of partitions in all topics"},
		{&l.MaxTopicPartitions, "max-topic-partitions", "maximum number of partitions in one topic"},
		{&l.MaxIndexEntries, "max-index-entries", "maximum number of index entries; more are refused until retention has made room"},
		{&l.MaxSegments, "max-segments", "maximum number of segments that hold records, and of objects that wait for deletion"},
		{&l.MaxProducers, "max-producers", "maximum number of idempotent producers, counted for each partition"},
		{&l.MaxTransactionalIDs, "max-transactional-ids", "maximum number of transactional ids"},
		{&l.MaxSessions, "max-agents", "maximum number of agents that are logged in at once"},
		{&l.MaxNames, "max-names", "maximum number of names of groups and shares over the life of the cluster"},
		{&l.MaxGroups, "max-groups", "maximum number of consumer groups"},
		{&groups.MaxMembers, "max-group-members", "maximum number of members of one consumer group (group.max.size)"},
		{&l.MaxOffsets, "max-offsets", "maximum number of committed offsets of all consumer groups"},
		{&l.MaxGrants, "max-grants", "maximum number of grants"},
		{&l.MaxBindings, "max-bindings", "maximum number of bindings"},
		{&l.MaxJoinTokens, "max-join-tokens", "maximum number of unused join tokens"},
	} {
		f.Var((*countValue)(o.value), o.name, o.usage)
	}
	for _, o := range []struct {
		value *int
		name  string
		usage string
	}{
		{&l.MaxTopicConfigBytes, "max-topic-config-bytes", "maximum size of one topic's configs"},
		{&l.MaxOffsetMetadata, "max-offset-metadata-bytes", "maximum size of the metadata of a committed offset (offset.metadata.max.bytes)"},
		{&l.MaxGroupBytes, "max-group-bytes", "maximum size of the subscriptions that the leader of a consumer group gets"},
		{&groups.MaxTotalBytes, "group-memory", "memory for the members of all consumer groups"},
	} {
		f.Var((*sizeValue)(o.value), o.name, o.usage)
	}
	units.DurationVar(f, &l.OffsetsRetention, "offsets-retention", l.OffsetsRetention, "time after which offsets expire if their consumer group has no members, or none that reads the topic")
	units.DurationVar(f, &l.UndeleteWindow, "undelete-window", l.UndeleteWindow, "how long a deleted topic can be restored")
	units.DurationVar(f, &l.DeletionDelay, "deletion-delay", l.DeletionDelay, "how long unreferenced objects are kept; a backup stays complete for that long")
	units.DurationVar(f, &l.SweepInterval, "sweep-interval", l.SweepInterval, "time between two searches of a share for unreferenced objects")
	units.DurationVar(f, &c.Compaction.Wait, "compact-after", c.Compaction.Wait, "longest time before small segments are compacted, if there is an agent with the role jobs")
	units.DurationVar(f, &c.Compaction.Again, "compact-again-after", c.Compaction.Again, "time after which small parts of compacted segments are compacted once more")
	units.DurationVar(f, &c.MinTableFreshness, "min-table-freshness", c.MinTableFreshness, "shortest freshness that a table may get, from 1s; each commit costs requests, and adds to the metadata that every query reads")
	units.DurationVar(f, &l.ProducerExpiration, "producer-expiration", l.ProducerExpiration, "time after which an idle producer expires")
	units.DurationVar(f, &l.MaxTransactionTime, "max-transaction-time", l.MaxTransactionTime, "longest timeout that a transactional producer may have (transaction.max.timeout.ms)")
	units.DurationVar(f, &l.TransactionalExpiration, "transactional-id-expiration", l.TransactionalExpiration, "time after which an idle transactional id expires")
	units.MarkPeriods(f, "offsets-retention", "undelete-window")
}

// countValue is the value of a flag that sets a number in a package's config.
type countValue int

func (v *countValue) Set(s string) error {
	n, err := units.ParseCount(s)
	if err == nil {
		*v = countValue(n)
	}
	return err
}
func (v *countValue) String() string { return strconv.Itoa(int(*v)) }
func (v *countValue) Type() string   { return "count" }

// sizeValue is the same for a size in bytes.
type sizeValue int

func (v *sizeValue) Set(s string) error {
	n, err := units.ParseBytes(s)
	if err == nil {
		*v = sizeValue(n)
	}
	return err
}
func (v *sizeValue) String() string { return units.Bytes(*v).String() }
func (v *sizeValue) Type() string   { return "size" }
