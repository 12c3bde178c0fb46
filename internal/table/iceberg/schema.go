package iceberg

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/table"
)

// Type is a primitive type, by Iceberg's name.
type Type string

// The types of columns. Decimal returns further ones.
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

// Decimal returns the type of numbers with precision digits, of which scale follow the point.
func Decimal(precision, scale int) Type {
	return Type(fmt.Sprintf("decimal(%d, %d)", precision, scale))
}

// Digits returns the precision and scale of a valid decimal type.
func (t Type) Digits() (precision, scale int, ok bool) {
	_, err := fmt.Sscanf(string(t), "decimal(%d, %d)", &precision, &scale)
	return precision, scale, err == nil
}

// Valid reports whether a column can have the type.
func (t Type) Valid() bool { return table.ValidType(string(t)) }

// Widens reports whether a column may change from t to another type without rewriting its files.
func (t Type) Widens(to Type) bool { return t == Int && to == Long || t == Float && to == Double }

// Column is an optional column with a field of the records' values.
type Column struct {
	Name string
	Type Type
	// Source is the name of the field in the records, which may have characters that a column's name can't.
	Source string
}

// Schema lists the columns beside those that every table has. A column's position gives its id, so a schema changes only by
// appending columns and by widening types.
type Schema []Column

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

// recordFields are the columns that every table has.
var recordFields = []field{
	{ID: partitionID, Name: "kafka_partition", Required: true, Type: Int},
	{ID: offsetID, Name: "kafka_offset", Required: true, Type: Long},
	{ID: timestampID, Name: "kafka_timestamp", Type: Timestamptz},
	{ID: keyID, Name: "kafka_key", Type: Binary},
	{ID: headersID, Name: "kafka_headers", Type: map[string]any{
		"type": "list", "element-id": headerID, "element-required": true, "element": map[string]any{"type": "struct", "fields": []field{
			{ID: headerKeyID, Name: "key", Required: true, Type: String}, {ID: headerValueID, Name: "value", Type: Binary},
		}},
	}},
	{ID: valueID, Name: "kafka_value", Type: Binary},
	{ID: errorID, Name: "kafka_error", Type: String},
}

// RecordColumns describes the columns that every table has.
func RecordColumns() (all []Column) {
	for _, f := range recordFields {
		t, primitive := f.Type.(Type)
		if !primitive {
			t = "list<struct<key: string, value: binary>>"
		}
		all = append(all, Column{Name: f.Name, Type: t})
	}
	return all
}

// Reserved reports whether every table has a column or a partition field with a name.
func Reserved(name string) bool {
	return name == dayName || slices.ContainsFunc(recordFields, func(f field) bool { return f.Name == name })
}

// follows returns an error unless a table may change from an older schema to s.
func (s Schema) follows(old Schema) error {
	if len(s) < len(old) {
		return fmt.Errorf("the schema lacks column %s", old[len(s)].Name)
	}
	seen := map[string]bool{}
	for i, c := range s {
		switch {
		case c.Name == "" || Reserved(c.Name) || seen[c.Name] || !c.Type.Valid():
			return fmt.Errorf("a table can't have a further column %q of type %q", c.Name, c.Type)
		case i < len(old) && (c.Name != old[i].Name || c.Type != old[i].Type && !old[i].Type.Widens(c.Type)):
			return fmt.Errorf("column %s %s can't become %s %s", old[i].Name, old[i].Type, c.Name, c.Type)
		}
		seen[c.Name] = true
	}
	return nil
}

// field is a column as metadata describes it.
type field struct {
	ID       int    `json:"id"`
	Name     string `json:"name"`
	Required bool   `json:"required"`
	Type     any    `json:"type"`
	Doc      string `json:"doc,omitempty"` // Column.Source, so that analysts see it too
}

// structType is a schema as metadata describes it.
type structType struct {
	Type   string  `json:"type"`
	ID     int     `json:"schema-id"`
	Fields []field `json:"fields"`
}

func (s Schema) describe(id int) structType {
	t := structType{Type: "struct", ID: id, Fields: slices.Clone(recordFields)}
	for i, c := range s {
		t.Fields = append(t.Fields, field{ID: firstColumnID + i, Name: c.Name, Type: c.Type, Doc: c.Source})
	}
	return t
}

func (t *structType) schema() (s Schema, err error) {
	for _, f := range t.Fields {
		if f.ID < firstColumnID {
			continue
		}
		if f.ID != firstColumnID+len(s) {
			return nil, fmt.Errorf("column %q has the id %d, not %d", f.Name, f.ID, firstColumnID+len(s))
		}
		s = append(s, Column{Name: f.Name, Type: Type(fmt.Sprint(f.Type)), Source: f.Doc})
	}
	return s, s.follows(nil)
}

// partitionSpec says how rows are divided among files.
type partitionSpec struct {
	ID     int             `json:"spec-id"`
	Fields json.RawMessage `json:"fields"`
}

// Most files have the rows of one day. The others have no partition, and readers skip them by their bounds.
const (
	byDay = iota
	anyDay

	dayID   = 1000
	dayName = "kafka_timestamp_day"
)

var specs = []partitionSpec{
	byDay:  {byDay, fmt.Appendf(nil, `[{"source-id":%d,"field-id":%d,"name":%q,"transform":"day"}]`, timestampID, dayID, dayName)},
	anyDay: {anyDay, []byte("[]")},
}
