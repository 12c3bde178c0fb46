package planner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// planCopy plans the mirror that a partner gets in place of a grant's topic, and returns its name and share.
func (p *Plan) planCopy(ctx context.Context, g client.AccessGrant, c Copy) (name, share string, _ error) {
	if err := CheckCopy(g); err != nil {
		return "", "", err
	}
	name, share = MirrorFor(g, c.Share)
	have, has := p.copyOf(g.Topic, c.Share)
	if has {
		name, share = have.Topic, have.Share
	}
	restarted, err := p.dropStopped(ctx, name)
	if err != nil {
		return "", "", err
	}
	order := mirrors.Order{
		Name: name, From: []string{g.Topic}, Share: client.Share{Name: share}, Settings: &mirrorpb.Settings{Group: cmp.Or(c.Group, restarted.GetSettings().GetGroup()), Filter: c.Filter}, Flags: c.Flags,
		Reader: g.Group, UnnamedShare: c.Share == "" && !has,
	}
	order.Start = p.startFor(g.Topic, name, c.Start, has)
	keepsStart := restarted != nil && !order.Start.Given()
	if keepsStart {
		order.Start = mirrors.StartAt(have.Start)
	}
	for _, t := range p.wish.Put {
		if t.Copy == nil {
			continue
		}
		order.Sources = append(order.Sources, t.Grant.Topic)
		other, _ := MirrorFor(t.Grant, share)
		if exists := p.was.Mirror(other) != nil; exists == has && (t.Copy.Filter == c.Filter || proto.Equal(t.Copy.Filter, c.Filter)) {
			order.Alike = append(order.Alike, t.Grant.Topic)
		}
	}
	plan, err := p.next.Prepare(ctx, p.O, order)
	if err != nil {
		return "", "", err
	}
	if p.next = p.next.After(plan); keepsStart {
		plan.StartLike(restarted.GetStarts(), restarted.GetStart())
	}
	m, _ := p.next.Reach.Mirror(name)
	if restarted != nil {
		p.noteFilter(g.Topic, have.Filter, m.Filter.Proto())
	}
	if m.Group == g.Group {
		return "", "", fmt.Errorf("group %s would copy its own mirror, and so read all of %s: name another with --mirror-group", g.Group, g.Topic)
	}
	if err := p.prepare(ctx, plan); err != nil {
		return "", "", err
	}
	if creation := plan.Creation(p.O, p.talk(), &p.Result.Made); len(creation) > 0 {
		if err := p.previewKeysRole(ctx, m); err != nil {
			return "", "", err
		}
		p.addChecked(creatingMirrors, creation[0])
		p.Mirrors = append(p.Mirrors, Mirror{Name: name, Source: g.Topic, Filter: m.Filter.Proto(), Created: true})
		return name, share, nil
	}
	return name, share, p.planChange(ctx, m, plan.Refilter(), order.Start)
}

// restartMirrors creates the stopped mirrors of renewed topics again, with the same settings.
func (p *Plan) restartMirrors(ctx context.Context) error {
	for _, w := range p.wanted {
		m, _ := p.next.Reach.Mirror(w.Topic)
		if w.keepsEnd && !w.named {
			continue
		}
		create, err := p.dropStopped(ctx, w.Topic)
		if err != nil {
			return err
		} else if create == nil {
			continue
		}
		if err := filter.CheckLists(create.GetSettings().GetFilter()); err != nil { // a stopped mirror keeps no list
			return fmt.Errorf("the copy %s has stopped, and can be made again only if you name its topic with the whole filter: %w", m.Topic, err)
		}
		m.State, m.Reason = mirrortext.Following, ""
		p.assume(p.Facts().WithMirror(m))
		p.Mirrors = append(p.Mirrors, Mirror{Name: m.Topic, Source: m.Source, Filter: m.Filter.Proto(), Created: true})
		request := &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: create}}
		p.changeMirror(creatingMirrors, "create the mirror "+m.Topic+" again", request)
	}
	return nil
}

// dropStopped deletes a mirror that was made for the partner and has stopped, as a paused one does when it misses tombstones. It returns
// what creates the mirror again without revealing earlier records, or nil if the mirror stays.
func (p *Plan) dropStopped(ctx context.Context, name string) (*controlpb.CreateMirror, error) {
	m, _ := p.next.Reach.Mirror(name)
	source, exists := p.was.Topic(m.Source)
	if m.State != mirrortext.Stopped || !exists || p.otherUse(m) != "" {
		return nil, nil
	}
	s, err := mirrors.Find(ctx, p.O, name)
	if err != nil || !s.GetMirror().GetForPartner() || !bytes.Equal(s.GetMirror().GetSource().GetTopicId(), source.ID[:]) {
		return nil, err
	}
	create := &controlpb.CreateMirror{Topic: name, Share: m.Share, Source: m.Source, Settings: s.GetMirror().GetSettings(), ForPartner: true, Start: s.GetMirror().GetStart()}
	for _, x := range s.GetPartitions() {
		create.Starts = append(create.Starts, max(x.GetStart(), x.GetPosition().GetTrimmed()))
	}
	t, hasTable, err := p.O.Client.Table(ctx, name)
	if hasTable {
		p.createTable(name, &t.Settings)
	}
	p.deleteMirror(m)
	p.next, p.changed, p.DeletesRecords = p.next.Without(name), append(p.changed, name), true
	p.warn("The copy %s has stopped: %s. It is made again, and its clients must read it from the beginning.", name, strings.TrimSuffix(m.Reason, "."))
	if s.GetRecopy().GetWidened() {
		p.Widens = cmp.Or(p.Widens, m.Source+oldShowMore)
		p.warn("Its filter was widened, so the old records may then show more than they do now.")
	}
	return create, err
}

// oldShowMore follows the name of a source.
const oldShowMore = ": its old records may show more when they are copied again"

// MirrorFor returns the default name and share of the mirror that a group gets in place of a grant's topic. chosen may name that share.
func MirrorFor(g client.AccessGrant, chosen string) (name, share string) {
	share = cmp.Or(chosen, mirrortext.ShareFor(g.Group))
	return g.Topic + "-" + share, share
}

// CheckCopy returns an error if a grant can't be replaced by one for a mirror.
func CheckCopy(g client.AccessGrant) error {
	switch {
	case g.Access != grants.Fetch && g.Access != grants.Table:
		return usage.Error{Err: fmt.Errorf("--mirror and filters are for the access read or table, not %s", topic.AccessWord(g.Access))}
	case g.Topic == "" || g.Prefix:
		return usage.Error{Err: errors.New("--mirror and filters need topics that are named with --topic, because a mirror can't follow those that a share or a prefix gets later")}
	}
	return nil
}

// talk returns where new mirrors are named. Only released commands without a short answer do that.
func (p *Plan) talk() io.Writer {
	if p.wish.Uninvited {
		return p.Cloud.Talk(p.O)
	}
	return io.Discard
}

// prepare adds the share, grants and roles that copying needs.
func (p *Plan) prepare(ctx context.Context, plan *mirrors.Plan) error {
	for _, text := range plan.Notes(p.O.Verbose) {
		p.warn("%s", text)
	}
	p.add(preparing, plan.Preparation(p.O, p.Cloud, &p.Result.Made)...)
	for _, g := range plan.Grants() {
		if g.Group == p.wish.Group { // it may copy or maintain the mirror itself
			p.seen[g.Name] = g
		}
	}
	for _, r := range plan.Roles() {
		if _, err := p.previewRole(ctx, p.Cloud.ForWorkers(), r.Group, roleUse{r.Share, r.Access}); err != nil {
			return err
		}
	}
	return nil
}

// copyOf returns the mirror of a source for which the partner has a grant. share is empty for any.
func (p *Plan) copyOf(source, share string) (mirrortext.Mirror, bool) {
	var found []mirrortext.Mirror
	for _, m := range p.was.Reach.Mirrors {
		covers := func(x partners.Topic) bool {
			return x.Grant.Access != controlpb.RoleProduce && x.Grant.Share == m.Share && reach.Covers(x.Grant, m.Topic)
		}
		if m.Source == source && m.SourceShare != "" && (share == "" || share == m.Share) && slices.ContainsFunc(p.Before.Topics, covers) {
			found = append(found, m)
		}
	}
	if len(found) == 0 {
		return mirrortext.Mirror{}, false
	}
	return found[max(0, slices.IndexFunc(found, func(m mirrortext.Mirror) bool { return m.Share == mirrortext.ShareFor(p.wish.Group) }))], true
}

// isPartners reports whether a mirror is there for the partner: it is in the partner's share, or one of its grants names the mirror.
func (p *Plan) isPartners(m mirrortext.Mirror) bool {
	group := p.wish.Group
	unseen := slices.Contains(m.Readers, group) && !slices.Contains(m.BucketReaders, group)
	return m.Share == mirrortext.ShareFor(group) || unseen || slices.ContainsFunc(p.Before.Topics, func(x partners.Topic) bool { return x.IsCopy() && x.Mirror.Topic == m.Topic })
}

// otherUse says who else depends on a mirror, or nothing. An offer counts, because a group accepts without asking the owner again.
func (p *Plan) otherUse(m mirrortext.Mirror) string {
	for _, group := range p.was.Reach.Offered().Dependents(m.Share, m.Topic) {
		if group != p.wish.Group {
			return "group " + group + " reads it too"
		}
	}
	if name := p.was.Reach.FirstCopy(m.Topic); name != "" {
		return "it has the mirror " + name
	}
	return ""
}

// planChange plans what a mirror that exists needs. change is nil if it has the wanted filter.
func (p *Plan) planChange(ctx context.Context, m mirrortext.Mirror, change *controlpb.AlterMirror, start mirrors.Start) error {
	hasOlder := m.Filter != nil && m.Filter.Older == mirrortext.OlderPresent
	s := p.next.Mirror(m.Topic)
	start, err := p.laterStart(s, start)
	switch other := p.otherUse(m); {
	case err != nil || (change == nil && !hasOlder && !start.Given()):
		return err
	case other != "":
		return Defeated{fmt.Errorf("the mirror %s can't change for %s alone, because %s: give %[2]s a mirror of its own with --mirror-share", m.Topic, p.wish.Group, other)}
	case change == nil:
		settings := s.GetMirror().GetSettings()
		change = &controlpb.AlterMirror{Topic: m.Topic, Was: settings, Settings: settings}
	}
	was, next := change.GetWas().GetFilter(), change.GetSettings().GetFilter()
	refilters := !proto.Equal(was, next)
	p.noteFilter(m.Source, m.Filter, next)
	// Until a partner has joined, "from now on" is the same as from the start. An interrupted plan may have made the mirror before its invitation.
	hasTable, err := p.was.HasTable(ctx, p.O, m.Topic) // which it can query without joining
	if err != nil {
		return err
	}
	unjoined := !hasTable && (p.Before.Invited || (!p.knowsPartner() && p.was.Rights.SeesAll()))
	old, err := mirrors.PlanOldRecords(s, change, hasOlder || (refilters && unjoined))
	if err != nil {
		return err
	}
	p.Mirrors, p.changed = append(p.Mirrors, Mirror{Name: m.Topic, Source: m.Source, Filter: next, was: was}), append(p.changed, m.Topic)
	after := m
	if after.Filter, after.Counts = mirrortext.FilterOf(next), nil; next != nil && m.Filter != nil && !old.Copied {
		after.Filter.Older = m.Filter.Older
	}
	text := fmt.Sprintf("the filter of %s is %s", m.Topic, after.Filter)
	if old.Copied {
		text += ", and it is copied again"
	}
	if old.ShowMore {
		p.Widens = cmp.Or(p.Widens, m.Source+oldShowMore)
	}
	if p.LosesForGood = p.LosesForGood || len(old.Losses) > 0 || (start.Given() && !unjoined); start.Given() {
		change.Start, after.Start = start.Millis(), start.Time()
		text += ", and it starts at " + start.String()
		p.warn("This deletes the records of %s before %s.", m.Topic, start)
	}
	p.DeletesRecords, p.CopiesAgain = p.DeletesRecords || p.LosesForGood, p.CopiesAgain || (old.Copied && !unjoined && m.Bytes > 0)
	if sentences := old.Sentences(); (refilters || old.Copied) && (!unjoined || len(old.Losses) > 0) {
		p.warn("%s", strings.Join(sentences, " "))
	}
	p.assume(p.Facts().WithoutMirror(m.Topic).WithMirror(after))
	p.changeMirror(refiltering, "alter the mirror: "+text, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: change}})
	return nil
}

// noteFilter notes how a filter shows more than the last one. It says first if a filter loses all its conditions, or its choice of fields.
// Somebody who narrows one of the two easily forgets to repeat the other, and a difference doesn't show well what is left out.
func (p *Plan) noteFilter(source string, was *mirrortext.Filter, next *mirrorpb.Filter) {
	if was == nil {
		return
	}
	if why := reach.Widens(was.Proto(), next); why != nil {
		p.Widens, p.DropsFilter = fmt.Sprintf("%s: %v", source, why), p.DropsFilter || next == nil
	}
	if len(was.Where) > 0 && len(next.GetWhere()) == 0 {
		p.DropsFilter = true
		p.warnFirst("%s will get ALL rows of %s, no longer only %s.", p.wish.Group, source, strings.Join(was.Where, " and "))
	}
	if len(was.Keep)+len(was.Hash) > 0 && len(next.GetKeep())+len(next.GetHash()) == 0 {
		p.DropsFilter = true
		p.warnFirst("%s will get ALL fields of %s, no longer only %s.", p.wish.Group, source, was.ShortFields())
	}
}

// deleteMirrors deletes the partner's mirrors of a source, apart from one that it keeps, those that it still has a grant for, and those
// that others use.
func (p *Plan) deleteMirrors(source, keep string) {
	p.dropCopiersOfMissingMirrors(source, keep)
	for _, m := range p.next.Reach.Mirrors {
		if m.Source != source || m.SourceShare == "" || m.Topic == keep || !p.isPartners(m) {
			continue
		}
		p.touched[roleUse{m.Share, grants.Fetch}] = true
		granted := slices.ContainsFunc(p.next.Grants, func(g client.AccessGrant) bool { return g.Group == p.wish.Group && g.Topic == m.Topic })
		wanted := slices.ContainsFunc(p.wanted, func(w wantedGrant) bool { return w.Topic == m.Topic })
		if granted || wanted || p.otherUse(m) != "" {
			continue
		}
		p.deleteMirror(m)
		p.dropCopiersGrant(m.Topic, m.Share)
		p.next, p.changed = p.next.Without(m.Topic), append(p.changed, m.Topic)
		if p.Before.Invited || m.Bytes == 0 {
			p.DeletesRecords = p.DeletesRecords || !p.Before.Invited
			p.warn("This deletes the topic %s.", m.Topic)
			continue
		}
		p.DeletesRecords = true
		staysOpen := slices.ContainsFunc(p.next.Grants, func(g client.AccessGrant) bool { return g.Group == p.wish.Group && g.Share == m.Share })
		p.losses = append(p.losses, loss{m, staysOpen})
	}
}

// deleteMirror purges the mirror too. Its objects would otherwise stay readable for as long as it can be restored.
func (p *Plan) deleteMirror(m mirrortext.Mirror) {
	p.changeMirror(removingMirrors, "delete the mirror "+m.Topic, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Delete{Delete: m.Topic}, Purge: true})
}

// dropCopiersGrant removes the grant that a mirror got for being written. It would let that group write to a later topic with the name.
func (p *Plan) dropCopiersGrant(mirror, share string) {
	for _, g := range p.was.Grants {
		if g.Group == p.wish.Group || g.Access != controlpb.RoleProduce || g.Share != share || g.Topic != mirror || g.Prefix || p.mayChange(g) != nil {
			continue
		}
		p.addChecked(tidying, setup.Step{Text: "delete the grant " + describeGrant(g), Part: &setup.Part{Run: func(ctx context.Context) error {
			return revocation.UnlessNotFound(p.O.Client.RemoveGrant(ctx, g.Name))
		}}})
	}
}

func (p *Plan) changeMirror(phase int, text string, r *controlpb.ChangeMirrorRequest) {
	p.addChecked(phase, setup.Step{Text: text, Commands: setup.ChangesMirror(r), Part: &setup.Part{Run: func(ctx context.Context) error {
		if err := p.O.Client.ChangeMirror(ctx, r); err != nil {
			return fmt.Errorf("change mirror %s: %w", cmp.Or(r.GetDelete(), r.GetCreate().GetTopic(), r.GetAlter().GetTopic()), err)
		}
		p.batches.awaitsAgents = p.batches.awaitsAgents || r.GetAlter().GetHistory() || r.GetDelete() != ""
		return nil
	}}})
}
