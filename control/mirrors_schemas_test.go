package control

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

var outsideGUID = []byte("a GUID of theirs")

// copyText copies a text whose hash gives the id 2^30 + n.
func (b *mirrorBed) copyText(name, text string, n byte, q *controlpb.CopySchemaRequest) *controlpb.SchemasCommand {
	s := &schemapb.Schema{Type: schema.Avro, Text: text, Guid: fmt.Appendf([]byte{0, 0, 0, n << 2}, "%12s", text)}
	q.Registry = "corp"
	add := &controlpb.AddSchema{Schemas: []*controlpb.StoredSchema{{Schema: s, Normal: s.GetGuid()}}, Copy: q}
	return &controlpb.SchemasCommand{TopicId: b.id(name), Group: "export", Op: &controlpb.SchemasCommand_Add{Add: add}}
}

// reads returns the text that a topic has for a tag, or the code of the refusal.
func (b *mirrorBed) reads(name string, id int32, guid []byte) string {
	got, err := b.SchemasFor(access.Caller{Admin: true}, "", unpaced).Find(&controlpb.FindSchemaRequest{TopicId: b.id(name), Id: id, Guid: guid})
	if err != nil {
		return fmt.Sprint(schema.CodeOf(err))
	}
	return got.GetBundle().GetSchema().GetText()
}

func (b *mirrorBed) lacking(name string) (tags []schema.Tag) {
	for _, w := range b.schemas.Lacking(b.topic(name).ID) {
		tags = append(tags, registry.TagOf(w))
	}
	return tags
}

func TestI19MirrorsGetSchemasByTheTagsOfTheirRecords(t *testing.T) {
	const high = schema.FirstID + 5
	b := newMirrorBed(t)
	b.ok(b.creation("whole", "carts", "default"))
	b.useRegistry("whole")
	for _, name := range []string{"copy", "other"} {
		b.ok(b.filtered(name, "whole", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	}
	b.equal(b.copyNaming("whole", naming()), 0)
	for _, name := range []string{"whole", "copy"} {
		b.equal(b.copyNaming(name, &schemapb.Noted{Ids: []uint32{high}, Guids: [][]byte{outsideGUID, make([]byte, 16)}}), 0)
		b.equal([]string{b.reads(name, high, nil), b.reads(name, 0, outsideGUID)}, "[50301 50301]")
	}
	b.refused(b.copyText("whole", "forged", 40, &controlpb.CopySchemaRequest{OutsideId: high}), "can't have the id")
	b.ok(b.copyText("whole", "high", 5, &controlpb.CopySchemaRequest{OutsideId: high}))
	b.ok(b.copyText("whole", "low", 9, &controlpb.CopySchemaRequest{OutsideId: 7}))
	b.ok(b.copyText("whole", "low", 9, &controlpb.CopySchemaRequest{OutsideId: 7, Guid: outsideGUID}))
	for name, want := range map[string]string{"whole": "[high low] []", "copy": "[high low] []", "other": "[40403 40403] []"} {
		b.equal(fmt.Sprint([]string{b.reads(name, high, nil), b.reads(name, 0, outsideGUID)}, b.lacking(name)), want)
	}
	b.equal(b.copyNaming("other", &schemapb.Noted{Guids: [][]byte{outsideGUID}}), 0)
	b.equal([]string{b.reads("other", high, nil), b.reads("other", 0, outsideGUID)}, "[40403 low]")

	// The source's producers can't take a schema of this cluster by guessing its id.
	b.ok(b.creation("second", "carts", "acme"))
	b.useRegistry("second")
	b.equal(b.copyNaming("second", naming(high)), 0)
	b.equal(b.reads("second", high, nil), "50301")
	b.ok(inOneof(&controlpb.SchemasCommand{TopicId: b.id("second")}, &controlpb.AlterTopicSchemasRequest{Promoted: new(true)}))
	b.equal(b.copyNaming("second", naming(high)), 0)
	b.equal(fmt.Sprint(b.reads("second", high, nil), b.lacking("second")), "high[]")
}

func TestI18ACopyGetsOnlyTheIDThatARegistrationWould(t *testing.T) {
	const high = schema.FirstID + 5
	b := newMirrorBed(t)
	for _, name := range []string{"carts", "second"} {
		b.ok(b.creation(name, "carts", "acme"))
		b.useRegistry(name)
	}
	for range 2 { // the refusal doesn't tell whether the text is stored
		b.refused(b.copyText("second", "first", 5, &controlpb.CopySchemaRequest{OutsideId: high + 1}), "can't have the id")
		b.ok(b.copyText("carts", "first", 5, &controlpb.CopySchemaRequest{OutsideId: high}))
	}
	b.equal(b.copyNaming("second", naming(high, high+1)), 0)
	b.refused(b.copyText("second", "collides", 5, &controlpb.CopySchemaRequest{OutsideId: high}), "can't have the id")
	b.ok(b.copyText("second", "collides", 5, &controlpb.CopySchemaRequest{OutsideId: high + 1}))

	// Older nodes would take the id, and ignore the GUID.
	missing := &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: high, Guid: outsideGUID, Missing: true}
	b.ok(&controlpb.SchemasCommand{TopicId: b.id("second"), Group: "export", Op: &controlpb.SchemasCommand_Progress{Progress: missing}})
	b.equal(fmt.Sprint([]string{b.reads("second", high, nil), b.reads("second", high+1, nil)}, b.lacking("second")), "[40403 collides] [1073741829]")
}

func TestAMirrorWithoutARegistryTellsWhatItsReadersLack(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	for _, c := range []struct {
		named *schemapb.Noted
		want  string
	}{
		{naming(1<<29, schema.FirstID+1), "[]"},
		{&schemapb.Noted{Key: true, Ids: []uint32{3}}, "[]"},
		{&schemapb.Noted{Key: true, Ids: []uint32{3}}, "[]"},
		{naming(schema.FirstID + 1), "[1073741825]"},
		{naming(7), "[1073741825 7]"},
		{&schemapb.Noted{Key: true, Guids: [][]byte{outsideGUID}}, "[1073741825 7 61204755-4944-206f-6620-746865697273]"},
	} {
		b.equal(b.copyNaming("carts", c.named), 0)
		b.equal(b.lacking("carts"), c.want)
	}
	b.equal(b.reads("carts", 7, nil), "40403") // nobody waits for a copy
	b.useRegistry("carts")
	b.equal(b.reads("carts", 7, nil), "50301")
}

func TestNumericKeysLackNoSchema(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	b.useRegistry("carts")
	b.equal(b.copyNaming("carts", &schemapb.Noted{Key: true, Ids: []uint32{1, 2, 3}}), 0)
	b.ok(b.copyText("carts", "of values", 1, &controlpb.CopySchemaRequest{OutsideId: 1, Key: true}))
	b.equal(b.lacking("carts"), "[]")
	b.ok(b.copyText("carts", "of keys", 2, &controlpb.CopySchemaRequest{OutsideId: 2, Key: true, Version: 1}))
	b.equal(b.lacking("carts"), "[3]")
}
