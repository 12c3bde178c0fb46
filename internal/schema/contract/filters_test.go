package contract_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/contract/contracttest"
)

func TestAFilterWaitsForWhatIsWanted(t *testing.T) {
	run(t, func(r *rig) {
		r.Schemas.Store(int32(7), contracttest.Schema{Wanted: true})
		since := time.Now() // a mirror keeps it while it waits
		if s, err := r.cache.Schema(r.t.Context(), &r.topic, schema.Tag{ID: 7}, since); s != nil || !errors.Is(err, contract.ErrWanted) {
			r.t.Errorf("got %v, %v", s, err)
		}
		r.expect(id(7)+"ok", "", lacks)
		r.Schemas.Store(int32(7), contracttest.Schema{Text: "ok"})
		time.Sleep(2 * time.Second)
		if s, err := r.cache.Schema(r.t.Context(), &r.topic, schema.Tag{ID: 7}, since); s == nil {
			r.t.Errorf("after it was copied: %v", err)
		}
	})
}

func TestAFilterThatCantWaitFindsItsSchemaLater(t *testing.T) {
	run(t, func(r *rig) {
		ended, cancel := context.WithCancel(r.t.Context())
		cancel()
		began, tag := time.Now(), schema.Tag{ID: used}
		for range 2 { // after a restore, the id may mean another schema
			if s, err := r.cache.Schema(ended, &r.topic, tag, time.Now()); s != nil || err == nil {
				r.t.Errorf("at first: %v, %v", s, err)
			}
			time.Sleep(time.Second)
			if s, err := r.cache.Schema(ended, &r.topic, tag, time.Now()); s == nil {
				r.t.Errorf("later: %v", err)
			}
			r.Restores.Add(1)
		}
		before := r.Reads.Load()
		for n := range int32(1000) {
			if s, err := r.cache.Schema(ended, &r.topic, schema.Tag{ID: 1 + n}, began); s != nil || err != nil {
				r.t.Fatalf("an unknown id: %v, %v", s, err)
			}
		}
		if n := r.Reads.Load() - before; n > 0 {
			r.t.Errorf("unknown ids cost %d reads", n)
		}
	})
}

func TestAFilterThatCantWaitFindsAnUnusedSchemaLater(t *testing.T) {
	run(t, func(r *rig) {
		r.Schemas.Store(int32(7), contracttest.Schema{Text: "ok"})
		ended, cancel := context.WithCancel(r.t.Context())
		cancel()
		since, tag := time.Now(), schema.Tag{ID: 7}
		if s, _ := r.cache.Schema(ended, &r.topic, tag, since); s != nil {
			r.t.Error("it is known at once")
		}
		time.Sleep(5 * time.Second)
		if s, err := r.cache.Schema(ended, &r.topic, tag, since); s == nil {
			r.t.Errorf("later: %v", err)
		}
		r.Schemas.Delete(int32(7))
		if s, err := r.cache.Schema(r.t.Context(), &r.topic, tag, time.Now()); s != nil || err != nil {
			r.t.Errorf("after it was deleted: %v, %v", s, err)
		}
	})
}

// The list that the filter has read while it waited lacks the built-in id that the copy gets.
func TestI19AFilterWaitsForAWantedGUID(t *testing.T) {
	run(t, func(r *rig) {
		r.Schemas.Store(unknown, contracttest.Schema{Wanted: true, Key: true}) // in no list
		since, guid := time.Now(), contracttest.GUID(unknown)
		tag := schema.NewTag(0, []byte(guid))
		if s, err := r.cache.Schema(r.t.Context(), &r.topic, tag, since); s != nil || !errors.Is(err, contract.ErrWanted) {
			r.t.Errorf("got %v, %v", s, err)
		}
		r.expect("\x01"+guid+"ok", "", lacks)
		r.Schemas.Store(unknown, contracttest.Schema{Text: "ok"})
		if s, err := r.cache.Schema(r.t.Context(), &r.topic, tag, since); s == nil {
			r.t.Errorf("after it was copied: %v", err)
		}
		r.expect("\x01"+guid+"ok", "", fits)
	})
}
