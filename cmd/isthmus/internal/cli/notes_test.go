package cli

import (
	"bytes"
	"testing"
)

func TestNotesOfSimilarNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sees             Sight
		what, name, want string
	}{
		{SeesAll, "group", "prod2", "note: no group prod2; did you mean prod1?\n"},
		{SeesSome, "group", "prod2", "note: no group prod2 that you may see\n"},
		{SeesSome, "consumer group", "prod2", "note: no consumer group prod2 that you may see; did you mean prod1?\n"},
		{SeesSome, "group", "prod1", ""},
		{SeesSome, "group", "laboratory", ""},
	} {
		var told bytes.Buffer
		if (&Operator{Err: &told, Sees: &c.sees}).NoteNear(t.Context(), c.what, c.name, []string{"prod1"}); told.String() != c.want {
			t.Errorf("%+v: %q", c, told.String())
		}
	}
}
