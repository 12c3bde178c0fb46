package columns

import (
	"math/big"
	"slices"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Promotion makes a further column of numbers the first column of its field, with the field's name. Iceberg can't turn a long into a
// double, so this is how sum(price) stays right when whole prices are followed by a fraction. All files must be rewritten for it.
//
// The former first column stays, because older snapshots have their values in it.
type Promotion struct {
	Schema iceberg.Schema
	moves  []move
}

// move takes values from one column to another, among the parts of the column at the end of a path of positions.
type move struct {
	path     []int
	from, to int
}

// Promotion returns what can be promoted in a table with the converter's schema and some files, or nil.
func (c *Converter) Promotion(files []iceberg.DataFile) *Promotion {
	p := &Promotion{Schema: c.Schema()}
	if c.classic() { // its columns never change their names
		return nil
	}
	if p.find(c, p.Schema, nil, files); len(p.moves) == 0 {
		return nil
	}
	return p
}

func (p *Promotion) find(c *Converter, columns iceberg.Schema, path []int, files []iceberg.DataFile) {
	for i := range columns {
		first := &columns[i]
		if own := columnsOf(columns, first.Source); first.Name != "" && len(own) > 1 && own[0] == i {
			if chosen := c.chosenColumn(first.Source); len(path) == 0 && chosen >= 0 {
				own = []int{chosen}
			}
			if n := slices.IndexFunc(own, func(j int) bool { return takesOver(&columns[j], first, files) }); n >= 0 {
				former := &columns[own[n]]
				*first, *former = *former, *first
				first.Name = former.Name
				former.Name = furtherName(first.Name, former, columns)
				p.moves = append(p.moves, move{path, own[n], i})
			}
		}
		p.find(c, first.Parts, append(slices.Clip(path), i), files)
	}
}

// takesOver reports whether a column holds all numbers that another column has in some files, and more.
func takesOver(to, from *iceberg.Column, files []iceberg.DataFile) bool {
	switch {
	case to.Type == from.Type:
		return (to.Type == iceberg.List || to.Type == iceberg.Map) && takesOver(to.Item(), from.Item(), files)
	case from.Type != iceberg.Int && from.Type != iceberg.Long:
		return from.Type.Numeric() && holds(to.Type, from.Type)
	}
	return to.Type.Numeric() && to.Type != iceberg.Int && !slices.ContainsFunc(files, func(f iceberg.DataFile) bool {
		lower, upper, _ := f.Bounds(from.ID)
		_, low := fitInteger(lower, to.Type)
		_, high := fitInteger(upper, to.Type)
		return low != exact || high != exact
	})
}

// Apply moves the values of a row that was read with p.Schema.
func (p *Promotion) Apply(r *iceberg.Row) {
	for _, m := range p.moves {
		m.apply(p.Schema, r.Fields, m.path)
	}
}

func (m *move) apply(columns iceberg.Schema, values []iceberg.Value, path []int) {
	if len(path) > 0 {
		for i := path[0]; i < len(values); i += len(columns) {
			m.apply(columns[path[0]].Parts, values[i].Parts, path[1:])
		}
	} else if len(values) > 0 && !values[m.from].IsNull() {
		if v, how := converted(values[m.from], &columns[m.from], &columns[m.to]); how == exact {
			values[m.from], values[m.to] = iceberg.Value{}, v
		}
	}
}

func converted(v iceberg.Value, from, to *iceberg.Column) (_ iceberg.Value, how fitness) {
	switch _, scale, decimal := from.Type.Digits(); {
	case v.IsNull() || from.Type == iceberg.String:
		return v, exact
	case decimal:
		return fitDecimal(new(big.Rat).SetFrac(v.Unscaled(), iceberg.PowerOfTen(scale)), to.Type)
	case from.Type == iceberg.Float:
		return fitFloat(float64(v.Float()), to.Type)
	case !from.Type.Nested():
		return fitInteger(v.Unscaled().Int64(), to.Type)
	}
	parts, how := make([]iceberg.Value, len(v.Parts)), exact
	for i := 0; i < len(parts) && how == exact; i++ {
		parts[i], how = converted(v.Parts[i], &from.Parts[i%len(from.Parts)], &to.Parts[i%len(to.Parts)])
	}
	return iceberg.Value{Parts: parts}, how
}
