package iceberg

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/table"
)

// Type is a primitive type by Iceberg's name, or the kind of a nested type.
type Type string

// The primitive types. Decimal returns further ones.
const (
	Boolean     Type = "boolean"
	Int         Type = "int"
	Long        Type = "long"
	Float       Type = "float"
	Double      Type = "double"
	String      Type = "string"
	Binary      Type = "binary"
	Date        Type = "date"
	Timestamp   Type = "timestamp"
	Timestamptz Type = "timestamptz"
)

// The nested types. Column.Parts says what they contain.
const (
	Struct Type = "struct"
	List   Type = "list"
	Map    Type = "map"
)

// Decimal returns the type of numbers with precision digits, of which scale follow the point.
func Decimal(precision, scale int) Type {
	return Type(fmt.Sprintf("decimal(%d, %d)", precision, scale))
}

// Digits returns the precision and scale of a decimal type.
func (t Type) Digits() (precision, scale int, ok bool) {
	digits, ok := strings.CutPrefix(string(t), "decimal(")
	if !ok {
		return 0, 0, false
	}
	before, after, _ := strings.Cut(strings.TrimSuffix(digits, ")"), ", ")
	precision, first := strconv.Atoi(before)
	scale, second := strconv.Atoi(after)
	return precision, scale, first == nil && second == nil
}

// Valid reports whether the type is a primitive type that a column can have.
func (t Type) Valid() bool { return table.ValidType(string(t)) }

// Nested reports whether a column of the type has parts.
func (t Type) Nested() bool { return t == Struct || t == List || t == Map }

// Numeric reports whether the type is for numbers.
func (t Type) Numeric() bool {
	_, _, decimal := t.Digits()
	return decimal || t == Int || t == Long || t == Float || t == Double
}

// Widens reports whether a column may change from t to another type without rewriting its files.
func (t Type) Widens(to Type) bool {
	precision, scale, decimal := t.Digits()
	toPrecision, toScale, _ := to.Digits()
	return (t == Int && to == Long) || (t == Float && to == Double) || (decimal && toScale == scale && toPrecision > precision)
}

// Column is an optional column of a table, or a part of a nested column.
type Column struct {
	ID   int // engines find the column in files by it
	Name string
	Type Type
	// Source is the name of the field in the records, which may have characters that a column's name can't. Several columns have the
	// same Source if the field has changed its type.
	Source string
	// Parts are the members of a struct, the element of a list, or the key and the value of a map. Only members have names.
	Parts Schema
}

// Own reports whether a column describes the record, and has no field of the record's value.
func (c *Column) Own() bool { return c.Source == "" && strings.HasPrefix(c.Name, "kafka_") }

// Item returns the element of a list, or the value of a map.
func (c *Column) Item() *Column { return &c.Parts[len(c.Parts)-1] }

// TypeText returns the whole type, such as list<struct<id: long>>.
func (c *Column) TypeText() string {
	if !c.Type.Nested() {
		return string(c.Type)
	}
	parts := make([]string, len(c.Parts))
	for i := range c.Parts {
		if parts[i] = c.Parts[i].TypeText(); c.Type == Struct {
			parts[i] = c.Parts[i].Name + ": " + parts[i]
		}
	}
	return string(c.Type) + "<" + strings.Join(parts, ", ") + ">"
}

// Schema lists the columns beside those that every table has, or the parts of a column.
type Schema []Column

// Clone returns a copy that shares no memory with s.
func (s Schema) Clone() Schema {
	s = slices.Clone(s)
	for i := range s {
		s[i].Parts = s[i].Parts.Clone()
	}
	return s
}

// Equal reports whether two schemas have the same columns in the same order.
func (s Schema) Equal(o Schema) bool {
	return slices.EqualFunc(s, o, func(a, b Column) bool {
		return a.ID == b.ID && a.Name == b.Name && a.Type == b.Type && a.Source == b.Source && a.Parts.Equal(b.Parts)
	})
}

// LastID returns the highest id that a table with the schema has given. No column is ever dropped, so no id is used twice.
func (s Schema) LastID() int {
	last := firstColumnID - 1
	for i := range s {
		last = max(last, s[i].ID, s[i].Parts.LastID())
	}
	return last
}

// The ids of the fields that every table has.
const (
	partitionID = iota + 1
	offsetID
	timestampID
	keyID
	headersID
	valueID
	errorID
	headerID
	headerKeyID
	headerValueID
	firstColumnID
)

// recordColumns are the columns that every table has, in the order of their ids.
var recordColumns = Schema{
	{ID: partitionID, Name: "kafka_partition", Type: Int},
	{ID: offsetID, Name: "kafka_offset", Type: Long},
	{ID: timestampID, Name: "kafka_timestamp", Type: Timestamptz},
	{ID: keyID, Name: "kafka_key", Type: Binary},
	{ID: headersID, Name: "kafka_headers", Type: List, Parts: Schema{{ID: headerID, Type: Struct, Parts: Schema{
		{ID: headerKeyID, Name: "key", Type: String}, {ID: headerValueID, Name: "value", Type: Binary},
	}}}},
	{ID: valueID, Name: "kafka_value", Type: Binary},
	{ID: errorID, Name: "kafka_error", Type: String},
}

// RecordColumns describes the columns that every table has.
func RecordColumns() Schema { return recordColumns.Clone() }

// required reports whether a column can't be null. No member of a struct is required, because Databricks excludes that.
func (c *Column) required() bool { return c.ID == partitionID || c.ID == offsetID }

// Reserved reports whether every table has a column or a partition field with a name.
func Reserved(name string) bool {
	return name == dayName || slices.ContainsFunc(recordColumns, func(c Column) bool { return c.Name == name })
}

// follows returns an error unless a table may change from an older schema to s. Columns may be added and widened, and the columns
// of one field may change their names.
func (s Schema) follows(old Schema) error {
	if i := slices.IndexFunc(s, func(c Column) bool { return Reserved(c.Name) }); i >= 0 {
		return fmt.Errorf("a table can't have a further column %q", s[i].Name)
	}
	if err := s.check(true, map[int]bool{}); err != nil {
		return err
	}
	return s.keeps(old)
}

// check returns an error unless each column is valid, and has an id of its own.
func (s Schema) check(named bool, ids map[int]bool) error {
	names := map[string]bool{}
	for i := range s {
		c := &s[i]
		parts := len(c.Parts)
		whole := (c.Type == Struct && parts > 0) || (c.Type == List && parts == 1) || (c.Type == Map && parts == 2 && c.Parts[0].Type == String) || (c.Type.Valid() && parts == 0)
		if !whole || c.ID < firstColumnID || ids[c.ID] || (named && (c.Name == "" || names[c.Name])) {
			return fmt.Errorf("a table can't have a further column %q of type %.40q with the id %d", c.Name, c.Type, c.ID)
		}
		ids[c.ID], names[c.Name] = true, true
		if err := c.Parts.check(c.Type == Struct, ids); err != nil {
			return err
		}
	}
	return nil
}

// keeps returns an error unless s can read all that was written with an older schema.
func (s Schema) keeps(old Schema) error {
	for _, was := range old {
		i := s.index(was.ID)
		if i < 0 {
			return fmt.Errorf("the schema lacks column %s", was.Name)
		}
		c := &s[i]
		named := c.Name == was.Name || slices.ContainsFunc(s, func(o Column) bool { return o.ID != c.ID && o.Source == c.Source })
		if !named || c.Source != was.Source || (c.Type != was.Type && !was.Type.Widens(c.Type)) {
			return fmt.Errorf("column %s %s can't become %s %s", was.Name, was.Type, c.Name, c.Type)
		}
		if err := c.Parts.keeps(was.Parts); err != nil {
			return err
		}
	}
	return nil
}

// index returns the position of the column with an id, or -1.
func (s Schema) index(id int) int {
	return slices.IndexFunc(s, func(c Column) bool { return c.ID == id })
}
