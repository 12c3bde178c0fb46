package soak

import (
	"maps"
	"slices"
	"testing"
)

func TestBeliefsAreComparedWithTheLog(t *testing.T) {
	b := newBeliefs("p")
	b.stored[b.nextKey()], b.stored[b.nextKey()], b.aborted[b.nextKey()] = -1, 1, true
	b.nextKey() // it got an error
	for want, change := range map[string]map[string][]int64{
		"":                        {"p-4": {7}},
		"1 records of p are lost": {"p-1": nil},
		"1 records of p are at other offsets than it was told": {"p-2": {2}},
		"1 records of p are duplicated":                        {"p-4": {7, 8}},
		"1 records of p are reordered":                         {"p-1": {2}},
		"1 records of p were aborted, but are read":            {"p-3": {2}},
	} {
		read := map[string][]int64{"p-1": {0}, "p-2": {1}}
		maps.Copy(read, change)
		found := b.compare(read)
		if got := found.wrong(); !slices.Equal(got, slices.DeleteFunc([]string{want}, func(s string) bool { return s == "" })) {
			t.Errorf("%v: got %q, want %q", read, got, want)
		}
	}
}
