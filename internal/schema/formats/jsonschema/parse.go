package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/source"
)

// maxSchemas limits the subschemas of a bundle.
const maxSchemas = 30_000

// Parse returns the schema of the last file, and the form of each. A $ref finds only these files.
func Parse(files []*source.File) (root *Schema, forms []source.Form, err error) {
	c := newCompiler()
	for _, f := range files {
		top, err := c.file(f)
		if err != nil {
			return nil, nil, f.Blame(err)
		}
		root = c.compiled[&top[0]]
		normal, title := string(top.Append(nil, true)), strings.Clone(bounded.Clip(top.Get("title").Str(), schema.MaxNameBytes))
		forms = append(forms, source.Form{Text: string(top.Append(nil, false)), Normalized: normal, Normal: normal, Record: title})
	}
	return root, forms, nil
}

// Imports returns the other documents that a text refers to, as it spells them.
func Imports(text string) (names []string, err error) {
	c := newCompiler()
	c.undefined = &names
	_, err = c.file(&source.File{Text: text})
	return names, err
}

type compiler struct {
	compiled    map[*jsontree.Node]*Schema
	children    map[*jsontree.Node]map[string]jsontree.Value // of values that pointers pass
	roots       map[*source.File]*resource
	heights     map[*Schema]int
	patterns    map[string]*pattern
	patternSize int
	copied      int       // bytes of constants and rules. A $ref can point into a constant, so they can overlap
	undefined   *[]string // if set, it collects what would be an error

	resources map[string]*resource // that the current file can name
	links     []link
	err       error // the first
}

// resource is a document, or a subschema with an $id.
type resource struct {
	base    *url.URL
	value   jsontree.Value
	draft   int
	anchors map[string]*Schema
}

type link struct {
	from *Schema
	in   *resource
	ref  string
}

func newCompiler() *compiler {
	return &compiler{
		compiled: map[*jsontree.Node]*Schema{}, children: map[*jsontree.Node]map[string]jsontree.Value{},
		roots: map[*source.File]*resource{}, heights: map[*Schema]int{}, patterns: map[string]*pattern{},
	}
}

func (c *compiler) fail(place string, err error) {
	if c.err == nil && err != nil {
		c.err = fmt.Errorf("at %s: %w", place, err)
	}
}

func draftOf(v jsontree.Value) int {
	for name, draft := range map[string]int{"draft-04": 4, "draft-06": 6, "draft/2019-09": 2019, "draft/2020-12": 2020} {
		if _, rest, _ := strings.Cut(v.Get("$schema").Str(), "json-schema.org/"); strings.HasPrefix(rest, name) {
			return draft
		}
	}
	return 7
}

// locate resolves an address, and drops its fragment. What is no URL stays a name.
func (r *resource) locate(address string) *url.URL {
	address, _, _ = strings.Cut(address, "#")
	u, err := url.Parse(address)
	if err != nil {
		u = &url.URL{Path: address}
	}
	return r.base.ResolveReference(u)
}

func (c *compiler) file(f *source.File) (jsontree.Value, error) {
	v, err := jsontree.Parse(f.Text, nil)
	if err != nil {
		return nil, err
	}
	root := &resource{base: &url.URL{Path: "/"}, value: v, draft: draftOf(v), anchors: map[string]*Schema{}}
	c.roots[f], c.resources, c.links = root, map[string]*resource{}, nil
	c.compile(v, root, "#")
	offer := func(address *url.URL, target *source.File) {
		c.resources[address.String()] = cmp.Or(c.resources[address.String()], c.roots[target])
	}
	for _, next := range f.Imports {
		offer(root.locate(next.Name), next.File)
	}
	for _, reached := range f.Reach() {
		offer(c.roots[reached].base, reached)
	}
	for i := 0; i < len(c.links) && c.err == nil; i++ {
		l := c.links[i]
		if l.from.ref = c.follow(l); l.from.ref == nil {
			c.fail(l.from.place, fmt.Errorf("the $ref %.100q names nothing in this schema or its references", l.ref))
		}
		l.from.all = append(l.from.all, l.from.ref)
	}
	for _, l := range c.links {
		c.height(l.from, 0)
	}
	return v, c.err
}

func (c *compiler) follow(l link) *Schema {
	address, fragment, _ := strings.Cut(l.ref, "#")
	r := l.in
	if address != "" {
		if r = c.resources[r.locate(address).String()]; r == nil && c.undefined != nil {
			*c.undefined = append(*c.undefined, address)
			return newSchema()
		} else if r == nil {
			return nil
		}
	}
	if plain, err := url.PathUnescape(fragment); err == nil {
		fragment = plain
	}
	if fragment != "" && fragment[0] != '/' {
		return r.anchors[fragment]
	}
	v := r.value
	for _, step := range strings.Split(fragment, "/")[1:] {
		if v = c.child(v, strings.ReplaceAll(strings.ReplaceAll(step, "~1", "/"), "~0", "~")); v == nil {
			return nil
		}
	}
	return c.compile(v, r, bounded.Clip(l.ref, 121))
}

func (c *compiler) child(v jsontree.Value, name string) jsontree.Value {
	children := c.children[&v[0]]
	if children == nil {
		children = map[string]jsontree.Value{}
		for i, child := range v.All() {
			if v.Kind() == jsontree.Array {
				children[strconv.Itoa(i)] = child
			} else {
				children[child.Key()] = child
			}
		}
		c.children[&v[0]] = children
	}
	return children[name]
}

// height returns the longest chain of subschemas for one value. A circle among them would never end. On its way back it shortens
// chains of references.
func (c *compiler) height(s *Schema, depth int) int {
	height := c.heights[s]
	switch {
	case c.err != nil:
	case height < 0:
		c.fail(s.place, errors.New("a $ref leads back to here without entering a property or item"))
	case depth+height > bounded.MaxDepth:
		c.fail(s.place, bounded.ErrDeep)
	case height == 0:
		c.heights[s] = -1
		for _, sub := range s.inPlace() {
			height = max(height, c.height(sub, depth+1))
		}
		if s.onlyRefers() {
			s.standsFor = s.ref.target()
		}
		height++
		c.heights[s] = height
	}
	return height
}

func newSchema() *Schema {
	all := span{0, math.MaxInt}
	return &Schema{types: anything, length: all, items: all, members: all, matches: span{1, math.MaxInt}}
}

func (c *compiler) compile(v jsontree.Value, in *resource, place string) *Schema {
	if s := c.compiled[&v[0]]; s != nil || c.err != nil {
		return s
	}
	s := newSchema()
	s.place, s.draft, c.compiled[&v[0]] = place, in.draft, s
	switch {
	case len(c.compiled) > maxSchemas:
		c.fail(place, schema.Errorf(schema.TooLarge, "there are more than %d subschemas", maxSchemas))
	case v.Kind() == jsontree.Object:
		(&reader{compiler: c, s: s, in: c.identify(s, v, in)}).read(v)
	case v.Kind() != jsontree.Bool:
		c.fail(place, v.Want("a schema, which is an object, true or false"))
	case v.Text() == "false":
		s.types, s.own = 0, true
	}
	return s
}

// identify notes the names of a subschema, and returns the resource that it is in.
func (c *compiler) identify(s *Schema, v jsontree.Value, in *resource) *resource {
	id, top := v.Get("$id").Str(), &v[0] == &in.value[0]
	if in.draft == 4 {
		id = v.Get("id").Str()
	}
	address, anchor, _ := strings.Cut(id, "#")
	if address != "" && (top || in.draft >= 2019 || v.Get("$ref") == nil) {
		base := in.locate(address)
		if len(base.String()) > schema.MaxNameBytes {
			c.fail(s.place, fmt.Errorf("the $id has more than %d bytes", schema.MaxNameBytes))
		}
		if !top {
			in = &resource{value: v, draft: in.draft, anchors: map[string]*Schema{}}
		}
		in.base, c.resources[base.String()] = base, in
	}
	for _, name := range []string{anchor, v.Get("$anchor").Str(), v.Get("$dynamicAnchor").Str()} {
		if name != "" {
			in.anchors[name] = s
		}
	}
	return in
}
