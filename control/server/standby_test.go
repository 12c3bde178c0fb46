package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const standbyURL = "mem://second"

func pairRequest() *controlpb.ChangePairRequest {
	return &controlpb.ChangePairRequest{Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: standbyURL}}}
}

// reportCopy stores the report of a process that has copied everything so far.
func (b *testbed) reportCopy(changes ...func(*report.Report)) {
	b.t.Helper()
	id := b.node.Identity()
	r := &report.Report{ClusterID: id.ClusterID, Incarnation: id.Incarnation, Standby: standbyURL, Index: b.node.service.node.Applied(), Rules: control.Rules}
	b.node.Peek(func(st *control.State) { r.Time, r.Audit, r.NodeWaited = st.Time(), st.LastAuditEvent(), time.Now() })
	for _, change := range changes {
		change(r)
	}
	must(b.t, report.Write(b.t.Context(), b.deps.Store.(*memstore.Store), id.Cluster, r))
}

func TestPairingNeedsKeysAndASynchronousJournal(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*testbed){
		"--secrets-key":   func(b *testbed) { b.deps.Seal = nil },
		"--journal async": func(b *testbed) { b.config.Raft.JournalSync = false },
	} {
		b := newBed(t)
		change(b)
		b.start()
		if err := b.dial().ChangePair(t.Context(), pairRequest()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %s: %v", want, err)
		}
	}
}

func TestAPairedLeaderWaitsForItsJournalAndKnowsItsBucket(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.BucketURL = "mem://first"
	b.start()
	must(t, b.dial().ChangePair(t.Context(), pairRequest()))
	b.stop()
	b.config.Raft.JournalSync, b.config.BucketURL = false, "mem://first/"
	b.start()
	b.agent("a", "fetch")
	id := b.node.Identity()
	journal := raft.Bucket{Store: b.deps.Store, Cluster: id.Cluster, Sched: sched.Machine()}.Journal(id.Incarnation)
	have, err := journal.Contents(t.Context())
	must(t, err)
	last, err := journal.Part(t.Context(), have.Parts[len(have.Parts)-1])
	if must(t, err); !last.Sync {
		t.Error("the leader has answered before the journal had its entry")
	}
}

func TestATakingAwayWaitsForTheStandby(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	c := b.dial()
	var since time.Time
	ctx := client.AfterPairedChange(t.Context(), false, func(sent time.Time) { since = sent })
	grant := client.AccessGrant{Name: "g", Group: "lab", Share: "default", Access: "fetch"}
	if must(t, c.PutGrant(ctx, grant)); !since.IsZero() {
		t.Fatal("a cluster without a standby makes commands ask")
	}
	must(t, c.ChangePair(t.Context(), pairRequest()))
	if _, err := c.AccessConfig(ctx); err != nil || !since.IsZero() {
		t.Fatalf("a reading counts as a change: %v", err)
	}
	must(t, c.PutGrant(ctx, grant))
	must(t, c.AwaitStandby(t.Context(), since, func(string) { t.Error("it waits, although there is no copy to fail over to") }))
	wantWait := func(why string, since time.Time) {
		t.Helper()
		giveUp, cancel := context.WithCancel(t.Context())
		defer cancel()
		if err := c.AwaitStandby(giveUp, since, func(string) { cancel() }); !errors.Is(err, client.ErrNotCopied) {
			t.Fatalf("%s: %v", why, err)
		}
	}
	var first report.Marker
	b.node.Peek(func(st *control.State) { first = report.FirstCopy(b.node.Identity().Cluster, st.Pair().GetSince()) })
	must(t, first.Put(t.Context(), b.deps.Store))
	wantWait("before the first copy is reported", since)

	b.reportCopy()
	eventually.True(t, "the state knows of the copy", func() (known bool) {
		b.node.Peek(func(st *control.State) { known = st.Pair().GetCopied() })
		return known
	})
	must(t, c.RemoveGrant(ctx, "g"))
	wantWait("without a report", since)
	must(t, c.AwaitStandby(t.Context(), since, func(string) { b.reportCopy() }))
	must(t, c.PutShare(t.Context(), client.Share{Name: "more", Bucket: "mem://"}))
	must(t, c.AwaitStandby(t.Context(), since, func(string) { t.Error("it waits for a change that takes nothing away") }))
}

func TestStatusIsReadyOnlyIfEveryAgentHasTriedTheStandby(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	c, a := b.dial(), b.agent("a", "fetch")
	must(t, c.PutGrant(t.Context(), client.AccessGrant{Name: "g", Group: "g-a", Share: "default", Access: "fetch"}), c.ChangePair(t.Context(), pairRequest()))
	is := func(ready bool, text string) {
		t.Helper()
		eventually.True(t, fmt.Sprint("ready: ", ready, ", ", text), func() bool {
			b.reportCopy()
			s, err := c.Status(t.Context())
			must(t, err)
			return s.Standby.LagMs != nil && s.Standby.Ready == ready && strings.Contains(strings.Join(s.Warnings, "\n"), text)
		})
	}
	tried := func(faults ...*controlpb.ShareFault) {
		b.node.service.leases.report(a.grant.Session, agentReport{triedStandby: true, standbyFaults: faults})
	}
	is(false, "group g-a has agents that haven't tried")
	tried(&controlpb.ShareFault{Share: "default", Role: "fetch", Reason: "denied"})
	is(false, "group g-a can't read share default in mem://second: denied")
	tried()
	is(true, "")
}

func TestWhatStatusSaysAboutTheCopy(t *testing.T) {
	const now, stateTime = time.Hour, 10_000_000
	for name, c := range map[string]struct {
		change func(*standbyFacts)
		want   string // ! marks a problem
	}{
		"idle for long":   {func(*standbyFacts) {}, "0s"},
		"busy":            {func(x *standbyFacts) { x.applied, x.report.Time = 11, stateTime-3000 }, "3s"},
		"a first command": {func(x *standbyFacts) { x.applied, x.caughtUp = 11, now-4*time.Second }, "4s"},
		"a new leader":    {func(x *standbyFacts) { x.applied, x.servedUntil, x.elected = 11, x.report.Time, stateTime-2000 }, "2s"},
		"behind":          {func(x *standbyFacts) { x.applied, x.report.Time = 11, stateTime-61_000 }, "1m1s !the copy in mem://second is 1m1s behind"},
		"behind before an election": {
			func(x *standbyFacts) { x.applied, x.servedUntil, x.elected = 11, x.report.Time+1, stateTime }, "2h30m0s !the copy in",
		},
		"not read":        {func(x *standbyFacts) { x.standbyReading = standbyReading{} }, "unknown the leader has yet"},
		"no process":      {func(x *standbyFacts) { x.report, x.heard = nil, 0 }, "unknown !nothing copies"},
		"briefly silent":  {func(x *standbyFacts) { x.heard = now - 30*time.Second }, "0s isthmus standby run has been silent for 30s"},
		"silent":          {func(x *standbyFacts) { x.heard = now - 2*time.Minute }, "0s !isthmus standby run has been silent"},
		"unreadable":      {func(x *standbyFacts) { x.err = errors.New("denied") }, "0s the report about"},
		"the first copy":  {func(x *standbyFacts) { x.report.Index = 0 }, "unknown mem://second has no whole copy"},
		"another bucket":  {func(x *standbyFacts) { x.report.Standby = "mem://third" }, "unknown mem://second has no whole copy"},
		"an earlier pair": {func(x *standbyFacts) { x.pair.Since = x.report.Time + 1 }, "unknown mem://second has no whole copy"},
		"a fault":         {func(x *standbyFacts) { x.report.Faults = []string{"denied"} }, "0s isthmus standby run can't copy everything"},
		"no control node": {func(x *standbyFacts) { x.report.Written = x.report.NodeWaited.Add(3 * time.Minute) }, "0s no control node waits"},
		"a disabled key":  {func(x *standbyFacts) { x.report.Faults, x.report.KeyFails = []string{"disabled"}, true }, "0s !the secrets key"},
		"a refused share": {func(x *standbyFacts) { x.report.Faults, x.report.Refused = []string{"denied"}, true }, "0s !isthmus standby run can't"},
		"older":           {func(x *standbyFacts) { x.report.Rules-- }, "0s isthmus standby run is older"},
		"settled":         {func(x *standbyFacts) { x.pair.Failover = &controlpb.Failover{} }, "0s"},
		"not compared":    {func(x *standbyFacts) { x.pair.Failover, x.report.LateKept = &controlpb.Failover{}, true }, "0s mem://second may have records"},
		"late records": {func(x *standbyFacts) {
			x.pair.Failover, x.report.LateKept, x.report.LateTopics = &controlpb.Failover{}, true, []report.LateTopic{{Name: "orders", Records: 3}}
		}, "0s !topic orders has late records"},
	} {
		x := &standbyFacts{
			pair:    &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: standbyURL}, MaxLagMs: 60_000},
			applied: 10, now: now, stateTime: stateTime,
		}
		x.standbyReading = standbyReading{done: true, heard: now, report: &report.Report{Standby: standbyURL, Index: 10, Time: 1_000_000, Rules: control.Rules}}
		c.change(x)
		got := "unknown"
		if x.copied(x.pair) > 0 {
			got = x.lag().String()
		}
		for _, f := range slices.Concat(x.copyFindings(), x.lateFindings()) {
			got += map[bool]string{true: " !", false: " "}[f.Problem] + f.Text
		}
		if !strings.HasPrefix(got, c.want) || (got != c.want && !strings.Contains(c.want, " ")) {
			t.Errorf("%s: %s", name, got)
		}
		if lost := len(x.lateFindings()) > 0; (checkUnpair(x.pair, x.standbyReading, false).Code != 0) != lost || checkUnpair(x.pair, x.standbyReading, true).Code != 0 {
			t.Errorf("%s: the pair must stay exactly while late records may exist", name)
		}
	}
}

func TestStatusSaysNoMoreOfASettledFailover(t *testing.T) {
	for _, discarded := range []bool{true, false} {
		x := &standbyFacts{pair: &controlpb.Pair{Failover: &controlpb.Failover{}}, discarded: discarded}
		x.report = &report.Report{LateKept: true, LateSettled: !discarded}
		if found := x.lateFindings(); len(found) > 0 {
			t.Errorf("%+v", found)
		}
	}
}

func TestAnOldReportIsOldForANewLeader(t *testing.T) {
	wall := time.Unix(1e9, 0)
	r := &report.Report{Number: 1, Written: wall.Add(-time.Minute)}
	x := standbyReading{}.next(r, nil, time.Hour, wall).next(r, nil, 2*time.Hour, wall).next(nil, errors.New("away"), 3*time.Hour, wall)
	if x.heard != 59*time.Minute || x.report != r {
		t.Errorf("heard at %v", x.heard)
	}
	if x = x.next(&report.Report{Number: 2}, nil, 4*time.Hour, wall); x.heard != 4*time.Hour {
		t.Errorf("a new report is heard at %v", x.heard)
	}
}

func TestTheCopyingProcessHoldsTheRulesUntilItIsSilent(t *testing.T) {
	st := control.NewState(base.DefaultLimits())
	st.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules, Node: "1"}}})
	st.Apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: "mem://"}}}})
	st.Apply(&controlpb.Command{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: &controlpb.PairCommand_Put{Put: pairRequest().GetPut()}}}})
	x := standbyReading{done: true, report: &report.Report{Standby: standbyURL, Index: 3, Rules: control.Rules - 1}}
	for now, want := range []string{"[standby run]", "[]"} {
		at := time.Duration(now) * standbyRulesWait
		for _, c := range standbyCommands(st, x, at) {
			st.Apply(c)
		}
		if got := fmt.Sprint(st.NodesBelow(control.Rules)); got != want || len(standbyCommands(st, x, at)) > 0 {
			t.Errorf("after %v, %s hold the rules, and the leader still logs %v", at, got, standbyCommands(st, x, at))
		}
	}
}

func TestStatusNamesNoLagOfACopyThatWouldNotDo(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	c := b.dial()
	must(t, c.ChangePair(t.Context(), pairRequest()))
	for _, x := range []struct{ keyFails, refused bool }{{false, false}, {true, false}, {false, false}, {false, true}} {
		eventually.True(t, fmt.Sprintf("status follows the report %+v", x), func() bool {
			b.reportCopy(func(r *report.Report) { r.KeyFails, r.Refused = x.keyFails, x.refused })
			s, err := c.Status(t.Context())
			must(t, err)
			return (s.Standby.LagMs == nil) == (x.keyFails || x.refused)
		})
	}
}

func TestReceiptsCountOnLateRecordsUntilAProcessSaysOtherwise(t *testing.T) {
	var got []bool
	for _, x := range []standbyReading{{}, {done: true}, {done: true, report: &report.Report{LateKept: true}}, {done: true, report: &report.Report{}}} {
		got = append(got, x.mayKeepLate())
	}
	if !slices.Equal(got, []bool{false, true, true, false}) {
		t.Error(got)
	}
}
