package derived

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

// Trial derives schemas for filters that no mirror has, and registers nothing. The zero value is ready. Only one goroutine may use it.
type Trial struct {
	// Schemas are the derived schemas, by made-up ids.
	Schemas map[schema.Tag]*formats.Schema
	ids     map[[32]byte]int32 // by digest
}

// Derive implements filter.Schemas.Derive, for a schema of package formats.
func (t *Trial) Derive(f *filter.Filter, s filter.Schema, d filter.Derivation) (filter.Derived, error) {
	got, err := derive(f, s.(*formats.Schema), d)
	if err != nil || got.Layout == nil {
		return filter.Derived{}, err
	}
	if t.ids == nil {
		t.Schemas, t.ids = map[schema.Tag]*formats.Schema{}, map[[32]byte]int32{}
	}
	digest := got.Schema.Digest()
	if t.ids[digest] == 0 {
		t.ids[digest] = math.MaxInt32 - int32(len(t.ids))
		t.Schemas[schema.Tag{ID: t.ids[digest]}] = got.Schema
	}
	return filter.Derived{ID: t.ids[digest], Layout: got.Layout}, nil
}
