package server

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func TestAnAgentNeverReturnsToAnOlderIncarnation(t *testing.T) {
	t.Parallel()
	old, next := newBed(t), newBed(t)
	old.start()
	objects, _, err := old.deps.Store.List(t.Context(), "", "", 1000)
	must(t, err)
	for _, o := range objects {
		body, err := old.deps.Store.GetRange(t.Context(), o.Key, 0, -1)
		must(t, err)
		must(t, next.deps.Store.PutNew(t.Context(), o.Key, [][]byte{body}, objstore.Sum([][]byte{body})))
	}
	must(t, os.Symlink(AuthorityDir(old.config.Raft.Dir), AuthorityDir(next.config.Raft.Dir)))
	next.restoreFromACopy()
	a := next.agent("a", "fetch")

	next.listener.Store(old.listener.Load())
	next.stop()
	eventually.True(t, "the old leader refuses the agent", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := a.Login(ctx, client.LoginRequest{Agent: "a", Group: "g-a", Roles: []string{"fetch"}})
		if err == nil {
			t.Fatalf("the agent has logged in at incarnation %d", a.Incarnation())
		}
		return strings.Contains(err.Error(), "the agent has seen 2")
	})
	old.agent("b", "fetch")
}
