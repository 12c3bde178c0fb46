package demo

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// memberName is the person in the analytics account who asks for its access.
const memberName = "ana"

// Request is the latest request of group analytics, in sentences made from the control plane's record of it.
type Request struct {
	Number   uint64 `json:"number"`
	Asked    string `json:"asked"`
	Approved string `json:"approved"`
}

// requestAccess gets group analytics its grants: a member asks with her own login, and the operator approves and adds the levels.
func (w *accounts) requestAccess(ctx context.Context, c Cluster, reason string) error {
	err := w.operator.PutBinding(ctx, client.Binding{
		Name: memberName, Member: []string{analytics.name}, Match: client.Match{Method: identity.MethodSigV4, ARN: w.world.UserARN(analytics.account, memberName)},
	})
	if err != nil {
		return err
	}
	member, err := c.Person(w.member)
	if err != nil {
		return err
	}
	number, err := member.CreateRequest(ctx, client.Ask{Group: analytics.name, Share: shareName, Access: string(analytics.role), Reason: reason})
	if err = errors.Join(err, member.Close()); err != nil {
		return err
	}
	if err := w.operator.ApproveRequest(ctx, client.Approval{Number: number, BucketReady: true}); err != nil {
		return err
	}
	levels := client.AccessGrant{Name: analytics.name + "-" + levelTopic, Group: analytics.name, Share: privateShare, Access: string(analytics.role), Topic: levelTopic}
	if err := w.operator.PutGrant(ctx, levels); err != nil {
		return err
	}
	r, err := w.operator.Request(ctx, number)
	if err != nil {
		return err
	}
	w.request.Store(&Request{
		Number:   number,
		Asked:    fmt.Sprintf("%s asked that %s may read the share %s: %q", path.Base(r.AskedBy), r.Group, r.Share, r.Reason),
		Approved: fmt.Sprintf("the operator %s %s request %d, until %s", path.Base(r.DecidedBy), r.State, number, words.LastDay(r.Ends)),
	})
	return nil
}
