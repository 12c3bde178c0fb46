package client

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// GrantsSeen is the access of a group with which a caller has planned. A change that has it is refused if that access has changed since.
// A control plane ignores it until all its nodes have this version.
type GrantsSeen struct {
	Group   string
	Grants  []AccessGrant // in the shares that the caller decides about. An offer stands for the grant with its name
	Revoked time.Time     // zero: the caller has seen no revocation
}

// Digest is equal for equal grants, in any order.
func (s *GrantsSeen) Digest() []byte {
	all := make([]*controlpb.Grant, len(s.Grants))
	for i, g := range s.Grants {
		all[i] = g.proto()
	}
	return controlpb.DigestOfGrants(all)
}

func (s *GrantsSeen) proto() *controlpb.GrantsSeen {
	if s == nil {
		return nil
	}
	seen := &controlpb.GrantsSeen{Group: s.Group, Digest: s.Digest()}
	if !s.Revoked.IsZero() {
		seen.Revoked = s.Revoked.UnixMilli()
	}
	return seen
}

// CheckedChange is a change of the access config that is refused if a group's access differs from Was.
type CheckedChange struct {
	What   string // names it in an error
	Change *controlpb.WallChange
	Was    *GrantsSeen
}

// ChangeIfUnchanged makes up to controlpb.MaxCheckedChanges changes in order, in one write. If each expects what the one before leaves, none
// follows a refused one. It returns how many were made before that.
func (c *Client) ChangeIfUnchanged(ctx context.Context, changes ...CheckedChange) (made int, _ error) {
	r := &controlpb.ChangeRequest{Change: changes[0].Change, Was: changes[0].Was.proto()}
	for _, x := range changes[1:] {
		r.More, r.MoreWas = append(r.More, x.Change), append(r.MoreWas, x.Was.proto())
	}
	got, err := controlpb.NewWallsServiceClient(c.conn(onceATerm)).Change(ctx, r)
	answers := append([]*controlpb.ChangeResponse{got}, got.GetMore()...)
	if err == nil && len(answers) != len(changes) {
		err = fmt.Errorf("the control plane has answered for %d of %d changes", len(answers), len(changes))
	}
	for i, x := range changes {
		if err := changeError(x.What, onceATerm, answers[i], err); err != nil {
			return i, err
		}
	}
	return len(changes), nil
}
