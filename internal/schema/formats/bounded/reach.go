package bounded

import (
	"errors"

	"github.com/isthmusdata/isthmus/internal/field"
)

// maxReach bounds the work of following selections through a schema. A type may be reached by every path of a filter.
const maxReach = 1 << 20

var errReach = errors.New("the filter's paths reach too many of the schema's fields: name fewer paths")

// Reach follows selections through the types of a schema, which may be recursive. The zero value is ready.
type Reach[T comparable] struct {
	seen  map[reached[T]]bool
	left  []reached[T]
	steps int
}

type reached[T comparable] struct {
	of     T
	passes *field.Selection
}

// Add notes that a selection applies to values of a type. The nil selection reaches nothing.
func (r *Reach[T]) Add(of T, passes *field.Selection) {
	if r.seen == nil {
		r.seen = map[reached[T]]bool{}
	}
	r.steps++
	if next := (reached[T]{of, passes}); passes != nil && r.steps <= maxReach && !r.seen[next] {
		r.seen[next], r.left = true, append(r.left, next)
	}
}

// AddEntries is Add for the values of a map, each of which has the selection of its key.
func (r *Reach[T]) AddEntries(of T, ofMap *field.Selection) {
	for _, passes := range ofMap.Fields {
		r.Add(of, passes)
	}
	if ofMap.Rest {
		r.Add(of, field.Everything)
	}
}

// Visit calls visit once for each pair that was added, or that visit adds.
func (r *Reach[T]) Visit(visit func(T, *field.Selection)) error {
	for ; len(r.left) > 0 && r.steps <= maxReach; r.left = r.left[1:] {
		visit(r.left[0].of, r.left[0].passes)
	}
	if r.steps > maxReach {
		return errReach
	}
	return nil
}
