package registry

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// world is the host, and the group prod. It counts the questions that take time in Apply.
type world struct {
	Host
	Caller
	hidden       bool
	full         error
	sights, room int
	authors      []string
}

func (*world) Group() string                        { return "prod" }
func (*world) Rules() uint32                        { return base.RegistryRules }
func (*world) Time() int64                          { return 0 }
func (*world) Charge(string, int64)                 {}
func (*world) TopicWithID(id topic.ID) *topic.Topic { return &topic.Topic{ID: id} }
func (*world) Mirrored(topic.ID) (bool, bool)       { return false, false }
func (w *world) Sees(*topic.Topic) bool             { w.sights++; return !w.hidden }
func (w *world) Room(string, int64) error           { w.room++; return w.full }

func (w *world) Record(by *controlpb.Author, _ *topic.Topic, _, _ string) {
	w.authors = append(w.authors, by.GetGroup())
}

// commit names n texts, which n topics have, in one row each for n other topics.
func (w *world) commit(n int) (v View, placed int) {
	r, list := New(w), &schemapb.Noted{}
	var entries []*controlpb.TopicSchema
	for i := range n {
		id := r.store(newText(&controlpb.StoredSchema{Schema: &schemapb.Schema{Guid: fmt.Appendf(nil, "%016d", i)}}, nil)).ID()
		entries = append(entries, &controlpb.TopicSchema{Id: id, Compared: true, Key: true, Payer: "other"})
		list.Rows, list.Ids = append(list.Rows, uint32(i)), append(list.Ids, uint32(id))
	}
	for i := range n {
		r.setTopic(&controlpb.TopicSchemas{TopicId: (&topic.ID{0, byte(i)})[:], Schemas: entries})
	}
	v = r.For(w, func(int) {})
	notes, _ := ParseNotes([]*schemapb.Noted{list}, n)
	for i := range n {
		if v.Give(notes, i, &topic.Topic{ID: topic.ID{1, byte(i)}}) {
			placed++
		}
	}
	return v, placed
}

// Such a commit uses up no budget, so an agent can repeat it for ever.
func TestI10ACommitThatGivesNothingCostsLittle(t *testing.T) {
	hidden, full := &world{hidden: true}, &world{full: schema.Errorf(schema.NotPermitted, "full")}
	if _, placed := hidden.commit(100); placed != 100 || hidden.sights > 100 {
		t.Errorf("%d rows are placed, after %d checks of grants", placed, hidden.sights)
	}
	if _, placed := full.commit(100); placed != 0 || full.room > 10 {
		t.Errorf("%d rows are placed, after %d sums of costs", placed, full.room)
	}
}

// A full audit drops events of the group that has the most. Without a group, these would push out those of people.
func TestI10ABreakIsAuditedForTheGroupThatBroughtIt(t *testing.T) {
	w := &world{}
	v, _ := w.commit(2)
	id := topic.ID{1}
	found := &controlpb.SchemaBreak{Id: v.r.Of(id).GetSchemas()[1].GetId(), Changes: []string{"field sku is removed"}}
	execute, err := v.Prepare(&controlpb.SchemasCommand{TopicId: id[:], Op: &controlpb.SchemasCommand_Compared{Compared: found}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if execute(); !slices.Equal(w.authors, []string{"prod"}) {
		t.Errorf("the events are those of %q", w.authors)
	}
}
