package records

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// oneSchema is a registry whose listed ids all have the schema "string".
type oneSchema struct {
	brokers.TopicIDs
	fault    error
	requests int
}

func (r *oneSchema) IDs(context.Context, string) (brokers.TopicIDs, error) {
	r.requests++
	return r.TopicIDs, r.fault
}

func (r *oneSchema) ByTag(_ context.Context, _ string, tag schema.Tag) (*formats.Schema, error) {
	switch r.requests++; {
	case slices.Contains(r.Wanted, tag.ID):
		return nil, context.DeadlineExceeded
	case !slices.Contains(r.TopicIDs.IDs, tag.ID) && tag.GUID != schema.GUID{7}:
		return nil, schema.NotFound()
	}
	return formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Avro, Text: `"string"`}})
}

func tagged(id int32) *kgo.Record {
	return &kgo.Record{Value: append(schema.AppendID(nil, id), 2, 'x')}
}

func TestRecordsThatOnlyLookTaggedCostFewRequests(t *testing.T) {
	const genuine = schema.FirstID - 1
	listed := brokers.TopicIDs{Registry: "corp", IDs: []int32{genuine}}
	for name, c := range map[string]struct {
		oneSchema
		first    int32
		follows  bool
		requests int
	}{
		"low ids":          {oneSchema{TopicIDs: listed}, 1, false, 1},
		"high ids":         {oneSchema{TopicIDs: listed}, schema.FirstID, false, 1},
		"following":        {oneSchema{TopicIDs: listed}, 1, true, freeMisses},
		"registry is away": {oneSchema{TopicIDs: brokers.TopicIDs{Registry: "corp", IDs: listed.IDs, Wanted: []int32{1, 2, 3}}}, 1, false, 2},
		"Kafka":            {oneSchema{fault: brokers.ErrNoRegistry}, schema.FirstID, true, 1},
	} {
		notes, now := 0, time.Now()
		d := decoder{registry: &c.oneSchema, follows: c.follows, note: func(string) { notes++ }, now: func() time.Time { return now }, sides: map[side]*known{}}
		for i := range int32(1000) {
			if got := d.decode(t.Context(), tagged(c.first+i), false); got != nil {
				t.Fatalf("%s: decoded %s", name, got)
			}
		}
		if c.oneSchema.requests != c.requests || notes != 1 {
			t.Errorf("%s: %d requests and %d notes, want %d and 1", name, c.oneSchema.requests, notes, c.requests)
		}
		if d.undecoded != 1000 {
			t.Errorf("%s: a search would say that %d values were not decoded", name, d.undecoded)
		}
		if c.fault != nil {
			c.oneSchema, now = oneSchema{TopicIDs: listed}, now.Add(faultPause)
		}
		if got := d.decode(t.Context(), tagged(genuine), false); string(got) != `"x"` {
			t.Errorf("%s: a later record with a schema gives %q", name, got)
		}
	}
}

// colliding has a schema under each id. Its topic wants the id of another cluster, and gets it or not.
type colliding struct {
	fixedSchema
	lists []brokers.TopicIDs
}

func (r *colliding) IDs(context.Context, string) (ids brokers.TopicIDs, _ error) {
	ids, r.lists = r.lists[0], r.lists[1:]
	return ids, nil
}

func TestAnIDOfAnotherClusterMeansNoSchemaOfThisOne(t *testing.T) {
	id := []int32{schema.FirstID}
	wanted, refused, copied := brokers.TopicIDs{Registry: "eu", Wanted: id}, brokers.TopicIDs{Registry: "eu"}, brokers.TopicIDs{Registry: "eu", IDs: id}
	for _, c := range []struct {
		lists []brokers.TopicIDs
		want  string
	}{
		{[]brokers.TopicIDs{refused}, ""},
		{[]brokers.TopicIDs{wanted, wanted, refused}, ""},
		{[]brokers.TopicIDs{wanted, copied}, `"x"`},
	} {
		synctest.Test(t, func(t *testing.T) {
			var note string
			r := &colliding{fixedSchema{&schemapb.Schema{Text: `"string"`}}, c.lists}
			d := decoder{registry: r, note: func(text string) { note = text }, now: time.Now, sides: map[side]*known{}}
			if got := d.decode(t.Context(), tagged(id[0]), false); string(got) != c.want || (note == "") == (got == nil) {
				t.Errorf("%v: %q, with the note %q", c.lists, got, note)
			}
		})
	}
}

func TestAHeaderMayNameTheSchema(t *testing.T) {
	var note string
	d := decoder{registry: &oneSchema{}, note: func(text string) { note = text }, now: time.Now, sides: map[side]*known{}}
	r := &kgo.Record{Key: tagged(5).Value, Value: []byte("\x02x"), Headers: []kgo.RecordHeader{{Key: schema.ValueHeader, Value: append([]byte{1, 7}, make([]byte, 15)...)}}}
	if key, value := d.decode(t.Context(), r, true), d.decode(t.Context(), r, false); key != nil || string(value) != `"x"` || note != "" {
		t.Errorf("key %q, value %q, note %q", key, value, note)
	}
	if r.Value = []byte("\x7e"); d.decode(t.Context(), r, false) != nil || !strings.Contains(note, "doesn't fit its schema") {
		t.Errorf("a damaged value: note %q", note)
	}
}

// fixedSchema is a registry in which every id has one schema.
type fixedSchema struct{ *schemapb.Schema }

func (fixedSchema) IDs(context.Context, string) (brokers.TopicIDs, error) {
	return brokers.TopicIDs{}, nil
}

func (r fixedSchema) ByTag(context.Context, string, schema.Tag) (*formats.Schema, error) {
	return formats.Parse(&schemapb.Bundle{Schema: r.Schema})
}

func TestDroppedFieldsAreNotPrinted(t *testing.T) {
	avro := &schemapb.Schema{Text: `{"type":"record","name":"R","fields":[{"name":"id","type":"int"},{"name":"paid","type":"boolean"},
		{"name":"more","type":{"type":"array","items":["null","R"]}}]}`}
	protobuf := &schemapb.Schema{Type: schema.Protobuf, Text: `syntax = "proto3"; message A {} message B { int32 id = 1; bool paid = 2; }`}
	for _, c := range []struct {
		*schemapb.Schema
		header, payload, want string
	}{
		{avro, `["id"]`, "\x02\x00\x00", `{"id":1}`},
		{avro, `[]`, "\x00\x00\x00", `{}`},
		{avro, `["paid","more.*"]`, "\x00\x00\x02\x02\x04\x01\x00\x00", `{"paid":false,"more":[{"id":2,"paid":true,"more":[]}]}`},
		{avro, `["more.id"]`, "\x00\x00\x04\x00\x02\x04\x00\x00\x00", `{"more":[null,{"id":2}]}`},
		{avro, `["id"]`, "\x02\x01\x00", `{"id":1,"paid":true,"more":[]}`}, // no filter has written this value
		{avro, `id`, "\x02\x00\x00", `{"id":1,"paid":false,"more":[]}`},
		{protobuf, `["id"]`, "\x02\x02", `{"@type":"B","id":0}`},
	} {
		d := decoder{registry: fixedSchema{c.Schema}, note: func(text string) { t.Error(text) }, now: time.Now, sides: map[side]*known{}}
		value := append(schema.AppendID(nil, schema.FirstID), c.payload...)
		r := &kgo.Record{Key: value, Value: value, Headers: []kgo.RecordHeader{{Key: field.KeptHeader, Value: []byte(c.header)}}}
		if got, key := d.decode(t.Context(), r, false), d.decode(t.Context(), r, true); string(got) != c.want || !strings.Contains(string(key), "paid") {
			t.Errorf("%s: value %s, key %s", c.header, got, key)
		}
	}
}

func TestARecordThatMayBeAnotherMessageGetsANote(t *testing.T) {
	var notes []string
	text := `syntax = "proto3"; message M { map<string, int32> m = 1; message A {} message B {} }`
	d := decoder{registry: fixedSchema{&schemapb.Schema{Type: schema.Protobuf, Text: text}}, now: time.Now, sides: map[side]*known{}}
	d.note = func(text string) { notes = append(notes, text) }
	for range 2 {
		got := d.decode(t.Context(), &kgo.Record{Value: append(schema.AppendID(nil, schema.FirstID), 4, 0, 2)}, false)
		if string(got) != `{"@type":"M.A"}` || len(notes) != 1 || !strings.Contains(notes[0], "may be another message") {
			t.Errorf("%s with %q", got, notes)
		}
	}
}
