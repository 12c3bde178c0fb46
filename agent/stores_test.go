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
