package lint

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// stateCompilers are the packages of the program that mention a type which leads to control.State.
var stateCompilers = []string{
	"cmd/isthmus/internal/change/reconcile", "cmd/isthmus/internal/change/recovery", "cmd/isthmus/internal/commands/run", "control", "control/node",
	"control/raft", "control/server", "control/standby", "control/tunnel",
}

// maxTrees is how many kinds of B-trees one package may compile. Each kind has over a hundred functions.
const maxTrees = 8

var (
	ofState = []byte("cow.(*Map[string,*" + module + "control.topicEntry]).Get")
	aTree   = regexp.MustCompile(`^\(\*(?:Map|BTreeG)\[[^\]]*\]\)\.Delete`)
)

// TestGenericsAreCompiledSeldom keeps the first build short. Go compiles all methods of a generic type again in every package that
// mentions the type, even through the unexported fields of another package's struct. The test reads what the compiler has written.
func TestGenericsAreCompiledSeldom(t *testing.T) {
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", "./cmd/isthmus")
	list.Dir, list.Stderr = repositoryRoot, os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var compilers []string
	mostTrees := 0
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		path, ours := strings.CutPrefix(path, module)
		if !ours {
			continue
		}
		object, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(object, ofState) {
			compilers = append(compilers, path)
		}
		trees := treesIn(object)
		if mostTrees = max(mostTrees, len(trees)); len(trees) > maxTrees {
			t.Errorf("%s compiles %d kinds of B-trees: use cow.Map or cow.Sorted\n%s", path, len(trees), strings.Join(trees, "\n"))
		}
	}
	if mostTrees != maxTrees {
		t.Errorf("no package compiles more than %d kinds of B-trees, but maxTrees is %d", mostTrees, maxTrees)
	}
	if slices.Sort(compilers); !slices.Equal(compilers, stateCompilers) {
		t.Errorf("these packages compile the maps of control.State:\n%v\nwant:\n%v\n"+
			"Use an interface in signatures and fields, as reconcile.Copy does", compilers, stateCompilers)
	}
}

// treesIn returns the instances of B-trees whose methods a compiled package names.
func treesIn(object []byte) []string {
	found := map[string]bool{}
	for symbol := range bytes.SplitSeq(object, []byte("github.com/tidwall/btree.")) {
		if tree := aTree.Find(symbol); tree != nil && !bytes.Contains(tree, []byte("go.shape")) {
			found[string(tree)] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}
