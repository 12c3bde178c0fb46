package tagset

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func id(n int) string { return string(schema.AppendID(nil, int32(n))) }

func guid(n int) string { return fmt.Sprintf("\x01%016d", n) }

func collect(t *testing.T, of topic.Topic, o recordtest.Options) (Tags, int) {
	t.Helper()
	var c Collector
	for _, b := range []record.Batch{recordtest.Batch(recordtest.Options{Key: guid(-1), Values: []string{guid(-2)}}), recordtest.Batch(o)} {
		if _, err := record.NewChecker(1<<20, 1).Visit(b, c.Begin(&of)); err != nil {
			t.Fatal(err)
		}
	}
	tags, dropped := c.End()
	if _, ok := Parse([]byte(tags.Values)); !ok {
		t.Fatalf("%q is no list", tags.Values)
	}
	return tags, dropped
}

func TestOutsideIDsCountOnlyWithARegistry(t *testing.T) {
	o := recordtest.Options{Key: id(400) + "abc", Values: []string{guid(1), id(schema.FirstID), id(7), id(7), id(7), id(-1), "text"}}
	builtIn := List(id(schema.FirstID) + guid(1))
	for registry, want := range map[string]Tags{"": {Values: builtIn}, "corp": {Keys: List(id(400)), Values: List(id(7)) + builtIn}} {
		if got, dropped := collect(t, topic.Topic{Registry: registry}, o); got != want || dropped != 0 {
			t.Errorf("registry %q: got %q and dropped %d, want %q", registry, got, dropped, want)
		}
	}
}

func TestMirrorsNoteOnlyTagsThatMayBeMeant(t *testing.T) {
	o := recordtest.Options{Key: id(400) + "abc", Values: []string{"with a header", guid(1), id(7)}, Headers: [][]recordtest.Pair{{{Key: schema.ValueHeader, Value: guid(2)}}}}
	for _, c := range []struct {
		of   topic.Topic
		want Tags
	}{
		{topic.Topic{Mirror: true}, Tags{Values: List(id(7) + guid(2))}},
		{topic.Topic{Mirror: true, Registry: "corp"}, Tags{List(id(400)), List(id(7) + guid(2))}},
		{topic.Topic{Mirror: true, Contract: true}, Tags{Values: List(id(7) + guid(1) + guid(2))}},
	} {
		if got, _ := collect(t, c.of, o); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.of, got, c.want)
		}
	}
}

func TestNumbersAreNoIDsInAMirrorWithoutARegistry(t *testing.T) {
	o := recordtest.Options{Values: []string{id(107214) + "abc", id(7) + "abc", id(7) + "abcd", id(schema.FirstID) + "abc", id(107215) + "abc"}}
	for registry, want := range map[string]string{"": id(7), "corp": id(7) + id(107214) + id(107215)} {
		if got, _ := collect(t, topic.Topic{Mirror: true, Registry: registry}, o); got.Values != List(want+id(schema.FirstID)) {
			t.Errorf("registry %q: got %q", registry, got.Values)
		}
	}
}

func TestRandomBytesDontDisplaceRealTags(t *testing.T) {
	o := recordtest.Options{Values: []string{id(1), id(1)}}
	for i := range 1000 {
		o.Values = append(o.Values, guid(100+i), id(100+i), id(schema.FirstID+100+i))
	}
	o.Values = append(o.Values, id(schema.FirstID), guid(1), id(schema.FirstID), guid(1), "with a header")
	o.Headers = append(make([][]recordtest.Pair, len(o.Values)-1), []recordtest.Pair{{Key: schema.ValueHeader, Value: guid(2)}})
	got, dropped := collect(t, topic.Topic{Registry: "corp"}, o)
	for _, want := range []string{id(1), id(schema.FirstID), guid(1), guid(2)} {
		if !slices.Contains(slices.Collect(got.Values.all), want) {
			t.Errorf("%q is missing", want)
		}
	}
	if want := 3004 - schema.MaxOfRow; dropped != want {
		t.Errorf("dropped %d, want %d", dropped, want)
	}
}

func TestAVersionByteCostsLittle(t *testing.T) {
	var o recordtest.Options
	for i := range 100 {
		o.Values = append(o.Values, guid(i))
	}
	for contract, want := range map[bool]int{false: maxPrefixGUIDs, true: 100} {
		if got, _ := collect(t, topic.Topic{Contract: contract}, o); got.Values.count() != want {
			t.Errorf("contract %t: %d tags, want %d", contract, got.Values.count(), want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(id(1) + guid(1)))
	f.Add([]byte(id(2) + id(1)))
	f.Add([]byte(guid(1)[:9]))
	f.Fuzz(func(t *testing.T, b []byte) {
		l, ok := Parse(b)
		if again, fits := List("").union(l); ok && (!fits || again != l) {
			t.Fatalf("accepted %q, whose set is %q", l, again)
		}
	})
}
