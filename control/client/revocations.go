package client

import (
	"context"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Revocation is what RevokeGroup has taken from a group, without unasked grants and Terraform's objects.
// An owner sees only the group and the time.
type Revocation struct {
	Group    string
	At       time.Time
	Grants   []AccessGrant
	Bindings []Binding // those of its agents, and those that made people its members
	Lifted   bool      // an undo has begun, or the group was invited again
}

// ClosedRole is a bucket role that was given a policy that denies everything.
type ClosedRole struct {
	Share, Group, Role, ARN string
	At                      time.Time // set by the control plane
}

func (w *AccessConfig) addRevocations(got *controlpb.WallsResponse) {
	for _, r := range got.GetRevocations() {
		x := Revocation{Group: r.GetGroup(), At: timeOrZero(r.GetAt()), Bindings: bindingsOf(r.GetBindings()), Lifted: r.GetLifted()}
		for _, g := range r.GetGrants() {
			x.Grants = append(x.Grants, accessGrantOf(g))
		}
		w.Revocations = append(w.Revocations, x)
	}
	for _, c := range got.GetClosedRoles() {
		w.ClosedRoles = append(w.ClosedRoles, ClosedRole{c.GetShare(), c.GetGroup(), c.GetRole(), c.GetRoleArn(), timeOrZero(c.GetAt())})
	}
}

// MarkRole tells the control plane that a bucket role was closed at its cloud, or is about to be opened again. It changes no access. It
// needs admin, or own for the share.
func (c *Client) MarkRole(ctx context.Context, r ClosedRole, closed bool) error {
	role := &controlpb.ClosedRole{Share: r.Share, Group: r.Group, Role: r.Role, RoleArn: r.ARN}
	change := &controlpb.WallChange{Change: &controlpb.WallChange_OpenRole{OpenRole: role}}
	if closed {
		change.Change = &controlpb.WallChange_CloseRole{CloseRole: role}
	}
	return c.change(ctx, "note the state of the role "+r.ARN, onceATerm, change)
}

// RestoreGroupButRoles is RestoreGroup, except that what RevokeRole has taken stays away.
func (c *Client) RestoreGroupButRoles(ctx context.Context, group string) error {
	return c.change(ctx, "restore group "+group, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_RestoreGroup{
		RestoreGroup: &controlpb.RevokeRole{Group: group, KeepRoles: true},
	}})
}

// ForgetRevocation deletes the record of a group's revocation. It changes no access.
func (c *Client) ForgetRevocation(ctx context.Context, group string) error {
	return c.change(ctx, "end the revocation of group "+group, onlyIfRefused, &controlpb.WallChange{Change: &controlpb.WallChange_ForgetRevocation{ForgetRevocation: group}})
}
