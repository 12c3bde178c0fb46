package protobuf

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/protoutil"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/bufbuild/protocompile/sourceinfo"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
)

// rootName is what Confluent's clients call the file that nothing imports.
const rootName = "default"

// compile compiles the text with the name rootName, and those that it imports.
func compile(texts map[string]string, m *meter) (*protoregistry.Files, error) {
	l := loader{texts: texts, meter: m, found: map[string]*protocompile.SearchResult{}, public: map[string]int{}}
	if err := l.load(rootName); err != nil {
		return nil, err
	}
	compiler := protocompile.Compiler{Resolver: &l, MaxParallelism: 1, SourceInfoMode: protocompile.SourceInfoStandard}
	linked, err := compiler.Compile(context.Background(), rootName)
	if err != nil {
		return nil, placed(err)
	}
	files := new(protoregistry.Files)
	return files, register(files, linked[0])
}

// register builds descriptors anew. The compiler's own are larger, and search fields one by one.
func register(files *protoregistry.Files, f protoreflect.FileDescriptor) error {
	if known, _ := files.FindFileByPath(f.Path()); known != nil {
		return nil
	}
	for i := range f.Imports().Len() {
		if err := register(files, f.Imports().Get(i).FileDescriptor); err != nil {
			return err
		}
	}
	if found, err := standard(f.Path()); err == nil {
		return files.RegisterFile(found.Desc)
	}
	d := protoutil.ProtoFromFileDescriptor(f)
	if info := d.SourceCodeInfo; info != nil {
		info.Location = slices.DeleteFunc(info.Location, func(l *descriptorpb.SourceCodeInfo_Location) bool {
			return l.LeadingComments == nil && l.TrailingComments == nil
		})
	}
	built, err := protodesc.NewFile(d, files)
	if err != nil {
		return err
	}
	return files.RegisterFile(built)
}

func in(name string, err error) error {
	if name == rootName {
		return err
	}
	return fmt.Errorf("in %.100q: %w", name, err)
}

func placed(err error) error {
	if e, ok := errors.AsType[reporter.ErrorWithPos](err); ok {
		at := e.GetPosition()
		if err = e.Unwrap(); at.Line > 0 {
			err = fmt.Errorf("line %d, column %d: %w", at.Line, at.Col, err)
		}
		return in(at.Filename, err)
	}
	return err
}

// loader parses all files before the compiler starts, which would start a goroutine for each import, whether it exists or not.
type loader struct {
	texts  map[string]string
	meter  *meter
	found  map[string]*protocompile.SearchResult // nil while a file's imports are loaded
	public map[string]int                        // the steps to search for a name behind a file, along each path of public imports
}

func (l *loader) FindFileByPath(name string) (protocompile.SearchResult, error) {
	if found := l.found[name]; found != nil {
		return *found, nil
	}
	return standard(name)
}

func (l *loader) load(name string) error {
	if _, err := standard(name); err == nil || l.found[name] != nil {
		return nil
	}
	if _, open := l.found[name]; open {
		return fmt.Errorf("the import %.100q leads back to itself", name)
	}
	l.found[name] = nil
	text, given := l.texts[name]
	if !given {
		text = common(name)
	}
	before := l.meter.tokens
	tree, imports, err := parseText(name, text, l.meter)
	if err != nil {
		return err
	}
	tokens, steps := l.meter.tokens-before, 0
	for _, next := range slices.Sorted(maps.Keys(imports)) {
		if l.texts[next] == "" && !BuiltIn(next) {
			return in(name, fmt.Errorf("the import %.100q is not built in, and no reference has that name", next))
		}
		if err := l.load(next); err != nil {
			return err
		}
		step := len(imports) + l.public[next] // the compiler finds each import by reading the list of imports
		steps += step
		l.public[name]++
		if imports[next].Public != nil {
			l.public[name] += visitSteps + step
		}
	}
	if l.meter.searches += tokens * steps; l.meter.searches > maxSearches && !l.meter.stored {
		return in(name, fmt.Errorf("the text is too long for its %d imports and the paths of public imports behind them: split it, or import less", len(imports)))
	}
	l.found[name] = &protocompile.SearchResult{AST: tree}
	if strings.Contains(text, "map_entry") {
		result, err := parser.ResultFromAST(tree, false, reporter.NewHandler(nil))
		if err != nil {
			return placed(err)
		}
		if d := result.FileDescriptorProto(); markEntries(d.MessageType) {
			d.SourceCodeInfo = sourceinfo.GenerateSourceInfo(tree, nil)
			l.found[name] = &protocompile.SearchResult{Proto: d}
		}
	}
	return nil
}

// spellsEntries reports whether a text has the entries of maps as messages. A field such as sitemap_entry doesn't count.
var spellsEntries = regexp.MustCompile(`\boption\s+map_entry\s*=\s*true\b`).MatchString

// markEntries interprets the option map_entry. Confluent's Java client spells maps with it, and the compiler allows that only in descriptors.
func markEntries(messages []*descriptorpb.DescriptorProto) (found bool) {
	for _, m := range messages {
		for _, o := range m.GetOptions().GetUninterpretedOption() {
			if o.Name[0].GetNamePart() == "map_entry" && o.GetIdentifierValue() == "true" {
				m.Options, found = &descriptorpb.MessageOptions{MapEntry: new(true)}, true
			}
		}
		for _, f := range m.Field {
			f.Label = f.GetLabel().Enum()
		}
		found = markEntries(m.NestedType) || found
	}
	return found
}

func parseText(name, text string, m *meter) (tree *ast.FileNode, imports map[string]*ast.ImportNode, err error) {
	if err := m.measure(text); err != nil {
		return nil, nil, in(name, err)
	}
	if tree, err = parser.Parse(name, strings.NewReader(text), reporter.NewHandler(nil)); err != nil {
		return nil, nil, placed(err)
	}
	imports = map[string]*ast.ImportNode{}
	for _, declaration := range tree.Decls {
		if node, ok := declaration.(*ast.ImportNode); ok {
			imports[node.Name.AsString()] = node
		}
	}
	return tree, imports, nil
}

// Imports returns the files that a text imports, except those that are built in. Ids of schemas hash users' copies of variant.proto.
func Imports(text string) ([]string, error) {
	_, imports, err := parseText(rootName, text, new(meter))
	return slices.DeleteFunc(slices.Sorted(maps.Keys(imports)), func(name string) bool { return BuiltIn(name) && name != "confluent/type/variant.proto" }), err
}
