package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func surfaceOf(lines string) Surface {
	s := Surface{}
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		s[strings.TrimSpace(line)] = true
	}
	return s
}

func TestDifferences(t *testing.T) {
	released := surfaceOf(`
		json topic list: [].name string
		json topic list: [].partitions number
		exit topic nosuch: 2
		http control GET /healthz: 200 text/plain
		metric prod isthmus_x_total{code} counter
		input policy share string
		input policy role object
		output policy json
		demand policy region`)
	present := surfaceOf(`
		json topic list: [].name string
		json topic list: [].partitions string
		json topic list: [].id string
		exit topic nosuch: 1
		metric prod isthmus_x_total{error} counter
		input policy share string
		input policy role object
		demand policy share
		demand policy role.name
		demand later name`)
	var got []string
	for _, b := range differences(released, present) {
		got = append(got, b.Line+" "+b.Found)
	}
	want := []string{
		"demand policy role.name callers must give it now: give it a default",
		"demand policy share callers must give it now: give it a default",
		"json topic list: [].partitions number is now string",
		"exit topic nosuch: 2 is now 1",
		"http control GET /healthz: 200 text/plain is gone",
		"metric prod isthmus_x_total{code} counter is gone",
		"output policy json is gone",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestExceptions(t *testing.T) {
	path := filepath.Join(t.TempDir(), "exceptions.txt")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("# what this file is\n\nexit topic list: 2 # it was 1 by mistake\r\njson cost* # nobody can have read it\nflag x # unused\n")
	exceptions, err := readExceptions(path)
	if err != nil {
		t.Fatal(err)
	}
	left := excuse([]Break{{Line: "exit topic list: 2"}, {Line: "json cost: .all number"}, {Line: "exit topic list: 22"}}, exceptions)
	if len(left) != 1 || left[0].Line != "exit topic list: 22" {
		t.Errorf("left: %v", left)
	}
	if exceptions[0].reason != "it was 1 by mistake" || !exceptions[0].used || !exceptions[1].used || exceptions[2].used {
		t.Errorf("exceptions: %+v %+v %+v", *exceptions[0], *exceptions[1], *exceptions[2])
	}
	write("exit topic list: 2\n")
	if _, err := readExceptions(path); err == nil || !strings.Contains(err.Error(), "no reason") {
		t.Errorf("an exception without a reason: %v", err)
	}
}

func TestShapes(t *testing.T) {
	s := Surface{}
	s.addJSON("json x:", `{"name": "a", "by": {"17": true}, "list": [{"n": 1}, {"n": null, "m": 2}]}`+"\n"+`{"more": "b"}`)
	want := surfaceOf(`
		json x: . object
		json x: .name string
		json x: .by. object
		json x: .by.N boolean
		json x: .list[] array
		json x: .list[]. object
		json x: .list[].n number
		json x: .list[].m number
		json x: .more string`)
	if !slices.Equal(s.lines(), want.lines()) {
		t.Errorf("got:\n%s", strings.Join(s.lines(), "\n"))
	}
}

func TestLost(t *testing.T) {
	parse := func(text string) (v any) {
		if err := json.Unmarshal([]byte(text), &v); err != nil {
			t.Fatal(err)
		}
		return v
	}
	old := parse(`{"a": 1, "b": [1, 2], "c": {"d": "x"}, "lag_seconds": 4}`)
	if got := lost(old, parse(`{"a": 1, "b": [1, 2, 3], "c": {"d": "x", "e": 1}}`), ""); len(got) > 0 {
		t.Errorf("more than before: %q", got)
	}
	got := lost(old, parse(`{"a": 2, "b": [1], "c": null}`), "")
	if want := []string{".a was 1 and is now 2", ".b[1] is gone", ".c.d is gone"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
