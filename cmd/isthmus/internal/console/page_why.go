package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// whyPage lists the conditions under which a group can use a topic.
type whyPage struct {
	Topic, Share, Access string
	Of                   *group
	Can                  bool
	Steps                []step
}

// step is one condition.
type step struct {
	Class       string // ok, problem, warning, or empty: not known yet
	Title, Text string
	Detail      string // what an agent has reported
	Command     []string
	Actions     []choice
}

func (v *visit) why() *page {
	name, groupName, access := v.param("topic"), strings.ToLower(v.param("group")), fetch
	if v.param("access") == produce {
		access = produce
	}
	entry, ok := v.entryOf(name)
	if !ok {
		return v.missing("topic", name)
	}
	if v.cluster.groups[v.param("group")] != nil {
		groupName = v.param("group")
	}
	if segment.CheckName("group", groupName) != nil || !v.seesShare(entry.Share) && !v.rights.ActsFor(groupName) {
		return v.missing("group", groupName)
	}
	p := &whyPage{Topic: name, Share: entry.Share, Access: access, Of: v.cluster.group(groupName)}
	a := client.GroupAccess{Group: groupName, Role: access}
	for _, answer := range v.access(client.AccessQuery{Topic: name, Group: groupName}).Groups {
		if answer.Role == access {
			a = answer
		}
	}
	grant, granted := v.grantStep(p, a)
	p.Steps = []step{v.loginStep(p, a, granted), grant, v.agentsStep(p, a), v.bucketStep(p, a)}
	p.Steps = append(p.Steps, v.aclSteps(p)...)
	if p.Steps[0].Class == "problem" && len(p.Steps[0].Actions) > 0 { // an invitation brings its own grant
		p.Steps[1].Actions = nil
	}
	p.Can = !slices.ContainsFunc(p.Steps, func(s step) bool { return s.Class == "problem" })
	can := "can't"
	if p.Can {
		can = "can"
	}
	return &page{Template: "why", Title: fmt.Sprintf("%s %s %s %s", groupName, can, words.ShortVerb(access), short(name)), Tab: "catalogue", Data: p}
}

func (v *visit) loginStep(p *whyPage, a client.GroupAccess, granted bool) step {
	s := step{Class: "ok", Title: "Its agents may log in"}
	if id := p.Of.Account; id.Name != "" {
		s.Text = fmt.Sprintf("They belong to the account %s.", strings.TrimSuffix(id.Name+", "+id.ID, ", "))
	}
	if len(a.Identities) == 0 || a.Allowed {
		return s
	}
	// The control plane reports a missing binding or role before a missing grant.
	switch id := a.Identities[0]; {
	case v.invited(a.Group) != "":
		s = step{Class: "problem", Title: "Its account hasn't joined yet", Text: "Its agents can log in once somebody there has run the line of its invitation."}
	case id.Binding == "" && id.Lacks == controlpb.LacksBinding:
		s = step{Class: "problem", Title: "Its agents can't log in", Text: "No identity is bound to this group. An invitation binds one, and gives the grant."}
		if v.rights.Decides(p.Share) {
			s.Actions = []choice{{Label: "Invite its account", Class: "primary", Link: link("/do/invite", "group", a.Group, "share", p.Share, "topic", p.Topic, "access", p.Access)}}
		}
	case granted || !slices.ContainsFunc(a.Identities, func(id client.AccessIdentity) bool { return id.Lacks != controlpb.LacksRole }):
		s = step{Class: "problem", Title: "Its agents may not log in for this", Text: brief(id.Reason)}
	}
	return s
}

func (v *visit) grantStep(p *whyPage, a client.GroupAccess) (s step, granted bool) {
	live := where(a.Grants, func(g client.CoveringGrant) bool { return !g.Ended })
	switch {
	case len(live) > 0 && lastEnd(live).IsZero():
		return step{Class: "ok", Title: "It has a grant", Text: fmt.Sprintf("The grant %s has no end.", live[0].Name)}, true
	case len(live) > 0:
		return step{Class: "ok", Title: "It has a grant", Text: fmt.Sprintf("Its access ends on %s.", words.ShortDay(lastEnd(live)))}, true
	case a.Allowed:
		return step{Class: "ok", Title: "It needs no grant", Text: "This cluster doesn't enforce grants yet."}, true
	}
	back := v.here()
	s = step{Class: "problem", Title: "It has no grant", Text: fmt.Sprintf("No grant lets it %s the share %s.", words.ShortVerb(p.Access), p.Share)}
	for _, g := range v.cluster.config.Grants {
		if g.Group == a.Group && g.Share == p.Share && g.Access == p.Access && !ended(g, v.now) {
			s.Title, s.Text = "Its grant doesn't cover this topic", fmt.Sprintf("The grant %s covers only %s.", g.Name, covers(g.Topic, g.Prefix))
		}
	}
	waiting := where(v.readRequests(client.RequestQuery{Group: a.Group, Share: p.Share, Waiting: true}).Rows, func(r requestRow) bool { return r.Access == p.Access })
	switch {
	case len(waiting) > 0:
		s.Text += fmt.Sprintf(" Request %d asks for one: %s", waiting[0].Number, waiting[0].Text)
		if waiting[0].MayDecide {
			s.Actions = []choice{{Label: "Approve the request", Class: "primary", Link: link("/do/approve", "number", fmt.Sprint(waiting[0].Number), "back", back)}}
		}
	case len(a.Grants) > 0:
		g := a.Grants[0]
		s.Title, s.Text = "Its grant has ended", fmt.Sprintf("The grant %s ended on %s.", g.Name, words.ShortDay(g.Until))
		if v.rights.Decides(p.Share) {
			s.Actions = []choice{{Label: "Renew the grant", Class: "primary", Link: link("/do/renew", "grant", g.Name, "back", back)}}
		} else if v.rights.ActsFor(a.Group) {
			s.Actions = []choice{{Label: "Ask to renew", Class: "primary", Link: link("/do/ask-renewal", "grant", g.Name, "back", back)}}
		}
	case v.rights.Decides(p.Share):
		s.Actions = []choice{{Label: "Let " + a.Group + " in", Class: "primary", Link: link("/do/grant", "group", a.Group, "share", p.Share, "access", p.Access, "topic", p.Topic, "back", back)}}
	case v.rights.ActsFor(a.Group):
		s.Actions = []choice{{Label: "Ask for access", Class: "primary", Link: link("/do/ask", "group", a.Group, "share", p.Share, "access", p.Access, "topic", p.Topic, "back", back)}}
	}
	return s, false
}

func (v *visit) agentsStep(p *whyPage, a client.GroupAccess) step {
	switch {
	case a.Agents > 0 || p.Of.runs(p.Access):
		return step{Class: "ok", Title: "Its agents are running"}
	case len(a.Identities) == 0:
		return step{Title: "Its agents must be running"}
	}
	return step{
		Class: "problem", Title: "No agent is running with the role " + p.Access, Text: "Clients connect to agents. The group's account starts one with this command, and its login options.",
		Command: commandLine([]string{"agent"}, nil, []string{"--group", a.Group, "--roles", p.Access}),
	}
}

func (v *visit) bucketStep(p *whyPage, a client.GroupAccess) step {
	fault, faulty := p.Of.fault(p.Share, p.Access)
	s := v.cluster.shares[p.Share]
	createRole := commandLine([]string{"share", "role"}, []string{p.Share}, []string{"--group", a.Group, "--access", p.Access})
	switch {
	case faulty && fault.Role == "":
		return step{Class: "problem", Title: "Its agents can't reach the bucket", Detail: fault.Reason, Command: []string{"doctor"}}
	case a.Allowed && a.BucketRole == "" && s != nil && len(s.roles) > 0:
		class := "warning"
		if faulty {
			class = "problem"
		}
		return step{
			Class: class, Title: "The bucket has no role for it", Command: createRole,
			Text: "Other groups reach this bucket through a role. Run this command with credentials of the bucket's account, unless the agents' own credentials are enough.",
		}
	case faulty:
		return step{
			Class: "problem", Title: "The bucket refuses its agents", Detail: fault.Reason, Command: createRole,
			Text: "This command, with credentials of the bucket's account, repairs the group's role. isthmus doctor, with an agent's options, says what is missing.",
		}
	case !a.Allowed || a.Agents == 0:
		return step{Title: "The bucket must let it in", Text: "Its agents try that once they run and have a grant."}
	case a.BucketRole != "":
		return step{Class: "ok", Title: "The bucket hasn't refused it", Text: "Its agents use the role " + brief(a.BucketRole) + "."}
	}
	return step{Class: "ok", Title: "The bucket hasn't refused it"}
}

// aclSteps has a step if the group enforces ACLs. They are the group's own business, so the owner of a share doesn't see them.
func (v *visit) aclSteps(p *whyPage) []step {
	name := p.Of.Name
	if !v.rights.SeesAll() && !v.rights.ActsFor(name) {
		return nil
	}
	rules := read(v, fresh, "acls", name, func() ([]client.ClientRules, error) { return v.source.ACLs(v.ctx, name) })
	if len(rules) == 0 || rules[0].Policy.Mode != acl.On {
		return nil
	}
	var principals []string
	for _, u := range read(v, fresh, "topic users", [2]string{p.Topic, name}, func() ([]client.TopicUser, error) { return v.source.TopicUsers(v.ctx, p.Topic, name) }) {
		if u.Access == p.Access {
			principals = append(principals, short(u.Principal))
		}
	}
	if len(principals) == 0 {
		return []step{{
			Class: "problem", Title: "Its ACLs let no client in", Text: "The group enforces ACLs, so its clients need one for this topic.",
			Command: []string{"acl", "denied", "--group", name},
		}}
	}
	return []step{{Class: "ok", Title: "Its ACLs let clients in", Text: "They allow " + some(principals) + "."}}
}
