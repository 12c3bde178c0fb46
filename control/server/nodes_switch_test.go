package server

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestASwitchStartsSeveralNodesWithDisks has three empty nodes that wait at the standby. The switch writes the directory of the first,
// and the others join it with their key.
func TestASwitchStartsSeveralNodesWithDisks(t *testing.T) {
	t.Parallel()
	eu, us := newVoters(t, 0), newVoters(t, 3)
	eu.add("1", nil)
	eu.change = func(d *Deps) { d.Seal, d.Unseal = unencrypted, unencrypted }
	eu.start("1")
	eu.ready("1")
	a := &agent{Client: eu.dial()}
	must(t, a.ChangePair(t.Context(), pairRequest()))
	a.login(t, "a", "produce")
	a.topic(t, "before")

	waits := make(chan struct{}, len(us.configs))
	us.change = func(d *Deps) {
		eu.change(d)
		d.Waiting = func(what string) {
			if what == raft.WaitsAtCopy {
				sched.Signal(waits)
			}
		}
	}
	for id, c := range us.configs {
		c.BucketURL, c.Raft.Standby = standbyURL, true
		us.configs[id] = c
	}
	switched := make(chan error, 1)
	go func() {
		for range us.configs {
			select {
			case <-waits:
			case <-t.Context().Done():
				return
			}
		}
		switched <- switchToDisk(t.Context(), eu, us)
	}()
	us.start("1", "2", "3")
	must(t, <-switched)
	us.ready("1", "2", "3")
	eventually.True(t, "all vote", func() bool { return us.nodes["2"].raft.Voter() && us.nodes["3"].raft.Voter() })
	eventually.True(t, "the old leader ends", func() bool { return eu.nodes["1"].raft.Err() != nil })
	for id, n := range us.nodes {
		if n.Pin() != eu.nodes["1"].Pin() || n.Identity().Incarnation != 2 {
			t.Errorf("node %s is %+v, with the pin %s", id, n.Identity(), n.Pin())
		}
	}

	us.kill("1")
	a = &agent{Client: us.dial()}
	a.login(t, "a", "produce")
	a.topic(t, "after")
	if s, err := us.dial(us.leader()).Status(t.Context()); err != nil || s.Topics != 2 || len(s.Nodes) != 3 {
		t.Errorf("without the first node: %+v, %v", s, err)
	}
}

// switchToDisk does what isthmus standby switch does with the --data-dir of the first node. The cluster has no objects to copy.
func switchToDisk(ctx context.Context, from, to *voters) error {
	c := to.configs["1"]
	r, err := raft.Switch(ctx, raft.SwitchOptions{
		RestoreOptions: raft.RestoreOptions{
			Dir: c.Raft.Dir, NodeID: "1", Cluster: c.Cluster, Store: to.store, Bucket: c.BucketURL, Pause: time.Millisecond, Logger: quiet(),
		},
		Old:   raft.Bucket{Store: from.store, Name: from.configs["1"].BucketURL, Cluster: c.Cluster, Sched: sched.Machine()},
		Check: func(context.Context, *raft.Restored, bool) error { return nil },
		Copy:  func(context.Context, *raft.Restored) error { return nil },
	})
	if err != nil {
		return err
	}
	if err = authority.Import(AuthorityDir(c.Raft.Dir), r.Secrets); err == nil {
		err = r.Save(ctx)
	}
	return errors.Join(err, r.Close())
}
