package planner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// wantedGrant is a grant that the partner shall have. It may have it already.
type wantedGrant struct {
	client.AccessGrant
	keepsEnd bool
	named    bool   // the wish names its topic
	replaces bool   // another grant for its topic, and shows nothing but what is wanted
	changes  bool   // a step puts it
	source   string // of its mirror, if the wish sets that mirror's filter
}

// termsFor returns the partner's topics that give it a topic, or a mirror of that topic.
func (p *Plan) termsFor(name string) []partners.Topic {
	return slices.DeleteFunc(slices.Clone(p.Before.Topics), func(x partners.Topic) bool {
		return name == "" || x.Grant.Prefix || (x.Name != name && p.was.SourceOfMissingMirror(x.Grant) != name)
	})
}

// sourceOf returns the topic that the partner gets under a name.
func (p *Plan) sourceOf(name string) (source, share string, isCopy bool) {
	for _, x := range p.Before.Topics {
		if t, exists := p.was.Topic(p.was.SourceOfMissingMirror(x.Grant)); exists && x.Grant.Topic == name {
			return t.Name, t.Share, true
		}
	}
	m, _ := p.was.Reach.Mirror(name)
	return m.Source, m.SourceShare, m.SourceShare != "" && p.isPartners(m)
}

func (p *Plan) put(ctx context.Context, t Topic) error {
	g, strict := t.Grant, !p.wish.OnlyAdds
	g.Group = p.wish.Group
	if !p.was.Rights.Decides(g.Share) && t.Copy == nil {
		return fmt.Errorf("giving access to share %s needs a binding with admin, or own %[1]s", g.Share)
	}
	if source, share, isCopy := p.sourceOf(g.Topic); isCopy && t.Copy != nil && strict {
		g.Topic, g.Share = source, share
	}
	var had []partners.Topic
	if !g.Prefix && g.Access == grants.Fetch {
		had = p.termsFor(g.Topic)
	}
	if t.OnlyRenews && t.Copy == nil && p.renewTopic(g, t.AnyAccess) {
		return nil
	}
	if t.KeepsEnd {
		var err error
		if g.Until, err = p.usualEnd(g); err != nil {
			return err
		}
	}
	want := wantedGrant{AccessGrant: g, keepsEnd: t.KeepsEnd, named: true}
	copied := slices.IndexFunc(had, func(x partners.Topic) bool { return p.isCopy(x) && x.Grant.Access == grants.Fetch })
	switch {
	case t.Copy != nil:
		name, share, err := p.planCopy(ctx, g, *t.Copy)
		if err != nil {
			return err
		}
		want.source, want.Topic, want.Share = g.Topic, name, share
	case copied >= 0 && strict:
		if p.Widens, p.DropsFilter = "it gets all of "+g.Topic, true; p.was.Reach.Opens(g.Group, g.Share) != "" {
			p.Widens += ", and the whole share " + g.Share + " at the bucket"
		}
	}
	refiltered := slices.ContainsFunc(p.Mirrors, func(m Mirror) bool { return m.Name == want.Topic && !m.Created })
	want.replaces = strict && !refiltered && slices.ContainsFunc(had, func(x partners.Topic) bool { return !x.Ended && x.Grant.Access == g.Access })
	if p.wanted = append(p.wanted, want); !strict || g.Access != grants.Fetch || g.Prefix || g.Topic == "" {
		return nil
	}
	return p.endOtherAccess(ctx, g, want, had, t.Copy != nil && t.Copy.Filter != nil)
}

// endOtherAccess removes the ways to a source that the wanted grant replaces. A filter also ends the access to the source's table.
func (p *Plan) endOtherAccess(ctx context.Context, source client.AccessGrant, want wantedGrant, had []partners.Topic, filtered bool) error {
	for _, x := range had {
		if x.Grant.Topic == want.Topic || (x.Grant.Access != grants.Fetch && (x.Grant.Access != grants.Table || !filtered)) {
			continue
		}
		if err := p.removeGrant(x.Grant); err != nil {
			return err
		}
		if x.Grant.Access == grants.Fetch && !x.Ended && !p.Before.Invited {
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
	if want.source == "" && p.was.Rights.Decides(mirrortext.ShareFor(p.wish.Group)) { // its mirror may be gone, and the role still open
		p.touched[roleUse{mirrortext.ShareFor(p.wish.Group), grants.Fetch}] = true
	}
	return p.deleteMirrors(ctx, source.Topic, want.Topic)
}

// copies reports whether the wish asks for a mirror of a topic.
func (p *Plan) copies(name string) bool {
	return slices.ContainsFunc(p.wish.Put, func(t Topic) bool { return t.Copy != nil && t.Grant.Topic == name })
}

// gives reports whether a topic of the partner is the one that a grant names, or a mirror of that.
func (p *Plan) gives(x partners.Topic, g client.AccessGrant) bool {
	if source := p.was.SourceOfMissingMirror(x.Grant); source != "" && source == g.Topic && !g.Prefix {
		return true
	}
	return x.Grant.Prefix == g.Prefix && ((x.Name == g.Topic && x.Share == g.Share) || (x.Grant.Topic == g.Topic && x.Grant.Share == g.Share))
}

// renewTopic gives the partner's grants for a topic the end of another grant. It reports whether there are any. A grant that has ended
// counts only if none is valid.
func (p *Plan) renewTopic(g client.AccessGrant, anyAccess bool) bool {
	all := slices.DeleteFunc(slices.Clone(p.Before.Topics), func(x partners.Topic) bool { return !p.gives(x, g) || (!anyAccess && x.Grant.Access != g.Access) })
	valid := slices.ContainsFunc(all, func(x partners.Topic) bool { return !x.Ended })
	filtered := slices.ContainsFunc(all, p.isCopy)
	for _, x := range all {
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

// renew wants the topics as they are, perhaps with a new end. A topic that has ended before the others stays ended.
func (p *Plan) renew() error {
	topics := slices.DeleteFunc(slices.Clone(p.Before.Topics), func(x partners.Topic) bool {
		return !p.was.Rights.Decides(x.Grant.Share) || (x.Grant.Waits && !p.Before.Invited)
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
	return nil
}

func (p *Plan) wants(g client.AccessGrant) bool {
	return slices.ContainsFunc(p.wanted, func(w wantedGrant) bool { return sameScope(w.AccessGrant, g) })
}
