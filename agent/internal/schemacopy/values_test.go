package schemacopy

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// finds expects the name of a schema, none, or a part of an error.
func (r *rig) finds(topic string, id int32, timeout time.Duration, want string) {
	r.t.Helper()
	time.Sleep(time.Millisecond)
	ctx, cancel := context.WithTimeout(r.t.Context(), timeout)
	defer cancel()
	got := "none"
	if s, err := r.values.Schema(ctx, topic, schema.Tag{ID: id}, time.Now().Add(-lagTime)); err != nil {
		got = err.Error()
	} else if s != nil {
		got = s.Record()
	}
	if !strings.Contains(got, want) || (want == "none" && got != want) || strings.Contains(got, "invalid") || strings.Contains(got, registry.Password) {
		r.t.Errorf("%d of %s: got %q, want %q", id, topic, got, want)
	}
}

func TestFiltersGetOnlyWhatMayLeave(t *testing.T) {
	withRig(t, func(r *rig) {
		all := []registry.Version{orders(1), fixed("salaries-value", 2), {Subject: "orders-value", ID: 3, Schema: "{"}, orders(4, 1)}
		r.Set(all[:3]...)
		r.finds("orders", 1, soon, "F1")
		r.finds("carts", 1, soon, "none")
		r.finds("orders", 2, soon, "none")
		r.finds("orders", 3, soon, "can't parse")
		r.finds("orders", 4, soon, "none")
		r.Set(all...)
		time.Sleep(pollInterval)
		r.finds("orders", 4, soon, "F4")
	})
}

func TestFiltersWaitForARegistryThatIsSlowOrFails(t *testing.T) {
	withRig(t, func(r *rig) {
		r.Set(orders(1), orders(2))
		r.delay.Store(int64(time.Second))
		r.finds("orders", 1, 0, "not answered yet")
		time.Sleep(4 * time.Second)
		r.delay.Store(0)
		r.Fail(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
		r.finds("orders", 1, 0, "F1")
		r.finds("orders", 2, soon, "HTTP 403")
		r.delay.Store(int64(time.Second))
		r.finds("orders", 2, 0, "HTTP 403")
		time.Sleep(probeInterval / 4)
	})
}

func TestAWaitingFilterNoticesThatTheRegistryIsBack(t *testing.T) {
	withRig(t, func(r *rig) {
		r.Set(orders(1), orders(2))
		r.finds("orders", 1, soon, "F1")
		r.Fail(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
		since := time.Now()
		if _, err := r.values.Schema(r.t.Context(), "orders", schema.Tag{ID: 2}, since); err == nil {
			r.t.Fatal("the registry has answered")
		}
		r.Set(orders(1), orders(2))
		time.Sleep(2 * probeInterval)
		if s, err := r.values.Schema(r.t.Context(), "orders", schema.Tag{ID: 2}, since); s == nil {
			r.t.Errorf("it still waits: %v", err)
		}
	})
}

func TestFiltersWaitForARegistryThatWasWipedOrReplaced(t *testing.T) {
	withRig(t, func(r *rig) {
		r.Set(orders(1), orders(2))
		r.want(1)
		r.after(soon, "1 as 1", "")
		r.Set()
		time.Sleep(2 * probeInterval)
		r.finds("orders", 2, soon, "if it was wiped")
		r.Set(registry.Version{Subject: "orders-value", ID: 1, Schema: `"int"`}, registry.Version{Subject: "orders-value", ID: 2, Schema: orders(9).Schema})
		r.finds("orders", 2, soon, "F9") // nobody has noticed yet
		time.Sleep(2 * probeInterval)
		r.finds("orders", 2, soon, "another schema")
		r.Set(orders(1), orders(2))
		time.Sleep(2 * probeInterval)
		r.finds("orders", 2, soon, "F2")
	})
}

func TestLookupsForFiltersAreBounded(t *testing.T) {
	withRig(t, func(r *rig) {
		var all []registry.Version
		for id := range 20 {
			all = append(all, orders(id+1))
		}
		r.Set(all...)
		for _, v := range all {
			r.finds("orders", int32(v.ID), soon, fmt.Sprint("F", v.ID))
		}
		r.Set(orders(1))
		began, before := time.Now(), r.requests.Load()
		for id := range int32(2 * 400) {
			if s, err := r.values.Schema(r.t.Context(), "orders", schema.Tag{ID: 100 + id/2}, began.Add(-lagTime)); s != nil || err != nil {
				r.t.Fatal(s, err)
			}
		}
		if n := r.requests.Load() - before; n > 430 || float64(n) > 30+lookupsAtOnce+lookupsPerSecond*time.Since(began).Seconds() {
			r.t.Errorf("%d requests for 400 ids", n)
		}
		if r.finds("orders", 20, 0, "F20"); r.values.bytes > r.values.memory || r.values.found.Len() == len(all) {
			r.t.Errorf("%d schemas take %d bytes", r.values.found.Len(), r.values.bytes)
		}
	})
}

// waits returns how long a filter waits for a tag, and whether it gets a schema. It gives up after five minutes.
func (r *rig) waits(tag schema.Tag, meanwhile func(time.Duration)) (time.Duration, bool) {
	for since := time.Now(); ; time.Sleep(time.Second) {
		meanwhile(time.Since(since))
		if s, err := r.values.Schema(r.t.Context(), "orders", tag, since); err == nil || time.Since(since) >= 5*time.Minute {
			return time.Since(since), s != nil
		}
	}
}

func TestFiltersBelieveOnlyALastingAbsence(t *testing.T) {
	lacking := func(r *rig) { r.Set(orders(1)) }
	having := func(r *rig) { r.Set(orders(1), withGUID(orders(2), 2)) }
	refusing := func(r *rig) { r.Fail(forbid) }
	type timeline map[time.Duration]func(*rig)
	for name, c := range map[string]struct {
		events timeline
		waits  time.Duration
		found  bool
	}{
		"a node lags":          {timeline{0: lacking, 9 * time.Second: having}, 9 * time.Second, true},
		"the tag is wrong":     {timeline{0: lacking}, lagTime, false},
		"the login is refused": {timeline{0: refusing}, 5 * time.Minute, false},
		"nothing is shown":     {timeline{0: func(r *rig) { r.Set() }}, 5 * time.Minute, false},
		"only another context": {timeline{0: func(r *rig) { r.Set(fixed(":.shop:orders-value", 2)) }}, 5 * time.Minute, false},
		"it returns, and lags": {timeline{0: refusing, time.Minute: lacking, 65 * time.Second: having}, 65 * time.Second, true},
	} {
		for _, tag := range []schema.Tag{{ID: 2}, guid(2)} {
			withRig(t, func(r *rig) {
				waited, found := r.waits(tag, func(d time.Duration) {
					if event := c.events[d]; event != nil {
						event(r)
					}
				})
				if waited != c.waits || found != c.found {
					t.Errorf("%s, %v: after %v of virtual time, found is %t", name, tag, waited, found)
				}
			})
		}
	}
}

func TestAfterAnOutageTheRegistryMayLagForEveryID(t *testing.T) {
	withRig(t, func(r *rig) {
		r.Fail(forbid)
		r.finds("orders", 1, soon, "HTTP 403")
		time.Sleep(time.Minute)
		r.Set(orders(1))
		time.Sleep(probeInterval)
		r.finds("orders", 1, soon, "F1")
		r.finds("orders", 2, soon, "lacks it so far")
		time.Sleep(lagTime)
		r.finds("orders", 2, soon, "none")
	})
}

func TestTheVersionsOfASchemaComeOldestFirst(t *testing.T) {
	withRig(t, func(r *rig) {
		deleted := orders(3)
		deleted.Deleted = true
		r.Set(orders(5), fixed("salaries-value", 2), deleted, orders(1))
		for id, want := range map[int32]string{5: "[1 3 5] <nil>", 2: "[] the registry lacks", 9: "[] the registry lacks"} {
			if got := fmt.Sprintln(r.values.Versions(r.t.Context(), "orders", schema.Tag{ID: id})); !strings.HasPrefix(got, want) {
				r.t.Errorf("with %d: %s", id, got)
			}
		}
	})
}
