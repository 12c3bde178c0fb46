package bench

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Codecs are the names of the compression codecs.
var Codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

// Config describes one run.
type Config struct {
	Brokers        []string
	ConsumeBrokers []string  // for readers; empty: Brokers
	Connection     []kgo.Opt // such as TLS; Brokers and ConsumeBrokers win
	Topic          string    // name of the topic; with Topics > 1, the prefix of their names
	Topics         int
	Partitions     int
	Clients        int  // number of producers, of readers, or of each
	Fanout         int  // how often all records are read, each time by Clients readers; 0 means 1
	Once           bool // the topics contain the records of one run, so Fetch can check their order
	For            time.Duration
	Warmup         time.Duration // time with load before the measured time
	Rate           float64       // records a second for all clients together; 0: full speed
	RecordSize     units.Bytes   // of a value
	BatchSize      units.Bytes   // largest batch of a producer
	Linger         time.Duration
	Compression    string
	Idempotent     bool
	Burst          int  // records that a producer sends at once before it waits for their acknowledgement; 0: it never waits
	Transactional  bool // each burst is a transaction
	ConnectFirst   bool // producers open their connections and log in before the warm-up begins
	ServerPIDs     []int
	MetadataAge    time.Duration // how often clients refresh their metadata; 0: their default

	Delete bool // delete topics that the run created
	Fill   bool // if the topics don't exist, Fetch first writes records to them

	Until <-chan struct{} // closing it ends the load early; may be nil
	Watch Watcher         // gets every record; may be nil
}

// Watcher follows the records of a run. Many goroutines call it at the same time.
type Watcher interface {
	Sent(Stamp)
	Acked(Stamp)
	Refused(Stamp, error) // the producer got an error
	Consumed(Stamp)
}

// noWatcher is a Watcher that does nothing.
type noWatcher struct{}

func (noWatcher) Sent(Stamp)           {}
func (noWatcher) Acked(Stamp)          {}
func (noWatcher) Refused(Stamp, error) {}
func (noWatcher) Consumed(Stamp)       {}

// Default is a run that suits a laptop.
func Default() Config {
	return Config{
		Brokers: []string{"127.0.0.1:9092"}, Topic: "isthmus-bench", Topics: 1, Partitions: 12, Clients: 1,
		For: 20 * time.Second, Warmup: 3 * time.Second, RecordSize: units.KiB, BatchSize: units.MiB,
		// Clients have at most five requests in flight. So with a linger of at least a fifth of the agents' flush
		// interval, records don't have to wait for an earlier request.
		Linger: 50 * time.Millisecond, Compression: "none", Idempotent: true,
	}
}

// Validate reports all faults at once.
func (c *Config) Validate() error {
	var faults []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	check(len(c.Brokers) > 0, "brokers: name at least one host:port")
	check(c.Topic != "", "topic: must have a name")
	check(c.Topics >= 1 && c.Topics <= 10_000, "topics: %d is not between 1 and 10000", c.Topics)
	check(c.Partitions >= 1 && c.Partitions <= 10_000, "partitions: %d is not between 1 and 10000", c.Partitions)
	check(c.Clients >= 1 && c.Clients <= 1000, "clients: %d is not between 1 and 1000", c.Clients)
	check(c.Fanout >= 0 && c.Fanout <= 1000, "fanout: %d is not between 0 and 1000", c.Fanout)
	check(c.For > 0, "for: %v is not a duration to run", c.For)
	check(c.Warmup >= 0, "warmup: %v is negative", c.Warmup)
	check(c.Rate >= 0, "rate: %v is negative", c.Rate)
	check(c.RecordSize >= StampSize && c.RecordSize <= 64*units.MiB, "record-size: %v is not between %d B and 64MiB", c.RecordSize, StampSize)
	check(c.BatchSize >= units.KiB && c.BatchSize <= 64*units.MiB, "batch-size: %v is not between 1KiB and 64MiB", c.BatchSize)
	check(c.Linger >= 0 && c.Linger <= time.Minute, "linger: %v is not between 0 and 1m", c.Linger)
	check(c.Burst >= 0, "burst: %d is negative", c.Burst)
	check(!c.Transactional || (c.Burst > 0 && c.Idempotent), "transactional: a transaction needs a burst of an idempotent producer")
	check(slices.Contains(Codecs, c.Compression), "compression: %q is none of %v", c.Compression, Codecs)
	return errors.Join(faults...)
}

// topics returns the names of the run's topics.
func (c *Config) topics() []string {
	if c.Topics == 1 {
		return []string{c.Topic}
	}
	names := make([]string, c.Topics)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d", c.Topic, i)
	}
	return names
}

// connect returns the options of a client that connects to brokers, and more options.
func (c *Config) connect(brokers []string, more ...kgo.Opt) []kgo.Opt {
	return slices.Concat(c.Connection, []kgo.Opt{kgo.SeedBrokers(brokers...)}, more)
}

func (c *Config) consumeBrokers() []string {
	if len(c.ConsumeBrokers) > 0 {
		return c.ConsumeBrokers
	}
	return c.Brokers
}
