package registry

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// alterTopic changes a topic's schema settings, such as its contract and its outside registry.
func (c change) alterTopic(q *controlpb.AlterTopicSchemasRequest) (func(), error) {
	if err := c.who.May(Decide, c.topic); err != nil {
		return nil, err
	}
	x := c.r.editTopic(c.topic.ID)
	var changes []string
	moves := q.Registry != nil && (q.GetRegistry() != x.GetRegistry() || q.GetRegistryGroup() != x.GetRegistryGroup())
	if moves {
		if err := c.setRegistry(x, q); err != nil {
			return nil, err
		}
		changes = append(changes, fmt.Sprintf("registry %s, copied by %s", cmp.Or(x.GetRegistry(), "none"), cmp.Or(x.GetRegistryGroup(), "nobody")))
	}
	if x.GetRegistry() == "" && (q.GetPromoted() || q.GetImport()) {
		return nil, schema.Errorf(schema.Unprocessable, "topic %s has no outside registry: isthmus topic alter %[1]s --registry NAME", c.topic.Name)
	}
	for _, f := range []struct {
		name       string
		have, want *bool
	}{
		{"contract", &x.Contract, q.Contract}, {"list fields", &x.ListFields, q.ListFields}, {"promoted", &x.Promoted, q.Promoted},
		{"import", &x.Importing, new(x.GetImporting() || q.GetImport())},
	} {
		if f.want != nil && *f.have != *f.want {
			*f.have, changes = *f.want, append(changes, fmt.Sprintf("%s %t", f.name, *f.want))
		}
	}
	if q.GetPromoted() && !c.r.Of(c.topic.ID).GetPromoted() {
		takeSeen(x, unanswered) // the registry may never answer, and further rows would bring these schemas anyway
	}
	if q.GetForgetMissing() && c.r.host.Rules() < base.RegistryRules {
		return nil, schema.Errorf(schema.Unsupported, "forgetting missing schemas %s", base.NeedsUpgrade)
	} else if q.GetForgetMissing() && slices.ContainsFunc(x.GetWanted(), (*controlpb.WantedSchema).GetMissing) {
		x.Wanted, changes = slices.DeleteFunc(x.Wanted, (*controlpb.WantedSchema).GetMissing), append(changes, "forget missing schemas")
	}
	if len(changes) == 0 {
		return nil, nil
	}
	return func() {
		c.r.setTopic(x)
		if moves && q.GetTakeOver() && x.GetRegistry() != "" {
			for id := range c.r.topicsOf(x.GetRegistry()) {
				other := c.r.editTopic(id)
				other.RegistryGroup = x.GetRegistryGroup()
				c.r.setTopic(other)
			}
		}
		c.r.host.Changed(c.topic)
		c.record("alter the schemas of topic %s: %s", c.topic.Name, strings.Join(changes, ", "))
	}, nil
}

func (c change) setRegistry(x *controlpb.TopicSchemas, q *controlpb.AlterTopicSchemasRequest) error {
	name, group := q.GetRegistry(), q.GetRegistryGroup()
	// A topic can't change its outside registry once it has schemas from there: the ids in its records must keep their meaning (I18).
	if name != x.GetRegistry() && slices.ContainsFunc(x.GetSchemas(), hasAlias) {
		return schema.Errorf(schema.Conflict, "topic %s has ids of the registry %s, which must keep their meaning: to do without that registry, run isthmus schema import %[2]s --promote",
			c.topic.Name, x.GetRegistry())
	}
	if name == "" {
		takeSeen(x, unanswered) // no registry is left to ask
		x.Registry, x.RegistryGroup, x.Wanted, x.Promoted, x.Importing = "", "", nil, false, false
		return nil
	}
	if err := schema.CheckRegistry(name); err != nil {
		return err
	}
	if !base.ValidName(group) {
		return schema.Errorf(schema.Unprocessable, "%.80q is not the name of a group", group)
	}
	if has, exists := c.r.GroupOf(name); exists && has != group && !q.GetTakeOver() {
		return schema.Errorf(schema.Conflict, "another group has a registry %s: choose another name. An admin can move it, with --registry-group at one of its topics", name)
	}
	x.Registry, x.RegistryGroup = name, group
	edit(x.Wanted, (*controlpb.WantedSchema).GetMissing, func(w *controlpb.WantedSchema) { w.Missing = false })
	return nil
}
