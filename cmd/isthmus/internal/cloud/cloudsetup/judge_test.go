//go:build e2e

package cloudsetup

import (
	"encoding/json"
	"go/scanner"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/standin/cloudtools"
)

// judged is a case of testdata/judge.py.
type judged struct {
	cloudtools.Call
	Mention bool `json:"mention"`

	refusal string // what the program must say; empty: it must accept the command
}

// TestRealPrograms lets gcloud and az parse what the scripts have called in the other tests, and what messages and the manual name.
// They must also print the stand-ins' answers as those do. scripts/cloud-tools.sh runs it.
func TestRealPrograms(t *testing.T) {
	for _, scenario := range []func(*testing.T){
		TestScriptsStopAtEveryError, TestANarrowerGrantTakesAccessAway, TestTrustIsReplaced, TestOnlyOneAppHasAccess, TestIdentitiesOfOtherOrganisations,
		TestClosingTakesOnlyTheContainer, TestADisabledAccountIsNotReady,
	} {
		scenario(t)
	}
	cases := written(t)
	for _, tools := range allTools {
		for _, c := range tools.Calls() {
			cases = append(cases, judged{Call: c})
		}
	}
	for line, refusal := range map[string]string{
		"gcloud storage buckets get-iam-policy gs://orders --filter x": "--filter", "gcloud iam roles create": "must be specified",
		"az ad app list --show-ours": "--show-ours", "az ad sp create": "--id", "az ad app list --query [?": "query",
	} {
		cases = append(cases, judged{Call: cloudtools.Call{Args: strings.Fields(line)}, refusal: refusal})
	}
	for line, refusal := range map[string]string{
		"gcloud iam roles list --nothing": "--nothing", "gcloud iam rules list": "no such", "az ad sp show --nothing": "--nothing", "az ad nothing": "no such",
	} {
		cases = append(cases, judged{Call: cloudtools.Call{Args: strings.Fields(line)}, Mention: true, refusal: refusal})
	}
	for _, program := range []string{"gcloud", "az"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			distinct := map[string]judged{}
			for _, c := range cases {
				if c.Args[0] == program {
					distinct[string(must(json.Marshal(c))(t))] = c
				}
			}
			var own []judged
			for _, key := range slices.Sorted(maps.Keys(distinct)) {
				own = append(own, distinct[key])
			}
			judge(t, program, own)
		})
	}
}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func judge(t *testing.T, program string, cases []judged) {
	python, dir := os.Getenv("ISTHMUS_PYTHON_OF_"+strings.ToUpper(program)), t.TempDir()
	if python == "" {
		t.Fatal("run make cloud-tools")
	}
	in, out := filepath.Join(dir, "cases"), filepath.Join(dir, "answers")
	must(0, os.WriteFile(in, must(json.Marshal(cases))(t), 0o600))(t)
	cmd := exec.Command(python, "testdata/judge.py", program, in, out)
	cmd.Env = append(os.Environ(), "HOME="+dir, "CLOUDSDK_CONFIG="+dir, "AZURE_CONFIG_DIR="+dir)
	if said, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	var answers []struct{ Error, Printed string }
	must(0, json.Unmarshal(must(os.ReadFile(out))(t), &answers))(t)
	for i, c := range cases {
		switch a := answers[i]; {
		case (a.Error == "") != (c.refusal == "") || !strings.Contains(a.Error, c.refusal):
			t.Errorf("%q: %q, want %q", c.Args, a.Error, c.refusal)
		case c.Resource != nil && !samePrint(a.Printed, c.Printed):
			t.Errorf("%q prints %q, but the stand-in %q", c.Args, a.Printed, c.Printed)
		}
	}
	t.Logf("%s has judged %d commands", program, len(cases))
}

// samePrint compares JSON by value, and lines without those that are empty or have only empty columns, which scripts ignore.
func samePrint(a, b string) bool {
	var x, y any
	if json.Unmarshal([]byte(a), &x) == nil && json.Unmarshal([]byte(b), &y) == nil {
		return reflect.DeepEqual(x, y)
	}
	return strings.Trim(a, ",\n") == strings.Trim(b, ",\n")
}

var (
	// mention is a program's name and what follows, to the end of its clause.
	mention = regexp.MustCompile("(?:^|[\\s(`])((?:gcloud|az)\\s+[a-z][^`(),;|\"]*)")
	// prose are the words after a program's name with which a sentence goes on.
	prose        = []string{"or", "and", "parse", "only", "is", "prints"}
	substitution = regexp.MustCompile(`\$\(((?:[^()']|'[^']*')*)\)`)
)

// written returns the commands in the blocks of all pages, and those that their prose, Terraform's files and the program's messages mention.
func written(t *testing.T) (all []judged) {
	repository := os.DirFS("../../../../..")
	mentions := func(text string) {
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			if words := strings.Fields(strings.ReplaceAll(m[1], ". ", " ")); !slices.Contains(prose, words[1]) {
				words[len(words)-1] = strings.TrimSuffix(words[len(words)-1], ".")
				all = append(all, judged{Call: cloudtools.Call{Args: words}, Mention: true})
			}
		}
	}
	must(0, fs.WalkDir(repository, ".", func(path string, d fs.DirEntry, err error) error {
		switch kind := filepath.Ext(path); {
		case err != nil:
			return err
		case d.IsDir() && ((path != "." && d.Name()[0] == '.') || path == "internal/test"):
			return fs.SkipDir
		case kind == ".tf":
			mentions(string(must(fs.ReadFile(repository, path))(t)))
		case kind == ".md":
			page := string(must(fs.ReadFile(repository, path))(t))
			for _, span := range regexp.MustCompile("`[^`]+`").FindAllString(regexp.MustCompile("(?s)```.*?```").ReplaceAllString(page, ""), -1) {
				mentions(span)
			}
			all = append(all, commandsOf(page)...)
		case kind == ".go" && !strings.HasSuffix(path, "_test.go") && !strings.HasSuffix(path, "cloudsetup/google.go"): // which has halves of commands
			for _, text := range literals(must(fs.ReadFile(repository, path))(t)) {
				mentions(text)
			}
		}
		return nil
	}))(t)
	return all
}

// commandsOf returns the calls of gcloud and az in a page's blocks, also those in $(...).
func commandsOf(page string) (all []judged) {
	lines := strings.Split(page, "\n")
	for _, c := range docpage.Commands(page) {
		for next := c.Line; strings.Count(c.Text, "'")%2 == 1 && next < len(lines); next++ { // the argument goes on
			c.Text += lines[next]
		}
		line := substitution.ReplaceAllString(c.Text, "VALUE")
		for _, inner := range substitution.FindAllStringSubmatch(c.Text, -1) {
			line += "; " + inner[1]
		}
		for _, words := range docpage.Programs(line) {
			all = append(all, judged{Call: cloudtools.Call{Args: words}})
		}
	}
	return all
}

// literals returns the strings in a file of Go.
func literals(source []byte) (all []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		if text, err := strconv.Unquote(text); kind == token.STRING && err == nil {
			all = append(all, text)
		}
	}
	return all
}
