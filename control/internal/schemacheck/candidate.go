// Package schemacheck parses and compares schemas for the leader, and turns them into commands of package registry. It runs outside the
// log and without the state's lock, so its verdicts may change between versions. It trusts nothing that an agent sends.
package schemacheck

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Candidate is a schema that a caller has sent.
type Candidate struct {
	// Schemas are those of an AddSchema.
	Schemas []*controlpb.StoredSchema
	parsed  *formats.Schema
}

func (c *Candidate) root() *controlpb.StoredSchema { return c.Schemas[len(c.Schemas)-1] }

// GUID returns the hash of the schema.
func (c *Candidate) GUID() schema.GUID { return schema.GUID(c.root().GetSchema().GetGuid()) }

// CheckSize refuses a bundle beyond the limits. It is quick, and comes before all else.
func CheckSize(b *schemapb.Bundle) error {
	if b.GetSchema() == nil {
		return schema.Errorf(schema.InvalidSchema, "the request has no schema")
	}
	if n := len(b.GetImports()); n > schema.MaxReferences {
		return schema.Errorf(schema.TooLarge, "the schema refers to %d others, directly or not: the limit is %d", n, schema.MaxReferences)
	}
	for _, s := range append([]*schemapb.Schema{b.GetSchema()}, b.GetImports()...) {
		if n := len(s.GetText()) + len(s.GetMetadata()) + len(s.GetRuleSet()); n > schema.MaxBytes {
			return schema.Errorf(schema.TooLarge, "a schema has %d bytes: the limit is %d", n, schema.MaxBytes)
		}
		if n := len(s.GetReferences()); n > schema.MaxReferences {
			return schema.Errorf(schema.TooLarge, "a schema has %d references: the limit is %d", n, schema.MaxReferences)
		}
		for _, ref := range s.GetReferences() {
			if max(len(ref.GetName()), len(ref.GetSubject())) > schema.MaxNameBytes {
				return schema.Errorf(schema.InvalidSchema, "the name or subject of the reference %.80q has more than %d bytes", ref.GetName(), schema.MaxNameBytes)
			}
		}
	}
	if n := proto.Size(b); n > schema.MaxBundleBytes {
		return schema.Errorf(schema.TooLarge, "the schema and those that it refers to have %d bytes: the limit is %d", n, schema.MaxBundleBytes)
	}
	return nil
}

// Parse checks a bundle that CheckSize has accepted. named is Submission.Named, or nil if all references mean imports.
func Parse(sent *schemapb.Bundle, named []registry.Version, normalize bool) (*Candidate, error) {
	b, stored, err := link(sent, named)
	if err != nil {
		return nil, err
	}
	if err := CheckSize(b); err != nil {
		return nil, err
	}
	parts, parsed, err := formats.Canonical(b, normalize)
	if err != nil {
		return nil, err
	}
	c, places := &Candidate{parsed: parsed}, map[int32]int32{}
	for _, part := range parts {
		s := stored[part.Source.GetId()]
		if s != nil {
			s = &controlpb.StoredSchema{Schema: &schemapb.Schema{Guid: s.GetSchema().GetGuid()}, Normal: s.GetNormal()}
		} else if s, err = c.hashed(part, places); err != nil {
			return nil, err
		}
		at := slices.IndexFunc(c.Schemas, func(other *controlpb.StoredSchema) bool {
			return bytes.Equal(other.GetSchema().GetGuid(), s.GetSchema().GetGuid())
		})
		if at < 0 {
			at, c.Schemas = len(c.Schemas), append(c.Schemas, s)
		}
		places[part.Source.GetId()] = int32(at)
	}
	return c, c.checkStored(b, parts)
}

// checkStored parses the texts as they will be stored, if they differ from those that were sent. A descriptor grows when it is printed,
// and a stored schema that can't be parsed would block its subject.
func (c *Candidate) checkStored(b *schemapb.Bundle, parts []formats.Part) (err error) {
	differs := false
	for _, part := range parts {
		if part.Source.GetId() < schema.FirstID && part.Source.GetText() != part.Text {
			part.Source.Text, differs = part.Text, true
		}
	}
	if err = CheckSize(b); err == nil && differs {
		c.parsed, err = formats.Parse(b)
	}
	return err
}

// link returns a copy of a bundle that also has the stored texts that it names. What was sent gets ids from 1 on, so that a caller can't
// pass a text of its own off as a stored one.
func link(sent *schemapb.Bundle, named []registry.Version) (*schemapb.Bundle, map[int32]*controlpb.StoredSchema, error) {
	b, stored, ids := proto.CloneOf(sent), map[int32]*controlpb.StoredSchema{}, map[int32]int32{}
	for i, s := range b.GetImports() {
		ids[s.GetId()] = int32(i + 1)
	}
	for i, s := range append(slices.Clone(b.GetImports()), b.GetSchema()) {
		s.Id, s.Type = int32(i+1), cmp.Or(strings.ToUpper(s.GetType()), schema.Avro)
		for j, ref := range s.GetReferences() {
			if s != b.GetSchema() || named == nil || named[j].Text == nil {
				if ref.Id = ids[ref.GetId()]; ref.GetId() == 0 {
					return nil, nil, schema.Errorf(schema.InvalidSchema, "the reference %q names no subject", ref.GetName())
				}
				continue
			}
			ref.Id = named[j].Text.ID()
			for _, t := range named[j].Text.All() {
				if stored[t.ID()] == nil {
					stored[t.ID()], b.Imports = t.Stored, append(b.Imports, t.Stored.GetSchema())
				}
			}
		}
	}
	return b, stored, nil
}

// hashed returns a part with its two hashes. Ids follow from the first, so its input must not change.
func (c *Candidate) hashed(part formats.Part, places map[int32]int32) (*controlpb.StoredSchema, error) {
	s := &schemapb.Schema{Type: part.Source.GetType(), Text: part.Text, Metadata: part.Source.GetMetadata(), RuleSet: part.Source.GetRuleSet()}
	for _, text := range []string{s.GetMetadata(), s.GetRuleSet()} {
		if text != "" && (text[0] != '{' || !json.Valid([]byte(text))) { // readers' agents put it into their answers
			return nil, schema.Errorf(schema.InvalidSchema, "metadata and ruleSet must be JSON objects")
		}
	}
	exact := []string{s.GetType(), s.GetText(), s.GetMetadata(), s.GetRuleSet()}
	var normal []string
	for _, ref := range part.Source.GetReferences() {
		at, ok := places[ref.GetId()]
		if !ok {
			return nil, schema.Errorf(schema.InvalidSchema, "the reference %q leads back to the schema that has it", ref.GetName())
		}
		s.References = append(s.References, &schemapb.Reference{Name: ref.GetName(), Id: at})
		exact = append(exact, ref.GetName(), string(c.Schemas[at].GetSchema().GetGuid()))
		normal = append(normal, ref.GetName()+string(c.Schemas[at].GetNormal()))
	}
	slices.Sort(normal)
	s.Guid = hash(exact)
	return &controlpb.StoredSchema{Schema: s, Record: clip(part.Record, schema.MaxNameBytes), Normal: hash(append(normal, s.GetType(), part.Normal))}, nil
}

func hash(texts []string) []byte {
	h := sha256.New()
	for _, text := range texts {
		fmt.Fprintf(h, "%d:%s", len(text), text)
	}
	return h.Sum(nil)[:len(schema.GUID{})]
}

// In returns the text among some versions that the candidate stands for, or nil. With loosely, it may be spelled differently. A candidate
// without metadata and rules also finds a version that has some, because serializers don't send them.
func (c *Candidate) In(versions []registry.Version, loosely bool) (found *registry.Text) {
	extras := func(s *schemapb.Schema) string { return s.GetMetadata() + s.GetRuleSet() }
	mine := c.root().GetSchema()
	for _, v := range versions {
		switch other := v.Text.Stored.GetSchema(); {
		case v.Text.GUID() == c.GUID():
			return v.Text
		case !bytes.Equal(v.Text.Stored.GetNormal(), c.root().GetNormal()), extras(mine) != "" && extras(mine) != extras(other):
		case loosely, extras(mine) != extras(other) && mine.GetText() == other.GetText():
			found = v.Text
		}
	}
	return found
}
