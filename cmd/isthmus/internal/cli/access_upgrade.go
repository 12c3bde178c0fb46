package cli

import (
	"errors"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

var errChecksNoFilter = errors.New("a control node still has version 0.6, which can't tell whether this would bypass a filter: upgrade all control nodes first")

// checkFiltersAreGuarded refuses a request that could bypass a filter while the control plane is too old to refuse it. Taking access away
// always passes.
func checkFiltersAreGuarded(f *reach.Facts, request any) error {
	if f == nil || f.Encrypts {
		return nil
	}
	var gives, addsFilter bool
	switch r := request.(type) {
	case *controlpb.ChangeRequest:
		gives = slices.ContainsFunc(append([]*controlpb.WallChange{r.GetChange()}, r.GetMore()...), func(c *controlpb.WallChange) bool {
			return c.GetRestoreGrant() != "" || c.GetRestoreGroup() != nil || showsMore(f, c.GetPutGrant())
		})
	case *controlpb.InviteAccountRequest:
		gives = showsMore(f, r.GetGrant())
	case *controlpb.ChangeSharingRequest:
		gives = r.GetApprove() != nil
	case *controlpb.ChangeMirrorRequest:
		first := r.GetAlter().GetSettings().GetFilter() != nil && r.GetAlter().GetWas().GetFilter() == nil
		gives, addsFilter = r.GetCreate().GetSource() != "" && r.GetCreate().GetKafka() == "", first || r.GetCreate().GetSettings().GetFilter() != nil
	}
	if addsFilter || (gives && slices.ContainsFunc(f.Mirrors, func(m mirrortext.Mirror) bool { return m.Filter != nil })) {
		return errChecksNoFilter
	}
	return nil
}

// showsMore reports whether a grant lets its group read more than the one that it replaces.
func showsMore(f *reach.Facts, g *controlpb.Grant) bool {
	if !slices.Contains([]string{controlpb.RoleFetch, controlpb.RoleJobs, controlpb.AccessTable}, g.GetAccess()) {
		return false
	}
	return !slices.ContainsFunc(f.Grants, func(have client.AccessGrant) bool {
		same := have.Name == g.GetName() && have.Group == g.GetGroup() && have.Share == g.GetShare() && have.Access == g.GetAccess()
		within := have.Topic == "" || (have.Topic == g.GetTopic() && have.Prefix == g.GetPrefix())
		return same && within && (have.Until.IsZero() || (g.GetUntil() != 0 && g.GetUntil() <= have.Until.UnixMilli()))
	})
}
