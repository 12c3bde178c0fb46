package listappend

import (
	"fmt"
	"strings"
)

// Kind is the promise that was broken. The package comment explains them.
type Kind string

const (
	Lost         Kind = "lost"
	AbortedRead  Kind = "aborted"
	Torn         Kind = "torn"
	Duplicate    Kind = "duplicate"
	Reordered    Kind = "reordered"
	Disagreement Kind = "disagreement"
	Invented     Kind = "invented"
	Repeated     Kind = "repeated"
	Skipped      Kind = "skipped"
	Zombie       Kind = "zombie"
	Cycle        Kind = "cycle"
)

// Finding is a broken promise, with a description of the evidence.
type Finding struct {
	Kind Kind
	Text string
}

func (f Finding) String() string { return string(f.Kind) + ": " + f.Text }

// Summary returns the first findings of each kind, and how many more there are.
func Summary(findings []Finding) string {
	const most = 5
	var out strings.Builder
	count := map[Kind]int{}
	for _, f := range findings {
		if count[f.Kind]++; count[f.Kind] <= most {
			fmt.Fprintln(&out, f)
		}
	}
	for _, f := range findings {
		if n := count[f.Kind]; n > most {
			fmt.Fprintf(&out, "%s: %d more\n", f.Kind, n-most)
		}
		delete(count, f.Kind)
	}
	return out.String()
}
