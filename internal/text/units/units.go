// Package units reads and prints the values in options: sizes such as 8MiB, durations such as 1h30m, and counts such as
// 20k. It also checks addresses, and finds the name that a misspelled one means.
package units

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/agext/levenshtein"
)

// Bytes is a size in bytes. As text it has a unit, such as 8MiB. It implements pflag.Value and
// encoding.TextUnmarshaler.
type Bytes int64

// A byte and the binary units.
const (
	Byte Bytes = 1
	KiB  Bytes = 1 << 10
	MiB  Bytes = 1 << 20
	GiB  Bytes = 1 << 30
	TiB  Bytes = 1 << 40
)

// sizeUnits has the units in lower case. A single letter means steps of 1024, as in Java's -Xmx.
var sizeUnits = map[string]float64{
	"": 1, "b": 1,
	"k": 1 << 10, "m": 1 << 20, "g": 1 << 30, "t": 1 << 40,
	"kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40,
	"kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12,
}

// ParseBytes reads a size. Case is ignored. A number without a unit is in bytes.
func ParseBytes(s string) (Bytes, error) {
	text := strings.ToLower(withoutSpace(s))
	number := text
	if !otherBase.MatchString(text) {
		number = strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyz")
	}
	factor, known := sizeUnits[text[len(number):]]
	if factor == 1 { // bytes have no fractions, so 100.000 is not 100
		switch n, err := ParseBetween(number, 0, math.MaxInt64/2); {
		case err == nil:
			return Bytes(n), nil
		case errors.Is(err, ErrAmbiguous):
			return 0, err
		}
	}
	n, err := strconv.ParseFloat(number, 64)
	switch {
	case strings.Contains(number, ","):
		return 0, fmt.Errorf("%q is not a size: write a decimal point, not a comma, and no commas between thousands", s)
	case err != nil || !known || n < 0 || math.IsNaN(n) || n*factor > math.MaxInt64/2:
		return 0, fmt.Errorf("%q is not a size: write a number and a unit, such as 8MiB; units are B, kB, MB, GB, TB (1000 each) and K, M, G, T or KiB, MiB, GiB, TiB (1024 each)", s)
	}
	return Bytes(math.Round(n * factor)), nil
}

// withoutSpace removes all spaces, also invisible ones, which word processors insert between a number and its unit.
func withoutSpace(s string) string {
	return strings.Map(func(r rune) rune {
		if isSpace(r) {
			return -1
		}
		return r
	}, s)
}

func isSpace(r rune) bool {
	return unicode.IsSpace(r) || r == '\u200b' || r == '\u2060' || r == '\ufeff'
}

// String returns the size in the largest binary unit without a fraction.
func (b Bytes) String() string {
	for _, u := range []struct {
		name string
		size Bytes
	}{{"TiB", TiB}, {"GiB", GiB}, {"MiB", MiB}, {"KiB", KiB}} {
		if b >= u.size && b%u.size == 0 {
			return strconv.FormatInt(int64(b/u.size), 10) + u.name
		}
	}
	return strconv.FormatInt(int64(b), 10) + "B"
}

// Set implements pflag.Value.
func (b *Bytes) Set(s string) error {
	v, err := ParseBytes(s)
	if err == nil {
		*b = v
	}
	return err
}

// Type implements pflag.Value.
func (b *Bytes) Type() string { return "size" }

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Bytes) UnmarshalText(text []byte) error { return b.Set(string(text)) }

// Nearest returns the known name that is most similar to name by edit distance, or "" if none is similar enough.
func Nearest(name string, known []string) string {
	for _, other := range otherNames[strings.TrimPrefix(strings.NewReplacer(".", "-", "_", "-").Replace(strings.ToLower(name)), "sasl-")] {
		if slices.Contains(known, other) {
			return other
		}
	}
	best, bestDistance := "", len(name)/3+2
	for _, k := range known {
		if d := levenshtein.Distance(strings.ToLower(name), strings.ToLower(k), nil); d < bestDistance {
			best, bestDistance = k, d
		}
	}
	return best
}

// otherNames maps what Kafka's clients call an option, without sasl., to its names here. Nearest prefers those.
var otherNames = map[string][]string{
	"username": {"sasl-user", "user"}, "user": {"sasl-user", "user"}, "password": {"sasl-password-file", "password-file"},
	"bootstrap-servers": {"brokers"}, "bootstrap-server": {"brokers"},
}
