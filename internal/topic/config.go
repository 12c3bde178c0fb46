package topic

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Config holds the topic configs that agents honour.
type Config struct {
	MaxMessageBytes    int32
	TimestampType      TimestampType
	TimestampBeforeMax int64 // milliseconds
	TimestampAfterMax  int64 // milliseconds
	CompressionType    string
	Cleanup            CleanupPolicy
	RetentionMs        int64 // -1: forever
	RetentionBytes     int64 // -1: no limit

	// Of topics with Cleanup.Keyed. Times are milliseconds.
	MinCleanableDirtyRatio float64 // a partition is compacted when this fraction of it is new
	MinCompactionLagMs     int64   // records are kept for at least this long
	MaxCompactionLagMs     int64   // and wait at most this long for compaction
	DeleteRetentionMs      int64   // how long tombstones stay
}

// TimestampType says which clock sets a record's timestamp.
type TimestampType int8

const (
	// CreateTime is the producer's clock.
	CreateTime TimestampType = 0
	// LogAppendTime is the agent's clock when it seals the segment.
	LogAppendTime TimestampType = 1
)

// String returns the type as in message.timestamp.type.
func (t TimestampType) String() string {
	if t == LogAppendTime {
		return "LogAppendTime"
	}
	return "CreateTime"
}

// CleanupPolicy says what happens to old records.
type CleanupPolicy int8

const (
	// Delete removes them by age and size.
	Delete CleanupPolicy = iota
	// Compact allows removing records that have a newer one with the same key. So every record needs a key.
	Compact
	// CompactDelete does both.
	CompactDelete
)

// Expires reports whether records are removed by age and size.
func (p CleanupPolicy) Expires() bool { return p != Compact }

// Keyed reports whether every record needs a key.
func (p CleanupPolicy) Keyed() bool { return p != Delete }

// ErrConfig is wrapped by all errors of ParseConfig and CheckConfig.
var ErrConfig = errors.New("invalid topic config")

// DefaultConfig is the configuration of a topic without overrides. A test compares it with the defaults in
// configTable.
func DefaultConfig() Config {
	return Config{
		MaxMessageBytes:    1048588,
		TimestampType:      CreateTime,
		TimestampBeforeMax: math.MaxInt64,
		TimestampAfterMax:  3600000,
		CompressionType:    "producer",
		RetentionMs:        604800000,
		RetentionBytes:     -1,

		MinCleanableDirtyRatio: 0.5,
		MaxCompactionLagMs:     math.MaxInt64,
		DeleteRetentionMs:      86400000,
	}
}

// ParseConfig converts a topic's overrides to a Config. It reports all problems at once: unknown configs, invalid
// values, and refused values with the reason.
func ParseConfig(overrides map[string]string) (Config, error) {
	c := DefaultConfig()
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		if err := CheckConfig(name, overrides[name]); err != nil {
			if errs = append(errs, err); len(errs) == maxConfigErrors {
				break
			}
			continue
		}
		honour(&c, name, overrides)
	}
	if err := checkLags(overrides); err != nil && len(errs) == 0 {
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return DefaultConfig(), err
	}
	return c, nil
}

// maxConfigErrors is how many invalid configs ParseConfig reports. Finding a similar name costs far more than sending a wrong one.
const maxConfigErrors = 10

// CheckConfig reports why a topic can't have this config with this value.
func CheckConfig(name, value string) error {
	k, ok := LookupConfig(name)
	if !ok {
		return fmt.Errorf("%w: unknown topic config %.256q%s", ErrConfig, name, suggest(name))
	}
	if err := k.check(value); err != nil {
		return fmt.Errorf("%w: value %.256q for %s: %w", ErrConfig, value, name, err)
	}
	if k.Effect == Refused && value != k.Default {
		return fmt.Errorf("%w: value %.256q for %s is refused: %s", ErrConfig, value, name, k.Reason)
	}
	return nil
}

// honour copies one checked override to c. It ignores configs without effect.
func honour(c *Config, name string, overrides map[string]string) {
	value := overrides[name]
	switch name {
	case "cleanup.policy":
		c.Cleanup = parseCleanup(value)
	case "max.message.bytes":
		c.MaxMessageBytes = int32(number(value))
	case "message.timestamp.type":
		c.TimestampType = CreateTime
		if value == "LogAppendTime" {
			c.TimestampType = LogAppendTime
		}
	case "message.timestamp.before.max.ms":
		c.TimestampBeforeMax = number(value)
	case "message.timestamp.after.max.ms":
		c.TimestampAfterMax = number(value)
	case "message.timestamp.difference.max.ms":
		// Each of the two newer configs overrides one side of this one.
		if _, ok := overrides["message.timestamp.before.max.ms"]; !ok {
			c.TimestampBeforeMax = number(value)
		}
		if _, ok := overrides["message.timestamp.after.max.ms"]; !ok {
			c.TimestampAfterMax = number(value)
		}
	case "compression.type":
		c.CompressionType = value
	case "delete.retention.ms":
		c.DeleteRetentionMs = number(value)
	case "max.compaction.lag.ms":
		c.MaxCompactionLagMs = number(value)
	case "min.cleanable.dirty.ratio":
		c.MinCleanableDirtyRatio = fraction(value)
	case "min.compaction.lag.ms":
		c.MinCompactionLagMs = number(value)
	case "retention.ms":
		c.RetentionMs = number(value)
	case "retention.bytes":
		c.RetentionBytes = max(number(value), -1)
	}
}

// parseCleanup parses a checked cleanup.policy.
func parseCleanup(value string) CleanupPolicy {
	deletes, compacts := strings.Contains(value, "delete"), strings.Contains(value, "compact")
	switch {
	case deletes && compacts:
		return CompactDelete
	case compacts:
		return Compact
	}
	return Delete
}

// number reads a number that the config's check has accepted.
func number(value string) int64 {
	n, err := strconv.ParseInt(trim(value), 10, 64)
	if err != nil {
		panic("topic: number of an unchecked value " + strconv.Quote(value))
	}
	return n
}

// fraction reads a decimal number that the config's check has accepted.
func fraction(value string) float64 {
	f, err := strconv.ParseFloat(trim(value), 64)
	if err != nil {
		panic("topic: fraction of an unchecked value " + strconv.Quote(value))
	}
	return f
}

// checkLags checks Kafka's only rule about two configs together.
func checkLags(overrides map[string]string) error {
	shortest, okMin := overrides["min.compaction.lag.ms"]
	longest, okMax := overrides["max.compaction.lag.ms"]
	if !okMin || !okMax {
		return nil
	}
	low, errLow := strconv.ParseInt(trim(shortest), 10, 64)
	high, errHigh := strconv.ParseInt(trim(longest), 10, 64)
	if errLow == nil && errHigh == nil && low > high {
		return fmt.Errorf("%w: min.compaction.lag.ms (%d) is above max.compaction.lag.ms (%d)", ErrConfig, low, high)
	}
	return nil
}
