package control

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// metering is a state with session 1 of group prod, session 2 of group analytics, and a share orders.
type metering struct {
	t   *testing.T
	s   *State
	now int64
}

func newMetering(t *testing.T, l base.Limits) *metering {
	m := &metering{t, NewState(l), 1_000_000_000_000}
	m.do(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "orders", Bucket: "mem://"}}}})
	for _, group := range []string{"prod", "analytics"} {
		m.do(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
			Request: &controlpb.LoginRequest{Agent: "a", Group: group, Roles: []string{"produce"}}, GossipKey: make([]byte, 32)}}})
	}
	return m
}

func (m *metering) do(c *controlpb.Command) {
	m.t.Helper()
	c.Time = m.now
	if r := m.s.Apply(c); r.Code != 0 {
		m.t.Fatalf("%v: code %d", c, r.Code)
	}
}

func (m *metering) tell(session uint64, share string, totals ...int64) {
	m.t.Helper()
	m.do(&controlpb.Command{Op: &controlpb.Command_Meter{Meter: &controlpb.MeterCommand{Metered: []*controlpb.SessionMeter{
		{Session: session, Shares: []*controlpb.ShareMeter{{Share: share, Totals: totals}}}}}}})
}

// sums returns the rows of a span, and how long ago it begins.
func (m *metering) sums(span time.Duration) string {
	r := m.s.Meter(m.now, span.Milliseconds())
	lines := []string{fmt.Sprint(time.Duration(r.GetUntil()-r.GetFrom()) * time.Millisecond)}
	for _, row := range r.GetRows() {
		lines = append(lines, fmt.Sprint(row.GetGroup(), "/", row.GetShare(), row.GetCounts()))
	}
	return strings.Join(lines, " ")
}

func (m *metering) want(what string, span time.Duration, want string) {
	m.t.Helper()
	if got := m.sums(span); got != want {
		m.t.Errorf("%s: %s, wanted %s", what, got, want)
	}
}

// TestRepeatedReportCountsOnce: sessions report totals, and only an increase counts.
func TestRepeatedReportCountsOnce(t *testing.T) {
	m := newMetering(t, testLimits())
	m.want("nothing told", time.Hour, "1h0m40s")
	m.tell(1, "orders", 5, 0, 100)
	m.tell(1, "orders", 5, 0, 100)
	m.now += 20_000
	m.tell(1, "orders", 7, 1, 90) // a falling total is ignored
	m.tell(2, "orders", 1)
	m.tell(2, "unheard", 1)
	m.tell(9, "orders", 1)
	m.want("an hour", time.Hour, "20s analytics/orders[1] prod/orders[7 1 100]")
	m.want("a month", 30*24*time.Hour, "20s analytics/orders[1] prod/orders[7 1 100]")
	// A new session of the same agent starts at 0.
	m.do(&controlpb.Command{Op: &controlpb.Command_EndSession{EndSession: &controlpb.EndSessionRequest{Session: 1}}})
	m.tell(1, "orders", 8, 1, 100) // the last report of the old session
	m.do(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Request: &controlpb.LoginRequest{Agent: "a", Group: "prod", Roles: []string{"produce"}}, GossipKey: make([]byte, 32)}}})
	m.tell(3, "orders", 2)
	m.want("two sessions", time.Hour, "20s analytics/orders[1] prod/orders[10 1 100]")
	if m.s.meter.reported.Len() != 3 {
		t.Errorf("%d sums of sessions", m.s.meter.reported.Len())
	}
	m.now += time.Hour.Milliseconds()
	for range 10 {
		m.do(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	}
	if m.s.meter.reported.Len() != 2 {
		t.Errorf("%d sums of sessions after the first was forgotten", m.s.meter.reported.Len())
	}
}

// TestSpans: there are rows per minute for an hour, per hour for two days, and per day for a month. Older
// ones are removed.
func TestSpans(t *testing.T) {
	m := newMetering(t, testLimits())
	began := m.now
	for i := range int64(40 * 24) {
		m.now = began + i*time.Hour.Milliseconds()
		m.tell(1, "orders", i+1)
	}
	if spans := m.s.meter.rows.Len(); spans > 1+50+33 {
		t.Errorf("%d rows", spans)
	}
	m.want("an hour", time.Hour, "1h0m40s prod/orders[2]")
	m.want("a part of one", 5*time.Minute, "5m40s prod/orders[1]")
	m.want("a day", 24*time.Hour, "24h46m40s prod/orders[25]")
	m.want("a month", 30*24*time.Hour, "720h46m40s prod/orders[721]")
	m.want("more than is kept", 300*24*time.Hour, "744h46m40s prod/orders[745]")
	m.now += 100 * 24 * time.Hour.Milliseconds()
	if got := time.Duration(m.s.Meter(m.now-100*24*time.Hour.Milliseconds(), 24*time.Hour.Milliseconds()).GetRows()[0].GetActiveMs()) * time.Millisecond; got != 25*time.Minute {
		t.Errorf("active for %v of a day, a minute in each hour", got)
	}
	m.want("long after", 30*24*time.Hour, "720h46m40s")
}

// TestMeterIsBounded: usage that exceeds MaxMeterRows is added to a common row.
func TestMeterIsBounded(t *testing.T) {
	l := testLimits()
	l.MaxMeterRows = 20
	m := newMetering(t, l)
	for i := range 40 {
		name := fmt.Sprintf("s%02d", i)
		m.do(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: "mem://"}}}})
	}
	for round := int64(1); round <= 3; round++ {
		for i := range 20 {
			m.tell(1, fmt.Sprintf("s%02d", i), round)
		}
	}
	if n := m.s.meter.rows.Len(); n > 20+3 {
		t.Errorf("%d rows", n)
	}
	sum, others := int64(0), int64(0)
	for _, row := range m.s.Meter(m.now, time.Hour.Milliseconds()).GetRows() {
		sum += row.GetCounts()[0]
		if row.GetGroup() == "" && row.GetShare() == "" {
			others = row.GetCounts()[0]
		}
	}
	if sum != 60 || others == 0 || others == 60 {
		t.Errorf("%d in all, %d of them of others", sum, others)
	}
	m.tell(1, "s30", 5) // there is no room for this session and share
	if m.s.meter.reported.Len() > 20 {
		t.Errorf("%d sums of sessions", m.s.meter.reported.Len())
	}
	many := make([]int64, 1000)
	many[999] = 1
	m.tell(2, "s00", many...)
	for _, row := range m.s.Meter(m.now, time.Hour.Milliseconds()).GetRows() {
		if len(row.GetCounts()) > MaxMeterCounts {
			t.Errorf("%d counts of %s", len(row.GetCounts()), row.GetGroup())
		}
	}
}

// TestSnapshotOfVersion2 reads a snapshot from before usage was metered.
func TestSnapshotOfVersion2(t *testing.T) {
	b, err := os.ReadFile("testdata/snapshot-2")
	if err != nil {
		t.Fatal(err)
	}
	l := base.DefaultLimits()
	l.Meta = base.Meta{}
	s := restored(t, b, l)
	if x := s.Stats(); x.Topics == 0 || sizeOf(inside(s, "config.bindings")) == 0 || sizeOf(inside(s, "audit.events")) == 0 || s.meter.rows.Len() != 0 {
		t.Errorf("%+v, %d bindings, %d events, %d meter rows", x, sizeOf(inside(s, "config.bindings")), sizeOf(inside(s, "audit.events")), s.meter.rows.Len())
	}
	if now := s.Limits(); now.MaxMeterRows != l.MaxMeterRows {
		t.Errorf("a limit that is younger than the snapshot is %d", now.MaxMeterRows)
	}
	m := &metering{t, s, s.clock.StateTime + 1}
	told := false
	s.EachSession(func(x Session) bool {
		s.EachShare(func(name, _ string) bool {
			m.tell(x.ID, name, 3)
			told = true
			return true
		})
		return true
	})
	if told && s.meter.rows.Len() == 0 {
		t.Error("nothing is counted")
	}
	stored := false
	for _, v := range s.Meter(m.now, 1).GetStored() {
		stored = stored || v.GetBytes() > 0
	}
	if stored != (s.index.segments.used > 0) {
		t.Errorf("%d segments are used, and stored is %t", s.index.segments.used, stored)
	}
}
