package columns

import (
	"context"
	"strings"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// wants collects the fields of some rows that lack a column, in the order in which they appear.
type wants struct {
	all      []*want
	bySource map[string]*want
	widest   int // the most of these fields in one row
	row      int // the number of the last row
	inRow    int // how many of these fields it has
}

type want struct {
	member
	seen int // values
}

// maxWants limits the memory for fields whose names never repeat.
const maxWants = 10_000

// want notes that a value of a row has no column. A nil shape is ignored.
func (x *index) want(source string, s *shape, row int) {
	if s == nil {
		return
	}
	w := &x.wanted
	if w.row != row {
		w.row, w.inRow = row, 0
	}
	w.inRow++
	w.widest = max(w.widest, w.inRow)
	if known := w.bySource[source]; known != nil {
		known.seen++
		known.follow(s)
	} else if len(w.all) < maxWants {
		if w.bySource == nil {
			w.bySource = map[string]*want{}
		}
		w.bySource[source] = &want{member{source, s}, 1}
		w.all = append(w.all, w.bySource[source])
	}
}

// infer adds the columns that rows lack. It repeats until no column is added, because a new struct may lack members.
func (c *Converter) infer(ctx context.Context, rows []iceberg.Row, schemas []*registered) error {
	c.row.wanting = true
	for changes := -1; changes != c.changes; c.reindex() {
		changes = c.changes
		for i := range rows {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if schemas[i] == nil || schemas[i].avro == nil {
				c.fill(&rows[i], schemas[i])
			}
		}
		c.grant(c.root, &c.schema, 0, len(rows))
	}
	c.row.wanting = false
	return nil
}

// grant adds the columns that an index and its parts want.
func (c *Converter) grant(x *index, columns *iceberg.Schema, depth, rows int) {
	c.needAll(columns, c.admitted(x, rows), depth)
	for i, parts := range x.parts {
		if parts != nil {
			c.grant(parts, &(*columns)[i].Parts, depth+1, rows)
		}
	}
}

// admitted returns the wanted fields that get a column. Keys that are data, such as the names of users, would fill a table for good.
// So half of a table's columns are only for fields that many records have.
func (c *Converter) admitted(x *index, rows int) (all []member) {
	const half = table.MaxColumns / 2
	room, doubtful := half-c.leaves, unstable(len(x.wanted.all), x.wanted.widest)
	for _, w := range x.wanted.all {
		switch frequent := w.seen >= max(2, rows/20); {
		case c.classic() || frequent:
		case !doubtful && c.leaves < half:
		case room > 0 && w.seen > 1:
			room--
		default:
			continue
		}
		all = append(all, w.member)
	}
	return all
}

var idPattern = lazyregexp.New(`(?i)^\d+$|\d{5}|\d{4}-\d\d|[0-9a-f]{8}-[0-9a-f]{4}-|[0-9a-f]{16}|^(\d+\.){3}\d+|.@.+\.`)

// isID reports whether the name of a field looks like data: a number, a date, a UUID, a hash or an address.
func isID(source string) bool {
	return strings.ContainsAny(source, "0123456789@") && idPattern.MatchString(source[:min(len(source), table.MaxSource)])
}
