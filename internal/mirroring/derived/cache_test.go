package derived

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// withField returns a schema with one field, which keepsID drops.
func withField(kind string) *formats.Schema {
	return must(formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Text: `{"type":"record","name":"R","fields":[{"name":"a","type":` + kind + `}]}`}}))
}

var keepsID = must(filter.New(must(filter.Parse(&mirrorpb.Filter{Format: filter.Registry, Keep: []string{"id"}})), nil, false))

func TestI19NoIDIsUsedBeforeItIsRegistered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		refusal := errors.New("refused")
		c := NewCache(func(context.Context, filter.Derivation, *formats.Schema, *formats.Schema) (int32, error) {
			if time.Sleep(time.Second); calls.Add(1) == 1 {
				return 0, refusal
			}
			return calls.Load(), nil
		}, false)
		get := func(s *formats.Schema, id int32, want error) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			if got, err := c.Get(ctx, keepsID, s, filter.Derivation{Tag: schema.Tag{ID: 7}}); got.ID != id || !errors.Is(err, want) {
				t.Errorf("got %d and %v, want %d and %v", got.ID, err, id, want)
			}
			time.Sleep(time.Second)
		}
		get(withField(`"int"`), 0, errLate)
		get(withField(`"int"`), 0, refusal) // while it tries again
		get(withField(`"int"`), 2, nil)
		get(withField(`"int"`), 2, nil)
		get(withField(`"long"`), 0, errLate) // the registry was wiped, and the tag means another schema
		get(withField(`"long"`), 3, nil)
	})
}

func TestASchemaThatStaysIsRegisteredOnlyIfItsIDMayCollide(t *testing.T) {
	for _, c := range []struct {
		foreign  bool
		id, want int32
	}{{false, schema.FirstID, 0}, {true, 7, 0}, {true, schema.FirstID, schema.FirstID + 1}} {
		cache := NewCache(func(context.Context, filter.Derivation, *formats.Schema, *formats.Schema) (int32, error) {
			return schema.FirstID + 1, nil
		}, c.foreign)
		if got := must(cache.Get(t.Context(), keepsID, withField(`["null","int"]`), filter.Derivation{Tag: schema.Tag{ID: c.id}})); got != (filter.Derived{ID: c.want}) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func TestARefusalOfAHeadersSchemaIsRemembered(t *testing.T) {
	calls := 0
	cache := NewCache(func(context.Context, filter.Derivation, *formats.Schema, *formats.Schema) (int32, error) {
		calls++
		return 0, filter.ErrHeaderSchemas
	}, false)
	for _, kind := range []string{`"int"`, `"long"`, `"int"`, `"long"`} {
		if _, err := cache.Get(t.Context(), keepsID, withField(kind), filter.Derivation{}); !errors.Is(err, filter.ErrHeaderSchemas) {
			t.Errorf("%s: %v", kind, err)
		}
	}
	if calls != 2 {
		t.Errorf("the control plane was asked %d times about 2 schemas", calls)
	}
}
