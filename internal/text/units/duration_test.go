package units

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"7d": Week, "1w": Week, "1w2d": 9 * Day, "1h30m": 90 * time.Minute, "200ms": 200 * time.Millisecond, "1d12h": 36 * time.Hour, "0": 0,
		"30 S": 30 * time.Second, "1.5d": 36 * time.Hour, "2\u00a0h": 2 * time.Hour, "-5s": -5 * time.Second, "10µs": 10 * time.Microsecond,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("ParseDuration(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "7", "d", "1h7d", "1,5h", "week", "1e9d", "-1d", "NaNd", "3 days"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("ParseDuration(%q) = %v, want an error", text, got)
		}
	}
}

func TestMilliseconds(t *testing.T) {
	for text, want := range map[string]int64{"-1": -1, "604800000": 604800000, "7d": 604800000, "1h": 3600000} {
		if got, err := Milliseconds(text); err != nil || got != want {
			t.Errorf("Milliseconds(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	if _, err := Milliseconds("-7m"); err == nil {
		t.Error("a negative duration is taken")
	}
}

func TestDurationFlag(t *testing.T) {
	f, d := pflag.NewFlagSet("", pflag.ContinueOnError), time.Duration(0)
	DurationVar(f, &d, "life", time.Hour, "")
	if got := f.Lookup("life").Value.String(); got != "1h0m0s" {
		t.Errorf("the default prints as %s", got)
	}
	if err := f.Parse([]string{"--life", "30d"}); err != nil || d != 30*Day {
		t.Errorf("%v, %v", d, err)
	}
}
