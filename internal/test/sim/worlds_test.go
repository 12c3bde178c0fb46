package sim

import "testing"

// These worlds are small. So each can be played by itself, which is fast.

func TestRestores(t *testing.T) { play(t, 40, runRestores) }

func TestElections(t *testing.T) { play(t, 60, runElection) }

func TestTransactions(t *testing.T) { play(t, 60, runTransactions) }

func TestLosses(t *testing.T) { play(t, 20, runLosses) }

func play(t *testing.T, seeds uint64, run func(seed uint64) Outcome) {
	t.Helper()
	seen := map[string]int{}
	steps := 0
	for seed := range seeds {
		o := run(seed)
		steps += o.Steps
		for what, n := range o.Seen {
			seen[what] += n
		}
		if o.Violation != "" {
			t.Fatalf("seed %d: %s", seed, o.Story(60))
		}
	}
	t.Logf("%d steps, met %v", steps, seen)
}
