package units

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strings"
)

// ErrAmbiguous means that a point or a comma may be a thousands separator or a decimal mark, as in 100.000.
var ErrAmbiguous = errors.New("ambiguous")

var (
	ambiguous = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}[.,]\d{3}$`)
	// No fraction has two points or two commas, and none begins with an apostrophe.
	thousands = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}((\.\d{3}){2,}|(,\d{3}){2,}|(['’]\d{3})+|(\pZ\d{3})+)$`)
	decimal   = regexp.MustCompile(`^([-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d{1,2})?)\pZ?([km]?)$`)
	otherBase = regexp.MustCompile(`^[-+]?0(x[0-9a-f]+|o[0-7]+|b[01]+)$`)
)

var countUnits = map[string]int64{"": 1, "k": 1e3, "m": 1e6}

// ParseWhole reads a whole number of any size and sign, such as 20000, 20_000, 20k, 1.5M or 1,000,000. Leading zeros are ignored.
func ParseWhole(s string) (*big.Int, error) {
	text := strings.ToLower(strings.ReplaceAll(strings.TrimFunc(s, isSpace), "_", ""))
	if ambiguous.MatchString(text) {
		return nil, fmt.Errorf("%q is %w: write %s if you mean thousands, otherwise write the number without a point or a comma", s, ErrAmbiguous, onlyDigits(text))
	}
	if thousands.MatchString(text) {
		text = onlyDigits(text)
	}
	if otherBase.MatchString(text) {
		if n, ok := new(big.Int).SetString(text, 0); ok {
			return n, nil
		}
	}
	if parts := decimal.FindStringSubmatch(text); parts != nil {
		// A float64 would make 1.1k a little more than 1100.
		if n, ok := new(big.Rat).SetString(parts[1]); ok && n.Mul(n, big.NewRat(countUnits[parts[2]], 1)).IsInt() {
			return n.Num(), nil
		}
	}
	return nil, fmt.Errorf("%q is not a whole number: write one such as 20000, 20k or 1M", s)
}

// onlyDigits removes thousands separators.
func onlyDigits(number string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || (r >= '0' && r <= '9') {
			return r
		}
		return -1
	}, number)
}

// ParseBetween is ParseWhole for a number from least to most.
func ParseBetween(s string, least, most int64) (int64, error) {
	n, err := ParseWhole(s)
	if err != nil {
		return 0, err
	}
	if !n.IsInt64() || n.Int64() < least || n.Int64() > most {
		return 0, fmt.Errorf("%q is out of range: write a number from %d to %d", s, least, most)
	}
	return n.Int64(), nil
}

// ParseCount is ParseWhole for a number that is not negative and fits into 32 bits.
func ParseCount(s string) (int, error) {
	n, err := ParseBetween(s, 0, math.MaxInt32)
	return int(n), err
}
