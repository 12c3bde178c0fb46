package filter_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
)

// settingsOf takes lists with spaces between their items.
func settingsOf(where, keep, hash string) *mirrorpb.Filter {
	return &mirrorpb.Filter{Format: filter.JSON, Where: strings.Fields(where), Keep: strings.Fields(keep), Hash: strings.Fields(hash)}
}

func leavesOf(values ...string) []filter.Leaf {
	var all [][]byte
	for _, value := range values {
		all = append(all, []byte(value))
	}
	return must(filter.LeavesOfJSON(all))
}

func TestTheRestBecomesAList(t *testing.T) {
	users := leavesOf(`{"id":1,"email":"a","c":null,"items":[]}`, `not JSON`, `{"id":2,"c":{"phone":"1","city":"x"},"items":[{"sku":1}]}`)
	changes := leavesOf(`{"op":"u","before":{"id":1,"email":"a"},"after":{"id":1,"email":"b"}}`)
	listed, star := settingsOf("", "id email", ""), settingsOf("", "*", "email")
	for _, c := range []struct {
		leaves           []filter.Leaf
		have             *mirrorpb.Filter
		keep, hash, drop string
		want             string
	}{
		{users, nil, "", "", "email", "[c.city c.phone id items.sku] [] []"},
		{users, nil, "@key", "email", "c", "[@key id items.sku] [email] []"},
		{users, nil, "*", "c.phone", "items[].sku", "[c.city email id] [c.phone] []"},
		{users, nil, "id c.*", "", "c.phone", "[id c.city] [] []"},
		{users, nil, "", "", "emial", "no field emial is among those that would pass: check whether you meant email"},
		{users, nil, "", "Email", "", "no field Email"},
		{users, nil, "", "", "@key", "no field of the value"},
		{users, nil, "", "", "id email c items", "no field is left"},
		{users, nil, "* -email", "", "id", "removes nothing"},
		{nil, nil, "", "", "email", "shows no fields"},
		// The rest is never more than the mirror has had.
		{nil, listed, "", "", "email", "[id] [] []"},
		{users, listed, "", "", "email", "[id] [] [these fields don't pass"},
		{nil, listed, "", "", "emial", "no field emial"},
		{users, star, "*", "id", "", "wait for that, or name the fields"},
		{users, star, "id email", "", "email", "[id] [] []"},
		{users, settingsOf("", "* -email", ""), "* -email", "", "email", "[c.city c.phone id items.sku] [] []"},
		{leavesOf(`{"email":1,"c":{"Email":2}}`), nil, "", "", "email", "same name doesn't: c.Email"},
		{leavesOf(`{"email":1,"*":1,"x,email":1,"@key":1,"-a":1,"a.b":1,"o":{}}`), nil, "", "", "email", `[.-a .@key a\.b] [] [these fields don't pass`},
		{leavesOf(`{"before":null,"after":{"id":1,"email":"b"},"l":[]}`), nil, "", "", "after.email", "[after.id] [] [these fields don't pass"},
		{leavesOf(`{"n":null,"email":1}`, `{"n":1}`, `{"n":null}`), nil, "", "", "email", "[n] [] []"},
		{changes, nil, "", "", "email", "add --envelope"},
		{changes, nil, "", "", "after.email", "without --envelope, before.email passes"},
		{changes, nil, "", "", "before", "[after.email after.id op] [] []"},
	} {
		asked := settingsOf("", c.keep, c.hash)
		asked.Keep = filter.WithStar(asked.GetKeep(), false)
		f, notes, err := filter.Rest{Drop: strings.Fields(c.drop), Have: c.have}.Expand(asked, c.leaves)
		got := fmt.Sprint(f.GetKeep(), f.GetHash(), notes)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("keep %q, hash %q, drop %q after %v: %s, want %s", c.keep, c.hash, c.drop, c.have, got, c.want)
		}
	}
	asked := settingsOf("", "*", "")
	if f, _, err := (filter.Rest{Drop: []string{"phone"}, Have: listed, Repeated: true}).Expand(asked, nil); fmt.Sprint(f.GetKeep(), err) != "[id email] <nil>" {
		t.Errorf("a repeated request: %v, %v", f, err)
	}
	if _, _, err := (filter.Rest{Drop: []string{"emial"}, Have: listed, Repeated: true}).Expand(asked, users); err == nil {
		t.Error("a repeated request may have a typo, although the source's fields are known")
	}
	again := filter.Rest{Drop: []string{"customer.email"}, Have: settingsOf("", "customer.id", ""), Repeated: true}
	if _, notes, err := again.Expand(asked, nil); len(notes) > 0 || err != nil {
		t.Errorf("a neighbour is taken for a typo: %q, %v", notes, err)
	}
	asked.Envelope = filter.Debezium
	if f, _, err := (filter.Rest{Drop: []string{"email"}}).Expand(asked, changes); fmt.Sprint(f.GetKeep(), err) != "[id] <nil>" {
		t.Errorf("with an envelope: %v, %v", f, err)
	}
}

func TestTheRestOfASchemaPassesWithoutTheDroppedField(t *testing.T) {
	s := sourceOf(
		avroRecord("U", avroField("email", `"string"`), avroField("n", `["null","int"]`), avroField("kind", `{"type":"enum","name":"K","symbols":["A","B"]}`),
			avroField("tags", `{"type":"map","values":"string"}`), avroField("boss", `["null","U"]`), avroField("peers", `{"type":"map","values":"U"}`),
			avroField("items", `{"type":"array","items":`+avroRecord("I", avroField("sku", `"string"`))+`}`)),
		proto3+`message U { string email = 1; int32 n = 2; K kind = 3; map<string, string> tags = 4; U boss = 5; map<string, U> peers = 6; repeated I items = 7; }
			enum K { A = 0; B = 1; } message I { string sku = 1; }`)
	const inner = `{"email":"SECRET","n":1,"kind":"A","tags":{},"boss":null,"peers":{},"items":[]}`
	const value = `{"email":"SECRET","n":7,"kind":"B","tags":{"k":"v"},"boss":` + inner + `,"peers":{"p":` + inner + `},"items":[{"sku":"s"}]}`
	for id := 1; id <= len(s); id++ {
		f, notes, err := filter.Rest{Drop: []string{"email"}}.Expand(settingsOf("", "*", ""), must(filter.LeavesOfSchema(s[id-1].Fields())))
		if got := fmt.Sprint(f.GetKeep(), notes, err); !strings.HasPrefix(got, "[n kind tags.* items.sku]") || !strings.Contains(got, "boss, peers") {
			t.Fatalf("schema %d: %s", id, got)
		}
		v := s.apply(filterOf(id, f), record.Content{Value: s.encode(id, value)})
		if v.Passed == nil {
			t.Fatalf("schema %d: %s", id, v.Unreadable)
		}
		if got := s.decode(id, v.Passed.Value); strings.Contains(got, "SECRET") || !strings.Contains(got, `"n":7,"kind":"B","tags":{"k":"v"}`) {
			t.Errorf("schema %d: %s", id, got)
		}
	}
}

func TestATypeWithoutListedFieldsGetsNoStar(t *testing.T) {
	user := avroRecord("U", avroField("id", `{"type":"fixed","name":"F","size":4}`), avroField("email", `"string"`), avroField("boss", `["null","U"]`),
		avroField("peers", `{"type":"map","values":"U"}`))
	for text, left := range map[string]string{
		`[` + user + `,"string"]`: "boss, peers",
		proto3 + `message U { int32 id = 1; string email = 2; M meta = 3; map<string, M> more = 4; } message M {}`: "meta, more",
	} {
		f, notes, err := filter.Rest{Drop: []string{"email"}}.Expand(settingsOf("", "*", ""), must(filter.LeavesOfSchema(sourceOf(text)[0].Fields())))
		if got := fmt.Sprint(f.GetKeep(), notes, err); !strings.HasPrefix(got, "[id] ") || !strings.Contains(got, "can't be listed: "+left) {
			t.Errorf("%s: %s", text, got)
		}
	}
}

func TestATypoBelowAStarIsNoRepeatedRequest(t *testing.T) {
	have, leaves := settingsOf("", "id customer.*", ""), leavesOf(`{"id":1,"note":"","customer":{"id":2,"phone":"1"}}`)
	for drop, want := range map[string]string{
		"customer.mobile": "no field customer.mobile",
		"customer.phone":  "[id customer.id] <nil>",
		"telephone":       "[id customer.id customer.phone] <nil>", // another mirror of the source may have it
	} {
		f, _, err := filter.Rest{Drop: []string{drop}, Have: have, Repeated: true}.Expand(have, leaves)
		if got := fmt.Sprint(f.GetKeep(), err); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", drop, got, want)
		}
	}
}
