package compat

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDeclarations(t *testing.T) {
	source, dir := t.TempDir(), t.TempDir()
	for path, text := range map[string]string{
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
	} {
		path = filepath.Join(source, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := recordGo(source, dir); err != nil {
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
}
