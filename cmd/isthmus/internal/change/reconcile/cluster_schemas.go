package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// registry is what a Cluster knows about schemas beyond its objects.
type registry struct {
	topics map[string]*controlpb.TopicSchemas
	groups map[string]string             // that copy from each outside registry. A plan adds those of its files
	bytes  map[string]int64              // that each group uses
	texts  map[int32]clusterfile.Version // only those that readTexts has read
}

func (x *Cluster) readSchemas(ctx context.Context, c *client.Client) error {
	r := &x.registry
	r.topics, r.groups, r.texts = map[string]*controlpb.TopicSchemas{}, map[string]string{}, map[int32]clusterfile.Version{}
	topics, err := c.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{})
	if err != nil {
		return err
	}
	for _, t := range topics {
		r.topics[t.GetTopic()], r.groups[t.GetRegistry()] = t, cmp.Or(r.groups[t.GetRegistry()], t.GetRegistryGroup())
	}
	for i, t := range x.file.Topics {
		x.file.Topics[i].SchemaSettings = clusterfile.SchemaSettingsOf(r.topics[t.Name])
	}
	groups := those(slices.Sorted(maps.Keys(r.bytes)), func(group string) bool { return r.bytes[group] != 0 })
	err = bulk.Each(ctx, "", groups, func(ctx context.Context, group string) error {
		own, level, err := schemas.OfGroup(ctx, c, group)
		if level != string(schema.DefaultLevel) {
			own = append(own, &controlpb.Subject{Level: level})
		}
		x.addSubjects(group, own)
		return err
	})
	if err != nil {
		return err
	}
	got, err := c.ListSubjects(ctx, &controlpb.ListSubjectsRequest{})
	x.addSubjects("", those(got.GetSubjects(), func(s *controlpb.Subject) bool { return x.instances[id{topicKind, s.GetSight().GetTopic()}] != "" }))
	return err
}

func (x *Cluster) addSubjects(group string, all []*controlpb.Subject) {
	for _, s := range all {
		o := &subject{Level: s.GetLevel(), Versions: clusterfile.Count(len(schemas.Live(s))), name: schemas.Subject{Group: group, Name: s.GetName()}, stored: s}
		x.objects[o.id()] = o
	}
}

// idsOf returns the schemas of a subject's versions, and all that its topic has for the same part of a record.
func (r *registry) idsOf(s *subject) (versions, had []int32) {
	for _, v := range schemas.Live(s.stored) {
		versions = append(versions, v.GetId())
	}
	name, key := s.topic()
	for _, e := range r.topics[name].GetSchemas() {
		if e.GetKey() == key {
			had = append(had, e.GetId())
		}
	}
	return versions, had
}

func (r *registry) readTexts(ctx context.Context, c *client.Client, name schemas.Subject, ids ...int32) error {
	for _, id := range ids {
		if r.texts[id].Bundle == nil {
			b, err := name.Schema(ctx, c, id)
			if err != nil {
				return fmt.Errorf("subject %s: %w", name, err)
			}
			r.texts[id] = clusterfile.VersionOf(b)
		}
	}
	return nil
}

// readTextsFor reads the schemas with which the versions of files are compared. All of a cluster's may be a hundred megabytes.
func (x *Cluster) readTextsFor(ctx context.Context, c *client.Client, wanted []object) error {
	for _, o := range wanted {
		if s, is := o.(*subject); is && len(s.entry.Versions) > 0 {
			if err := x.registry.readTexts(ctx, c, s.name, slices.Concat(x.registry.idsOf(x.objects.subject(s.name)))...); err != nil {
				return err
			}
		}
	}
	return nil
}

// ExportSchemas adds the subjects of a file's topics, and perhaps those of all groups. Each version repeats its imports, so a few stored
// megabytes can give gigabytes. Each share and each group therefore gets most bytes, and leftOut has the subjects that didn't fit.
func (x *Cluster) ExportSchemas(ctx context.Context, c *client.Client, f *clusterfile.File, ofGroups bool, most int64) (leftOut []string, _ error) {
	room := map[[2]string]*int64{}
	fields := map[schemas.Subject]**clusterfile.History{}
	for i, t := range f.Topics {
		if t.Mirror.Inside() {
			continue
		}
		fields[schemas.Subject{Name: schema.SubjectOf(t.Name, true)}] = &f.Topics[i].KeySchema
		fields[schemas.Subject{Name: schema.SubjectOf(t.Name, false)}] = &f.Topics[i].ValueSchema
	}
	for _, s := range allOf[*subject](x.objects) {
		if fields[s.name] == nil && !(ofGroups && s.name.Group != "") {
			continue
		}
		holder := [2]string{s.name.Group, s.ties(x.objects).share}
		room[holder] = cmp.Or(room[holder], new(most))
		switch h, err := x.historyOf(ctx, c, s, room[holder]); {
		case x.leaveOut(errors.Is(err, errNoRoom), "subject", s.name.String(), "the schemas of its share or group exceed --max-schemas"):
			leftOut = append(leftOut, s.name.String())
		case err != nil:
			return nil, err
		case h.Compatibility == nil && len(h.Versions) == 0:
		case s.name.Group != "":
			f.Subjects = append(f.Subjects, clusterfile.Subject{Group: s.name.Group, Name: s.name.Name, History: h})
		default:
			*fields[s.name] = &h
		}
	}
	return leftOut, nil
}

var errNoRoom = errors.New("the schemas are too large for the file")

// acceptedEarlier is the reason for a version that today's level or contract would refuse, if the cluster knows no other.
const acceptedEarlier = "accepted before the export"

func (x *Cluster) historyOf(ctx context.Context, c *client.Client, s *subject, room *int64) (h clusterfile.History, _ error) {
	if s.Level != "" {
		h.Compatibility = new(clusterfile.Level(s.Level))
	}
	name, key := s.topic()
	t, judge := x.registry.topics[name], x.objects.trialOf(s)
	live := schemas.Live(s.stored)
	own := those(live, func(v *controlpb.SubjectVersion) bool { return !isCopied(t) || v.GetOutsideId() == 0 })
	x.leaveOut(len(own) < len(live), "versions of subject", s.name.String(), "a cluster copies them from an outside registry, with their ids")
	for _, stored := range own {
		if *room <= 0 {
			return h, errNoRoom
		}
		if err := x.registry.readTexts(ctx, c, s.name, stored.GetId()); schema.CodeOf(err) == schema.NoSchema { // just deleted
			continue
		} else if err != nil {
			return h, err
		}
		v := x.registry.texts[stored.GetId()]
		*room -= int64(proto.Size(v.Bundle))
		if slices.ContainsFunc(h.Versions, v.StandsFor) { // a registry may have one schema under several ids
			continue
		}
		refusal, breaks, err := judge.add(v)
		if err != nil {
			return h, fmt.Errorf("version %d of subject %s: %w", stored.GetVersion(), s.name, err)
		}
		for _, b := range t.GetBreaks() {
			if b.GetId() == stored.GetId() && b.GetKey() == key && breaks != "" && clusterfile.IsReason(b.GetReason()) {
				v.Breaking = strings.TrimSpace(b.GetReason())
			}
		}
		if refusal != "" {
			v.Breaking = cmp.Or(v.Breaking, acceptedEarlier)
		}
		h.Versions = append(h.Versions, v)
	}
	return h, nil
}
