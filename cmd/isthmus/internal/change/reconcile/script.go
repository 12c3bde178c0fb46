package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// script lists the steps that make some changes. The same steps run on the copy of the state and at the cluster.
type script struct {
	base, target world // before the steps, and with all that they put
	steps        []*step

	current object                            // whose steps are being added
	joint   map[id]*step                      // the step of a share with its roles, or of all rules of a group
	roles   map[string][]*controlpb.ShareRole // of base, by share
	granted map[[2]string]bool                // of target, by group and share; nil: not needed yet
}

type step struct {
	of      []object
	command *controlpb.Command // as the leader would write it; nil for a lasting object
	send    call               // nil: the command goes in one request with its neighbours
}

type call func(context.Context, *cli.Operator) error

func newScript(base, target world, changes []*Change) *script {
	s := &script{base: base, target: target, joint: map[id]*step{}, roles: map[string][]*controlpb.ShareRole{}}
	for _, r := range allOf[*role](base) {
		s.roles[r.share] = append(s.roles[r.share], r.proto())
	}
	for _, c := range changes {
		if s.current = c.object(); c.wanted != nil {
			c.wanted.put(s)
		} else {
			c.old.remove(s)
		}
	}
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
	x := &step{[]object{s.current}, command, send}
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
		x.of = append(x.of, s.current)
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

// run sends the steps, and adds the objects of those that succeed to done. It stops after the first request with a failure.
func (s *script) run(ctx context.Context, o *cli.Operator, done map[id]bool) error {
	for left := s.steps; len(left) > 0; {
		n := 1
		for left[0].send == nil && n < len(left) && reflect.TypeOf(left[n].command.GetOp()) == reflect.TypeOf(left[0].command.GetOp()) {
			n++
		}
		answers, err := send(ctx, o, left[:n])
		var faults clusterfile.Faults
		for i, why := range answers {
			faults.Add(left[i].fault(why))
			for _, x := range left[i].of {
				done[x.id()] = done[x.id()] || why == nil
			}
		}
		if err := errors.Join(faults.Err(), err); err != nil {
			return err
		}
		left = left[n:]
	}
	return nil
}

// send makes steps of one kind. It returns for each answered step why it was refused, or nil.
func send(ctx context.Context, o *cli.Operator, steps []*step) (answers []error, _ error) {
	switch first := steps[0]; {
	case first.send != nil:
		return []error{patiently(ctx, o, first.send)}, nil
	case first.command.GetCreateTopic() != nil:
		return createTopics(ctx, o, steps, false)
	}
	changes := make([]*controlpb.WallChange, len(steps))
	for i, x := range steps {
		changes[i] = x.command.GetChangeWalls().GetChange()
	}
	return o.Client.PutAll(ctx, changes)
}

// patiently repeats a call while an owner has made too many changes in a short time.
func patiently(ctx context.Context, o *cli.Operator, send call) error {
	for {
		err := send(ctx, o)
		if refused, ok := errors.AsType[*client.Refused](err); (!ok || refused.Code != kafka.ThrottlingQuotaExceeded) && schema.CodeOf(err) != schema.TooOften {
			return err
		}
		if !sched.Pause(ctx, time.Second) {
			return err
		}
	}
}

// topicsAtOnce keeps a request well below its time limit.
const topicsAtOnce = 1000

func createTopics(ctx context.Context, o *cli.Operator, steps []*step, onlyCheck bool) (answers []error, _ error) {
	for part := range slices.Chunk(steps, topicsAtOnce) {
		wanted := make([]topics.New, len(part))
		for i, x := range part {
			c := x.command.GetCreateTopic()
			wanted[i] = topics.New{Name: c.GetName(), Partitions: c.GetPartitions(), Configs: map[string]string{topic.ShareConfig: c.GetShare()}}
			maps.Copy(wanted[i].Configs, c.GetConfig())
		}
		got, err := topics.CreateAll(ctx, o, wanted, onlyCheck)
		if err != nil {
			return answers, err
		}
		for _, t := range got {
			answers = append(answers, cli.Refused("create topic "+t.Topic, t.ErrorCode, t.ErrorMessage))
		}
	}
	return answers, nil
}
