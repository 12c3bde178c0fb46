package sim

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// mutantPackage switches mutants on and off.
const mutantPackage = "github.com/isthmusdata/isthmus/internal/test/sim/mutant"

// Overlay writes copies of source files with their mutants into dir, and a list of them for go build -overlay PATH. It
// reports all mutants that no longer fit the code at once.
func Overlay(root, dir string, mutants []Mutant) (path string, err error) {
	root, err = filepath.Abs(root)
	if err != nil {
		return "", fmt.Errorf("find the repository: %w", err)
	}
	var faults []error
	replace := map[string]string{}
	for _, file := range filesOf(mutants) {
		source := filepath.Join(root, filepath.FromSlash(file))
		text, err := os.ReadFile(source)
		if err != nil {
			faults = append(faults, fmt.Errorf("read the source file of a mutant: %w", err))
			continue
		}
		broken, err := mutate(file, string(text), mutants)
		if err != nil {
			faults = append(faults, err)
			continue
		}
		target := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(target, []byte(broken), 0o644); err != nil {
			return "", fmt.Errorf("write %s with its mutants: %w", file, err)
		}
		replace[source] = target
	}
	if err := errors.Join(faults...); err != nil {
		return "", err
	}
	text, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return "", fmt.Errorf("encode the overlay: %w", err)
	}
	path = filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(path, text, 0o644); err != nil {
		return "", fmt.Errorf("write the overlay: %w", err)
	}
	return path, nil
}

func filesOf(mutants []Mutant) []string {
	var files []string
	for _, m := range mutants {
		if !slices.Contains(files, m.File) {
			files = append(files, m.File)
		}
	}
	return files
}

// edit is a mutant and the position of its text.
type edit struct {
	Mutant
	at int
}

// mutate puts all mutants of a file into its text. Line numbers stay the same where New has as many lines as Old.
func mutate(file, text string, mutants []Mutant) (string, error) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution)
	if err != nil {
		return "", fmt.Errorf("parse the source file of a mutant: %w", err)
	}
	var edits []edit
	var faults []error
	for _, m := range mutants {
		if m.File != file {
			continue
		}
		at, err := m.find(parsed, text)
		if err != nil {
			faults = append(faults, fmt.Errorf("mutant %s: %w: the code has changed, and so must the mutant", m.Name, err))
			continue
		}
		edits = append(edits, edit{m, at})
	}
	slices.SortFunc(edits, func(a, b edit) int { return cmp.Compare(b.at, a.at) })
	for i, e := range edits {
		if i > 0 && e.at+len(e.Old) > edits[i-1].at {
			faults = append(faults, fmt.Errorf("mutants %s and %s break the same text of %s", e.Name, edits[i-1].Name, file))
		}
	}
	if err := errors.Join(faults...); err != nil {
		return "", err
	}
	for _, e := range edits { // from the end, so that earlier positions stay valid
		on := fmt.Sprintf("mutant.Is(%q)", e.Name)
		text = text[:e.at] + strings.ReplaceAll(e.New, "$on", on) + text[e.at+len(e.Old):]
	}
	return imported(file, text)
}

// find returns the position of the mutant's text.
func (m *Mutant) find(parsed *ast.File, text string) (int, error) {
	for _, d := range parsed.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || functionName(f) != m.In {
			continue
		}
		begin := int(f.Pos() - parsed.FileStart)
		body := text[begin : f.End()-parsed.FileStart]
		if n := strings.Count(body, m.Old); n != 1 {
			return 0, fmt.Errorf("%s in %s contains %q %d times, not once", m.In, m.File, m.Old, n)
		}
		return begin + strings.Index(body, m.Old), nil
	}
	return 0, fmt.Errorf("%s has no function %s", m.File, m.In)
}

// functionName is the name of a function, or T.name or (*T).name of a method, without type parameters.
func functionName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	of := f.Recv.List[0].Type
	star, pointer := of.(*ast.StarExpr)
	if pointer {
		of = star.X
	}
	if generic, ok := of.(*ast.IndexExpr); ok {
		of = generic.X
	}
	if pointer {
		return fmt.Sprintf("(*%s).%s", of, f.Name.Name)
	}
	return fmt.Sprintf("%s.%s", of, f.Name.Name)
}

// imported imports mutantPackage, on the line of the package clause.
func imported(file, text string) (string, error) {
	set := token.NewFileSet()
	parsed, err := parser.ParseFile(set, file, text, parser.SkipObjectResolution)
	if err != nil {
		return "", fmt.Errorf("mutants of %s make no Go: %w", file, err)
	}
	at := set.Position(parsed.Name.End()).Offset
	return text[:at] + fmt.Sprintf("; import %q", mutantPackage) + text[at:], nil
}
