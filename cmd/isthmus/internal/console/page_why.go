package console

import (
	"errors"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/why"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// whyPage lists the conditions under which a group can use a topic.
type whyPage struct {
	why.Answer
	Class     string
	Account   account
	SeesUsers bool
	Steps     []step
}

// step is one condition.
type step struct {
	why.Check
	Class   string
	Actions []choice
}

var resultClasses = map[why.Result]string{why.Yes: "ok", why.No: "problem", why.Warning: "warning"}

func (v *visit) why() *page {
	q := why.Question{Topic: v.param("topic"), Group: v.param("group"), Access: fetch, User: cli.TypedUser(v.param("user")), ConsumerGroup: v.param("consumer-group")}
	if grants.ParseAccess(v.param("access")) == produce {
		q.Access = produce
	}
	if v.cluster.groups[q.Group] == nil {
		q.Group = strings.ToLower(q.Group)
	}
	if topic.CheckName(q.Topic) != nil {
		return v.missing("topic", q.Topic)
	}
	if segment.CheckName("group", q.Group) != nil {
		return v.missing("group", q.Group)
	}
	a := read(v, fresh, "why", q, func() (why.Answer, error) {
		return why.Ask(v.ctx, v.source, why.Cluster{Rights: v.rights, Report: v.cluster.Report}, q)
	})
	switch {
	case errors.Is(v.err, topic.ErrUnknown):
		v.err = nil
		return v.missing("topic", q.Topic)
	case errors.Is(v.err, why.ErrNoRight):
		v.err = nil
		return v.missing("group", q.Group)
	}
	p := &whyPage{Answer: a, Class: resultClasses[a.Result], Account: v.cluster.group(q.Group).Account, SeesUsers: v.rights.SeesAll() || v.rights.ActsFor(q.Group)}
	for _, c := range a.Checks {
		s := step{Check: c, Class: resultClasses[c.Result]}
		s.Command = play.Pasted(c.Command)
		if form, found := v.partnerFormFor(q.Group, c.Command, v.here()); found && v.rights.Decides(a.Share) {
			form.Class = "primary"
			s.Command, s.Actions = "", []choice{form}
		} else if f := c.Form; f != nil {
			s.Command, s.Actions = "", []choice{{Label: f.Label, Class: "primary", Link: link("/do/"+f.Name, slices.Concat(f.Values, []string{"back", v.here()})...)}}
		}
		p.Steps = append(p.Steps, s)
	}
	return &page{Template: "why", Title: brief(strings.TrimSuffix(a.Summary, q.Topic) + short(q.Topic)), Tab: "listings", Data: p}
}
