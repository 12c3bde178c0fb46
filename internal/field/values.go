package field

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"sync"
)

// values is what a condition compares a field with.
type values struct {
	sorted []string    // each once, as operand.String writes it
	first  operand     // of sorted
	set    func() *set // built at the first call, because most programs parse a filter only to check it
}

func valuesOf(texts []string) values {
	for i, text := range texts {
		texts[i] = parseOperand(text).String()
	}
	slices.Sort(texts)
	return sortedValues(slices.Compact(texts))
}

func sortedValues(sorted []string) values {
	return values{sorted, parseOperand(sorted[0]), sync.OnceValue(func() *set { return setOf(sorted) })}
}

// String returns the same text for equal operands.
func (o operand) String() string {
	if !o.quoted {
		return o.text
	}
	quoted, _ := json.Marshal(o.text) // a string always has an encoding
	return string(quoted)
}

func (v values) within(other values) bool {
	rest := other.sorted
	for _, text := range v.sorted {
		at := slices.Index(rest, text)
		if at < 0 {
			return false
		}
		rest = rest[at+1:]
	}
	return true
}

// set finds a value in constant time.
type set struct {
	texts   map[string]bool // false: it matches only strings
	numbers map[float64]struct{}
	suits   [Binary + 1]bool // whether a value of a kind other than String can be compared with the set
}

func setOf(texts []string) *set {
	s := &set{texts: make(map[string]bool, len(texts)), numbers: map[float64]struct{}{}}
	for _, text := range texts {
		o := parseOperand(text)
		s.texts[o.text] = s.texts[o.text] || !o.quoted
		switch {
		case o.quoted:
		case o.numeric:
			s.numbers[o.number], s.suits[Number] = struct{}{}, true
		case o.text == "true", o.text == "false":
			s.suits[Bool] = true
		case o.text == "null":
			s.suits[Number], s.suits[Bool], s.suits[Binary] = true, true, true
		}
	}
	return s
}

func (s *set) has(v Value) bool {
	// 2.50 equals 2.5. From 2^53 on, different ids map to the same float, so their digits are compared.
	if v.Kind == Number {
		if n, err := strconv.ParseFloat(string(v.Text), 64); err == nil && math.Abs(n) < 1<<53 {
			_, found := s.numbers[n]
			return found
		}
	}
	anyKind, found := s.texts[string(v.Text)]
	return anyKind || (found && v.Kind == String)
}
