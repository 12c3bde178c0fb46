package formats

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
)

const (
	hiddenMap  = "map<string, int32> m = 1; "
	spelledMap = "repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int32 value = 2; } "
	twoNested  = "message Public { string city = 1; } message Private { string email = 1; } "
)

func messageOf(members string) string { return `syntax = "proto3"; message M { ` + members + "}" }

// recordAt returns a record of M's nested message at a position.
func recordAt(position byte, body string) []byte { return append([]byte{4, 0, 2 * position}, body...) }

func TestAStoredTextCountsAsItsWriterDoes(t *testing.T) {
	descriptor := must(parsed(t, schema.Protobuf, messageOf(hiddenMap+twoNested)).Serialized())
	for name, c := range map[string]struct {
		sent      string
		normalize bool
		public    byte // the position that the writer gives Public
	}{
		"Java":               {messageOf(spelledMap + twoNested), false, 1},
		"Java, normalized":   {messageOf(spelledMap + twoNested), true, 0},
		"Python":             {descriptor, false, 1},
		"Python, normalized": {descriptor, true, 1},
	} {
		text := stored(t, bundle(schema.Protobuf, c.sent), c.normalize).Text
		s := parsed(t, schema.Protobuf, text)
		for i, want := range []string{"Public", "Private"} {
			record := recordAt(c.public+byte(i), "\n\x01a")
			if m, _, err := s.Message(record); err != nil || string(m.Name()) != want || s.Doubtful(record) {
				t.Errorf("%s: %s is read as %v, %v", name, want, m, err)
			}
			if spelled := strings.Split(text, "message ")[2:]; !strings.HasPrefix(spelled[int(c.public)+i], want) {
				t.Errorf("%s: a reader in Java doesn't find %s in\n%s", name, want, text)
			}
		}
		checkSpellings(t, schema.Protobuf, text)
	}
}

// Confluent's client for Go compiles the stored text, and its compiler refuses the option map_entry.
func TestEntriesAreSpelledOnlyForRecords(t *testing.T) {
	for members, spelled := range map[string]bool{
		"message A {} repeated A a = 2;":                      false,
		"message A { message B {} B b = 1; } A a = 2;":        false,
		"message A {} map<string, A> a = 2;":                  false,
		"message A {} message B {} A a = 2;":                  true,
		"message A { message B {} } A a = 2;":                 true,
		"message A { repeated A children = 1; } int32 a = 2;": true,
	} {
		hidden := parsed(t, schema.Protobuf, "syntax = 'proto3'; package p; message M { "+hiddenMap+members+"}")
		text := stored(t, bundle(schema.Protobuf, must(hidden.Serialized())), false).Text
		if strings.Contains(text, "map_entry") != spelled {
			t.Errorf("%s is stored as\n%s", members, text)
		}
		java := parsed(t, schema.Protobuf, messageOf(spelledMap+members))
		if must(java.CountsLike(bundle(schema.Protobuf, messageOf(hiddenMap+members)))) == spelled {
			t.Errorf("%s: Java should get an id of its own: %t", members, spelled)
		}
	}
}

func TestAFieldsNameSpellsNoEntry(t *testing.T) {
	text := stored(t, bundle(schema.Protobuf, messageOf(hiddenMap+twoNested+"string sitemap_entry = 2;")), true).Text
	s, record := parsed(t, schema.Protobuf, text), recordAt(1, "\n\x01a")
	if m, _, err := s.Message(record); err != nil || m.Name() != "Public" || !s.Doubtful(record) {
		t.Errorf("Go's Public is read as %v, %v, by\n%s", m, err, text)
	}
}

func TestSpelledEntriesCompileInEachSyntax(t *testing.T) {
	for _, head := range []string{`syntax = "proto2"; message M { optional`, `syntax = "proto3"; message M { optional`, `edition = "2023"; message M {`} {
		text := head + " int32 n = 3; map<string, N> m = 1 [deprecated = true]; oneof o { N a = 4; } message N { map<int32, bytes> k = 1; } }"
		checkSpellings(t, schema.Protobuf, text)
		checkSpellings(t, schema.Protobuf, stored(t, bundle(schema.Protobuf, must(parsed(t, schema.Protobuf, text).Serialized())), false).Text)
	}
}

// Go counts the entry that its text hides, and Java doesn't.
func TestAHiddenEntryIsCountedUnlessTheBytesSayOtherwise(t *testing.T) {
	s := parsed(t, schema.Protobuf, messageOf(hiddenMap+"message A { string a = 1; } message B { string b = 1; int32 n = 2; } message C { int32 c = 1; }"))
	for _, c := range []struct {
		position byte
		body     string
		want     string
		doubt    bool
	}{
		{0, "\n\x01x", "A", false},
		{1, "\n\x01x", "A", true},
		{1, "\x10\x01", "A", true},
		{2, "\n\x01x", "B", false},
		{2, "\x08\x01", "C", false},
		{3, "\x08\x01", "C", false},
	} {
		record := recordAt(c.position, c.body)
		if m, _, err := s.Message(record); err != nil || string(m.Name()) != c.want || s.Doubtful(record) != c.doubt || s.Check(record) != nil {
			t.Errorf("%q is %v, %v, in doubt: %t", record, m, err, s.Doubtful(record))
		}
		if s.Vet(record) == nil {
			t.Errorf("a filter reads %q", record)
		}
	}
	for _, record := range []string{"\x04\x00\x08", "\x04\x00\x01", "\x04\x02\x00", "\x06\x00\x00\x00", "\x04\x00", "\x01", ""} {
		if m, _, err := s.Message([]byte(record)); err == nil {
			t.Errorf("%q names %v", record, m)
		}
	}
	spelled := parsed(t, schema.Protobuf, messageOf(spelledMap+twoNested))
	if spelled.Check(recordAt(0, "\n\x01x")) == nil {
		t.Error("an entry that is spelled out has no position")
	}
}

func TestAnotherPlaceForAMapIsNoBreak(t *testing.T) {
	of := func(members string) *Schema { return parsed(t, schema.Protobuf, messageOf(members)) }
	if found := Breaks(of(hiddenMap+twoNested), of(twoNested+hiddenMap)); found != nil {
		t.Error(found)
	}
	if Breaks(of(hiddenMap+"message A {} message B {}"), of(hiddenMap+"message B {} message A {}")) == nil {
		t.Error("messages change places in silence")
	}
}
