package client

import (
	"context"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// ResumeGroup lets a group in again that a restore has suspended.
func (c *Client) ResumeGroup(ctx context.Context, group string) error {
	return c.change(ctx, "resume group "+group, onceATerm, &controlpb.WallChange{Change: &controlpb.WallChange_ResumeGroup{ResumeGroup: group}})
}

// ResumePeople does the same for all bindings of people and their tools.
func (c *Client) ResumePeople(ctx context.Context) error {
	return c.change(ctx, "resume people", onceATerm, &controlpb.WallChange{Change: &controlpb.WallChange_ResumePeople{ResumePeople: true}})
}
