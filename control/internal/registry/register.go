package registry

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Submission has the data that the leader needs to judge a submitted schema. It may be read without the state's lock.
type Submission struct {
	TopicID   []byte
	Key       bool
	Level     schema.Level
	Normalize bool
	Contract  bool
	Versions  []Version // the subject's versions, oldest first
	Only      *Version  // the one version to compare with, if a compatibility check names one
	Had       []*Text   // the topic's schemas for keys if Key is set, or else for values; oldest first
	// Named has, for each reference of the submitted schema, the subject version that it names. If a reference names no subject, the request
	// itself contains the imported schema, and the Version is zero.
	Named []Version
	// Denied says why the caller can't add a version.
	Denied error
	Basis  []byte
	// Shared reads what View.Shared returns. It is nil unless the request is a lookup that asks for such schemas.
	Shared func(normal []byte) ([]Version, error)
}

// Version is a version of a subject.
type Version struct {
	Number  int32
	Deleted bool
	Text    *Text
}

func (r *Registry) versionOf(x *controlpb.SubjectVersion) Version {
	return Version{x.GetVersion(), x.GetDeleted(), r.texts[x.GetId()]}
}

// Submission collects the data that the leader needs to judge a submitted schema.
func (v View) Submission(q *controlpb.SubmitSchemaRequest) (*Submission, error) {
	if err := checkSubject(q.GetSubject()); err != nil {
		return nil, err
	}
	named, err := v.named(q.GetBundle().GetSchema().GetReferences())
	if err != nil {
		return nil, err
	}
	p := v.readable(q.GetSubject())
	if _, err := v.expected(q.GetSubject(), q.Topic); err != nil {
		return nil, err
	}
	s := &Submission{
		TopicID: p.topicID(), Key: p.key, Level: v.level(p), Contract: v.r.part(p).GetContract(), Named: named, Basis: v.basis(p),
		Had: v.r.side(v.r.part(p).GetSchemas(), p.key), Denied: v.mayChange(p, Write), Normalize: v.normalizes(p),
	}
	if s.Denied == nil {
		s.Denied = v.writable(p)
	}
	if s.Denied == nil && q.GetBreaking() != "" {
		s.Denied = v.who.May(Decide, p.topic)
	}
	for _, x := range p.subject.GetVersions() {
		s.Versions = append(s.Versions, v.r.versionOf(x))
	}
	if q.GetAction() == controlpb.SchemaAction_SCHEMA_ACTION_CHECK && q.GetVersion() != 0 {
		switch x, err := p.version(q.GetVersion(), false); {
		case err == nil:
			s.Only = new(v.r.versionOf(x))
		case schema.CodeOf(err) != schema.NoSubject:
			return nil, err
		case q.GetVersion() != schema.Latest: // a first schema has no latest version to conflict with
			return nil, errNoVersion(q.GetVersion())
		}
	}
	return s, nil
}

func (v View) named(references []*schemapb.Reference) ([]Version, error) {
	named := make([]Version, len(references))
	for i, ref := range references {
		if ref.GetSubject() == "" {
			continue
		}
		x, err := v.readable(ref.GetSubject()).version(ref.GetVersion(), false)
		if err != nil {
			return nil, schema.ReferenceNotFound(ref.GetName(), ref.GetSubject(), ref.GetVersion())
		}
		named[i] = v.r.versionOf(x)
	}
	return named, nil
}

// side returns the schemas for record keys among a topic's entries if key is set, or else the schemas for values.
func (r *Registry) side(entries []*controlpb.TopicSchema, key bool) (texts []*Text) {
	for _, e := range entries {
		if e.GetKey() == key {
			texts = append(texts, r.texts[e.GetId()])
		}
	}
	return texts
}

// basis hashes all state that the leader uses to check a new schema, so that a change since the check can be detected. The hash is stored
// in the log, so the way it is computed must not change.
func (v View) basis(p place) []byte {
	b := fmt.Appendf(nil, "%s %t", v.level(p), v.r.part(p).GetContract())
	for _, x := range p.subject.GetVersions() {
		b = fmt.Appendf(b, " %d %t %s", x.GetVersion(), x.GetDeleted(), v.r.texts[x.GetId()].Stored.GetSchema().GetGuid())
	}
	for _, t := range v.r.side(v.r.part(p).GetSchemas(), p.key) {
		b = append(b, t.Stored.GetSchema().GetGuid()...)
	}
	sum := sha256.Sum256(b)
	return sum[:]
}

// Submitted fills the answer to a request that submitted a schema. It gives the subject's newest version with that schema's GUID. If that
// version is gone, the error says to retry.
func (v View) Submitted(q *controlpb.SubmitSchemaRequest, guid schema.GUID, answer *controlpb.SubmitSchemaResponse) error {
	p := v.readable(q.GetSubject())
	if _, err := v.expected(q.GetSubject(), q.Topic); err != nil {
		return err
	}
	if guid == (schema.GUID{}) {
		answer.Subject = v.describe(p)
		return nil
	}
	for _, x := range slices.Backward(p.versions(q.GetDeleted())) {
		if t := v.r.texts[x.GetId()]; t.GUID() == guid {
			answer.Subject = v.describe(p, x)
			answer.Bundle = v.bundle(t, x.GetReferences())
			return nil
		}
	}
	if in, x := v.shared(q, v.r.byGUID[guid]); x != nil {
		answer.Subject, answer.Bundle, answer.Shared = v.describe(in, x), v.bundle(v.r.byGUID[guid], nil), true
		return nil
	}
	return errChanged
}

// register adds a version to a subject. If the subject belongs to a topic, it also adds the schema to that topic.
func (c change) register(add *controlpb.AddSchema, words *controlpb.FieldWords) (func(), error) {
	if err := checkSubject(add.GetSubject()); err != nil {
		return nil, err
	}
	p, err := c.placeFor(add.GetSubject(), Write)
	if err != nil {
		return nil, err
	}
	if err := c.writable(p); err != nil {
		return nil, err
	}
	if !bytes.Equal(add.GetBasis(), c.basis(p)) {
		return nil, errChanged
	}
	draft, err := c.r.draft(add.GetSchemas())
	if err != nil {
		return nil, err
	}
	version := &controlpb.SubjectVersion{Version: 1, References: add.GetReferences(), Payer: c.payer}
	if last, err := p.version(schema.Latest, true); err == nil {
		if last.GetVersion() == math.MaxInt32 {
			return nil, errVersions(p)
		}
		version.Version = last.GetVersion() + 1
	}
	gives := p.topic != nil && !slices.Contains(c.r.side(c.r.part(p).GetSchemas(), p.key), draft)
	if err := c.fits(p, draft, version, gives); err != nil {
		return nil, err
	}
	return func() {
		version.Id = c.r.store(draft).ID()
		c.addVersion(p, version)
		c.record("register schema %d as version %d of subject %q", version.GetId(), version.GetVersion(), p.name)
		if p.topic == nil {
			return
		}
		x := c.r.editTopic(p.topic.ID)
		if gives {
			x.Schemas = append(x.Schemas, &controlpb.TopicSchema{Id: version.GetId(), Key: p.key, Compared: true, Payer: c.payer})
			c.announce(x, add.GetBreak(), version.GetId(), p.key)
		}
		// Make the schema's field names searchable. If a filter drops or hashes fields, the leader later lists only those that remain.
		if !p.key && len(c.r.Selecting(p.topic)) == 0 {
			x.Words = &controlpb.FieldWords{Id: version.GetId(), Text: words.GetText()}
		}
		c.r.setTopic(x)
	}, nil
}

func errVersions(p place) error {
	return schema.Errorf(schema.NotPermitted, "subject %q has no room for a version, the limit is %d: delete some permanently", p.name, schema.MaxOfTopic)
}

// fits checks that limits and budget have room for the schema t as a new version of a subject, as a new schema of a topic, or as both.
func (c change) fits(p place, t *Text, version *controlpb.SubjectVersion, entry bool) error {
	cost := c.r.unpaid(t, c.payer, map[*Text]bool{})
	if version != nil {
		if len(p.subject.GetVersions()) >= schema.MaxOfTopic {
			return errVersions(p)
		}
		cost += versionCost(version, t) + p.newCost()
	}
	if entry {
		if len(c.r.part(p).GetSchemas()) >= schema.MaxOfTopic {
			return schema.Errorf(schema.NotPermitted, "topic %s has %d schemas, which is the limit: delete unused versions permanently, or use a new topic", p.topic.Name, schema.MaxOfTopic)
		}
		cost += linkCost(t)
	}
	return c.r.room(c.payer, cost)
}

// newCost returns the bytes that creating the subject would charge to a budget, or 0 if the subject exists.
func (p place) newCost() int64 {
	if p.subject != nil {
		return 0
	}
	return subjectCost(&controlpb.Subject{Name: p.stored})
}

func (c change) addVersion(p place, version *controlpb.SubjectVersion) {
	s := editSubject(p.subject, p.stored, c.payer)
	at, _ := slices.BinarySearchFunc(s.Versions, version, func(a, b *controlpb.SubjectVersion) int { return int(a.GetVersion()) - int(b.GetVersion()) })
	s.Versions = slices.Insert(s.Versions, at, version)
	c.r.setSubject(p.holder, s)
}
