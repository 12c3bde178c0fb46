package jsontree

import "github.com/isthmusdata/isthmus/internal/field"

// Field returns what conditions see of a printed value. A string must have no escapes.
func Field(printed []byte) field.Value {
	switch printed[0] {
	case '{', '[':
		return field.Value{Kind: field.Composite}
	case '"':
		return field.Value{Kind: field.String, Text: printed[1 : len(printed)-1]}
	case 't', 'f':
		return field.Value{Kind: field.Bool, Text: printed}
	case 'n':
		return field.Value{Kind: field.Null, Text: printed}
	}
	return field.Value{Kind: field.Number, Text: printed}
}
