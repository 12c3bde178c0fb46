//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
)

const schemasPage = "docs/use/schemas.md"

// TestThePageOnSchemas types that page's commands. isthmus stands in for its Python program, which the security test runs.
func TestThePageOnSchemas(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	if err := os.CopyFS(filepath.Join(d.dir, "examples/game-studio"), os.DirFS(filepath.Join(repository, "examples/game-studio"))); err != nil {
		t.Fatal(err)
	}
	steps := docpage.Commands(readPage(t, schemasPage))
	for i, c := range steps {
		if strings.HasPrefix(c.Text, "python ") {
			steps[i].Text = `isthmus schema add matches examples/game-studio/match.avsc &&
				echo '{"arena": "harbour", "players": 8, "ended": 0}' | isthmus produce matches --schema latest`
		}
	}
	p := startAccounts(d, strings.TrimPrefix(steps[0].Text, "isthmus "))
	d.follows(steps[1:])
	d.playing("analytics").runs("consume matches", `"arena":"harbour"`)
	d.playing("analytics").runs("status --output json", "players goes on 1 March")
	p.stops()
}
