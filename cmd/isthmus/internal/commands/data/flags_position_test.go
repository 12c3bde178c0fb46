package data

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
)

func TestParsePosition(t *testing.T) {
	at := func(ms int64) records.Position { return records.Position{Timed: true, Timestamp: ms} }
	const day = 86_400_000
	for typed, want := range map[string]records.Position{
		"to=earliest": at(records.Earliest), "to= Latest ": at(records.Latest), "to=42": {Offset: 42}, "to=-10": {Offset: -10},
		"to=1970-01-01T00:00:01Z": at(1000), "to=1969-12-31T23:59:59.999Z": at(records.Earliest), "to=1950-01-01T00:00:00Z": at(records.Earliest),
		"from=@1767607200": at(1767607200_000), "from=@1767607200123": at(1767607200_123),
		"from=1970-01-02": at(day), "to=1970-01-02": at(day), "until=1970-01-02": at(2 * day), "until=1970-01-02T00:00:00Z": at(day),
	} {
		flag, text, _ := strings.Cut(typed, "=")
		if got, err := records.ParsePosition(flag, text); err != nil || got != want {
			t.Errorf("--%s: %+v, %v; want %+v", typed, got, err, want)
		}
	}
	for _, text := range []string{"7d", "-7d", "7d ago"} {
		got, err := records.ParsePosition("from", text)
		if days := time.Since(time.UnixMilli(got.Timestamp)).Round(24*time.Hour) / (24 * time.Hour); err != nil || days != 7 {
			t.Errorf("--from %s is %d days ago, %v", text, days, err)
		}
	}
	for _, text := range []string{"soon", "@", "@-5", ""} {
		if _, err := records.ParsePosition("to", text); err == nil {
			t.Errorf("--to %q was taken", text)
		}
	}
}
