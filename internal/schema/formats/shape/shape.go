// Package shape describes records of any format as their readers see them. It lists their fields, and finds the changes that break readers.
package shape

import (
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Type is a node in a graph, which may have circles.
type Type struct {
	Name    string // such as long, decimal(9,2), array or shop.Order; empty if it consists of its parts
	Fields  []Field
	Parts   []Part
	Symbols []string // of an enum
	Rules   []string // whatever else readers rely on
}

// Field is a named member of a type.
type Field struct {
	Name, Doc string
	Number    int32
	Rules     []string
	Type      *Type
}

// Part is a member without a name of its own: the items of a list, or a branch of a union.
type Part struct {
	Role   string // tells it from the type's other parts
	Type   *Type
	Hidden bool // compared, but not shown
}

func (t *Type) String() string {
	left := 16
	return bounded.Clip(t.describe(&left), 120)
}

func (t *Type) describe(left *int) string {
	var parts []string
	for _, p := range t.Parts {
		if *left--; *left < 0 {
			parts = append(parts, "...")
			break
		}
		if !p.Hidden {
			parts = append(parts, p.Type.describe(left))
		}
	}
	name, inner := bounded.Clip(t.Name, 120), strings.Join(parts, " or ")
	if name == "" || inner == "" {
		return name + inner
	}
	return name + "<" + inner + ">"
}

// Limits of Fields. Breaks doesn't depend on them.
const (
	MaxFields = 2000
	maxBytes  = 256 << 10
	maxDoc    = 1000
	maxPath   = 512
)

// More is the path of the last field of a list that was cut.
const More = "..."

// Fields lists each field before those inside it. A type that contains itself is opened once.
func Fields(t *Type) []*schemapb.Field {
	l := lister{open: map[*Type]bool{}, listed: map[[2]string]bool{}}
	if !l.list(t, "") {
		return append(l.fields, &schemapb.Field{Path: More, Doc: "The schema has more fields than can be listed."})
	}
	return l.fields
}

type lister struct {
	fields       []*schemapb.Field
	open         map[*Type]bool
	listed       map[[2]string]bool // branches of a union often share fields
	steps, bytes int
}

func (l *lister) list(t *Type, prefix string) (complete bool) {
	if l.open[t] {
		return true
	}
	l.open[t] = true
	defer delete(l.open, t)
	if l.steps += len(t.Parts); l.steps > 20*MaxFields || len(l.open) > bounded.MaxDepth {
		return false
	}
	for _, f := range t.Fields {
		if l.steps++; len(l.fields) == MaxFields || l.bytes > maxBytes || l.steps > 20*MaxFields {
			return false
		}
		path, kind := bounded.Clip(prefix+bounded.Clip(f.Name, maxPath), maxPath), f.Type.String()
		if key := [2]string{path, kind}; !l.listed[key] {
			l.listed[key] = true
			doc := strings.Clone(bounded.Clip(f.Doc, maxDoc)) // callers keep fields longer than the text
			l.fields = append(l.fields, &schemapb.Field{Path: strings.Clone(path), Type: strings.Clone(kind), Number: f.Number, Doc: doc})
			l.bytes += len(path) + len(kind) + len(doc)
		}
		if !l.list(f.Type, path+".") {
			return false
		}
	}
	for _, p := range t.Parts {
		if !p.Hidden && !l.list(p.Type, prefix) {
			return false
		}
	}
	return true
}
