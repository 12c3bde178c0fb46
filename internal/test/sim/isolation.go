package sim

import "github.com/isthmusdata/isthmus/internal/test/isolation"

// isolationEvery is the interval between seeds that also run this scenario.
const isolationEvery = 4

// runIsolation plays an account with and without a hostile one.
func runIsolation(seed uint64) Outcome {
	r := isolation.Play(seed)
	o := Outcome{Steps: len(r.Trace)}
	for _, line := range r.Trace {
		o.trace.add(0, "%s", []any{line})
	}
	if r.Violation != "" {
		o.Violation = "I6: " + r.Violation
	}
	return o
}
