package main

import (
	"context"
	"slices"
	"strings"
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
	for _, family := range [][]Case{produceCases(), defaultsCases(), loginCases(), s3Cases(), fetchCases(), farReadCases(), farCallCases(), idleCases(), latencyCases(), callsCases(), disklessCases(), keysCases(), tablesCases(), schemasCases(), mirrorCases(), sequencerCases(), rebalanceCases(), apartCases(), growCases(), throttleCases()} {
		all = append(all, family...)
	}
	return all
}

// once reports whether one round of a case is enough. These cases take long, and compare results within one run.
func once(name string) bool {
	return slices.ContainsFunc([]string{"calls-", "defaults-", "far-", "diskless-", "keys-", "tables-", "schemas-", "mirror-", "idle", "memory", "sequencer", "rebalance", "apart", "grow-", "throttle"}, func(family string) bool { return strings.HasPrefix(name, family) })
}
