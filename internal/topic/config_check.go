package topic

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// check is the rule for a value, as in Kafka's ConfigDef.
type check func(value string) error

func trim(value string) string { return strings.TrimSpace(value) }

// integer allows whole numbers from low to high.
func integer(low, high int64) check {
	return func(value string) error {
		n, err := strconv.ParseInt(trim(value), 10, 64)
		switch {
		case errors.Is(err, strconv.ErrRange):
			return fmt.Errorf("must be between %d and %d", low, high)
		case err != nil:
			return errors.New("not a whole number")
		case n < low || n > high:
			return fmt.Errorf("must be between %d and %d", low, high)
		}
		return nil
	}
}

// int32From and int64From allow whole numbers from low to the largest number of that size.
func int32From(low int64) check { return integer(low, math.MaxInt32) }
func int64From(low int64) check { return integer(low, math.MaxInt64) }

// decimal allows numbers from low to high.
func decimal(low, high float64) check {
	return func(value string) error {
		f, err := strconv.ParseFloat(trim(value), 64)
		if err != nil || math.IsNaN(f) {
			return errors.New("not a number")
		}
		if f < low || f > high {
			return fmt.Errorf("must be between %g and %g", low, high)
		}
		return nil
	}
}

// boolean allows true and false in any case, as Kafka does.
func boolean(value string) error {
	switch strings.ToLower(trim(value)) {
	case "true", "false":
		return nil
	}
	return errors.New("must be true or false")
}

// oneOf allows exactly the given words.
func oneOf(words ...string) check {
	return func(value string) error {
		if slices.Contains(words, value) {
			return nil
		}
		return fmt.Errorf("must be one of %s", strings.Join(words, ", "))
	}
}

// gzipLevel allows 1 to 9, and -1 for zlib's default.
func gzipLevel(value string) error {
	if trim(value) == "-1" {
		return nil
	}
	return integer(1, 9)(value)
}

// anyText allows any text that is short enough for an entry of the control plane's log.
func anyText(value string) error {
	if !utf8.ValidString(value) {
		return errors.New("not UTF-8")
	}
	if len(value) > maxTextBytes {
		return fmt.Errorf("longer than %d bytes", maxTextBytes)
	}
	return nil
}

const maxTextBytes = 4096

// throttledReplicas allows the values of Kafka's replica throttles: nothing, "*", or pairs of partition:broker.
func throttledReplicas(value string) error {
	if err := anyText(value); err != nil {
		return err
	}
	if v := trim(value); v == "" || v == "*" {
		return nil
	}
	for pair := range strings.SplitSeq(value, ",") {
		partition, broker, ok := strings.Cut(trim(pair), ":")
		_, errPartition := strconv.ParseUint(partition, 10, 31)
		_, errBroker := strconv.ParseUint(broker, 10, 31)
		if !ok || errPartition != nil || errBroker != nil {
			return errors.New(`must be empty, "*", or a list like 0:1,1:2 of partition:broker`)
		}
	}
	return nil
}

// cleanupPolicy allows delete, compact and both.
func cleanupPolicy(value string) error {
	for policy := range strings.SplitSeq(value, ",") {
		switch trim(policy) {
		case "delete", "compact":
		case "":
			return errors.New("a topic without a policy is not served; use cleanup.policy=delete with retention.ms=-1 to keep everything")
		default:
			return fmt.Errorf("unknown policy %q; use delete, compact or both", trim(policy))
		}
	}
	return nil
}

// shareName allows names that can be one element of an object key.
func shareName(value string) error {
	if value == "" || len(value) > 63 {
		return errors.New("must have 1 to 63 characters")
	}
	for i, r := range value {
		lower := (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9')
		if !lower && (i == 0 || (r != '-' && r != '_' && r != '.')) {
			return errors.New("must contain only lower-case letters, digits, '-', '_' and '.', and begin with a letter or digit")
		}
	}
	return nil
}

// suggest returns a hint with the most similar config name, if there is one.
func suggest(name string) string {
	if len(name) > 128 {
		return "" // too long for a typing error
	}
	known := make([]string, len(configTable))
	for i, k := range configTable {
		known[i] = k.Name
	}
	// People leave out a part of a name: cleanup, retention, message.bytes.
	part := "." + strings.ToLower(strings.NewReplacer("-", ".", "_", ".").Replace(name)) + "."
	for _, has := range []func(string, string) bool{strings.HasPrefix, strings.Contains} {
		var longer []string
		for _, k := range known {
			if has("."+k+".", part) {
				longer = append(longer, strconv.Quote(k))
			}
		}
		if len(longer) > 0 && len(longer) <= 3 {
			return "; did you mean " + strings.Join(longer, " or ") + "?"
		}
	}
	if near := units.Nearest(name, known); near != "" {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return ""
}
