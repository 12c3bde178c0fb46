package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func (c *generator) labels() *controlpb.Command_Labels {
	return &controlpb.Command_Labels{Labels: &controlpb.Labels{Share: c.one("", "default", "other"), Labels: []*controlpb.Label{
		{Object: c.one("a", "b", "c/d"), Instance: c.one("", "1"), File: c.one("", "team/a.yaml", "team/b.yaml")},
	}}}
}

func TestI10EachShareHasItsRoomForLabels(t *testing.T) {
	s := NewState(testLimits())
	set := func(share string, n int, file string) int16 {
		c := &controlpb.Labels{Share: share, Labels: []*controlpb.Label{{Object: fmt.Sprintf("%060d", n), File: file}}}
		return s.Apply(&controlpb.Command{Op: &controlpb.Command_Labels{Labels: c}}).Code
	}
	create := func(name string) {
		s.Apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: "mem://x"}}}})
	}
	if set("", 0, "x") == 0 {
		t.Error("older rules accept a label, which their snapshots would lose")
	}
	s.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	create("a")
	create("ab")
	file, n := strings.Repeat("x", 900), 0
	for set("a", n, file) == 0 && n < 20_000 {
		n++
	}
	s = restored(t, snapshotOf(t, s), testLimits())
	if n != 16<<10 || set("a", n, file) == 0 || set("ab", 0, file) != 0 || set("", 0, file) != 0 {
		t.Errorf("a share has %d labels of 1 KiB, and must leave the others their room", n)
	}
	if set("a", 0, "") != 0 || set("a", n, file) != 0 || set("ab", 1, file+"x") == 0 || set("none", 0, "x") == 0 {
		t.Error("a removed label makes no room, or an invalid label is accepted")
	}
	s.Apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{
		Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: "a"}},
	}}})
	create("a")
	for share, want := range map[string]int{"a": 0, "ab": 1} {
		if seen := s.FileFacts(access.Rights{Own: []string{share}}, func(int) {}).GetLabels(); len(seen) != 1 || len(seen[0].GetLabels()) != want {
			t.Errorf("the owner of share %s sees %.300v", share, seen)
		}
	}
}
