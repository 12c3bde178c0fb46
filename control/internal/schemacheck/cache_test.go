package schemacheck

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

func avroWith(fields string) *schemapb.Bundle {
	return &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Avro, Text: `{"type":"record","name":"R","fields":[` + fields + `]}`}}
}

func stored(t *testing.T, b *schemapb.Bundle) *registry.Text {
	t.Helper()
	c, err := Parse(b, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	return &registry.Text{Stored: c.root()}
}

func TestTheCacheChangesNoVerdict(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	levels := []schema.Level{"NONE", "BACKWARD", "FULL", "BACKWARD_TRANSITIVE", "FORWARD_TRANSITIVE", "FULL_TRANSITIVE"}
	run := func(work func() error) error { return work() }
	roomy, tight, verdicts := NewCache(MaxCachedBytes), NewCache(10_000), map[bool]int{}
	s := &registry.Submission{}
	for i := range 400 {
		if s.Level = levels[r.IntN(len(levels))]; len(s.Versions) == 8 { // as after a hard deletion, numbers begin again
			s.Versions = nil
		}
		b := avroWith(fmt.Sprintf(`{"name":"f%d","type":%q,"default":0,"doc":"%d"}`, r.IntN(3), []string{"int", "long"}[r.IntN(2)], i%50))
		q := &controlpb.SubmitSchemaRequest{Action: controlpb.SchemaAction_SCHEMA_ACTION_CHECK, Bundle: b}
		want, err := Judge(q, s, true, run, parseOutline)
		for _, c := range []*Cache{roomy, tight} {
			if got, other := Judge(q, s, true, run, c.For("a")); err != nil || other != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("request %d: got %v, %v; want %v, %v", i, got, other, want, err)
			}
		}
		verdicts[want.Conflicts == nil]++
		s.Versions = append(s.Versions, registry.Version{Number: int32(len(s.Versions) + 1), Text: stored(t, b)})
		s.Versions[r.IntN(len(s.Versions))].Deleted = r.IntN(3) == 0
	}
	if verdicts[true] < 50 || verdicts[false] < 50 || roomy.bytes <= tight.limit {
		t.Errorf("the requests show little: %v, with %d bytes cached", verdicts, roomy.bytes)
	}
}

func TestTheCachesKeyCoversReferences(t *testing.T) {
	with := func(kind string) schema.GUID {
		b := avroWith(`{"name":"a","type":"Inner"}`)
		b.Schema.References = []*schemapb.Reference{{Name: "Inner", Id: 1}}
		b.Imports = []*schemapb.Schema{{Id: 1, Text: `{"type":"record","name":"Inner","fields":[{"name":"b","type":"` + kind + `"}]}`}}
		return stored(t, b).GUID()
	}
	if with("int") == with("string") {
		t.Error("one text with different imports has one GUID")
	}
}

func TestAnAccountFillsTheCacheOnlyAtItsOwnCost(t *testing.T) {
	c := NewCache(100_000)
	fill := func(account string, n int) {
		for i := range n {
			if _, err := c.For(account)(stored(t, avroWith(fmt.Sprintf(`{"name":"f%d","type":"int"}`, i)))); err != nil || c.bytes > c.limit {
				t.Fatalf("%d bytes, %v", c.bytes, err)
			}
		}
	}
	fill("early", 10)
	fill("greedy", 500)
	fill("late", 10)
	fill("greedy", 500)
	if early, late, greedy := c.accounts["early"], c.accounts["late"], c.accounts["greedy"]; len(early.outlines) != 10 || len(late.outlines) != 10 ||
		early.bytes+late.bytes+greedy.bytes != c.bytes || c.bytes < c.limit*9/10 {
		t.Errorf("the accounts have %d, %d and %d schemas in %d bytes", len(early.outlines), len(late.outlines), len(greedy.outlines), c.bytes)
	}
}
