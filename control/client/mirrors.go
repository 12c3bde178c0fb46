package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// ChangeMirror creates, alters, deletes or promotes mirrors, or changes what they take from their sources. A refusal wraps *Refused.
func (c *Client) ChangeMirror(ctx context.Context, r *controlpb.ChangeMirrorRequest) error {
	got, err := controlpb.NewMirrorsServiceClient(c.conn(onceATerm)).ChangeMirror(ctx, safeForOlder(withoutOldValues(r)))
	if err != nil {
		return err
	}
	return refusalOf(got)
}

// withoutOldValues leaves the values of a mirror's present lists out of an alteration. Their names stand for them, and a request has room
// only for the new ones.
func withoutOldValues(r *controlpb.ChangeMirrorRequest) *controlpb.ChangeMirrorRequest {
	if len(r.GetAlter().GetWas().GetFilter().GetLists()) > 0 {
		r = proto.CloneOf(r)
		r.GetAlter().Was = mirroring.WithoutValues(r.GetAlter().GetWas())
	}
	return r
}

// safeForOlder wraps a change that an older leader would misread, so that such a leader refuses it.
func safeForOlder(r *controlpb.ChangeMirrorRequest) *controlpb.ChangeMirrorRequest {
	create, alter := r.GetCreate(), r.GetAlter()
	var newer *controlpb.NewerMirrorChange
	switch {
	case create.GetStart() != 0:
		newer = &controlpb.NewerMirrorChange{CreateWithStart: create}
	case alter.GetHistory() || alter.GetStart() != 0:
		newer = &controlpb.NewerMirrorChange{AlterRecords: alter}
	case len(create.GetStarts()) > 0 || cmp.Or(create.GetSettings(), alter.GetSettings()).GetFilter().GetEnvelope() != "":
		newer = &controlpb.NewerMirrorChange{Create: create, Alter: alter}
	default:
		return r
	}
	return &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Newer{Newer: newer}}
}

// ListMirrors describes all mirrors that the caller sees, or the mirror with a name if the caller sees it.
func (c *Client) ListMirrors(ctx context.Context, topic string) (*controlpb.ListMirrorsResponse, error) {
	all, r := &controlpb.ListMirrorsResponse{}, &controlpb.ListMirrorsRequest{Topic: topic}
	for {
		got, err := controlpb.NewMirrorsServiceClient(c.conn(always)).ListMirrors(ctx, r)
		if err != nil {
			return nil, fmt.Errorf("list mirrors: %w", err)
		}
		all.Mirrors, all.Groups = append(all.Mirrors, got.GetMirrors()...), append(all.Groups, got.GetGroups()...)
		all.Followed = append(all.Followed, got.GetFollowed()...)
		if r.After = got.GetNext(); r.GetAfter() == "" {
			return all, nil
		}
	}
}

// MirrorLists returns the lists of a mirror's filter with their values, if the caller sees its conditions.
func (c *Client) MirrorLists(ctx context.Context, topic string) (lists []*mirrorpb.List, _ error) {
	got, err := controlpb.NewMirrorsServiceClient(c.conn(always)).ListMirrors(ctx, &controlpb.ListMirrorsRequest{Topic: topic, Lists: true})
	if err != nil {
		return nil, fmt.Errorf("read the lists of mirror %s: %w", topic, err)
	}
	for _, x := range got.GetMirrors() {
		lists = x.GetMirror().GetSettings().GetFilter().GetLists()
	}
	return lists, nil
}

// AskSource looks at a Kafka cluster through an agent of a group. The answer's fault becomes the error.
func (c *Client) AskSource(ctx context.Context, group string, q *mirrorpb.Question) (*mirrorpb.Answer, error) {
	got, err := controlpb.NewMirrorsServiceClient(c.conn(always)).AskSource(ctx, &controlpb.AskSourceRequest{Group: group, Question: q})
	if fault := got.GetAnswer().GetFault(); fault != "" {
		return nil, errors.New(printable.Line(fault))
	}
	return got.GetAnswer(), err
}

// PollMirrors sends an agent's report, and returns what the agent is to copy.
func (c *Client) PollMirrors(ctx context.Context, r *mirrorpb.Report) (*mirrorpb.Work, error) {
	var got *controlpb.PollMirrorsResponse
	err := c.do(ctx, "PollMirrors", alwaysInAnySession, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewMirrorsServiceClient(n.conn).PollMirrors(ctx, &controlpb.PollMirrorsRequest{Session: c.Session(), Report: r}, grpc.Trailer(trailer))
		return err
	})
	return got.GetWork(), err
}
