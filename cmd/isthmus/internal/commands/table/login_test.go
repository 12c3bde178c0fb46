package table

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/users"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/node"
)

func TestASecondRunLosesNoSecretUnseen(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := local.Start(t.Context(), local.Options{
		Dir: t.TempDir(), Bucket: "file://" + t.TempDir(), Log: slog.New(slog.DiscardHandler), Control: func(*node.Config, *node.Deps) {},
	})
	must(err)
	t.Cleanup(func() { must(c.Stop(context.Background())) })
	t.Chdir(t.TempDir())
	run := func(line string, out io.Writer) error {
		root := &cobra.Command{Use: "isthmus", SilenceUsage: true, SilenceErrors: true}
		root.PersistentFlags().String("log-level", "error", "")
		root.AddCommand(append(Commands(), users.Commands()...)...)
		root.SetArgs(append(strings.Fields(line), "--control="+c.ControlAddress()))
		root.SetOut(out)
		root.SetErr(io.Discard)
		return root.ExecuteContext(t.Context())
	}
	refuses := func(line string, out io.Writer, want string) {
		t.Helper()
		if err := run(line, out); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}

	const login = "table login lab --engine duckdb"
	var printed strings.Builder
	must(run(login+" --out lake.sql", &printed))
	first, err := os.ReadFile("lake.sql")
	must(err)
	info, err := os.Stat("lake.sql")
	must(err)
	if !strings.Contains(string(first), "CLIENT_SECRET 'isthmus_") || info.Mode().Perm() != 0o600 || printed.Len() > 0 {
		t.Fatalf("a file with the mode %s has %q, and the output is %q", info.Mode(), first, &printed)
	}
	refuses(login+" --out lake.sql", &printed, "file exists")
	refuses(login+" --out lake.sql --rotate", &printed, "file exists")
	refuses(login+" --out other.sql", &printed, "create another login")
	files, err := filepath.Glob("*")
	must(err)
	if now, err := os.ReadFile("lake.sql"); err != nil || string(now) != string(first) || len(files) != 1 {
		t.Errorf("the files are %q, and lake.sql has %q: %v", files, now, err)
	}

	emptied, err := os.Create("lake.sql") // as the shell does for >
	must(err)
	defer emptied.Close()
	refuses(login, emptied, "run the same command with --rotate, which revokes the old secret")
	must(run("user create bob --group lab", &printed))
	refuses("user create bob --group lab", emptied, "isthmus user password bob --group lab --out NEW-FILE")
	must(run(login+" --rotate", emptied))
	refuses(login, emptied, "create another login") // as after >>
}
