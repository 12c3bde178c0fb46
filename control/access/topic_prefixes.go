package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Topic names are unique in the cluster. So a group that may create any name can take a name that another group needs, and learns from a
// refusal that a name is taken. Topic prefixes divide the names: a group with prefixes creates only names that start with one of them, and
// no other group creates such a name. Names that differ only in . and _ collide, so prefixes are compared without that difference. A prefix
// from an owner's invitation limits the invited group, but doesn't keep other groups from using it.

// checkTopicPrefixes checks the topic prefixes of a group. The prefixes of different groups must not overlap.
func (ac *accessConfig) checkTopicPrefixes(about string, g *controlpb.AgentGroup) base.Status {
	if n := len(g.GetTopicPrefixes()); n > maxPrefixes {
		return base.Refuse(kafka.InvalidRequest, "%s: %d topic prefixes, at most %d", about, n, maxPrefixes)
	}
	for _, prefix := range g.GetTopicPrefixes() {
		if strings.Contains(prefix, "*") {
			return base.Refuse(kafka.InvalidRequest, "%s: topic prefix %.80q: write it without *, because it is always a prefix", about, prefix)
		}
		if prefix == "" || topic.CheckName(prefix+"x") != nil {
			return base.Refuse(kafka.InvalidRequest, "%s: no topic name begins with %.80q: names have letters, digits, . _ and -", about, prefix)
		}
		if _, holder, found := ac.index.topicPrefixes.overlap(g.GetName(), topic.Unified(prefix)); found {
			return base.Refuse(kafka.PolicyViolation, "%s: topic prefix %q overlaps one of group %q", about, prefix, holder)
		}
	}
	return base.Status{}
}

// reservedBy returns the group's topic prefixes that no other group may use, in a form in which . and _ are equal.
func (ac *accessConfig) reservedBy(g *controlpb.AgentGroup) []string {
	if ac.originOf(g.GetName()).confined {
		return nil
	}
	prefixes := slices.Clone(g.GetTopicPrefixes())
	for i := range prefixes {
		prefixes[i] = topic.Unified(prefixes[i])
	}
	return prefixes
}

// allowName decides whether the topic prefixes let a group use a name for a topic. The answer doesn't depend on which topics exist, and
// names no other group.
func (ac *accessConfig) allowName(group, name string) Decision {
	g, _ := ac.groups.Get(group)
	if own := g.GetTopicPrefixes(); len(own) > 0 {
		if !slices.ContainsFunc(own, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			return deny(kafka.TopicAuthorizationFailed, fmt.Sprintf("group %q may only create topics whose names begin with %s", group, strings.Join(own, " or ")))
		}
		if !ac.originOf(group).confined {
			return allow()
		}
	}
	if ac.index.topicPrefixes.covers(topic.Unified(name)) {
		return deny(kafka.TopicAuthorizationFailed, fmt.Sprintf("the name %q begins with a topic prefix of a group other than %q", name, group))
	}
	return allow()
}

// AllowName decides whether the topic prefixes let a group use a name for a topic. It doesn't check the group's grants.
func (s *State) AllowName(group, name string) Decision { return s.config.allowName(group, name) }
