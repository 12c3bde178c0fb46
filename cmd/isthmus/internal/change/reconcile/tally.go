package reconcile

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
)

// tally notes what becomes of the changes of a plan, by their objects.
type tally struct {
	changes []*Change
	task    *progress.Task
	done    map[id]bool // at least one step
	failed  map[id]bool
	left    map[id]int // steps
	made    int
}

func newTally(changes []*Change, task *progress.Task) *tally {
	return &tally{changes: changes, task: task, done: map[id]bool{}, failed: map[id]bool{}, left: map[id]int{}}
}

func (t *tally) expect(steps []*step) {
	for _, x := range steps {
		for _, o := range x.of {
			t.left[o.id()]++
		}
	}
}

// note takes the result of a step that was expected.
func (t *tally) note(x *step, err error) {
	for _, o := range x.of {
		i := o.id()
		if err != nil {
			t.failed[i] = true
			continue
		}
		t.done[i] = true
		if t.left[i]--; t.left[i] == 0 {
			t.made++
		}
	}
	t.task.Set("applying: %d of %d changes", t.made, len(t.changes))
}

// String names each change that is not made.
func (t *tally) String() string {
	text, names := "", map[string][]string{}
	for _, c := range t.changes {
		i, state := c.object().id(), "not tried"
		switch {
		case t.failed[i]:
			state = "failed"
		case t.done[i] && t.left[i] == 0:
			continue
		case t.done[i]:
			state = "made in part"
		}
		names[state] = append(names[state], i.String())
	}
	for _, state := range []string{"failed", "made in part", "not tried"} {
		if len(names[state]) > 0 {
			text += state + ": " + strings.Join(names[state], ", ") + "\n"
		}
	}
	return fmt.Sprintf("%s%d of %d changes were made", text, t.made, len(t.changes))
}
