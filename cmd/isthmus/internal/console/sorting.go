package console

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// columns says how a table's rows compare, by the heading of each column that it can be sorted by.
type columns[T any] map[string]func(a, b T) int

func byText[T any](of func(T) string) func(a, b T) int {
	return func(a, b T) int { return cmp.Compare(strings.ToLower(of(a)), strings.ToLower(of(b))) }
}

func byNumber[T any, N cmp.Ordered](of func(T) N) func(a, b T) int {
	return func(a, b T) int { return cmp.Compare(of(a), of(b)) }
}

// endOrder puts what has no end after all ends.
func endOrder(until time.Time) int64 {
	if until.IsZero() {
		return math.MaxInt64
	}
	return until.Unix()
}

// sorting connects a table with the parameter sort, which names one column of one table. A minus before it means descending.
type sorting struct {
	visit   *visit
	section string   // the id of the table's section; empty: the table is the subject of its page
	labels  []string // of the columns that sort
}

func (s sorting) key(label string) string {
	return strings.TrimPrefix(s.section+"."+strings.ToLower(strings.ReplaceAll(label, " ", "-")), ".")
}

// chosen returns the column that the address names, or "".
func (s sorting) chosen() (label string, descending bool) {
	for _, label := range s.labels {
		if key, descending := strings.CutPrefix(s.visit.param("sort"), "-"); strings.EqualFold(key, s.key(label)) {
			return label, descending
		}
	}
	return "", false
}

func (c columns[T]) sorting(v *visit, section string) sorting {
	return sorting{v, section, slices.Collect(maps.Keys(c))}
}

// sorted doesn't change rows, which may belong to a shared reading.
func (c columns[T]) sorted(s sorting, rows []T) []T {
	label, descending := s.chosen()
	compare := c[label]
	if compare == nil {
		return rows
	}
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b T) int {
		if descending {
			return compare(b, a)
		}
		return compare(a, b)
	})
	return rows
}

// paged sorts all rows, and returns the page that the address names.
func (c columns[T]) paged(v *visit, section string, rows []T) table[T] {
	s := c.sorting(v, section)
	t := paged(v, c.sorted(s, rows))
	t.sorting = s
	return t
}

// top sorts all rows, and returns the first ones.
func (c columns[T]) top(v *visit, section string, rows []T, all string) table[T] {
	s := c.sorting(v, section)
	t := top(c.sorted(s, rows), partRows, all)
	t.sorting = s
	return t
}

// heading is the head of a column.
type heading struct {
	Label, Link string
	Number      bool
	Sorted      string // ascending, descending, or empty
}

// Head returns the headings of a table. A # before a label marks a column of numbers, which sorts the largest first.
func (t table[T]) Head(labels ...string) (all []heading) {
	s := t.sorting
	chosen, descending := s.chosen()
	for _, label := range labels {
		var h heading
		if h.Label, h.Number = strings.CutPrefix(label, "#"); slices.Contains(s.labels, h.Label) && max(t.Total, len(t.Rows)) > 1 {
			down := h.Number
			if h.Label == chosen {
				down, h.Sorted = !descending, cmp.Or(classIf(descending, "descending"), "ascending")
			}
			h.Link = s.visit.here("sort", classIf(down, "-")+s.key(h.Label)) + classIf(s.section != "", "#"+s.section)
		}
		all = append(all, h)
	}
	return all
}
