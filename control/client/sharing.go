package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// changeSharing makes one change, and returns the number of the request or review that it concerns. A refusal wraps *Refused.
func (c *Client) changeSharing(ctx context.Context, what string, again retryPolicy, change *controlpb.ChangeSharingRequest) (uint64, error) {
	got, err := controlpb.NewSharingServiceClient(c.conn(again)).ChangeSharing(ctx, change)
	if err := changeError(what, again, got, err); err != nil {
		return 0, err
	}
	return got.GetNumber(), nil
}

// AcceptGrant accepts an offer or an unasked grant for its group. It fails if the grant has become wider than g. It needs admin, or member
// for the group.
func (c *Client) AcceptGrant(ctx context.Context, g AccessGrant) error {
	_, err := c.changeSharing(ctx, "accept grant "+g.Name, always,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Accept{Accept: g.proto()}})
	return err
}

// millisOrZero is the inverse of timeOrZero.
func millisOrZero(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// Reminders lists what needs the caller's attention.
type Reminders struct {
	Ends            []GrantEnd  `json:"ends,omitempty"` // within 14 days, soonest first; at most 200
	TotalEnds       int32       `json:"total_ends"`
	WaitingRequests int32       `json:"waiting_requests"`
	Reviews         []DueReview `json:"reviews,omitempty"` // due within 14 days or missed, soonest first
	Ended           []GrantEnd  `json:"ended,omitempty"`   // expired within the last 14 days, with nothing in their place; at most 200
}

// GrantEnd is a grant that ends soon.
type GrantEnd struct {
	Grant   AccessGrant `json:"grant"`
	Days    int32       `json:"days"`              // it ends within 14, 3 or 1 days
	Renewal uint64      `json:"renewal,omitempty"` // a request that waits for a decision
}

// DueReview says when the access to a share is to be reviewed.
type DueReview struct {
	Share string    `json:"share"`
	Due   time.Time `json:"due"`
}

// Reminders reads the ends of grants, the waiting requests and the due reviews that the caller may see. Agents see those of their group.
func (c *Client) Reminders(ctx context.Context) (Reminders, error) {
	got, err := controlpb.NewSharingServiceClient(c.conn(always)).Reminders(ctx, &controlpb.RemindersRequest{})
	if err != nil {
		return Reminders{}, fmt.Errorf("ask which grants end: %w", err)
	}
	r := Reminders{TotalEnds: got.GetTotalEnds(), WaitingRequests: got.GetWaitingRequests()}
	for _, e := range got.GetEnds() {
		g := accessGrantOf(e.GetGrant())
		g.Unasked = e.GetUnasked()
		r.Ends = append(r.Ends, GrantEnd{g, e.GetDays(), e.GetRenewal()})
	}
	for _, e := range got.GetEnded() {
		r.Ended = append(r.Ended, GrantEnd{Grant: accessGrantOf(e.GetGrant()), Renewal: e.GetRenewal()})
	}
	for _, d := range got.GetReviews() {
		r.Reviews = append(r.Reviews, DueReview{d.GetShare(), timeOrZero(d.GetDue())})
	}
	return r, nil
}

// grantEnds is an agent's metric of the grants that its group is about to lose, as of the last heartbeat.
type grantEnds struct {
	grants atomic.Pointer[[]*controlpb.Grant]
}

var grantEndDesc = prometheus.NewDesc("isthmus_grant_end_timestamp_seconds",
	"When a grant of this agent's group ends: for the 10 that end first within 14 days, and for 10 that have expired in the last 14 days.", []string{"grant", "share"}, nil)

// Describe implements prometheus.Collector.
func (*grantEnds) Describe(ch chan<- *prometheus.Desc) { ch <- grantEndDesc }

// Collect implements prometheus.Collector.
func (e *grantEnds) Collect(ch chan<- prometheus.Metric) {
	if grants := e.grants.Load(); grants != nil {
		for _, g := range *grants {
			ch <- prometheus.MustNewConstMetric(grantEndDesc, prometheus.GaugeValue, float64(g.GetUntil())/1000, g.GetName(), g.GetShare())
		}
	}
}
