package agent

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/kafka/broker"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/jobs"
	"github.com/isthmusdata/isthmus/produce"
)

// Config is the configuration of an agent. Validate derives the configurations of its parts from the other fields.
type Config struct {
	Login     login.Config
	Join      string // join token; empty: none
	State     string // folder for the identity that a join token gives; empty: only in memory
	Host      string // for which the join token gives a certificate for Kafka clients; empty: none
	Group     string
	Roles     []string // produce, fetch, jobs, mirror
	Zone      string
	Kafka     string // address to listen on, as are Gossip, Peer and HTTP
	Advertise string // HOST:PORT for Kafka clients; empty: as Kafka
	Gossip    string
	Peer      string // empty: a free port on the host of Gossip
	HTTP      string // empty: no HTTP server
	Health    string // the same, only for health checks of other machines
	Metrics   string // the same, only for Prometheus on other machines
	TLSCert   string // PEM files or texts for the Kafka listener
	TLSKey    string
	Insecure  bool        // plain text is allowed where other machines can connect
	Memory    units.Bytes // of the whole agent
	Cache     units.Bytes // part of Memory for segments that several consumers read

	KafkaLogins      []string   // of LoginWays, for the listener at Kafka
	Listeners        []Listener // further ones. With these, Kafka may be empty
	PlaintextSecrets bool       // passwords and tokens may come in plain text from other machines

	DrainTimeout   time.Duration // see Agent.Drain
	WaitForBinding bool          // a refused first login is tried again, like later ones

	Credentials Credentials // for buckets
	AllowExcess bool        // serve even if an IAM role may do more than it should

	SchemaRegistry string   // URL for the role jobs, which may contain a password; empty: none
	Sources        []string // NAME=FILE for each system outside the cluster that the agent copies from

	FlushBytes units.Bytes
	MaxFrame   units.Bytes // largest Kafka request
	Produce    produce.Config
	Fetch      fetch.Config
	Jobs       jobs.Config
	Wire       wire.Config
	Broker     broker.Config
}

// Default returns the default configuration. It has neither a group nor roles.
func Default() Config {
	c := Config{
		Login: login.Default(), Credentials: defaultCredentials(), Kafka: "127.0.0.1:9092", Gossip: "127.0.0.1:7946", HTTP: "127.0.0.1:7481",
		Memory: units.GiB, Cache: 256 * units.MiB,
		DrainTimeout: 50 * time.Second, // enough for a producer that writes every 40 s, and less than the minute that platforms often wait
		Produce:      produce.Default(), Fetch: fetch.Default(), Jobs: jobs.Default(), Wire: wire.Default(), Broker: broker.Default(),
	}
	c.FlushBytes, c.MaxFrame = units.Bytes(c.Produce.FlushBytes), units.Bytes(c.Wire.MaxFrame)
	return c
}

func (c *Config) has(role string) bool { return slices.Contains(c.Roles, role) }

// bucketRoles returns the roles in which the agent uses buckets. The role mirror reads as fetch does, and writes as produce does.
func (c *Config) bucketRoles() []string {
	roles := slices.DeleteFunc(slices.Clone(c.Roles), func(role string) bool { return role == "mirror" })
	for _, role := range []string{"produce", "fetch"} {
		if c.has("mirror") && !c.has(role) {
			roles = append(roles, role)
		}
	}
	return roles
}

// onlyMirrors reports whether the agent has no other role. It then opens no listener for Kafka clients.
func (c *Config) onlyMirrors() bool { return slices.Equal(c.Roles, []string{"mirror"}) }

// joins reports whether the agent logs in with a join token, or with the identity that it got for one.
func (c *Config) joins() bool { return c.Join != "" || c.State != "" }

// groupName is the form of a group's name, which is part of every key that its agents write.
var groupName = lazyregexp.New(`^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$`)

// FitMemory reduces the limits that depend on --memory, except those that the user has set.
func (c *Config) FitMemory(set func(flag string) bool) {
	if !set("cache") {
		c.Cache = min(c.Cache, c.Memory/4)
	}
	if !set("max-request-bytes") {
		c.MaxFrame = min(c.MaxFrame, c.Memory/2)
	}
}

// Validate derives the configurations of the parts, and reports every fault at once.
func (c *Config) Validate() error {
	faults := []error{}
	add := func(err error) { faults = append(faults, err) }
	if !groupName.MatchString(c.Group) {
		add(fmt.Errorf("--group %q: name the agent's group with lower-case letters, digits, dots and dashes, such as prod", c.Group))
	}
	if len(c.Roles) == 0 {
		add(errors.New("--roles: choose one or more of produce, fetch, jobs and mirror"))
	}
	if !c.onlyMirrors() {
		add(c.checkListeners())
	}
	add(c.Login.Check())
	add(c.checkHost())
	if c.joins() {
		if tls, err := c.Login.UsesTLS(); err == nil && !tls {
			add(errors.New("--join and --state: the agent logs in with a certificate, which needs TLS: add --control-pin or --control-ca"))
		}
		if c.Login.Cert != "" || c.Login.Method != login.Auto {
			add(errors.New("--join and --state: leave out --login and --login-cert, because the agent logs in with what it gets for the token"))
		}
	}
	if c.has("fetch") {
		if _, err := units.Loopback(c.peerAddress()); err != nil {
			add(fmt.Errorf("--peer: %w", err))
		}
	}
	if c.HTTP != "" {
		add(usage.PlainText(c.HTTP, "--http", "keep it on loopback", c.Insecure))
	}
	if c.DrainTimeout < 0 || c.DrainTimeout > time.Hour {
		add(fmt.Errorf("--drain-timeout %v: use at most 1h, or 0 to stop without waiting for clients", c.DrainTimeout))
	}
	if c.Memory < 192*units.MiB {
		add(fmt.Errorf("--memory %v: an agent needs at least 192MiB", c.Memory))
	} else if c.Cache > c.Memory/2 {
		add(fmt.Errorf("--cache %v: use at most half of --memory %v, because requests need the rest", c.Cache, c.Memory))
	}
	if c.MaxFrame > c.Memory/2 {
		add(fmt.Errorf("--max-request-bytes %v: use at most half of --memory %v", c.MaxFrame, c.Memory))
	}
	_, err := c.schemas()
	add(err)
	_, err = source.Files(c.Sources)
	add(err)
	if len(c.Sources) > 0 && !c.has("produce") && !c.has("mirror") {
		add(errors.New("--source: only agents with the role produce copy schemas, and those with the role mirror records too: give the option to those that write the topics"))
	}
	c.derive()
	add(c.Credentials.check())
	add(c.Produce.Validate())
	add(c.Fetch.Validate())
	add(c.Jobs.Validate())
	add(c.Wire.Validate())
	add(c.Broker.Validate())
	return errors.Join(faults...)
}

// schemas returns a client for the schema registry, or nil if there is none.
func (c *Config) schemas() (*columns.RegistryClient, error) {
	if c.SchemaRegistry == "" {
		return nil, nil
	}
	registry, err := columns.NewRegistryClient(c.SchemaRegistry, http.DefaultTransport)
	if err != nil {
		return nil, fmt.Errorf("--schema-registry: %w", err)
	}
	return registry, nil
}

// Bytes of memory for a partition: in a Fetch request that waits for records, and in a fetch session.
const (
	waitingPartition = 512
	sessionPartition = 256
)

// pendingConn is the memory that a client can take before it has logged in with a password, in bytes. make hostile measures it.
const pendingConn = 128 << 10

// memoryPerPending is the memory that an agent needs for each such client, so that together they take at most half.
const memoryPerPending = 2 * pendingConn

// derive divides the agent's memory among its parts.
func (c *Config) derive() {
	memory := int64(c.Memory)
	c.Produce.FlushBytes = int(c.FlushBytes)
	c.Produce.Validation = strings.ToLower(strings.TrimSpace(c.Produce.Validation))
	c.Produce.Memory = memory / 2
	c.Wire.MaxFrame = int(c.MaxFrame)
	c.Wire.MaxMemory = memory / 2
	c.Wire.MaxPending = int(memory / memoryPerPending)
	c.Fetch.CacheBytes = int64(c.Cache)
	c.Fetch.FlightBytes = max(memory/8, 2*c.Fetch.MaxChunk)
	c.Fetch.CopiedBytes = memory / 16
	// Consumers that read the same old records are rarely at the same offset, so the cache keeps a range of them.
	c.Fetch.ColdCacheBytes = max(memory/8, c.Fetch.MaxChunk)
	c.Fetch.MaxWaitingPartitions = int(memory / 16 / waitingPartition)
	c.Fetch.MaxSessionPartitions = int(memory / 16 / sessionPartition)
	c.Fetch.ColdFlightBytes = max(memory/16, c.Fetch.MaxChunk)
	if c.Jobs.Memory = memory / 2; c.has("produce") || c.has("fetch") || c.has("mirror") {
		c.Jobs.Memory = memory / 8 // clients need the rest
	}
	c.Jobs.PartBytes = min(c.Jobs.PartBytes, max(c.Jobs.Memory/4, 64<<20))
}

// peerAddress is --peer, or a free port on the host of --gossip.
func (c *Config) peerAddress() string {
	if c.Peer != "" {
		return c.Peer
	}
	host, _, err := net.SplitHostPort(c.Gossip)
	if err != nil {
		host = "127.0.0.1" // listening on --gossip fails with a better error
	}
	return net.JoinHostPort(host, "0")
}
