package units

import (
	"errors"
	"strings"
	"testing"
)

func TestParseCount(t *testing.T) {
	for text, want := range map[string]int{"0": 0, "20000": 20_000, "20_000": 20_000, " 20k ": 20_000, "1M": 1_000_000, "1.5m": 1_500_000, "2K": 2_000} {
		if got, err := ParseCount(text); err != nil || got != want {
			t.Errorf("ParseCount(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-1", "1.5", "10G", "ten", "1e30", "NaN", "3000M"} {
		if got, err := ParseCount(text); err == nil {
			t.Errorf("ParseCount(%q) = %d, want an error", text, got)
		}
	}
}

func TestParseWhole(t *testing.T) {
	for text, want := range map[string]string{
		"020000": "20000", "08": "8", "00": "0", "-010": "-10", "+5": "5", "-2k": "-2000", "1.1k": "1100", "20 k": "20000", "1e6": "1000000", "100.0": "100",
		"1.000.000": "1000000", "1,000,000": "1000000", "20'000": "20000", "20 000": "20000", "20\u202f000\r": "20000", "0x1F": "31", "0o17": "15",
		"18446744073709551615": "18446744073709551615",
	} {
		if got, err := ParseWhole(text); err != nil || got.String() != want {
			t.Errorf("ParseWhole(%q) = %v, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"1 2", "1,5", "1.000,000", "1,00,0", "1/1", "1e999999999", "0x", "k"} {
		if got, err := ParseWhole(text); err == nil {
			t.Errorf("ParseWhole(%q) = %v, want an error", text, got)
		}
	}
}

func TestAPointBeforeThreeDigitsIsAmbiguous(t *testing.T) {
	for _, text := range []string{"100.000", "100,000"} {
		_, count := ParseCount(text)
		_, size := ParseBytes(text)
		_, withUnit := ParseBytes(text + " B")
		for _, err := range []error{count, size, withUnit} {
			if !errors.Is(err, ErrAmbiguous) || !strings.Contains(err.Error(), "write 100000 ") {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}
