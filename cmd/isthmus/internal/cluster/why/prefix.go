package why

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// lacksPrefix answers a question about an unknown topic, if a grant would let the group create it under another name.
func (in *inquiry) lacksPrefix() (Answer, bool) {
	creates := func(g client.AccessGrant) bool {
		return g.Group == in.Group && g.Create && reach.Covers(g, in.Topic) && !reach.Ended(g, in.known.Now)
	}
	at := slices.IndexFunc(in.known.Groups, func(g client.AgentGroup) bool { return g.Name == in.Group })
	if in.Access != controlpb.RoleProduce || at < 0 || !slices.ContainsFunc(in.known.Grants, creates) {
		return Answer{}, false
	}
	prefixes := in.known.Groups[at].TopicPrefixes
	if len(prefixes) == 0 || slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(in.Topic, prefix) }) {
		return Answer{}, false
	}
	rule := fmt.Sprintf("may only create topics whose names begin with %s, such as %s%s.", strings.Join(prefixes, " or "), prefixes[0], in.Topic)
	c := Check{Name: "topic", Result: No, Title: "The name lacks the group's prefix", Text: "There is no such topic for the group, and it " + rule}
	a := Answer{Question: in.Question, Result: No, Checks: []Check{c}}
	a.Summary = fmt.Sprintf("%s can't %s %s", in.Group, words.ShortVerb(in.Access), in.Topic)
	c.cause = "it has no such topic, and " + rule
	a.Short = in.short(a, c, false)
	return a, true
}
