package main

import (
	"context"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Case is one load.
type Case struct {
	Name    string
	About   string // one line for the table
	Systems []System
	Run     func(ctx context.Context, e *Env, s System) (Sample, error)
}

// cases returns all cases in the order in which they run.
func cases() []Case {
	var all []Case
	for _, family := range [][]Case{headlineCases(), produceCases(), fetchCases(), defaultsCases(), loginCases(), farReadCases(), farCallCases(), idleCases(), latencyCases(), waitsCases(), replayCases(), callsCases(), disklessCases(), keysCases(), tablesCases(), schemasCases(), mirrorCases(), sequencerCases(), rebalanceCases(), apartCases(), growCases(), throttleCases(), ratioCases()} {
		all = append(all, family...)
	}
	return all
}

// headlineCases are the path that users run. Like all cases that compare CPU time with Kafka's, they use TLS and an S3 server.
func headlineCases() []Case {
	all := []System{Isthmus, KafkaRF1, KafkaRF3}
	return []Case{
		{"loop", "a bare loop that decrypts, checks and encrypts 4 GB", []System{BareLoop}, bareLoop},
		{"produce-large", "produce, batches of 150 KB", all, produce("produce-large", large())},
		{"produce-16k", "produce, batches of 16 KB", all[:2], produce("produce-16k", with(func(c *bench.Config) { c.BatchSize = 16 * units.KiB }))},
		{"tail-4", "40 MB/s in, four readers of new records", all[:2], tail(4)},
		{"history-1", "4 GB of history, one reader", all[:2], cold(1, false)},
		{"history-shared", "4 GB of history, eight readers that share the partitions", all[:2], cold(8, false)},
	}
}

// once reports whether one round of a case is enough. These cases take long, and compare results within one run.
func once(name string) bool {
	return name != "defaults-java-partition" && slices.ContainsFunc([]string{"calls-", "defaults-", "far-", "diskless-", "keys-", "tables-", "schemas-", "mirror-", "idle", "waits-", "replay-", "sequencer", "rebalance", "apart", "grow-", "throttle", "ratio-"}, func(family string) bool { return strings.HasPrefix(name, family) })
}
