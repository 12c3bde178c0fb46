package agentgroup

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"
)

// TestMemberNoticesThatItLacksAKey changes the key of one member, as a restored control plane does. The other one gets messages that it
// can't read, and asks for the key.
func TestMemberNoticesThatItLacksAKey(t *testing.T) {
	latest := bytes.Repeat([]byte("n"), 32)
	missing := make(chan struct{}, 1)
	a := agent(t, "prod", 1, nil, func(_ *Config, _ *Member, d *Deps) {
		d.KeyMissing = func() {
			select {
			case missing <- struct{}{}:
			default:
			}
		}
	})
	b := agent(t, "prod", 2, []string{a.Self().Gossip}, nil)
	a.seesIDs(t, "1 2")
	if err := b.SetKeys(latest); err != nil {
		t.Fatal(err)
	}
	select {
	case <-missing:
	case <-time.After(2 * time.Minute):
		t.Fatal("the member has not noticed that it lacks a key")
	}
	if err := a.SetKeys(latest); err != nil {
		t.Fatal(err)
	}
	b.Reseed([]string{a.Self().Gossip})
	a.seesIDs(t, "1 2")
	b.seesIDs(t, "1 2")
}

// TestUnreadableGossipIsExplained: a burst is one line that says what it means. It is a warning only if it continues.
func TestUnreadableGossipIsExplained(t *testing.T) {
	var out bytes.Buffer
	asked := 0
	u := &unreadable{log: slog.New(slog.NewTextHandler(&out, nil)), missing: func() { asked++ }}
	start := time.Unix(1_000_000, 0)
	burst := func(from, to time.Duration) {
		for at := from; at < to; at += 100 * time.Millisecond {
			u.note(start.Add(at), "Decrypt packet failed: "+undecryptable+" from=127.0.0.1:1")
		}
	}
	burst(0, 2*time.Second)
	if lines := strings.Count(out.String(), "\n"); lines != 1 || !strings.Contains(out.String(), "level=INFO") || !strings.Contains(out.String(), "latest key") || asked != 2 {
		t.Errorf("%d questions, %d lines:\n%s", asked, lines, out.String())
	}
	out.Reset()
	burst(2*time.Second, 35*time.Second)
	if n := strings.Count(out.String(), "level=WARN"); n != 1 {
		t.Errorf("%d warnings after 35 s:\n%s", n, out.String())
	}
	out.Reset()
	burst(2*time.Minute, 2*time.Minute+time.Second)
	if !strings.Contains(out.String(), "level=INFO") {
		t.Errorf("another burst:\n%s", out.String())
	}
}
