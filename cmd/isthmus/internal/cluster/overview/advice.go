package overview

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// advisedEnd ends every access that an advised command gives.
const advisedEnd = " --until 90d"

// Adviser chooses the commands that give or renew access. None gives it without an end, and none gives a group what its copies
// are meant to withhold.
type Adviser struct {
	partners.Facts
	Rights client.Rights // of the person who gets the advice

	missing map[string]bool // topics that grants name, and that don't exist
}

// CopyPurpose introduces a command with --mirror. A partner's other copies may have filters, and this one has none.
const CopyPurpose = "To give it a copy of all rows and fields"

// Adviser returns the adviser for a person. The report must come from Gather.
func (r *Report) Adviser(rights client.Rights) Adviser {
	return Adviser{r.facts(), rights, r.missing}
}

// ByOwner returns a step that needs the right to decide about a share.
func (a Adviser) ByOwner(share string, s Step) Step {
	return handOver(s, a.Rights.Decides(share), "an owner")
}

// ByAdmin returns a step that needs the right admin.
func (a Adviser) ByAdmin(s Step) Step { return handOver(s, a.Rights.Admin, "an admin") }

func handOver(s Step, may bool, to string) Step {
	if !may {
		s.By, s.Command = to, play.ForOwner(s.Command)
	}
	return s
}

// HasTerms reports whether isthmus invite create changes a group's access: it is a guest or another account's, and doesn't work for the owner.
func (a Adviser) HasTerms(t partners.Terms) bool {
	works := slices.ContainsFunc(a.Grants, func(g client.AccessGrant) bool { return g.Group == t.Group && g.Access == controlpb.RoleJobs })
	return t.Account.ID+t.Guest != "" && !works
}

// OpensTooMuch reports whether a grant, with an open role at its bucket, gives a group records that its copies are meant to withhold.
func (a Adviser) OpensTooMuch(g client.AccessGrant) bool {
	if g.Access == controlpb.RoleProduce {
		return false
	}
	_, open := a.AtBucket(g.Group, g.Share)
	opensShare := g.Access == controlpb.RoleFetch && a.Opens(g.Group, g.Share) != ""
	if opensShare && !open && a.getsCopies(g) {
		return true
	}
	for _, x := range partners.Of(a.Facts, g.Group).Topics {
		fromShare := x.IsCopy() && x.Share == g.Share && x.Grant.Share != g.Share && x.Mirror.Group != g.Group
		if opensShare && fromShare && (x.Mirror.Filter != nil || !open) {
			return true
		}
	}
	return a.passesFilter(g)
}

// passesFilter reports whether a grant leads around a filter of its group. The control plane refuses such a grant.
func (a Adviser) passesFilter(g client.AccessGrant) bool {
	ever := a.WithEnded().Map()
	asked := reach.Facts{Mirrors: a.Mirrors}
	asked.Encrypts = true
	alone := asked.WithGrants(client.AccessGrant{Name: "asked", Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix}).Map()
	for _, m := range a.Mirrors {
		if m.Filter == nil || m.SourceShare == "" || m.Group == g.Group || !slices.Contains(ever.Readers(m.Share, m.Topic), g.Group) {
			continue
		}
		around := func(w reach.Way) bool { return w.Grant != "" && !slices.Contains(w.Filters, m.Filter) }
		if slices.ContainsFunc(alone.Ways(g.Group, m.SourceShare, m.Source), around) {
			return true
		}
	}
	return false
}

// getsCopies reports whether a group has a share for its mirrors, whose copying agents read a topic, and no grant of its own in that
// topic's share. Unlike its mirrors, that share outlasts the removal of its topics.
func (a Adviser) getsCopies(g client.AccessGrant) bool {
	own := mirrortext.ShareFor(g.Group)
	direct := func(x client.AccessGrant) bool {
		return x.Group == g.Group && x.Share == g.Share && x.Access == g.Access
	}
	copies := func(x client.AccessGrant) bool {
		if x.Share != own || x.Access != controlpb.RoleJobs {
			return false
		}
		_, reads := a.Longest(client.AccessGrant{Group: x.Group, Share: g.Share, Access: g.Access, Topic: g.Topic})
		return reads
	}
	return g.Share != own && !slices.ContainsFunc(a.Grants, direct) && slices.ContainsFunc(a.Grants, copies)
}

// Instead returns the mirror that a group was given of a topic, or the filtered one of that topic's source. Even a copy of the topic
// would get the group around its filter. The grant for the mirror may have ended.
func (a Adviser) Instead(g client.AccessGrant) (reach.Way, bool) {
	ever := a.WithEnded().Map()
	share, source := g.Share, g.Topic
	for m, found := ever.Mirror(source); found && m.SourceShare != "" && m.State != mirrortext.Promoted; m, found = ever.Mirror(source) {
		share, source = m.SourceShare, m.Source
	}
	for _, known := range []*reach.Map{a.Map, ever} {
		ways := slices.DeleteFunc(known.Ways(g.Group, g.Share, g.Topic), func(w reach.Way) bool { return !w.Mirrored })
		ways = append(ways, slices.DeleteFunc(known.Ways(g.Group, share, source), func(w reach.Way) bool { return len(w.Filters) == 0 || w.Topic == g.Topic })...)
		if i := slices.IndexFunc(ways, func(w reach.Way) bool { return w.By != reach.Bucket }); i >= 0 {
			return ways[i], true
		}
	}
	return reach.Way{}, false
}

// OrCopy returns a step whose command takes --mirror, with that flag if the topic itself would open too much. If the group has a copy
// already, the step leads to that.
func (a Adviser) OrCopy(g client.AccessGrant, s Step) Step {
	if !a.OpensTooMuch(g) {
		return a.ByOwner(g.Share, s)
	}
	if w, found := a.Instead(g); found {
		return Step{Purpose: "It was given a copy", Command: fmt.Sprintf("isthmus why %s --group %s", shell.Quote(w.Topic), shell.Quote(g.Group))}
	}
	return a.ByOwner(g.Share, Step{Purpose: CopyPurpose, Command: s.Command + " --mirror"})
}

// Give returns the step that gives a group one topic, or a copy of it if the topic itself would open too much.
func (a Adviser) Give(g client.AccessGrant) Step {
	t := partners.Of(a.Facts, g.Group)
	s := Step{Purpose: "To let it in", Command: inviteCommand(g.Group, g.Access, g.Topic)}
	if !a.HasTerms(t) {
		s.Command = fmt.Sprintf("isthmus grant create --group %s --access %s --share %s --topic %s",
			shell.Quote(g.Group), topic.AccessWord(g.Access), shell.Quote(g.Share), shell.Quote(g.Topic))
	}
	// A partner's new topic gets the earliest end of its others.
	ends := slices.ContainsFunc(t.Topics, func(x partners.Topic) bool { return !x.Ended && !x.Grant.Until.IsZero() })
	if !ends || !a.HasTerms(t) {
		s.Command += advisedEnd
	}
	return a.OrCopy(g, s)
}

// Renew returns the step that renews a grant. A member asks for that. The caller checks OpensTooMuch for a grant that has ended.
func (a Adviser) Renew(g client.AccessGrant) Step {
	switch name, found := a.termOf(g); {
	case !a.Rights.Decides(g.Share) && a.Rights.ActsFor(g.Group):
		return Step{Purpose: "To ask for more time", Command: "isthmus request renew " + shell.Quote(g.Name)}
	case found:
		return a.renewTopics(g, name)
	}
	return a.ByOwner(g.Share, Step{Purpose: "To renew it", Command: "isthmus grant alter " + shell.Quote(g.Name) + advisedEnd})
}

// renewTopics renews topics of a partner that have the share and the access of a grant.
func (a Adviser) renewTopics(like client.AccessGrant, names ...string) Step {
	command := inviteCommand(like.Group, like.Access, names...)
	if len(partners.Of(a.Facts, like.Group).Topics) == len(names) {
		command = "isthmus invite create " + shell.Quote(like.Group)
	}
	return a.ByOwner(like.Share, Step{Purpose: "To renew it", Command: command + advisedEnd})
}

// termOf returns the name by which isthmus invite create changes a grant, if it does.
func (a Adviser) termOf(g client.AccessGrant) (name string, found bool) {
	t := partners.Of(a.Facts, g.Group)
	i := slices.IndexFunc(t.Topics, func(x partners.Topic) bool { return x.Grant.Name == g.Name })
	if i < 0 || g.Topic == "" || g.Prefix || a.missing[g.Topic] || !a.HasTerms(t) {
		return "", false
	}
	return t.Topics[i].Name, true
}

func inviteCommand(group, access string, topics ...string) string {
	command := "isthmus invite create " + shell.Quote(group)
	for _, name := range topics {
		command += " --topic " + shell.Quote(name)
	}
	if access != controlpb.RoleFetch {
		command += " --access " + topic.AccessWord(access)
	}
	return command
}

// Close returns the step that closes a role which has outlasted its grants.
func (a Adviser) Close(w reach.Way) Step {
	return a.ByOwner(w.Share, Step{Purpose: "To close the role", Command: w.Command})
}

// OpenRole describes a role that has outlasted its grants.
func (a Adviser) OpenRole(w reach.Way) Remark {
	return Remark{MarkNote, fmt.Sprintf("%s has no valid grant in %s, but its role still opens the bucket.", w.Group, w.Share), a.Close(w)}
}
