package clusterfile

import (
	"reflect"
)

// Schema returns the JSON Schema with which editors complete and check a file.
func Schema() map[string]any {
	s := schemaOf(reflect.TypeFor[File](), nil)
	s["$schema"], s["title"] = "http://json-schema.org/draft-07/schema#", "A file for isthmus apply"
	return s
}

func schemaOf(t reflect.Type, enum []string) map[string]any {
	switch {
	case t.Kind() == reflect.Pointer:
		return schemaOf(t.Elem(), enum)
	case t.Kind() == reflect.Bool:
		return map[string]any{"type": "boolean"}
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.String:
		return map[string]any{"type": []string{"array", "string"}, "items": schemaOf(t.Elem(), enum)}
	case t.Kind() == reflect.Slice:
		return map[string]any{"type": []string{"array", "null"}, "items": schemaOf(t.Elem(), nil)}
	case t.Kind() == reflect.Map:
		return map[string]any{"type": "object", "additionalProperties": schemaOf(t.Elem(), nil)}
	case len(enum) > 0:
		return map[string]any{"enum": enum}
	case t.Kind() == reflect.String || isScalar(t): // read as written, whatever type YAML gives them
		return map[string]any{"type": []string{"string", "number", "boolean"}}
	}
	properties, required := map[string]any{}, []string{}
	for _, f := range fieldsOf(t) {
		p := schemaOf(f.Type, f.enum)
		if p["description"], properties[f.name] = f.Tag.Get("doc"), p; f.required {
			required = append(required, f.name)
		}
	}
	return map[string]any{"type": "object", "properties": properties, "required": required, "additionalProperties": false}
}
