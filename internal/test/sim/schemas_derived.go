package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// derivations is the scenario for I19 in filtered mirrors. An agent derives schemas for a mirror and for a mirror of that, remembers their
// ids, and copies rows that name them. Meanwhile the filters change, the source gets versions, and the control plane is restored. Another
// group with the same grants tries to register too.
type derivations struct {
	*loneState
	copier, stranger, producer mirrorSession
	last                       [len(derivedTopics)]uint64 // the sequence of the last commit in each share
	known                      map[derivation]int32       // what the agent remembers

	placed, backupPlaced map[mirroredRow]namedText
}

// derivation is what an agent asks once.
type derivation struct {
	mirror              int
	source              int32
	filter, incarnation uint32
}

type mirroredRow struct {
	mirror int
	offset int64
}

type namedText struct {
	id   int32
	text string
}

// derivedTopics are a source, its mirror, and that mirror's. Each has a share of its name.
var derivedTopics = [...]string{"source", "first", "second"}

const strangers = "strangers"

func derivedID(t int) topic.ID { return topic.ID{2, byte(t)} }

func runDerivations(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0xde21ed)), seen: map[string]int{}}
	d := &derivations{loneState: newLoneState(w), known: map[derivation]int32{}, placed: map[mirroredRow]namedText{}}
	d.must(putBinding("keeper", ""))
	for _, group := range []string{mirrorGroup, strangers} {
		d.must(putBinding(group, group, controlpb.RoleMirror))
	}
	d.must(putBinding(groupName, groupName, controlpb.RoleProduce))
	for t, name := range derivedTopics {
		d.must(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: "mem://" + name}}}})
		for _, access := range []string{controlpb.RoleFetch, controlpb.RoleProduce} {
			d.must(putGrant(&controlpb.Grant{Name: name + access, Group: mirrorGroup, Share: name, Access: access}))
		}
		if t == 0 {
			d.must(putGrant(&controlpb.Grant{Name: groupName, Group: groupName, Share: name, Access: controlpb.RoleProduce}))
			d.must(putGrant(&controlpb.Grant{Name: strangers, Group: strangers, Share: name, Access: controlpb.RoleFetch}))
		} else {
			d.must(putGrant(&controlpb.Grant{Name: strangers + name, Group: strangers, Share: name, Access: controlpb.RoleProduce}))
		}
	}
	d.login()
	d.must(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: derivedTopics[0], Id: new(derivedID(0))[:], Partitions: 1, Share: derivedTopics[0],
	}}})
	for t := 1; t < len(derivedTopics); t++ {
		q := &controlpb.CreateMirror{Topic: derivedTopics[t], Share: derivedTopics[t], Source: derivedTopics[t-1], Settings: d.settings()}
		c := changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}})
		c.GetMirrors().NewId = new(derivedID(t))[:]
		d.must(c)
	}
	d.act()
	w.runUntil(schemaFaults)
	return d.outcome()
}

func (d *derivations) settings() *mirrorpb.Settings {
	return &mirrorpb.Settings{Group: mirrorGroup, FreshnessMs: 1000, Filter: &mirrorpb.Filter{Format: "registry", Keep: []string{fmt.Sprint("f", d.number())}}}
}

func (d *derivations) login() {
	login := func(group, role string) mirrorSession {
		q := &controlpb.LoginRequest{Agent: group, Group: group, Roles: []string{role}, FeatureLevel: state.FeatureLevel}
		c := &controlpb.LoginCommand{Request: q, GossipKey: make([]byte, 32), Identity: "spiffe://sim/" + group, Binding: group}
		return mirrorSession{group: group, id: d.must(&controlpb.Command{Op: &controlpb.Command_Login{Login: c}}).Login.GetSession()}
	}
	clear(d.last[:])
	d.copier, d.stranger, d.producer = login(mirrorGroup, controlpb.RoleMirror), login(strangers, controlpb.RoleMirror), login(groupName, controlpb.RoleProduce)
}

func (d *derivations) act() {
	w := d.w
	w.after(w.between(0, 60*time.Millisecond), "change", d.act)
	switch n, t := w.rng.IntN(100), 1+w.rng.IntN(2); {
	case n < 20:
		d.commit(d.producer, 0, nil, 0)
	case n < 24:
		d.register()
	case n < 88:
		d.copyRow(t)
	case n < 94:
		q := &controlpb.AlterMirror{Topic: derivedTopics[t], Settings: d.settings(), Trim: w.chance(0.3), HidesNothing: w.chance(0.5)}
		d.must(changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: q}}))
	case n < 99 || d.backup == nil:
		d.backup, d.backupPlaced = snapshot(d.state), maps.Clone(d.placed)
		d.readBackup()
	default:
		d.restoreBackup()
		d.placed = d.backupPlaced
		d.login()
	}
	d.check()
}

// register gives the source a version.
func (d *derivations) register() {
	subject := schema.SubjectOf(derivedTopics[0], false)
	read, err := d.state.SchemasFor(schemaAdmin, "", unpaced).Submission(&controlpb.SubmitSchemaRequest{Subject: subject})
	if err != nil {
		d.w.violated("read subject %s: %v", subject, err)
	} else if len(read.Versions) < schemaTexts/2 {
		add := &controlpb.AddSchema{Subject: subject, Schemas: storedTexts(len(read.Versions)), Basis: read.Basis}
		d.must(&controlpb.Command{Op: &controlpb.Command_Schemas{Schemas: &controlpb.SchemasCommand{TopicId: read.TopicID, Op: &controlpb.SchemasCommand_Add{Add: add}}}})
	}
}

// derivedText stands for a derived schema. Its GUID says what it is derived from, and most ids collide.
func derivedText(k derivation) *controlpb.StoredSchema {
	guid := schema.GUID{3: byte(k.source % schemaHashes << 2), 12: 0xde, 13: byte(k.mirror), 14: byte(k.filter), 15: byte(k.source)}
	return &controlpb.StoredSchema{Schema: &schemapb.Schema{Guid: guid[:], Type: schema.Avro, Text: fmt.Sprintf("derived %x", guid)}, Normal: guid[:]}
}

// copyRow does what an agent does with a record of any of its source's schemas. Other commands may come between the steps.
func (d *derivations) copyRow(t int) {
	w, from := d.w, d.state.Registry().Of(derivedID(t-1)).GetSchemas()
	if len(from) == 0 {
		return
	}
	k := derivation{t, from[w.rng.IntN(len(from))].GetId(), d.state.MirrorOf(derivedID(t)).GetVersion(), d.limits.Meta.Incarnation}
	w.after(w.between(0, 200*time.Millisecond), "derive", func() {
		if d.derive(d.stranger, k) != 0 {
			w.violated("I6: a group that doesn't copy %s has given it a schema", derivedTopics[t])
		}
		if d.known[k] == 0 {
			d.known[k] = d.derive(d.copier, k)
		}
		if id := d.known[k]; id != 0 {
			w.after(w.between(0, 200*time.Millisecond), "copy", func() { d.place(k, id) })
		}
	})
}

// derive returns the id of a derived schema, or 0 if it is refused.
func (d *derivations) derive(by mirrorSession, k derivation) int32 {
	text, mirror := derivedText(k), derivedID(k.mirror)
	add := &controlpb.AddDerivedSchema{Schemas: []*controlpb.StoredSchema{text}, From: &controlpb.Derivation{Source: k.source, Filter: k.filter}}
	c := &controlpb.SchemasCommand{Session: by.id, TopicId: mirror[:], Op: &controlpb.SchemasCommand_Derive{Derive: add}}
	if d.apply(&controlpb.Command{Op: &controlpb.Command_Schemas{Schemas: c}}).Code != 0 {
		return 0
	}
	if k.filter != d.state.MirrorOf(mirror).GetVersion() {
		d.w.violated("I17: %s has got a schema of an earlier filter", derivedTopics[k.mirror])
	}
	id, err := d.state.SchemasFor(schemaAdmin, "", unpaced).DerivedID(mirror[:], schema.GUID(text.GetSchema().GetGuid()))
	if err != nil {
		d.w.violated("I19: %s lacks the schema that it has just got", derivedTopics[k.mirror])
	}
	return id
}

func (d *derivations) status(t int) *mirrorpb.PartitionStatus {
	return d.state.MirrorStatus(access.Rights{Admin: true}, derivedTopics[t], d.w.unix()).GetPartitions()[0]
}

func (d *derivations) place(k derivation, id int32) {
	next := d.status(k.mirror).GetPosition().GetNext()
	span := &mirrorpb.Span{
		From: next, Base: next, Offsets: 1, Next: next + 1, FromEpoch: mirroring.NoEpoch, Epoch: mirroring.NoEpoch,
		Version: k.filter, Incarnation: k.incarnation, Counts: &mirrorpb.Counts{Passed: 1},
	}
	if d.commit(d.copier, k.mirror, span, id) {
		d.w.saw("derived schema named")
		d.placed[mirroredRow{k.mirror, next}] = namedText{id, derivedText(k).GetSchema().GetText()}
		d.check()
	}
}

// commit reports whether a row of one record was placed.
func (d *derivations) commit(by mirrorSession, t int, span *mirrorpb.Span, id int32) bool {
	row := segment.Row{Partition: topic.Partition{Topic: derivedID(t)}, Length: 100, Records: 1, Producer: segment.Producer{ID: segment.NoProducer}}
	last := d.last[t]
	q := &controlpb.CommitRequest{
		Session: by.id, Share: derivedTopics[t], Sequence: last + 1, After: last, Acked: last, Nonce: make([]byte, 12),
		Manifest: segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}}),
	}
	if span != nil {
		q.Spans, q.Schemas = []*mirrorpb.Span{span}, []*schemapb.Noted{{Rows: []uint32{0}, Ids: []uint32{uint32(id)}}}
	}
	reply := d.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: q}}).Reply
	d.last[t] = reply.Last
	return len(reply.Answers) == 1 && reply.Answers[0].Verdict == segment.Placed
}

// check compares the mirrors' schemas with their rows, and their versions with those of their sources.
func (d *derivations) check() {
	view, worst := d.state.SchemasFor(schemaAdmin, "", unpaced), ""
	for t := 1; t < len(derivedTopics); t++ {
		mirror, has := derivedID(t), d.status(t)
		for row, want := range d.placed {
			switch {
			case row.mirror != t:
			case row.offset < has.GetStart() || row.offset >= has.GetPosition().GetNext(): // it was trimmed, or is copied again
				delete(d.placed, row)
			default:
				found, _ := view.Find(&controlpb.FindSchemaRequest{Id: want.id, TopicId: mirror[:]}) // a refusal has no bundle
				if text := textOf(found.GetBundle()); text != want.text {
					worst = max(worst, fmt.Sprintf("I19: %+v names the schema %q, and the mirror has %q", row, want.text, text))
				}
			}
		}
		worst = max(worst, d.checkVersions(t))
	}
	if worst != "" {
		d.w.violated("%s", worst)
	}
}

func (d *derivations) versions(t int) []*controlpb.SubjectVersion {
	got, err := d.state.SchemasFor(schemaAdmin, "", unpaced).Subjects(&controlpb.ListSubjectsRequest{Name: schema.SubjectOf(derivedTopics[t], false)})
	if err != nil {
		d.w.violated("read the subject of %s: %v", derivedTopics[t], err)
		return nil
	}
	return got.GetSubjects()[0].GetVersions()
}

// checkVersions returns a fault unless the mirror has each schema that its filter has derived under the version of the source's.
func (d *derivations) checkVersions(t int) string {
	has := d.versions(t)
	for _, v := range d.versions(t - 1) {
		id := d.known[derivation{t, v.GetId(), d.state.MirrorOf(derivedID(t)).GetVersion(), d.limits.Meta.Incarnation}]
		same := func(x *controlpb.SubjectVersion) bool { return x.GetVersion() == v.GetVersion() && x.GetId() == id }
		if id != 0 && !slices.ContainsFunc(has, same) {
			return fmt.Sprintf("versions: %s lacks its schema %d as version %d", derivedTopics[t], id, v.GetVersion())
		}
	}
	return ""
}
