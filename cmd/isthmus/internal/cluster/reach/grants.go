package reach

import (
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Covers reports whether a grant is for a topic of its share.
func Covers(g client.AccessGrant, name string) bool {
	return g.Topic == "" || g.Topic == name || (g.Prefix && strings.HasPrefix(name, g.Topic))
}

// Ended reports whether a grant's end has passed.
func Ended(g client.AccessGrant, now time.Time) bool { return !g.Until.IsZero() && !g.Until.After(now) }

// use is a group's access to a share. Grants must have it in common for one to include another.
type use struct{ group, share, access, consumerGroup string }

func useOf(g client.AccessGrant) use { return use{g.Group, g.Share, g.Access, g.ConsumerGroup} }

// scope is the topics of a grant. The whole share is the empty prefix.
type scope struct {
	topic  string
	prefix bool
}

func scopeOf(g client.AccessGrant) scope { return scope{g.Topic, g.Prefix || g.Topic == ""} }

// Longest returns the valid grant that gives all the access of another grant for the longest time.
func (m *Map) Longest(of client.AccessGrant) (best client.AccessGrant, found bool) {
	byScope := m.grants[useOf(of)]
	if byScope == nil {
		return best, false
	}
	consider := func(s scope) {
		for _, g := range byScope[s] {
			if (g.Create || !of.Create) && (!found || EndsBefore(best.Until, g.Until)) {
				best, found = g, true
			}
		}
	}
	consider(scopeOf(of))
	for n := range len(of.Topic) + 1 {
		consider(scope{of.Topic[:n], true})
	}
	return best, found
}

// GrantsFor returns, for each group and access to a topic's records, the valid grant that lasts longest.
func (m *Map) GrantsFor(share, name string) (all []client.AccessGrant) {
	for group := range m.users[share] {
		for _, access := range []string{controlpb.RoleFetch, controlpb.RoleProduce, controlpb.AccessTable} {
			if g, found := m.Longest(client.AccessGrant{Group: group, Share: share, Access: access, Topic: name}); found {
				all = append(all, g)
			}
		}
	}
	return all
}

// EndsBefore compares two ends, where zero means never.
func EndsBefore(a, b time.Time) bool { return !a.IsZero() && (b.IsZero() || a.Before(b)) }

// Allows says what a grant allows, such as "read the topic orders of shop".
func Allows(g client.AccessGrant) string {
	topics := words.Topics(g.Share, g.Topic, g.Prefix)
	if g.ConsumerGroup != "" {
		return "commit offsets of consumer group " + g.ConsumerGroup + " in " + topics
	}
	return words.Verb(g.Access) + " " + topics
}

// Until returns the words that follow Allows for a grant with an end, or "".
func Until(end time.Time) string {
	if end.IsZero() {
		return ""
	}
	return " until " + words.End(end)
}
