package paced

import (
	"errors"
	"slices"
	"testing"
)

// TestOthersGetTurns: a long read sees the changes of others, who get a turn after each AtOnce entries.
func TestOthersGetTurns(t *testing.T) {
	value, turns := 0, 0
	read := func(f func(*int)) {
		turns++
		f(&value)
		value++ // somebody else's change
	}
	var seen []int
	ReadAll(read, func(v *int, visited func(int)) {
		for range 3*AtOnce + 1 {
			if len(seen) == 0 || seen[len(seen)-1] != *v {
				seen = append(seen, *v)
			}
			visited(1)
		}
	})
	if !slices.Equal(seen, []int{0, 1, 2, 3}) || turns != 4 {
		t.Errorf("the read saw %v in %d turns", seen, turns)
	}
}

func TestReadThatMayNotBegin(t *testing.T) {
	away := errors.New("away")
	err := Read(func(func(int)) error { return away }, func(func(int)) { t.Error("it went on") }, func(int, func(int)) { t.Error("it began") })
	if !errors.Is(err, away) {
		t.Errorf("got %v", err)
	}
}
