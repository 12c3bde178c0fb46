package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// metering is an agent whose totals the test sets.
type metering struct {
	*client.Membership

	mu     sync.Mutex
	totals []meter.Total
}

func (w *secured) metering(name, group string, roles ...string) *metering {
	w.t.Helper()
	a := &metering{}
	c := w.dialAs(authority.Claims{Method: "mtls", Identity: group + "'s", Binding: group, Group: group, Agent: name, Roles: roles})
	a.Membership = client.NewMembership(c, client.LoginRequest{Agent: name, Group: group, Roles: roles, KafkaAddress: name + ":9092", GossipAddress: name + ":7946"}, client.Hooks{
		Granted: func(client.Grant) {}, Ended: func(uint64) {}, Seeds: func([]string) {},
		Metered: func() []meter.Total {
			a.mu.Lock()
			defer a.mu.Unlock()
			return slices.Clone(a.totals)
		},
	}, slog.New(slog.DiscardHandler))
	_, err := a.Grant(w.t.Context())
	must(w.t, err)
	return a
}

// did sets the totals for the default share and reports them.
func (a *metering) did(t *testing.T, share string, puts, bytes int64) {
	t.Helper()
	total := meter.Total{Share: share}
	total.Counts[meter.Requests(meter.Put, meter.OK)], total.Counts[meter.PutBytes] = puts, bytes
	a.mu.Lock()
	a.totals = append(slices.DeleteFunc(a.totals, func(o meter.Total) bool { return o.Share == share }), total)
	a.mu.Unlock()
	must(t, a.Report(t.Context()))
}

// metered returns the sums of a span, as operators see them.
func (w *secured) metered(span time.Duration) string {
	w.t.Helper()
	m, err := w.op.Meter(w.t.Context(), span)
	must(w.t, err)
	var all []string
	for _, r := range m.Rows {
		all = append(all, fmt.Sprintf("%s/%s %d puts %dB", r.Group, r.Share, r.Counts.Calls(meter.Put), r.Counts[meter.PutBytes]))
	}
	return strings.Join(all, ", ")
}

// TestWhatAgentsDidOutlivesTheLeader: usage is written once in an interval and when a node stops. Repeated
// reports count once, the next leader gets a failed leader's last minute, and reports about shares without a
// grant are ignored.
func TestWhatAgentsDidOutlivesTheLeader(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	a := w.metering("m1", "prod", controlpb.RoleProduce)
	if got := w.metered(time.Hour); got != "" {
		t.Fatalf("before anything was done: %s", got)
	}
	a.did(t, "default", 3, 300)
	a.did(t, "secret", 1, 100)
	a.did(t, "nowhere", 1, 100)
	b := w.metering("m2", "analytics", controlpb.RoleFetch)
	b.did(t, "secret", 7, 700) // the agent has no grant for this share
	b.did(t, "default", 2, 0)
	w.testbed.stop()
	w.start()
	w.op = w.operator()
	want := "analytics/default 2 puts 0B, prod/default 3 puts 300B, prod/secret 1 puts 100B"
	for _, span := range []time.Duration{time.Hour, 30 * 24 * time.Hour} {
		if got := w.metered(span); got != want {
			t.Errorf("%v after a restart: %s, wanted %s", span, got, want)
		}
	}
	w.testbed.stop()
	w.config.MeterInterval = 20 * time.Millisecond
	w.start()
	w.op = w.operator()
	a = w.metering("m3", "prod", controlpb.RoleProduce)
	a.did(t, "default", 5, 50)
	a.did(t, "default", 6, 60)
	eventually.True(t, "what was done is written down while the node runs", func() bool {
		return strings.Contains(w.metered(time.Hour), "prod/default 9 puts 360B")
	})
	if _, err := w.op.Meter(t.Context(), 0); err == nil || errors.Is(err, client.ErrUnavailable) {
		t.Errorf("of no time: %v", err)
	}
}

// TestReportsAreRepeatedToTheNextLeader: agents repeat a report that the old leader has not written, even if
// nothing has changed since.
func TestReportsAreRepeatedToTheNextLeader(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	a := w.metering("m1", "prod", controlpb.RoleProduce)
	a.did(t, "default", 3, 300)
	why := errors.New("the disk is on fire")
	w.node.raft.Fail(why)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := w.node.Stop(ctx); !errors.Is(err, why) {
		t.Fatalf("stopped with %v", err)
	}
	w.config.MeterInterval = 20 * time.Millisecond
	w.start()
	w.op = w.operator()
	if got := w.metered(time.Hour); got != "" {
		t.Fatalf("a node that failed has written down %s", got)
	}
	for range 2 {
		must(t, a.Report(t.Context()))
		eventually.True(t, "the next leader has it, once", func() bool { return w.metered(time.Hour) == "prod/default 3 puts 300B" })
	}
}

// TestRepeatedReportsAreNotWrittenAgain: agents repeat their last report for two minutes, and an idle cluster
// writes nothing for that.
func TestRepeatedReportsAreNotWrittenAgain(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	a := w.metering("m1", "prod", controlpb.RoleProduce)
	s := w.node.service
	news := func() (n int) {
		s.node.Peek(func(st *control.State) { n = len(s.meters.commands(st.Metered)) })
		return n
	}
	a.did(t, "default", 3, 300)
	must(t, s.writeMeters(t.Context()))
	for range 3 {
		must(t, a.Report(t.Context()))
		if n := news(); n != 0 {
			t.Fatalf("%d commands of what the state has", n)
		}
	}
	a.did(t, "default", 3, 301)
	if n := news(); n != 1 {
		t.Errorf("%d commands of something new", n)
	}
}

// TestUsageCountsInHundredsOfShares: an agent that copies mirrors reports a share for each partner.
func TestUsageCountsInHundredsOfShares(t *testing.T) {
	t.Parallel()
	const shares = 2*control.MaxMetered + 1
	w := newSecured(t)
	var changes []*controlpb.WallChange
	var totals []meter.Total
	for i := range shares {
		total := meter.Total{Share: fmt.Sprint("for-", i)}
		total.Counts[meter.Requests(meter.Put, meter.OK)] = 1
		totals = append(totals, total)
		changes = append(changes, client.Share{Name: total.Share, Bucket: "s3://partners"}.Put(),
			client.AccessGrant{Name: total.Share, Group: "prod", Share: total.Share, Access: controlpb.RoleProduce}.Put())
	}
	faults, err := w.op.PutAll(t.Context(), changes)
	must(t, errors.Join(append(faults, err)...))
	a := w.metering("m1", "prod", controlpb.RoleProduce)
	a.totals = totals
	must(t, a.Report(t.Context()))
	w.testbed.stop()
	w.start()
	w.op = w.operator()
	if got := strings.Count(w.metered(time.Hour), " 1 puts"); got != shares {
		t.Errorf("the usage of %d shares has counted, want %d", got, shares)
	}
}
