package compat

import (
	"os"
	"slices"
	"testing"
)

// The second comparison replaces the first, so it must find the real breaks again, also in packages where nothing has moved.
func TestAMovedTypeHidesNoBreak(t *testing.T) {
	tools := t.TempDir()
	if _, err := tool(t.Context(), ".", "go", "build", "-o", tools, "golang.org/x/exp/cmd/apidiff"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", tools+string(os.PathListSeparator)+os.Getenv("PATH"))

	const module = "module example.com/m\n\ngo 1.26\n"
	released := writeModule(t, map[string]string{
		"go.mod": module,
		"a/a.go": `package a; type Old struct{ Kept, Lost int }`,
		"c/c.go": `package c; import "example.com/m/a"; func Kept(a.Old) {}; func Lost() {}; const Same, Part = 0.1, 0.5; type Key struct{ n int }`,
		"d/d.go": `package d; func Lost() {}`,
	})
	source := writeModule(t, map[string]string{
		"go.mod": module,
		"go.sum": "",
		"a/a.go": `package a; import "example.com/m/b"; type Old = b.New`,
		"b/b.go": `package b; type New struct{ Kept int }`,
		"c/c.go": `package c; import "example.com/m/a"; func Kept(a.Old) {}; const Same, Part = 0.1, 0.25; type Key struct{ n []int }`,
	})
	record := writeModule(t, map[string]string{"go.mod": module})
	if err := recordGo(released, record, everything); err != nil {
		t.Fatal(err)
	}
	api, err := exportAPI(t.Context(), source)
	if err != nil {
		t.Fatal(err)
	}
	defer api.remove()
	breaks, err := api.checkGo(t.Context(), record)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, b := range breaks {
		got = append(got, b.Line)
	}
	slices.Sort(got)
	if want := []string{"go ./a.Old.Lost", "go ./c.Key", "go ./c.Lost", "go ./c.Part", "go package example.com/m/d"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %q", breaks, want)
	}
}
