package why

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

func (in *inquiry) grant() Check {
	switch g, found := in.known.Longest(in.wanted()); {
	case found && g.Until.IsZero():
		return Check{Result: Yes, Title: "It has a grant", Text: fmt.Sprintf("The grant %s has no expiry.", g.Name)}
	case found:
		return Check{Result: Yes, Title: "It has a grant", Text: fmt.Sprintf("The grant %s expires on %s.", g.Name, words.LastDay(g.Until))}
	}
	for _, g := range in.known.Offers {
		if in.concerns(g) && reach.Covers(g, in.Topic) && !reach.Ended(g, in.known.Now) {
			c := Check{
				Result: No, Title: "It hasn't accepted its grant", Text: fmt.Sprintf("The grant %s waits for a member of the group, or an admin.", g.Name),
				Form: formIf(in.Rights.ActsFor(in.Group), "accept", "Accept the grant", "grant", g.Name), cause: "it hasn't accepted its grant yet.",
			}
			accept := overview.Step{Purpose: "To accept it", Command: grants.AcceptCommand(g)}
			if c.Form == nil {
				accept.By = "a member"
			}
			return c.with(accept)
		}
	}
	return in.missingGrant()
}

func (in *inquiry) missingGrant() Check {
	c := Check{Result: No, Title: "It has no grant", Text: fmt.Sprintf("No grant lets it %s this topic of the share %s.", words.ShortVerb(in.Access), in.share)}
	c.cause = "it has no grant."
	var ended client.AccessGrant
	for _, g := range in.known.Grants {
		switch covers := reach.Covers(g, in.Topic); {
		case in.concerns(g) && covers && reach.Ended(g, in.known.Now) && g.Until.After(ended.Until):
			ended = g
		case reach.Ended(g, in.known.Now):
		case in.concerns(g) && !covers:
			c.Title, c.Text = "Its grant doesn't cover this topic", fmt.Sprintf("The grant %s covers only %s.", g.Name, grants.TopicsOf(g))
		case g.Group == in.Group && g.Access == in.Access && g.Topic == in.Topic && g.Share != in.share:
			c.Title, c.Text = "Its grant is for another share", fmt.Sprintf("The grant %s is for the share %s, but the topic is in %s.", g.Name, g.Share, in.share)
			c.cause = fmt.Sprintf("its grant is for the share %s, but the topic is in %s.", g.Share, in.share)
		}
	}
	if ended.Name != "" {
		c.Title, c.Text = "Its grant has expired", fmt.Sprintf("The grant %s expired on %s.", ended.Name, words.LastDay(ended.Until))
		c.cause = "its grant expired on " + words.LastDay(ended.Until) + "."
	}
	a := in.adviser()
	tooMuch := a.OpensTooMuch(in.wanted())
	for _, r := range in.waiting {
		if r.Access == in.Access && reach.Covers(client.AccessGrant{Topic: r.Topic, Prefix: r.Prefix}, in.Topic) {
			return requested(c, r, tooMuch)
		}
	}
	decides := in.Rights.Decides(in.share)
	asks := !decides && in.Rights.ActsFor(in.Group)
	switch {
	case ended.Name != "" && asks:
		c = c.with(a.Renew(ended))
		c.Form = &Form{"ask-renewal", "Ask to renew", []string{"grant", ended.Name}}
	case asks:
		c = c.with(overview.Step{Purpose: "To ask for it", Command: in.withTerms("request create --group")})
		c.Form = &Form{"ask", "Ask for access", in.terms()}
	case tooMuch: // the console's forms would give the topic itself
		c = c.with(a.Give(in.wanted()))
		c.advice = "A grant for it would open records of which it gets only copies."
	case ended.Name != "":
		c = c.with(a.Renew(ended))
		c.Form = formIf(decides, "renew", "Renew the grant", "grant", ended.Name)
	default:
		c = c.with(a.Give(in.wanted()))
		c.Form = formIf(decides, "grant", "Let "+in.Group+" in", in.terms()...)
	}
	if !decides && !asks {
		c.advice = "An owner of the share can change that."
	}
	if others := in.otherTopics(); asks && len(others) > 0 { // a partner isn't told the source of its mirror, but knows the name
		c.Text += fmt.Sprintf(" It may %s %s in other shares. One of these may be a mirror of this topic.", words.ShortVerb(in.Access), strings.Join(others, ", "))
		c.cause += fmt.Sprintf(" It may %s %s: the owner may have shared a copy instead.", words.ShortVerb(in.Access), strings.Join(others, ", "))
	}
	return c
}

// requested adds to the check of a missing grant that a request waits. tooMuch means that only a copy may be approved.
func requested(c Check, r client.Request, tooMuch bool) Check {
	c.Text += fmt.Sprintf(" Request %d waits for an owner of the share.", r.Number)
	c.cause = fmt.Sprintf("its request %d waits for an owner.", r.Number)
	switch {
	case !r.MayDecide, tooMuch && (r.Topic == "" || r.Prefix):
		return c.with(overview.Step{Purpose: "See", Command: command("request describe %s", r.Number)})
	case tooMuch:
		return c.with(overview.Step{Purpose: overview.CopyPurpose, Command: command("request approve %s --mirror", r.Number)})
	}
	c.Form = &Form{"approve", "Approve the request", []string{"number", fmt.Sprint(r.Number)}}
	return c.with(overview.Step{Purpose: "To approve it", Command: command("request approve %s", r.Number)})
}

// otherTopics returns a few topics that the group's grants name in other shares.
func (in *inquiry) otherTopics() (names []string) {
	const most = 3
	for _, g := range in.known.Grants {
		if g.Group == in.Group && g.Access == in.Access && g.Share != in.share && g.Topic != "" && g.Topic != in.Topic && !reach.Ended(g, in.known.Now) {
			names = append(names, grants.TopicsOf(g))
		}
	}
	unlike := func(name string) bool { return !strings.HasPrefix(name, in.Topic+"-") } // a copy is called TOPIC-SHARE
	if alike := slices.DeleteFunc(slices.Clone(names), unlike); len(alike) > 0 {
		names = alike
	}
	return names[:min(len(names), most)]
}

// terms are those of the smallest grant that gives the access, as the values of a form.
func (in *inquiry) terms() []string {
	return []string{"group", in.Group, "access", in.Access, "share", in.share, "topic", in.Topic}
}

// withTerms returns a command that goes on with the group and the other terms.
func (in *inquiry) withTerms(start string) string {
	return command(start+" %s --access %s --share %s --topic %s", in.Group, in.operation(), in.share, in.Topic)
}

func (in *inquiry) concerns(g client.AccessGrant) bool {
	return g.Group == in.Group && g.Share == in.share && g.Access == in.Access
}

func formIf(may bool, name, label string, values ...string) *Form {
	if !may {
		return nil
	}
	return &Form{name, label, values}
}
