package avro

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
)

// Parse returns the type of the last file, and the form of each.
func Parse(files []*source.File) (root *Schema, forms []source.Form, err error) {
	parsed, err := parseFiles(files)
	if err != nil {
		return nil, nil, err
	}
	for _, f := range parsed {
		root = f.root
		normal := string(printer{normal: true, moved: f.moved}.schema(nil, root, f.json, ""))
		form := source.Form{Text: string(printer{moved: f.moved}.schema(nil, root, f.json, "")), Normalized: normal, Normal: normal}
		if root.named() {
			form.Record = root.name
		}
		forms = append(forms, form)
	}
	root.number()
	return root, forms, nil
}

// parsedFile is a file's type, with what a printer needs of its text.
type parsedFile struct {
	root  *Schema
	json  jsontree.Value
	moved map[*jsontree.Node]jsontree.Value
}

func parseFiles(files []*source.File) (parsed []parsedFile, _ error) {
	defined := map[*source.File]map[string]*Schema{}
	for _, f := range files {
		var root *Schema
		p := newParser()
		for _, imported := range f.Reach() {
			p.imported = append(p.imported, defined[imported])
		}
		v, err := jsontree.ParseCommented(f.Text)
		if err == nil {
			root, err = p.parse(v, "")
		}
		if err == nil && p.undefined != nil { // the first pass has found all definitions
			p.own, p.second = map[string]*Schema{}, true
			root, err = p.parse(v, "")
		}
		if err != nil {
			return nil, f.Blame(err)
		}
		defined[f], parsed = p.own, append(parsed, parsedFile{root, v, p.moved})
	}
	return parsed, nil
}

// Imports returns the full names that a text uses and hasn't defined before.
func Imports(text string) ([]string, error) {
	p := newParser()
	v, err := jsontree.ParseCommented(text)
	if err == nil {
		_, err = p.parse(v, "")
	}
	return p.undefined, err
}

type parser struct {
	own        map[string]*Schema
	imported   []map[string]*Schema
	primitives [kindRecord]*Schema

	// A text may use a type before its definition, which most clients refuse. So a second pass moves the definition to the first use.
	second    bool
	undefined []string
	moveTo    map[string]func(use jsontree.Value) (*Schema, error) // by the name of the definition
	moved     map[*jsontree.Node]jsontree.Value                    // what to print in place of a value
}

func newParser() *parser {
	return &parser{own: map[string]*Schema{}, moveTo: map[string]func(jsontree.Value) (*Schema, error){}, moved: map[*jsontree.Node]jsontree.Value{}}
}

func newSchema(k kind) *Schema {
	return &Schema{kind: k, name: kindNames[k], shape: shape.Type{Name: kindNames[k]}}
}

func kindOf(name string) (kind, bool) {
	if name == "error" {
		return kindRecord, true
	}
	i := slices.Index(kindNames[:kindUnion], name)
	return kind(i), i >= 0
}

func fullName(name, space string) string {
	if space == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return space + "." + name
}

func (p *parser) lookUp(use jsontree.Value, name, space string) (*Schema, error) {
	if k, ok := kindOf(name); ok && k < kindRecord {
		if p.primitives[k] == nil {
			p.primitives[k] = newSchema(k)
		}
		return p.primitives[k], nil
	}
	full := fullName(name, space)
	for _, name := range []string{full, name} {
		if s := p.own[name]; s != nil {
			return s, nil
		}
		for _, types := range p.imported {
			if s := types[name]; s != nil {
				return s, nil
			}
		}
	}
	if !p.second {
		p.undefined = append(p.undefined, full)
		return &Schema{kind: kindRecord, name: full}, nil
	}
	for _, name := range []string{full, name} {
		if move := p.moveTo[name]; move != nil {
			return move(use)
		}
	}
	return nil, fmt.Errorf("the type %.100q is not defined in the schema, nor by a reference", name)
}

func (p *parser) parse(v jsontree.Value, space string) (*Schema, error) {
	switch {
	case v.Kind() == jsontree.String:
		return p.lookUp(v, v.Text(), space)
	case v.Kind() == jsontree.Array:
		return p.union(v, space)
	case v.Kind() != jsontree.Object:
		return nil, v.Want("a type")
	case v.Get("type").Kind() != jsontree.String:
		return nil, v.Get("type").Want(`a name in "type"`)
	}
	k, ok := kindOf(v.Get("type").Text())
	if !ok {
		return p.lookUp(v, v.Get("type").Text(), space)
	}
	s := newSchema(k)
	if s.named() {
		if err := p.define(s, v, space); err != nil && p.second { // the first pass had no error, so this definition was moved
			p.moved[&v[0]] = jsontree.Text("." + s.name)
			return p.own[s.name], nil
		} else if err != nil {
			return nil, err
		}
		p.moveTo[s.name] = func(use jsontree.Value) (*Schema, error) { p.moved[&use[0]] = v; return p.parse(v, space) }
	}
	var err error
	switch k {
	case kindRecord:
		err = p.record(s, v.Get("fields"))
	case kindEnum:
		err = s.enum(v)
	case kindFixed:
		size, err := v.Get("size").Uint(31)
		if err != nil || v.Get("size").Kind() != jsontree.Number {
			return nil, v.Get("size").Want(`a number of bytes in "size"`)
		}
		s.size, s.shape.Name = int(size), fmt.Sprintf("fixed(%d) %s", size, s.name)
	case kindArray, kindMap:
		if v.Get(s.body()) == nil {
			return nil, fmt.Errorf("the %s lacks %q", s.name, s.body())
		}
		if s.item, err = p.parse(v.Get(s.body()), space); err == nil {
			s.shape.Parts = []shape.Part{{Role: s.body(), Type: s.item.Shape()}}
		}
	}
	s.annotate(v)
	return s, err
}

// body returns the attribute that has the content of a complex type.
func (s *Schema) body() string {
	return [...]string{kindRecord: "fields", kindEnum: "symbols", kindFixed: "size", kindArray: "items", kindMap: "values"}[s.kind]
}

func checkName(name string) error {
	valid := name != "" && len(name) <= schema.MaxNameBytes
	for i, r := range name {
		valid = valid && (r == '_' || unicode.IsLetter(r) || (i > 0 && unicode.IsDigit(r)))
	}
	if !valid {
		return fmt.Errorf("the name %.60q must have 1 to %d letters, digits and _, and not begin with a digit", name, schema.MaxNameBytes)
	}
	return nil
}

// maxAliases limits those of one type or field.
const maxAliases = 100

func aliasesOf(v jsontree.Value) (aliases []string, err error) {
	list := v.Get("aliases")
	if (list != nil && list.Kind() != jsontree.Array) || list.Len() > maxAliases {
		return nil, fmt.Errorf(`"aliases" must be an array of at most %d names`, maxAliases)
	}
	for _, alias := range list.All() {
		if alias.Kind() != jsontree.String || len(alias.Text()) > schema.MaxNameBytes {
			return nil, alias.Want(`a name in "aliases"`)
		}
		aliases = append(aliases, alias.Text())
	}
	slices.Sort(aliases)
	return slices.Compact(aliases), nil
}

func (p *parser) define(s *Schema, v jsontree.Value, space string) error {
	if own := v.Get("namespace"); own.Kind() == jsontree.String {
		space = own.Text()
	}
	s.name = fullName(v.Get("name").Str(), space)
	space, short := splitName(s.name)
	if err := checkName(short); err != nil {
		return err
	}
	if len(s.name) > schema.MaxNameBytes || s.name[0] == '.' {
		return fmt.Errorf("the full name %.60q must have at most %d bytes, and not begin with a dot", s.name, schema.MaxNameBytes)
	}
	if k, ok := kindOf(s.name); (ok && k < kindRecord) || p.own[s.name] != nil {
		return fmt.Errorf("the type %q is already defined", s.name)
	}
	p.own[s.name], s.shape.Name, s.places, s.aliases = s, s.name, map[string]int{}, map[string]bool{}
	aliases, err := aliasesOf(v)
	for _, alias := range aliases {
		s.aliases[relative(alias, space)] = true
	}
	return err
}

// relative returns the shortest spelling of a name inside a namespace.
func relative(name, space string) string {
	if own, short := splitName(name); own == space {
		return short
	}
	return name
}

// place gives the next place to a field, symbol or branch.
func (s *Schema) place(name string) error {
	if _, twice := s.places[name]; twice {
		return fmt.Errorf("%s has %q twice", s.name, name)
	}
	s.places[name] = len(s.places)
	return nil
}

func (p *parser) record(s *Schema, fields jsontree.Value) error {
	if fields.Kind() != jsontree.Array {
		return fields.Want(`an array in "fields"`)
	}
	for i, v := range fields.All() {
		name := v.Get("name").Str()
		if err := checkName(name); err != nil {
			return bounded.AtIndex(i, err)
		}
		if err := p.field(s, name, v); err != nil {
			return bounded.At(name, err)
		}
	}
	return nil
}

func (p *parser) field(s *Schema, name string, v jsontree.Value) (err error) {
	if order := v.Get("order"); order != nil && !slices.Contains([]string{"ascending", "descending", "ignore"}, strings.ToLower(order.Str())) {
		return order.Want(`ascending, descending or ignore in "order"`)
	}
	f := field{name: name, fallback: slices.Clone(v.Get("default"))} // so that the rest of the tree can go
	if f.aliases, err = aliasesOf(v); err != nil {
		return err
	}
	space, _ := splitName(s.name)
	if f.schema, err = p.parse(v.Get("type"), space); err != nil {
		return err
	}
	s.fields = append(s.fields, f)
	s.shape.Fields = append(s.shape.Fields, shape.Field{Name: name, Doc: v.Get("doc").Str(), Type: f.schema.Shape()})
	return s.place(name)
}

func (s *Schema) enum(v jsontree.Value) error {
	symbols := v.Get("symbols")
	if symbols.Kind() != jsontree.Array {
		return symbols.Want(`an array in "symbols"`)
	}
	for _, symbol := range symbols.All() {
		if err := errors.Join(checkName(symbol.Str()), s.place(symbol.Str())); err != nil {
			return err
		}
		s.symbols = append(s.symbols, symbol.Text())
	}
	s.shape.Name, s.shape.Symbols = "enum "+s.name, s.symbols
	fallback := v.Get("default")
	if s.fallback, s.lenient = s.places[fallback.Str()]; !s.lenient && fallback.Kind() == jsontree.String {
		return fmt.Errorf("the default %s is no symbol of %s", fallback, s.name)
	}
	return nil
}

func (p *parser) union(v jsontree.Value, space string) (*Schema, error) {
	s := &Schema{kind: kindUnion, name: "the union", places: map[string]int{}}
	for _, item := range v.All() {
		if item.Kind() == jsontree.Array {
			return nil, errors.New("a union can't contain a union")
		}
		branch, err := p.parse(item, space)
		if err == nil {
			err = s.place(branch.name)
		}
		if err != nil {
			return nil, err
		}
		if branch.kind == kindNull {
			s.null = len(s.branches)
		}
		s.branches = append(s.branches, branch)
		s.shape.Parts = append(s.shape.Parts, shape.Part{Role: branch.name, Type: branch.Shape()})
	}
	return s, nil
}
