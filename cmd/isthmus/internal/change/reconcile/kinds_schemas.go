package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// A lasting object is never pruned, and has no label: producers add to subjects, and readers rely on contracts. One whose fields are all
// empty equals none. The copy of the state doesn't have these objects, because only a leader can make their commands.
type lasting struct{ clusterfile.Place }

func (lasting) remove(*script) {}

func (k kind) lasts() bool { return k == subjectKind || k == schemaKind || k == schemaSettingsKind }

// schemaSettings are the contract and the outside registry of a topic.
type schemaSettings struct {
	lasting
	clusterfile.SchemaSettings
	topic   string
	request *controlpb.AlterTopicSchemasRequest
}

func settingsID(topic string) id { return id{schemaSettingsKind, "of topic " + topic} }

// settingsOf returns what a topic has of schemaSettings, or nil.
func (w world) settingsOf(topic string) *controlpb.TopicSchemas {
	if x, has := w[settingsID(topic)].(*schemaSettings); has {
		return x.Over(nil)
	}
	return nil
}

// isCopied reports whether a topic's subjects only show those of its registry.
func isCopied(t *controlpb.TopicSchemas) bool { return t.GetRegistry() != "" && !t.GetPromoted() }

func (x *schemaSettings) id() id { return settingsID(x.topic) }

func (x *schemaSettings) ties(w world) (t ties) {
	if x.Source != nil && x.RegistryGroup != "" { // otherwise the topic may go with the group
		t = inGroups(x.RegistryGroup)
	}
	t.share = w.shareOf(x.topic)
	return t
}

func (x *schemaSettings) complete(p *Plan, _ object) error {
	was := p.cluster.registry.topics[x.topic]
	next := x.Over(was)
	x.request = &controlpb.AlterTopicSchemasRequest{Topic: x.topic, Contract: x.Contract, ListFields: x.ListFields, Promoted: x.Promoted}
	switch name, groups := next.GetRegistry(), p.cluster.registry.groups; {
	case name == "" && (next.GetRegistryGroup() != "" || next.GetPromoted()):
		return x.Faultf("registry", "registry_group and promoted need this field")
	case name == was.GetRegistry() && next.GetRegistryGroup() == was.GetRegistryGroup():
	case name != "" && next.GetRegistryGroup()+groups[name] == "":
		return x.Faultf("registry_group", "name the group whose agents copy from the registry %s", name)
	default:
		next.RegistryGroup = cmp.Or(next.GetRegistryGroup(), groups[name])
		if groups[name] = cmp.Or(groups[name], next.GetRegistryGroup()); groups[name] != next.GetRegistryGroup() {
			return x.Faultf("registry_group", "the registry %s belongs to group %s: isthmus topic alter --registry-group moves it with all its topics", name, groups[name])
		}
		x.request.Registry, x.request.RegistryGroup, x.request.Promoted = &name, next.GetRegistryGroup(), &next.Promoted
	}
	x.SchemaSettings = clusterfile.SchemaSettingsOf(next)
	return nil
}

func (x *schemaSettings) check(p *Plan, _ *Change) error {
	was, next := p.cluster.registry.topics[x.topic], x.Over(nil)
	values, named := p.after[id{schemaKind, schema.SubjectOf(x.topic, false)}].(*subject)
	if next.GetContract() && was.GetLatest() == 0 && (!named || values.Versions == 0) {
		p.warn(x.Faultf("contract", "%s", schemas.NoSchemaYet(x.topic, next.GetRegistry())))
	}
	if was.GetContract() && !next.GetContract() {
		p.warn(x.Faultf("contract", "without it, producers can change the schema so that readers fail"))
	}
	if group := x.request.GetRegistryGroup(); group != "" && !p.actsFor(group) {
		return x.Faultf("registry", "it needs a binding with admin, or member of group %s", group)
	}
	return nil
}

func (x *schemaSettings) put(s *script) {
	s.add(nil, func(ctx context.Context, o *cli.Operator) error { return o.Client.AlterTopicSchemas(ctx, x.request) })
}

// checkSettings asks the leader about the topics that exist: their records may have a registry's ids.
func (p *Plan) checkSettings(ctx context.Context, o *cli.Operator) error {
	asked := those(p.Changes, func(c *Change) bool {
		x, is := c.wanted.(*schemaSettings)
		return is && p.cluster.objects.shareOf(x.topic) != ""
	})
	return checkAll(ctx, asked, func(ctx context.Context, c *Change) error {
		x := c.wanted.(*schemaSettings)
		r := proto.CloneOf(x.request)
		r.CheckOnly = true
		return x.Fault("", o.Client.AlterTopicSchemas(ctx, r))
	})
}

// subject is the schemas of a topic's keys or values, a subject of a group, or a group's defaults.
type subject struct {
	lasting
	Level    string            `yaml:"compatibility"`
	Versions clusterfile.Count `yaml:"versions"`

	name   schemas.Subject
	stored *controlpb.Subject    // of the cluster's object
	entry  clusterfile.History   // of a file's
	adds   []clusterfile.Version // those of entry that the cluster lacks

	newGroup bool // its group has no entry and doesn't exist yet. A grant or a binding would create it too late
}

func subjectID(name schemas.Subject) id {
	if name.Group == "" {
		return id{schemaKind, name.String()}
	}
	return id{subjectKind, name.Group + "/" + name.Name}
}

func (x *subject) id() id { return subjectID(x.name) }

// topic is empty for a subject of a group.
func (x *subject) topic() (name string, key bool) {
	if x.name.Group != "" {
		return "", false
	}
	return schema.TopicOf(x.name.Name)
}

func (x *subject) ties(w world) ties {
	if name, _ := x.topic(); name != "" {
		return ties{share: w.shareOf(name)}
	}
	return inGroups(x.name.Group)
}

// subject returns an empty one if there is none.
func (w world) subject(name schemas.Subject) *subject {
	x, _ := w[subjectID(name)].(*subject)
	return cmp.Or(x, &subject{name: name})
}

func (x *subject) complete(p *Plan, old object) error {
	if name, _ := schema.TopicOf(x.name.Name); x.name.Group != "" && old == nil && p.cluster.objects.shareOf(name) != "" {
		return x.Faultf("name", "this subject belongs to topic %s: write it there, as value_schema or key_schema", name)
	}
	// The fields that match compares have only the number of versions.
	if other := p.after.subject(x.name); other.Source != nil && !slices.EqualFunc(other.entry.Versions, x.entry.Versions, sameVersion) {
		return x.Faultf("", "%s:%d has other versions for %s", other.Source.Path, other.Line(""), x.id())
	}
	was := p.cluster.objects.subject(x.name)
	if x.Level = string(*cmp.Or(x.entry.Compatibility, new(clusterfile.Level(was.Level)))); x.name.Name == "" && x.Level == string(schema.DefaultLevel) {
		x.Level = "" // the control plane reports both alike
	}
	for _, v := range x.entry.Versions {
		plain := clusterfile.VersionOf(v.Bundle)
		has := slices.ContainsFunc(schemas.Live(was.stored), func(s *controlpb.SubjectVersion) bool { return plain.StandsFor(p.cluster.registry.texts[s.GetId()]) })
		switch plain.Place, plain.Breaking = v.Place, v.Breaking; {
		case has && len(x.adds) > 0:
			return x.adds[0].Faultf("", "the cluster lacks this version, but has a later one: remove it, or move it to the end to make it the latest")
		case !has && !slices.ContainsFunc(x.adds, plain.StandsFor):
			x.adds = append(x.adds, plain)
		}
	}
	_, exists := p.cluster.registry.bytes[x.name.Group]
	x.newGroup = x.name.Group != "" && !exists && p.after[id{groupKind, x.name.Group}] == nil
	x.Versions = was.Versions + clusterfile.Count(len(x.adds))
	return nil
}

func sameVersion(a, b clusterfile.Version) bool { return proto.Equal(a.Bundle, b.Bundle) }

func (x *subject) check(p *Plan, _ *Change) error {
	name, _ := x.topic()
	was, t := p.cluster.objects.subject(x.name), p.cluster.registry.topics[name]
	switch {
	case isCopied(t) && isCopied(p.after.settingsOf(name)):
		return x.Faultf("", "the topic's schemas are copied from the registry %s: change them there", t.GetRegistry())
	case was.stored.GetReadOnly() && !isCopied(t):
		return x.Faultf("", "a client has made subject %s read-only", x.name)
	case len(x.adds) == 0:
		return nil
	}
	judge := p.after.trialOf(x)
	if err := judge.begin(&p.cluster.registry, was); err != nil {
		return x.Fault("", err)
	}
	accepted := judge.accepted(x.entry, &p.cluster.registry, was)
	for i := range x.adds {
		v := &x.adds[i]
		refusal, breaks, err := judge.add(*v)
		if refusal != "" && slices.ContainsFunc(accepted, v.StandsFor) {
			v.Breaking = cmp.Or(v.Breaking, acceptedEarlier)
		}
		switch {
		case err != nil:
			return v.Fault("", err)
		case refusal != "" && v.Breaking == "":
			return v.Faultf("", "%s (the field breaking: REASON adds it anyway)", printable.Line(refusal))
		case breaks != "" && len(t.GetSchemas()) > 0:
			p.warn(v.Faultf("", "this may break the topic's readers, who will be told: %s", breaks))
		}
	}
	return nil
}

// put comes before the topic's settings, so that a new contract refuses no record for want of its schema. Only what would be in its way
// is changed first.
func (x *subject) put(s *script) {
	name, _ := x.topic()
	was, next := s.base.settingsOf(name), s.target.settingsOf(name)
	if x.newGroup {
		s.changeAccess(client.AgentGroup{Name: x.name.Group}.Put())
	}
	s.add(nil, func(ctx context.Context, o *cli.Operator) error {
		if isCopied(was) || (was.GetContract() && !next.GetContract()) {
			r := &controlpb.AlterTopicSchemasRequest{Topic: name, Contract: new(was.GetContract() && next.GetContract())}
			if isCopied(was) {
				r.Promoted = new(true)
			}
			if err := o.Client.AlterTopicSchemas(ctx, r); err != nil {
				return err
			}
		}
		if x.Level != s.base.subject(x.name).Level {
			if err := x.name.SetLevel(ctx, o.Client, x.Level); err != nil {
				return err
			}
		}
		for _, v := range x.adds {
			if _, err := x.name.Add(ctx, o.Client, v.Bundle, v.Breaking); err != nil {
				return fmt.Errorf("the version in line %d: %w", v.Line(""), err)
			}
		}
		return nil
	})
}

// takeSchemas moves what a topic's entry says about schemas into objects of their own.
func takeSchemas(t *clusterfile.Topic) (all []object) {
	for i, h := range []*clusterfile.History{t.KeySchema, t.ValueSchema} {
		if h != nil {
			all = append(all, &subject{lasting: lasting{t.Place}, name: schemas.Subject{Name: schema.SubjectOf(t.Name, i == 0)}, entry: *h})
		}
	}
	if t.SchemaSettings != (clusterfile.SchemaSettings{}) {
		all = append(all, &schemaSettings{lasting: lasting{t.Place}, SchemaSettings: t.SchemaSettings, topic: t.Name})
	}
	t.KeySchema, t.ValueSchema, t.SchemaSettings = nil, nil, clusterfile.SchemaSettings{}
	return all
}

// subjectsOf puts the defaults of groups first, because they apply to the others.
func subjectsOf(entries []clusterfile.Subject) []object {
	byName := slices.SortedStableFunc(slices.Values(entries), func(a, b clusterfile.Subject) int { return cmp.Compare(a.Name, b.Name) })
	return wrap(byName, func(x clusterfile.Subject) object {
		return &subject{lasting: lasting{x.Place}, name: schemas.Subject{Group: x.Group, Name: x.Name}, entry: x.History}
	})
}
