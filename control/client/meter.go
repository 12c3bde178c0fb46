package client

import (
	"context"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/meter"
)

const (
	// meterPause is how often an agent reports its usage. The control plane writes it once a minute.
	meterPause = 10 * time.Second
	// meterRepeat is how long the last report is repeated. A leader may have received it and failed before
	// writing it.
	meterRepeat = 2 * time.Minute
)

// meterReporter decides which usage to report. The agent counts from its start, but reports the total since
// the session began, so repeating a report changes nothing.
type meterReporter struct {
	session uint64
	base    map[string]meter.Counts // acknowledged in earlier sessions
	acked   map[string]ackedCounts
	at      time.Time // time of the last report
}

type ackedCounts struct {
	counts meter.Counts
	at     time.Time // when they were first acknowledged
}

// due returns the reports that are due at a time. With now, it ignores the pause between reports.
func (t *meterReporter) due(at time.Time, session uint64, totals []meter.Total, now bool) (news []*controlpb.ShareMeter) {
	if t.session != session {
		t.session, t.base = session, map[string]meter.Counts{}
		for share, h := range t.acked {
			t.base[share] = h.counts
		}
	}
	if !now && at.Sub(t.at) < meterPause {
		return nil
	}
	t.at = at
	for _, sum := range totals {
		h, known := t.acked[sum.Share]
		if sum.Counts == h.counts && (!known || at.Sub(h.at) > meterRepeat) {
			continue
		}
		before := t.base[sum.Share]
		report := &controlpb.ShareMeter{Share: sum.Share, Totals: make([]int64, meter.Size)}
		for i, v := range sum.Counts {
			report.Totals[i] = v - before[i]
		}
		news = append(news, report)
	}
	return news
}

// acknowledge records that the control plane has received reports.
func (t *meterReporter) acknowledge(at time.Time, news []*controlpb.ShareMeter) {
	if t.acked == nil {
		t.acked = map[string]ackedCounts{}
	}
	for _, report := range news {
		sum, before := meter.Of(report.GetTotals()), t.base[report.GetShare()]
		sum.Add(&before)
		if h, known := t.acked[report.GetShare()]; !known || h.counts != sum {
			t.acked[report.GetShare()] = ackedCounts{sum, at}
		}
	}
}

// Metered is the usage of a share by a group. Both names are empty in the common row for usage above the
// limit.
type Metered struct {
	Group, Share string
	Counts       meter.Counts
	Active       time.Duration // minutes with activity
}

// Stored is how much is stored in a share.
type Stored struct {
	Share                        string
	Bytes, Objects               int64 // with records
	GarbageBytes, GarbageObjects int64 // that wait for deletion
}

// Meter is the usage of a cluster during a period.
type Meter struct {
	From, Until time.Time // From is rounded down to a full minute, hour or day, or is the start of metering
	Rows        []Metered
	Stored      []Stored
}

// Meter returns the usage of shares during the last span. It needs admin.
func (c *Client) Meter(ctx context.Context, span time.Duration) (Meter, error) {
	got, err := controlpb.NewStatusServiceClient(c.conn(always)).Meter(ctx, &controlpb.MeterRequest{SpanMs: span.Milliseconds()})
	if err != nil {
		return Meter{}, err
	}
	m := Meter{From: time.UnixMilli(got.GetFrom()).UTC(), Until: time.UnixMilli(got.GetUntil()).UTC()}
	for _, r := range got.GetRows() {
		m.Rows = append(m.Rows, Metered{r.GetGroup(), r.GetShare(), meter.Of(r.GetCounts()), time.Duration(r.GetActiveMs()) * time.Millisecond})
	}
	for _, s := range got.GetStored() {
		m.Stored = append(m.Stored, Stored{s.GetShare(), s.GetBytes(), s.GetObjects(), s.GetGarbageBytes(), s.GetGarbageObjects()})
	}
	return m, nil
}
