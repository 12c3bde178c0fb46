package formats

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/avro"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsonschema"
	"github.com/isthmusdata/isthmus/internal/schema/formats/jsontree"
	"github.com/isthmusdata/isthmus/internal/schema/formats/protobuf"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Load reads a .avsc, .proto or .json file with the files that it imports, and checks that they parse.
func Load(path string) (*schemapb.Bundle, error) { return LoadBelow("", path) }

// LoadBelow is Load, and refuses files outside a folder, unless that is empty.
func LoadBelow(folder, path string) (*schemapb.Bundle, error) {
	l := loader{below: folder, top: filepath.Dir(path), loaded: map[string]*schemapb.Schema{}}
	if l.kind = map[string]string{".avsc": schema.Avro, ".proto": schema.Protobuf, ".json": schema.JSON}[strings.ToLower(filepath.Ext(path))]; l.kind == "" {
		return nil, fmt.Errorf("%s: the name must end with .avsc for Avro, .proto for Protobuf or .json for JSON Schema", path)
	}
	root, err := l.load(filepath.Clean(path))
	if err != nil {
		return nil, err
	}
	root.Id = 0
	b := &schemapb.Bundle{Schema: root, Imports: l.order[:len(l.order)-1]}
	if _, err := Parse(b); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

type loader struct {
	kind, top string
	below     string
	loaded    map[string]*schemapb.Schema // nil while its imports are loaded
	order     []*schemapb.Schema
}

func (l *loader) load(file string) (*schemapb.Schema, error) {
	switch s, seen := l.loaded[file]; {
	case s != nil:
		return s, nil
	case seen:
		return nil, fmt.Errorf("%s imports itself, directly or not", file)
	case len(l.loaded) > schema.MaxReferences:
		return nil, fmt.Errorf("%s: a schema can import at most %d files", file, schema.MaxReferences)
	}
	if err := l.checkBelow(file); err != nil {
		return nil, err
	}
	l.loaded[file] = nil
	raw, err := userfile.Read(file, schema.MaxBytes)
	if err != nil {
		return nil, err
	}
	if raw, err = userfile.Decode(raw); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	s := &schemapb.Schema{Text: strings.ReplaceAll(string(raw), "\r\n", "\n")}
	names, err := l.imports(s.Text)
	if err != nil {
		if _, cause := userfile.Text(raw); cause != nil { // it names a wrong encoding
			err = cause
		}
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if l.stray(file, s.Text) {
		return nil, fmt.Errorf(`%s is outside the schema's folder: if it is a schema, give it "$schema"`, file)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if len(name) > schema.MaxNameBytes {
			return nil, fmt.Errorf("%s: the import %.100q has more than %d bytes", file, name, schema.MaxNameBytes)
		}
		found := l.find(filepath.Dir(file), name)
		if (found == "" && l.kind == schema.Protobuf && protobuf.BuiltIn(name)) || (l.kind == schema.Avro && (found == "" || found == file)) {
			continue // another import or a later line may define an Avro type. If none does, Parse names the field
		} else if found == "" {
			return nil, fmt.Errorf("%s imports %.100q, and there is no such file beside it", file, name)
		}
		imported, err := l.load(found)
		if err != nil {
			return nil, err
		}
		s.References = append(s.References, &schemapb.Reference{Name: name, Id: imported.Id})
	}
	l.loaded[file], l.order = s, append(l.order, s)
	s.Id, s.Type = int32(len(l.order)), l.kind
	return s, nil
}

// stray guards against a $ref to a private file. Almost any JSON object is a valid schema, and would be published.
func (l *loader) stray(file, text string) bool {
	if inside, err := filepath.Rel(l.top, file); l.kind != schema.JSON || (err == nil && filepath.IsLocal(inside)) {
		return false
	}
	v, err := jsontree.Parse(text, nil)
	return err != nil || !strings.Contains(v.Get("$schema").Str(), "json-schema.org/")
}

func (l *loader) checkBelow(file string) (err error) {
	if l.below == "" {
		return nil
	}
	paths := []string{l.below, file}
	for i := range paths {
		if paths[i], err = filepath.EvalSymlinks(paths[i]); err != nil {
			return err
		}
	}
	if rest, err := filepath.Rel(paths[0], paths[1]); err != nil || !filepath.IsLocal(rest) {
		return fmt.Errorf("%s is outside the folder %s: move it there", file, l.below)
	}
	return nil
}

func (l *loader) imports(text string) (names []string, err error) {
	defer refuse(&err)
	if l.kind == schema.JSON && len(l.loaded) == 1 { // people keep Avro in .json files too
		if v, err := jsontree.ParseCommented(text); err == nil && v.Get("type").Str() == "record" {
			l.kind = schema.Avro
		}
	}
	switch l.kind {
	case schema.Avro:
		return avro.Imports(text)
	case schema.JSON:
		return jsonschema.Imports(text)
	}
	return protobuf.Imports(text)
}

// find returns the file for an import, or "".
func (l *loader) find(dir, name string) string {
	candidates := []string{filepath.Join(dir, name), filepath.Join(dir, path.Base(name))}
	switch l.kind {
	case schema.Avro:
		entries, _ := os.ReadDir(dir) // a folder that can't be listed offers nothing
		for _, stem := range []string{name, name[strings.LastIndexByte(name, '.')+1:]} {
			if i := slices.IndexFunc(entries, func(e os.DirEntry) bool { return strings.EqualFold(e.Name(), stem+".avsc") }); i >= 0 {
				return filepath.Join(dir, entries[i].Name())
			}
		}
		return ""
	case schema.Protobuf: // imports start at the root of a tree, which may be above the first file
		for up := range strings.Count(name, "/") + 1 {
			candidates = slices.Insert(candidates, up, filepath.Join(l.top, strings.Repeat("../", up), name))
		}
	}
	for _, file := range candidates {
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
			return file
		}
	}
	return ""
}
