package reconcile

import (
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// script lists the steps that make some changes. The same steps run on the copy of the state and at the cluster.
type script struct {
	base, target world // before the steps, and with all that they put
	steps        []*step

	current *Change                           // whose steps are being added
	joint   map[id]*step                      // the step of a share with its roles, or of all rules of a group
	roles   map[string][]*controlpb.ShareRole // of base, by share
	granted map[[2]string]bool                // of target, by group and share; nil: not needed yet
}

type step struct {
	of      []object
	command *controlpb.Command // as the leader would write it; nil for a lasting object
	send    call               // nil: the command goes in one request with its neighbours
	at      position
}

type call func(context.Context, *cli.Operator) error

func newScript(base, target world, changes []*Change) *script {
	s := &script{base: base, target: target, joint: map[id]*step{}, roles: map[string][]*controlpb.ShareRole{}}
	for _, r := range allOf[*role](base) {
		s.roles[r.share] = append(s.roles[r.share], r.proto())
	}
	for _, c := range changes {
		if s.current = c; c.wanted != nil {
			c.wanted.put(s)
		} else {
			c.old.remove(s)
		}
	}
	s.order()
	return s
}

func (s *script) hasGrantIn(group, share string) bool {
	if s.granted == nil {
		s.granted = map[[2]string]bool{}
		for _, g := range allOf[*grant](s.target) {
			s.granted[[2]string{g.Group, g.Share}] = true
		}
	}
	return s.granted[[2]string{group, share}]
}

func (s *script) add(command *controlpb.Command, send call) *step {
	x := &step{of: []object{s.current.object()}, command: command, send: send}
	x.at = s.positionOf(s.current, x)
	s.steps = append(s.steps, x)
	return x
}

func (s *script) changeAccess(c *controlpb.WallChange) *step {
	return s.add(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, GossipKey: make([]byte, 32)}}}, nil)
}

func (s *script) changeUsers(c *controlpb.UsersChange, send call) {
	s.add(&controlpb.Command{Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: c}}}, send)
}

func (s *script) changeInvitations(c *controlpb.InvitationsChange, send call) {
	command := &controlpb.InvitationsCommand{Admin: true, Op: &controlpb.InvitationsCommand_Change{Change: c}}
	s.add(&controlpb.Command{Op: &controlpb.Command_Invitations{Invitations: command}}, send)
}

// join returns the command that several objects share. The first of them adds it.
func (s *script) join(key id, add func() *step) *controlpb.Command {
	if x := s.joint[key]; x != nil {
		x.of = append(x.of, s.current.object())
	} else {
		s.joint[key] = add()
	}
	return s.joint[key].command
}

// share has the script put a share of the target, and returns it for the caller to change its roles.
func (s *script) share(name string) *controlpb.Share {
	return s.join(id{shareKind, name}, func() *step {
		put := s.target[id{shareKind, name}].(*share).Share.Share().Put()
		put.GetPutShare().Roles = s.roles[name]
		return s.changeAccess(put)
	}).GetChangeWalls().GetChange().GetPutShare()
}

// rules returns the script's change of a group's ACLs and quotas, for the caller to extend. Clients see all of it or nothing.
func (s *script) rules(group string) *controlpb.ClientRulesChange {
	return s.join(authorizerID(group), func() *step {
		c := &controlpb.ClientRulesChange{Group: group}
		return s.add(&controlpb.Command{Op: &controlpb.Command_Acls{Acls: &controlpb.AclsCommand{Change: c}}}, func(ctx context.Context, o *cli.Operator) error {
			change := client.RulesChange{
				Group: group, Create: controlpb.DecodeACLs(c.GetCreate()), Delete: controlpb.DecodeACLs(c.GetDelete()),
				AddSuperUsers: c.GetAddSuperUsers(), RemoveSuperUsers: c.GetRemoveSuperUsers(), Quotas: controlpb.DecodeQuotas(c.GetQuotas()),
			}
			if c.Mode != nil {
				change.Mode = new(controlpb.DecodeMode(c.GetMode()))
			}
			return o.Client.ChangeACLs(ctx, change)
		})
	}).GetAcls().GetChange()
}

// fault names the step's entry in an error. nil stays nil.
func (x *step) fault(err error) error {
	o := x.of[0]
	if err != nil && o.At().Source == nil {
		return fmt.Errorf("delete %s: %w", o.id(), err)
	}
	return o.At().Fault("", err)
}
