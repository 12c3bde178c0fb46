package agentgroup

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestRunsOfPartitionsGoToMembersWithTheSource(t *testing.T) {
	var members []Member
	for i, has := range [][2]string{{"mirror", "prod"}, {"mirror", "prod"}, {"mirror", "prod"}, {"mirror", "lab"}, {"fetch", "prod"}} {
		members = append(members, Member{NodeID: int32(i), Agent: fmt.Sprint(i), Roles: has[:1], Sources: []uint32{SourceHash(has[1])}})
	}
	all, fewer := NewRing(0).With(0, members), NewRing(0).With(0, members[1:])
	for kafka, want := range map[string][]int32{"prod": {0, 1, 2}, "lab": {3}, "": {0, 1, 2, 3}, "other": nil} {
		chosen := map[int32]bool{}
		for i := range int32(50 * mirrorRun) {
			m, ok := all.mirrorer(0, kafka, topic.Partition{Index: i})
			first, _ := all.mirrorer(0, kafka, topic.Partition{Index: i - i%mirrorRun})
			later, _ := fewer.mirrorer(0, kafka, topic.Partition{Index: i})
			if m.NodeID != first.NodeID || (m.NodeID != 0 && m.NodeID != later.NodeID) {
				t.Fatalf("partition %d of %q is at %d, its run at %d, and without member 0 it is at %d", i, kafka, m.NodeID, first.NodeID, later.NodeID)
			}
			if ok {
				chosen[m.NodeID] = true
			}
		}
		if got := slices.Sorted(maps.Keys(chosen)); !slices.Equal(got, want) {
			t.Errorf("%q is copied by %v, want %v", kafka, got, want)
		}
	}
}
