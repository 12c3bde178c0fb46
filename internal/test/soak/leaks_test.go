package soak

import "testing"

func TestANewLeaderIsComparedWithTheOldOne(t *testing.T) {
	before := map[string]usage{"1": {Goroutines: 118, leads: true}, "2": {Goroutines: 84}, "3": {Goroutines: 63}}
	after := map[string]usage{"1": {}, "2": {}, "3": {leads: true}}
	for name, want := range map[string]int{"1": 63, "2": 84, "3": 118} {
		if got := baseline(name, before, after).Goroutines; got != want {
			t.Errorf("node %s is compared with %d goroutines, want %d", name, got, want)
		}
		if got := baseline(name, before, before); got != before[name] {
			t.Errorf("with the same leader, node %s is compared with %+v", name, got)
		}
	}
}
