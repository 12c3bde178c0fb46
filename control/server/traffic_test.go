package server

import (
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestReadersAreSortedWhetherOrNotTheyRun(t *testing.T) {
	rows := []*controlpb.Reader{
		{ConsumerGroup: "a", Group: "y", Topic: "v", Members: true},
		{ConsumerGroup: "b", Group: "z", Topic: "t", Members: true, Records: 9, BehindMs: 5},
		{ConsumerGroup: "c", Group: "x", Topic: "u", Records: 1, BehindMs: 5000},
	}
	for by, want := range map[string]string{"": "cba", "colour": "cba", "behind": "abc", "-name": "cba", "group": "cab", "topic": "bca", "records": "acb", "-records": "bca"} {
		sortReaders(rows, by)
		if got := rows[0].GetConsumerGroup() + rows[1].GetConsumerGroup() + rows[2].GetConsumerGroup(); got != want {
			t.Errorf("by %q: %s, want %s", by, got, want)
		}
	}
}

func TestAStoppedConsumerGroupComesBeforeOneThatIsUpToDate(t *testing.T) {
	got := upToDateLast([]control.GroupLag{{Name: "late", Members: true, Records: 1}, {Name: "current", Members: true}, {Name: "stopped", Records: 9}})
	if got[0].Name != "late" || got[1].Name != "stopped" {
		t.Error(got)
	}
}
