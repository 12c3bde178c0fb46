package compat

import (
	"bytes"
	"fmt"
	"go/constant"
	"go/format"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// declarations prints what the exported Go names of a module promise, as source without code: one file per package, which
// the Go tools read like any other. It follows the names into packages below internal/ as far as a user's code can.
type declarations struct {
	module  string
	printed map[types.Object]bool
	waiting []types.Object
	texts   map[string]map[string]string // by package, by name
	names   map[string]string            // of packages
	imports map[string]map[string]string // by package: path to name
	moved   map[string]bool              // aliases, as FOLDER.NAME, that are printed as the types that they stand for
}

func newDeclarations(moved map[string]bool) *declarations {
	return &declarations{
		printed: map[types.Object]bool{}, texts: map[string]map[string]string{}, names: map[string]string{},
		imports: map[string]map[string]string{}, moved: moved,
	}
}

// everything selects all declarations.
func everything(_, _ string) bool { return true }

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// recordGo writes the selected declarations of a source's module below dir, and those that they refer to.
func recordGo(source, dir string, selected func(folder, name string) bool) error {
	return newDeclarations(nil).record(source, dir, selected, "./...")
}

func (d *declarations) record(source, dir string, selected func(folder, name string) bool, patterns ...string) error {
	loaded, err := packages.Load(&packages.Config{Dir: source, Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}, patterns...)
	if err != nil {
		return err
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return fmt.Errorf("load %s: %w", p.PkgPath, p.Errors[0])
		}
		d.module = p.Module.Path
		if p.Name == "main" || isInternal(p.PkgPath) {
			continue
		}
		for _, name := range p.Types.Scope().Names() {
			if token.IsExported(name) && selected(strings.TrimPrefix(p.PkgPath, d.module+"/"), name) {
				d.waiting = append(d.waiting, p.Types.Scope().Lookup(name))
			}
		}
	}
	for len(d.waiting) > 0 {
		o := d.waiting[0]
		d.waiting = d.waiting[1:]
		if !d.printed[o] {
			d.printed[o] = true
			d.print(o)
		}
	}
	return d.write(dir)
}

// write prints each package into a file.
func (d *declarations) write(dir string) error {
	for path, texts := range d.texts {
		var source bytes.Buffer
		fmt.Fprintf(&source, "package %s\n\n", d.names[path])
		all := strings.Join(slices.Collect(maps.Values(texts)), "")
		for _, imported := range slices.Sorted(maps.Keys(d.imports[path])) {
			if name := d.imports[path][imported]; strings.Contains(all, name+".") { // only moved types may have needed it
				fmt.Fprintf(&source, "import %s %q\n", name, imported)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(texts)) {
			source.WriteString("\n" + texts[name])
		}
		formatted, err := format.Source(source.Bytes())
		if err != nil {
			return fmt.Errorf("declarations of %s: %w", path, err)
		}
		folder := filepath.Join(dir, strings.TrimPrefix(strings.TrimPrefix(path, d.module), "/"))
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(folder, "api.go"), formatted, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// print adds the declaration of a package's name.
func (d *declarations) print(o types.Object) {
	path := o.Pkg().Path()
	if d.texts[path] == nil {
		d.texts[path], d.imports[path], d.names[path] = map[string]string{}, map[string]string{}, o.Pkg().Name()
	}
	var text string
	switch o := o.(type) {
	case *types.Const:
		kind := ""
		if basic, ok := o.Type().(*types.Basic); !ok || basic.Info()&types.IsUntyped == 0 {
			kind = d.text(o, o.Type())
		}
		text = fmt.Sprintf("const %s %s = %s\n", o.Name(), kind, literal(o))
	case *types.Var:
		text = fmt.Sprintf("var %s %s\n", o.Name(), d.text(o, o.Type()))
	case *types.Func:
		text = fmt.Sprintf("func %s%s { panic(0) }\n", o.Name(), d.signature(o, o.Signature()))
	case *types.TypeName:
		text = d.typeName(o)
	}
	d.texts[path][o.Name()] = text
}

// literal prints the value of a constant. A fraction needs a decimal point, because Go would read both 1/2 and 1/4 as 0.
func literal(c *types.Const) string {
	if c.Val().Kind() == constant.Float {
		return strings.Replace(c.Val().ExactString(), "/", ".0/", 1)
	}
	return c.Val().ExactString()
}

// signature prints a function's type without the word func.
func (d *declarations) signature(in types.Object, s *types.Signature) string {
	return strings.TrimPrefix(d.text(in, s), "func")
}

// movedType returns the type that o is an alias of, if it is to be printed in its place. Otherwise it returns nil.
func (d *declarations) movedType(o types.Object) *types.TypeName {
	if _, ok := o.(*types.TypeName); !ok { // apidiff reports the constants of a moved type as it does the type
		return nil
	}
	if named, ok := types.Unalias(o.Type()).(*types.Named); ok && d.moved[strings.TrimPrefix(o.Pkg().Path(), d.module+"/")+"."+o.Name()] {
		return named.Obj()
	}
	return nil
}

func (d *declarations) typeName(o *types.TypeName) string {
	if alias, ok := o.Type().(*types.Alias); ok && d.movedType(o) == nil {
		return fmt.Sprintf("type %s = %s\n", o.Name(), d.text(o, alias.Rhs()))
	}
	named := types.Unalias(o.Type()).(*types.Named)
	var parameters []string
	for p := range named.TypeParams().TypeParams() {
		parameters = append(parameters, p.Obj().Name()+" "+d.text(o, p.Constraint()))
	}
	text := "type " + o.Name()
	if len(parameters) > 0 {
		text += "[" + strings.Join(parameters, ", ") + "]"
	}
	if s, ok := named.Underlying().(*types.Struct); ok {
		text += " " + d.structure(o, s) + "\n"
	} else {
		text += " " + d.text(o, named.Underlying()) + "\n"
	}
	for m := range named.Methods() {
		if m.Exported() {
			text += fmt.Sprintf("func (%s) %s%s { panic(0) }\n", d.text(o, m.Signature().Recv().Type()), m.Name(), d.signature(o, m.Signature()))
		}
	}
	for m := range types.NewMethodSet(types.NewPointer(named)).Methods() {
		if s, ok := named.Underlying().(*types.Struct); ok && len(m.Index()) > 1 && m.Obj().Exported() && d.hasMovedMethods(s.Field(m.Index()[0])) {
			text += fmt.Sprintf("func (*%s) %s%s { panic(0) }\n", o.Name(), m.Obj().Name(), d.signature(o, m.Type().(*types.Signature)))
		}
	}
	return text
}

// hasMovedMethods reports whether a field embeds a type of another package under an unexported alias. While moved types are printed in
// their old package, so are the methods of that type, because their signatures name moved types.
func (d *declarations) hasMovedMethods(f *types.Var) bool {
	t := f.Type()
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	named, ok := types.Unalias(t).(*types.Named)
	return len(d.moved) > 0 && f.Embedded() && !f.Exported() && ok && named.Obj().Pkg() != f.Pkg()
}

// structure prints the fields that a user can name, and one that stands for the others.
func (d *declarations) structure(o *types.TypeName, s *types.Struct) string {
	text, hidden := "struct {\n", false
	for f := range s.Fields() {
		switch {
		case f.Embedded() && !d.hasMovedMethods(f):
			text += d.text(o, f.Type()) + "\n"
		case f.Exported():
			text += f.Name() + " " + d.text(o, f.Type()) + "\n"
		default:
			hidden = true
		}
	}
	switch {
	case hidden && types.Comparable(s):
		text += "_ int // unexported fields\n"
	case hidden:
		text += "_ func() // unexported fields, which can't be compared\n"
	}
	return text + "}"
}

// text prints a type as it is written in the package that declares in, and queues the names that it needs.
func (d *declarations) text(in types.Object, t types.Type) string {
	d.follow(t, map[types.Type]bool{})
	text := types.TypeString(t, func(p *types.Package) string {
		if p == in.Pkg() {
			return ""
		}
		names := d.imports[in.Pkg().Path()]
		if names[p.Path()] == "" {
			name := p.Name()
			for slices.Contains(slices.Collect(maps.Values(names)), name) || in.Pkg().Scope().Lookup(name) != nil {
				name += "_"
			}
			names[p.Path()] = name
		}
		return names[p.Path()]
	})
	for moved := range d.moved {
		if alias := in.Pkg().Scope().Lookup(moved[strings.LastIndex(moved, ".")+1:]); alias != nil && d.movedType(alias) != nil {
			to := d.movedType(alias)
			qualified := d.imports[in.Pkg().Path()][to.Pkg().Path()] + "." + to.Name()
			text = regexp.MustCompile(`(^|[^\w.])`+regexp.QuoteMeta(qualified)+`\b`).ReplaceAllString(text, "${1}"+alias.Name())
		}
	}
	return unnamed.ReplaceAllString(text, "")
}

// unnamed is what compiled packages call a result without a name.
var unnamed = regexp.MustCompile(`#rv[0-9]+ `)

// follow queues the module's names that a type mentions for printing.
func (d *declarations) follow(t types.Type, seen map[types.Type]bool) {
	if t == nil || seen[t] {
		return
	}
	seen[t] = true
	name := func(o *types.TypeName, arguments *types.TypeList) {
		if o.Pkg() != nil && strings.HasPrefix(o.Pkg().Path()+"/", d.module+"/") {
			d.waiting = append(d.waiting, o)
		}
		for a := range arguments.Types() {
			d.follow(a, seen)
		}
	}
	switch t := t.(type) {
	case *types.Named:
		name(t.Obj(), t.TypeArgs())
	case *types.Alias:
		name(t.Obj(), t.TypeArgs())
	case *types.Pointer:
		d.follow(t.Elem(), seen)
	case *types.Slice:
		d.follow(t.Elem(), seen)
	case *types.Array:
		d.follow(t.Elem(), seen)
	case *types.Chan:
		d.follow(t.Elem(), seen)
	case *types.Map:
		d.follow(t.Key(), seen)
		d.follow(t.Elem(), seen)
	case *types.Tuple:
		for v := range t.Variables() {
			d.follow(v.Type(), seen)
		}
	case *types.Signature:
		for p := range t.TypeParams().TypeParams() {
			d.follow(p.Constraint(), seen)
		}
		d.follow(t.Params(), seen)
		d.follow(t.Results(), seen)
	case *types.Struct:
		for f := range t.Fields() {
			d.follow(f.Type(), seen)
		}
	case *types.Interface:
		for e := range t.EmbeddedTypes() {
			d.follow(e, seen)
		}
		for m := range t.ExplicitMethods() {
			d.follow(m.Signature(), seen)
		}
	case *types.Union:
		for term := range t.Terms() {
			d.follow(term.Type(), seen)
		}
	}
}
