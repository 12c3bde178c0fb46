package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDeclarations(t *testing.T) {
	dir := t.TempDir()
	source := writeModule(t, map[string]string{
		"go.mod": "module example.com/m\n\ngo 1.26\n",
		"a/a.go": `package a

import (
	"example.com/m/internal/b"
	"time"
)

const Wait = 3 * time.Second
const Name = "x"

var ErrGone error = gone{}

type gone struct{}

func (gone) Error() string { return "gone" }

type Set[K comparable] struct {
	Size int
	all  map[K]bool
}

func (s *Set[K]) Has(k K) (bool, error) { return s.all[k], nil }
func (s *Set[K]) hidden()               {}

type Store interface{ Get(key string) (b.Value, bool) }

func Open(b string, more ...string) Store { return nil }
`,
		"internal/b/b.go": "package b\n\ntype Value struct{ n int }\n\nfunc Unused() {}\n",
	})
	if err := recordGo(source, dir, everything); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"a/api.go": `package a

import b "example.com/m/internal/b"
import time "time"

var ErrGone error

const Name = "x"

func Open(b string, more ...string) Store { panic(0) }

type Set[K comparable] struct {
	Size int
	_    func() // unexported fields, which can't be compared
}

func (*Set[K]) Has(k K) (bool, error) { panic(0) }

type Store interface {
	Get(key string) (b.Value, bool)
}

const Wait time.Duration = 3000000000
`,
		"internal/b/api.go": `package b

type Value struct {
	_ int // unexported fields
}
`,
	} {
		got, err := os.ReadFile(filepath.Join(dir, path))
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != want {
			t.Errorf("%s:\n%s\nwant:\n%s", path, got, want)
		}
	}

	// Pruning a record keeps the changed names, and the types that they refer to.
	pruned := t.TempDir()
	if err := copyFile(filepath.Join(source, "go.mod"), filepath.Join(dir, "go.mod")); err != nil {
		t.Fatal(err)
	}
	if err := recordGo(dir, pruned, changed([]Break{{Line: "go ./a.Open"}, {Line: "go ./a.Name"}})); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(filepath.Join(pruned, "a/api.go"))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"func Open": true, "const Name": true, "type Store": true, "type Set": false, "const Wait": false} {
		if strings.Contains(string(got), name) != want {
			t.Errorf("%s is in the pruned record: %t, want %t:\n%s", name, !want, want, got)
		}
	}
}

// A moved type is printed with its current fields and methods, so apidiff still notices if one of them is gone.
func TestMovedTypesArePrintedInTheirOldPackage(t *testing.T) {
	dir := t.TempDir()
	source := writeModule(t, map[string]string{
		"go.mod": "module example.com/m\n\ngo 1.26\n",
		"a/a.go": "package a\n\nimport \"example.com/m/b\"\n\ntype Old = b.New\n\nfunc Open() *b.New { return nil }\n",
		"b/b.go": "package b\n\ntype New struct{ Size int }\n\nfunc (n *New) Next() *New { return n }\n",
	})
	if err := newDeclarations(map[string]bool{"a.Old": true}).record(source, dir, everything, "./a"); err != nil {
		t.Fatal(err)
	}
	const want = `package a

type Old struct {
	Size int
}

func (*Old) Next() *Old { panic(0) }

func Open() *Old { panic(0) }
`
	if got, err := os.ReadFile(filepath.Join(dir, "a/api.go")); err != nil || string(got) != want {
		t.Errorf("got %v:\n%s\nwant:\n%s", err, got, want)
	}
}

// writeModule writes files into a new folder, and returns it.
func writeModule(t *testing.T, files map[string]string) string {
	t.Helper()
	source := t.TempDir()
	for path, text := range files {
		path = filepath.Join(source, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return source
}

// The methods that a type gains from a hidden, embedded type of another package are printed as its own, so apidiff notices if one is gone.
func TestMovedMethodsArePrintedAtTheirOldType(t *testing.T) {
	dir := t.TempDir()
	source := writeModule(t, map[string]string{
		"go.mod": "module example.com/m\n\ngo 1.26\n",
		"a/a.go": "package a\n\nimport \"example.com/m/b\"\n\ntype Old = b.New\n\nconst None = b.None\n\ntype reader = b.Reader\n\ntype State struct{ reader }\n",
		"b/b.go": "package b\n\ntype New int\n\nconst None New = 0\n\ntype Reader struct{}\n\nfunc (r *Reader) First() *New { return nil }\n",
	})
	if err := newDeclarations(map[string]bool{"a.Old": true, "a.None": true}).record(source, dir, everything, "./a"); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"func (*State) First() *Old { panic(0) }", "const None Old = 0"} {
		if got, err := os.ReadFile(filepath.Join(dir, "a/api.go")); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("got %v:\n%s\nwant it to have:\n%s", err, got, want)
		}
	}
}

func TestARecordFollowsInternalPackagesThatMoved(t *testing.T) {
	old := writeModule(t, map[string]string{
		"a/api.go":            `import b "m/internal/b"; import c "m/internal/c"`,
		"internal/b/api.go":   "package b",
		"internal/c/api.go":   "package c",
		"internal/d/api.go":   "package d // gone",
		"internal/x/d/api.go": "package d",
	})
	source := writeModule(t, map[string]string{"a/a.go": "", "internal/x/b/b.go": "", "internal/x/c/c.go": "", "internal/y/c/c.go": "", "internal/x/d/d.go": ""})
	if err := followInternal(old, source, "m"); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		"a/api.go":            `import b "m/internal/x/b"; import c "m/internal/c"`,
		"internal/x/b/api.go": "package b",
		"internal/c/api.go":   "package c",
		"internal/x/d/api.go": "package d",
	} {
		if got, err := os.ReadFile(filepath.Join(old, file)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", file, got, err)
		}
	}
}
