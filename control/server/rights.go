package server

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// rightsService serves controlpb.RightsService.
type rightsService struct {
	controlpb.UnimplementedRightsServiceServer
	*service
}

// Rights reports who the caller is and what it may do.
func (s *rightsService) Rights(ctx context.Context, _ *controlpb.RightsRequest) (*controlpb.RightsResponse, error) {
	who, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	answer := &controlpb.RightsResponse{Name: rights.Name, Admin: rights.Admin, View: rights.View, Own: rights.Own, Member: rights.Member, Open: who.Open}
	if who.Binding != "" {
		answer.Bindings = append([]string{who.Binding}, who.MoreBindings...)
	}
	return answer, nil
}

// authorizePerson checks that this node leads, and that the caller has any right. The call must then limit what it does and answers to
// these rights.
func (s *service) authorizePerson(ctx context.Context) (access.Caller, access.Rights, error) {
	return s.authorizeRights(ctx, access.CallPerson)
}

// authorizeRights is authorizePerson for a kind of call that has a row of its own in the table of permissions.
func (s *service) authorizeRights(ctx context.Context, kind access.CallKind) (who access.Caller, rights access.Rights, err error) {
	if who, err = s.authorizeCall(ctx, access.Call{Kind: kind}, 0); err == nil {
		s.node.Peek(func(st *control.State) { rights = st.Rights(who) })
	}
	return who, rights, err
}

// errNoRight refuses a call for which a person lacks a right, such as "admin, or own orders".
func errNoRight(r access.Rights, needs string) error {
	return fmt.Errorf("%w: %s: it needs a binding with %s (isthmus whoami shows your rights)", errDenied, r.Name, needs)
}

// maxBindingsOfPerson is how many bindings one person may match. Their names are in the token, which must fit into a cookie.
const maxBindingsOfPerson = 32

// bindPerson puts the bindings that a person matches into the claims. Claims.Binding is one with admin, if there is one.
func (s *service) bindPerson(c authority.Claims, means func(*controlpb.Binding) bool) (_ authority.Claims, why string) {
	var found []*controlpb.Binding
	why = inNoBinding
	s.read(func(st *control.State, visited func(int)) {
		for b := range st.Bindings() {
			switch visited(1); {
			case !means(b):
			case b.GetAdmin() || access.ForPeople(b):
				found = append(found, b)
			default:
				why = fmt.Sprintf("is bound by %s to group %s and is no operator", b.GetName(), b.GetGroup())
			}
		}
	})
	if len(found) == 0 {
		return c, why
	}
	first := max(0, slices.IndexFunc(found, (*controlpb.Binding).GetAdmin))
	c = withBinding(c, found[first])
	for i, b := range found {
		if i != first && access.ForPeople(b) { // nodes that don't know such bindings refuse tokens with More
			c.More = append(c.More, tokenBinding(b))
		}
	}
	switch {
	case len(c.More) < maxBindingsOfPerson:
	case c.Admin: // it needs no others, and must be able to remove them
		c.More = nil
	default:
		return c, fmt.Sprintf("matches %d bindings, at most %d are allowed: merge some with isthmus binding alter", len(c.More)+1, maxBindingsOfPerson)
	}
	return c, ""
}

// tokenBinding names a binding in Claims.More. It contains the hash of the match, so it becomes invalid when the match changes.
func tokenBinding(b *controlpb.Binding) string {
	return b.GetName() + "/" + base64.RawURLEncoding.EncodeToString(matchHash(b))
}

// stillBound returns the names of the bindings of Claims.More that still exist with the same match.
func stillBound(st *control.State, more []string) (names []string) {
	for _, given := range more {
		name, _, _ := strings.Cut(given, "/")
		if b, ok := st.Binding(name); ok && tokenBinding(b) == given {
			names = append(names, name)
		}
	}
	return names
}
