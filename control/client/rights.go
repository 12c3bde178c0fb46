package client

import (
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Rights says who the caller is and what it may do. Tools use it to decide what to offer. The control plane checks each call itself.
type Rights struct {
	Name     string   `json:"name"`     // as in the audit
	Bindings []string `json:"bindings"` // none: the cluster is open, or the caller has an operator's certificate
	Open     bool     `json:"open"`     // admitted without a login, because the cluster has no bindings
	Admin    bool     `json:"admin"`
	View     bool     `json:"view"`
	Own      []string `json:"own"`    // shares
	Member   []string `json:"member"` // groups
}

// Rights asks the leader for the caller's rights.
func (c *Client) Rights(ctx context.Context) (Rights, error) {
	got, err := controlpb.NewRightsServiceClient(c.conn(always)).Rights(ctx, &controlpb.RightsRequest{})
	if err != nil {
		return Rights{}, err
	}
	return Rights{
		Name: got.GetName(), Bindings: append([]string{}, got.GetBindings()...), Open: got.GetOpen(), Admin: got.GetAdmin(), View: got.GetView(),
		Own: append([]string{}, got.GetOwn()...), Member: append([]string{}, got.GetMember()...),
	}, nil
}

// SeesAll reports whether nothing but secrets is hidden from the caller.
func (r Rights) SeesAll() bool { return r.Admin || r.View }

// Decides reports whether the caller may change the grants, topics and bucket roles of a share.
func (r Rights) Decides(share string) bool { return r.Admin || slices.Contains(r.Own, share) }

// ActsFor reports whether the caller may act in the name of a group.
func (r Rights) ActsFor(group string) bool { return r.Admin || slices.Contains(r.Member, group) }

// SignOn tells the leader that the person of this client's token has just signed on to a console.
func (c *Client) SignOn(ctx context.Context) error {
	_, err := controlpb.NewRightsServiceClient(c.conn(always)).SignOn(ctx, &controlpb.SignOnRequest{})
	return err
}

// SignOut makes the leader refuse this client's token, which must be from a sign-on.
func (c *Client) SignOut(ctx context.Context) error {
	_, err := controlpb.NewRightsServiceClient(c.conn(always)).SignOut(ctx, &controlpb.SignOutRequest{})
	return err
}
