package iceberg

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// structType is a schema as metadata describes it.
type structType struct {
	Type   Type    `json:"type"`
	ID     int     `json:"schema-id"`
	Fields []field `json:"fields"`
}

// field is a column as metadata describes it.
type field struct {
	ID       int       `json:"id"`
	Name     string    `json:"name"`
	Required bool      `json:"required"`
	Type     fieldType `json:"type"`
	Doc      string    `json:"doc,omitempty"` // has Column.Source, so that analysts see it too
}

// fieldType is the name of a primitive type, or an object that describes a nested type.
type fieldType struct{ nestedType }

type nestedType struct {
	Type            Type       `json:"type"`
	Fields          []field    `json:"fields,omitempty"`
	ElementID       int        `json:"element-id,omitempty"`
	Element         *fieldType `json:"element,omitempty"`
	ElementRequired *bool      `json:"element-required,omitempty"`
	KeyID           int        `json:"key-id,omitempty"`
	Key             *fieldType `json:"key,omitempty"`
	ValueID         int        `json:"value-id,omitempty"`
	Value           *fieldType `json:"value,omitempty"`
	ValueRequired   *bool      `json:"value-required,omitempty"`
}

func (t fieldType) MarshalJSON() ([]byte, error) {
	if t.Type.Nested() {
		return json.Marshal(t.nestedType)
	}
	return json.Marshal(t.Type)
}

func (t *fieldType) UnmarshalJSON(b []byte) error {
	if b[0] == '{' {
		return json.Unmarshal(b, &t.nestedType)
	}
	return json.Unmarshal(b, &t.Type)
}

func (s Schema) describe(id int) structType {
	return structType{Type: Struct, ID: id, Fields: append(recordColumns.fields(), s.fields()...)}
}

func (s Schema) fields() (all []field) {
	for i := range s {
		c := &s[i]
		all = append(all, field{ID: c.ID, Name: c.Name, Required: c.required(), Type: *c.fieldType(), Doc: s.doc(c)})
	}
	return all
}

func (c *Column) fieldType() *fieldType {
	t := nestedType{Type: c.Type}
	switch c.Type {
	case Struct:
		t.Fields = c.Parts.fields()
	case List:
		t.ElementID, t.Element, t.ElementRequired = c.Item().ID, c.Item().fieldType(), new(false)
	case Map:
		t.KeyID, t.Key = c.Parts[0].ID, c.Parts[0].fieldType()
		t.ValueID, t.Value, t.ValueRequired = c.Item().ID, c.Item().fieldType(), new(false)
	}
	return &fieldType{t}
}

// A doc is the name of the column's field, or a sentence that begins with these words around the quoted name.
const docBefore, docAfter = "Field ", " is in "

// doc returns what engines show as the comment of a column. If the field has several columns, the comment names them.
func (s Schema) doc(c *Column) string {
	if c.ID < firstColumnID || c.Own() {
		return ""
	}
	var names []string
	for i := range s {
		if o := &s[i]; o.Source == c.Source && !o.Own() {
			names = append(names, o.Name)
		}
	}
	begin, list := docBefore+strconv.Quote(c.Source)+docAfter, strings.Join(names, ", ")
	switch {
	case len(names) > 1:
		return begin + "the first of these columns, unless version 0.6 of isthmus has used another: " + list
	case sourceIn(c.Source) != c.Source:
		return begin + "this column"
	}
	return c.Source
}

// sourceIn returns the name of the field that a doc describes.
func sourceIn(doc string) string {
	rest, sentence := strings.CutPrefix(doc, docBefore)
	if quoted, err := strconv.QuotedPrefix(rest); sentence && err == nil && strings.HasPrefix(rest[len(quoted):], docAfter) {
		if source, err := strconv.Unquote(quoted); err == nil {
			return source
		}
	}
	return doc
}

func (t *structType) schema() (Schema, error) {
	s := slices.DeleteFunc(columnsOf(t.Fields), func(c Column) bool { return c.ID < firstColumnID })
	return s, s.follows(nil)
}

func columnsOf(fields []field) (s Schema) {
	for i := range fields {
		f := &fields[i]
		c := f.Type.column(f.ID)
		c.Name, c.Source = f.Name, sourceIn(f.Doc)
		s = append(s, c)
	}
	return s
}

func (t *fieldType) column(id int) Column {
	c := Column{ID: id, Type: t.Type, Parts: columnsOf(t.Fields)}
	switch {
	case t.Element != nil:
		c.Parts = Schema{t.Element.column(t.ElementID)}
	case t.Key != nil && t.Value != nil:
		c.Parts = Schema{t.Key.column(t.KeyID), t.Value.column(t.ValueID)}
	}
	return c
}
