package raft

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

func TestARestoreFindsLaterChangesInJournalsAndArchive(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	change := func(group string) {
		b.propose(n, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{
			Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: group}}},
		}}})
	}
	var backup bytes.Buffer
	rollBack := func(want string, unread int) {
		t.Helper()
		r := b.restore(bytes.NewReader(backup.Bytes()))
		var got []string
		for _, u := range r.Undone {
			got = append(got, u.Change)
		}
		if fmt.Sprint(got) != want || len(r.Unread) != unread {
			t.Errorf("undone %q, want %s; unread %q, want %d", got, want, r.Unread, unread)
		}
	}
	change("a")
	if err := n.Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	change("b")
	b.close(n)
	rollBack("[put group b]", 0)

	n = b.lead()
	change("c")
	b.close(n)
	for i := range uint64(20) { // more objects than one read takes
		e := &controlpb.AuditEvent{Number: 1<<50 + i, Time: 1000, Kind: control.AuditLogin}
		if i == 19 {
			e.Kind, e.Detail = control.AuditChange, "revoke group d"
		}
		if _, err := archive.New(b.store, "main").Append(t.Context(), []*controlpb.AuditEvent{e}); err != nil {
			t.Fatal(err)
		}
	}
	rollBack("[put group b put group c revoke group d]", 0)
	if r := b.restore(nil); len(r.Undone) != 1 {
		t.Errorf("a journal that is behind the archive undoes %v", r.Undone)
	}

	// What can't be read is named, and stops nothing.
	for _, prefix := range []string{"1/journal/", "audit/"} {
		page, _, err := b.store.List(t.Context(), segment.MetaKey("main", prefix), "", 1000)
		if err != nil || len(page) == 0 {
			t.Fatal(prefix, err)
		}
		key, body := page[len(page)-1].Key, [][]byte{[]byte("damaged")}
		for _, o := range page {
			if err := b.store.Delete(t.Context(), o.Key); err != nil {
				t.Fatal(err)
			}
		}
		if err := b.store.PutNew(t.Context(), key, body, objstore.Sum(body)); err != nil {
			t.Fatal(err)
		}
	}
	rollBack("[put group c]", 2)
}
