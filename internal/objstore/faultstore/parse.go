package faultstore

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Rule is one type of fault and its probability.
type Rule struct {
	Kind   string
	Op     string // empty: every operation for which the fault is possible
	Chance float64
	Times  []time.Duration // the fault's times, with defaults
}

// kind describes a type of fault.
type kind struct {
	name  string
	ops   []string        // nil: all
	times []time.Duration // defaults
}

func kinds() []kind {
	return []kind{
		{name: "lost"},
		{name: "late", ops: []string{opPut}, times: []time.Duration{2 * time.Second}},
		{name: "error"},
		{name: "503"},
		{name: "slow", times: []time.Duration{5 * time.Second, time.Second}},
		{name: "torn", ops: []string{opGet}},
	}
}

func allOps() []string { return []string{opPut, opGet, opHead, opDelete, opList, opMultipart} }

const (
	maxRules = 64
	maxTime  = time.Hour
)

// ParseFaults parses a list of faults, see the package comment.
func ParseFaults(text string) ([]Rule, error) {
	var rules []Rule
	for part := range strings.SplitSeq(text, ",") {
		if len(rules) == maxRules {
			return nil, fmt.Errorf("more than %d faults", maxRules)
		}
		r, err := parseRule(strings.TrimSpace(part))
		if err != nil {
			return nil, fmt.Errorf("fault %q: %w", part, err)
		}
		for _, other := range rules {
			if other.Kind == r.Kind && other.Op == r.Op {
				return nil, fmt.Errorf("fault %q: given twice", part)
			}
		}
		rules = append(rules, r)
	}
	return rules, nil
}

func parseRule(text string) (Rule, error) {
	fields := strings.Split(text, ":")
	name, op, hasOp := strings.Cut(fields[0], "@")
	k, err := findKind(name)
	if err != nil {
		return Rule{}, err
	}
	if hasOp && !slices.Contains(allOps(), op) {
		return Rule{}, fmt.Errorf("no operation %q; try %s", op, hint(op, allOps()))
	}
	if hasOp && k.ops != nil && !slices.Contains(k.ops, op) {
		return Rule{}, fmt.Errorf("%s happens to %s only", k.name, strings.Join(k.ops, ", "))
	}
	if len(fields) < 2 {
		return Rule{}, fmt.Errorf("no chance; write %s:0.01", fields[0])
	}
	chance, err := strconv.ParseFloat(fields[1], 64)
	if err != nil || !(chance >= 0 && chance <= 1) {
		return Rule{}, fmt.Errorf("%q is not a chance between 0 and 1", fields[1])
	}
	times, err := parseTimes(fields[2:], k)
	return Rule{Kind: k.name, Op: op, Chance: chance, Times: times}, err
}

func findKind(name string) (kind, error) {
	var names []string
	for _, k := range kinds() {
		if k.name == name {
			return k, nil
		}
		names = append(names, k.name)
	}
	return kind{}, fmt.Errorf("no fault %q; try %s", name, hint(name, names))
}

// hint returns the most similar known name, or all of them.
func hint(name string, known []string) string {
	return cmp.Or(units.Nearest(name, known), strings.Join(known, ", "))
}

func parseTimes(fields []string, k kind) ([]time.Duration, error) {
	if len(fields) > len(k.times) {
		return nil, fmt.Errorf("%s takes %d times", k.name, len(k.times))
	}
	times := slices.Clone(k.times)
	for i, f := range fields {
		d, err := parseTime(f)
		if err != nil {
			return nil, err
		}
		times[i] = d
	}
	return times, nil
}

func parseTime(text string) (time.Duration, error) {
	d, err := units.ParseDuration(text)
	if err == nil && (d < 0 || d > maxTime) {
		err = fmt.Errorf("%q is not a time up to %v; write one such as 500ms", text, maxTime)
	}
	return d, err
}

// String returns the rule in the format of ParseFaults.
func (r Rule) String() string {
	text := r.Kind
	if r.Op != "" {
		text += "@" + r.Op
	}
	text += ":" + strconv.FormatFloat(r.Chance, 'g', -1, 64)
	for _, d := range r.Times {
		text += ":" + d.String()
	}
	return text
}

// fits reports whether the rule applies to a call.
func (r Rule) fits(c call) bool {
	switch {
	case r.Op != "" && r.Op != c.op:
		return false
	case r.Kind == "late":
		return c.late != nil
	case r.Kind == "lost":
		return c.repeat
	case r.Kind == "torn":
		return c.op == opGet
	}
	return true
}
