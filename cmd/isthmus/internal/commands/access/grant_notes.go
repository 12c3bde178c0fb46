package access

import (
	"context"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// noteGrants prints a note for each group that only these grants name, and for each topic and consumer group of theirs that does not
// exist yet.
func noteGrants(ctx context.Context, o *cli.Operator, w client.AccessConfig, grants ...client.AccessGrant) error {
	if len(grants) == 0 {
		return nil
	}
	these := map[string]bool{}
	for _, g := range grants {
		these[g.Name] = true
	}
	w.Grants = slices.DeleteFunc(slices.Clone(w.Grants), func(have client.AccessGrant) bool { return these[have.Name] })
	groups, err := o.Groups(ctx, w)
	if err != nil {
		return err
	}
	var topics, consumers []string
	if slices.ContainsFunc(grants, func(g client.AccessGrant) bool { return g.Topic != "" }) {
		if topics, err = o.TopicNames(ctx); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(grants, func(g client.AccessGrant) bool { return g.ConsumerGroup != "" }) {
		if consumers, err = o.ConsumerGroups(ctx); err != nil {
			return err
		}
	}
	o.NoteAll(grantNotes(o.Sight(ctx), grants, groups, topics, consumers))
	return nil
}

func grantNotes(s cli.Sight, all []client.AccessGrant, groups, topics, consumers []string) (notes []func() string) {
	slices.Sort(groups)
	slices.Sort(topics)
	slices.Sort(consumers)
	said := map[string]bool{}
	add := func(about string, text func() string) {
		if !said[about] {
			said[about] = true
			notes = append(notes, text)
		}
	}
	check := func(what, name string, prefix bool, names []string) {
		at, known := slices.BinarySearch(names, name)
		switch {
		case name == "" || known:
		case !prefix:
			add(what+" "+name, func() string { return s.Missing(what, name, names) })
		case at == len(names) || !strings.HasPrefix(names[at], name):
			add(what+" "+name+"*", func() string { return "no " + what + s.Limit() + " begins with " + name + " yet" })
		}
	}
	for _, g := range all {
		// A group that only reads tables has no agents or bindings, so its grant may be the first to name it.
		if g.Access != grants.Table || units.Nearest(g.Group, groups) != "" {
			check("group", g.Group, false, groups)
		}
		check("topic", g.Topic, g.Prefix, topics)
		consumer, prefix := strings.CutSuffix(g.ConsumerGroup, "*")
		check("consumer group", consumer, prefix, consumers)
	}
	return notes
}
