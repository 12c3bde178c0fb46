package client

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// AuditQuery selects events. Empty fields match all.
type AuditQuery struct {
	Group, Share, Topic string
	Since, Until        time.Time // zero: no limit
	After               uint64    // the number of the last event seen
	Limit               int32     // maximum number of events; 0: as many as fit into an answer
}

// AuditSearch is an AuditQuery with further conditions and an order.
type AuditSearch struct {
	AuditQuery
	Before      uint64 // only events with lower numbers; 0: no limit
	Kinds       []string
	Contains    string // in any field and any letter case
	NewestFirst bool
}

// AuditEvent records who did what and when. Bytes and records are sums over an interval, by identity, topic and
// kind.
type AuditEvent struct {
	Number   uint64    `json:"number"`
	Time     time.Time `json:"time"` // the end of the interval for sums
	Kind     string    `json:"kind"` // login, denied, change, produce, fetch …
	Identity string    `json:"identity,omitempty"`
	Binding  string    `json:"binding,omitempty"`
	Group    string    `json:"group,omitempty"`
	Agent    string    `json:"agent,omitempty"`
	Grant    string    `json:"grant,omitempty"`
	Share    string    `json:"share,omitempty"`
	Topic    string    `json:"topic,omitempty"`
	Bytes    int64     `json:"bytes,omitempty"`
	Records  int64     `json:"records,omitempty"`
	Detail   string    `json:"detail,omitempty"`
}

// Audit reads events, oldest first. more is true if others may follow the last one.
func (c *Client) Audit(ctx context.Context, q AuditQuery) (events []AuditEvent, more bool, err error) {
	for next := (&AuditSearch{AuditQuery: q}); ; {
		if events, next, err = c.AuditPage(ctx, *next); err != nil || next == nil || len(events) > 0 {
			return events, next != nil, err
		}
	}
}

// AuditPage reads one page of events, and returns the search for the next page, or nil after the last. The control plane limits its
// work for a page, so one that is not the last may be empty. People get only the events that their rights let them see.
func (c *Client) AuditPage(ctx context.Context, q AuditSearch) (events []AuditEvent, next *AuditSearch, err error) {
	ask := &controlpb.AuditRequest{
		Group: q.Group, Share: q.Share, Topic: q.Topic, Limit: q.Limit, After: q.After,
		Before: q.Before, NewestFirst: q.NewestFirst, Kinds: q.Kinds, Contains: q.Contains, Resumable: true,
	}
	if !q.Since.IsZero() {
		ask.Since = q.Since.UnixMilli()
	}
	if !q.Until.IsZero() {
		ask.Until = q.Until.UnixMilli()
	}
	got, err := controlpb.NewWallsServiceClient(c.conn(always)).Audit(ctx, ask)
	if err != nil {
		return nil, nil, err
	}
	if !got.GetSearched() && (q.Before != 0 || q.NewestFirst || len(q.Kinds) > 0 || q.Contains != "") {
		return nil, nil, errors.New("the control plane is too old to search the audit by kind or text, or newest first: upgrade it")
	}
	for _, e := range got.GetEvents() {
		events = append(events, AuditEvent{
			Number: e.GetNumber(), Time: time.UnixMilli(e.GetTime()).UTC(), Kind: e.GetKind(), Identity: e.GetIdentity(),
			Binding: e.GetBinding(), Group: e.GetGroup(), Agent: e.GetAgent(), Grant: e.GetGrant(), Share: e.GetShare(),
			Topic: e.GetTopic(), Bytes: e.GetBytes(), Records: e.GetRecords(), Detail: e.GetDetail(),
		})
	}
	switch {
	case !got.GetMore():
		return events, nil, nil
	case q.NewestFirst:
		q.Before = got.GetReached()
	case got.GetSearched():
		q.After = got.GetReached()
	case len(events) == 0:
		return nil, nil, nil
	default:
		q.After = events[len(events)-1].Number
	}
	return events, &q, nil
}
