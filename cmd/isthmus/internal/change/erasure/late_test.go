package erasure

import (
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestOnlyTheTargetsOfRecoverFollowTheirTopics(t *testing.T) {
	var all []topic.Found
	for _, x := range [][3]string{
		{"players", "a", "compact"}, {"players-late", "a", "delete"},
		{"unnamed", "a", "compact"}, {"unnamed-late", "a", "delete"},
		{"both", "a", "compact"}, {"both-late", "a", "delete"},
		{"flights", "a", "delete"}, {"flights-late", "a", "delete"},
		{"keyed", "a", "compact"}, {"keyed-late", "a", "compact"},
		{"foreign", "a", "compact"}, {"foreign-late", "b", "delete"},
	} {
		config, err := topic.ParseConfig(map[string]string{"cleanup.policy": x[2]})
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, topic.Found{Topic: topic.Topic{Name: x[0], Share: x[1], Config: config}})
	}
	deleted := []client.DeletedTopic{{Name: "flights-late", Share: "a"}, {Name: "players-late", Share: "b"}, {Name: "foreign-late", Share: "a"}}
	late, restorable := LateTopics([]string{"players", "both", "both-late", "flights", "keyed", "foreign"}, all, deleted)
	if !slices.Equal(late, []string{"players-late"}) || !slices.Equal(restorable, deleted[2:]) {
		t.Errorf("got %v, and the deleted %v", late, restorable)
	}
}

func TestLateRecordsNeedNotHaveTheField(t *testing.T) {
	condition, err := Where("id=7")
	if err != nil {
		t.Fatal(err)
	}
	searched := map[place]*controlpb.SearchedCopy{{}: {Records: 1}}
	e := &Erasure{Condition: condition, searches: []*topicSearch{
		{name: "players", searched: searched, withField: []int64{1}}, {name: "players-late", searched: searched, withField: []int64{0}},
	}}
	if e.checkFields() == nil {
		t.Error("a named topic may lack the field")
	}
	if e.Late = []string{"players-late"}; e.checkFields() != nil {
		t.Error(e.checkFields())
	}
}
