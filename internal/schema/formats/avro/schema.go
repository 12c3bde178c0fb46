// Package avro parses and compares Avro schemas as Confluent's registry does, and checks and converts their records.
package avro

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
)

type kind uint8

const (
	kindNull kind = iota
	kindBoolean
	kindInt
	kindLong
	kindFloat
	kindDouble
	kindBytes
	kindString
	kindRecord
	kindEnum
	kindFixed
	kindArray
	kindMap
	kindUnion
)

var kindNames = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string", "record", "enum", "fixed", "array", "map", "union"}

// Schema is an Avro type. It doesn't change after Parse.
type Schema struct {
	kind     kind
	name     string // the full name of a record, enum or fixed, else that of the kind
	aliases  map[string]bool
	fields   []field
	symbols  []string
	branches []*Schema
	places   map[string]int // of fields, symbols or branches
	item     *Schema        // of an array or map
	size     int
	lenient  bool // an enum with a default
	fallback int  // the place of that default
	null     int  // the place of null in a union that has it
	index    int  // in a field.Layout

	logical          string // the logical type, valid or not, or else Kafka Connect's name for it
	precision, scale int    // of a valid decimal
	clock            *clock
	shape            shape.Type
}

type field struct {
	name     string
	aliases  []string
	schema   *Schema
	fallback jsontree.Value // the default, which may have the wrong type
	index    int            // in a field.Layout
}

// Shape returns the type as readers see it.
func (s *Schema) Shape() *shape.Type { return &s.shape }

func (s *Schema) named() bool { return kindRecord <= s.kind && s.kind <= kindFixed }

func splitName(full string) (space, short string) {
	i := strings.LastIndexByte(full, '.')
	return full[:max(i, 0)], full[i+1:]
}

// annotate notes what the values mean. As Avro requires, an invalid logical type is no error, and values keep their plain form.
func (s *Schema) annotate(v jsontree.Value) {
	if !s.named() { // Kafka Connect and Debezium state time units here
		if name := v.Get("connect.name").Str(); name != "" {
			s.logical, s.shape.Rules = name, append(s.shape.Rules, name)
		}
	}
	if scale := v.Get("connect.parameters").Get("scale"); scale != nil && v.Get("scale") == nil {
		s.shape.Rules = append(s.shape.Rules, "scale "+scale.Text())
	}
	logical := v.Get("logicalType").Str()
	if logical == "" {
		return
	}
	l := Logical{Name: logical, Base: kindNames[s.kind]}
	if s.logical, s.clock = logical, l.clock(); logical == "decimal" {
		precision, _ := v.Get("precision").Int(32) // 0 if it is missing
		scale, _ := v.Get("scale").Int(32)
		logical = fmt.Sprintf("decimal(%d,%d)", precision, scale)
		l.Precision, l.Scale, l.Size = int(precision), int(scale), jsontree.MaxDigits // existing filters compare a decimal whose fixed is too short
		if l.Valid() && precision <= jsontree.MaxDigits {
			s.precision, s.scale = l.Precision, l.Scale
		}
	}
	s.shape.Name, s.shape.Rules = logical, append(s.shape.Rules, s.shape.Name)
}
