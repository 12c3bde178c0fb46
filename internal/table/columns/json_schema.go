package columns

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// jsonSchemas compiles a JSON Schema and those that it refers to.
type jsonSchemas struct {
	documents []document
	shapes    map[pointer]*shape
	children  map[pointer]map[string]gjson.Result
	depth     int
}

// pointer names a part of a document, as in /$defs/address.
type pointer struct {
	document int
	path     string
}

// anyJSON is the shape of whatever has no single type, because each JSON value fits a column of text.
var anyJSON = &shape{kind: iceberg.String}

// compileJSONSchema returns the properties of the last document, which may refer to the others.
func compileJSONSchema(documents []document) []member {
	j := jsonSchemas{documents: documents, shapes: map[pointer]*shape{}, children: map[pointer]map[string]gjson.Result{}}
	return j.follow(len(documents)-1, "#").members
}

// follow returns the shape of the target of a $ref in a document.
func (j *jsonSchemas) follow(from int, ref string) *shape {
	name, fragment, _ := strings.Cut(ref, "#")
	if name != "" {
		if from = slices.IndexFunc(j.documents, func(d document) bool { return d.name == name }); from < 0 {
			from = slices.IndexFunc(j.documents, func(d document) bool { return path.Base(d.name) == path.Base(name) })
		}
	}
	fragment, err := url.PathUnescape(fragment)
	if from < 0 || err != nil || (fragment != "" && fragment[0] != '/') {
		return anyJSON
	}
	at := pointer{from, fragment}
	if j.shapes[at] == nil {
		j.shapes[at] = anyJSON // for a schema that contains itself
		j.shapes[at] = j.shapeOf(from, j.find(at))
	}
	return j.shapes[at]
}

var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

func (j *jsonSchemas) find(at pointer) gjson.Result {
	cut := strings.LastIndexByte(at.path, '/')
	switch {
	case cut < 0:
		return gjson.Parse(j.documents[at.document].text)
	case strings.Count(at.path, "/") > 4*maxDepth:
		return gjson.Result{}
	}
	parent := pointer{at.document, at.path[:cut]}
	if j.children[parent] == nil {
		j.children[parent] = map[string]gjson.Result{}
		j.find(parent).ForEach(func(key, v gjson.Result) bool {
			if key.Type != gjson.String {
				key.Str = strconv.Itoa(len(j.children[parent]))
			}
			j.children[parent][key.Str] = v
			return true
		})
	}
	return j.children[parent][pointerEscapes.Replace(at.path[cut+1:])]
}

func (j *jsonSchemas) shapeOf(document int, schema gjson.Result) *shape {
	if j.depth++; j.depth > 4*maxDepth {
		j.depth--
		return anyJSON
	}
	defer func() { j.depth-- }()
	keywords := schema.Map()
	all := []*shape{j.ownShape(document, keywords)}
	if ref := keywords["$ref"]; ref.Type == gjson.String {
		all = append(all, j.follow(document, ref.Str))
	}
	for _, choice := range slices.Concat(keywords["allOf"].Array(), keywords["oneOf"].Array(), keywords["anyOf"].Array()) {
		if choice.Get("type").Str != "null" && (choice.Get("type").Exists() || choice.Get("properties").Exists() || choice.Get(`$ref`).Exists()) {
			all = append(all, j.shapeOf(document, choice))
		}
	}
	return together(slices.DeleteFunc(all, func(s *shape) bool { return s == nil }))
}

// together returns the shape of a value that may have any of some shapes. A struct gets the members of all.
func together(all []*shape) *shape {
	if len(all) == 0 {
		return anyJSON
	}
	s := &shape{kind: all[0].kind, item: all[0].item}
	for _, o := range all {
		switch {
		case o.kind == s.kind:
			s.members = append(s.members, o.members[:min(len(o.members), 2*table.MaxColumns-len(s.members))]...)
		case o.kind.Numeric() && s.kind.Numeric():
			s.kind = iceberg.Double
		default:
			return anyJSON
		}
	}
	return s
}

// ownShape returns the shape that a schema has without the schemas that it combines, or nil if it says nothing about it.
func (j *jsonSchemas) ownShape(document int, keywords map[string]gjson.Result) *shape {
	types := slices.DeleteFunc(keywords["type"].Array(), func(t gjson.Result) bool { return t.Str == "null" })
	if len(types) > 1 {
		return anyJSON
	}
	s := &shape{kind: iceberg.Struct}
	keywords["properties"].ForEach(func(name, property gjson.Result) bool {
		s.members = append(s.members, member{name.Str, j.shapeOf(document, property)})
		return len(s.members) <= table.MaxColumns
	})
	if len(s.members) > 0 {
		return s
	} else if len(types) == 0 {
		return nil
	}
	switch t, format := types[0].Str, keywords["format"].Str; {
	case t == "object" && keywords["additionalProperties"].IsObject():
		return &shape{kind: iceberg.Map, item: j.shapeOf(document, keywords["additionalProperties"])}
	case t == "object":
		return nil
	case t == "array" && keywords["items"].IsObject():
		return &shape{kind: iceberg.List, item: j.shapeOf(document, keywords["items"])}
	case t == "boolean":
		return &shape{kind: iceberg.Boolean}
	case t == "integer":
		return &shape{kind: iceberg.Long}
	case t == "number":
		return &shape{kind: iceberg.Double}
	case t == "string" && format == "date-time":
		return &shape{kind: iceberg.Timestamptz}
	case t == "string" && format == "date":
		return &shape{kind: iceberg.Date}
	}
	return anyJSON
}
