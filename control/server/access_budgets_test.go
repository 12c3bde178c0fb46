package server

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

func TestLoginsAreLimitedForEachBinding(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	s, logins := w.node.service, 1 // the agent has logged in
	var err error
	for ; logins < 10_000; logins++ {
		if err = s.countLogin(access.Caller{Binding: "prod"}); err != nil {
			break
		}
	}
	if !errors.Is(err, errBudget) || logins < 2000 || logins > 2500 { // more come free while the test runs
		t.Errorf("a binding for 1000 agents has %d logins, and then: %v", logins, err)
	}
	w.member("a2", "analytics", controlpb.RoleFetch)
}

func TestLimitersForgetNamesThatAreIdle(t *testing.T) {
	var l limiters
	now := time.Unix(0, 0)
	l.get(now, "busy", 0.001, 1).AllowN(now, 1)
	for i := range 1000 {
		l.get(now, string(rune(i)), 1, 1)
	}
	if len(l.all) > 10 || l.get(now, "busy", 0.001, 1).AllowN(now, 1) {
		t.Errorf("there are %d limiters, or the busy one was forgotten", len(l.all))
	}
}

func TestRowsWaitForTheirGroupsBudget(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	m := &segment.Manifest{Size: 100 * segment.MaxRows}
	for i := range uint32(segment.MaxRows) {
		m.Rows = append(m.Rows, segment.Row{Partition: w.at("events"), Position: 100 * i, Length: 100, Records: 1, Producer: segment.Producer{ID: segment.NoProducer}})
	}
	r := &controlpb.CommitRequest{Manifest: segment.AppendManifest(nil, m)}
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour) // the second commit would have to wait for longer
	defer cancel()
	s := w.node.service
	must(t, s.awaitRows(ctx, "prod", 1, r), s.awaitRows(ctx, "other", 1, r), s.awaitRows(ctx, "prod", 0, r))
	if err := s.awaitRows(ctx, "prod", 1, r); !errors.Is(err, errBudget) {
		t.Errorf("the second commit of a group with one row a second: %v", err)
	}
}

func TestAGroupHasStreamsForItsAgents(t *testing.T) {
	var x streams
	var ends []func()
	for {
		end, err := x.begin("prod", 2)
		if err != nil {
			break
		}
		ends = append(ends, end)
	}
	if _, err := x.begin("analytics", 0); err != nil || len(ends) != 2*streamsPerAgent+spareStreams {
		t.Fatalf("two agents have %d streams, and another group gets %v", len(ends), err)
	}
	ends[0]()
	if _, err := x.begin("prod", 2); err != nil {
		t.Errorf("after one has ended: %v", err)
	}
}

func TestOperatorsReadAndSetBudgets(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	ctx := t.Context()
	must(t, w.op.PutGroup(ctx, client.AgentGroup{Name: "prod", Budgets: client.Budgets{Segments: new(int64(1))}}))
	stream := w.prod.commits(t)
	if first, second := send(t, stream, w.in("default", 1, "events")), send(t, stream, w.in("default", 2, "events")); first.Answers[0].Code != 0 || second.Answers[0].Code != 19 {
		t.Errorf("with a budget of one segment, two get %+v and %+v", first, second)
	}
	all, err := w.op.Budgets(ctx, "prod")
	must(t, err)
	want := map[string]client.BudgetUse{
		"segments": {Group: "prod", Name: "segments", Used: 1, Limit: 1, Set: true},
		"topics":   {Group: "prod", Name: "topics", Used: 3},
		"agents":   {Group: "prod", Name: "agents", Used: 1, Limit: 2500},
	}
	for _, b := range all {
		if b == want[b.Name] {
			delete(want, b.Name)
		}
	}
	if len(want) > 0 {
		t.Errorf("the budgets lack %+v: %+v", want, all)
	}
	if status, err := w.op.Status(ctx); err != nil || len(status.Problems) != 2 { // the refused segment fills the deletion queue
		t.Errorf("the status has the problems %q, %v", status.Problems, err)
	}
	if _, err := w.prod.Budgets(ctx, "prod"); !errors.Is(err, client.ErrDenied) {
		t.Errorf("an agent reads budgets: %v", err)
	}
}

func TestReportsNeedAGrant(t *testing.T) {
	t.Parallel()
	faults := shareFaults([]*controlpb.ShareFault{{Share: "secret"}, {Share: "default"}}, []*controlpb.Share{{Name: "default"}})
	if len(faults) != 1 || faults[0].GetShare() != "default" {
		t.Errorf("with a grant for the default share, the faults are %v", faults)
	}
	w := newSecured(t)
	_, err := w.reading.Heartbeat(t.Context(), w.reading.grant.Session, 0, client.Usage{Topic: w.topics["events"].ID, Bytes: 1}, client.Usage{Topic: w.topics["hidden"].ID, Bytes: 2})
	must(t, err, w.node.service.writeAudit(t.Context()))
	served := map[string]int64{}
	w.node.Peek(func(st *control.State) {
		events, _ := st.Audit(&controlpb.AuditRequest{Group: "analytics"})
		for _, e := range events {
			served[e.GetTopic()] += e.GetBytes()
		}
	})
	if len(served) != 2 || served["events"] != 1 || served[""] != 2 {
		t.Errorf("the audit says that the group has served %v", served)
	}
}
