package filter

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// parse reads settings such as "where a=1; keep a,b". The format is json unless one is given.
func parse(settings string) (*Rules, error) {
	f := &mirrorpb.Filter{Format: "JSON "}
	for setting := range strings.SplitSeq(settings, "; ") {
		switch name, value, _ := strings.Cut(setting, " "); name {
		case "format":
			f.Format = value
		case "envelope":
			f.Envelope = value
		case "where":
			f.Where = append(f.Where, value)
		case "keep":
			f.Keep = strings.Split(value, ",")
		case "hash":
			f.Hash = strings.Split(value, ",")
		}
	}
	return Parse(Normalize(f))
}

func rulesOf(t testing.TB, settings string) *Rules {
	t.Helper()
	r, err := parse(settings)
	if err != nil {
		t.Fatalf("%s: %v", settings, err)
	}
	return r
}

var secret = Secret("0123456789abcdef0123456789abcdef")

// content reads KEY|VALUE|HEADER=VALUE|..., in which - is null.
func content(text string) (c record.Content) {
	nullable := func(s string) []byte {
		if s == "-" {
			return nil
		}
		return []byte(s)
	}
	parts := strings.Split(text, "|")
	for _, h := range parts[2:] {
		key, value, _ := strings.Cut(h, "=")
		c.Headers = append(c.Headers, record.Header{Key: []byte(key), Value: nullable(value)})
	}
	c.Key, c.Value = nullable(parts[0]), nullable(parts[1])
	return c
}

func describe(c *record.Content) string {
	nullable := func(b []byte) string {
		if b == nil {
			return "-"
		}
		return string(b)
	}
	if c == nil {
		return ""
	}
	text := nullable(c.Key) + "|" + nullable(c.Value)
	for _, h := range c.Headers {
		text += "|" + string(h.Key) + "=" + nullable(h.Value)
	}
	return text
}

// firstBytes stands for Avro or Protobuf, and keeps the first two bytes of a payload.
type firstBytes string

func (s firstBytes) Type() string                               { return string(s) }
func (firstBytes) Vet([]byte) error                             { return nil }
func (firstBytes) Find([]byte, field.Path) (field.Value, error) { return field.Value{}, nil }

func (firstBytes) Select(out, payload []byte, _ *field.Selection, _ field.Hasher, _ *field.Layout) ([]byte, error) {
	return append(out, payload[:2]...), nil
}

func (firstBytes) DropsZeros([]byte, *field.Selection) (bool, error) { return false, nil }
func (firstBytes) IsPart([]byte) bool                                { return false }
func (firstBytes) Defaults(string) map[string]string                 { return nil }
func (firstBytes) Declared() map[string]bool                         { return nil }
func (firstBytes) ToJSON([]byte) ([]byte, error)                     { return []byte("{}"), nil }

var errAway = errors.New("the registry is away")

func schemas(tag schema.Tag) (Schema, error) {
	if tag.ID == 9 {
		return nil, errAway
	}
	return map[int32]Schema{1: firstBytes(schema.JSON), 2: firstBytes(schema.Avro), 3: firstBytes(schema.Protobuf)}[tag.ID], nil
}

// derives gives all schemas the id 7, unless all fields pass.
func derives(f *Filter, _ Schema, d Derivation) (Derived, error) {
	if f.Selections(d)[0].Whole() {
		return Derived{}, nil
	}
	return Derived{ID: 7}, nil
}

const tag = "\x00\x00\x00\x00"

// In the cases, SECRET must not pass, and # is a hash.
func TestI17OnlyWhatIsNamedPasses(t *testing.T) {
	const usual = "where tenant=acme; keep id,items[].sku,@header.trace; hash @key,customer.id"
	const valueID, keyID = "|" + schema.ValueHeader + "=", "|" + schema.KeyHeader + "="
	const kept = "|" + field.KeptHeader + `=["a"]`
	digest := regexp.MustCompile(`[0-9a-f]{32}`)
	for _, c := range []struct {
		settings           string
		compacted          bool
		in, passed, misfit string
	}{
		{usual, false, `SECRET|{"tenant":"acme","id":1,"SECRET":2,"items":[{"sku":"a","note":"SECRET"},{}],"customer":{"id":"SECRET","mail":"SECRET"}}|trace=1|who=SECRET`,
			`#|{"id":1,"items":[{"sku":"a"},{}],"customer":{"id":"#"}}|trace=1`, ""},
		{usual, false, `-|{"tenant":"\u0061cme","id":[1,[null]],"customer":null}|trace=-`, `-|{"id":[1,[null]],"customer":null}|trace=-`, ""},
		{usual, false, `k|{"tenant":"other","id":{"SECRET":1}}`, "", ""},
		{usual, false, `k|{"id":"SECRET"}`, "", ""},
		{usual, false, `k|-`, "", ""},
		{usual, false, `k|{"tenant":"acme","id":{"SECRET":1}}`, "", "id is an object"},
		{usual, false, `k|{"tenant":"acme","id":[1,{"SECRET":1}]}`, "", "id is an object"},
		{usual, false, `k|{"tenant":"acme","customer":"SECRET"}`, "", "customer is a string"},
		{usual, false, `k|{"tenant":"acme","customer":{"id":true}}`, "", "can't be hashed"},
		{usual, false, `k|{"tenant":["acme"],"id":"SECRET"}`, "", "tenant has another type"},
		{usual, false, `k|{"tenant":"acme","id":"SECRET","tenant":"other"}`, "", "twice"},
		{usual, false, `k|{"tenant":"acme","id":"SECRET","t\u0065nant":"other"}`, "", "twice"},
		{usual, false, `-|{"t\u0065nant":"acme","\u0069d":1,"stra\u00dfe":"SECRET","a\/b":"SECRET"}`, `-|{"\u0069d":1}`, ""},
		{"keep *; hash email", false, `-|{"em\u0061il":"SECRET"}`, `-|{"em\u0061il":"#"}`, ""},
		{"keep a,@header.*", false, `SECRET|{}|__debezium.oldkey=SECRET|` + field.KeptHeader + `=SECRET|h=v`, `-|{}|h=v`, ""},
		{usual, false, `k|{"tenant":"acme","id":"SECRET"`, "", "not JSON"},
		{usual, false, `k|`, "", "not JSON"},
		{usual, false, "k|" + tag + "\x01{}", "", "format registry"},
		{"where a=1; where b=2", false, `k|{"a":{},"b":3}`, "", ""},
		{"where a=1", false, `k|{"a": 1, "b":2}|h=v`, `k|{"a": 1, "b":2}|h=v`, ""},
		{"format ; where @KEY=k; where @Header.a.b in x,y", false, "k|\xff|a.b=y", "k|\xff|a.b=y", ""},
		{"format ; where @header.h=x", false, `k|SECRET|h=x|h=y`, "", "header twice"},
		{"where @key!=own", false, tag + "\x02\x06own|SECRET", "", "@key has another type"},
		{"where @key!=own", true, tag + "\x02\x06own|SECRET", "", "@key has another type"},
		{"where @header.h!=255", false, "k|SECRET|h=\xff", "", "@header.h has another type"},
		{"where @key!=null; where @header.h!=x", false, "\x00|v|h=\u00e4\n", "\x00|v|h=\u00e4\n", ""},
		{"where a=1; where @key=k", false, `other|SECRET`, "", ""},
		{"keep a", false, `SECRET|-|h=SECRET`, `-|-`, ""},
		{"keep @key,@timestamp,.@key", false, `|{"@timestamp":1,"@key":2,"a":"SECRET"}`, `|{"@timestamp":1,"@key":2}`, ""},
		{"keep *,@header.*; hash a.b,@header.who", false, `SECRET|{"new":{"x":1},"a":{"b":"SECRET","c":2}}|h=v|who=SECRET`, `-|{"new":{"x":1},"a":{"b":"#","c":2}}|h=v|who=#`, ""},
		{"keep a.b.c,a.*", false, `k|{"a":{"b":{"c":1,"d":2}},"e":"SECRET"}`, `-|{"a":{"b":{"c":1,"d":2}}}`, ""},
		{"keep *; hash a.0.b", false, `k|{"a":[{"b":"SECRET"}]}`, "", "a is a list"},
		{"keep a", false, "k|{}" + strings.Repeat("|h=v", MaxHeaders+1), "", "headers"},

		{usual, true, `SECRET|{"tenant":"other","id":"SECRET"}|trace=SECRET`, `#|-`, ""},
		{usual, true, `SECRET|SECRET`, `#|-`, "not JSON"},
		{usual, true, `SECRET|-`, `#|-`, ""},
		{"where @key=k; keep @key,a", true, `k|SECRET`, `k|-`, "not JSON"},
		{"where @key=k; keep @key,a", true, `SECRET|SECRET`, "", ""},
		{"where @key=k; where a=1; hash @key", true, `SECRET|{"a":2}`, "", ""},

		{"format registry; keep a", false, "k|" + tag + "\x01" + `{"a":1,"b":"SECRET"}`, `-|{"a":1}`, ""},
		{"format registry; keep a,@header.*", false, `k|{"a":1}` + valueID + tag + "\x01" + keyID + tag + "\x02", `-|{"a":1}`, ""},
		{"format Avro; keep a", false, "k|" + tag + "\x02abSECRET", "-|" + tag + "\x07ab", ""},
		{"format Avro; keep *", false, "k|" + tag + "\x02ab", "-|" + tag + "\x02ab", ""},
		{"format Avro; keep a,b", false, "k|" + tag + "\x02ab|" + field.KeptHeader + `=["a","SECRET"]`, "-|" + tag + "\x07ab", ""},
		{"format Avro; keep *", false, "k|" + tag + "\x02ab" + kept, "-|" + tag + "\x02ab", ""},
		{"format registry; keep a,@key", false, "k|abSECRET" + valueID + tag + "\x02" + keyID + tag + "\x02", "k|ab" + keyID + tag + "\x02" + valueID + tag + "\x07", ""},
		{"format protobuf; keep a", false, "k|aSECRET" + valueID + tag + "\x03\x00", "-|a" + valueID + tag + "\x07\x00", ""},
		{"format registry; keep a", false, "k|ab" + valueID + tag + "\x02SECRET", "", "header for the id"},
		{"format registry; keep a", false, "k|ab" + valueID + tag + "\x02\x00", "", "header for the id"},
		{"format registry; keep a,@key", false, "k|" + tag + "\x02ab" + keyID + "SECRET", "", "header for the id"},
		{"format registry; keep a", false, "k|" + tag + "\x04SECRET", "", "doesn't have"},
		{"format registry; keep a", false, `k|{"a":"SECRET"}`, "", "format json"},
	} {
		f, err := New(rulesOf(t, c.settings), secret.Key("s", 1), c.compacted)
		if err != nil {
			t.Fatal(err)
		}
		r := NewReader(Schemas{Find: schemas, Derive: derives})
		r.Reset(content(c.in))
		for range 2 { // the second filter gets what the first has parsed
			v, err := r.Apply(f)
			if v.Tombstone != nil && c.compacted {
				f.Decide(&v, Held)
			}
			if got := digest.ReplaceAllString(describe(v.Passed), "#"); err != nil || got != c.passed || !strings.Contains(string(v.Unreadable), c.misfit) ||
				(v.Unreadable == "") != (c.misfit == "") || strings.Contains(string(v.Unreadable), "SECRET") {
				t.Errorf("%s of %.200q: %q, misfit %q, %v; want %q, misfit %q", c.settings, c.in, got, v.Unreadable, err, c.passed, c.misfit)
			}
		}
	}
}

func TestWithoutAnAnswerAboutItsSchemaARecordIsNotJudged(t *testing.T) {
	r := NewReader(Schemas{Find: schemas})
	r.Reset(content("k|" + tag + "\x09ab"))
	for _, settings := range []string{"format registry; hash @key", "format registry; where a=1; hash @key"} {
		f, _ := New(rulesOf(t, settings), secret.Key("s", 1), true)
		if v, err := r.Apply(f); !errors.Is(err, errAway) || v != (Verdict{}) {
			t.Errorf("%s: %v, %v", settings, v, err)
		}
	}
}

// The digests are those of openssl dgst -sha256 -mac HMAC.
func TestHashesNeverChange(t *testing.T) {
	hashes := func(share string, id uint64) string {
		f, _ := New(rulesOf(t, "hash @key,a,b"), secret.Key(share, id), false)
		r := NewReader(Schemas{})
		r.Reset(content(`42|{"a":42,"b":"4\u0032"}`))
		v, _ := r.Apply(f)
		return describe(v.Passed)
	}
	want := fmt.Sprintf(`%s|{"a":%[1]q,"b":%[1]q}`, "29485fba7e5b62f5713a124b34485d66")
	if got := hashes("for-acme", 7); got != want || got == hashes("for-acme", 8) || got == hashes("for-bolt", 7) || secret.Fingerprint() != "1fb06d8549a291a0" {
		t.Errorf("%s, fingerprint %s", got, secret.Fingerprint())
	}
}

func TestRefusedRules(t *testing.T) {
	for settings, want := range map[string]string{
		"keep a,a.b": "both as a single value", "keep a; hash a": "choose one", "keep @key; hash @key": "choose one", "hash a.*": "name each one",
		"keep a" + strings.Repeat(".a", 200): "more than 200 levels",

		"keep a.*.b": "not at its end", "keep a[0].b": "position", "keep a,": "does not name", "keep @headers.x": "@header.NAME", "keep @key.id": "no part",
		"where a": "not a comparison", "where a!=x,y": "double quotes", "format xml; keep a": "neither", "format ; keep a": "say how", "format ; where a=1": "say how",
		"where @header.*=x": "several",
	} {
		if _, err := parse(settings); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", settings, err)
		}
	}
	for settings, want := range map[string]string{"keep a": "need their keys", "hash a; keep @key": "secret"} {
		if _, err := New(rulesOf(t, settings), nil, true); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", settings, err)
		}
	}
}

func TestWithin(t *testing.T) {
	const rows = "where region in eu,uk; "
	limit := rulesOf(t, rows+"keep id,items.*,@header.trace; hash @key,items.owner")
	for settings, want := range map[string]string{
		rows + "keep id,items.*,@header.trace; hash @key,items.owner": "",
		"where region=eu; where id>5; keep items.sku; hash id":        "",
		"": "no filter", "where region=eu": "whole records", "keep id": "lacks the condition", "where region in eu,us; keep id": "lacks the condition",
		"where region!=eu; keep id": "lacks the condition", rows + "format registry; keep id": "format",
		rows + "where salary>5; keep id": "condition on salary", rows + "where @key=a; keep id": "condition on @key", rows + "where items.owner=a; keep id": "condition on items.owner",
		rows + "where items.0.owner=a; keep id": "condition on items.0.owner",
		rows + "keep mail":                      "more of mail", rows + "hash mail": "more of mail", rows + "keep id.*": "more of id", rows + "keep *": "more of *",
		rows + "keep items.*": "more of items.owner", rows + "keep items.owner": "more of items.owner", rows + "keep @key": "more of @key", rows + "keep @header.*": "more of @header.*",
	} {
		if err := rulesOf(t, settings).Within(limit); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", settings, err, want)
		}
	}
}

func TestAPositionInAListHidesNoConditionOnAHashedField(t *testing.T) {
	limit := rulesOf(t, "keep *; hash years.2026.owner")
	for path, want := range map[string]bool{"years.2026.0.owner": false, "0.years.2026.owner": false, "years.2026.0.total": true, "years.2025.0.owner": true} {
		if err := rulesOf(t, "keep id; where "+path+"=a").Within(limit); (err == nil) != want {
			t.Errorf("%s: %v", path, err)
		}
	}
}
