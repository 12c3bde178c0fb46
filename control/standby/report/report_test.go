package report

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

// versioned fails the test if a list would cross the marker of a deleted object, as it looks one key beyond its page.
type versioned struct {
	*memstore.Store
	t       *testing.T
	deleted []string
}

func (v *versioned) Delete(ctx context.Context, key string) error {
	v.deleted = append(v.deleted, key)
	return v.Store.Delete(ctx, key)
}

func (v *versioned) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	seen, _, _ := v.Store.List(ctx, prefix, after, limit+1)
	for _, key := range v.deleted {
		if strings.HasPrefix(key, prefix) && (len(seen) <= limit || key < seen[limit].Key) {
			v.t.Fatalf("a list crosses the marker of %s", key)
		}
	}
	return v.Store.List(ctx, prefix, after, limit)
}

func TestTheNewestReportIsFoundWithoutCrossingOldOnes(t *testing.T) {
	store := &versioned{Store: memstore.New(time.Now), t: t}
	if r, err := Read(t.Context(), store, "c", 1); r != nil || err != nil {
		t.Fatalf("before the first report: %+v, %v", r, err)
	}
	for i := uint64(1); i <= 50; i++ {
		if err := Write(t.Context(), store, "c", &Report{Incarnation: 1, Index: 10 * i}); err != nil {
			t.Fatal(err)
		}
		if r, err := Read(t.Context(), store, "c", 1); err != nil || r.Index != 10*i || r.Number != i || r.Written.IsZero() {
			t.Fatalf("report %d: %+v, %v", i, r, err)
		}
	}
	if all, _, _ := store.Store.List(t.Context(), "", "", 100); len(all) != kept+1 {
		t.Errorf("%d reports stay", len(all))
	}
	if r, err := Read(t.Context(), store, "c", 2); r != nil || err != nil {
		t.Errorf("another incarnation has the report %+v, %v", r, err)
	}
}

func TestAForeignObjectIsNamed(t *testing.T) {
	store := memstore.New(time.Now)
	if err := store.PutNew(t.Context(), "c/meta/standby/1/.keep", nil, 0); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(t.Context(), store, "c", 1); err == nil || !strings.Contains(err.Error(), ".keep is no report") {
		t.Errorf("got %v", err)
	}
}
