package filter_test

import (
	"fmt"
	"iter"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func TestAStarThatCoversAHashMeansTodaysFields(t *testing.T) {
	today := leavesOf(`{"id":1,"email":"a","c":{"phone":"1","city":"x"},"tags":{"k":1}}`)
	renamed := leavesOf(`{"id":1,"email":"a","mail":"a","c":{"phone":"1","tel":"1","city":"x"},"tags":{"k":1,"l":2}}`)
	for _, c := range []struct{ keep, hash, want string }{
		{"*", "email", "c.city c.phone id tags.k"},
		{"* tags.* @key @header.*", "c.phone", "c.city email id tags.* @key @header.*"},
		{"c.* tags.*", "c.phone", "c.city tags.*"},
		{"*", "emial", "whether you meant email"},
		{"id @header.*", "@header.who", "name the headers"},
	} {
		asked := settingsOf("", c.keep, c.hash)
		first, _, err := filter.Rest{Covering: true}.Expand(asked, today)
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		if got := strings.Join(first.GetKeep(), " "); got != c.want || !filter.CoversHash(asked) || filter.CoversHash(first) {
			t.Errorf("%+v: %s", c, got)
		}
		again := filter.Rest{Covering: true, Repeated: true, Have: first}
		for _, leaves := range [][]filter.Leaf{nil, renamed} {
			if second, _, err := again.Expand(asked, leaves); !proto.Equal(first, second) || again.NeedsLeaves(asked) {
				t.Errorf("%+v again: %v, %v", c, second, err)
			}
		}
	}
	for keep, hash := range map[string]string{"*": "@key", "c.*": "email", "@header.*": "email", "* @header.a": "@header.b"} {
		if filter.CoversHash(settingsOf("", keep, hash)) {
			t.Errorf("%s covers %s", keep, hash)
		}
	}
}

// listed returns what replaces the stars of a stored filter.
func (s source) listed(t *testing.T, stored *mirrorpb.Filter, records ...record.Content) string {
	t.Helper()
	l, r := must(filter.NewListing(stored)), filter.NewReader(filter.Schemas{Find: s.lookup})
	for _, c := range records {
		if err := l.Add(r, c); err != nil {
			t.Fatal(err)
		}
	}
	keep := must(l.Keep(func(schema.Tag) iter.Seq2[[]*schemapb.Field, error] {
		return func(yield func([]*schemapb.Field, error) bool) {
			for i := 0; i < len(s) && yield(s[i].Fields(), nil); i++ {
			}
		}
	}))
	if err := filter.CheckListed(stored, keep); err != nil {
		t.Errorf("%q: %v", keep, err)
	}
	return strings.Join(keep, " ")
}

func TestAStoredStarIsListedFromRecordsThatHaveTheHashedFields(t *testing.T) {
	var records []record.Content
	for _, value := range []string{
		`{"t":"a","early":1}`, `not JSON`, `{"t":"b","email":"x","theirs":1}`, `{"t":"a","id":1,"email":"x","c":{"phone":"1","city":"x"}}`,
		`{"t":"a","id":2,"mail":"x","c":{"phone":"1"}}`, `{"t":"a","email":"x","c":{"tel":"1"}}`,
	} {
		records = append(records, record.Content{Value: []byte(value)})
	}
	records[3].Headers = []record.Header{{Key: []byte("who")}, {Key: []byte("trace")}}
	records[4].Headers = []record.Header{{Key: []byte("user")}}
	for _, c := range []struct{ keep, hash, want string }{
		{"* @key", "email c.phone", "c.city id t @key"},
		{"id c.*", "c.phone", "id c.city"},
		{"* -id", "email c.phone", "c.city t"},
		{"id @header.*", "@header.who", "id @header.trace"},
		{"* @key", "emial", "@key"},
	} {
		if got := source(nil).listed(t, settingsOf("t=a", c.keep, c.hash), records...); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
	changes := settingsOf("", "*", "email")
	changes.Envelope = filter.DebeziumFull
	if got := source(nil).listed(t, changes, record.Content{Value: []byte(`{"op":"c","before":null,"after":{"id":1,"email":"x"}}`)}); got != "id" {
		t.Errorf("with an envelope: %s", got)
	}
	var wide []string
	for i := range 3000 {
		wide = append(wide, fmt.Sprintf(`"field%04d":1`, i))
	}
	if got := source(nil).listed(t, settingsOf("", "*", "email"), record.Content{Value: []byte(`{"email":"x",` + strings.Join(wide, ",") + `}`)}); len(got) < 10_000 {
		t.Errorf("of too many fields, these fit: %s", got)
	}
}

func TestAStoredStarIsListedFromTheOldestSchemaThatHasTheHashedFields(t *testing.T) {
	text := func(name string) string { return avroField(name, `"string"`) }
	for _, s := range []source{
		sourceOf(avroRecord("U", text("early")), avroRecord("U", text("id"), text("email")), avroRecord("U", text("id"), text("contact"), text("email"))),
		sourceOf(proto3+`message U { string early = 9; }`, proto3+`message U { string id = 1; string email = 2; }`,
			proto3+`message U { string id = 1; string contact = 2; string email = 3; }`),
	} {
		stored := &mirrorpb.Filter{Format: filter.Registry, Keep: []string{"*"}, Hash: []string{"email"}}
		if got := s.listed(t, stored, record.Content{Value: s.encode(3, `{"id":"1","contact":"a","email":"b"}`)}); got != "id" {
			t.Errorf("%s: %s", s[0].Type(), got)
		}
	}
}

func TestAnAgentsListWidensNothing(t *testing.T) {
	for _, keep := range []string{"id", "c.* ", "c.phone", "@key", strings.Repeat("c.x", 6000)} {
		if filter.CheckListed(settingsOf("", "c.*", "c.phone"), strings.Fields(keep)) == nil {
			t.Errorf("%.20s is accepted", keep)
		}
	}
	if filter.CheckListed(settingsOf("", "*", ""), []string{"id"}) == nil {
		t.Error("a * without a hash is replaced")
	}
}

func TestKeptPathsAreCountedWhereVersion06CountedThem(t *testing.T) {
	rules := must(filter.Parse(&mirrorpb.Filter{Format: filter.Registry, Keep: []string{"id", "tags.*"}, Hash: []string{"email"}}))
	if _, got := rules.Doubts([]*mirrorpb.Counts{{Seen: []int64{0, 0, 5, 0}, Since: []int64{0, 0, 0, 5}}}); !strings.HasPrefix(fmt.Sprint(got), "[no record has had tags.*,") {
		t.Error(got)
	}
}

func TestTheFieldsThatAFilterDoesNotName(t *testing.T) {
	leaves := leavesOf(`{"id":1,"email":"a","ssn":1,"c":{"phone":"1","city":"x"}}`)
	for keep, want := range map[string]string{"id c.*": "[c.city c.phone] [ssn]", "id c.city ssn": "[] [c.phone]"} {
		if got := fmt.Sprint(must(filter.Parse(settingsOf("", keep, "email"))).Others(leaves)); got != want {
			t.Errorf("keep %s: %s", keep, got)
		}
	}
	if got := fmt.Sprint(must(filter.Parse(settingsOf("id=1", "", ""))).Others(leaves)); got != "[c.city c.phone email id ssn] []" {
		t.Errorf("whole records: %s", got)
	}
}
