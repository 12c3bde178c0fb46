package formats

import (
	"fmt"
	"reflect"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsonschema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
)

// Outline has what Conflicts needs of a schema, for those who keep many versions. It never changes.
type Outline struct {
	kind   string
	parsed any
}

// Outline returns the schema's outline.
func (s *Schema) Outline() *Outline {
	if p, is := s.parsed.(*protobuf.Schema); is {
		return &Outline{s.kind, p.Outline()}
	}
	return &Outline{s.kind, s.parsed}
}

// Conflicts gives Confluent's verdict: why reader can't read what writer wrote.
func Conflicts(reader, writer *Outline) []string {
	switch r, w := reader.parsed, writer.parsed; {
	case reader.kind != writer.kind:
		return []string{fmt.Sprintf("%s can't be read as %s", writer.kind, reader.kind)}
	case reader.kind == schema.Avro:
		return avro.Conflicts(r.(*avro.Schema), w.(*avro.Schema))
	case reader.kind == schema.JSON:
		return jsonschema.Conflicts(r.(*jsonschema.Schema), w.(*jsonschema.Schema))
	default:
		return protobuf.Conflicts(r.(*protobuf.Outline), w.(*protobuf.Outline))
	}
}

// Bytes estimates the outline's memory, apart from the schema's texts, into which it may point. It looks at all of it, because the length
// of a text says little: a pattern of a few bytes can compile to a megabyte.
func (o *Outline) Bytes() (n int) {
	type object struct {
		at   uintptr
		of   reflect.Type
		size int
	}
	seen := map[object]bool{}
	isNew := func(v reflect.Value, size int) bool {
		x := object{v.Pointer(), v.Type(), size}
		if v.IsNil() || seen[x] {
			return false
		}
		seen[x], n = true, n+size+size/8+8 // the allocator rounds up
		return true
	}
	for left := []reflect.Value{reflect.ValueOf(o)}; len(left) > 0; {
		v := left[len(left)-1]
		left = left[:len(left)-1]
		switch v.Kind() {
		case reflect.String:
			n += (v.Len() + 15) &^ 15
		case reflect.Interface:
			left = append(left, v.Elem())
		case reflect.Pointer:
			if isNew(v, int(v.Type().Elem().Size())) {
				left = append(left, v.Elem())
			}
		case reflect.Struct:
			for i := range v.NumField() {
				left = append(left, v.Field(i))
			}
		case reflect.Slice, reflect.Array:
			item := v.Type().Elem()
			if (v.Kind() == reflect.Array || isNew(v, v.Cap()*int(item.Size()))) && item.Kind() > reflect.Complex128 { // numbers point nowhere
				for i := range v.Len() {
					left = append(left, v.Index(i))
				}
			}
		case reflect.Map: // it has up to 16 slots for 7 entries, and at least 8
			if isNew(v, 64+max(8, v.Len()*16/7)*int(v.Type().Key().Size()+v.Type().Elem().Size()+1)) {
				for key, value := range v.Seq2() {
					left = append(left, key, value)
				}
			}
		default:
		}
	}
	return n
}
