package schemacopy

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// rig is a copier in virtual time and without a network, for the topic orders. The tests in internal/test/e2e/cluster use the real control
// plane.
type rig struct {
	registry.Server
	t        *testing.T
	doubt    func() error
	values   *Values
	requests atomic.Int64
	delay    atomic.Int64 // of answers

	mu     sync.Mutex
	topic  *controlpb.TopicSchemas
	stored map[int32]*schemapb.Bundle
	fault  string
	events []string
	taken  bool // the registry has an id that is missing
}

func withRig(t *testing.T, test func(*rig), change ...func(*source.Registry)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, topic: &controlpb.TopicSchemas{Topic: "orders"}, stored: map[int32]*schemapb.Bundle{}}
		from := &source.Registry{URL: "https://corp.invalid", User: registry.User, Password: registry.Password, Subjects: []string{"$topic-value", "public.*"}}
		for _, f := range change {
			f(from)
		}
		c := New("corp", from, r, slog.New(slog.DiscardHandler))
		c.registry.client.Transport, r.values = r, c.Values(t.Context(), 64<<10)
		if r.doubt = c.Doubt; r.doubt() == nil {
			t.Error("mirrors may copy before the first comparison")
		}
		go c.Run(t.Context())
		time.Sleep(pollInterval / 2) // the test acts between rounds
		test(r)
	})
}

func (r *rig) RoundTrip(q *http.Request) (*http.Response, error) {
	if q.URL.Scheme != "https" || q.URL.Host != "corp.invalid" {
		r.t.Errorf("a request goes to %s", q.URL)
	}
	r.requests.Add(1)
	time.Sleep(time.Duration(r.delay.Load()))
	w := httptest.NewRecorder()
	r.ServeHTTP(w, q)
	return w.Result(), nil
}

func (r *rig) PollRegistries(_ context.Context, q *controlpb.PollRegistriesRequest) ([]*controlpb.TopicSchemas, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = q.GetFaults()["corp"]
	t := proto.CloneOf(r.topic)
	if !q.GetAll() {
		t.Schemas = nil
	}
	return []*controlpb.TopicSchemas{t}, nil
}

func (r *rig) FindSchema(_ context.Context, q *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) {
	return &controlpb.FindSchemaResponse{Bundle: r.stored[q.GetId()]}, nil
}

func (r *rig) CopySchema(_ context.Context, q *controlpb.CopySchemaRequest) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, guid, t := q.GetOutsideId(), schema.NewTag(0, q.GetGuid()), r.topic
	wanted := func(w *controlpb.WantedSchema) bool {
		tag := schema.NewTag(w.GetId(), w.GetGuid())
		return tag == schema.Tag{ID: id} || tag == guid
	}
	switch {
	case q.GetLevel() != "":
		r.events = append(r.events, q.GetLevel())
	case q.GetImported():
		t.Importing, r.events = false, append(r.events, "imported")
	case q.GetMissing():
		t.Wanted[slices.IndexFunc(t.Wanted, wanted)].Missing, r.events = true, append(r.events, fmt.Sprint(id, " missing"))
		r.taken = r.taken || q.GetTaken()
	case r.stored[schema.FirstID+id] == nil:
		if _, err := normalForms(q.GetBundle()); err != nil {
			return err
		}
		t.Wanted, t.Schemas = slices.DeleteFunc(t.Wanted, wanted), append(t.Schemas, &controlpb.TopicSchema{Id: schema.FirstID + id, OutsideId: id})
		r.stored[schema.FirstID+id], r.events = q.GetBundle(), append(r.events, fmt.Sprint(id, " as ", q.GetVersion()))
		if guid != (schema.Tag{}) {
			r.events = append(r.events, fmt.Sprintf("GUID %x", guid.GUID[0]))
		}
	}
	return nil
}

func (r *rig) want(ids ...int32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range ids {
		r.topic.Wanted = append(r.topic.Wanted, &controlpb.WantedSchema{Id: id})
	}
}

// after checks what the control plane has got after some virtual time.
func (r *rig) after(d time.Duration, events, fault string) {
	r.t.Helper()
	time.Sleep(d)
	r.mu.Lock()
	defer r.mu.Unlock()
	if got := strings.Join(r.events, ", "); got != events || !strings.Contains(r.fault, fault) || (fault == "") != (r.fault == "") || strings.Contains(r.fault, "invalid") {
		r.t.Errorf("got %q with the fault %q, want %q with %q", got, r.fault, events, fault)
	}
	r.events = nil
}

const soon = 2 * pollInterval

func fixed(subject string, id int, refersTo ...int) registry.Version {
	v := registry.Version{Subject: subject, Version: id, ID: id, Schema: fmt.Sprintf(`{"type":"fixed","name":"F%d","size":1}`, id)}
	for _, to := range refersTo {
		v.References = append(v.References, registry.Reference{Name: fmt.Sprint("F", to), Subject: subject, Version: to})
	}
	return v
}

func orders(id int, refersTo ...int) registry.Version { return fixed("orders-value", id, refersTo...) }

func TestOnlyWhatMayLeaveIsCopied(t *testing.T) {
	withRig(t, func(r *rig) {
		all := []registry.Version{orders(1), fixed("public.a/b", 2), fixed("salaries-value", 3), orders(4)}
		r.Set(all[:3]...)
		r.want(1, 2, 3, 4)
		r.after(soon, "1 as 1, 2 as 0", "")
		r.after(lagTime, "3 missing, 4 missing", "")
		r.Set(all...)
		r.after(retryInterval/2, "", "")
		r.after(retryInterval/2, "4 as 4", "")
	})
}

func TestAFaultyRegistryIsNotBelieved(t *testing.T) {
	other := orders(2)
	other.Schema = `"long"`
	for fault, cause := range map[string]func(*rig){
		"has none":       func(r *rig) { r.Set(orders(3)) },
		"another schema": func(r *rig) { r.Set(orders(1), other, orders(3)) },
		"HTTP 404":       func(r *rig) { r.Fail(http.NotFound) },
		"login": func(r *rig) {
			r.Fail(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
		},
		"check url": func(r *rig) { r.Fail(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") }) },
		"redirects": func(r *rig) { r.Fail(http.RedirectHandler("https://other.invalid", http.StatusFound).ServeHTTP) },
	} {
		t.Run(fault, func(t *testing.T) {
			withRig(t, func(r *rig) {
				r.Set(orders(1), orders(2))
				r.want(1, 2)
				r.after(soon, "1 as 1, 2 as 2", "")
				cause(r)
				r.want(3, 4)
				r.after(2*retryInterval, "", fault)
				respelled := orders(1)
				respelled.Schema = `{"name": "F1", "size": 1, "type": "fixed"}`
				r.Set(respelled, orders(3)) // its owner has deleted 2
				r.after(probeInterval+lagTime+soon, "3 as 3, 4 missing", "")
			})
		})
	}
}

func TestOnlyAnotherSchemaHoldsUpMirrors(t *testing.T) {
	withRig(t, func(r *rig) {
		other := orders(1)
		other.Schema = `"long"`
		away := func() { r.Fail(http.NotFound) }
		right := func() { r.Set(orders(1)) }
		r.want(1)
		for i, step := range []struct {
			event func()
			doubt bool
		}{{right, false}, {away, false}, {func() { r.Set(other) }, true}, {away, true}, {right, false}} {
			step.event()
			if time.Sleep(time.Minute); (r.doubt() != nil) != step.doubt {
				t.Errorf("step %d: the doubt is %v", i, r.doubt())
			}
		}
	})
}

func TestEveryIDIsComparedNowAndThen(t *testing.T) {
	withRig(t, func(r *rig) {
		var all []registry.Version
		var events []string
		for id := 1; id <= 10; id++ {
			all, events = append(all, orders(id)), append(events, fmt.Sprint(id, " as ", id))
			r.want(int32(id))
		}
		r.Set(all...)
		r.after(soon, strings.Join(events, ", "), "")
		for i := range all {
			changed := slices.Clone(all)
			changed[i].Schema = `"long"`
			r.Set(changed...)
			r.after(time.Minute, "", fmt.Sprintf("id %d ", i+1))
			r.Set(all...)
			r.after(time.Minute, "", "")
		}
	})
}

func TestALimitOnRequestsOnlySlowsTheCopying(t *testing.T) {
	withRig(t, func(r *rig) {
		var all []registry.Version
		var events []string
		for id := 1; id <= 20; id++ {
			all, events = append(all, orders(id)), append(events, fmt.Sprint(id, " as ", id))
			r.want(int32(id))
		}
		behind, limit := new(registry.Server), rate.NewLimiter(5, 5)
		behind.Set(all...)
		r.Fail(func(w http.ResponseWriter, q *http.Request) {
			if limit.Allow() {
				behind.ServeHTTP(w, q)
			} else {
				w.WriteHeader(http.StatusTooManyRequests)
			}
		})
		r.after(5*time.Minute, strings.Join(events, ", "), "")
		limit.SetBurst(0)
		r.after(time.Minute, "", "HTTP 429")
	})
}

func TestAnUnfitSchemaStopsNoOther(t *testing.T) {
	text := func(s string) []registry.Version {
		return []registry.Version{{Subject: "orders-value", Version: 1, ID: 1, Schema: s}}
	}
	var chain []registry.Version
	for id := 1; id < schema.MaxReferences+3; id++ {
		chain = append(chain, orders(id, id+1))
	}
	for fault, versions := range map[string][]registry.Version{
		"circle": {orders(1, 2), orders(2, 1)}, "lacks": {orders(1, 2)}, "more than 250": chain, "refuses it": text("{"),
		"2 MiB": text(strings.Repeat("x", schema.MaxBundleBytes)), "4 MiB": text(strings.Repeat("x", maxAnswerBytes)),
	} {
		withRig(t, func(r *rig) {
			r.Set(append(versions, orders(500))...)
			r.want(1, 500)
			r.after(lagTime+soon, "500 as 500, 1 missing", fault)
		})
	}
}

func TestAnImportEndsOnlyWhenItIsComplete(t *testing.T) {
	withRig(t, func(r *rig) {
		all := []registry.Version{orders(1), orders(2), orders(3), fixed("salaries-value", 4), fixed("public.a/b", 5, 6), fixed("public.a/b", 6)}
		all[0].Deleted, all[2].Deleted = true, true
		r.Set(all[:5]...)
		r.mu.Lock()
		r.topic.Importing = true
		r.mu.Unlock()
		r.after(soon, "1 as 1, 2 as 2, 3 as 0", "incomplete")
		r.Set(all...)
		r.after(retryInterval+2*soon, "5 as 0, 6 as 0, imported", "")
	})
}

func (r *rig) change(f func(*controlpb.TopicSchemas)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(r.topic)
}

func importing(t *controlpb.TopicSchemas) { t.Importing = true }

func guid(n byte) schema.Tag { return schema.Tag{GUID: schema.GUID{n}} }

func withGUID(v registry.Version, n byte) registry.Version {
	v.GUID = guid(n).String()
	return v
}

func forbid(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }

func TestOnlyALastingAbsenceMarksASchema(t *testing.T) {
	for name, c := range map[string]struct {
		cause func(*rig)
		lasts time.Duration
		fault string
	}{
		"a node lags":      {func(r *rig) { r.Set(orders(1)) }, lagTime - soon, ""},
		"so does a part":   {func(r *rig) { r.Set(orders(2, 1)) }, lagTime - soon, "lacks"},
		"nothing is shown": {func(r *rig) { r.Set() }, 5 * time.Minute, "no subject at all"},
		"the id is refused": {func(r *rig) {
			r.Fail(func(w http.ResponseWriter, q *http.Request) {
				if q.URL.Path == "/schemas/types" {
					fmt.Fprint(w, "[]")
				} else {
					forbid(w, q)
				}
			})
		}, 5 * time.Minute, "HTTP 403"},
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, func(r *rig) {
				c.cause(r)
				r.want(2)
				r.after(c.lasts, "", c.fault)
				r.Set(orders(1), orders(2, 1))
				r.after(retryInterval+soon, "2 as 2", "")
			})
		})
	}
}

func TestAnOutageIsNoLastingAbsence(t *testing.T) {
	withRig(t, func(r *rig) {
		r.Set(orders(1))
		r.want(2)
		r.after(soon, "", "")
		r.Fail(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
		r.after(time.Minute, "", "HTTP 401")
		r.Set(orders(1))
		r.after(lagTime, "", "")
		r.after(probeInterval+soon, "2 missing", "")
	})
}

func TestAnImportIgnoresANamedSubjectOfAnotherContext(t *testing.T) {
	withRig(t, func(r *rig) {
		r.Set(orders(1), fixed(":.shop:orders-value", 2))
		r.change(importing)
		r.after(soon, "1 as 1, imported", "")
	}, func(from *source.Registry) { from.Subjects = []string{"$topic-value", ":.shop:$topic-value"} })
}

func TestGUIDsAreCopiedFromTheContextOfTheURL(t *testing.T) {
	part := registry.Version{Subject: ":.parts:outer", Version: 1, ID: 1, Schema: `{"type":"array","items":"F9"}`, References: []registry.Reference{{Name: "F9", Subject: "inner", Version: 9}}}
	ours := withGUID(fixed(":.shop:orders-value", 2), 0xb)
	ours.References = []registry.Reference{{Name: "outer", Subject: ":.parts:outer", Version: 1}}
	all := []registry.Version{withGUID(orders(1), 0xa), withGUID(orders(7), 0xb), ours, withGUID(fixed(":.shop:salaries-value", 3), 0xc), part, fixed(":.parts:inner", 9)}
	for path, want := range map[string]string{
		"":                "1 as 1, GUID a, 7 as 7, GUID b, 0 missing",
		"/contexts/.shop": "2 as 2, GUID b, 0 missing, 0 missing",
		"/contexts/shop":  "2 as 2, GUID b, 0 missing, 0 missing",
	} {
		withRig(t, func(r *rig) {
			r.Set(all...)
			r.change(func(t *controlpb.TopicSchemas) {
				for n := range byte(3) {
					t.Wanted = append(t.Wanted, &controlpb.WantedSchema{Guid: guid(0xa + n).GUIDBytes()})
				}
			})
			r.after(lagTime+soon, want, "")
			if s, err := r.values.Schema(r.t.Context(), "orders", guid(0xb), time.Now()); s == nil {
				t.Errorf("%q: a filter gets no schema: %v", path, err)
			}
		}, func(from *source.Registry) { from.URL += path })
	}
}

func TestAnImportReadsAllPagesOfItsOwnContext(t *testing.T) {
	all, want := []registry.Version{fixed(":.other:orders-value", 30)}, ""
	for id := 1; id <= 8; id++ {
		all, want = append(all, orders(id)), want+fmt.Sprintf("%d as %[1]d, ", id)
	}
	for id := 11; id <= 18; id++ {
		all, want = append(all, fixed(fmt.Sprint("public.", id), id)), want+fmt.Sprintf("%d as 0, ", id)
	}
	for _, pages := range []bool{true, false} {
		withRig(t, func(r *rig) {
			if r.Set(all...); !pages {
				behind := new(registry.Server)
				behind.Set(all[1:3]...)
				r.Fail(func(w http.ResponseWriter, q *http.Request) {
					q.URL.RawQuery = "deleted=true"
					behind.ServeHTTP(w, q)
				})
				want = "1 as 1, 2 as 2, "
			}
			r.change(importing)
			r.after(soon, want+"imported", "")
		}, func(from *source.Registry) {
			*from = source.Registry{URL: from.URL, Token: registry.Token, Cluster: registry.Cluster, Pool: registry.Pool, Subjects: []string{"*"}}
		})
	}
}

func TestAnImportBelievesNoSingle404(t *testing.T) {
	withRig(t, func(r *rig) {
		r.change(importing)
		r.after(5*time.Minute, "", "no subject at all")
		r.Set(fixed("salaries-value", 2))
		r.after(probeInterval, "", "")
		r.Set(orders(1))
		r.after(lagTime+soon, "1 as 1, imported", "")
	}, func(from *source.Registry) { from.Subjects = []string{"$topic-key", "$topic-value"} })
}

func FuzzAnswer(f *testing.F) {
	f.Add(`{"schema":"\"long\"","metadata":{"a":1},"references":[null,{"name":"a","subject":"b","version":1}]}`)
	f.Fuzz(func(t *testing.T, answer string) {
		r, o := &rig{t: t}, newOutside(&source.Registry{URL: "https://corp.invalid"})
		r.Fail(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) })
		o.client.Transport = r
		b, _, err := o.bundle(t.Context(), idPath(1))
		if err == nil {
			_, err = proto.Marshal(b)
		}
		if err != nil && faultOf(err) == nil {
			t.Error(err)
		}
	})
}

func TestAListWithoutEndIsRefused(t *testing.T) {
	for length, most := range map[int]int{1: maxItems/pageItems + 1, 3000: maxListBytes/(3000*pageItems) + 1} {
		withRig(t, func(r *rig) {
			pages := 0
			r.Fail(func(w http.ResponseWriter, q *http.Request) {
				if q.URL.Path != "/endless" {
					http.NotFound(w, q)
					return
				}
				pages++
				name := fmt.Sprintf(`"%0*d"`, length, pages)
				fmt.Fprintf(w, "[%s%s]", strings.Repeat(name+",", pageItems-1), name)
			})
			_, err := list[string](r.t.Context(), r.values.copier.registry, "/endless"+withDeleted)
			if !strings.Contains(fmt.Sprint(err), "200000 items or 32 MiB") || pages > most {
				t.Errorf("names of %d bytes: %v after %d pages", length, err, pages)
			}
		})
	}
}

func TestASeenIDThatAnOlderAgentHasMarkedIsReportedAgain(t *testing.T) {
	const id = schema.FirstID + 5
	withRig(t, func(r *rig) {
		r.Set(orders(1))
		r.mu.Lock()
		r.topic.Wanted = []*controlpb.WantedSchema{{Id: id, SeenHere: true, Missing: true}}
		r.mu.Unlock()
		r.after(soon, fmt.Sprint(id, " missing"), "")
	})
}

func TestABuiltInSchemaCountsOnlyIfTheRegistryLacksItsID(t *testing.T) {
	const id = schema.FirstID + 5
	for _, taken := range []bool{false, true} {
		withRig(t, func(r *rig) {
			if r.Set(orders(1)); taken {
				r.Set(orders(1), fixed("salaries-value", id))
			}
			r.mu.Lock()
			r.topic.Wanted = []*controlpb.WantedSchema{{Id: id, SeenHere: true}}
			r.mu.Unlock()
			if taken {
				r.after(soon, "", "")
				time.Sleep(lagTime)
			}
			if r.after(soon, fmt.Sprint(id, " missing"), ""); r.taken != taken {
				t.Errorf("the id counts as taken: %t", r.taken)
			}
		})
	}
}
