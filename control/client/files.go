package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// FileFacts reads what isthmus export, diff and apply need beside the objects. It needs admin, view or own.
func (c *Client) FileFacts(ctx context.Context) (*controlpb.FileFactsResponse, error) {
	return controlpb.NewFilesServiceClient(c.conn(always)).FileFacts(ctx, &controlpb.FileFactsRequest{})
}

// CheckChanges returns for each change why the leader would not write it to the log, or "". It needs admin or own.
func (c *Client) CheckChanges(ctx context.Context, r *controlpb.CheckChangesRequest) (reasons []string, err error) {
	got, err := controlpb.NewFilesServiceClient(c.conn(always)).CheckChanges(ctx, r)
	if n := len(r.GetAccess()) + len(r.GetLogins()) + len(r.GetIssuers()); err == nil && len(got.GetReasons()) != n {
		return nil, fmt.Errorf("%w: %d answers for %d changes", ErrInternal, len(got.GetReasons()), n)
	}
	return got.GetReasons(), err
}

// SetLabels notes which files have created objects of a share. Without a share, the objects are those that only admins change.
func (c *Client) SetLabels(ctx context.Context, share string, labels []*controlpb.Label) error {
	for part := range slices.Chunk(labels, controlpb.LabelsAtOnce) {
		got, err := controlpb.NewFilesServiceClient(c.conn(always)).SetLabels(ctx, &controlpb.SetLabelsRequest{Labels: &controlpb.Labels{Share: share, Labels: part}})
		if err := changeError("note which files have created the objects", always, got, err); err != nil {
			return err
		}
	}
	return nil
}
