package filter_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/derived"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// source is a topic whose schemas have the ids from 1 on. The id 0 stands for plain JSON.
type source []*formats.Schema

func sourceOf(texts ...string) (s source) {
	for _, text := range texts {
		kind := schema.Avro
		if strings.HasPrefix(text, "syntax") {
			kind = schema.Protobuf
		}
		s = append(s, must(formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: text}})))
	}
	return s
}

func (s source) lookup(tag schema.Tag) (filter.Schema, error) {
	if found := trial.Schemas[tag]; found != nil {
		return found, nil
	} else if int(tag.ID) > len(s) {
		return nil, nil
	}
	return s[tag.ID-1], nil
}

// trial has the derived schemas of all tests, which don't run in parallel.
var trial derived.Trial

func (s source) reader() *filter.Reader {
	return filter.NewReader(filter.Schemas{Find: s.lookup, Derive: trial.Derive})
}

func (s source) encode(id int, value string) []byte {
	if id == 0 {
		return []byte(value)
	}
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(id)), must(s[id-1].FromJSON([]byte(value)))...)
}

func (s source) decode(id int, value []byte) string {
	if id == 0 {
		return string(value)
	}
	tag, payload, _ := schema.CutTag(value)
	return string(must(must(s.lookup(tag)).ToJSON(payload)))
}

func filterOf(id int, f *mirrorpb.Filter) *filter.Filter {
	if f.Format = filter.Registry; id == 0 {
		f.Format = filter.JSON
	}
	return must(filter.New(must(filter.Parse(filter.Normalize(f))), []byte("key"), false))
}

func (s source) apply(f *filter.Filter, c record.Content) filter.Verdict {
	r := s.reader()
	r.Reset(c)
	return must(r.Apply(f))
}

func avroRecord(name string, fields ...string) string {
	return `{"type":"record","name":"` + name + `","fields":[` + strings.Join(fields, ",") + `]}`
}

func avroField(name, kind string) string { return `{"name":"` + name + `","type":` + kind + `}` }

const proto3 = `syntax = "proto3"; `

var envelopes = sourceOf(
	avroRecord("Envelope",
		avroField("before", `["null",`+avroRecord("Value", avroField("id", `"long"`), `{"name":"tenant","type":"string","default":"house"}`, avroField("team", `"long"`),
			avroField("note", `"string"`), avroField("secret", `"string"`))+`]`),
		avroField("after", `["null","Value"]`), avroField("source", avroRecord("Source", avroField("table", `"string"`), avroField("query", `"string"`))), avroField("op", `"string"`)),
	proto3+`message Envelope { Value before = 1; Value after = 2; Source source = 3; string op = 4;
		message Value { int32 id = 1; string tenant = 2; int32 team = 3; string note = 4; string secret = 5; } message Source { string table = 1; string query = 2; } }`,
)

type row struct {
	ID     int    `json:"id"`
	Tenant string `json:"tenant"`
	Team   int    `json:"team"`
	Note   string `json:"note"`
	Secret string `json:"secret"`
}

type envelope struct {
	Before *row              `json:"before"`
	After  *row              `json:"after"`
	Source map[string]string `json:"source"`
	Op     string            `json:"op"`
}

// encoding is how a connector writes envelopes.
type encoding struct {
	id      int
	wrapped bool
}

var encodings = []encoding{{0, false}, {0, true}, {1, false}, {2, false}}

func (x encoding) tellsDefaults() bool { return x.wrapped || x.id == 1 }

// filter returns what a reader gets of a change, or nil.
func (x encoding) filter(t failer, f *filter.Filter, e envelope) (*envelope, filter.Verdict) {
	t.Helper()
	e.Source = map[string]string{"table": "customers", "query": "SECRET"}
	text, key := string(must(json.Marshal(e))), []byte(nil)
	if x.wrapped {
		text = `{"schema":{"name":"SECRET","fields":[{"fields":[{"field":"id"},{"field":"team"},{"field":"tenant","default":"house"}]}]},"payload":` + text + `}`
	}
	for _, r := range []*row{e.Before, e.After} {
		if r != nil {
			key = fmt.Appendf(nil, `{"id":%d}`, r.ID)
		}
	}
	v := envelopes.apply(f, record.Content{Key: key, Value: envelopes.encode(x.id, text), Headers: []record.Header{{Key: []byte("__debezium.newkey"), Value: []byte("SECRET")}}})
	if v.Passed == nil {
		return nil, v
	}
	if all := fmt.Sprintf("%s", *v.Passed); strings.Contains(all, "SECRET") {
		t.Fatalf("%v: %q passes", x, all)
	}
	if text = envelopes.decode(x.id, v.Passed.Value); x.wrapped {
		text = strings.TrimSuffix(strings.TrimPrefix(text, `{"schema":null,"payload":`), "}")
	}
	var got envelope
	if err := json.Unmarshal([]byte(text), &got); err != nil || got.Source["table"] != "customers" {
		t.Fatalf("%v: %s: %v", x, text, err)
	}
	return &got, v
}

func TestI17AReadersCopyEqualsTheFilteredTable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := rapid.SampledFrom(encodings).Draw(t, "encoding")
		where := rapid.SampledFrom([]string{"tenant=acme", "tenant!=globex", "team=1", "team<2"}).Draw(t, "where")
		said := " Debezium-Full"
		if x.tellsDefaults() && strings.HasPrefix(where, "team") && rapid.Bool().Draw(t, "by proof") {
			said = filter.Debezium
		}
		f := filterOf(x.id, &mirrorpb.Filter{Envelope: said, Where: []string{where}, Keep: []string{"id", "note", "@key", "@header.*"}})
		table, copied := map[int]*row{}, map[int]row{}
		for step := range rapid.IntRange(1, 30).Draw(t, "steps") {
			id, team := rapid.IntRange(1, 4).Draw(t, "id"), rapid.IntRange(1, 2).Draw(t, "team")
			tenant := []string{1: "acme", 2: "globex"}[team]
			e := envelope{Before: table[id], After: &row{id, tenant, team, fmt.Sprint(tenant, step), "SECRET"}, Op: "u"}
			switch kind := rapid.IntRange(0, 12).Draw(t, "kind"); {
			case kind == 12:
				e, table = envelope{Op: "t"}, map[int]*row{}
			case e.Before == nil:
				e.Op = []string{"c", "r"}[kind%2]
			case kind < 4:
				e.After, e.Op = nil, "d"
			}
			table[id] = e.After
			got, v := x.filter(t, f, e)
			_, had := copied[id]
			switch {
			case v.Unreadable != "":
				t.Fatalf("%+v: %s", e, v.Unreadable)
			case got == nil:
			case got.Op == "t":
				clear(copied)
			case had != (got.Op == "u" || got.Op == "d"), had != (got.Before != nil), had && *got.Before != copied[id], (got.Op == "d") != (got.After == nil):
				t.Fatalf("the reader has %v, and gets %+v", copied, got)
			case got.Op == "d":
				delete(copied, id)
			default:
				copied[id] = *got.After
			}
			want := map[int]row{}
			for id, r := range table {
				if r != nil && r.Team == 1 {
					want[id] = row{ID: id, Note: r.Note}
				}
			}
			if !maps.Equal(copied, want) {
				t.Fatalf("the reader has %v, want %v", copied, want)
			}
		}
	})
}

func TestAChangeWithoutItsOldRowIsAProblem(t *testing.T) {
	acme, globex := &row{7, "acme", 1, "a", "s"}, &row{7, "globex", 2, "g", "s"}
	for _, c := range []struct {
		where  string
		e      envelope
		passes bool
		misfit bool
	}{
		{"tenant=acme", envelope{Op: "u", After: globex}, false, true},
		{"tenant=acme", envelope{Op: "u", After: acme}, true, false},
		{"tenant=acme", envelope{Op: "u", Before: &row{ID: 7}, After: globex}, false, true},
		{"tenant=acme", envelope{Op: "u", Before: &row{ID: 7, Note: "real"}, After: globex}, false, false},
		{"tenant=acme", envelope{Op: "d"}, false, true},
		{"tenant=acme", envelope{Op: "d", Before: &row{ID: 7, Team: 5, Note: "default", Secret: "default"}}, false, true},
		{"tenant!=acme", envelope{Op: "d", Before: &row{ID: 7}}, false, true},
		{"team!=1", envelope{Op: "d", Before: &row{7, "default", 0, "default", "default"}}, false, true},
		{"team=1", envelope{Op: "d", Before: &row{ID: 7, Note: "default"}}, false, true},
		{"team<5", envelope{Op: "d", Before: &row{ID: 7}}, false, true},
		{"team<5", envelope{Op: "d", Before: &row{7, "acme", 0, "a", "s"}}, true, false},
		{"team=0", envelope{Op: "d", Before: &row{ID: 7}}, false, true},
		{"team=0", envelope{Op: "d", Before: &row{ID: 7, Note: "real"}}, true, false},
		{"team=0", envelope{Op: "u", Before: &row{ID: 7}, After: globex}, true, false},
		{"id=7", envelope{Op: "d", Before: &row{ID: 7}}, true, false},
	} {
		for _, x := range encodings {
			got, v := x.filter(t, filterOf(x.id, &mirrorpb.Filter{Envelope: filter.DebeziumFull, Where: []string{c.where}, Keep: []string{"id"}}), c.e)
			if (got != nil) != c.passes || (v.Unreadable == filter.OnlyKey) != c.misfit {
				t.Errorf("%v, %s, %+v: gets %+v, misfit %q", x, c.where, c.e, got, v.Unreadable)
			}
		}
	}
	for _, x := range []encoding{{0, true}, {1, false}} { // their schemas have the defaults
		f := filterOf(x.id, &mirrorpb.Filter{Envelope: filter.DebeziumFull, Where: []string{"tenant=house"}, Keep: []string{"id"}})
		if got, v := x.filter(t, f, envelope{Op: "d", Before: &row{ID: 7, Tenant: "house"}}); got != nil || v.Unreadable != filter.OnlyKey {
			t.Errorf("%v: a row of defaults gives %+v", x, got)
		}
		if got, v := x.filter(t, f, envelope{Op: "d", Before: &row{ID: 7, Tenant: "house", Note: "real"}}); got == nil {
			t.Errorf("%v: a real row with a default is withheld: %s", x, v.Unreadable)
		}
	}
	f := filterOf(0, &mirrorpb.Filter{Envelope: filter.DebeziumFull, Where: []string{"tenant=acme"}})
	for value, misfit := range map[string]string{
		`{"op":"d","before":{"id":7}}`: "REPLICA IDENTITY FULL", `{"tenant":"acme"}`: "not a change", `{"op":"m"}`: "not a change", `{"op":"c","after":"{}"}`: "not a change",
		`{"schema":{"fields":[{"fields":[{"default":"acme"}]}]},"payload":{"op":"d","before":{"id":7,"tenant":"acme"}}}`: "REPLICA IDENTITY FULL",
	} {
		if v := envelopes.apply(f, record.Content{Key: []byte(`{"schema":{"name":"acme.Key"},"payload":{"id":7}}`), Value: []byte(value)}); v.Passed != nil || !strings.Contains(string(v.Unreadable), misfit) {
			t.Errorf("%s: %+v", value, v)
		}
	}
	for _, where := range []string{"internal=false", "internal!=true"} {
		f := filterOf(0, &mirrorpb.Filter{Envelope: filter.DebeziumFull, Where: []string{where}})
		for note, passes := range map[string]bool{"real": true, "": false} {
			value := `{"op":"d","before":{"id":7,"internal":false,"note":"` + note + `"}}`
			if v := envelopes.apply(f, record.Content{Key: []byte(`{"id":7}`), Value: []byte(value)}); (v.Passed != nil) != passes {
				t.Errorf("%s of %s: %+v", where, value, v)
			}
		}
	}
	if v := envelopes.apply(f, record.Content{Key: []byte("of any row")}); v.Passed != nil || v.Unreadable != "" {
		t.Errorf("a tombstone: %+v", v)
	}
}

// Without REPLICA IDENTITY FULL, the columns of an old row are zeros and defaults. Here the defaults look as much like data as they can.
func TestI17AMadeUpRowNeverPassesWithoutTheOwnersWord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := rapid.SampledFrom(encodings).Draw(t, "encoding")
		where := rapid.SliceOfN(rapid.SampledFrom([]string{"tenant=house", "tenant!=acme", "tenant in house,acme", "team=0", "team<2", "team!=1"}), 1, 2).Draw(t, "where")
		text := rapid.SampledFrom([]string{"", "a default that the schema spells otherwise"})
		e := envelope{Op: "d", Before: &row{7, "house", 0, text.Draw(t, "note"), text.Draw(t, "secret")}}
		if rapid.Bool().Draw(t, "an update, with an index as the identity") {
			e.Op, e.After = "u", &row{7, "other", 1, "", ""}
			where = append(where, "team!=1")
		}
		got, v := x.filter(t, filterOf(x.id, &mirrorpb.Filter{Envelope: filter.Debezium, Where: where, Keep: []string{"id"}}), e)
		if got != nil || !strings.Contains(string(v.Unreadable), "REPLICA IDENTITY FULL") {
			t.Fatalf("the reader gets %+v, and the misfit is %q", got, v.Unreadable)
		}
	})
}

func TestEachConditionNeedsItsOwnProof(t *testing.T) {
	// The table's identity is an index with id and team. The column tenant has the default house.
	madeUp, after := &row{ID: 7, Tenant: "house", Team: 5, Note: "a default that the schema spells otherwise"}, &row{7, "house", 6, "a", "s"}
	for _, x := range encodings {
		apply := func(e envelope, where ...string) (*envelope, filter.Verdict) {
			return x.filter(t, filterOf(x.id, &mirrorpb.Filter{Envelope: filter.Debezium, Where: where, Keep: []string{"id", "team"}}), e)
		}
		for _, where := range [][]string{{"id>1", "tenant=house"}, {"tenant!=acme", "team=5"}, {"tenant=acme"}, {"team=5", "tenant=acme"}} {
			if got, v := apply(envelope{Op: "d", Before: madeUp}, where...); got != nil || v.Unreadable != filter.Unproven {
				t.Errorf("%v, %s: a delete gives %+v, and the misfit %q", x, where, got, v.Unreadable)
			}
		}
		if got, v := apply(envelope{Op: "d", Before: madeUp}, "team=4", "tenant=house"); got != nil || (v.Unreadable == "") != x.tellsDefaults() {
			t.Errorf("%v: the delete of another team's row gives %+v, and the misfit %q", x, got, v.Unreadable)
		}
		if got, v := apply(envelope{Op: "u", Before: madeUp, After: after}, "tenant=house"); got == nil || got.Op != "u" || got.Before != nil || got.After == nil {
			t.Errorf("%v: an update gives %+v, and the misfit %q", x, got, v.Unreadable)
		}
	}
	value := `{"schema":{"fields":[{"fields":[{"field":"born"}]}]},"payload":{"op":"d","before":{"id":7,"born":{"year":1970}}}}`
	f := filterOf(0, &mirrorpb.Filter{Envelope: filter.Debezium, Where: []string{"born.year<2000"}})
	if v := envelopes.apply(f, record.Content{Value: []byte(value)}); v.Passed != nil || v.Unreadable != filter.Unproven {
		t.Errorf("a part of a column: %+v", v)
	}
}

func TestADecimalWhoseBytesSpellZeroIsADefault(t *testing.T) {
	for fallback, proves := range map[string]bool{`"0"`: false, `"\u0000"`: true} {
		price := `{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":4,"scale":0},"default":` + fallback + `}`
		s := sourceOf(avroRecord("Envelope", avroField("before", `["null",`+avroRecord("Value", price, avroField("note", `"string"`))+`]`), avroField("op", `"string"`)))
		f := filterOf(1, &mirrorpb.Filter{Envelope: filter.Debezium, Where: []string{"price>1"}})
		if v := s.apply(f, record.Content{Value: s.encode(1, `{"before":{"price":48,"note":"n"},"op":"d"}`)}); (v.Passed != nil) != proves {
			t.Errorf("with the default %s: %+v", fallback, v)
		}
	}
}

func TestZerosOfAllTypesProveNoRow(t *testing.T) {
	f := filterOf(0, &mirrorpb.Filter{Envelope: filter.Debezium, Where: []string{"c!=x"}})
	for text, proves := range map[string]bool{
		"0.00": false, "00:00:00Z": false, "1970-01-01T00:00:00.000Z": false, "00000000-0000-0000-0000-000000000000": false, "P0Y0M0DT0H0M0S": false,
		"1970-01-01Z": false, "0.01": true, "1970-01-02": true, "Z": true,
	} {
		value := `{"schema":{"fields":[{"fields":[{"field":"c"}]}]},"payload":{"op":"d","before":{"c":"` + text + `","a":1,"b":2,"d":3}}}`
		if v := envelopes.apply(f, record.Content{Value: []byte(value)}); (v.Passed != nil) != proves {
			t.Errorf("%s: %+v", text, v)
		}
	}
}

func TestOneRecordCannotMultiplyTheWork(t *testing.T) {
	list := func(format, separator string) string {
		var items []string
		for i := range 60 {
			items = append(items, fmt.Sprintf(format, i, i+1))
		}
		return strings.Join(items, separator)
	}
	f := filterOf(0, &mirrorpb.Filter{Envelope: filter.Debezium, Where: []string{"team=1"}})
	value := `{"op":"d","before":{"team":0,` + list(`"c%d":%d`, ",") + `}}`
	if v := envelopes.apply(f, record.Content{Key: make([]byte, 1<<20), Value: []byte(value)}); v.Unreadable != bounded.Costly {
		t.Errorf("many columns and a long key: misfit %q", v.Unreadable)
	}
}

func TestCountsRevealPathsThatRecordsLack(t *testing.T) {
	settings := &mirrorpb.Filter{Where: []string{"tenant=acme"}, Keep: []string{"tenant"}, Hash: []string{"@key", "users.email"}}
	f, rules := filterOf(0, settings), must(filter.Parse(settings))
	const good, other, renamed, unhashed = `{"tenant":"acme","users":[{},{"email":null}]}`, `{"tenant":"x"}`, `{"customer":"acme"}`, `{"tenant":"acme","users":[{"mail":"a"}]}`
	type run struct {
		value string
		n     int
	}
	for _, c := range []struct {
		runs         []run
		counts, said string
	}{
		{[]run{{good, 3}, {other, 2}, {renamed, 1}, {"", 4}, {"{", 1}}, "3 6 1 0", "[] []"},
		{[]run{{good, 1}, {renamed, 777}}, "1 0 777 0", "[] [tenant, the field of a condition, is missing in the newest records, which are withheld (777 so far)]"},
		{[]run{{good, 500}, {renamed, 100}}, "500 0 100 0", "(100 so far)"},
		{[]run{{renamed, 200}, {other, 1}}, "0 1 200 0", "[] []"},
		{[]run{{unhashed, 2}}, "2 0 0 0", "[users.email is to be hashed, but no record has had it (2 passed)"},
		{[]run{{good, 1}, {unhashed, 2}}, "3 0 0 0", "[] []"},
	} {
		var total *mirrorpb.Counts
		for _, r := range c.runs {
			content := record.Content{}
			if r.value != "" {
				content.Value = []byte(r.value)
			}
			for range r.n {
				total = mirroring.AddCounts(total, f.Count(nil, new(envelopes.apply(f, content))))
			}
		}
		counts, said := fmt.Sprint(total.GetPassed(), total.GetFailed(), total.GetLacking(), total.GetDeletes()), fmt.Sprint(rules.Doubts([]*mirrorpb.Counts{total}))
		if counts != c.counts || !strings.Contains(said, c.said) {
			t.Errorf("%v: %s, %s", c.runs, counts, said)
		}
	}
}

func TestRulesAreComparedWithTheSchema(t *testing.T) {
	s := append(sourceOf(
		avroRecord("U", avroField("email", `["null","string"]`), avroField("n", `"int"`), avroField("ids", `{"type":"array","items":"long"}`),
			avroField("at", `["null",{"type":"long","logicalType":"timestamp-millis"}]`), avroField("tags", `{"type":"map","values":"string"}`),
			avroField("c", avroRecord("C", avroField("phone", `"bytes"`)))),
		proto3+`import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
			message U { sint64 id = 1; uint32 n = 2; google.protobuf.Timestamp at = 3; google.protobuf.StringValue email = 4; google.protobuf.Struct any = 5;
			google.protobuf.Int32Value small = 6; repeated string names = 7; }`), envelopes[0])
	for _, c := range []struct {
		id                int
		where, keep, hash string
		want              string
	}{
		{1, "n>5 at=2026-01-01T00:00:00Z ids.0=1 @key=1", "*", "email ids tags.any c.phone @key", "[] <nil>"},
		{1, "", "n", "emial", "no field emial: check its spelling and letter case] <nil>"},
		{1, "tenant=acme", "", "", "no field tenant: check"},
		{1, "", "", "n", "hash: n has the type int"},
		{1, "", "", "at", "hash: at has the type null or timestamp-millis"},
		{1, "", "", "c", "hash: c has the type C"},
		{1, "at>1700000000000", "", "", "where: at has the type"},
		{2, "n>5", "*", "id email any.x names", "[] <nil>"},
		{2, "", "", "n", "hash: n has the type uint32"},
		{2, "", "", "small", "hash: small has the type"},
		{2, "at=5", "", "", "where: at has the type"},
		{3, "tenant=acme", "*", "secret", "[] <nil>"},
		{3, "", "", "secert", "no field secert: check"},
	} {
		f := &mirrorpb.Filter{Format: filter.Registry, Where: strings.Fields(c.where), Keep: strings.Fields(c.keep), Hash: strings.Fields(c.hash)}
		if c.id == 3 {
			f.Envelope = filter.Debezium
		}
		rules := must(filter.Parse(f))
		warnings, err := rules.Suit(s[c.id-1].Fields(), true, nil)
		if got := fmt.Sprint(warnings, " ", err); !strings.Contains(got, c.want) {
			t.Errorf("%v: %s, want %s", f, got, c.want)
		}
		if warnings, err := rules.Suit(s[c.id-1].Fields(), true, rules); len(warnings) > 0 || err != nil {
			t.Errorf("%v can't be narrowed: %v, %v", f, warnings, err)
		}
	}
	for _, c := range [][2]*mirrorpb.Filter{ // the earlier filter has the path, but for another use
		{{Where: []string{"n=5"}}, {Hash: []string{"n"}}},
		{{Where: []string{"at=x"}}, {Where: []string{"at>5"}}},
	} {
		c[0].Format, c[1].Format = filter.Registry, filter.Registry
		if _, err := must(filter.Parse(c[1])).Suit(s[0].Fields(), true, must(filter.Parse(c[0]))); err == nil {
			t.Errorf("%v is accepted after %v", c[1], c[0])
		}
	}
}

func TestAnotherEnvelopeIsAWiderFilter(t *testing.T) {
	plain := must(filter.Parse(&mirrorpb.Filter{Format: filter.JSON, Where: []string{"a=1"}, Keep: []string{"a"}}))
	changes := must(filter.Parse(&mirrorpb.Filter{Format: filter.JSON, Where: []string{"a=1"}, Keep: []string{"a"}, Envelope: filter.Debezium}))
	if plain.Within(changes) == nil || changes.Within(plain) == nil || changes.Within(changes) != nil {
		t.Error("the envelope makes no difference")
	}
	full := must(filter.Parse(&mirrorpb.Filter{Format: filter.JSON, Where: []string{"a=1"}, Keep: []string{"a"}, Envelope: filter.DebeziumFull}))
	if full.Within(changes) == nil || changes.Within(full) != nil || full.Within(full) != nil {
		t.Error("the owner's word doesn't make a filter wider")
	}
}

func TestASecondFilterMakesNoTombstoneOfAnEmptyValue(t *testing.T) {
	s := sourceOf(avroRecord("Heartbeat"))
	in := record.Content{Value: []byte{}, Headers: []record.Header{{Key: []byte(schema.ValueHeader), Value: s.encode(1, `{}`)}}}
	for _, settings := range []*mirrorpb.Filter{{Keep: []string{"id"}}, {Hash: []string{"email"}}} {
		v := s.apply(filterOf(1, settings), in)
		if v.Passed == nil || v.Passed.Value == nil {
			t.Fatalf("%v passes %+v, misfit %q", settings, v.Passed, v.Unreadable)
		}
		in = *v.Passed
	}
}
