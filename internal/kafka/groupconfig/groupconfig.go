// Package groupconfig defines the configs that Kafka's clients can set for one consumer group or share group. Names, defaults and
// messages are those of Apache Kafka 4.3. Kafka's operators can widen the bounds of a config. Here they are fixed, and wide.
package groupconfig

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Config is the effective config of a group.
type Config struct {
	Consumer, Share, Streams Timing

	// Of share groups.
	RecordLock    time.Duration // how long a member may hold a record
	DeliveryLimit int           // how often a record is delivered
	RecordLocks   int           // how many records of a partition may be in flight
	Reset         Reset
	ReadCommitted bool
	Renew         bool // members may renew their locks

	// Of streams groups.
	StandbyReplicas       int
	InitialRebalanceDelay time.Duration
}

// Timing is what all kinds of groups have, except classic ones.
type Timing struct {
	SessionTimeout     time.Duration
	HeartbeatInterval  time.Duration
	AssignmentInterval time.Duration // the shortest time between two assignments
}

// Key describes a config.
type Key struct {
	Name    string
	Type    kmsg.ConfigType
	Default string
	Doc     string
	// Min and Max bound a config of type int.
	Min, Max int
	// Broker is the broker config that holds the default, if there is one.
	Broker string

	set func(c *Config, k *Key, value string) error
}

// Bound returns the name of the broker config that holds a bound of k. which is min or max.
func (k *Key) Bound(which string) string {
	kind, rest, _ := strings.Cut(k.Name, ".")
	return "group." + kind + "." + which + "." + strings.TrimPrefix(rest, "num.")
}

var keys = allKeys()

func allKeys() []Key {
	all := []Key{
		millis("share.record.lock.duration.ms", 30_000, 1000, 3_600_000, func(c *Config) *time.Duration { return &c.RecordLock },
			"How long a member may hold a record before it is delivered again."),
		number("share.delivery.count.limit", 5, 2, 25, func(c *Config, n int) { c.DeliveryLimit = n },
			"How often a record is delivered before the share group gives it up."),
		number("share.partition.max.record.locks", 2000, 100, 4000, func(c *Config, n int) { c.RecordLocks = n },
			"How many records of a partition may be in flight."),
		{
			Name: "share.auto.offset.reset", Type: kmsg.ConfigTypeString, Default: "latest", set: setReset,
			Doc: "Where the share group starts in a partition: earliest, latest or by_duration:PnDTnHnMn.nS.",
		},
		{
			Name: "share.isolation.level", Type: kmsg.ConfigTypeString, Default: "read_uncommitted", set: setIsolation,
			Doc: "With read_committed, the share group gets no records of open or aborted transactions.",
		},
		{
			Name: "share.renew.acknowledge.enable", Type: kmsg.ConfigTypeBoolean, Default: "true", set: setRenew,
			Doc: "Whether members may renew the lock of a record.",
		},
		number("streams.num.standby.replicas", 0, 0, 2, func(c *Config, n int) { c.StandbyReplicas = n },
			"How many standby replicas each task of a streams group has."),
		millis("streams.initial.rebalance.delay.ms", 3000, 0, math.MaxInt32, func(c *Config) *time.Duration { return &c.InitialRebalanceDelay },
			"How long an empty streams group waits for more members after its first one."),
	}
	all = append(all, timingKeys("consumer", func(c *Config) *Timing { return &c.Consumer })...)
	all = append(all, timingKeys("share", func(c *Config) *Timing { return &c.Share })...)
	all = append(all, timingKeys("streams", func(c *Config) *Timing { return &c.Streams })...)
	slices.SortFunc(all, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func timingKeys(kind string, of func(*Config) *Timing) []Key {
	return []Key{
		millis(kind+".session.timeout.ms", 45_000, 6000, 1_800_000, func(c *Config) *time.Duration { return &of(c).SessionTimeout },
			"A member of a "+kind+" group is removed after this long without a heartbeat."),
		millis(kind+".heartbeat.interval.ms", 5000, 500, 15_000, func(c *Config) *time.Duration { return &of(c).HeartbeatInterval },
			"How often members of a "+kind+" group send a heartbeat."),
		millis(kind+".assignment.interval.ms", 1000, 0, 15_000, func(c *Config) *time.Duration { return &of(c).AssignmentInterval },
			"The shortest time between two assignments of a "+kind+" group."),
	}
}

func millis(name string, byDefault, least, most int, field func(*Config) *time.Duration, doc string) Key {
	return number(name, byDefault, least, most, func(c *Config, n int) { *field(c) = time.Duration(n) * time.Millisecond }, doc)
}

func number(name string, byDefault, least, most int, set func(*Config, int), doc string) Key {
	return Key{
		Name: name, Type: kmsg.ConfigTypeInt, Default: strconv.Itoa(byDefault), Doc: doc, Min: least, Max: most, Broker: "group." + name,
		set: func(c *Config, k *Key, value string) error {
			n, err := strconv.ParseInt(value, 10, 32)
			switch {
			case err != nil:
				return invalid(k, value, "Not a number of type INT")
			case int(n) < least:
				return invalid(k, value, fmt.Sprintf("Value must be at least %d", least))
			case int(n) > most:
				return invalid(k, value, fmt.Sprintf("Value must be no more than %d", most))
			}
			set(c, int(n))
			return nil
		},
	}
}

func setIsolation(c *Config, k *Key, value string) error {
	if c.ReadCommitted = value == "read_committed"; !c.ReadCommitted && value != "read_uncommitted" {
		return invalid(k, value, "String must be one of: read_committed, read_uncommitted")
	}
	return nil
}

func setRenew(c *Config, k *Key, value string) error {
	if c.Renew = strings.EqualFold(value, "true"); !c.Renew && !strings.EqualFold(value, "false") {
		return invalid(k, value, "Expected value to be either true or false")
	}
	return nil
}

func invalid(k *Key, value, why string) error {
	return fmt.Errorf("Invalid value %.100q for configuration %s: %s", value, k.Name, why) //nolint:staticcheck // Kafka's text
}

// Keys returns all configs, sorted by name. Callers must not change them.
func Keys() []Key { return keys }

// Lookup returns the config with a name, or nil.
func Lookup(name string) *Key {
	if i, ok := slices.BinarySearchFunc(keys, name, func(k Key, name string) int { return strings.Compare(k.Name, name) }); ok {
		return &keys[i]
	}
	return nil
}

var defaults = func() (c Config) {
	for i := range keys {
		if err := keys[i].set(&c, &keys[i], keys[i].Default); err != nil {
			panic(err)
		}
	}
	return c
}()

// Default returns the config of a group for which nothing is set.
func Default() Config { return defaults }

// Parse returns the effective config of a group with overrides. The control plane's state calls it, so a value that it accepts
// must stay valid.
func Parse(overrides map[string]string) (Config, error) {
	c := defaults
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		k := Lookup(name)
		if k == nil {
			return defaults, fmt.Errorf("Unknown group config name: %.100q", name) //nolint:staticcheck // Kafka's text
		}
		if err := k.set(&c, k, strings.TrimSpace(overrides[name])); err != nil {
			return defaults, err
		}
	}
	for i, t := range []Timing{c.Consumer, c.Share, c.Streams} {
		if kind := []string{"consumer", "share", "streams"}[i]; t.SessionTimeout <= t.HeartbeatInterval {
			return defaults, fmt.Errorf("%s.session.timeout.ms must be greater than %s.heartbeat.interval.ms", kind, kind)
		}
	}
	return c, nil
}

// Normalize returns a valid value as Kafka describes it.
func (k *Key) Normalize(value string) string {
	value = strings.TrimSpace(value)
	if n, err := strconv.Atoi(value); err == nil {
		return strconv.Itoa(n)
	}
	if k.Type == kmsg.ConfigTypeBoolean {
		return strings.ToLower(value)
	}
	return value
}
