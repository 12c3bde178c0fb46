package registryapi

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// rig is an API in virtual time, with a control plane whose topic orders has all even ids and wants the id 7. The group's grant lasts
// for an hour. The tests in internal/test/e2e/cluster use the real control plane.
type rig struct {
	*API
	t                        *testing.T
	sight                    *controlpb.SchemaSight
	away, revoked, suspended atomic.Bool
	asked, broken            atomic.Int32
	logged                   strings.Builder
}

func withRig(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, sight: &controlpb.SchemaSight{Topic: "orders", Until: time.Now().Add(time.Hour).UnixMilli()}}
		log, metrics := slog.New(slog.NewTextHandler(&r.logged, nil)), prometheus.NewRegistry()
		gate, err := aclgate.New(log, metrics)
		if err == nil {
			r.API, err = New(Deps{Control: r, Reachable: func() error { return nil }, ACLs: gate, CacheBytes: 64 << 10, Life: t.Context(), Log: log, Registerer: metrics})
		}
		if err != nil {
			t.Fatal(err)
		}
		go r.ConfirmGrants()
		test(r)
	})
}

func (r *rig) reach(ctx context.Context) error {
	r.asked.Add(1)
	for sched.Pause(ctx, 10*time.Millisecond) {
		if r.suspended.Load() {
			return client.ErrSuspended
		} else if !r.away.Load() {
			return nil
		}
	}
	return ctx.Err()
}

var long = &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Avro, Text: `"long"`}}

func (r *rig) FindSchema(ctx context.Context, q *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) {
	sights := []*controlpb.SchemaSight{r.sight}
	switch err := r.reach(ctx); {
	case err != nil:
		return nil, err
	case q.GetId() == 7:
		return &controlpb.FindSchemaResponse{Sights: sights}, schema.Errorf(schema.NotYet, "not copied")
	case q.GetId() == 9: // only another topic has it so far
		return &controlpb.FindSchemaResponse{Bundle: long, Sights: []*controlpb.SchemaSight{{Topic: "salaries"}}, Waiting: sights}, nil
	case q.GetId() == 11: // another account's topic has it too, and grants it for a minute
		sights = append(sights, &controlpb.SchemaSight{Topic: "unasked", Until: time.Now().Add(time.Minute).UnixMilli()})
	case q.GetId()%2 == 1 || r.revoked.Load():
		return &controlpb.FindSchemaResponse{}, schema.NotFound()
	}
	return &controlpb.FindSchemaResponse{Bundle: long, Sights: sights}, nil
}

func (r *rig) subject(name string) *controlpb.Subject {
	if topicOf(name) != "orders" || r.revoked.Load() {
		return &controlpb.Subject{Name: name}
	}
	return &controlpb.Subject{Name: name, Sight: r.sight, Versions: []*controlpb.SubjectVersion{{Version: 1, Id: 2}}}
}

func (r *rig) ListSubjects(ctx context.Context, q *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error) {
	return &controlpb.ListSubjectsResponse{Subjects: []*controlpb.Subject{r.subject(q.GetName())}, Bundle: long}, r.reach(ctx)
}

func (r *rig) SubmitSchema(ctx context.Context, q *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error) {
	return &controlpb.SubmitSchemaResponse{Subject: r.subject(q.GetSubject()), Bundle: long}, r.reach(ctx)
}

func (r *rig) ChangeSubject(ctx context.Context, _ *controlpb.ChangeSubjectRequest) (*controlpb.ChangeSubjectResponse, error) {
	return &controlpb.ChangeSubjectResponse{}, r.reach(ctx)
}

func (r *rig) ListTopicSchemas(ctx context.Context, _ *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	t := &controlpb.TopicSchemas{Topic: "orders"}
	for id := range r.broken.Load() {
		t.Breaks = append(t.Breaks, &controlpb.SchemaBreak{Id: id, Changes: []string{"sku is gone"}})
	}
	return []*controlpb.TopicSchemas{t}, r.reach(ctx)
}

// send takes "METHOD PATH BODY", and returns "STATUS BODY".
func (r *rig) send(line string) string {
	method, rest, _ := strings.Cut(line, " ")
	path, body, _ := strings.Cut(rest, " ")
	u, err := url.ParseRequestURI(path)
	if err != nil {
		return err.Error()
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), wire.HTTPTimeout)
	defer cancel()
	a := r.Answer(ctx, &wire.HTTPRequest{Method: method, URL: u, ContentType: contentType, Body: []byte(body), Principal: "User:alice"})
	return fmt.Sprintf("%d %s", a.Status, a.Body)
}

func (r *rig) expect(want string, lines ...string) {
	r.t.Helper()
	for _, line := range lines {
		if got := r.send(line); !strings.HasPrefix(got, want) {
			r.t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}

var repeatable = []string{
	"GET /schemas/ids/2", "GET /subjects/orders-value/versions/latest",
	`POST /subjects/orders-value/versions {"schema":"\"long\""}`, `POST /subjects/orders-value {"schema":"\"long\""}`,
}

func TestCachedAnswersLastUntilTheGrantEnds(t *testing.T) {
	withRig(t, func(r *rig) {
		missing := []string{"GET /schemas/ids/3", "GET /subjects/none/versions", "GET /config/none"}
		r.expect("200", repeatable...)
		r.expect("404", missing...)
		r.AccessChanged() // of something else
		time.Sleep(time.Minute)
		r.away.Store(true)
		late := time.AfterFunc(wire.HTTPTimeout, func() { r.t.Error("cached answers wait for the control plane") })
		r.expect("200", repeatable...)
		late.Stop()
		r.expect("503", missing...)
		time.Sleep(time.Hour)
		r.expect("503", repeatable...)
		time.AfterFunc(wire.HTTPTimeout/2, func() { r.away.Store(false) })
		r.expect("200", "GET /schemas/ids/4")
	})
}

func TestAnOutageBringsNothingBack(t *testing.T) {
	for name, end := range map[string]func(*rig){
		"revoked":      func(r *rig) { r.AccessChanged(); time.Sleep(time.Second) },
		"unconfirmed":  func(r *rig) { r.away.Store(true); r.AccessChanged() },
		"deleted":      func(r *rig) { r.TopicChanged("orders") },
		"refused":      (*rig).Withdraw,
		"no heartbeat": func(r *rig) { time.Sleep(fresh); r.expect("404", repeatable[0]) },
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, func(r *rig) {
				r.expect("200", repeatable[0])
				r.revoked.Store(true)
				end(r)
				r.away.Store(true)
				r.expect("503", repeatable[0])
			})
		})
	}
}

func TestTheCacheBetraysNothingHidden(t *testing.T) {
	withRig(t, func(r *rig) {
		r.expect("200", "GET /schemas/ids/2")
		r.expect(`503 {"error_code":50301,"message":"schema 7 has not been copied`, "GET /schemas/ids/7")
		reads, _ := acl.Attempt{Principal: "User:alice", Operation: acl.Read, Resource: acl.OnTopic("orders")}.Allowing()
		r.ACLs.Set(acl.Policy{Mode: acl.On}.With(reads))
		r.expect(`503 {"error_code":50301,"message":"schema 9 has not been copied`, "GET /schemas/ids/9")
		r.ACLs.Set(acl.Policy{Mode: acl.On})
		for _, away := range []bool{false, true} {
			r.away.Store(away)
			r.expect(r.send("GET /schemas/ids/3"), "GET /schemas/ids/2", "GET /schemas/ids/7")
		}
		r.ACLs.Set(acl.Policy{Mode: acl.Shadow})
		r.ACLs.TakeDenials()
		if r.expect("200", "GET /schemas/ids/2"); len(r.ACLs.TakeDenials()) != 1 {
			r.t.Error("the mode shadow reports no denial")
		}
	})
}

func TestTheCacheIsSharedAndBounded(t *testing.T) {
	withRig(t, func(r *rig) {
		var clients sync.WaitGroup
		for range 100 {
			clients.Go(func() { r.expect("200", "GET /schemas/ids/2") })
		}
		if clients.Wait(); r.asked.Load() != 1 {
			r.t.Errorf("%d calls for one schema", r.asked.Load())
		}
		for id := 2; id < 500; id += 2 {
			r.expect("200", fmt.Sprint("GET /schemas/ids/", id))
		}
		if size := int(r.cache.size()); size > r.CacheBytes || size < r.CacheBytes/2 {
			r.t.Errorf("the cache has %d bytes", size)
		}
		if r.Withdraw(); r.cache.size() != 0 || len(r.cache.suspended()) > 0 {
			r.t.Error("an empty cache keeps memory")
		}
	})
}

func TestACachedSchemaLastsAsLongAsAnyOfItsGrants(t *testing.T) {
	const get = "GET /schemas/ids/11"
	for _, revoked := range []bool{false, true} {
		withRig(t, func(r *rig) {
			if r.expect("200", get); revoked {
				r.AccessChanged()
			}
			time.Sleep(2 * time.Minute)
			r.away.Store(true)
			r.expect("200", get)
			reads, _ := acl.Attempt{Principal: "User:alice", Operation: acl.Read, Resource: acl.OnTopic("unasked")}.Allowing()
			r.ACLs.Set(acl.Policy{Mode: acl.On}.With(reads))
			r.expect("503", get)
			r.ACLs.Set(acl.Policy{Mode: acl.Off})
			time.Sleep(time.Hour)
			r.expect("503", get)
			if r.Withdraw(); len(r.cache.suspended()) > 0 {
				r.t.Error("an empty cache keeps grants")
			}
		})
	}
}

func TestClientsCauseFewCallsAtOnce(t *testing.T) {
	for _, line := range []string{
		"GET /schemas/ids/1%d", "GET /subjects/t%d-value/ids", "DELETE /subjects/s%d",
		`POST /subjects/s%d {"schema":"x"}`, `POST /compatibility/subjects/s%d/versions {"schema":"x"}`,
	} {
		withRig(t, func(r *rig) {
			r.away.Store(true)
			var clients sync.WaitGroup
			for i := range 2 * callsAtOnce {
				clients.Go(func() { r.send(fmt.Sprintf(line, i)) })
			}
			if synctest.Wait(); r.asked.Load() != callsAtOnce {
				r.t.Errorf("%s: %d calls", line, r.asked.Load())
			}
			r.away.Store(false)
			clients.Wait()
		})
	}
}

func TestASuspensionIsNamed(t *testing.T) {
	withRig(t, func(r *rig) {
		r.suspended.Store(true)
		r.expect(`503 {"error_code":50301,"message":"this agent's group is suspended`, repeatable...)
	})
}

func TestEachBreakIsLoggedOnce(t *testing.T) {
	withRig(t, func(r *rig) {
		go r.WatchBreaks()
		for n := range 3 {
			r.broken.Store(int32(n))
			time.Sleep(3 * breaksInterval)
			synctest.Wait()
			if got := testutil.ToFloat64(r.breaks); int(got) != n || strings.Count(r.logged.String(), "sku is gone") != n {
				r.t.Errorf("%d breaks count as %v:\n%s", n, got, &r.logged)
			}
		}
	})
}

func FuzzRequest(f *testing.F) {
	for route, served := range routes() {
		path := strings.NewReplacer("{id}", "2", "{guid}", strings.Repeat("0", 32), "{subject}", "orders-key", "{version}", "1").Replace(route)
		for method := range served {
			f.Add(method + " /" + path + `?limit=1 {"schema":"x","mode":"readonly","compatibility":"full","references":[{"subject":"id:2"}]}`)
		}
	}
	f.Fuzz(func(t *testing.T, line string) {
		withRig(t, func(r *rig) {
			if got := r.send(line); strings.HasPrefix(got, "500") {
				r.t.Error(got)
			}
		})
	})
}

func TestTheIDsOfATopicObeyACLs(t *testing.T) {
	withRig(t, func(r *rig) {
		reads, _ := acl.Attempt{Principal: "User:alice", Operation: acl.Read, Resource: acl.OnTopic("orders")}.Allowing()
		r.ACLs.Set(acl.Policy{Mode: acl.On}.With(reads))
		r.expect("200", "GET /subjects/orders-value/ids")
		r.expect(`404 {"error_code":40401`, "GET /subjects/salaries-value/ids", "GET /subjects/salaries-key/ids")
	})
}

func TestACachedDescriptorWaitsForNoParsing(t *testing.T) {
	withRig(t, func(r *rig) {
		ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
		defer cancel()
		q := &request{API: r.API, ctx: ctx}
		b := &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf, Text: `syntax = "proto3"; message A {}`}}
		want, err := q.serialized(b)
		if err != nil {
			r.t.Fatal(err)
		}
		parsing, stop := context.WithTimeout(fair.With(ctx, "parse"), time.Second)
		defer stop()
		for { // take every turn
			leave, err := r.turns.Enter(parsing, 1)
			if err != nil {
				break
			}
			r.t.Cleanup(leave)
		}
		if got, err := q.serialized(b); got != want || err != nil {
			r.t.Errorf("%q, %v", got, err)
		}
	})
}
