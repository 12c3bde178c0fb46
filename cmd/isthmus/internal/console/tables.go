package console

import (
	"fmt"
	"slices"
	"strconv"
)

const (
	// pageRows is the length of a table that is the subject of its page.
	pageRows = 50
	// partRows is the length of a table that shares its page with others.
	partRows = 12
	// glanceRows is the length of a table on Home.
	glanceRows = 5
)

// pager says which rows a table shows, and links to the others.
type pager struct {
	Text                       string
	First, Previous, Next, All string
}

// table is some rows of a longer list.
type table[T any] struct {
	Rows  []T
	Total int
	Pager pager

	sorting sorting
}

// pageNumber counts from 1.
func (v *visit) pageNumber() int {
	n, _ := strconv.Atoi(v.param("page")) // anything else means the first
	return min(max(n, 1), 1_000_000)
}

func (v *visit) pager(number, total int) (p pager) {
	if total <= pageRows && number == 1 {
		return p
	}
	p.Text = fmt.Sprintf("%s to %s of %s", count(min((number-1)*pageRows+1, total)), count(min(number*pageRows, total)), count(total))
	if number > 1 {
		p.Previous = v.here("page", strconv.Itoa(number-1))
	}
	if number*pageRows < total {
		p.Next = v.here("page", strconv.Itoa(number+1))
	}
	return p
}

// paged returns the page of rows that the address names, or the last one.
func paged[T any](v *visit, rows []T) table[T] {
	number := min(v.pageNumber(), max(1, (len(rows)+pageRows-1)/pageRows))
	return table[T]{Rows: first(rows[(number-1)*pageRows:], pageRows), Total: len(rows), Pager: v.pager(number, len(rows))}
}

// top returns the first rows, with a link to all if there are more.
func top[T any](rows []T, most int, all string) table[T] {
	return table[T]{Rows: first(rows, most), Total: len(rows), Pager: morePager(most, len(rows), all)}
}

func morePager(shown, total int, all string) pager {
	if total <= shown {
		return pager{}
	}
	return pager{Text: fmt.Sprintf("%d of %s", shown, count(total)), All: all}
}

func first[T any](rows []T, most int) []T { return rows[:min(len(rows), most)] }

// where returns a copy of the rows that keep accepts. Readings are shared, so pages must not filter or sort them in place.
func where[T any](rows []T, keep func(T) bool) (kept []T) {
	for _, row := range rows {
		if keep(row) {
			kept = append(kept, row)
		}
	}
	return kept
}

// choice is one of several links, of which one is chosen.
type choice struct {
	Label, Link string
	Class       string
	Chosen      bool
}

// choices returns links that set a parameter. They come in pairs of value and label.
func (v *visit) choices(param string, pairs ...string) (all []choice) {
	for pair := range slices.Chunk(pairs, 2) {
		all = append(all, choice{Label: pair[1], Link: v.here(param, pair[0]), Chosen: v.param(param) == pair[0]})
	}
	return all
}

// filter is a form that searches a table.
type filter struct {
	Word, Hint string
	Kept       map[string]string // other parameters
	Choices    []choice
}

func (v *visit) filter(hint string, choices []choice, keep ...string) filter {
	f := filter{Word: v.param("q"), Hint: hint, Choices: choices, Kept: map[string]string{}}
	for _, name := range append(keep, "sort") {
		if value := v.param(name); value != "" {
			f.Kept[name] = value
		}
	}
	return f
}
