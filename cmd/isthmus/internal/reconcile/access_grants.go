package reconcile

import (
	"cmp"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
)

// use is what grants must have in common for one to include another.
type use struct{ group, share, access, consumerGroup string }

func (x *grant) use() use { return use{x.Group, x.Share, x.Access, x.ConsumerGroup} }

// scope is the topics of a grant. The whole share is the empty prefix.
type scope struct {
	share, topic string
	prefix       bool
}

func (x *grant) scope() scope { return scope{x.Share, x.Topic, x.Prefix || x.Topic == ""} }

// grantIndex holds the grants that are in effect.
type grantIndex map[scope]map[use][]*grant

func grantsIn(w world) grantIndex {
	all := grantIndex{}
	for _, g := range allOf[*grant](w) {
		if g.Waits || g.hasEnded() {
			continue
		}
		if all[g.scope()] == nil {
			all[g.scope()] = map[use][]*grant{}
		}
		all[g.scope()][g.use()] = append(all[g.scope()][g.use()], g)
	}
	return all
}

// around returns the grants whose topics include those of a scope.
func (all grantIndex) around(s scope) (found []map[use][]*grant) {
	if !s.prefix {
		found = append(found, all[s])
	}
	for n := range len(s.topic) + 1 {
		found = append(found, all[scope{s.share, s.topic[:n], true}])
	}
	return found
}

// longest returns the grant that gives the access of another one for the longest time, or nil.
func (all grantIndex) longest(of *grant, withCreate bool) (best *grant) {
	for _, byUse := range all.around(of.scope()) {
		for _, g := range byUse[of.use()] {
			if (g.Create || !withCreate) && (best == nil || endsBefore(best, g)) {
				best = g
			}
		}
	}
	return best
}

func endsBefore(a, b *grant) bool {
	return !a.Until.Time.IsZero() && (b.Until.Time.IsZero() || a.Until.Time.Before(b.Until.Time))
}

func (x *grant) topics() string { return words.Topics(x.Share, x.Topic, x.Prefix) }

func (x *grant) access() string {
	if x.ConsumerGroup != "" {
		return "commit offsets of consumer group " + x.ConsumerGroup + " in " + x.topics()
	}
	return words.Verb(x.Access) + " " + x.topics()
}

func (x *grant) end() string {
	if x.Until.Time.IsZero() {
		return ""
	}
	return " until " + x.Until.Time.Format(time.RFC3339)
}

func (x *grant) describe() string { return x.access() + x.end() }

func (p *Plan) compareGrants(before, after grantIndex) {
	p.reportUncovered(gains, after, before)
	p.reportUncovered(loses, before, after)
	// Whoever has a grant for a prefix or a share gets a new topic without any change of grants.
	for _, c := range p.Changes {
		t, is := c.wanted.(*topicObject)
		if !is || c.Action != Create {
			continue
		}
		for _, byUse := range after.around(scope{t.Share, t.Name, false}) {
			for u, list := range byUse {
				if g := list[0]; before.longest(g, false) != nil && u.access != grants.Jobs && u.access != grants.Offsets {
					p.report("group "+u.group, gains, "%s %s, by grant %s", words.Verb(u.access), words.Topics(t.Share, t.Name, false), g.Name)
				}
			}
		}
	}
}

// reportUncovered reports what some grants give, and no single one of the others does.
func (p *Plan) reportUncovered(change string, some, others grantIndex) {
	for _, byUse := range some {
		for u, list := range byUse {
			for _, g := range list {
				switch other := others.longest(g, false); {
				case other == nil:
					p.report("group "+u.group, change, "%s", g.describe())
				case endsBefore(other, g):
					p.report("group "+u.group, change, "%s from %s%s", g.access(), other.Until.Time.Format(time.RFC3339), cmp.Or(g.end(), " on"))
				}
				if g.Create && others.longest(g, true) == nil {
					p.report("group "+u.group, change, "create %s", g.topics())
				}
			}
		}
	}
}
