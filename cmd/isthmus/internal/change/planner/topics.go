package planner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// wantedGrant is a grant that the partner shall have. It may have it already.
type wantedGrant struct {
	client.AccessGrant
	keepsEnd bool
	named    bool   // the wish names its topic
	changes  bool   // a step puts it
	source   string // of its mirror, if the wish sets that mirror's filter, or means its table

	replaces []client.AccessGrant // other grants for its topic, which go in the step that puts it
}

// termsFor returns the partner's topics that give it a topic, or a mirror of that topic.
func (p *Plan) termsFor(name string) []partners.Topic {
	return slices.DeleteFunc(slices.Clone(p.Before.Topics), func(x partners.Topic) bool {
		return name == "" || x.Grant.Prefix || (x.Name != name && SourceOfMissingMirror(p.was, x.Grant) != name)
	})
}

// sourceOf returns the topic that the partner gets under a name.
func (p *Plan) sourceOf(name string) (source, share string, isCopy bool) {
	for _, x := range p.Before.Topics {
		if t, exists := p.was.Topic(SourceOfMissingMirror(p.was, x.Grant)); exists && x.Grant.Topic == name {
			return t.Name, t.Share, true
		}
	}
	m, _ := p.was.Reach.Mirror(name)
	return m.Source, m.SourceShare, m.SourceShare != "" && p.isPartners(m)
}

func (p *Plan) put(ctx context.Context, t Topic) (err error) {
	g := t.Grant
	g.Group = p.wish.Group
	if !p.was.Rights.Decides(g.Share) && t.Copy == nil {
		return fmt.Errorf("giving access to share %s needs a binding with admin, or own %[1]s", g.Share)
	}
	if source, share, isCopy := p.sourceOf(g.Topic); isCopy && t.Copy != nil {
		g.Topic, g.Share = source, share
	}
	if t.OnlyRenews && t.Copy == nil && p.renewTopic(g, t.AnyAccess) {
		return nil
	}
	if t.Copy == nil {
		if t.Copy, err = p.copyForStart(t, g); err != nil {
			return err
		}
	}
	if t.KeepsEnd && g.Share != controlpb.AllShares {
		if g.Until, err = p.usualEnd(g); err != nil {
			return err
		}
	}
	want := wantedGrant{AccessGrant: g, keepsEnd: t.KeepsEnd, named: true}
	if m, has := p.plannedCopy(g); has && g.Access == grants.Table && (t.Copy != nil || m.Filter != nil) {
		want.source, want.Topic, want.Share = g.Topic, m.Topic, m.Share
	} else if t.Copy != nil {
		want.source = g.Topic
		if want.Topic, want.Share, err = p.planCopy(ctx, g, *t.Copy); err != nil {
			return err
		}
	} else if m, has := p.filteredCopy(g); has && g.Access == grants.Table {
		want.source, want.Topic, want.Share = g.Topic, m.Topic, m.Share
	}
	if p.wants(want.AccessGrant) {
		return nil
	}
	p.wanted = append(p.wanted, want)
	if (g.Access != grants.Fetch && g.Access != grants.Table) || g.Prefix || g.Topic == "" {
		return nil
	}
	return p.endOtherAccess(g, &p.wanted[len(p.wanted)-1])
}

// plannedCopy returns the mirror that the wish has already chosen for a grant's topic.
func (p *Plan) plannedCopy(g client.AccessGrant) (mirrortext.Mirror, bool) {
	for _, w := range p.wanted {
		if w.source != "" && w.source == g.Topic && !g.Prefix {
			return p.next.Reach.Mirror(w.Topic)
		}
	}
	return mirrortext.Mirror{}, false
}

// filteredCopy returns the filtered mirror of a grant's topic that the partner has, and keeps in the steps so far.
func (p *Plan) filteredCopy(g client.AccessGrant) (mirrortext.Mirror, bool) {
	for _, x := range p.termsFor(g.Topic) {
		if x.IsCopy() && x.Mirror.Filter != nil && !g.Prefix && len(p.grantsFor(x.Grant)) > 0 {
			return *x.Mirror, true
		}
	}
	return mirrortext.Mirror{}, false
}

// noteWider notes what the partner learns if a wanted grant takes the place of one for a mirror. next is the filter of the wanted grant.
func (p *Plan) noteWider(x partners.Topic, source client.AccessGrant, want *wantedGrant, next *mirrorpb.Filter) {
	switch {
	case want.source == "" && p.isCopy(x):
		if p.Widens, p.DropsFilter = "it gets all of "+source.Topic, true; p.was.Reach.Opens(source.Group, source.Share) != "" {
			p.Widens += ", and the whole share " + source.Share + " at the bucket"
		}
	case x.IsCopy():
		p.noteFilter(source.Topic, x.Mirror.Filter, next)
	}
}

// endOtherAccess removes the ways to a source that the wanted grant replaces: those with its access, and those that would put a filter
// beside the whole topic.
func (p *Plan) endOtherAccess(source client.AccessGrant, want *wantedGrant) error {
	var next *mirrorpb.Filter
	if m, _ := p.next.Reach.Mirror(want.Topic); want.source != "" {
		next = m.Filter.Proto()
	}
	filtered := next != nil
	// While its filter changes, the mirror may still show more than is wanted. And another command gives the grant for Give.
	waits := p.wish.Give != nil || slices.ContainsFunc(p.Mirrors, func(m Mirror) bool { return m.Name == want.Topic && !m.Created })
	for _, x := range p.termsFor(source.Topic) {
		sameAccess, hasFilter := x.Grant.Access == want.Access, x.IsCopy() && x.Mirror.Filter != nil
		if x.Grant.Topic == want.Topic || x.Grant.Access == controlpb.RoleProduce || (!sameAccess && hasFilter == filtered) {
			continue
		}
		p.noteWider(x, source, want, next)
		if sameAccess && !x.Ended && !waits && p.holds(x.Grant) {
			if err := p.mayChange(x.Grant); err != nil {
				return err
			}
			p.forget(x.Grant)
			want.replaces = append(want.replaces, x.Grant)
		} else if err := p.removeGrant(x.Grant); err != nil {
			return err
		}
		if sameAccess && want.Access == grants.Fetch && !x.Ended && !p.Before.Invited {
			p.warn("Its clients must switch to the topic %s.", want.Topic)
		}
	}
	if want.source != "" {
		p.touched[roleUse{source.Share, grants.Fetch}] = true
	}
	if filtered {
		p.touched[roleUse{source.Share, grants.Table}] = true
		// A grant for a share or a prefix can go if it gives nothing else.
		for _, x := range p.Before.Topics {
			g := x.Grant
			others := slices.DeleteFunc(p.was.TopicsIn(g.Share), func(name string) bool { return !reach.Covers(g, name) || p.copies(name) })
			if (g.Topic == "" || g.Prefix) && g.Share == source.Share && g.Access != controlpb.RoleProduce && reach.Covers(g, source.Topic) && len(others) == 0 {
				if err := p.removeGrant(g); err != nil {
					return err
				}
			}
		}
	}
	if want.source == "" && want.Access == grants.Fetch && p.was.Rights.Decides(mirrortext.ShareFor(p.wish.Group)) { // its mirror may be gone, and the role still open
		p.touched[roleUse{mirrortext.ShareFor(p.wish.Group), grants.Fetch}] = true
	}
	p.deleteMirrors(source.Topic, want.Topic)
	return nil
}

// copies reports whether the wish asks for a mirror of a topic.
func (p *Plan) copies(name string) bool {
	return slices.ContainsFunc(p.wish.Put, func(t Topic) bool { return t.Copy != nil && t.Grant.Topic == name })
}

// gives reports whether a topic of the partner is the one that a grant names, or a mirror of that.
func (p *Plan) gives(x partners.Topic, g client.AccessGrant) bool {
	if source := SourceOfMissingMirror(p.was, x.Grant); source != "" && source == g.Topic && !g.Prefix {
		return true
	}
	return x.Grant.Prefix == g.Prefix && ((x.Name == g.Topic && x.Share == g.Share) || (x.Grant.Topic == g.Topic && x.Grant.Share == g.Share))
}

// renewTopic gives the partner's grants for a topic the end of another grant. It reports whether there are any. A grant that has ended
// counts only if none is valid, or if it has the other grant's access and none with that access is valid.
func (p *Plan) renewTopic(g client.AccessGrant, anyAccess bool) bool {
	all := slices.DeleteFunc(slices.Clone(p.Before.Topics), func(x partners.Topic) bool { return !p.gives(x, g) || (!anyAccess && x.Grant.Access != g.Access) })
	filtered := slices.ContainsFunc(all, p.isCopy)
	for _, x := range all {
		valid := slices.ContainsFunc(all, func(y partners.Topic) bool {
			return !y.Ended && (x.Grant.Access != g.Access || y.Grant.Access == g.Access)
		})
		want := wantedGrant{AccessGrant: x.Grant, named: true}
		if want.Name, want.Waits, want.Unasked, want.Until = "", false, false, g.Until; (!x.Ended || (!valid && p.isCopy(x) == filtered)) && !p.wants(x.Grant) {
			p.wanted = append(p.wanted, want)
		}
	}
	return len(all) > 0
}

// usualEnd returns the end that the partner's access to a topic has, or else the earliest of its valid topics, or else the grant's.
func (p *Plan) usualEnd(g client.AccessGrant) (time.Time, error) {
	var ends []time.Time
	var ended time.Time
	for _, x := range p.Before.Topics {
		switch same := x.Grant.Access == g.Access && p.gives(x, g); {
		case same && !x.Ended:
			return x.Grant.Until, nil
		case same:
			ended = x.Grant.Until
		case !x.Ended:
			ends = append(ends, x.Grant.Until)
		}
	}
	if !ended.IsZero() {
		return ended, usage.Error{Err: fmt.Errorf("the access of %s to %s expired on %s: give a new expiry with --until", g.Group, cmp.Or(g.Topic, g.Share), words.ShortDay(ended))}
	}
	for _, i := range p.was.Invitations { // an interrupted plan may have removed the grant of a partner who hasn't joined
		if len(p.Before.Topics) == 0 && p.Before.Invited && i.Grant.Group == g.Group && !grants.HasEnded(i.Grant) {
			ends = append(ends, i.Grant.Until)
		}
	}
	for i, end := range ends {
		if i == 0 || reach.EndsBefore(end, g.Until) {
			g.Until = end
		}
	}
	return g.Until, nil
}

// renew wants the topics as they are, perhaps with a new end. It doesn't bring back a topic that has ended before the others.
func (p *Plan) renew() error {
	topics := slices.DeleteFunc(slices.Clone(p.Before.Topics), func(x partners.Topic) bool {
		return !p.was.Rights.Decides(x.Grant.Share) || (x.Grant.Waits && !p.Before.Invited && !p.wish.Invite) || x.Grant.CopyOf != ""
	})
	if len(topics) == 0 {
		return usage.Error{Err: fmt.Errorf("%s has no topic that you decide about: name one with --topic, or a share with --share", p.wish.Group)}
	}
	last := slices.MaxFunc(topics, func(a, b partners.Topic) int { return a.Grant.Until.Compare(b.Grant.Until) }).Grant.Until
	allEnded := !slices.ContainsFunc(topics, func(x partners.Topic) bool { return !x.Ended })
	if allEnded && p.wish.Until == nil {
		return usage.Error{Err: fmt.Errorf("the access of %s expired on %s: give a new expiry with --until", p.wish.Group, words.ShortDay(last))}
	}
	for _, x := range topics {
		want := wantedGrant{AccessGrant: x.Grant, keepsEnd: p.wish.Until == nil}
		if want.Name, want.Waits, want.Unasked = "", false, false; p.wish.Until != nil {
			want.Until = *p.wish.Until
		}
		// The topics of one command may end a moment apart.
		if (!x.Ended || (allEnded && last.Sub(x.Grant.Until) < time.Minute)) && !p.wants(x.Grant) {
			p.wanted = append(p.wanted, want)
		}
	}
	if p.wish.Until == nil {
		return nil
	}
	return p.checkAllRenewed(topics)
}

// checkAllRenewed refuses a renewal that skips a topic, which may or may not have been meant to end.
func (p *Plan) checkAllRenewed(topics []partners.Topic) error {
	var skipped []string
	for _, x := range topics {
		renewed := func(y partners.Topic) bool {
			return y.Label() == x.Label() && y.Grant.Access == x.Grant.Access && p.wants(y.Grant)
		}
		if !slices.ContainsFunc(topics, renewed) && !slices.Contains(skipped, x.Label()) {
			skipped = append(skipped, x.Label())
		}
	}
	if len(skipped) == 0 {
		return nil
	}
	x := topics[slices.IndexFunc(topics, func(x partners.Topic) bool { return x.Label() == skipped[0] && !p.wants(x.Grant) })]
	scope, remove := "--share "+x.Share, "isthmus grant delete "+x.Grant.Name
	if x.Grant.Prefix {
		scope += " --prefix " + x.Name
	} else if x.Name != "" {
		scope, remove = "--topic "+x.Name, fmt.Sprintf("isthmus revoke %s --topic %s --access %s", p.wish.Group, x.Name, x.May())
	}
	return fmt.Errorf("nothing was renewed, because the access of %s to %s expired before the rest. First renew that by name, or remove it:\n"+
		"  isthmus invite create %[1]s %[3]s --access %s --until %s\n  %s",
		p.wish.Group, strings.Join(skipped, " and "), scope, x.May(), untilFlag(*p.wish.Until), remove)
}

func untilFlag(end time.Time) string {
	if end.IsZero() {
		return "never"
	}
	return end.UTC().Format(time.RFC3339)
}

func (p *Plan) wants(g client.AccessGrant) bool {
	return slices.ContainsFunc(p.wanted, func(w wantedGrant) bool { return sameScope(w.AccessGrant, g) })
}
