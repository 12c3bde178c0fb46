package records

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/field"
)

// Field names a field of a JSON value, such as user.id or items.0.name.
type Field struct{ name, path string }

// ParseField reads the name of a field, as field.ParsePath does.
func ParseField(text string) (Field, error) {
	path, err := field.ParsePath(text)
	parts := make([]string, len(path))
	for i, part := range path {
		parts[i] = gjson.Escape(part)
	}
	return Field{path.String(), strings.Join(parts, ".")}, err
}

func (f Field) String() string { return f.name }

func (f Field) in(value []byte) gjson.Result { return gjson.GetBytes(value, f.path) }

// key returns the field of a value as the key of its record.
func (f Field) key(value []byte) ([]byte, error) {
	if !json.Valid(value) {
		return nil, fmt.Errorf("its value is not JSON, so it has no field %s", f)
	}
	switch found := f.in(value); {
	case !found.Exists():
		return nil, fmt.Errorf("its value has no field %s", f)
	case found.Type == gjson.Null:
		return nil, fmt.Errorf("the field %s of its value is null", f)
	case found.Type == gjson.JSON: // the same key with different whitespace must go to the same partition
		return text([]byte(found.Raw)), nil
	default:
		return []byte(plain(found)), nil
	}
}

// plain returns a string without its quotes and escapes, and any other JSON as it is written.
func plain(found gjson.Result) string {
	if found.Type == gjson.String {
		return found.Str
	}
	return found.Raw
}
