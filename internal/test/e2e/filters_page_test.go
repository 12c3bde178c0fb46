//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestThePartnerOfAFilterUsesSQL follows docs/use/filters.md as far as its query, and gives that to DuckDB.
func TestThePartnerOfAFilterUsesSQL(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/use/filters.md")
	succeeds(t, err)
	x := newTerminal(t, t.TempDir())
	playground := x.with("ISTHMUS_KAFKA=127.0.0.1:0", "ISTHMUS_CATALOG=127.0.0.1:0").start(regexp.MustCompile("isthmus playground [^`]*").FindString(string(page)))
	eventually.True(t, "the playground greets", func() bool { return strings.Contains(playground.output(), "Ctrl-C stops it") || playground.Exited() })
	defer playground.terminate()

	steps := docpage.Commands(string(page))
	at := slices.IndexFunc(steps, func(c docpage.Command) bool { return strings.HasPrefix(c.Text, "duckdb -init lake.sql -c ") })
	if at < 0 {
		t.Fatal("the page has no query")
	}
	for _, c := range steps[:at] {
		if !strings.Contains(c.Text, "consume") { // TestThePageAboutFilters waits for these
			x.with("ISTHMUS_PLAY=shop").run(c.Text)
		}
	}
	settings, err := os.ReadFile(filepath.Join(x.dir, "lake.sql"))
	succeeds(t, err)
	duckdb := startEngine(t, dialects[slices.IndexFunc(dialects, func(d dialect) bool { return d.name == "duckdb" })], string(settings))
	eventually.Succeeds(t, "the partner gets its row", func() error {
		rows, err := duckdb.rows(strings.Split(steps[at].Text, "'")[1])
		if err == nil && !slices.Equal(rows, []string{"1 30"}) {
			err = fmt.Errorf("the rows are %q", rows)
		}
		return err
	})
	rows, err := duckdb.rows("SELECT t::VARCHAR FROM lake.for_acme.orders_for_acme t")
	if err != nil || len(rows) != 1 || strings.Contains(rows[0], "example.com") || strings.Contains(rows[0], "tenant") {
		t.Errorf("the whole table is %q: %v", rows, err)
	}
}
