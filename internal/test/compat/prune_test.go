package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestPruningKeepsWhatTheLaterReleaseLacks(t *testing.T) {
	const common = `
		command isthmus agent
		command isthmus topic create NAME
		flag isthmus topic create --partitions int 1
		option isthmus agent --kafka string :9092
		json topic list: [].name string
		input same name string
		demand same name
		input relaxed name string
		input stricter name string
		input smaller name string
		demand smaller name
		output smaller arn`
	earlier := surfaceOf(common + `
		option isthmus agent --validate string headers
		exit topic nosuch: 1
		demand relaxed name
		input smaller tags map`)
	later := surfaceOf(common + `
		option isthmus agent --validate string records
		exit topic nosuch: 2
		json topic list: [].id string
		demand stricter name`)
	pruned := earlier.without(later)
	want := surfaceOf(`
		command isthmus agent
		option isthmus agent --validate string headers
		exit topic nosuch: 1
		input stricter name string
		input smaller name string
		input smaller tags map
		demand smaller name`)
	if !slices.Equal(pruned.lines(), want.lines()) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(pruned.lines(), "\n"), strings.Join(want.lines(), "\n"))
	}
	if before, after := differences(earlier, later), differences(pruned, later); len(before) == 0 || !slices.Equal(before, after) {
		t.Errorf("the later release breaks %v before pruning, and %v after it", before, after)
	}
}

func TestChangedSelectsDeclarations(t *testing.T) {
	for line, want := range map[string][]string{
		"go ./control.Rules":                        {"Rules"},
		"go ./control.State.Size":                   {"State"},
		"go ./control.(*State).Open":                {"State"},
		"go ./control.State.Open, method set of *T": {"State"},
		"go ./control/raft.State":                   nil,
		"go ./internal/topic.Topic.Name":            {"Rules", "State"},
		"go ./control.hidden.Field":                 {"Rules", "State"},
		"go package example.com/m/control/desk":     {"Rules", "State"},
	} {
		selected := changed([]Break{{Line: line}})
		if got := slices.DeleteFunc([]string{"Rules", "State"}, func(name string) bool { return !selected("control", name) }); !slices.Equal(got, want) {
			t.Errorf("%s selects %v, want %v", line, got, want)
		}
	}
}

// TestRecordsArePruned also checks that the parts which a record may lack are in at least one of them.
func TestRecordsArePruned(t *testing.T) {
	releases, err := readReleases("testdata")
	if err != nil {
		t.Fatal(err)
	}
	owner := map[string]string{}
	for _, r := range releases {
		for line := range r.surface {
			if other, ok := owner[line]; ok && !strings.HasPrefix(line, "command ") && moduleOf(line) == "" {
				t.Fatalf("%s and %s both have: %s", other, r.name, line)
			}
			owner[line] = r.name
		}
	}
	for _, part := range []string{clusterFile, apiFolder + "/" + protoFiles, apiFolder + "/produce/api.go"} {
		if found, err := filepath.Glob("testdata/*/" + part); err != nil || len(found) == 0 {
			t.Errorf("no record has %s: %v", part, err)
		}
	}
}
