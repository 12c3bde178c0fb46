package access

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ShareFor returns the share in which a topic is created when a caller asks for it. The most specific grant
// for the name decides: first a grant for the topic itself, then the one with the longest prefix, then one
// for a whole share. Admins use the default share, and so does everybody in an open cluster.
func (s *Reader) ShareFor(who Caller, name string) (share string, d Decision) {
	pr, d := s.resolveCaller(&who)
	if !d.Allowed {
		return "", d
	}
	if pr.admin || pr.open {
		return topic.DefaultShare, s.Allow(who, Call{Kind: CallCreateTopic, Share: topic.DefaultShare, Topic: name})
	}
	d = deny(kafka.TopicAuthorizationFailed, notGranted(&pr, Call{Topic: name}, "create"))
	of := s.config.grantsOf[pr.group]
	if of == nil {
		return "", d
	}
	var best *grant
	for in := range of.shares {
		g := of.mostSpecific(in, name, s.clock.Now())
		if g == nil {
			continue
		}
		if best != nil && !g.precedes(best) {
			continue
		}
		if allowed := s.Allow(who, Call{Kind: CallCreateTopic, Share: in, Topic: name}); allowed.Allowed {
			share, d, best = in, allowed, g
		}
	}
	return share, d
}

// precedes reports whether a topic that both grants let a group create belongs in the share of g.
func (g *grant) precedes(other *grant) bool {
	byDefault := func(g *grant) int {
		if g.pb.GetShare() == topic.DefaultShare {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(specific(other), specific(g)), cmp.Compare(byDefault(g), byDefault(other)), strings.Compare(g.name(), other.name())) < 0
}

// mostSpecific returns the most specific valid grant in a share that lets the group create a topic, with ties broken by name.
func (x *grantIndex) mostSpecific(share, topic string, now int64) (best *grant) {
	l := x.shares[share].accesses[RoleProduce]
	if l == nil {
		return nil
	}
	for list := range l.topics.matching(topic) {
		i := slices.IndexFunc(list, func(g *grant) bool { return g.pb.GetCreate() && g.lives(now) })
		if i >= 0 && (best == nil || specific(list[i]) > specific(best)) {
			best = list[i]
		}
	}
	return best
}

// specific returns how specific a grant is: the length of its prefix, or more if it names a single topic.
func specific(g *grant) int {
	if g.pb.GetTopic() != "" && !g.pb.GetPrefix() {
		return math.MaxInt
	}
	return len(g.pb.GetTopic())
}
