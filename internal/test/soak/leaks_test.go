package soak

import (
	"context"
	"os"
	"path/filepath"
	"testing"
)

func TestAnElectionIsWaitedFor(t *testing.T) {
	const status = `#!/bin/sh
if [ -e "$0.asked" ]; then echo '{"leader": "2"}'; else touch "$0.asked"; echo '{}'; fi
`
	c := &cluster{config: Config{Binary: filepath.Join(t.TempDir(), "isthmus")}, controls: []*controlNode{{id: "1"}, {id: "2"}}}
	if err := os.WriteFile(c.config.Binary, []byte(status), 0o700); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	if n, err := c.leader(ctx); err != nil || n != c.controls[1] {
		t.Errorf("the leader is %v: %v", n, err)
	}
	cancel()
	if _, err := c.leader(ctx); err == nil {
		t.Error("a leader is found after the end of the soak")
	}
}

func TestANewLeaderIsComparedWithTheOldOne(t *testing.T) {
	before := map[string]usage{"1": {Goroutines: 118, leads: true}, "2": {Goroutines: 84}, "3": {Goroutines: 63}}
	after := map[string]usage{"1": {}, "2": {}, "3": {leads: true}}
	for name, want := range map[string]int{"1": 63, "2": 84, "3": 118} {
		if got := baseline(name, before, after).Goroutines; got != want {
			t.Errorf("node %s is compared with %d goroutines, want %d", name, got, want)
		}
		if got := baseline(name, before, before); got != before[name] {
			t.Errorf("with the same leader, node %s is compared with %+v", name, got)
		}
	}
}
