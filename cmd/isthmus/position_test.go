package main

import (
	"fmt"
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
		if got, err := parsePosition(flag, text); err != nil || got != want {
			t.Errorf("--%s: %+v, %v; want %+v", typed, got, err, want)
		}
	}
	for _, text := range []string{"7d", "-7d", "7d ago"} {
		got, err := parsePosition("from", text)
		if days := time.Since(time.UnixMilli(got.Timestamp)).Round(24*time.Hour) / (24 * time.Hour); err != nil || days != 7 {
			t.Errorf("--from %s is %d days ago, %v", text, days, err)
		}
	}
	for _, text := range []string{"soon", "@", "@-5", ""} {
		if _, err := parsePosition("to", text); err == nil {
			t.Errorf("--to %q was taken", text)
		}
	}
}

// TestPlacesInTheLog: consume, consumer-group reset and topic trim read the same places.
func TestPlacesInTheLog(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("events", 1, "retention.ms=-1")
	for i, value := range []string{"a", "b", "c"} { // one by one, because the control plane knows only the time of each batch
		line := fmt.Sprintf(`{"value":%q,"timestamp":%d}`, value, 1767607100_000+i*100_000)
		if code, _, stderr := l.produceLines("prod", line, "events", "--format", "json"); code != 0 {
			t.Fatal(stderr)
		}
	}
	for place, want := range map[string]string{
		"-1": "c\n", "-10": "a\nb\nc\n", "1": "b\nc\n", "1767607200": "b\nc\n", "1767607200001": "c\n", "@1767607200": "b\nc\n", "9999999999": "",
	} {
		if got := l.consume("events", "--from", place); got != want {
			t.Errorf("consume --from %s: %q, want %q", place, got, want)
		}
		l.operate("consumer-group", "reset", "g", "--topic", "events", "--to", place)
		if got := l.consume("events", "--consumer-group", "g"); got != want {
			t.Errorf("after reset --to %s: %q, want %q", place, got, want)
		}
	}
	for _, c := range []struct{ place, start string }{{"1767607200", `"log_start":1`}, {"-1", `"log_start":2`}} {
		if got := l.operate("topic", "trim", "events", "--to", c.place, "-o", "json"); !strings.Contains(got, c.start) {
			t.Errorf("trim --to %s: %s, want %s", c.place, got, c.start)
		}
	}
}
