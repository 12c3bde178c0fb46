package why

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// mirrorInstead reports whether the group was given another mirror in place of the topic.
func (in *inquiry) mirrorInstead() (Check, bool) {
	_, isMirror := in.known.Mirror(in.Topic)
	if _, had := in.known.WithEnded().Map().Longest(in.wanted()); had && isMirror && !in.adviser().OpensTooMuch(in.wanted()) {
		return Check{}, false // it is one of the group's own mirrors, whose grant needs a renewal
	}
	w, found := in.adviser().Instead(in.wanted())
	if !found {
		return Check{}, false
	}
	return in.mirrorCheck(w), true
}

func (in *inquiry) mirrorCheck(w reach.Way) Check {
	c := Check{
		Name: "topic", Result: No, Title: "It has a mirror of this topic instead", Command: command("why %s --group %s", w.Topic, in.Group), mirror: w.Topic,
		Text: "A grant for this topic would give it all records and fields. Let its clients read the mirror.",
	}
	name := "the copy " + w.Topic
	if len(w.Filters) > 0 {
		name = fmt.Sprintf("the filtered copy %s (%s)", w.Topic, w.Filters[len(w.Filters)-1].Short())
	}
	i := slices.IndexFunc(in.known.Grants, func(g client.AccessGrant) bool { return g.Name == w.Grant })
	switch {
	case i >= 0 && reach.Ended(in.known.Grants[i], in.known.Now):
		c.cause = fmt.Sprintf("Its grant for %s expired on %s.", name, words.LastDay(w.Until))
		return c.with(in.adviser().Renew(in.known.Grants[i]))
	case w.By == reach.Agents && w.Obstacle != reach.Closed && in.runs():
		c.cause, c.done = fmt.Sprintf("It reads %s %s.", name, partners.Until(w.Until)), true
	default:
		c.cause, c.step.Purpose = fmt.Sprintf("It was given %s instead.", name), "See"
	}
	return c
}
