package agent

import (
	"context"
	"log/slog"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// TestRolesGetOnlyTheMethodsTheyNeed: the role produce has nothing to read or delete with, and the role fetch nothing to write with.
func TestRolesGetOnlyTheMethodsTheyNeed(t *testing.T) {
	s, err := newStores(storesDeps{
		Failing: func(string, string, string) {},
		Deps:    Deps{Log: slog.New(slog.DiscardHandler), Registry: obs.NewRegistry(), Open: open.With},
		Meter:   meter.New("prod"), Life: t.Context(),
	}, []client.Share{{Name: "default", Bucket: "file://" + t.TempDir()}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	uploader, err := s.putter(t.Context(), "default")
	if err != nil {
		t.Fatal(err)
	}
	if _, reads := uploader.(objstore.Getter); reads {
		t.Error("the uploader can also read")
	}
	if _, deletes := uploader.(interface {
		Delete(context.Context, string) error
	}); deletes {
		t.Error("the uploader can also delete")
	}
	getter, err := s.getter("default")
	if err != nil {
		t.Fatal(err)
	}
	if _, writes := getter.(objstore.Putter); writes {
		t.Error("the getter can also write")
	}
}

// A control plane of version 0.6, which a restore may bring back, would acknowledge an encrypted segment and drop its secret.
func TestANewSessionForgetsWhichSharesWereEncrypted(t *testing.T) {
	share := client.Share{Name: "default", Bucket: "file://" + t.TempDir(), Encrypted: true}
	s := agentWith(t, share).stores
	encrypts := func() bool {
		uploader, err := s.putter(t.Context(), share.Name)
		if err != nil {
			t.Fatal(err)
		}
		return uploader.Encrypted()
	}
	if !encrypts() {
		t.Fatal("the share isn't encrypted")
	}
	if s.setShares(nil); !encrypts() {
		t.Error("an upload under way is plain once the grant has ended")
	}
	if s.beginSession(nil); encrypts() {
		t.Error("a new session still encrypts, although its control plane hasn't said so")
	}
}
