package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// Copy is a control.State on which changes are tried. With the type itself in its signatures, this package would make all its importers
// compile the state's generic types again.
type Copy interface {
	Apply(*controlpb.Command) control.Result
	DescribeAccessConfig() *controlpb.WallsResponse
	ClientRules(group string) *access.ClientRules
}

// emptyState returns a state on which changes can be tried. It has no limits, and its time is so early that no grant has ended.
func emptyState() Copy {
	limits := base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: "copy", Incarnation: 1}
	limits.MaxNames, limits.MaxGrants, limits.MaxBindings = math.MaxUint16, math.MaxInt32, math.MaxInt32
	limits.MaxTopics, limits.MaxPartitions = math.MaxInt32, math.MaxInt32
	state := control.NewState(limits)
	state.Apply(&controlpb.Command{Time: 1, Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}})
	return state
}

// copyState returns a state with the cluster's objects and limits. A cluster may have objects that couldn't be created today, such as a
// binding with a role that its group has lost since. The copy lacks those, so only the cluster can check what refers to them.
func (x *Cluster) copyState() (_ Copy, lacks map[id]bool) {
	state, lacks := emptyState(), map[id]bool{}
	var all []*Change
	for _, o := range x.objects.sorted() {
		if !o.id().kind.lasts() {
			all = append(all, &Change{wanted: o})
		}
	}
	x.objects.sortChanges(all)
	for _, s := range newScript(nil, x.objects, all).steps {
		if g, is := s.of[0].(*grant); is && g.Waits {
			s.command.GetChangeWalls().Own = []string{g.Share}
		}
		if state.Apply(s.command).Code != 0 {
			lacks[s.of[0].id()] = true
			if isMirror(s.of[0]) { // its grant has ended, or its source is hidden. Other objects need only its topic
				state.Apply(s.of[0].(*topicObject).create(1))
			}
		}
	}
	elect := &controlpb.ElectCommand{Term: 2, Rules: control.Rules, Limits: x.Files.GetLimits()}
	state.Apply(&controlpb.Command{Time: time.Now().UnixMilli(), Op: &controlpb.Command_Elect{Elect: elect}})
	return state, lacks
}

// rehearse makes the changes on a copy of the state, asks the leader about the rest, and notes who gains or loses access.
func (p *Plan) rehearse(ctx context.Context, o *cli.Operator) error {
	if len(p.Changes) == 0 {
		return nil
	}
	state, lacks := p.cluster.copyState()
	early, late := p.split()
	steps := slices.Concat(newScript(p.cluster.objects, p.after, early).steps, newScript(p.after, p.after, late).steps)
	steps = those(steps, func(s *step) bool { return s.command != nil })
	var faults clusterfile.Faults
	turnedOn := map[string]acl.Policy{}
	for _, s := range steps {
		p.sign(s)
		r := state.Apply(s.command)
		if r.Code != 0 && !slices.ContainsFunc(append(s.of[0].ties(p.after).needs, s.of[0].id()), func(i id) bool { return lacks[i] }) {
			faults.Add(s.fault(&client.Refused{Code: r.Code, Reason: r.Reason}))
		}
		if c := s.command.GetAcls().GetChange(); r.Code == 0 && c.GetMode() == int32(acl.On) {
			turnedOn[c.GetGroup()] = state.ClientRules(c.GetGroup()).Policy
		}
	}
	denied := checkAll(ctx, slices.Sorted(maps.Keys(turnedOn)), func(ctx context.Context, group string) error {
		return p.after[authorizerID(group)].At().Fault("mode", checkTurningOn(ctx, o, group, new(turnedOn[group])))
	})
	if err := errors.Join(faults.Err(), denied); err != nil {
		return err
	}
	if err := p.checkACLsStay(state, lacks); err != nil {
		return err
	}
	if err := p.compareAccess(ctx, state); err != nil || p.onlyViews() {
		return err
	}
	return errors.Join(p.askLeader(ctx, o, steps), p.checkTopics(ctx, o, steps), p.checkSettings(ctx, o))
}

// checkAll makes checks that ask the leader, and returns the faults of all.
func checkAll[T any](ctx context.Context, items []T, check func(context.Context, T) error) error {
	found := make([]error, len(items))
	_, err := bulk.Job{Items: len(items)}.Run(ctx, func(ctx context.Context, i int) error {
		found[i] = check(ctx, items[i])
		return nil
	})
	var faults clusterfile.Faults
	for _, why := range found {
		faults.Add(why)
	}
	return cmp.Or(faults.Err(), err)
}

// sign adds to a command what the leader would add about the caller.
func (p *Plan) sign(s *step) {
	c, r := s.command, p.cluster.Rights
	if w := c.GetChangeWalls(); w != nil && !r.Admin && !p.onlyViews() {
		w.Own, w.Member = r.Own, r.Member
	}
	if m := c.GetMirrors(); m != nil && !r.Admin && !p.onlyViews() {
		m.Limited, m.Own, m.Member = true, r.Own, r.Member
		if x, is := s.of[0].(*topicObject); is && x.Mirror.Inside() { // an owner's copy has no bindings, so only the leader knows whether the group may copy
			m.Member = []string{x.Mirror.Group}
		}
	}
	if a := c.GetAcls(); a != nil && len(r.Bindings) > 0 {
		a.Binding = r.Bindings[0]
	}
}

// checkTurningOn makes the checks of an authorizer that depend on its group's clients.
func checkTurningOn(ctx context.Context, o *cli.Operator, group string, next *acl.Policy) error {
	all, err := o.Client.ACLs(ctx, group)
	if err != nil {
		return err
	}
	for _, d := range all[0].Denials {
		if who := next.Client(d.Principal, d.Host); !who.Permits(d.Operation, d.Resource).Allowed {
			return fmt.Errorf("clients of group %s have done things that these ACLs don't allow: "+
				"isthmus acl denied --group %[1]s shows them, and isthmus acl mode on --group %[1]s --force denies them", group)
		}
	}
	return nil
}

// askLeader has the leader check what is hidden from an owner, what Terraform owns, and the patterns, certificates and URLs of logins.
func (p *Plan) askLeader(ctx context.Context, o *cli.Operator, steps []*step) error {
	r := &controlpb.CheckChangesRequest{}
	var access, logins, issuers []*step
	for _, s := range steps {
		switch config, users, issuer := s.command.GetChangeWalls(), s.command.GetUsers().GetChange(), s.command.GetInvitations().GetChange().GetPutIssuer(); {
		case len(config.GetOwn()) > 0, config != nil && len(p.cluster.terraforms) > 0:
			access, r.Access = append(access, s), append(r.Access, config.GetChange())
		case users.GetPutRule() != nil || users.GetPutIssuer() != nil:
			logins, r.Logins = append(logins, s), append(r.Logins, users)
		case issuer != nil:
			issuers, r.Issuers = append(issuers, s), append(r.Issuers, issuer)
		}
	}
	reasons, err := o.Client.CheckChanges(ctx, r)
	if err != nil {
		return fmt.Errorf("check the changes: %w", err)
	}
	var faults clusterfile.Faults
	for i, s := range slices.Concat(access, logins, issuers) {
		if reasons[i] != "" {
			faults.Add(s.fault(errors.New(reasons[i])))
		}
	}
	return faults.Err()
}

// checkTopics has the leader check new topics of the shares that it knows. A name may be taken in a share that the caller doesn't see.
func (p *Plan) checkTopics(ctx context.Context, o *cli.Operator, steps []*step) error {
	steps = those(steps, func(s *step) bool {
		return p.cluster.objects[id{shareKind, s.command.GetCreateTopic().GetShare()}] != nil
	})
	answers, err := createTopics(ctx, o, steps, true)
	return errors.Join(faultsOf(steps, answers), err)
}
