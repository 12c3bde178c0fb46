package main

import (
	"strconv"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/units"
)

// limitFlags adds flags for the limits of a cluster. docs/operate/limits.md lists them.
func limitFlags(f *pflag.FlagSet, c *server.Config) {
	l, groups := &c.Raft.Limits, &c.Tunnel.Coordinator
	for _, o := range []struct {
		value *int
		name  string
		usage string
	}{
		{&l.MaxTopics, "max-topics", "most topics of the cluster"},
		{&l.MaxPartitions, "max-partitions", "most partitions of all topics"},
		{&l.MaxTopicPartitions, "max-topic-partitions", "most partitions of one topic"},
		{&l.MaxIndexEntries, "max-index-entries", "most entries of the index; more are refused until retention has made room"},
		{&l.MaxSegments, "max-segments", "most segments that hold records"},
		{&l.MaxProducers, "max-producers", "most idempotent producers, counted for each partition"},
		{&l.MaxTransactionalIDs, "max-transactional-ids", "most transactional ids"},
		{&l.MaxSessions, "max-agents", "most agents that are logged in at once"},
		{&l.MaxNames, "max-names", "most names of groups and shares over the life of the cluster"},
		{&l.MaxGroups, "max-groups", "most consumer groups"},
		{&groups.MaxMembers, "max-group-members", "most members of one consumer group (group.max.size)"},
		{&l.MaxOffsets, "max-offsets", "most committed offsets of all consumer groups"},
		{&l.MaxGrants, "max-grants", "most grants"},
		{&l.MaxBindings, "max-bindings", "most bindings"},
		{&l.MaxJoinTokens, "max-join-tokens", "most unused join tokens"},
	} {
		f.Var((*countValue)(o.value), o.name, o.usage)
	}
	for _, o := range []struct {
		value *int
		name  string
		usage string
	}{
		{&l.MaxTopicConfigBytes, "max-topic-config-bytes", "most bytes of one topic's configs"},
		{&l.MaxOffsetMetadata, "max-offset-metadata-bytes", "most bytes of metadata with a committed offset (offset.metadata.max.bytes)"},
		{&l.MaxGroupBytes, "max-group-bytes", "most bytes of the subscriptions that the leader of a consumer group gets"},
		{&groups.MaxTotalBytes, "group-memory", "memory for the members of all consumer groups"},
	} {
		f.Var((*sizeValue)(o.value), o.name, o.usage)
	}
	units.DurationVar(f, &l.OffsetsRetention, "offsets-retention", l.OffsetsRetention, "time after which offsets expire if their consumer group has no members, or none that reads the topic")
	units.DurationVar(f, &l.UndeleteWindow, "undelete-window", l.UndeleteWindow, "time for which a deleted topic can be restored")
	units.DurationVar(f, &l.DeletionDelay, "deletion-delay", l.DeletionDelay, "time for which objects stay that nothing refers to any more; a backup is complete for as long")
	units.DurationVar(f, &l.SweepInterval, "sweep-interval", l.SweepInterval, "time between two searches of a share for objects that nothing refers to")
	units.DurationVar(f, &c.Compaction.Wait, "compact-after", c.Compaction.Wait, "longest time before small segments are compacted, if there is an agent with the role jobs")
	units.DurationVar(f, &c.Compaction.Again, "compact-again-after", c.Compaction.Again, "time after which small parts of compacted segments are compacted once more")
	units.DurationVar(f, &l.ProducerExpiration, "producer-expiration", l.ProducerExpiration, "time after which an idle producer expires")
	units.DurationVar(f, &l.MaxTransactionTime, "max-transaction-time", l.MaxTransactionTime, "longest timeout that a transactional producer may have (transaction.max.timeout.ms)")
	units.DurationVar(f, &l.TransactionalExpiration, "transactional-id-expiration", l.TransactionalExpiration, "time after which an idle transactional id expires")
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
