package columns

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Promotion copies the values of older rows to the successors of their columns. Iceberg can't turn a long into a double, so this is how
// sum(price) stays right when whole prices are followed by a fraction. A successor gets its field's name when all files have it.
//
// The former column keeps its values, because queries read it until then, and so do those of older snapshots.
type Promotion struct {
	Schema iceberg.Schema // of the rows that Apply takes
	moves  []move
	c      Converter
}

// move fills one column from the other columns of its field, among the parts of the column at the end of a path of positions.
type move struct {
	path []int
	from []int // oldest first, because later columns have only copies of a row's value
	to   int
}

// NewPromotion returns nil if a schema has no successors. If last is set, they have their fields' names in the result's schema.
func NewPromotion(schema iceberg.Schema, last bool) *Promotion {
	p := &Promotion{Schema: schema.Clone()}
	if p.find(p.Schema, nil, last); len(p.moves) == 0 {
		return nil
	}
	p.c.root = newIndex(p.Schema, "")
	p.c.row.wanting = true // so that no value asks for another type
	return p
}

func (p *Promotion) find(columns iceberg.Schema, path []int, last bool) {
	for i := range columns {
		if own := columnsOf(columns, columns[i].Source); columns[i].Name != "" && len(own) > 1 && own[0] == i {
			if to := current(columns, own); to != i {
				if last {
					promote(columns, own)
					to = i
				}
				from := slices.DeleteFunc(own, func(j int) bool { return j == to })
				slices.SortStableFunc(from, func(a, b int) int { return cmp.Compare(columns[a].ID, columns[b].ID) })
				p.moves = append(p.moves, move{path, from, to})
			}
		}
		p.find(columns[i].Parts, append(slices.Clip(path), i), last)
	}
}

// promote gives the last successor among a field's columns the first position and the field's name, and names the others after their types.
func promote(columns iceberg.Schema, own []int) {
	first, name := own[0], columns[own[0]].Name
	i := current(columns, own)
	columns[first], columns[i] = columns[i], columns[first]
	for columns[first].Name = name; i != first; i = current(columns, own) {
		columns[i].Name = formerName(name, &columns[i], columns)
	}
}

// Needs reports whether a file has values that a successor lacks. A file that has the successor was written with all its values.
func (p *Promotion) Needs(f *iceberg.DataFile) bool {
	return slices.ContainsFunc(p.moves, func(m move) bool {
		columns := p.Schema
		for _, i := range m.path {
			columns = columns[i].Parts
		}
		written, _ := f.Has(&columns[m.to])
		return !written && slices.ContainsFunc(m.from, func(i int) bool { _, values := f.Has(&columns[i]); return values })
	})
}

// Apply copies the values of a row that was read with p.Schema. If a chosen type doesn't hold a value, the row gets an error.
func (p *Promotion) Apply(r *iceberg.Row) {
	for _, m := range p.moves {
		p.apply(&m, p.c.root, r, r.Fields, m.path)
	}
	if strings.Contains(r.Error, stayed) && !hasStayed(p.c.root, r.Fields) {
		r.Error = "" // of an earlier promotion, to a type that didn't hold the value
	}
}

const stayed = ", and has stayed in its former column of the type "

// hasStayed reports whether the value of some field is only in a former column.
func hasStayed(x *index, values []iceberg.Value) bool {
	for i, v := range values {
		c, parts := &x.columns[i%len(x.columns)], x.parts[i%len(x.columns)]
		if !v.IsNull() && c.Name != "" && !c.Own() && values[x.bySource[c.Source]].IsNull() {
			return true
		}
		if parts != nil && hasStayed(parts, v.Parts) {
			return true
		}
	}
	return false
}

func (p *Promotion) apply(m *move, x *index, r *iceberg.Row, values []iceberg.Value, path []int) {
	if len(path) > 0 {
		for i := path[0]; i < len(values); i += len(x.columns) {
			p.apply(m, x.parts[path[0]], r, values[i].Parts, path[1:])
		}
		return
	}
	if len(values) == 0 || !values[m.to].IsNull() {
		return
	}
	x.chosen[m.to] = true // so that text is parsed
	var unconverted *iceberg.Column
	for _, i := range m.from {
		if values[i].IsNull() {
			continue
		}
		p.c.row.items = 0
		var v iceberg.Value
		if how := fit(&p.c, x, m.to, asJSON(&x.columns[i], values[i], x.columns[m.to].Type), &v); how != unfit {
			values[m.to] = v
			return
		}
		unconverted = &x.columns[i]
	}
	if unconverted != nil && r.Error == "" {
		r.Error = fmt.Sprintf("field %.40q doesn't fit the type %.60s"+stayed+"%.60s",
			x.path+unconverted.Source, x.columns[m.to].TypeText(), unconverted.TypeText())
	}
}

// asJSON returns the value of a column as a record could have it. to is the type of the column that is to take it.
func asJSON(c *iceberg.Column, v iceberg.Value, to iceberg.Type) jsonValue {
	switch {
	case c.Type == iceberg.String && to == iceberg.Binary:
		return jsonValue(`"` + base64.StdEncoding.EncodeToString(v.ByteArray()) + `"`)
	case c.Type == iceberg.Long:
		return jsonValue(strconv.FormatInt(v.Int64(), 10))
	}
	text, _ := json.Marshal(plainValue(c, v)) // it fails only for NaN and infinity, which are strings here
	return jsonValue(text)
}

func plainValue(c *iceberg.Column, v iceberg.Value) any {
	if v.IsNull() {
		return nil
	}
	switch c.Type {
	case iceberg.Boolean:
		return v.Boolean()
	case iceberg.String:
		return string(v.ByteArray())
	case iceberg.Binary:
		return base64.StdEncoding.EncodeToString(v.ByteArray())
	case iceberg.Float:
		return plainFloat(v.Float(), float64(v.Float()))
	case iceberg.Double:
		return plainFloat(v.Double(), v.Double())
	case iceberg.Date:
		return time.Unix(0, 0).UTC().AddDate(0, 0, int(v.Int32())).Format(time.DateOnly)
	case iceberg.Timestamp, iceberg.Timestamptz:
		return time.UnixMicro(v.Int64()).UTC().Format(timeLayouts[c.Type])
	case iceberg.List, iceberg.Map, iceberg.Struct:
		return plainParts(c, v.Parts)
	}
	_, scale, _ := c.Type.Digits()
	return json.Number(new(big.Rat).SetFrac(v.Unscaled(), iceberg.PowerOfTen(scale)).FloatString(scale))
}

func plainParts(c *iceberg.Column, parts []iceberg.Value) any {
	elements, members := []any{}, map[string]any{}
	for i, v := range parts {
		switch part := &c.Parts[i%len(c.Parts)]; {
		case c.Type == iceberg.List:
			elements = append(elements, plainValue(part, v))
		case c.Type == iceberg.Map && i%2 == 1:
			members[string(parts[i-1].ByteArray())] = plainValue(part, v)
		case c.Type == iceberg.Struct && members[part.Source] == nil:
			members[part.Source] = plainValue(part, v)
		}
	}
	if c.Type == iceberg.List {
		return elements
	}
	return members
}
