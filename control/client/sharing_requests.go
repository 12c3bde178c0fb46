package client

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Ask is what a group asks for.
type Ask struct {
	Group      string `json:"group"`
	Share      string `json:"share"`
	Access     string `json:"access"`          // fetch or produce
	Topic      string `json:"topic,omitempty"` // as in AccessGrant
	Prefix     bool   `json:"prefix,omitempty"`
	Partitions int32  `json:"partitions,omitempty"` // with produce: of the topic, if the approval has to create it; 0: one
	// Until is when the access shall end. Zero: 90 days from the approval, or from the end of the renewed grant if that is later.
	Until   time.Time `json:"until,omitzero"`
	Reason  string    `json:"reason,omitempty"`
	Contact string    `json:"contact,omitempty"`
	Renews  string    `json:"renews,omitempty"` // a grant. It sets Group, Share, Access, Topic and Prefix
}

// Request is a request for access, and what became of it.
type Request struct {
	Number uint64 `json:"number"`
	Ask
	AskedBy string    `json:"asked_by"`
	AskedAt time.Time `json:"asked_at"`
	State   string    `json:"state"` // asked, approved, refused or withdrawn
	// Stage is State or, once approved: bucket ready, reading, writing or ended.
	Stage     string    `json:"stage"`
	Missing   string    `json:"missing,omitempty"` // what keeps the group from using an approved request
	DecidedBy string    `json:"decided_by,omitempty"`
	DecidedAt time.Time `json:"decided_at,omitzero"`
	Answer    string    `json:"answer,omitempty"`
	Grant     string    `json:"grant,omitempty"`
	// Ends is the end as approved or shortened or, while the request waits, the end that an approval would give.
	Ends        time.Time `json:"ends,omitzero"`
	ShareTopics int32     `json:"share_topics"` // 0 if the caller may not see the share
	MayDecide   bool      `json:"may_decide"`   // the caller may approve and refuse
	// Details is only set by Client.Request, for callers that may decide.
	Details *RequestDetails `json:"details,omitempty"`
}

// RequestDetails is what an owner needs to decide on a request and to create the bucket's role.
type RequestDetails struct {
	Share        Share     `json:"share,omitzero"`          // with the roles of the request's group only; zero: there is no such share yet
	Bindings     []Binding `json:"bindings,omitempty"`      // of the group's agents
	OtherWriters []string  `json:"other_writers,omitempty"` // groups that may write to the share
	CreatesTopic bool      `json:"creates_topic,omitempty"`
}

// RequestQuery selects requests. Empty fields match all.
type RequestQuery struct {
	Group, Share string
	Waiting      bool   // only those without a decision
	Before       uint64 // the last number of the previous page
	Limit        int32  // 0: 50; at most 1,000
}

// Requests lists the requests that the caller may see, newest first. more is true if others follow the last one.
func (c *Client) Requests(ctx context.Context, q RequestQuery) (all []Request, more bool, err error) {
	ask := &controlpb.ListRequestsRequest{Group: q.Group, Share: q.Share, Waiting: q.Waiting, Before: q.Before, Limit: q.Limit}
	got, err := controlpb.NewSharingServiceClient(c.conn(always)).ListRequests(ctx, ask)
	if err != nil {
		return nil, false, fmt.Errorf("list requests: %w", err)
	}
	for _, p := range got.GetRequests() {
		all = append(all, requestOf(p))
	}
	return all, got.GetMore(), nil
}

// Request reads one request. The error for one that doesn't exist, or that the caller may not see, wraps *Refused.
func (c *Client) Request(ctx context.Context, number uint64) (Request, error) {
	got, err := controlpb.NewSharingServiceClient(c.conn(always)).ListRequests(ctx, &controlpb.ListRequestsRequest{Number: number})
	if err != nil {
		return Request{}, fmt.Errorf("read request %d: %w", number, err)
	}
	if number == 0 || len(got.GetRequests()) == 0 {
		return Request{}, &Refused{kafka.ResourceNotFound, fmt.Sprintf("there is no request %d that you may see: isthmus request list shows them", number)}
	}
	p := got.GetRequests()[0]
	r := requestOf(p)
	if !r.MayDecide {
		return r, nil
	}
	r.Details = &RequestDetails{OtherWriters: p.GetOtherWriters(), CreatesTopic: p.GetCreatesTopic()}
	if p.GetShare() != nil {
		r.Details.Share = shareOf(p.GetShare())
	}
	for _, b := range p.GetBindings() {
		r.Details.Bindings = append(r.Details.Bindings, Binding{
			Name: b.GetName(), Group: b.GetGroup(), Roles: b.GetRoles(), Shares: b.GetShares(),
			Match: matchOf(b.GetMatch()),
		})
	}
	return r, nil
}

func requestOf(p *controlpb.RequestProgress) Request {
	r, a := p.GetRequest(), p.GetRequest().GetAsk()
	return Request{
		Number: r.GetNumber(),
		Ask: Ask{
			Group: a.GetGroup(), Share: a.GetShare(), Access: a.GetAccess(), Topic: a.GetTopic(), Prefix: a.GetPrefix(), Partitions: a.GetPartitions(),
			Until: timeOrZero(a.GetUntil()), Reason: a.GetReason(), Contact: a.GetContact(), Renews: a.GetRenews(),
		},
		AskedBy: r.GetAskedBy(), AskedAt: timeOrZero(r.GetAskedAt()), State: r.GetState(), Stage: p.GetStage(), Missing: p.GetMissing(),
		DecidedBy: r.GetDecidedBy(), DecidedAt: timeOrZero(r.GetDecidedAt()), Answer: r.GetAnswer(), Grant: r.GetGrant(),
		Ends: timeOrZero(p.GetEnds()), ShareTopics: p.GetShareTopics(), MayDecide: p.GetMayDecide(),
	}
}

// CreateRequest asks for access, or for the renewal of a grant, and returns the request's number. If the group waits for the
// same access already, the new request replaces that one. It needs admin, or member for the group.
func (c *Client) CreateRequest(ctx context.Context, a Ask) (uint64, error) {
	ask := &controlpb.Ask{
		Group: a.Group, Share: a.Share, Access: a.Access, Topic: a.Topic, Prefix: a.Prefix, Partitions: a.Partitions,
		Until: millisOrZero(a.Until), Reason: toUTF8(a.Reason), Contact: toUTF8(a.Contact), Renews: a.Renews,
	}
	return c.changeSharing(ctx, "ask for access", onceATerm, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Ask{Ask: ask}})
}

// Approval approves a request. For a request that is approved already, it only sets BucketReady.
type Approval struct {
	Number      uint64
	Until       time.Time // zero: as asked
	Answer      string
	BucketReady bool // the bucket's role exists, or none is needed
	// Mirror, of MirrorShare, is granted instead of its source. Create it first: a control plane without mirrors ignores both.
	Mirror, MirrorShare string
}

// ApproveRequest gives the grant of a request, and creates its topic if it is to write to a new one. It needs admin, or own for the share.
func (c *Client) ApproveRequest(ctx context.Context, a Approval) error {
	approve := &controlpb.Approve{
		Number: a.Number, Until: millisOrZero(a.Until), Answer: toUTF8(a.Answer), BucketReady: a.BucketReady,
		Mirror: toUTF8(a.Mirror), MirrorShare: toUTF8(a.MirrorShare),
	}
	_, err := c.changeSharing(ctx, fmt.Sprintf("approve request %d", a.Number), onceATerm,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Approve{Approve: approve}})
	return err
}

// RefuseRequest refuses a request, with a reason that the group sees. It needs admin, or own for the share.
func (c *Client) RefuseRequest(ctx context.Context, number uint64, reason string) error {
	_, err := c.changeSharing(ctx, fmt.Sprintf("refuse request %d", number), onlyIfRefused,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Refuse{Refuse: &controlpb.CloseRequest{Number: number, Answer: toUTF8(reason)}}})
	return err
}

// WithdrawRequest takes back a request that waits. It needs admin, or member for the group.
func (c *Client) WithdrawRequest(ctx context.Context, number uint64) error {
	_, err := c.changeSharing(ctx, fmt.Sprintf("withdraw request %d", number), onlyIfRefused,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Withdraw{Withdraw: &controlpb.CloseRequest{Number: number}}})
	return err
}
