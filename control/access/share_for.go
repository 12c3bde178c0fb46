package access

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ShareFor chooses the share for a topic that a caller wants to create. The most specific grant for the name decides: first a grant for the
// topic itself, then the grant with the longest prefix, then a grant for a whole share. Admins use the default share, and so does everybody
// while the cluster has no bindings.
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

// RefusesName returns why an agent may not create a topic that a grant of its group lets it create, or "". The reason is in the name alone, so
// it doesn't reveal whether the topic exists.
func (s *Reader) RefusesName(who Caller, name string) string {
	of, d := s.config.grantsOf[who.Group], s.config.allowName(who.Group, name)
	if of == nil || d.Allowed || who.Admin {
		return ""
	}
	for share := range of.shares {
		if of.mostSpecific(share, name, s.clock.Now()) != nil {
			return d.Reason
		}
	}
	return ""
}

// precedes reports whether g wins over other as the grant that decides the share of a new topic. Both grants must allow creating it.
func (g *grant) precedes(other *grant) bool {
	byDefault := func(g *grant) int {
		if g.pb.GetShare() == topic.DefaultShare {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(specific(other), specific(g)), cmp.Compare(byDefault(g), byDefault(other)), strings.Compare(g.name(), other.name())) < 0
}

// mostSpecific returns the most specific valid grant in a share that lets the group create a topic. The grants' names break ties.
func (x *grantIndex) mostSpecific(share, topic string, now int64) (best *grant) {
	l := x.shares[share].accesses[controlpb.RoleProduce]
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

// specific ranks a grant by the length of its topic prefix. A grant for a single topic ranks above every prefix.
func specific(g *grant) int {
	if g.pb.GetTopic() != "" && !g.pb.GetPrefix() {
		return math.MaxInt
	}
	return len(g.pb.GetTopic())
}
