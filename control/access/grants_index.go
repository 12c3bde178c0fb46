package access

import (
	"iter"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// grantIndex finds the grants of an agent group without a scan. Every call looks up a grant, and a single group may hold all grants of the
// cluster. The index is derived from accessConfig.grants.
type grantIndex struct {
	all    cow.Map[string, *grant] // by name, expired ones included
	shares map[string]*shareGrants
}

// shareGrants are the grants of a group in a share.
type shareGrants struct {
	n        int                    // the number of grants, expired ones included
	tables   int                    // how many of the grants are for tables
	unasked  int                    // how many of the grants the group has not agreed to
	accesses map[string]*grantLists // the grants that have not expired, by access
}

// grantLists are grants of a group in a share for one access. Each list is sorted by name.
type grantLists struct {
	all       cow.Map[string, *grant]
	topics    patterns[[]*grant]
	consumers patterns[*patterns[[]*grant]] // only for AccessOffsets: the grants by consumer group, and then by topic
}

func (g *grant) name() string { return g.pb.GetName() }

// topicPattern returns which topics the grant covers. A grant for a whole share has an empty prefix.
func (g *grant) topicPattern() (pattern string, prefix bool) {
	return g.pb.GetTopic(), g.pb.GetPrefix() || g.pb.GetTopic() == ""
}

// consumerPattern returns which consumer groups the grant covers.
func (g *grant) consumerPattern() (pattern string, prefix bool) {
	return strings.CutSuffix(g.pb.GetConsumerGroup(), "*")
}

func (x *grantIndex) add(g *grant) {
	if x.all.Set(g.name(), g); isForAllShares(g.pb) {
		return
	}
	in := x.shares[g.pb.GetShare()]
	if in == nil {
		in = &shareGrants{accesses: map[string]*grantLists{}}
		x.shares[g.pb.GetShare()] = in
	}
	if g.pb.GetAccess() == controlpb.AccessTable {
		in.tables++
	}
	if g.unasked {
		in.unasked++
	}
	if in.n++; g.expired {
		return
	}
	l := in.accesses[g.pb.GetAccess()]
	if l == nil {
		l = &grantLists{}
		in.accesses[g.pb.GetAccess()] = l
	}
	l.all.Set(g.name(), g)
	addTo(&l.topics, g)
	if g.pb.GetAccess() == controlpb.AccessOffsets {
		pattern, prefix := g.consumerPattern()
		topics := l.consumers.get(pattern, prefix)
		if topics == nil {
			topics = &patterns[[]*grant]{}
			l.consumers.set(pattern, prefix, topics)
		}
		addTo(topics, g)
	}
}

func (x *grantIndex) remove(g *grant) {
	if x.all.Delete(g.name()); isForAllShares(g.pb) {
		return
	}
	in := x.shares[g.pb.GetShare()]
	if g.pb.GetAccess() == controlpb.AccessTable {
		in.tables--
	}
	if g.unasked {
		in.unasked--
	}
	if in.n--; in.n == 0 {
		delete(x.shares, g.pb.GetShare())
	}
	if g.expired {
		return
	}
	l := in.accesses[g.pb.GetAccess()]
	l.all.Delete(g.name())
	removeFrom(&l.topics, g)
	if g.pb.GetAccess() == controlpb.AccessOffsets {
		pattern, prefix := g.consumerPattern()
		topics := l.consumers.get(pattern, prefix)
		if removeFrom(topics, g); topics.empty() {
			l.consumers.delete(pattern, prefix)
		}
	}
}

func addTo(topics *patterns[[]*grant], g *grant) {
	pattern, prefix := g.topicPattern()
	list := topics.get(pattern, prefix)
	at, _ := searchGrant(list, g)
	topics.set(pattern, prefix, slices.Insert(list, at, g))
}

func removeFrom(topics *patterns[[]*grant], g *grant) {
	pattern, prefix := g.topicPattern()
	list := topics.get(pattern, prefix)
	at, _ := searchGrant(list, g)
	if list = slices.Delete(list, at, at+1); len(list) == 0 {
		topics.delete(pattern, prefix)
		return
	}
	topics.set(pattern, prefix, list)
}

func searchGrant(list []*grant, g *grant) (at int, found bool) {
	return slices.BinarySearchFunc(list, g, func(a, b *grant) int { return strings.Compare(a.name(), b.name()) })
}

// find returns the first grant by name that is valid now, gives the access and covers the topic. So all nodes find the same grant. An empty
// access matches every access but AccessTable, and an empty topic matches any topic of the share. If create is true, the grant must also
// let its group create topics.
func (x *grantIndex) find(share, topic, access string, create bool, now int64) (first *grant) {
	if x == nil || x.shares[share] == nil {
		return nil
	}
	// usable reports whether a grant is valid and, if required, lets its group create topics. It also sets the variable first to the usable
	// grant with the lowest name so far. Lists of grants are sorted by name, so the search of a list may stop at its first usable grant.
	usable := func(g *grant) bool {
		lacksCreate := create && !g.pb.GetCreate()
		if !g.lives(now) || lacksCreate {
			return false
		}
		if first == nil || g.name() < first.name() {
			first = g
		}
		return true
	}
	for has, l := range x.shares[share].accesses {
		matchesAny := access == "" && has != controlpb.AccessTable
		switch {
		case access != has && !matchesAny:
		case topic == "":
			l.all.Scan(func(_ string, g *grant) bool { return !usable(g) })
		default:
			for list := range l.topics.matching(topic) {
				for _, g := range list {
					if usable(g) {
						break
					}
				}
			}
		}
	}
	return first
}

// until returns when the last grant for an access to a topic ends. It returns 0 without such a grant, and base.Never if a grant has no end.
func (x *grantIndex) until(share, topic, access string) (until int64) {
	if x == nil || x.shares[share] == nil || x.shares[share].accesses[access] == nil {
		return 0
	}
	for list := range x.shares[share].accesses[access].topics.matching(topic) {
		for _, g := range list {
			if g.pb.GetUntil() == 0 {
				return base.Never
			}
			until = max(until, g.pb.GetUntil())
		}
	}
	return until
}

// commits reports whether a valid grant lets the group commit offsets of a consumer group for a topic. An empty topic matches any topic of
// the share.
func (x *grantIndex) commits(share, topic, consumer string, now int64) bool {
	if x == nil || x.shares[share] == nil || x.shares[share].accesses[controlpb.AccessOffsets] == nil {
		return false
	}
	lives := func(g *grant) bool { return g.lives(now) }
	for topics := range x.shares[share].accesses[controlpb.AccessOffsets].consumers.matching(consumer) {
		lists := topics.matching(topic)
		if topic == "" {
			lists = topics.all()
		}
		for list := range lists {
			if slices.ContainsFunc(list, lives) {
				return true
			}
		}
	}
	return false
}

// patterns stores values under exact names and under prefixes. It finds the values that match a name without a scan.
type patterns[V any] struct {
	names, prefixes map[string]V
	lengths         []int // how many prefixes there are of each length
}

func (p *patterns[V]) get(pattern string, prefix bool) V {
	if prefix {
		return p.prefixes[pattern]
	}
	return p.names[pattern]
}

func (p *patterns[V]) set(pattern string, prefix bool, v V) {
	if !prefix {
		if p.names == nil {
			p.names = map[string]V{}
		}
		p.names[pattern] = v
		return
	}
	if p.prefixes == nil {
		p.prefixes = map[string]V{}
	}
	if _, known := p.prefixes[pattern]; !known {
		for len(p.lengths) <= len(pattern) {
			p.lengths = append(p.lengths, 0)
		}
		p.lengths[len(pattern)]++
	}
	p.prefixes[pattern] = v
}

func (p *patterns[V]) delete(pattern string, prefix bool) {
	if !prefix {
		delete(p.names, pattern)
	} else if _, known := p.prefixes[pattern]; known {
		delete(p.prefixes, pattern)
		p.lengths[len(pattern)]--
	}
}

func (p *patterns[V]) empty() bool { return len(p.names)+len(p.prefixes) == 0 }

// matching yields the values of the patterns that match a name.
func (p *patterns[V]) matching(name string) iter.Seq[V] {
	return func(yield func(V) bool) {
		if v, ok := p.names[name]; ok && !yield(v) {
			return
		}
		for n, some := range p.lengths[:min(len(p.lengths), len(name)+1)] {
			if some == 0 {
				continue
			}
			if v, ok := p.prefixes[name[:n]]; ok && !yield(v) {
				return
			}
		}
	}
}

func (p *patterns[V]) all() iter.Seq[V] {
	return func(yield func(V) bool) {
		for _, values := range []map[string]V{p.names, p.prefixes} {
			for _, v := range values {
				if !yield(v) {
					return
				}
			}
		}
	}
}
