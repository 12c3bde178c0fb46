package client

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestDelay: the delay of a message is never negative, and never more than the message really waited. If a message waited longer than an
// earlier one, the delay shows the difference, less 2/1000 of the time between them for clock drift.
func TestDelay(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type message struct{ sent, arrived, waited time.Duration }
		var (
			d        delay
			seen     []message
			start    = time.Unix(1_700_000_000, 0)
			before   = time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(t, "opened before"))
			drift    = rapid.Int64Range(-999, 999).Draw(t, "drift") // of the sender's clock, millionths
			sent     time.Duration
			rounding time.Duration // a division for each message
		)
		for range rapid.IntRange(1, 50).Draw(t, "messages") {
			sent += time.Duration(rapid.Int64Range(0, int64(time.Minute)).Draw(t, "pause"))
			m := message{sent: sent, arrived: sent + time.Duration(rapid.Int64Range(0, int64(10*time.Second)).Draw(t, "on the way"))}
			if len(seen) > 0 {
				m.arrived = max(m.arrived, seen[len(seen)-1].arrived) // in order
			}
			m.waited = m.arrived - m.sent
			seen = append(seen, m)
			rounding += 2
			got := d.of(start.Add(m.arrived), before+m.sent+time.Duration(int64(m.sent)*drift/1_000_000))
			if got < 0 || got > m.waited+rounding {
				t.Fatalf("message %d waited for %v, not for %v", len(seen), m.waited, got)
			}
			for _, earlier := range seen {
				if least := m.waited - earlier.waited - (m.arrived-earlier.arrived+m.sent-earlier.sent)/1000 - rounding; got < least {
					t.Fatalf("message %d waited for %v, at least %v longer than one before it, but the delay is %v", len(seen), m.waited, least, got)
				}
			}
		}
	})
}

// TestDelayOfAStoppedProcess: messages come every second, until this process is stopped for 20 seconds. What it finds then is old, and
// what comes later isn't.
func TestDelayOfAStoppedProcess(t *testing.T) {
	var d delay
	start := time.Unix(1_700_000_000, 0)
	const onTheWay, slack = 5 * time.Millisecond, 50 * time.Millisecond
	for i := range 60 {
		sent := time.Duration(i) * time.Second
		arrived, want := sent+onTheWay, time.Duration(0)
		if i >= 20 && i < 40 {
			arrived = 40 * time.Second
			want = arrived - sent - onTheWay
		}
		if got := d.of(start.Add(arrived), sent); got > want || got < want-slack {
			t.Errorf("the message of second %d is %v late, want %v", i, got, want)
		}
	}
}
