package server

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/logins"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// usersService serves controlpb.UsersService.
type usersService struct {
	controlpb.UnimplementedUsersServiceServer
	*service
}

// Users lists who may log in. Members of a group see what counts in it, but not in which other groups. So do the owners of a guest.
func (s *usersService) Users(ctx context.Context, r *controlpb.UsersRequest) (*controlpb.UsersResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if rights.SeesAll() || (r.GetGroup() != "" && rights.ActsFor(r.GetGroup())) {
		return s.usersOf(rights, r.GetGroup()), nil
	}
	var guests []string
	s.node.Peek(func(st *control.State) { guests = st.GuestsOf(rights) })
	if guests = slices.DeleteFunc(guests, func(group string) bool { return r.GetGroup() != "" && group != r.GetGroup() }); len(guests) == 0 {
		return nil, errNoRight(rights, "admin or view, or member of the group that --group names")
	}
	answer := &controlpb.UsersResponse{}
	for _, group := range guests {
		proto.Merge(answer, s.usersOf(rights, group))
	}
	return answer, nil
}

// usersOf returns what a person may see of a group's logins. An empty name is all groups.
func (s *usersService) usersOf(rights access.Rights, group string) *controlpb.UsersResponse {
	var stored *controlpb.UsersResponse
	s.node.Peek(func(st *control.State) { stored = st.DescribeUsers(group) })
	answer := proto.CloneOf(stored)
	visible := func(groups *[]string) {
		if !rights.SeesAll() {
			*groups = []string{group}
		}
	}
	for _, u := range answer.GetUsers() {
		visible(&u.Groups)
		for _, x := range u.GetCredentials() {
			x.Lost = s.logins.Lost(u.GetName(), x)
			if x.Ciphertext = nil; !rights.Admin { // admins need the salt to set the same password again
				x.Salt = nil
			}
		}
	}
	for _, rule := range answer.GetRules() {
		visible(&rule.Groups)
	}
	for _, issuer := range answer.GetIssuers() {
		visible(&issuer.Groups)
	}
	answer.Listeners = s.clientListeners.sums(group, s.now()-s.config.Raft.Limits.Lease)
	return answer
}

// ChangeUsers creates, alters or deletes a user, a certificate rule or an issuer.
func (s *usersService) ChangeUsers(ctx context.Context, r *controlpb.ChangeUsersRequest) (*controlpb.ChangeUsersResponse, error) {
	who, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	own, err := s.limitToGuests(rights, r.GetChange())
	if err != nil {
		return nil, err
	}
	change, err := s.prepareUsersChange(r)
	if err != nil {
		return &controlpb.ChangeUsersResponse{Error: int32(kafka.InvalidRequest), Reason: err.Error()}, nil //nolint:nilerr // a refusal is an answer
	}
	switch same, err := s.keepCredentials(ctx, change.GetUser(), r.GetResalted()); {
	case err != nil:
		return nil, fmt.Errorf("compare the password: %w", err)
	case same:
		return &controlpb.ChangeUsersResponse{Restorable: s.seal != nil}, nil
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: change, By: identityOf(who), Own: own}}})
	if err != nil {
		return nil, fmt.Errorf("change who may log in: %w", err)
	}
	return &controlpb.ChangeUsersResponse{Error: int32(results[0].Code), Reason: results[0].Reason, Restorable: s.seal != nil}, nil
}

// limitToGuests is limitToOwner for a change of who may log in.
func (s *service) limitToGuests(r access.Rights, change *controlpb.UsersChange) (own []string, err error) {
	if r.Admin {
		return nil, nil
	}
	var reason string
	hasGuests := false
	s.node.Peek(func(st *control.State) {
		reason, hasGuests = st.CheckOwnersUsers(r.Own, change), len(st.GuestsOf(r)) > 0
	})
	switch now := s.clock(); {
	case !hasGuests:
		return nil, errNoRight(r, "admin")
	case reason != "":
		return nil, fmt.Errorf("%w: %s", errDenied, reason)
	case !s.changesOf(r, now).AllowN(now, 1):
		return nil, errChangesTooOften(r)
	}
	return r.Own, nil
}

// keepCredentials takes the credentials out of a change that are for the password that the user has, because storing them would close its
// connections. It reports whether that leaves nothing to change.
func (s *service) keepCredentials(ctx context.Context, c *controlpb.UserChange, resalted []*controlpb.NewPassword) (same bool, err error) {
	if len(c.GetSet()) == 0 || len(resalted) == 0 {
		return false, nil
	}
	var old *controlpb.User
	var code int16
	if err := s.node.View(ctx, func(st *control.State) { old, code, _ = st.UserToChange(c) }); err != nil || code != 0 { // the command says why
		return false, err
	}
	c.Set = slices.DeleteFunc(c.GetSet(), func(x *controlpb.ScramCredential) bool {
		return slices.ContainsFunc(resalted, func(p *controlpb.NewPassword) bool {
			return p.GetMechanism() == x.GetMechanism() && s.logins.Has(old, p)
		})
	})
	return len(c.GetSet())+len(c.GetGroups())+len(c.GetRemove()) == 0 && !c.GetDelete(), nil
}

// prepareUsersChange checks what the state doesn't, and encrypts new passwords.
func (s *service) prepareUsersChange(r *controlpb.ChangeUsersRequest) (change *controlpb.UsersChange, err error) {
	const most = 64 << 10
	if size := proto.Size(r); size > most {
		return nil, fmt.Errorf("the change has %d bytes, at most %d are allowed", size, most)
	}
	change = proto.CloneOf(r.GetChange())
	switch c := change.GetChange().(type) {
	case *controlpb.UsersChange_PutRule:
		return change, logins.CheckRule(c.PutRule)
	case *controlpb.UsersChange_PutIssuer:
		return change, logins.CheckIssuer(c.PutIssuer)
	case *controlpb.UsersChange_User:
		c.User.Set = nil
		for _, p := range r.GetPasswords() {
			sealed, err := s.sealPassword(c.User.GetName(), p)
			if err != nil {
				return nil, err
			}
			c.User.Set = append(c.User.Set, sealed)
		}
	}
	return change, nil
}
