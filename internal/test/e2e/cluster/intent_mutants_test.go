//go:build e2e

package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// intentMutants each drop the result of one call in the program. The deck intentConflicts must then fail at a card.
var intentMutants = []struct {
	name, file, call string
	at               card
}{
	{"grant", "control/access/grants.go", "s.checkFilters(in, copies)", card{conflict, byGrant}},
	{"create", "control/mirrors_change.go", "s.checkFamily(draft{t, n.mirror})", card{conflict, byNewMirror}},
	{
		"alter", "control/mirrors_change.go", "s.checkFamily(draft{&t.topic, &mirrorpb.Mirror{Source: m.GetSource(), Settings: next}})",
		card{conflict, byAlteredMirror},
	},
	{"restore", "control/topics_deleted.go", "s.checkFamily(draft{&t, s.mirrors.of(id)})", card{conflict, byRestoredMirror}},
	{"pause", "control/mirrors_family.go", "m.GetForPartner()", card{renewOne, afterItsEnd}},
}

// mutantSwitch is added to each changed package, so that one program has all mutants.
const mutantSwitch = `package %s

import "os"

func unlessMutant[T any](name string, result T) (none T) {
	if os.Getenv("INTENT_MUTANT") == name {
		return none
	}
	return result
}
`

var (
	cardInLog    = regexp.MustCompile(`\.go:\d+: === ([^:]+):`)
	modelObjects = regexp.MustCompile(`a refusal has changed the cluster|the model says otherwise|mirrors copy for nobody`)
)

// TestMutantsOfIntent checks that the mutants fit the code. With ISTHMUS_REACH_MUTANTS=true, it also builds them, and the model must catch each.
func TestMutantsOfIntent(t *testing.T) {
	t.Parallel()
	sources := mutatedSources(t)
	if os.Getenv("ISTHMUS_REACH_MUTANTS") != "true" {
		return
	}
	program := buildWith(t, sources)
	for _, m := range intentMutants {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command(os.Args[0], "-test.run", fmt.Sprintf("^TestAccountsGetWhatWasSaid$/^seed_%d$/^%s$", usualReachSeed, intentConflicts))
			cmd.Env = append(os.Environ(), "ISTHMUS_BIN="+program, "ISTHMUS_REACH_SEEDS=", "INTENT_MUTANT="+m.name)
			output, err := cmd.CombinedOutput()
			cards, want := cardInLog.FindAllSubmatch(output, -1), m.at.kind+", "+m.at.by.name
			if err == nil || len(cards) == 0 || string(cards[len(cards)-1][1]) != want || !modelObjects.Match(output) {
				t.Errorf("the model must object at the card %q: %v\n%s", want, err, output)
			}
		})
	}
}

// mutatedSources returns the texts of the files that the mutants change or add, by their paths.
func mutatedSources(t *testing.T) map[string]string {
	sources := map[string]string{}
	for _, m := range intentMutants {
		if sources[m.file] == "" {
			sources[m.file] = readPage(t, m.file)
		}
		if n := strings.Count(sources[m.file], m.call); n != 1 {
			t.Fatalf("the mutant %s needs %s once in %s, which has it %d times", m.name, m.call, m.file, n)
		}
		sources[m.file] = strings.Replace(sources[m.file], m.call, fmt.Sprintf("unlessMutant(%q, %s)", m.name, m.call), 1)
		folder := filepath.Dir(m.file)
		sources[filepath.Join(folder, "mutant.go")] = fmt.Sprintf(mutantSwitch, filepath.Base(folder))
	}
	return sources
}

// buildWith builds the program with some files replaced, and returns its path.
func buildWith(t *testing.T, sources map[string]string) string {
	save := func(text string) string {
		path := filepath.Join(t.TempDir(), "text")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	paths := map[string]string{}
	for path, text := range sources {
		paths[path] = save(text)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": paths})
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "isthmus")
	build := exec.Command("go", "build", "-overlay", save(string(overlay)), "-o", program, "./cmd/isthmus")
	build.Dir, build.Env = repository, append(os.Environ(), "CGO_ENABLED=0")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the mutants: %v\n%s", err, output)
	}
	return program
}
