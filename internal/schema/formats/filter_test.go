package formats

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/schema"
)

const filteredAvro = `{"type":"record","name":"Order","fields":[
	{"name":"id","type":"long"}, {"name":"n","type":"int"}, {"name":"mail","type":["string","null"]},
	{"name":"uuid","type":{"type":"string","logicalType":"uuid"}},
	{"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},
	{"name":"total","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
	{"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","OTHER","PAID"],"default":"OTHER"}},
	{"name":"items","type":{"type":"array","items":{"type":"record","name":"Item","fields":[
		{"name":"sku","type":"string"},{"name":"note","type":"bytes"},{"name":"kg","type":"double"}]}}},
	{"name":"tags","type":{"type":"map","values":"string"}},
	{"name":"next","type":["Order","Item"]}]}`

const filteredProtobuf = `syntax = "proto3";
import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
import "confluent/type/decimal.proto"; import "google/type/date.proto";
message Order {
	int64 id = 1; int32 n = 2; string mail = 3; State state = 4; repeated Item items = 5; map<string, string> tags = 6;
	map<int32, Item> by = 7; oneof pay { string card = 8; Item gift = 9; } repeated sint64 ids = 10; optional fixed64 big = 11;
	google.protobuf.Timestamp at = 12; google.protobuf.Int64Value ref = 13; google.protobuf.Struct any = 14;
	confluent.type.Decimal total = 15; google.type.Date day = 16; Order next = 17; bool ok = 18;
}
message Item { string sku = 1; bytes note = 2; double kg = 3; }
enum State { NEW = 0; PAID = 1; }`

const filteredProto2 = `syntax = "proto2";
message Old {
	required string name = 1; required Level level = 2; optional int64 id = 3 [default = 7];
	required group Part = 4 { required sint32 n = 1; optional string note = 2; }
	extensions 100 to 200;
}
extend Old { optional string extra = 100; }
enum Level { LOW = 3; HIGH = 4; }`

func testHash(text []byte) field.Digest {
	sum := sha256.Sum256(text)
	return field.Digest(sum[:16])
}

func hashedText(text string) string {
	digest := testHash([]byte(text))
	return hex.EncodeToString(digest[:])
}

func hashedLong(digits string) int64 {
	digest := testHash([]byte(digits))
	return int64(binary.BigEndian.Uint64(digest[:]))
}

// selection keeps the paths, and hashes those that begin with #.
func selection(paths string) *field.Selection {
	s := &field.Selection{}
	for path := range strings.FieldsSeq(paths) {
		action := field.Keep
		if path[0] == '#' {
			action = field.Hash
		}
		must(0, s.Add(must(field.ParsePath(strings.TrimPrefix(path, "#"))), action))
	}
	return s
}

const (
	avroOrder = `{"id":42,"n":5,"mail":"a@b","uuid":"123e4567-e89b-12d3-a456-426614174000","at":"2026-03-01T12:00:00Z","total":12.50,"state":"PAID",
		"items":[{"sku":"x","note":"AQI=","kg":1.5},{"sku":"y","note":"","kg":2}],"tags":{"a":"1","b":"2"},"next":{"sku":"z","note":"","kg":0}}`
	protobufOrder = `{"id":42,"n":5,"mail":"a@b","state":"PAID","items":[{"sku":"x","note":"AQI=","kg":1.5},{}],"tags":{"a":"1","b":""},
		"by":{"-1":{"sku":"k","kg":2}},"card":"4111","ids":[-1,0],"big":0,"at":"2026-03-01T12:00:00Z","ref":0,
		"any":{"a":[{"b":1e-9,"c":"d"},null],"e":true},"total":12.50,"day":"2026-03-01","next":{"day":{"month":3}}}`
	oldRecord = `{"name":"n","level":"HIGH","id":9,"part":{"n":-4,"note":"x"}}`
)

func TestSelectExamples(t *testing.T) {
	uuid := hashedText("123e4567-e89b-12d3-a456-426614174000")
	for _, c := range []struct {
		kind, text, record string
		wants              map[string]string // a part of the result or of the unreadable record
	}{
		{schema.Avro, filteredAvro, avroOrder, map[string]string{
			"":                          `{"id":null,"n":null,"mail":null,"uuid":null,"at":null,"total":null,"state":null,"items":null,"tags":null,"next":null}`,
			"items.sku tags.b next.sku": `"items":[{"sku":"x","note":null,"kg":null},{"sku":"y","note":null,"kg":null}],"tags":{"b":"2"},"next":{"sku":"z",`,
			"items.sku next.*":          `"items":[{"sku":"x","note":null,"kg":null},{"sku":"y","note":null,"kg":null}],"tags":null,"next":{"sku":"z","note":"","kg":0}`,
			"at total state tomorrow":   `"at":"2026-03-01T12:00:00Z","total":12.50,"state":"PAID"`,
			"* #id #mail":               fmt.Sprintf(`{"id":%d,"n":5,"mail":%q,`, hashedLong("42"), hashedText("a@b")),
			"#uuid":                     uuid[:8] + "-" + uuid[8:12] + "-" + uuid[12:16] + "-" + uuid[16:20] + "-" + uuid[20:],
			"#n":                        "n is a number of 32 bits (its hashes would collide)",
			"#at":                       "at is a date or time, which can't be hashed",
			"#total":                    "total is a decimal",
			"#state":                    "state is an enum",
			"tags":                      "tags is an object",
			"items":                     "items is an object",
			"items.0.sku":               "items is a list",
			"mail.host":                 "mail is a string, where",
		}},
		{schema.Protobuf, filteredProtobuf, protobufOrder, map[string]string{
			"":                          `{}`,
			"items.kg tags.a by.-1.sku": `{"items":[{"kg":1.5},{"kg":0}],"tags":{"a":"1"},"by":{"-1":{"sku":"k"}}}`,
			"items.* by.-1.sku":         `{"items":[{"sku":"x","note":"AQI=","kg":1.5},{"sku":"","note":"","kg":0}],"by":{"-1":{"sku":"k"}}}`,
			"at ref total day any.a.c":  `"at":"2026-03-01T12:00:00Z","ref":0,"any":{"a":[{"c":"d"},null]},"total":12.50,"day":"2026-03-01"`,
			"#id #mail":                 fmt.Sprintf(`{"id":%d,"mail":%q}`, hashedLong("42"), hashedText("a@b")),
			"#items.sku #tags.b":        fmt.Sprintf(`[{"sku":%q},{"sku":""}],"tags":{"b":""}`, hashedText("x")),
			"#ids #big #ref":            fmt.Sprintf(`"ids":[%d,%d],"big":%d,"ref":%[2]d`, hashedLong("-1"), hashedLong("0"), uint64(hashedLong("0"))),
			"#next.id #next.mail":       `{"next":{"id":0,"mail":""}}`,
			"#next.n":                   "next.n is a number of 32 bits (its hashes would collide)",
			"next.tags":                 "next.tags is an object",
			"any":                       "any is an object",
			"any.a":                     "any.a is an object",
			"any.a.0":                   "any.a is a list",
			"at.seconds":                "at is a date or time, where",
			"#total":                    "total is a decimal",
			"ref.value":                 "ref is a number, where",
		}},
		{schema.Protobuf, filteredProtobuf, `{"@type":"Item","sku":"x","kg":1}`, map[string]string{"kg": `{"@type":"Item","kg":1}`}},
		{schema.Protobuf, filteredProto2, oldRecord, map[string]string{
			"":          `{}`,
			"part.note": `{"part":{"note":"x"}}`,
		}},
		{schema.Avro, `["null","string"]`, `null`, map[string]string{"#a": "null"}},
	} {
		s := parsed(t, c.kind, c.text)
		payload := must(s.FromJSON([]byte(c.record)))
		must(0, s.Vet(payload))
		for paths, want := range c.wants {
			d := must(s.Derive([]*field.Selection{selection(paths)}, s.IsPart(payload)))
			out, err := s.Select([]byte("tag"), payload, selection(paths), testHash, d.Layout)
			got := fmt.Sprint(err)
			if err == nil {
				must(0, d.Schema.Vet(out[3:]))
				got = string(out[:3]) + string(must(d.Schema.ToJSON(out[3:])))
			}
			if !strings.Contains(got, want) || (err == nil && !strings.HasPrefix(got, "tag")) {
				t.Errorf("%s with %q:\n%s\nlacks\n%s", c.kind, paths, got, want)
			}
		}
	}
}

func TestVetRefusesWhatReadersMayDecodeDifferently(t *testing.T) {
	const old = "\x00\x0a\x00\x23\x08\x00\x24"
	for _, c := range []struct{ kind, text, payload, want string }{
		{schema.Avro, `{"type":"map","values":"null"}`, "\x02\x02a\x02\x02b\x00", "<nil>"},
		{schema.Avro, `{"type":"map","values":"null"}`, "\x02\x02a\x01\x04\x02a\x00", "key twice"},
		{schema.Avro, `"int"`, "\x02\x02", "doesn't fit"},
		{schema.Avro, `{"type":"array","items":"null"}`, "\xfe\xff\xff\xff\x0f\x00", "doesn't fit"},
		{schema.Protobuf, filteredProtobuf, "\x00\x50\x01\x52\x01\x02\x50\x01", "<nil>"},
		{schema.Protobuf, filteredProtobuf, "\x00\x08\x01\x08\x01", "field twice"},
		{schema.Protobuf, filteredProtobuf, "\x00\x42\x00\x4a\x00", "oneof"},
		{schema.Protobuf, filteredProtobuf, "\x00\x2a\x02\x20\x01", "doesn't know"},
		{schema.Protobuf, filteredProtobuf, "\x00\x62\x02\x18\x01", "doesn't know"},
		{schema.Protobuf, filteredProtobuf, "\x00\x32\x02\x18\x01", "doesn't know"},
		{schema.Protobuf, filteredProtobuf, "\x00\x32\x00\x32\x02\x0a\x00", "key twice"},
		{schema.Protobuf, filteredProtobuf, "\x00\x3a\x02\x08\x01\x3a\x06\x08\x81\x80\x80\x80\x10", "key twice"},
		{schema.Protobuf, filteredProtobuf, "\x00\x32\x00\x3a\x00", "<nil>"},
		{schema.Protobuf, filteredProtobuf, "\x02\x08", "doesn't fit"},
		{schema.Protobuf, filteredProto2, old + "\x10\x03", "<nil>"},
		{schema.Protobuf, filteredProto2, old + "\x10\x05", "closed enum"},
		{schema.Protobuf, filteredProto2, old + "\x10\x03\xa2\x06\x00", "extension"},
		{schema.Protobuf, `syntax = "proto3"; message M {` + wideFields() + `}`, "\x00\xb0\x04\x01\xb0\x04\x01", "field twice"},
		{schema.JSON, `{}`, `{}`, "neither Avro nor Protobuf"},
	} {
		err := parsed(t, c.kind, c.text).Vet([]byte(c.payload))
		if isUnreadable(t, err); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s %x: got %v, want %q", c.kind, c.payload, err, c.want)
		}
	}
}

func wideFields() (text string) {
	for i := 1; i <= 70; i++ {
		text += fmt.Sprintf("bool f%d = %[1]d;\n", i)
	}
	return text
}

func isUnreadable(t *testing.T, err error) bool {
	t.Helper()
	if _, ok := errors.AsType[field.Unreadable](err); err != nil && (!ok || strings.Contains(err.Error(), secret)) {
		t.Fatalf("%q is no misfit, or quotes the record", err)
	}
	return err != nil
}

func TestWhatAFilterWritesIsBounded(t *testing.T) {
	const record = `{"type":"record","name":"R","fields":[{"name":"a","type":%s}]}`
	const million = 1 << 20
	for _, c := range []struct {
		kind, text, paths string
		payload           []byte
		want              error
	}{
		{schema.Avro, fmt.Sprintf(record, `[{"type":"fixed","name":"F","size":2000000000},"int"]`), "", []byte{2, 2}, nil},
		{schema.Avro, fmt.Sprintf(record, `{"type":"array","items":"string"}`), "#a", append(binary.AppendVarint(nil, million), make([]byte, million+1)...), field.TooLarge},
		{schema.Protobuf, `syntax = "proto3"; message M { repeated string a = 1; }`, "#a", append([]byte{0}, bytes.Repeat([]byte("\x0a\x01x"), million)...), field.TooLarge},
	} {
		s := parsed(t, c.kind, c.text)
		must(0, s.Vet(c.payload))
		if _, err := s.Select(nil, c.payload, selection(c.paths), func([]byte) (d field.Digest) { return d }, nil); !errors.Is(err, c.want) {
			t.Errorf("%.100s: got %v, want %v", c.text, err, c.want)
		}
	}
}

// Java names Private by the position 1, at which a descriptor has Public. And texts that differ only in a map's place share one id.
func TestAPositionBesideAMapIsAMisfit(t *testing.T) {
	const (
		aMap    = "map<string, int32> m = 1; "
		public  = "message Public { string city = 1; message Inner { string s = 1; } } "
		private = "message Private { string email = 1; } "
	)
	for _, c := range []struct {
		members, position string
		withheld          bool
	}{
		{aMap + public + private, "\x04\x00\x02", true},
		{aMap + public + private, "\x04\x00\x04", true},
		{aMap + public + private, "\x06\x00\x02\x00", true},
		{aMap + public + private, "\x04\x00\x00", true},
		{public + aMap + private, "\x04\x00\x00", false},
		{public + private + aMap, "\x04\x00\x02", true},
		{aMap + public, "\x04\x00\x02", false},
		{public + private, "\x04\x00\x02", false},
	} {
		s, payload := parsed(t, schema.Protobuf, `syntax = "proto3"; message M { `+c.members+"}"), []byte(c.position+"\n\x01a")
		must(0, s.Check(payload))
		if err := s.Vet(payload); (err != nil) != c.withheld {
			t.Errorf("%q in %s: %v", c.position, c.members, err)
		}
		must(0, s.Vet([]byte{0}))
	}
}

func TestAPositionBesideAGroupIsAMisfit(t *testing.T) {
	const (
		group   = "optional group G = 1 { optional string city = 1; } "
		private = "message Private { optional string email = 1; } "
		open    = "message Open { extensions 1 to 9; } "
	)
	for _, c := range []struct {
		text, position string
		withheld       bool
	}{
		{"message M { " + group + private + "}", "\x04\x00\x00", true},
		{"message M { " + private + group + "}", "\x04\x00\x00", true},
		{"message M { extend Open { " + group + "} " + private + "} " + open, "\x04\x00\x00", true},
		{"extend Open { " + group + "} " + private + open, "\x00", true},
		{"message M { " + group + "}", "\x04\x00\x00", false},
		{private + "message M { " + group + "}", "\x00", false},
	} {
		s, payload := parsed(t, schema.Protobuf, `syntax = "proto2"; `+c.text), []byte(c.position+"\n\x01a")
		must(0, s.Check(payload))
		if err := s.Vet(payload); (err != nil) != c.withheld {
			t.Errorf("%q in %s: %v", c.position, c.text, err)
		}
	}
}

// Java names the only nested message by the position 0, at which a descriptor has the map's entry.
func TestAMapsEntryIsAMisfit(t *testing.T) {
	s := parsed(t, schema.Protobuf, `syntax = "proto3"; message M { map<string, int32> m = 1; message Private { string email = 1; } }`)
	if s.Vet([]byte("\x04\x00\x00\n\x01a")) == nil {
		t.Error("the email passes as a key")
	}
}
