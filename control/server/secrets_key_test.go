package server

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// unencrypted stands for both directions of a secrets key.
func unencrypted(_ context.Context, _ string, data []byte) ([]byte, error) { return data, nil }

func TestTheFirstUserNeedsASecretsKey(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	restart := func(key, inDataDir bool) {
		b.stop()
		if b.deps.Seal, b.config.KeyInDataDir = nil, inDataDir; key {
			b.deps.Seal = unencrypted
		}
		b.start()
	}
	expect := func(user, refusal string, problem bool) {
		t.Helper()
		c := b.dial()
		must(t, c.PutGroup(t.Context(), client.AgentGroup{Name: user}))
		if err := c.CreateUser(t.Context(), user, []string{user}, "secret"); (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("user %s: %v, want %q", user, err, refusal)
		}
		if s, err := c.Status(t.Context()); err != nil || strings.Contains(fmt.Sprint(s.Problems), "would lose the pin") != problem {
			t.Errorf("after user %s the problems are %q: %v", user, s.Problems, err)
		}
	}
	restart(false, false)
	expect("ann", "has no secrets key", false)
	restart(true, true)
	expect("bob", "in the data directory", false)
	restart(true, false)
	expect("cy", "", false)
	restart(false, false)
	expect("di", "", true)
}
