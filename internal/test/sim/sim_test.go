package sim

import (
	"flag"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
)

// fewSeeds is enough seeds to reach the events of a scenario. A single seed often misses an event.
const fewSeeds = 6

// These tests run only a few seeds, to find gross faults early. make sim runs hundreds, each with all scenarios.
var (
	seeds = flag.Int("seeds", fewSeeds, "number of seeds that TestSeeds runs")
	first = flag.Uint64("first", 0, "first seed that TestSeeds runs")
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(GCPercent)
	os.Exit(m.Run())
}

// TestSeeds runs the whole simulation. A failure names its seed. To replay it, run
//
//	go run ./internal/test/sim/simulate -mutants=false -seeds 1 -first SEED
func TestSeeds(t *testing.T) {
	result := check(t, Series{First: *first, Seeds: *seeds})
	for _, what := range Unreached(result.Seen, *seeds) {
		t.Errorf("no seed reached: %s", what)
	}
}

// The small scenarios can run alone, which is fast.

func TestRestores(t *testing.T) { check(t, Series{Seeds: 16, Scenario: runRestores}) }

func TestI3I12LogTable(t *testing.T) {
	if check(t, Series{Seeds: 2 * *seeds, First: *first, Scenario: runLogTable}).Seen["entry in the table"] == 0 {
		t.Error("no entry is in the table")
	}
}

func TestElections(t *testing.T) { check(t, Series{Seeds: 16, Scenario: runElection}) }

func TestTransactions(t *testing.T) { check(t, Series{Seeds: 24, Scenario: runTransactions}) }

func TestI18I19Schemas(t *testing.T) {
	check(t, Series{Seeds: *seeds, First: *first, Scenario: runSchemas})
}

func TestI19DerivedSchemas(t *testing.T) { check(t, Series{Seeds: 16, Scenario: runDerivations}) }

func TestI16I17Mirrors(t *testing.T) {
	check(t, Series{Seeds: 4 * *seeds, First: *first, Scenario: runMirrors})
}

func TestI16Failover(t *testing.T) {
	check(t, Series{Seeds: 2 * *seeds, First: *first, Scenario: runFailover})
}

func TestI20Keys(t *testing.T) { check(t, Series{Seeds: 4 * *seeds, First: *first, Scenario: runKeys}) }

func TestI21Erasures(t *testing.T) {
	if check(t, Series{Seeds: *seeds, First: *first, Scenario: runErasures}).Seen["erasure done"] == 0 {
		t.Error("no erasure is done")
	}
}

func TestI23Standby(t *testing.T) {
	if check(t, Series{Seeds: *seeds, First: *first, Scenario: runStandby}).Seen["copy restored"] == 0 {
		t.Error("no copy was restored")
	}
}

func TestI23StandbyRaces(t *testing.T) {
	if check(t, Series{Seeds: *seeds, First: *first, Scenario: runStandbyRaces}).Seen["object stored after its deletion"] == 0 {
		t.Error("no object was stored after its deletion")
	}
}

func TestAliases(t *testing.T) {
	for _, scenario := range []func(uint64) Outcome{runAliases, runAliasesOfOneAgent} {
		seen := check(t, Series{Seeds: max(*seeds/2, 1), First: *first, Scenario: scenario}).Seen
		if seen["alias changed in flight"] == 0 || seen["alias closed in flight"] == 0 {
			t.Error("no alias has changed or closed with batches in flight")
		}
	}
}

func TestLostSessions(t *testing.T) {
	seen := check(t, Series{Seeds: *seeds, First: *first, Scenario: runLostSessions}).Seen
	for _, event := range []string{"session forgotten", "late sweep refused"} {
		if *seeds >= fewSeeds && seen[event] == 0 {
			t.Errorf("no seed reaches %q", event)
		}
	}
}

func TestAbsences(t *testing.T) {
	if check(t, Series{Seeds: 3, Scenario: runAbsences}).Seen["group expired"] == 0 {
		t.Error("no consumer group has expired")
	}
}

func TestRedirects(t *testing.T) {
	seen := check(t, Series{Seeds: max(*seeds/2, 1), First: *first, Scenario: runRedirects}).Seen
	if *seeds >= fewSeeds && seen["batch behind a redirected one"] == 0 {
		t.Error("no batch was in flight behind a redirected one")
	}
}

func TestDeployments(t *testing.T) {
	check(t, Series{Seeds: 10 * *seeds, First: *first, Scenario: runDeployments})
}

func TestLosses(t *testing.T) { check(t, Series{Seeds: 20, Scenario: runLosses}) }

func TestTables(t *testing.T) { check(t, Series{Seeds: *seeds, First: *first, Scenario: runTables}) }

// TestHoursPassDuringAnUpload skips time while the first data file of a table is under way. Random faults seldom hit that moment.
func TestHoursPassDuringAnUpload(t *testing.T) {
	scenario := func(seed uint64) Outcome {
		w := &World{rng: rand.New(rand.NewPCG(seed, 0)), seen: map[string]int{}}
		skip := func(key string) (fails bool) {
			if strings.HasSuffix(key, ".parquet") && w.skipped == 0 {
				w.after(0, "hours pass", func() { w.skipped = maxUploadAge + time.Hour; w.control.depose() })
			}
			return false
		}
		w.after(0, "workers have started", func() {
			for _, k := range w.jobsAgents {
				k.failsPut = skip
			}
		})
		return playTables(w)
	}
	if check(t, Series{Seeds: 4, Scenario: scenario}).Seen["old upload refused"] == 0 {
		t.Error("no upload was refused for its age")
	}
}

func TestTableTrims(t *testing.T) {
	check(t, Series{Seeds: *seeds, First: *first, Scenario: runTableTrims})
}

// TestSeedsThatFailed replays seeds that long runs have found.
func TestSeedsThatFailed(t *testing.T) {
	for what, s := range map[string]Series{
		"a session outlives eight of other consumers": {Seeds: 1, First: 14957033197},
		"old copies of a commit are rejected":         {Seeds: 1, First: 7025352129},
		"a node joins while the journal stalls":       {Seeds: 1, First: 2890, Scenario: runElection},
		"a synchronous leader follows another kind":   {Seeds: 1, First: 596, Scenario: runRestores},
	} {
		t.Run(what, func(t *testing.T) { check(t, s) })
	}
}

// TestRareSeeds replays seeds that only long runs reach.
func TestRareSeeds(t *testing.T) {
	for event, s := range map[string]Series{
		"table task too old":                        {Seeds: 1, First: 2240, Scenario: runTables},
		"all get --peers because of a joining node": {Seeds: 1, First: 1172, Scenario: runElection},
	} {
		if check(t, s).Seen[event] == 0 {
			t.Errorf("seed %d no longer reaches %q: choose a seed that does", s.First, event)
		}
	}
}

// check runs a series and reports its violations.
func check(t *testing.T, s Series) SeriesResult {
	t.Helper()
	result := RunSeries(s)
	for _, f := range result.Failed {
		t.Errorf("seed %d: %s", f.Seed, f.Outcome.Report(60))
	}
	t.Logf("%d steps, %d batches placed, digest %s, reached %v", result.Steps, result.Placed, result.Digest, result.Seen)
	return result
}

// TestOneSeedReplaysOneRun: the same seed gives the same state, step for step.
func TestOneSeedReplaysOneRun(t *testing.T) {
	const seed = 2 * lossyEvery // tablesEvery is the same, so it runs every scenario
	a, b := Run(seed, Defaults()), Run(seed, Defaults())
	if a.Digest != b.Digest || a.Steps != b.Steps || !slices.Equal(a.Lines(), b.Lines()) {
		t.Errorf("%d steps to %s, then %d steps to %s", a.Steps, a.Digest, b.Steps, b.Digest)
	}
}
