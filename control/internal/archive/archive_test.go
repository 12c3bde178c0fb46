package archive

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

const start = 1_800_000_000_000

// changes returns events with even numbers, ten minutes apart.
func changes(from, to uint64) (events []*controlpb.AuditEvent) {
	for n := from; n <= to; n += 2 {
		events = append(events, &controlpb.AuditEvent{Number: n, Time: start + int64(n)*5*time.Minute.Milliseconds(), Kind: "change", Detail: "<é>\n"})
	}
	return events
}

func mustAppend(t *testing.T, a *Archive, events []*controlpb.AuditEvent) uint64 {
	t.Helper()
	last, err := a.Append(t.Context(), events)
	if err != nil {
		t.Fatal(err)
	}
	return last
}

func readAll(t *testing.T, a *Archive, r Range) (all []*controlpb.AuditEvent) {
	t.Helper()
	for r.After < r.Before-1 {
		events, reached, err := a.Read(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		if r.NewestFirst {
			all, r.Before = slices.Concat(events, all), reached
		} else {
			all, r.After = append(all, events...), reached
		}
	}
	return all
}

func equal(a, b *controlpb.AuditEvent) bool { return proto.Equal(a, b) }

// TestEveryRangeHasItsEventsOnce: in both orders, with overlapping objects, and for a leader that didn't write them.
func TestEveryRangeHasItsEventsOnce(t *testing.T) {
	store, random := memstore.New(time.Now), rand.New(rand.NewPCG(1, 2))
	writer := New(store, "c")
	var last uint64
	for range 40 {
		from := last + 2
		if last > 10 && random.IntN(4) == 0 {
			from -= 2
		}
		last = mustAppend(t, writer, changes(from, last+4+2*random.Uint64N(9)))
	}
	all := changes(2, last)
	for _, a := range []*Archive{writer, New(store, "c")} {
		for range 200 {
			r := Range{After: random.Uint64N(last / 2), Before: math.MaxUint64, NewestFirst: random.IntN(2) == 0}
			if random.IntN(2) == 0 {
				r.Before = 1 + random.Uint64N(last+9)
			}
			if random.IntN(2) == 0 {
				r.Since, r.Until = all[random.IntN(len(all))].GetTime(), all[random.IntN(len(all))].GetTime()
			}
			untimely := func(e *controlpb.AuditEvent) bool {
				return e.GetTime() < r.Since || (r.Until != 0 && e.GetTime() >= r.Until)
			}
			want := slices.DeleteFunc(slices.Clone(all), func(e *controlpb.AuditEvent) bool {
				return e.GetNumber() <= r.After || e.GetNumber() >= r.Before || untimely(e)
			})
			if got := slices.DeleteFunc(readAll(t, a, r), untimely); !slices.EqualFunc(got, want, equal) {
				t.Fatalf("%+v: %d events, want %d", r, len(got), len(want))
			}
		}
	}
}

// TestTheFirstObjectCounts: a leader died after its PUT, and the next one has more events.
func TestTheFirstObjectCounts(t *testing.T) {
	store := memstore.New(time.Now)
	mustAppend(t, New(store, "c"), changes(2, 6))
	if last := mustAppend(t, New(store, "c"), changes(2, 20)); last != 6 {
		t.Errorf("events up to %d count as stored, want 6", last)
	}
}

func TestLargeEventsFillSeveralObjects(t *testing.T) {
	events := changes(2, 2000)
	for _, e := range events {
		e.Detail = strings.Repeat("\x01", 1024) // six bytes each in JSON
	}
	a := New(memstore.New(time.Now), "c")
	last := mustAppend(t, a, events)
	if last == 2000 {
		t.Fatal("one object took all events")
	}
	mustAppend(t, a, events[last/2:])
	if got := readAll(t, a, Range{Before: math.MaxUint64}); !slices.EqualFunc(got, events, equal) {
		t.Errorf("%d events, want %d", len(got), len(events))
	}
}

func TestExpiredObjectsAreSkippedAndDamagedOnesNamed(t *testing.T) {
	store := memstore.New(time.Now)
	a := New(store, "c")
	mustAppend(t, a, changes(2, 4))
	mustAppend(t, a, changes(6, 8))
	const key = "c/meta/audit/00000000000000000002-20270115T081000Z.jsonl.gz"
	if err := store.Delete(t.Context(), key); err != nil {
		t.Fatal(err)
	}
	if got := readAll(t, a, Range{Before: math.MaxUint64}); !slices.EqualFunc(got, changes(6, 8), equal) {
		t.Errorf("got %v", got)
	}
	if err := store.PutNew(t.Context(), key, nil, 0); err != nil {
		t.Fatal(err)
	}
	if _, _, err := a.Read(t.Context(), Range{Before: math.MaxUint64}); err == nil || !strings.Contains(err.Error(), key+" is damaged") {
		t.Errorf("got %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	body, _, err := encode(changes(2, 6))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(body)
	f.Fuzz(func(t *testing.T, body []byte) {
		if events, err := decode(body, 2); err == nil && (events[0].GetNumber() != 2 || len(Merge(events)) != len(events)) {
			t.Errorf("accepted %v", events)
		}
	})
}

// denying answers as S3 does to a role that may list only some prefixes.
type denying struct {
	*memstore.Store
	all bool // also objects that exist
}

func (s *denying) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	body, err := s.Store.GetRange(ctx, key, position, length)
	if s.all || errors.Is(err, objstore.ErrNotFound) {
		return nil, objstore.ErrDenied
	}
	return body, err
}

func TestExpiredObjectThatIsDenied(t *testing.T) {
	store, all := &denying{Store: memstore.New(time.Now)}, Range{Before: math.MaxUint64}
	a := New(store, "c")
	mustAppend(t, a, changes(2, 4))
	mustAppend(t, a, changes(6, 8))
	if err := store.Delete(t.Context(), a.prefix+a.objects[0].name()); err != nil {
		t.Fatal(err)
	}
	if got := readAll(t, a, all); !slices.EqualFunc(got, changes(6, 8), equal) {
		t.Errorf("the archive has %v", got)
	}
	store.all = true
	if _, _, err := New(store, "c").Read(t.Context(), all); !errors.Is(err, objstore.ErrDenied) {
		t.Errorf("an object that is there and denied: %v", err)
	}
}
