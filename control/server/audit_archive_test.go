package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func (w *secured) searched(c *client.Client, q client.AuditSearch) (details []string) {
	w.t.Helper()
	for next := &q; next != nil; {
		events, after, err := c.AuditPage(w.t.Context(), *next)
		must(w.t, err)
		for _, e := range events {
			details = append(details, e.Detail)
		}
		next = after
	}
	return details
}

// TestChangesAndLoginsOutliveMemory: the state has room for 20 events of each sort. Usage fills its own, and the archive has every
// change and login, in both orders and after a restart.
func TestChangesAndLoginsOutliveMemory(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	w.testbed.stop()
	w.config.ArchiveInterval, w.config.Raft.Limits.MaxAuditEvents = time.Millisecond, 20
	w.start()
	var want []string
	for round := range 6 {
		var events []*controlpb.AuditEvent
		for i := range 10 {
			want = append(want, fmt.Sprintf("kept %d", len(want)))
			events = append(events, &controlpb.AuditEvent{Kind: []string{access.AuditChange, access.AuditLogin}[i%2], Group: "prod", Detail: want[len(want)-1]})
		}
		for range 100 {
			events = append(events, &controlpb.AuditEvent{Kind: "fetch", Group: "prod", Detail: "x" + strings.Repeat("é", 600)})
		}
		service := w.node.service
		_, err := service.node.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Events: events}}})
		must(t, err)
		eventually.Succeeds(t, "the events are archived", func() (err error) {
			service.node.Peek(func(st *control.State) {
				if count, _ := st.Unarchived(0); count > 0 {
					err = fmt.Errorf("round %d: %d wait", round, count)
				}
			})
			return err
		})
	}
	w.node.service.node.Peek(func(st *control.State) {
		if logins, _ := st.Audit(&controlpb.AuditRequest{Kinds: []string{access.AuditLogin}, Contains: "kept"}); len(logins) > 0 {
			t.Errorf("%d archived logins are still in memory", len(logins))
		}
	})
	w.testbed.stop()
	w.start()

	q := client.AuditSearch{AuditQuery: client.AuditQuery{Limit: 7}, Contains: "KEPT"}
	if got := w.searched(w.op, q); !slices.Equal(got, want) {
		t.Errorf("oldest first: %q", got)
	}
	q.NewestFirst = true
	slices.Reverse(want)
	if got := w.searched(w.op, q); !slices.Equal(got, want) {
		t.Errorf("newest first: %q", got)
	}
	// These texts were cut in the middle of a character.
	if got := w.searched(w.op, client.AuditSearch{Kinds: []string{"fetch"}}); len(got) == 0 || len(got) > 20 || got[0] != "x"+strings.Repeat("é", 511) {
		t.Errorf("usage: %q", got)
	}
}
