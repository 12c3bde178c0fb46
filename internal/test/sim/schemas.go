package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// schemas is the scenario for I18 and I19. The agents of two groups write records that name schemas, while these are registered, copied
// and deleted, grants and budgets change, and the control plane is restored. Most hashes collide.
type schemas struct {
	*loneState
	agents      []*schemaAgent
	facts       schemaFacts
	backupFacts schemaFacts
}

// schemaFacts is what the state must reflect. A restore sets both back.
type schemaFacts struct {
	topics  [schemaTopics]topic.Topic
	deleted [schemaTopics]bool
	granted [len(schemaGroups)][schemaTopics]bool
	spent   [len(schemaGroups)]bool // the group's budget has no room
	placed  map[namedSchema]meaning // what placed records name
}

func (f schemaFacts) clone() schemaFacts {
	f.placed = maps.Clone(f.placed)
	return f
}

var schemaGroups = [...]string{"near", "far"}

const (
	schemasEvery = 4 // the interval between seeds that also run this scenario
	schemaFaults = 12 * time.Second
	schemaTopics = 4
	schemaTexts  = 12
	schemaHashes = 3 // so texts share their first choice of an id
	outsideIDs   = 4
	schemaShare  = "typed"
)

func runSchemas(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0x5c4e3a)), seen: map[string]int{}}
	s := &schemas{loneState: newLoneState(w), facts: schemaFacts{placed: map[namedSchema]meaning{}}}
	s.must(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: schemaShare, Bucket: "mem://"}}}})
	s.must(putBinding("keeper", "")) // without bindings, every agent sees all topics
	for _, group := range schemaGroups {
		s.must(putBinding(group, group, controlpb.RoleProduce))
	}
	for t := range schemaTopics {
		s.create(t)
		s.toggleGrant(t%len(schemaGroups), t)
	}
	s.startAgents()
	s.act()
	w.runUntil(schemaFaults)
	w.quiet = true
	w.runUntil(schemaFaults + time.Minute)
	for _, a := range s.agents {
		if n := a.writer.Unanswered(); n > 0 {
			w.violated("liveness: %s has %d batches without an answer", a.name, n)
		}
	}
	s.checkPlaced()
	return s.outcome()
}

// act changes something, and checks that placed records still have their schemas.
func (s *schemas) act() {
	w := s.w
	if w.quiet {
		return
	}
	w.after(w.between(0, 150*time.Millisecond), "change", s.act)
	a, t := s.agents[w.rng.IntN(len(s.agents))], w.rng.IntN(schemaTopics)
	subject := []string{s.facts.topics[t].Name + "-value", s.facts.topics[t].Name + "-key", "record"}[w.rng.IntN(3)]
	switch n := w.rng.IntN(100); {
	case n < 30:
		s.register(a, subject, w.rng.IntN(schemaTexts))
	case n < 50:
		s.deleteSubject(schemaGroups[a.group], subject)
	case n < 68:
		s.copyOutside(t)
	case n < 76:
		s.toggleGrant(a.group, t)
	case n < 81:
		s.alter(t, &controlpb.AlterTopicSchemasRequest{Registry: new([]string{"corp", "corp", "other", ""}[w.rng.IntN(4)]), RegistryGroup: schemaGroups[0]})
	case n < 85:
		s.alter(t, &controlpb.AlterTopicSchemasRequest{Contract: new(w.chance(0.5))})
	case n < 89:
		s.setBudget(a.group, w.chance(0.3))
	case n < 92 || s.facts.deleted[t]:
		s.toggleTopic(t)
	case n < 99 || s.backup == nil:
		s.restart()
	default:
		s.restore()
	}
	s.checkPlaced()
	s.checkHidden(a)
}

func (s *schemas) create(t int) {
	n := s.number()
	made := topic.Topic{Name: fmt.Sprint("t", t), ID: topic.ID{1, byte(n), byte(n >> 8)}}
	s.facts.topics[t] = made
	s.must(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: made.Name, Id: made.ID[:], Partitions: 2, Share: schemaShare}}})
	if t%2 == 0 && s.w.chance(0.7) {
		s.alter(t, &controlpb.AlterTopicSchemasRequest{Registry: new("corp"), RegistryGroup: schemaGroups[0]})
	}
}

// toggleTopic deletes a topic, or brings it back with its records or without.
func (s *schemas) toggleTopic(t int) {
	id := s.facts.topics[t].ID
	switch s.facts.deleted[t] = !s.facts.deleted[t]; {
	case s.facts.deleted[t]:
		s.must(&controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}})
	case s.w.chance(0.5):
		s.must(&controlpb.Command{Op: &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: id[:]}}})
	default:
		s.must(&controlpb.Command{Op: &controlpb.Command_PurgeTopic{PurgeTopic: &controlpb.PurgeTopicCommand{Id: id[:]}}})
		if s.state.Registry().Of(id) != nil {
			s.w.violated("I10: the purged topic t%d keeps its schemas", t)
		}
		maps.DeleteFunc(s.facts.placed, func(n namedSchema, _ meaning) bool { return n.topic == t })
		s.create(t)
	}
}

func (s *schemas) toggleGrant(group, t int) {
	g := &controlpb.Grant{Name: fmt.Sprint(schemaGroups[group], t), Group: schemaGroups[group], Share: schemaShare, Topic: s.facts.topics[t].Name, Access: controlpb.RoleProduce}
	if s.facts.granted[group][t] = !s.facts.granted[group][t]; s.facts.granted[group][t] {
		s.must(putGrant(g))
	} else {
		s.must(change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: g.GetName()}}))
	}
}

func (s *schemas) setBudget(group int, spent bool) {
	g := &controlpb.AgentGroup{Name: schemaGroups[group], Budgets: &controlpb.Budgets{SchemaBytes: new(int64)}}
	if s.facts.spent[group] = spent; spent {
		*g.Budgets.SchemaBytes = 1
	}
	s.must(change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: g}}))
}

func (s *schemas) command(c *controlpb.SchemasCommand) (done bool) {
	return s.apply(&controlpb.Command{Op: &controlpb.Command_Schemas{Schemas: c}}).Code == 0
}

func (s *schemas) alter(t int, q *controlpb.AlterTopicSchemasRequest) {
	id := s.facts.topics[t].ID
	if s.command(&controlpb.SchemasCommand{TopicId: id[:], Op: &controlpb.SchemasCommand_Alter{Alter: q}}) && q.Registry != nil {
		// The owner has given up the ids that the topic only wanted.
		maps.DeleteFunc(s.facts.placed, func(n namedSchema, m meaning) bool {
			return n.topic == t && m.text == "" && m.registry != q.GetRegistry()
		})
	}
}

func guidOf(text int) schema.GUID {
	return schema.GUID{3: byte(text % schemaHashes << 2), 15: byte(1 + text)}
}

// storedTexts returns a text as the leader proposes it. Each of the second half refers to one of the first.
func storedTexts(text int) (all []*controlpb.StoredSchema) {
	guid := guidOf(text)
	last := &schemapb.Schema{Guid: guid[:], Type: schema.Avro, Text: fmt.Sprint("text ", text)}
	if text >= schemaTexts/2 {
		all, last.References = storedTexts(text-schemaTexts/2), []*schemapb.Reference{{Name: "part"}}
	}
	return append(all, &controlpb.StoredSchema{Schema: last, Normal: guid[:]})
}

// register does what the leader does. Other commands may come between its read and its command.
func (s *schemas) register(a *schemaAgent, subject string, text int) {
	q := &controlpb.SubmitSchemaRequest{Subject: subject}
	read, err := s.state.SchemasFor(a.caller(), "", unpaced).Submission(q)
	if err != nil {
		s.w.violated("read subject %s: %v", subject, err)
		return
	}
	add := &controlpb.AddSchema{Subject: subject, Schemas: storedTexts(text), Basis: read.Basis}
	s.w.after(s.w.between(0, 300*time.Millisecond), "register", func() {
		if !s.command(&controlpb.SchemasCommand{Session: a.session, TopicId: read.TopicID, Op: &controlpb.SchemasCommand_Add{Add: add}}) {
			return
		}
		s.checkRegistered(a, subject, text, len(read.Versions)+1)
	})
}

func (s *schemas) deleteSubject(group, subject string) {
	for _, permanent := range []bool{false, true} {
		q := &controlpb.ChangeSubjectRequest{Subject: subject, Change: &controlpb.ChangeSubjectRequest_DeleteVersion{}, Permanent: permanent}
		if c, _, err := s.state.SchemasFor(schemaAdmin, group, unpaced).SubjectCommand(q); err == nil {
			if c.Group = group; s.command(c) && permanent {
				s.w.saw("subject purged")
			}
		}
	}
}

// outsideGUID returns the GUID that the outside registry has for an id.
func outsideGUID(id int) schema.GUID { return schema.GUID{0: 0xee, 15: byte(id)} }

// copyOutside copies from a registry that has sometimes been wiped, and then has other texts for its ids. It may be another cluster's, and
// may lie about ids and GUIDs.
func (s *schemas) copyOutside(t int) {
	w := s.w
	id, outside := s.facts.topics[t].ID, 1+w.rng.IntN(outsideIDs)
	text, guid := 2*outside, outsideGUID(outside)
	if w.chance(0.3) {
		text++
	}
	q := &controlpb.CopySchemaRequest{Registry: s.state.Registry().Of(id).GetRegistry(), OutsideId: int32(outside), Key: w.chance(0.3), Version: int32(outside)}
	switch n := w.rng.IntN(10); {
	case n < 3:
		text = w.rng.IntN(schemaTexts)
		q.OutsideId, guid = schema.FirstID+w.rng.Int32N(schemaTexts), guidOf(text)
	case n < 4:
		guid = guidOf(w.rng.IntN(schemaTexts))
	case n < 5:
		guid = outsideGUID(1 + w.rng.IntN(outsideIDs))
	}
	if w.chance(0.7) {
		q.Guid = guid[:]
	}
	add := &controlpb.AddSchema{Schemas: storedTexts(text), Copy: q}
	if a := s.agents[w.rng.IntN(len(s.agents))]; s.command(&controlpb.SchemasCommand{Session: a.session, TopicId: id[:], Op: &controlpb.SchemasCommand_Add{Add: add}}) {
		s.checkCopied(a, t, q, text)
	}
}

// restart continues from a snapshot, which is also the next backup.
func (s *schemas) restart() {
	texts, charged := s.state.Registry().Size()
	s.backup, s.backupFacts = snapshot(s.state), s.facts.clone()
	s.readBackup()
	if again, chargedAgain := s.state.Registry().Size(); again != texts || chargedAgain != charged {
		s.w.violated("I4: %d schemas cost %d bytes, but after a restart %d cost %d", texts, charged, again, chargedAgain)
	}
}

// restore loses all since the backup. Clients keep using the ids that they had.
func (s *schemas) restore() {
	s.w.saw("schemas restored")
	s.restoreBackup()
	s.facts = s.backupFacts
	s.startAgents()
}
