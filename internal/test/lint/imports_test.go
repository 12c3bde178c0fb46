package lint

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/isthmusdata/isthmus/"

// rules are edges that must not exist, each with its reason, for the day somebody wants it gone. A rule
// holds for a package and everything below it, and for imports of a package and everything below.
var rules = []struct{ from, to, why string }{
	{"control", "produce", "the sequencer must not know what an agent is"},
	{"control", "fetch", "the sequencer must not know what an agent is"},
	{"control", "agent", "the sequencer must not know what an agent is"},
	{"control", "agentgroup", "gossip is trusted for liveness, never for order"},
	{"produce", "fetch", "an agent may run either role alone"},
	{"fetch", "produce", "an agent may run either role alone"},
	{"produce", "jobs", "an agent may run either role alone"},
	{"fetch", "jobs", "an agent may run either role alone"},
	{"jobs", "produce", "an agent may run either role alone"},
	{"jobs", "fetch", "an agent may run either role alone"},
	{"control", "jobs", "the sequencer must not know what an agent is"},
	{"jobs", "control", "roles meet control through interfaces of their own"},
	{"produce", "control", "roles meet control through interfaces of their own"},
	{"fetch", "control", "roles meet control through interfaces of their own"},
	{"mirror", "produce", "roles meet each other through interfaces of their own"},
	{"produce", "mirror", "an agent may run either role alone"},
	{"mirror", "fetch", "roles meet each other through interfaces of their own"},
	{"fetch", "mirror", "an agent may run either role alone"},
	{"mirror", "jobs", "roles meet each other through interfaces of their own"},
	{"jobs", "mirror", "an agent may run either role alone"},
	{"mirror", "control", "roles meet control through interfaces of their own"},
	{"control", "mirror", "the sequencer must not know what an agent is"},
	{"internal", "mirror", "imports point inward"},
	{"agentgroup", "control", "a group is told its seeds and key; it asks for nothing"},
	{"agentgroup", "produce", "a group must not know what its members do"},
	{"agentgroup", "fetch", "a group must not know what its members do"},
	{"control/client", "control/raft", "an agent links no consensus"},
	{"control/client", "control/server", "an agent links no sequencer"},
	{"internal", "produce", "imports point inward"},
	{"internal", "fetch", "imports point inward"},
	{"internal", "jobs", "imports point inward"},
	{"internal", "control", "imports point inward"},
	{"internal", "agentgroup", "imports point inward"},
	{"internal", "agent", "imports point inward"},
	{"internal", "cmd", "imports point inward"},
	{"internal", "iam", "iam builds on the shared libraries: a bucket is handed its credentials, and doesn't know where they come from"},
	{"iam", "control", "who may assume a role is not the control plane's to say"},
	{"iam", "produce", "credentials do not know what they are used for"},
	{"iam", "fetch", "credentials do not know what they are used for"},
	{"iam/policy", "iam/standin", "what a policy means does not depend on who enforces it"},
	{"internal/topic", "internal/segment", "a place's name knows no object"},
	{"internal/topic", "internal/objstore", "a place's name knows no object"},
	{"internal/objstore", "internal/segment", "a bucket knows bytes, not what they mean"},
	{"internal/objstore", "internal/record", "a bucket knows bytes, not what they mean"},
	{"internal/wire", "internal/kafka/broker", "the conversation does not know the answers"},
	{"internal/wire", "internal/segment", "the conversation does not know where bytes are kept"},
	{"internal/wire", "internal/objstore", "the conversation does not know where bytes are kept"},
}

// program has the packages of the commands.
const program = "cmd/isthmus/internal/"

// layers are the folders of program. Each imports only itself and the lines after it.
var layers = [][]string{
	{"commands"},
	{"demo", "catalog"},
	{"console"},
	{"change"},
	{"cluster"},
	{"cloud", "records"},
	{"cli"},
}

// commands has a package for each family of commands, and root. Families never import each other.
const commands = program + "commands"

// testSupport may import everything, and the product imports nothing of it.
const testSupport = "internal/test"

// measures is a program that only measures the product, so it may use test support.
const measures = "bench"

// pure are packages that decide; they may not reach for a clock, a socket or a lock.
var pure = map[string][]string{
	"control":             {"net", "os", "math/rand", "math/rand/v2", "crypto/rand", "google.golang.org/grpc"},
	"control/hub":         {"net", "os", "time", "math/rand", "math/rand/v2", "crypto/rand", "google.golang.org/grpc"},
	"control/grouplog":    {"net", "os", "time", "math/rand", "math/rand/v2", "crypto/rand", "google.golang.org/grpc", "sync"},
	"control/coordinator": {"net", "os", "math/rand", "math/rand/v2", "crypto/rand", "google.golang.org/grpc", "sync"},

	"control/base":   {"net", "os", "math/rand", "math/rand/v2", "crypto/rand", "google.golang.org/grpc", "sync"},
	"control/access": {"net", "os", "math/rand", "math/rand/v2", "crypto/rand", "google.golang.org/grpc", "sync"},

	"internal/test/linear/listappend": {"net", "os", "time", "math/rand", "math/rand/v2", "crypto/rand", "sync"},
}

type goPackage struct {
	ImportPath string
	Imports    []string
	Doc        string
	GoFiles    []string
}

func TestImportsPointInward(t *testing.T) {
	for _, p := range packages(t) {
		from := strings.TrimPrefix(p.ImportPath, module)
		for _, imported := range p.Imports {
			if to, ours := strings.CutPrefix(imported, module); ours {
				checkEdge(t, from, to)
			}
			for _, forbidden := range pure[from] {
				if imported == forbidden || (strings.HasPrefix(imported, forbidden+"/") && strings.Contains(forbidden, ".")) {
					t.Errorf("%s imports %s: what decides must be pure, so that a seed replays it", from, imported)
				}
			}
		}
	}
}

func checkEdge(t *testing.T, from, to string) {
	t.Helper()
	if within(from, testSupport) {
		return
	}
	if within(to, testSupport) && !within(from, measures) {
		t.Errorf("%s imports %s: the product contains no test support", from, to)
	}
	if strings.HasPrefix(from, program) && strings.HasPrefix(to, program) {
		if upper, lower := folderOf(from), folderOf(to); upper != lower && layerOf(upper) >= layerOf(lower) {
			t.Errorf("%s imports %s: %s is not below %s", from, to, lower, upper)
		}
	}
	if within(to, commands) && from != commands+"/root" && from != "cmd/isthmus" {
		t.Errorf("%s imports %s: only root joins the families of commands; what they share belongs outside %s", from, to, commands)
	}
	for _, r := range rules {
		if within(from, r.from) && within(to, r.to) && !within(from, r.to) {
			t.Errorf("%s imports %s: %s", from, to, r.why)
		}
	}
}

func folderOf(p string) string {
	folder, _, _ := strings.Cut(strings.TrimPrefix(p, program), "/")
	return folder
}

// layerOf returns the line of a folder in layers, or -1.
func layerOf(folder string) int {
	return slices.IndexFunc(layers, func(line []string) bool { return slices.Contains(line, folder) })
}

func TestTheProgramKeepsItsLayers(t *testing.T) {
	for _, p := range packages(t) {
		name := strings.TrimPrefix(p.ImportPath, module)
		if !strings.HasPrefix(name, program) {
			continue
		}
		if layerOf(folderOf(name)) < 0 {
			t.Errorf("%s is in none of the layers %v", name, layers)
		}
		parsesCommands := within(name, commands) || name == program+"cli"
		if !parsesCommands && slices.Contains(p.Imports, "github.com/spf13/cobra") {
			t.Errorf("%s imports cobra: logic takes options, a flag set or a cli.Operator", name)
		}
	}
}

func within(p, folder string) bool { return p == folder || strings.HasPrefix(p, folder+"/") }

// TestRulesNameRealPackages keeps a rule from outliving the package it was written for.
func TestRulesNameRealPackages(t *testing.T) {
	all := packages(t)
	exists := func(folder string) bool {
		for _, p := range all {
			if within(strings.TrimPrefix(p.ImportPath, module), folder) {
				return true
			}
		}
		return false
	}
	for _, r := range rules {
		if !exists(r.from) || !exists(r.to) {
			t.Errorf("rule %s -> %s (%s) names a package that is not there", r.from, r.to, r.why)
		}
	}
	for p := range pure {
		if !exists(p) {
			t.Errorf("purity of %s, which is not there", p)
		}
	}
}

func TestEveryPackageOpensWithItsPromise(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.GoFiles) > 0 && p.Doc == "" {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	}
}

func packages(t *testing.T) []goPackage {
	t.Helper()
	list := exec.Command("go", "list", "-json=ImportPath,Imports,Doc,GoFiles", module+"...")
	list.Dir = "../../.."
	out, err := list.Output()
	if err != nil {
		var exit *exec.ExitError
		if errors.As(err, &exit) {
			t.Fatalf("go list: %v\n%s", err, exit.Stderr)
		}
		t.Fatalf("go list: %v", err)
	}
	var all []goPackage
	for decoder := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}
