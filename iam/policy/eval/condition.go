package eval

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
)

// holds reports whether all conditions of a statement are met.
func (c *request) holds(conditions policy.Conditions, deny bool) bool {
	for operator, keys := range conditions {
		for key, wanted := range keys {
			if !c.condition(operator, key, wanted, deny) {
				return false
			}
		}
	}
	return true
}

// condition reports whether one condition is met. One that can't be evaluated counts as met in a denial, and otherwise
// as not met.
func (c *request) condition(full, key string, wanted []string, deny bool) bool {
	set, operator, ifExists := policy.SplitOperator(full)
	if !policy.KnownOperator(full) {
		return deny
	}
	values, present := c.context[strings.ToLower(key)]
	present = present && len(values) > 0
	if operator == "Null" {
		absent := strconv.FormatBool(!present)
		return slices.ContainsFunc(wanted, func(s string) bool { return strings.EqualFold(s, absent) })
	}
	test, negated := tests(operator)
	readable := true
	matches := func(value string) bool {
		return slices.ContainsFunc(wanted, func(want string) bool {
			expanded, known := c.expand(want)
			if !known {
				return false
			}
			ok, read := test(value, expanded)
			readable = readable && read
			return ok
		})
	}
	if !present {
		switch set {
		case "ForAllValues":
			return true
		case "ForAnyValue":
			return ifExists
		}
		return negated || ifExists
	}
	matched := 0
	for _, v := range values {
		if matches(v) != negated {
			matched++
		}
	}
	if !readable {
		return deny
	}
	if set == "ForAnyValue" || (set == "" && !negated) {
		return matched > 0
	}
	return matched == len(values)
}

// tests returns the function that compares a value of the request with one of the policy, and whether the operator
// negates it. The function also reports whether it could read both values.
func tests(operator string) (test func(value, want string) (ok, readable bool), negated bool) {
	plain, negated := strings.CutPrefix(operator, "Not")
	if kind, rest, found := strings.Cut(operator, "Not"); found {
		plain, negated = kind+rest, true
	}
	switch {
	case plain == "StringEquals":
		return func(v, want string) (bool, bool) { return v == unquote(want), true }, negated
	case plain == "StringEqualsIgnoreCase":
		return func(v, want string) (bool, bool) { return strings.EqualFold(v, unquote(want)), true }, negated
	case plain == "StringLike":
		return func(v, want string) (bool, bool) { return glob(want, v), true }, negated
	case plain == "ArnEquals", plain == "ArnLike":
		return func(v, want string) (bool, bool) { return arnLike(want, v), true }, negated
	case plain == "Bool":
		return func(v, want string) (bool, bool) { return strings.EqualFold(v, want), true }, negated
	case plain == "IpAddress":
		return inNetwork, negated
	case strings.HasPrefix(plain, "Numeric"):
		return compare(strings.TrimPrefix(plain, "Numeric"), number), negated
	case strings.HasPrefix(plain, "Date"):
		return compare(strings.TrimPrefix(plain, "Date"), date), negated
	}
	return func(string, string) (bool, bool) { return false, false }, negated
}

func unquote(s string) string { return unquoted.Replace(s) }

// arnLike compares each of the six parts of an ARN separately.
func arnLike(pattern, arn string) bool {
	p, a := strings.SplitN(pattern, ":", 6), strings.SplitN(arn, ":", 6)
	if len(p) != 6 || len(a) != 6 {
		return pattern == "*"
	}
	return slices.EqualFunc(p, a, glob)
}

func inNetwork(v, want string) (ok, readable bool) {
	address, err := netip.ParseAddr(v)
	if err != nil {
		return false, false
	}
	if !strings.Contains(want, "/") {
		single, err := netip.ParseAddr(want)
		return err == nil && single == address, err == nil
	}
	network, err := netip.ParsePrefix(want)
	return err == nil && network.Contains(address), err == nil
}

func number(s string) (float64, bool) {
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil
}

// date reads a day, a time, or seconds since 1970, in the formats that policies allow.
func date(s string) (float64, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z", "2006-01-02"} {
		if t, err := time.Parse(layout, s); err == nil {
			return float64(t.UnixNano()) / 1e9, true
		}
	}
	return number(s)
}

func compare(how string, read func(string) (float64, bool)) func(v, want string) (ok, readable bool) {
	return func(v, want string) (bool, bool) {
		a, ok1 := read(v)
		b, ok2 := read(want)
		if !ok1 || !ok2 {
			return false, false
		}
		switch how {
		case "Equals":
			return a == b, true
		case "LessThan":
			return a < b, true
		case "LessThanEquals":
			return a <= b, true
		case "GreaterThan":
			return a > b, true
		case "GreaterThanEquals":
			return a >= b, true
		}
		return false, false
	}
}
