package server

import (
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
)

// Config is the configuration of a control node.
type Config struct {
	// Cluster is the name of the cluster, and the first part of every object key.
	Cluster string
	// BucketURL is the bucket of topic.DefaultShare. Agents get it as it is.
	BucketURL string
	// Listen is host:port for gRPC.
	Listen string
	// Outside is a second host:port for callers from other machines, if Listen is a loopback address. It may
	// be empty.
	Outside string
	// Insecure also allows plain text where other machines can reach Listen.
	Insecure bool
	// TrustAgents is for trying things on one machine. It makes admins of agents without a binding. Until somebody creates a grant, it
	// also gives their groups the default share.
	TrustAgents bool
	// Advertise lists additional names and addresses for the node's certificate.
	Advertise []string
	// AgentAddresses are the HOST:PORT addresses at which agents reach this node. Agents learn them from the other nodes. Empty: as Listen, or
	// with the name in Raft.Peers.
	AgentAddresses []string
	// JoinToken lets an empty data directory join a cluster. It may be empty; see Raft.Peers.
	JoinToken string
	// KeyInDataDir means that the key behind Deps.Seal is a file below Raft.Dir, so it would be lost together with the authority.
	KeyInDataDir bool
	// NoticeWebhook is the URL that gets a POST 14, 3 and 1 days before a grant ends. It is a secret, and may be empty.
	NoticeWebhook string
	// Access is sha256:HEX of the access file, which is the object CLUSTER/meta/access.yaml. Empty: there is none.
	Access string
	// ConsoleIssuer is where people sign on to the console of this node. Tools compare bindings with it. Empty: there is no console.
	ConsoleIssuer string
	// Version is the version of the program, for Status.
	Version string
	// AutoCreate lets clients create topics with metadata requests. They get DefaultPartitions.
	AutoCreate        bool
	DefaultPartitions int32
	// Tick is the interval of checks for expired leases and due tasks.
	Tick time.Duration
	// AuditInterval is how often counted events are written to the audit.
	AuditInterval time.Duration
	// MinTableFreshness is the shortest freshness that a table may get; 0: the default.
	MinTableFreshness time.Duration
	// ArchiveInterval is how long changes and logins wait until they are written to the archive in the bucket; 0: an hour.
	ArchiveInterval time.Duration
	// MeterInterval is how often reported usage is written to the state.
	MeterInterval time.Duration
	// Compaction decides which segments are merged, and when.
	Compaction compact.Config
	// CommitWindow is how many commits of a stream may wait for the log.
	CommitWindow int
	// WatchQueue is how many events and locations may wait for one watch.
	WatchQueue int
	// WatchPartitions is the maximum number of partitions of a watch.
	WatchPartitions int
	// PlanPartitions is the maximum number of partitions in a Plan or ListOffsets call. PlanBytes is how much
	// a plan covers of each partition, and PlanLocations the maximum number of locations in the answer.
	PlanPartitions, PlanLocations int
	PlanBytes                     int64
	// TopicNames is the maximum number of topics in a call.
	TopicNames int
	// Connections, Streams (of each connection) and MessageBytes limit what agents may open and send. A
	// request that waits for its consumer group uses a stream of its agent.
	Connections  int
	Streams      uint32
	MessageBytes int
	// Raft configures the log. Its Limits contain the session lease and heartbeat.
	Raft raft.Config
	// Tunnel configures the coordinator of consumer groups and admin requests. Settings that exist above or
	// in Raft.Limits are copied from there.
	Tunnel tunnel.Config
}

// Default returns the configuration of a single node. Set Raft.Dir and BucketURL.
func Default() Config {
	return Config{
		MinTableFreshness: table.MinFreshness,
		Cluster:           "main",
		Listen:            "127.0.0.1:7400",
		Version:           "unknown",
		AutoCreate:        true,
		DefaultPartitions: 1,
		Tick:              500 * time.Millisecond,
		AuditInterval:     time.Minute,
		MeterInterval:     time.Minute,
		Compaction:        compact.Default(),
		CommitWindow:      64,
		WatchQueue:        16 << 10,
		WatchPartitions:   500_000,
		PlanPartitions:    10_000,
		PlanLocations:     100_000,
		PlanBytes:         256 << 20,
		TopicNames:        100_000,
		Connections:       16_384,
		Streams:           16_384,
		MessageBytes:      24 << 20,
		Raft:              raft.Default(),
		Tunnel:            tunnel.Default(),
	}
}

// aligned copies the settings that the tunnel shares, and those that follow from others.
func (c Config) aligned() Config {
	c.Raft.JournalSync = c.Raft.JournalSync || c.Raft.Diskless
	c.Tunnel.NumPartitions, c.Tunnel.AutoCreate = c.DefaultPartitions, c.AutoCreate
	c.Tunnel.OffsetsRetention = c.Raft.Limits.OffsetsRetention
	c.Tunnel.OffsetMetadataMaxBytes = c.Raft.Limits.MaxOffsetMetadata
	c.Tunnel.Coordinator.MaxGroups, c.Tunnel.Coordinator.MaxGroupBytes = c.Raft.Limits.MaxGroups, c.Raft.Limits.MaxGroupBytes
	return c
}

// Validate reports all errors at once.
func (c Config) Validate() error {
	faults := []error{
		c.Raft.Validate(), c.aligned().Tunnel.Validate(), checkListen(c.Listen),
		checkOutside(c.Outside), checkAgentAddresses(c.AgentAddresses), checkWebhook(c.NoticeWebhook),
		segment.CheckName("cluster", c.Cluster), c.Compaction.Validate(), checkAccessHash(c.Access),
	}
	if c.BucketURL == "" {
		faults = append(faults, errors.New("the bucket is missing: name it with --bucket s3://BUCKET/PREFIX or file:///DIR"))
	}
	for _, n := range []struct {
		name  string
		value int
	}{
		{"default partitions", int(c.DefaultPartitions)}, {"tick ns", int(c.Tick)}, {"audit interval ns", int(c.AuditInterval)}, {"meter interval ns", int(c.MeterInterval)}, {"commit window", c.CommitWindow},
		{"watch queue", c.WatchQueue}, {"watch partitions", c.WatchPartitions}, {"plan partitions", c.PlanPartitions},
		{"plan locations", c.PlanLocations}, {"plan bytes", int(c.PlanBytes)}, {"topic names", c.TopicNames},
		{"connections", c.Connections}, {"streams", int(c.Streams)},
	} {
		if n.value < 1 {
			faults = append(faults, fmt.Errorf("%s %d is not positive", n.name, n.value))
		}
	}
	if c.MessageBytes < 1<<20 {
		faults = append(faults, fmt.Errorf("message bound %d B is below 1 MiB", c.MessageBytes))
	}
	return errors.Join(faults...)
}
