package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var objectSecret = segment.Secret(bytes.Repeat([]byte{7}, segment.KeySize))

// writeEncrypted commits a segment with a record of the topic events.
func (w *secured) writeEncrypted(t *testing.T) {
	c := w.in(topic.DefaultShare, 1, "events")
	c.Secret = objectSecret
	if r := send(t, w.prod.commits(t), c); r.Outcome != segment.Answered {
		t.Fatalf("%+v", r)
	}
}

// keyIn says what the locations of an answer have.
func keyIn(all ...*segment.Location) string {
	if len(all) == 0 || all[0] == nil {
		return "nothing"
	}
	want := *all[0]
	segmenttest.GiveKey(&want, objectSecret)
	switch e := all[0].Encryption; {
	case e == want.Encryption:
		return "key"
	case e == segment.EncryptedWith(nil):
		return "locked"
	}
	return "something else"
}

func firstOf(all []segment.Location) *segment.Location {
	if len(all) == 0 {
		return nil
	}
	return &all[0]
}

func TestI20OnlyAnAgentThatMayReadGetsAKey(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	ctx, at := t.Context(), w.at("events")
	for _, group := range []string{"other", "writer"} {
		must(t, w.op.PutBinding(ctx, client.Binding{
			Name: group, Match: client.Match{Method: "mtls", URI: "spiffe://test/" + group}, Group: group, Roles: []string{"produce", "fetch"},
		}))
	}
	must(t, w.op.PutGrant(ctx, client.AccessGrant{Name: "o", Group: "other", Share: "default", Access: "fetch", Topic: "extra"}),
		w.op.PutGrant(ctx, client.AccessGrant{Name: "w", Group: "writer", Share: "default", Access: "produce", Topic: "events"}))
	watch, err := w.reading.Watch(ctx)
	must(t, err)
	defer watch.Close()
	must(t, watch.Add([]topic.Partition{at}))
	_, err = watch.Recv()
	must(t, err)
	w.writeEncrypted(t)
	events, err := watch.Recv()
	if err != nil || keyIn(firstOf(events[0].Locations)) != "key" {
		t.Errorf("a watch gets %+v, %v", events, err)
	}

	for name, c := range map[string]struct {
		who  *client.Client
		want string
	}{
		"a reader":                   {w.reading.Client, "key"},
		"a reader of another topic":  {w.member("o1", "other", "produce", "fetch").Client, "nothing"},
		"a writer":                   {w.prod.Client, "nothing"},
		"a writer with the role too": {w.member("w1", "writer", "produce", "fetch").Client, "nothing"},
		"an admin":                   {w.op, "locked"},
	} {
		plans, err := c.who.Plan(ctx, []segment.PlanQuery{{Partition: at}})
		if errors.Is(err, client.ErrDenied) {
			plans, err = make([]segment.PartitionPlan, 1), nil
		}
		must(t, err)
		found, err := c.who.ListOffsets(ctx, []segment.OffsetQuery{{Partition: at, Timestamp: 1}})
		must(t, err)
		if planned, searched := keyIn(firstOf(plans[0].Locations)), keyIn(found[0].In); planned != c.want || searched != c.want {
			t.Errorf("%s gets %s with a plan and %s with a search by time, want %s", name, planned, searched, c.want)
		}
		if found[0].In == nil && found[0].Code == 0 {
			t.Errorf("%s gets the offset %d, which it would take for exact", name, found[0].Offset)
		}
	}
}

// The review of a watch runs beside its sender, which must not wait for it.
func TestI20AWatchSendsNoLocationAfterItsGrantHasEnded(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	w.writeEncrypted(t)
	var who access.Caller
	var queued segment.Event
	w.node.Peek(func(st *control.State) {
		x, _ := st.Session(w.reading.grant.Session)
		who, queued = x.Caller(), segment.Event{Partition: w.at("events"), Locations: st.PlanSome(w.at("events"), 0, 1, 1).Locations}
	})
	sends := func() int {
		return len(encodeEvents(w.node.service.disclose(who, []segment.Event{queued})).GetObjects())
	}
	before := sends()
	must(t, w.op.RemoveGrant(t.Context(), "a1"))
	if after := sends(); before != 1 || after != 0 {
		t.Errorf("it sends %d objects with the grant, and %d without", before, after)
	}
}

// entriesStream collects the answers of Entries.
type entriesStream struct {
	grpc.ServerStream
	ctx     context.Context
	answers []*controlpb.EntriesResponse
}

func (s *entriesStream) Context() context.Context { return s.ctx }

func (s *entriesStream) Send(r *controlpb.EntriesResponse) error {
	s.answers = append(s.answers, r)
	return nil
}

func TestStatusNamesAReaderThatWaitsWithoutAWorker(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	send(t, w.prod.commits(t), w.prod.commit(1, w.at("events"), 1)) // without a secret
	status, err := w.op.Status(t.Context())
	if err != nil || !strings.Contains(strings.Join(status.Problems, "\n"), "can't read the older records of topic events") {
		t.Errorf("the status has the problems %q, %v", status.Problems, err)
	}
}

func TestOnlyAnAdminGetsASecretAndTheAuditRecordsIt(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	w.writeEncrypted(t)
	entries, err := w.op.Entries(t.Context(), topic.DefaultShare, true, func(*client.Entry) bool { return true })
	if err != nil || keyIn(&entries[0].Location) != "locked" {
		t.Fatalf("a list of entries has keys: %v", err)
	}
	var agent control.Session
	w.node.Peek(func(st *control.State) { agent, _ = st.Session(w.reading.grant.Session) })
	key, stream := segment.Key("main", entries[0].Object), &entriesStream{ctx: t.Context()}
	r := &controlpb.EntriesRequest{Share: topic.DefaultShare, SecretOf: key}
	if err := w.node.service.sendSecret(agent.Caller(), r, stream); !errors.Is(err, errDenied) {
		t.Errorf("an agent: %v", err)
	}
	must(t, w.node.service.sendSecret(access.Caller{Admin: true, Binding: "me", Identity: "me"}, r, stream))
	if len(stream.answers) != 1 || !bytes.Equal(stream.answers[0].GetSecret(), objectSecret[:]) {
		t.Errorf("an admin gets no secret in %d answers", len(stream.answers))
	}
	events, _, err := w.op.Audit(t.Context(), client.AuditQuery{})
	must(t, err)
	if !slices.ContainsFunc(events, func(e client.AuditEvent) bool { return strings.HasSuffix(e.Detail, key) && e.Identity == "me" }) {
		t.Errorf("the audit has %+v", events)
	}
}

// A command of 0.6 takes every encrypted entry for damaged, and would remove them all.
func TestAnOlderCommandSkipsNothingInAnEncryptedShare(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	if err := w.node.service.checkSkipper(&controlpb.SkipRequest{Share: topic.DefaultShare}); !errors.Is(err, errInvalid) {
		t.Error(err)
	}
	must(t, w.node.service.checkSkipper(&controlpb.SkipRequest{Share: topic.DefaultShare, FeatureLevel: controlpb.FeatureLevel}))
}

func TestNoSecretEntersALogThatANodeOf06Reads(t *testing.T) {
	t.Parallel()
	b, _ := ledBy(t, "diskless", controlpb.OldestRules)
	p := b.agent("a", controlpb.RoleProduce)
	c, stream := p.commit(1, topic.Partition{Topic: p.topic(t, "events").ID}, 1), p.commits(t)
	c.Secret = objectSecret
	must(t, stream.Send(c))
	if _, err := stream.Recv(); !errors.Is(err, client.ErrInvalid) {
		t.Errorf("a commit: %v", err)
	}
	_, _, err := b.agent("w", controlpb.RoleJobs).FinishTask(t.Context(), client.TaskResult{Outputs: []client.CompactedObject{{}, {Secret: objectSecret}}})
	if !errors.Is(err, client.ErrInvalid) {
		t.Errorf("a task's result: %v", err)
	}
}
