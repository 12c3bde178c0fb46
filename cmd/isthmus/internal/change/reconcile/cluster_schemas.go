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
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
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
	texts  map[int32]clusterfile.Version // only those that readText has read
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

// storedText is a schema, with a subject that lets the caller read it.
type storedText struct {
	subject schemas.Subject
	id      int32
}

func (r *registry) readText(ctx context.Context, c *client.Client, t storedText) error {
	if r.texts[t.id].Bundle != nil {
		return nil
	}
	b, err := t.subject.Schema(ctx, c, t.id)
	if err != nil {
		return fmt.Errorf("subject %s: %w", t.subject, err)
	}
	r.texts[t.id] = clusterfile.VersionOf(b)
	return nil
}

// readTextsFor reads the schemas with which the versions of files are compared. All of a cluster's may be a hundred megabytes.
func (x *Cluster) readTextsFor(ctx context.Context, c *client.Client, wanted []object) error {
	var all []storedText
	for _, o := range wanted {
		if s, is := o.(*subject); is && len(s.entry.Versions) > 0 {
			ids := slices.Concat(x.registry.idsOf(x.objects.subject(s.name)))
			for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
				all = append(all, storedText{s.name, id})
			}
		}
	}
	return bulk.Each(ctx, "reading schemas", all, func(ctx context.Context, t storedText) error { return x.registry.readText(ctx, c, t) })
}

// textsAhead is how many schemas an export reads at once. It may read that many beyond its room, and each can have megabytes.
const textsAhead = 16

// readAhead reads the first of some schemas, together with those that follow it.
func (r *registry) readAhead(ctx context.Context, c *client.Client, next []storedText) error {
	if r.texts[next[0].id].Bundle != nil {
		return nil
	}
	results, err := bulk.Job{Items: min(len(next), textsAhead)}.Run(ctx, func(ctx context.Context, i int) error { return r.readText(ctx, c, next[i]) })
	if len(results) > 0 { // another that has failed is read again when it is the first
		return results[0]
	}
	return err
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
	subjects := those(allOf[*subject](x.objects), func(s *subject) bool { return fields[s.name] != nil || (ofGroups && s.name.Group != "") })
	var queue []storedText
	for _, s := range subjects {
		for _, v := range x.ownVersions(s) {
			queue = append(queue, storedText{s.name, v.GetId()})
		}
	}
	task := progress.Begin(ctx, "reading schemas")
	defer task.End()
	for i, s := range subjects {
		task.Set("reading schemas: %d of %d subjects", i, len(subjects))
		next := queue
		queue = queue[len(x.ownVersions(s)):]
		holder := [2]string{s.name.Group, s.ties(x.objects).share}
		room[holder] = cmp.Or(room[holder], new(most))
		switch h, err := x.historyOf(ctx, c, s, next, room[holder]); {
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

// ownVersions returns the versions of a subject that no agent copies from an outside registry.
func (x *Cluster) ownVersions(s *subject) []*controlpb.SubjectVersion {
	name, _ := s.topic()
	return those(schemas.Live(s.stored), func(v *controlpb.SubjectVersion) bool {
		return !isCopied(x.registry.topics[name]) || v.GetOutsideId() == 0
	})
}

// historyOf exports a subject. next has the schemas of its own versions, and then those of later subjects.
func (x *Cluster) historyOf(ctx context.Context, c *client.Client, s *subject, next []storedText, room *int64) (h clusterfile.History, _ error) {
	if s.Level != "" {
		h.Compatibility = new(clusterfile.Level(s.Level))
	}
	name, key := s.topic()
	t := x.registry.topics[name]
	own := x.ownVersions(s)
	x.leaveOut(len(own) < len(schemas.Live(s.stored)), "versions of subject", s.name.String(), "a cluster copies them from an outside registry, with their ids")
	for i, stored := range own {
		if *room <= 0 {
			return h, errNoRoom
		}
		if err := x.registry.readAhead(ctx, c, next[i:]); schema.CodeOf(err) == schema.NoSchema { // just deleted
			continue
		} else if err != nil {
			return h, err
		}
		v := x.registry.texts[stored.GetId()]
		*room -= int64(proto.Size(v.Bundle))
		if slices.ContainsFunc(h.Versions, v.StandsFor) { // a registry may have one schema under several ids
			continue
		}
		for _, b := range t.GetBreaks() {
			if b.GetId() == stored.GetId() && b.GetKey() == key && len(b.GetChanges()) > 0 && clusterfile.IsReason(b.GetReason()) && b.GetReason() != acceptedEarlier {
				v.Breaking = strings.TrimSpace(b.GetReason())
			}
		}
		h.Versions = append(h.Versions, v)
	}
	h.Accepted = x.objects.trialOf(s).vouchFor(h.Versions)
	return h, nil
}
