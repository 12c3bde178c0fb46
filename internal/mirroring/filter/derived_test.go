package filter_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema"
)

var payments = sourceOf(avroRecord("R", avroField("id", `"string"`), avroField("email", `"string"`), avroField("paid", `"boolean"`)),
	proto3+"message R { string id = 1; string email = 2; bool paid = 3; }")

func kept(paths string) []record.Header {
	return []record.Header{{Key: []byte(field.KeptHeader), Value: []byte(paths)}}
}

func TestASecondFilterTakesNoDroppedFieldForData(t *testing.T) {
	hashes := regexp.MustCompile(`[0-9a-f]{32}`)
	for id, want := range map[int]string{1: `{"id":"#","email":null,"paid":null}`, 2: `{"id":"#"}`} {
		full := record.Content{Value: payments.encode(id, `{"id":"a","email":"b","paid":false}`)}
		ofOlder := record.Content{Value: payments.encode(id, `{"id":"a","email":"","paid":false}`), Headers: kept(`["id"]`)}
		copied := record.Content{Value: full.Value, Headers: ofOlder.Headers} // a program has copied the header to a record of its own
		for _, c := range []struct {
			in   record.Content
			want string
		}{
			{*payments.apply(filterOf(id, settingsOf("", "id", "")), full).Passed, want},
			{ofOlder, want},
			{copied, `{"id":"#","email":"#","paid":false}`},
		} {
			for _, keep := range []string{"* @header.*", "paid"} {
				out := payments.apply(filterOf(id, settingsOf("", keep, "id email")), c.in).Passed
				if got := hashes.ReplaceAllString(payments.decode(id, out.Value), "#"); got != c.want || len(out.Headers) > 0 {
					t.Errorf("%q with %s: %s and %q, want %s", c.in, keep, got, out.Headers, c.want)
				}
			}
			if v := payments.apply(filterOf(id, settingsOf("paid=false", "", "")), c.in); (v.Passed == nil) != (c.want == want) {
				t.Errorf("%q with a condition on paid: %+v", c.in, v)
			}
		}
	}
}

func TestHeadersOfProducersBringFewSchemas(t *testing.T) {
	f, passed := filterOf(1, settingsOf("", "*", "")), 0
	for i := range 100 {
		in := record.Content{Value: payments.encode(1, `{"id":"a","email":"","paid":false}`), Headers: kept(fmt.Sprintf(`["id","f%d"]`, i))}
		if payments.apply(f, in).Passed != nil {
			passed++
		}
	}
	if passed != 64 {
		t.Errorf("%d headers were believed", passed)
	}
}

func TestAHeaderNamesTheDerivedSchemaAndItsMessage(t *testing.T) {
	s := sourceOf(proto3 + `message M { map<string, int32> m = 1; message Inner { int32 a = 1; int32 b = 2; } }`)
	in := record.Content{Value: []byte("\x08\x01\x10\x02"), Headers: []record.Header{{Key: []byte(schema.ValueHeader), Value: []byte("\x00\x00\x00\x00\x01\x04\x00\x02")}}}
	out := s.apply(filterOf(1, settingsOf("", "a", "")), in).Passed
	header := out.Headers[0].Value
	if got := s.decode(1, append(header[:len(header):len(header)], out.Value...)); string(header[5:]) != "\x04\x00\x00" || got != `{"@type":"M.Inner","a":1}` {
		t.Errorf("%q is %s", out, got)
	}
}

func TestI17NoSchemaIsDerivedForARecordThatIsWithheld(t *testing.T) {
	r := filter.NewReader(filter.Schemas{Find: payments.lookup, Derive: func(*filter.Filter, filter.Schema, filter.Derivation) (filter.Derived, error) {
		t.Error("a schema is derived")
		return filter.Derived{}, nil
	}})
	for id := 1; id <= len(payments); id++ {
		r.Reset(record.Content{Value: payments.encode(id, `{"id":"a","email":"b","paid":true}`)})
		for _, f := range []*filter.Filter{filterOf(id, settingsOf("id=b", "id", "")), filterOf(id, settingsOf("", "", "paid"))} {
			if v := must(r.Apply(f)); v.Passed != nil {
				t.Errorf("%q passes", v.Passed)
			}
		}
	}
}
