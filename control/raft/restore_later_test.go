package raft

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/archive"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

func TestARestoreFindsLaterChangesInTheArchive(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.close(b.lead())
	for i := range uint64(20) { // more objects than one read takes
		e := &controlpb.AuditEvent{Number: 1<<50 + i, Time: 1000, Kind: access.AuditLogin}
		if i == 19 {
			e.Kind, e.Detail = access.AuditChange, "revoke group d"
		}
		if _, err := archive.New(b.store, "main").Append(t.Context(), []*controlpb.AuditEvent{e}); err != nil {
			t.Fatal(err)
		}
	}
	if r := b.restore(nil); len(r.Origin.Later) != 1 || r.State.Complete(r.Origin) {
		t.Errorf("a journal that is behind the archive: %+v", r.Origin)
	}

	// What can't be read is named, and stops nothing.
	page, _, err := b.store.List(t.Context(), segment.MetaKey("main", "audit/"), "", 1000)
	if err != nil || len(page) == 0 {
		t.Fatal(err)
	}
	loseObjects(t, b.store, segment.MetaKey("main", "audit/"))
	body := [][]byte{[]byte("damaged")}
	if err := b.store.PutNew(t.Context(), page[len(page)-1].Key, body, objstore.Sum(body)); err != nil {
		t.Fatal(err)
	}
	if r := b.restore(nil); len(r.Unread) != 1 {
		t.Errorf("unread: %q", r.Unread)
	}
}
