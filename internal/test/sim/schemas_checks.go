package sim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// namedSchema is a tag in the keys or values of a topic.
type namedSchema struct {
	topic int
	tag   schema.Tag
	key   bool
}

// meaning is what readers must get for a tag.
type meaning struct {
	text     string // with its import; empty: the topic only wants it
	registry string // of a tag that the writer had no schema for
}

var schemaAdmin = access.Caller{Admin: true}

func unpaced(int) {}

// find returns nil for what is hidden or missing.
func (s *schemas) find(who access.Caller, tag schema.Tag, topicID []byte) *schemapb.Bundle {
	q := &controlpb.FindSchemaRequest{Id: tag.ID, TopicId: topicID}
	if tag.ID == 0 {
		q.Guid = tag.GUID[:]
	}
	found, _ := s.state.SchemasFor(who, "", unpaced).Find(q) // a refusal has no bundle
	return found.GetBundle()
}

func textOf(b *schemapb.Bundle) (text string) {
	for _, part := range b.GetImports() {
		text += part.GetText()
	}
	return text + b.GetSchema().GetText()
}

func textNumber(n int) (text string) {
	for _, part := range storedTexts(n) {
		text += part.GetSchema().GetText()
	}
	return text
}

// tagsIn reads the tags of a row from its bytes, without the noise.
func (s *schemas) tagsIn(t int, row []byte) (all []namedSchema) {
	note := func(field, header []byte, key bool) {
		if header != nil {
			field = header
		}
		if tag, _, ok := schema.CutTag(field); ok && tag.ID < firstNoise {
			all = append(all, namedSchema{t, tag, key})
		}
	}
	for len(row) > 0 {
		b, rest, err := record.Split(row)
		if err != nil {
			s.w.violated("a row has no whole batches: %v", err)
			return nil
		}
		for r, err := range record.Records(b, len(b)) {
			if err != nil {
				s.w.violated("a row has a damaged record: %v", err)
				return nil
			}
			note(r.Key, r.Header(schema.KeyHeader), true)
			note(r.Value, r.Header(schema.ValueHeader), false)
		}
		row = rest
	}
	return all
}

// commit applies a commit, and notes what its placed rows promise.
func (s *schemas) commit(a *schemaAgent, c *segment.Commit) segment.Reply {
	command := commitCommand(c)
	object, fresh := a.objects[c.Sequence]
	if !fresh || c.Empty() {
		return s.apply(command).Reply
	}
	topics, named, seen := make([]int, len(c.Manifest.Rows)), make([][]namedSchema, len(c.Manifest.Rows)), map[schema.Tag]string{}
	for i, row := range c.Manifest.Rows {
		topics[i] = slices.IndexFunc(s.facts.topics[:], func(t topic.Topic) bool { return t.ID == row.Partition.Topic })
		named[i] = s.tagsIn(topics[i], object[row.Position:][:row.Length])
		for _, n := range named[i] {
			seen[n.tag] = textOf(s.find(a.caller(), n.tag, nil))
		}
	}
	_, before := s.state.Registry().Size()
	unverified := s.unverified(slices.Concat(named...))
	reply := s.apply(command).Reply
	if len(s.unverified(unverified)) < len(unverified) {
		s.w.violated("I18: a row of %s has brought a built-in schema, although its id may be that of another cluster", a.name)
	}
	s.w.logf("%s commits %v: %v", a.name, named, reply)
	if _, after := s.state.Registry().Size(); after > before && s.facts.spent[a.group] {
		s.w.violated("I10: a commit of %s has added schemas beyond its budget", a.name)
	}
	if reply.Outcome == segment.Unauthorized {
		s.w.violated("I19: a commit of %s is malformed", a.name)
	}
	for tag, text := range seen {
		if text == "" && s.find(a.caller(), tag, nil) != nil {
			s.w.violated("I6: %s sees a hidden schema, because a record has named it", a.name)
		}
	}
	for i, answer := range reply.Answers {
		delete(a.objects, c.Sequence)
		has := s.state.Registry().Of(c.Manifest.Rows[i].Partition.Topic)
		switch unchecked := a.old && has.GetContract(); {
		case answer.Code == kafka.PolicyViolation:
			if s.w.saw("schemas don't fit"); !unchecked && !s.facts.spent[a.group] {
				s.w.violated("I19: a row of %s was refused, although its schemas fit", a.name)
			}
		case answer.Verdict != segment.Placed:
		case unchecked:
			s.w.violated("contract: %s checks nothing, but has written to t%d", a.name, topics[i])
		case !a.old:
			s.promise(named[i], seen, has.GetRegistry())
		}
	}
	return reply
}

// unverified returns the ids that their topics lack, and must ask an outside registry about. It returns none beside a GUID, which is certain.
func (s *schemas) unverified(named []namedSchema) (ids []namedSchema) {
	for _, n := range named {
		if n.tag.ID == 0 {
			return nil
		} else if n.topic < 0 {
			continue
		}
		has := s.state.Registry().Of(s.facts.topics[n.topic].ID)
		listed := func(e *controlpb.TopicSchema) bool {
			return e.GetKey() == n.key && cmp.Or(e.GetOutsideId(), e.GetId()) == n.tag.ID
		}
		if has.GetRegistry() != "" && !slices.ContainsFunc(has.GetSchemas(), listed) {
			ids = append(ids, n)
		}
	}
	return ids
}

// promise notes the tags of a placed row that its group saw, or that belong to the topic's registry.
func (s *schemas) promise(named []namedSchema, seen map[schema.Tag]string, registry string) {
	for _, n := range named {
		m := meaning{text: seen[n.tag]}
		id := s.facts.topics[n.topic].ID
		foreign := n.tag.ID != 0 && registry != "" // the id may be another cluster's
		if n.tag.Low() || m.text == "" || foreign || slices.ContainsFunc(s.state.Registry().Of(id).GetSchemas(), hasGUID(n.tag)) {
			m = meaning{registry: registry}
		}
		if _, known := s.facts.placed[n]; !known && m != (meaning{}) {
			s.w.saw("schema noted")
			s.facts.placed[n] = m
			if fault := s.faultOf(n, m); fault != "" {
				s.w.violated("%s", fault)
			}
		}
	}
}

func hasGUID(tag schema.Tag) func(*controlpb.TopicSchema) bool {
	return func(e *controlpb.TopicSchema) bool { return tag.ID == 0 && schema.NewTag(0, e.GetOutsideGuid()) == tag }
}

func (s *schemas) checkPlaced() {
	worst := "" // the same in any order of the map
	for n, m := range s.facts.placed {
		if !s.facts.deleted[n.topic] {
			worst = max(worst, s.faultOf(n, m))
		}
	}
	if worst != "" {
		s.w.violated("%s", worst)
	}
}

func (s *schemas) faultOf(n namedSchema, m meaning) string {
	id := s.facts.topics[n.topic].ID
	has, found := s.state.Registry().Of(id), s.find(schemaAdmin, n.tag, id[:])
	listed := slices.ContainsFunc(has.GetSchemas(), func(e *controlpb.TopicSchema) bool {
		return e.GetKey() == n.key && (hasGUID(n.tag)(e) || cmp.Or(e.GetOutsideId(), e.GetId()) == cmp.Or(n.tag.ID, found.GetSchema().GetId()))
	})
	wanted, noise := false, 0
	for _, w := range has.GetWanted() {
		if w.GetKey() == n.key {
			wanted = wanted || schema.NewTag(w.GetId(), w.GetGuid()) == n.tag
			if w.GetId() >= schema.FirstID {
				noise++
			}
		}
	}
	switch text := textOf(found); {
	case m.text == "" && wanted && !listed:
	case m.text == "" && !listed && n.tag.ID >= schema.FirstID && noise >= schema.MaxWanted: // only ids of its own kind displace an id
		delete(s.facts.placed, n)
	case !listed || found == nil:
		return fmt.Sprintf("I19: records name a schema that their topic neither has nor wants: %+v", n)
	case m.text == "":
		if slices.ContainsFunc(has.GetSchemas(), hasGUID(n.tag)) {
			s.w.saw("outside GUID copied")
		} else if !n.tag.Low() {
			m.registry = "" // it is a built-in schema now
		}
		s.facts.placed[n] = meaning{text, m.registry}
	case text != m.text || (m.registry != "" && m.registry != has.GetRegistry()):
		return fmt.Sprintf("I18: %+v meant %q, and now means %q of registry %q", n, m, text, has.GetRegistry())
	}
	return ""
}

// checkHidden checks that a group gets schemas only through topics for which it has a grant, and that no registry replaces a schema.
func (s *schemas) checkHidden(a *schemaAgent) {
	text := s.w.rng.IntN(schemaTexts)
	guid := guidOf(text)
	there, _ := s.state.SchemasFor(a.caller(), "", unpaced).Find(&controlpb.FindSchemaRequest{Guid: guid[:], Registry: "corp"})
	if s.find(a.caller(), schema.Tag{GUID: guid}, nil) != nil && textOf(there.GetBundle()) != textNumber(text) {
		s.w.violated("I18: under the path of a registry, the GUID of text %d means %q", text, textOf(there.GetBundle()))
	}
	for t, granted := range s.facts.granted[a.group] {
		id := s.facts.topics[t].ID
		for _, e := range s.state.Registry().Of(id).GetSchemas() {
			if !granted && s.find(a.caller(), schema.Tag{ID: e.GetId()}, id[:]) != nil {
				s.w.violated("I6: %s sees schema %d of t%d without a grant", a.name, e.GetId(), t)
			}
		}
	}
}

func (s *schemas) checkRegistered(a *schemaAgent, subject string, text, versions int) {
	got, err := s.state.SchemasFor(a.caller(), "", unpaced).Subjects(&controlpb.ListSubjectsRequest{Name: subject})
	if err != nil || len(got.GetSubjects()[0].GetVersions()) != versions {
		s.w.violated("contract: subject %s has changed since the leader compared its versions (%v)", subject, err)
		return
	}
	id := got.GetSubjects()[0].GetVersions()[versions-1].GetId()
	if found := textOf(s.find(a.caller(), schema.Tag{ID: id}, nil)); found != textNumber(text) {
		s.w.violated("I18: text %d was registered as %d, which means %q", text, id, found)
	}
	if id != int32(schema.FirstID+text%schemaHashes) {
		s.w.saw("hashes collide")
	}
	s.checkPlaced()
}

func (s *schemas) checkCopied(a *schemaAgent, t int, q *controlpb.CopySchemaRequest, text int) {
	if s.w.saw("schema copied"); a.group != 0 || !s.facts.granted[0][t] {
		s.w.violated("I6: %s may not copy schemas to t%d", a.name, t)
	}
	if q.GetOutsideId() >= schema.FirstID {
		s.w.saw("id of another cluster copied")
	}
	for i, other := range s.facts.topics {
		found := s.find(schemaAdmin, schema.Tag{ID: q.GetOutsideId()}, other.ID[:])
		if (i == t || found != nil) && s.state.WithSchemas(other).Registry == q.GetRegistry() && textOf(found) != textNumber(text) {
			s.w.violated("I18: text %d was copied as %d, which means %q in %s", text, q.GetOutsideId(), textOf(found), other.Name)
		}
	}
}
