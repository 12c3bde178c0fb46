package jobs

import (
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Config is the configuration of a worker.
type Config struct {
	// Poll is how often a worker without a task asks for one.
	Poll time.Duration
	// Parallel is how many objects are deleted at the same time, and BusyParallel is the same while clients use the agent.
	Parallel, BusyParallel int
	// RequestTimeout limits one request to the bucket. After a transient failure it is retried, up to Attempts times in total.
	RequestTimeout time.Duration
	Attempts       int
	// Memory is how many bytes of segments a compaction may hold; 0: the worker compacts nothing. PartBytes is the size of
	// the parts in which it stores a large segment.
	Memory, PartBytes int64
	// After a task fails, the worker skips its share for RestMin. Each further failure doubles the time, up to RestMax.
	RestMin, RestMax time.Duration
	// PageKeys is how many objects one LIST request returns, and ReportKeys is roughly how many are reported at once.
	PageKeys, ReportKeys int
	// PromotedFiles is how many files one task rewrites for a wider type. 0 means the default. Tests lower it to get a large table.
	PromotedFiles int
}

// Default is the configuration for production.
func Default() Config {
	return Config{
		Poll: 5 * time.Second, Parallel: 16, BusyParallel: 2, RequestTimeout: 15 * time.Second, Attempts: 4,
		Memory: 512 << 20, PartBytes: 128 << 20,
		RestMin: 10 * time.Second, RestMax: 10 * time.Minute, PageKeys: 1000, ReportKeys: 20_000,
	}
}

// Validate reports all problems at once.
func (c *Config) Validate() error {
	var faults []error
	for _, d := range []struct {
		name  string
		value time.Duration
	}{{"poll", c.Poll}, {"request timeout", c.RequestTimeout}, {"shortest rest", c.RestMin}, {"longest rest", c.RestMax - c.RestMin + 1}} {
		if d.value <= 0 {
			faults = append(faults, fmt.Errorf("jobs: the %s must be positive", d.name))
		}
	}
	if min(c.Parallel, c.BusyParallel, c.Attempts, c.PageKeys, c.ReportKeys) < 1 {
		faults = append(faults, errors.New("jobs: every number must be at least 1"))
	}
	if c.Memory < 0 || c.PartBytes < objstore.MinPart {
		faults = append(faults, fmt.Errorf("jobs: memory %d must not be negative, and parts of %d bytes must have at least %d", c.Memory, c.PartBytes, objstore.MinPart))
	}
	return errors.Join(faults...)
}
