package reconcile

import (
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// viewOf returns what the planner will see once the plain entries are applied.
func (p *Plan) viewOf(after world) *mirrors.Cluster {
	v := p.partners.view
	var put []topic.Topic
	for _, c := range p.Changes {
		x, is := c.object().(*topicObject)
		if is && c.Action == Delete {
			v = v.Without(x.Name)
		} else if is {
			t, _ := v.Topic(x.Name) // a new topic gets no partitions, so nobody asks for its offsets
			t.Name, t.Share = x.Name, x.Share
			if config, err := topic.ParseConfig(x.Overrides); err == nil && x.Mirror == nil {
				t.Config = config
			}
			put = append(put, t)
		}
	}
	v = v.With(p.changeFacts(v.Reach.Facts, after), put...)
	v.Rights.Admin = v.Rights.Admin || p.onlyViews()
	return v
}

// changeFacts replaces only what the plan changes, because objects lack some facts, such as a mirror's older records.
func (p *Plan) changeFacts(f reach.Facts, after world) reach.Facts {
	changed, shares := map[id]bool{}, map[string]*client.Share{}
	var bound []client.Binding
	for _, c := range p.Changes {
		changed[c.object().id()] = true
		name := ""
		switch x := c.object().(type) {
		case *share:
			name = x.Name
		case *role:
			name = x.share
		case *binding:
			if c.wanted != nil {
				bound = append(bound, x.Binding.Binding())
			}
		}
		if s, stays := after[id{shareKind, name}].(*share); stays {
			shares[name] = new(s.Share.Share())
		}
	}
	next := p.factsOf(after)
	for _, s := range next.Shares {
		if whole := shares[s.Name]; whole != nil {
			whole.Roles = append(whole.Roles, s.Roles...)
		}
	}
	f.Shares = those(f.Shares, func(s client.Share) bool { return shares[s.Name] == nil && !changed[id{shareKind, s.Name}] })
	for _, s := range shares {
		f.Shares = append(f.Shares, *s)
	}
	changesGrant := func(g client.AccessGrant) bool { return changed[id{grantKind, g.Name}] }
	f.Grants, f.Offers = replaced(f.Grants, next.Grants, changesGrant), replaced(f.Offers, p.offers, changesGrant)
	f.Mirrors = replaced(f.Mirrors, next.Mirrors, func(m mirrortext.Mirror) bool { return changed[id{topicKind, m.Topic}] })
	f.Bindings = replaced(f.Bindings, bound, func(b client.Binding) bool { return changed[id{bindingKind, b.Name}] })
	f.Open = f.Open && len(bound) == 0
	return f
}

func replaced[T any](was, next []T, changes func(T) bool) []T {
	return slices.Concat(slices.DeleteFunc(slices.Clone(was), changes), those(next, changes))
}
