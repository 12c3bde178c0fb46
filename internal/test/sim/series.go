package sim

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
)

// Series is a range of seeds to run, starting at First.
type Series struct {
	First   uint64
	Seeds   int
	Workers int // 0 means one per processor
	// Scenario is the only part of each seed to run. Nil runs all parts.
	Scenario func(seed uint64) Outcome
	// FirstOnly stops the series at the first seed with a violation.
	FirstOnly bool
	// Early is the number of seeds after which an intermediate digest is taken.
	Early int
	// Progress, if set, is called after every seed with the number of finished seeds.
	Progress func(done int)
}

// SeriesResult is the result of a series. It depends only on the seeds, not on the number of workers.
type SeriesResult struct {
	Seeds, Steps, Placed int
	Seen                 map[string]int // how often each event of interest occurred
	Failed               []Failure      // in seed order; at most maxFailures
	Violations           int
	Digest               string // of the final states of all runs
	Early                string // of the first Early of them
}

// Failure is a seed with a violation.
type Failure struct {
	Seed    uint64
	Outcome Outcome
}

// GCPercent is the garbage collector's setting for a process that runs seeds. A run keeps tens of megabytes alive until it
// ends, so collecting less often than by default saves a fifth of the time.
const GCPercent = 400

// maxFailures limits how many failed runs a series keeps.
const maxFailures = 20

// RunSeries runs a series on several processors.
func RunSeries(s Series) SeriesResult {
	if s.Workers == 0 {
		s.Workers = runtime.GOMAXPROCS(0)
	}
	t := &tally{series: s, next: s.First, p: SeriesResult{Seen: map[string]int{}}, stopAt: s.First + uint64(s.Seeds), digests: map[uint64]string{}, sum: [sha256.Size]byte{}, summed: s.First}
	var workers sync.WaitGroup
	for range s.Workers {
		workers.Go(t.work)
	}
	workers.Wait()
	slices.SortFunc(t.p.Failed, func(a, b Failure) int { return cmp.Compare(a.Seed, b.Seed) })
	t.p.Digest = hex.EncodeToString(t.sum[:8])
	return t.p
}

// tally gathers outcomes.
type tally struct {
	series Series

	mu      sync.Mutex
	next    uint64
	stopAt  uint64
	p       SeriesResult
	digests map[uint64]string // of runs that ended before an earlier one
	sum     [sha256.Size]byte
	summed  uint64 // seeds below it are in sum
}

func (t *tally) work() {
	for {
		t.mu.Lock()
		seed := t.next
		t.next++
		over := seed >= t.stopAt
		t.mu.Unlock()
		if over {
			return
		}
		t.add(seed, runGuarded(seed, t.series.Scenario))
	}
}

// runGuarded turns a panic into a violation. A mutant or an injected fault may cause one.
func runGuarded(seed uint64, scenario func(uint64) Outcome) (o Outcome) {
	defer func() {
		if r := recover(); r != nil {
			o = Outcome{Violation: fmt.Sprintf("panic: %v\n%s", r, debug.Stack())}
		}
	}()
	if scenario != nil {
		return scenario(seed)
	}
	return Run(seed, Defaults())
}

func (t *tally) add(seed uint64, o Outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.p.Seeds++
	t.p.Steps += o.Steps
	t.p.Placed += o.Placed
	for what, n := range o.Seen {
		t.p.Seen[what] += n
	}
	if o.Violation != "" {
		t.p.Violations++
		if len(t.p.Failed) < maxFailures {
			t.p.Failed = append(t.p.Failed, Failure{seed, o})
		}
		if t.series.FirstOnly {
			t.stopAt = min(t.stopAt, seed)
		}
	}
	t.digests[seed] = o.Digest
	for ; t.digests[t.summed] != ""; t.summed++ {
		t.sum = sha256.Sum256(append(t.sum[:], t.digests[t.summed]...))
		delete(t.digests, t.summed)
		if t.summed+1 == t.series.First+uint64(t.series.Early) {
			t.p.Early = hex.EncodeToString(t.sum[:8])
		}
	}
	if t.series.Progress != nil {
		t.series.Progress(t.p.Seeds)
	}
}
