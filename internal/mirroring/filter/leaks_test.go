package filter_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
)

func TestFiltersThatPassWhatTheyAreMeantToHide(t *testing.T) {
	for _, c := range []struct{ where, keep, hash, want string }{
		{"", "* -email", "", "takes -email for the name"},
		{"", "* !email", "", "--drop"},
		{"", "c.* c.-email", "", "--drop"},
		{"", "-email", "", "--drop"},
		{"", "id -attribute", "", ""},
		{"", "* .-attribute e-mail", "", ""},
		{"after.tenant=acme", "", "", "lets before pass"},
		{"before.tenant=acme", "after.id", "", "lets after pass"},
		{"payload.after.tenant=acme", "*", "", "lets payload.before pass"},
		{"after.tenant=acme before.tenant=globex", "", "", "--envelope"},
		{"after.tenant=acme before.tenant=acme", "", "", ""},
		{"after.tenant=acme", "op after.*", "", ""},
		{"after>5", "", "", ""},
		{"", "*", "after.email", "before.email passes as it is"},
		{"", "*", "after.email before.email", ""},
	} {
		if got := strings.Join(must(filter.Parse(settingsOf(c.where, c.keep, c.hash))).SureLeaks(), "\n"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
	rules := must(filter.Parse(&mirrorpb.Filter{Format: filter.Registry, Where: []string{"after.tenant=acme"}}))
	if got := rules.SureLeaks(); len(got) != 0 {
		t.Errorf("without the schema: %s", got)
	}
	other := sourceOf(avroRecord("R", avroField("after", avroRecord("A", avroField("tenant", `"string"`)))))
	if len(rules.SchemaLeaks(envelopes[0].Fields())) != 1 || len(rules.SchemaLeaks(other[0].Fields())) != 0 {
		t.Error("it makes no difference whether the schema has the other row")
	}
}

// doubts says what status learns from some values with the last schema of a source, whether an agent gets them one by one or all at once.
func (s source) doubts(t *testing.T, settings *mirrorpb.Filter, values ...string) string {
	t.Helper()
	f, r := filterOf(len(s), settings), s.reader()
	var single, together *mirrorpb.Counts
	for _, value := range values {
		c := record.Content{Value: s.encode(len(s), value)}
		r.Reset(c)
		single, together = mirroring.AddCounts(single, f.Count(nil, new(s.apply(f, c)))), f.Count(together, new(must(r.Apply(f))))
	}
	rules := must(filter.Parse(settings))
	said, other := fmt.Sprint(rules.Doubts([]*mirrorpb.Counts{single})), fmt.Sprint(rules.Doubts([]*mirrorpb.Counts{together}))
	if said != other {
		t.Errorf("one by one: %s. At once: %s", said, other)
	}
	return said
}

func TestATypoInKeepIsNamed(t *testing.T) {
	const keep, value = "id totl c.* tags.k @key @header.trace", `{"id":1,"total":30,"c":{"n":1},"tags":{"k":"v"}}`
	for _, s := range []source{
		nil,
		sourceOf(avroRecord("O", avroField("id", `"long"`), avroField("total", `"long"`), avroField("c", avroRecord("C", avroField("n", `"int"`))),
			avroField("tags", `{"type":"map","values":"string"}`))),
		sourceOf(proto3 + `message O { int32 id = 1; int32 total = 2; C c = 3; map<string, string> tags = 4; } message C { int32 n = 1; }`),
	} {
		settings := settingsOf("", keep, "")
		if got := s.doubts(t, settings, value, value); !strings.HasPrefix(got, "[] [no record has had totl, @header.trace, which the filter keeps") {
			t.Errorf("status says %s", got)
		}
		if s == nil {
			continue
		}
		if warnings, err := must(filter.Parse(settings)).Suit(s[0].Fields(), true, nil); len(warnings) != 1 || !strings.Contains(warnings[0], "totl to keep: check whether you meant total") {
			t.Errorf("%s: %q, %v", s[0].Type(), warnings, err)
		}
	}
	if got := source(nil).doubts(t, settingsOf("", "id rare", ""), `{"id":1}`, `{"rare":1}`, `{"id":1}`, `{"id":1}`); got != "[] []" {
		t.Errorf("for a field that few records have: %s", got)
	}
}

func TestAWithheldDeleteIsCountedApartFromOtherMisfits(t *testing.T) {
	settings := settingsOf("tenant=acme", "id", "")
	settings.Envelope = filter.Debezium
	f, rules := filterOf(0, settings), must(filter.Parse(settings))
	var c *mirrorpb.Counts
	for _, step := range []struct {
		value             string
		unproven, onlyKey bool
	}{
		{`{`, false, false},
		{`{"op":"d","before":{"id":1,"tenant":"acme"},"after":null}`, true, false},
		{`{"op":"u","before":null,"after":{"id":1,"tenant":"globex"}}`, true, true},
		{`{`, true, true},
	} {
		c = mirroring.AddCounts(c, f.Count(nil, new(envelopes.apply(f, record.Content{Value: []byte(step.value)}))))
		if rules.Withheld(c, filter.Unproven) != step.unproven || rules.Withheld(c, filter.OnlyKey) != step.onlyKey || rules.Withheld(nil, filter.OnlyKey) {
			t.Errorf("after %s: %v", step.value, c)
		}
	}
	for last, earlier := range map[field.Unreadable]int{"another reason": 2, filter.Unproven: 1, filter.OnlyKey: 1} {
		if got := rules.LostRows(map[field.Unreadable]bool{last: true}, []*mirrorpb.Counts{c}); len(got) != 2 || strings.Count(fmt.Sprint(got), "withheld earlier") != earlier {
			t.Errorf("after the misfit %q: %q", last, got)
		}
	}
}

func TestNewFieldsBelowAStar(t *testing.T) {
	text := func(name string) string { return avroField(name, `"string"`) }
	s := sourceOf(avroRecord("U", text("id"), avroField("c", avroRecord("C", text("city")))),
		avroRecord("U", text("id"), text("ssn"), avroField("c", avroRecord("C", text("city"), text("phone"))), avroField("card", avroRecord("D", text("number")))))
	for keep, want := range map[string]string{"*": "[c.phone card ssn]", "id c.*": "[c.phone]", "* ssn card.* c.phone": "[]", "id c.city": "[]"} {
		if got := fmt.Sprint(must(filter.Parse(settingsOf("", keep, ""))).Unnamed(s[1].Fields(), s[0].Fields())); got != want {
			t.Errorf("keep %s: %s, want %s", keep, got, want)
		}
	}
}

// numberedNames returns a list of n paths.
func numberedNames(prefix string, n int) (list string) {
	for i := range n {
		list += fmt.Sprint(" ", prefix, i)
	}
	return list
}

func TestManyLeaksTakeOneSentenceForEachKind(t *testing.T) {
	rulesOf := func(n int) *filter.Rules {
		return must(filter.Parse(settingsOf("", "*"+numberedNames("-f", n), numberedNames("after.f", n))))
	}
	if got := rulesOf(500).SureLeaks(); len(got) != 2 || len(got[0]+got[1]) > 2000 || !strings.Contains(got[0], "and 480 more") {
		t.Errorf("%.3000q", got)
	}
	if added, kept := rulesOf(499).Leaks(nil, rulesOf(500)); len(added) != 0 || len(kept) != 2 {
		t.Errorf("with fewer leaks than before: %q and %q", added, kept)
	}
	if added, _ := rulesOf(500).Leaks(nil, rulesOf(499)); len(added) != 2 || !strings.Contains(added[0], "takes -f499 for") {
		t.Errorf("with one more of each kind: %q", added)
	}
}

func TestWhatNoCountCoversIsSaid(t *testing.T) {
	for _, c := range []struct {
		keep, envelope string
		hashes         int
		want           string
	}{
		{numberedNames("k", 70), "", 70, ""},
		{"id", filter.Debezium, 62, ""},
		{"id", filter.Debezium, 63, "forgets a withheld update or delete"},
	} {
		settings := settingsOf("", c.keep, numberedNames("h", c.hashes))
		settings.Envelope = c.envelope
		if _, got := must(filter.Parse(settings)).Doubts(nil); (len(got) == 0) != (c.want == "") || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
