package mirrors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Refilter says what becomes of the filters of mirrors that exist.
type Refilter struct {
	Flags     *FilterFlags
	Remove    bool // the flags don't start from the mirror's filter
	NewSecret bool
	DryRun    bool
	OfSource  bool // the mirrors are all those of a source, so some may lack a field to drop

	Stopped []*mirrorpb.Status // further mirrors of that source, which can't change
}

// Asked reports whether the user wants another filter.
func (r Refilter) Asked() bool { return r.Flags.Given() || r.Remove || r.NewSecret }

// PrepareFilters puts the new filter into each change, and checks it. The plan creates nothing, but has notes and trials.
func PrepareFilters(ctx context.Context, o *cli.Operator, all []*mirrorpb.Status, changes []*controlpb.AlterMirror, r Refilter) (*Plan, error) {
	c, err := Look(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := r.Flags.checkDropped(slices.Concat(all, r.Stopped)); r.OfSource && err != nil {
		return nil, err
	}
	p := &Plan{order: Order{Flags: r.Flags}}
	for _, s := range all {
		if from := s.GetMirror().GetSource(); from.GetKafka() == "" && !slices.Contains(p.order.Alike, from.GetTopic()) {
			p.order.Alike = append(p.order.Alike, from.GetTopic())
		}
	}
	for i, s := range all {
		m := existing(s, changes[i].GetSettings())
		if err := c.mayAlter(s, m); err != nil {
			return nil, err
		}
		if err := p.planRefilter(ctx, o, c, m, changes[i], r); err != nil {
			return nil, fmt.Errorf("mirror %s: %w", m.GetTopic(), err)
		}
		p.addTrial(c, m, s.GetMirror().GetSource().GetClusterId())
	}
	return p, nil
}

// mayAlter refuses what the control plane would refuse too, but only after a group has got its grants.
func (c *Cluster) mayAlter(s *mirrorpb.Status, m planned) error {
	switch state := c.mirrors[m.GetTopic()].GetMirror().GetState(); {
	case s.GetLimited() || !c.Rights.Decides(m.GetShare()) || (m.sourceShare != "" && !c.Rights.Decides(m.sourceShare)):
		return fmt.Errorf("altering mirror %s needs a binding with own for its share and its source's, or admin", m.GetTopic())
	case state == mirrorpb.State_STATE_PROMOTED, state == mirrorpb.State_STATE_STOPPED && m.GetSettings().GetGroup() != s.GetMirror().GetSettings().GetGroup():
		return fmt.Errorf("mirror %s no longer follows its source, so it can't change, and no group can take it over (isthmus mirror describe %[1]s says why)", m.GetTopic())
	}
	return nil
}

func (p *Plan) planRefilter(ctx context.Context, o *cli.Operator, c *Cluster, m planned, change *controlpb.AlterMirror, r Refilter) (err error) {
	was, next := change.GetWas().GetFilter(), change.GetSettings()
	if err := ReadLists(ctx, o.Client, m.GetTopic(), was); err != nil {
		return err
	}
	from := was
	if r.Remove {
		from = nil
	}
	if next.Filter, err = r.Flags.Over(from); err != nil {
		return err
	}
	filter.FillLists(next.GetFilter(), was.GetLists())
	source := c.mirrors[m.GetTopic()].GetMirror().GetSource()
	if next.Filter, err = p.expand(ctx, o, c, r.Flags, m.origin(source), filter.Rest{Have: from, Repeated: r.OfSource}, next.GetFilter()); err != nil {
		return err
	}
	if SameFilter(was, next.GetFilter()) { // another order is no change
		next.Filter = proto.CloneOf(was)
	}
	rules, err := p.completeFilter(ctx, o, c, m, was)
	if err != nil {
		return err
	}
	if err := c.chooseSecret(change, r); err != nil && !r.DryRun {
		return err
	} else if err != nil {
		p.note("%v", err)
	}
	old, err := filter.Parse(was)
	if err != nil {
		return err
	}
	otherSecret := old.Hashes() && rules.Hashes() && was.GetSecretFingerprint() != next.GetFilter().GetSecretFingerprint()
	if otherSecret {
		p.note("with the new secret, hashes in %s no longer equal those that its readers have", m.GetTopic())
	}
	return nil
}

// chooseSecret leaves a mirror its secret unless the user asks for the new one, because that changes every hash.
func (c *Cluster) chooseSecret(change *controlpb.AlterMirror, r Refilter) (err error) {
	f, group, had := change.GetSettings().GetFilter(), change.GetSettings().GetGroup(), change.GetWas().GetFilter().GetSecretFingerprint()
	switch {
	case len(f.GetHash()) == 0 && r.NewSecret:
		return errors.New("it hashes nothing, so it needs no secret: leave out --new-secret")
	case len(f.GetHash()) == 0:
		return nil
	case had == "" || r.NewSecret:
		f.SecretFingerprint, err = Fingerprint(c.Mirrors.GetGroups(), group)
		return err
	}
	// An owner must be able to narrow a filter while no agent runs or only some have its secret, and to trim in any case.
	all, stays := fingerprints(c.Mirrors.GetGroups(), group), group == change.GetWas().GetGroup()
	if f.SecretFingerprint = had; len(all) == 0 || (stays && (!r.Asked() || slices.Contains(all, had))) {
		return nil
	}
	has, err := Fingerprint(c.Mirrors.GetGroups(), group)
	if err == nil && has != had {
		err = fmt.Errorf("its hashes need the secret %s, and the agents of group %s have %s: give them the earlier one, or add --new-secret, which changes all hashes", had, group, has)
	}
	return err
}
