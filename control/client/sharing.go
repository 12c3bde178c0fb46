package client

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// callSharing makes one call of the sharing service. The error wraps ErrOlder if the control plane doesn't have that service.
func callSharing[Q, A any](ctx context.Context, c *Client, method string, again retryPolicy, ask Q,
	call func(controlpb.SharingServiceClient, context.Context, Q, ...grpc.CallOption) (A, error),
) (got A, err error) {
	err = c.do(ctx, method, again, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = call(controlpb.NewSharingServiceClient(n.conn), ctx, ask, grpc.Trailer(trailer))
		return err
	})
	return got, err
}

// changeSharing makes one change, and returns the number of the request or review that it concerns. A refusal wraps *Refused.
func (c *Client) changeSharing(ctx context.Context, what string, again retryPolicy, change *controlpb.ChangeSharingRequest) (uint64, error) {
	got, err := callSharing(ctx, c, "ChangeSharing", again, change, controlpb.SharingServiceClient.ChangeSharing)
	switch {
	case err != nil && again == onlyIfRefused && errors.Is(err, ErrUnavailable):
		return 0, fmt.Errorf("%s: %w (it may have been done: check before you try again)", what, err)
	case err != nil:
		return 0, fmt.Errorf("%s: %w", what, err)
	case got.GetError() != 0:
		return 0, fmt.Errorf("%s: %w", what, &Refused{int16(got.GetError()), got.GetReason()})
	}
	return got.GetNumber(), nil
}

// AcceptGrant accepts an offer or an unasked grant for its group. It fails if the grant has become wider than g. It needs admin, or member
// for the group.
func (c *Client) AcceptGrant(ctx context.Context, g AccessGrant) error {
	_, err := c.changeSharing(ctx, "accept grant "+g.Name, always,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Accept{Accept: g.Put().GetPutGrant()}})
	return err
}

// millisOrZero is the inverse of timeOrZero.
func millisOrZero(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

func accessGrantOf(g *controlpb.Grant) AccessGrant {
	return AccessGrant{
		Name: g.GetName(), Group: g.GetGroup(), Share: g.GetShare(), Access: g.GetAccess(), Topic: g.GetTopic(),
		Prefix: g.GetPrefix(), Create: g.GetCreate(), Until: timeOrZero(g.GetUntil()), ConsumerGroup: g.GetConsumerGroup(),
	}
}

// Reminders lists what needs the caller's attention.
type Reminders struct {
	Ends            []GrantEnd  `json:"ends,omitempty"` // within 14 days, soonest first; at most 200
	TotalEnds       int32       `json:"total_ends"`
	WaitingRequests int32       `json:"waiting_requests"`
	Reviews         []DueReview `json:"reviews,omitempty"` // due within 14 days or missed, soonest first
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
	got, err := callSharing(ctx, c, "Reminders", always, &controlpb.RemindersRequest{}, controlpb.SharingServiceClient.Reminders)
	if err != nil {
		return Reminders{}, fmt.Errorf("ask which grants end: %w", err)
	}
	r := Reminders{TotalEnds: got.GetTotalEnds(), WaitingRequests: got.GetWaitingRequests()}
	for _, e := range got.GetEnds() {
		g := accessGrantOf(e.GetGrant())
		g.Unasked = e.GetUnasked()
		r.Ends = append(r.Ends, GrantEnd{g, e.GetDays(), e.GetRenewal()})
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
	"When a grant of this agent's group ends, for the 10 that end first within 14 days.", []string{"grant", "share"}, nil)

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
