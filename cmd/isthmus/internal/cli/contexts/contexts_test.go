package contexts

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"
)

func file(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "isthmus", "contexts.yaml")
	if text != "" {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

func content(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestChangesAtOnce: each of many concurrent changes is in the file afterwards, which only its owner can read.
func TestChangesAtOnce(t *testing.T) {
	path := file(t, "")
	var all sync.WaitGroup
	for i := range 50 {
		all.Go(func() {
			if err := Change(path, func(f *File) error { return f.Put(fmt.Sprint("c", i), Options{"control": {"a:1", "b:2"}}) }); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	f, err := Read(path)
	if err != nil || len(f.Names()) != 50 {
		t.Errorf("%d contexts are left, %v", len(f.Names()), err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the mode is %v, %v", info.Mode(), err)
	}
	if left, err := os.ReadDir(filepath.Dir(path)); err != nil || len(left) != 1 {
		t.Errorf("the folder has %v, %v", left, err)
	}
}

// TestEditedFile: changes keep the comments and the order of a file that somebody edits, and a link to it.
func TestEditedFile(t *testing.T) {
	target := file(t, "# mine\ncurrent: prod # careful\ncontexts:\n  prod:\n    # in Frankfurt\n    control: control.example:7400 # by VPN\n    login: open\n  lab: {control: [a:1, b:2]}\n  empty:\n")
	path := filepath.Join(t.TempDir(), "contexts.yaml")
	if err := os.Symlink(target, path); err != nil {
		t.Fatal(err)
	}
	err := Change(path, func(f *File) error {
		prod, err := f.Get("prod")
		if err != nil {
			return err
		}
		delete(prod, "login")
		prod["control"], prod["control-insecure"] = Values{"other.example:7400"}, Values{"true"}
		if err := f.Put("prod", prod); err != nil {
			return err
		}
		if err := f.Put("true", Options{"brokers": {"a:1"}}); err != nil {
			return err
		}
		if err := f.Delete("empty"); err != nil {
			return err
		}
		return f.Use("lab")
	})
	if err != nil {
		t.Fatal(err)
	}
	want := "# mine\ncurrent: lab # careful\ncontexts:\n  prod:\n    # in Frankfurt\n    control: other.example:7400 # by VPN\n    control-insecure: \"true\"\n" +
		"  lab: {control: ['a:1', 'b:2']}\n  \"true\":\n    brokers: a:1\n"
	if got := content(t, target); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
	f, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if lab, err := f.Get("lab"); err != nil || !reflect.DeepEqual(lab, Options{"control": {"a:1", "b:2"}}) || f.Current() != "lab" {
		t.Errorf("%v, %v, %s is in use", lab, err, f.Current())
	}
	if err := Change(path, func(f *File) error { return f.Delete("lab") }); err != nil {
		t.Fatal(err)
	}
	if f, err = Read(path); err != nil || f.Current() != "" {
		t.Errorf("a deleted context is in use: %q, %v", f.Current(), err)
	}
}

// TestFileAsPeopleSaveIt: the encodings that editors use work, and errors name their cause.
func TestFileAsPeopleSaveIt(t *testing.T) {
	plain := "current: prod\r\ncontexts:\r\n  prod:\r\n    control: a:1\r\n"
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(plain)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	for what, text := range map[string]string{"CRLF": plain, "BOM": "\ufeff" + plain, "UTF-16": string(wide)} {
		path := file(t, text)
		if err := Change(path, func(f *File) error { return f.Put("lab", Options{"control": {"b:1"}}) }); err != nil {
			t.Errorf("%s: %v", what, err)
			continue
		}
		if got, want := content(t, path), "current: prod\ncontexts:\n  prod:\n    control: a:1\n  lab:\n    control: b:1\n"; got != want {
			t.Errorf("%s: %q", what, got)
		}
	}
	for text, want := range map[string]string{
		"contexts:\n\tprod: {}":                        "tab",
		"contexts:\n  prod: {control: {a: b}}":         "line 2: write a value",
		"contexts:\n  prod: {control: }":               "prod: option control has no value",
		"contexts: {prod: {control: “a:1”}}":           "typographic quotes",
		"contexst: {}":                                 "contexst",
		"contexts:\n  prod: {}\n  prod: {}":            "already defined",
		"contexts:\n  prod: {control: \x00a}":          "zero bytes",
		strings.Repeat("#", 2<<20):                     "larger than",
		"contexts: {prod: {control: a, control: [b]}}": "already defined",
	} {
		path := file(t, text)
		if _, err := Read(path); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%.60q: %v, want %q", text, err, want)
		}
		if err := Change(path, func(f *File) error { return f.Use("") }); err == nil || content(t, path) != text {
			t.Errorf("%.60q: a change overwrites it (%v)", text, err)
		}
	}
}

func TestNames(t *testing.T) {
	path := file(t, "contexts: {prod: {}}\n")
	for _, name := range []string{"", "-x", "a b", "a\n"} {
		if err := Change(path, func(f *File) error { return f.Put(name, nil) }); err == nil {
			t.Errorf("%q is a name", name)
		}
	}
	f, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Get("prdo"); err == nil || !strings.Contains(err.Error(), "did you mean prod?") {
		t.Error(err)
	}
	if _, err := Read(filepath.Dir(path)); err == nil {
		t.Error("a folder is read")
	}
	if f, err := Read(path + ".none"); err != nil || len(f.Names()) > 0 {
		t.Errorf("without a file: %v, %v", f, err)
	}
	if _, err := os.Stat(path + ".none"); err == nil || !errors.Is(err, fs.ErrNotExist) {
		t.Error("reading creates the file")
	}
}
