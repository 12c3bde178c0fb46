package bucketroles

import (
	"errors"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// ErrUnguarded refuses to give access during an upgrade. Until it is over, nothing would refuse a grant that bypasses a filter.
var ErrUnguarded = errors.New("a control node still has version 0.6, which can't tell whether new access bypasses a filter: " +
	"upgrade all control nodes first. Taking access away works meanwhile")

// checkGuarded refuses a request that gives access while the control plane is too old to check it, or nobody knows whether it is.
func (w *watch) checkGuarded(request any) error {
	switch {
	case w.before != nil && !w.before.Encrypts && givesRecords(w.before, request):
		return ErrUnguarded
	case w.unread != nil && !errors.Is(w.unread, client.ErrDenied) && givesRecords(&reach.Map{}, request):
		return w.unread
	}
	return nil
}

// givesRecords reports whether a request may let a group read more than it does.
func givesRecords(f *reach.Map, request any) bool {
	switch r := request.(type) {
	case *controlpb.ChangeRequest:
		return slices.ContainsFunc(append([]*controlpb.WallChange{r.GetChange()}, r.GetMore()...), func(c *controlpb.WallChange) bool {
			return c.GetRestoreGrant() != "" || c.GetRestoreGroup() != nil || showsMore(f, c.GetPutGrant())
		})
	case *controlpb.InviteAccountRequest:
		return true
	case *controlpb.ChangeSharingRequest:
		return r.GetApprove() != nil
	case *controlpb.ChangeMirrorRequest:
		first := r.GetAlter().GetSettings().GetFilter() != nil && r.GetAlter().GetWas().GetFilter() == nil
		return first || (r.GetCreate() != nil && r.GetCreate().GetKafka() == "")
	}
	return false
}

// showsMore reports whether a grant lets its group read more than the one that it replaces.
func showsMore(f *reach.Map, g *controlpb.Grant) bool {
	if !slices.Contains([]string{controlpb.RoleFetch, controlpb.RoleJobs, controlpb.AccessTable}, g.GetAccess()) {
		return false
	}
	return !slices.ContainsFunc(f.Grants, func(have client.AccessGrant) bool {
		same := have.Name == g.GetName() && have.Group == g.GetGroup() && have.Share == g.GetShare() && have.Access == g.GetAccess()
		within := have.Topic == "" || (have.Topic == g.GetTopic() && have.Prefix == g.GetPrefix())
		return same && within && (have.Until.IsZero() || (g.GetUntil() != 0 && g.GetUntil() <= have.Until.UnixMilli()))
	})
}
