package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/creack/pty"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
)

func TestOnlyAPersonGetsProgress(t *testing.T) {
	screen, terminal, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	reader, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range []*os.File{screen, terminal, reader, pipe, file} {
		t.Cleanup(func() { f.Close() })
	}
	for name, c := range map[string]struct {
		in, out, notes *os.File
		format, term   string
		want           bool
	}{
		"a terminal":          {terminal, terminal, terminal, "table", "xterm", true},
		"input from a pipe":   {reader, terminal, terminal, "table", "", true},
		"output to a file":    {terminal, file, terminal, "table", "xterm", true},
		"output to a pipe":    {terminal, pipe, terminal, "table", "xterm", false},
		"notes to a pipe":     {terminal, terminal, pipe, "table", "xterm", false},
		"notes to a file":     {terminal, terminal, file, "table", "xterm", false},
		"JSON":                {terminal, terminal, terminal, "json", "xterm", false},
		"an editor's console": {terminal, terminal, terminal, "table", "dumb", false},
	} {
		t.Setenv("TERM", c.term)
		cmd := &cobra.Command{}
		*AddOutputFlag(cmd) = Output(c.format)
		cmd.SetContext(t.Context())
		cmd.SetIn(c.in)
		cmd.SetOut(c.out)
		cmd.SetErr(c.notes)
		stop := ShowProgress(cmd, "")
		if got := progress.Begin(cmd.Context(), "") != nil; got != c.want {
			t.Errorf("%s gets progress: %v", name, got)
		}
		if CanAsk(cmd) != (c.in == terminal && c.notes == terminal) || IsTerminal(cmd.OutOrStdout()) != (c.out == terminal) {
			t.Errorf("%s: progress has changed which streams are terminals", name)
		}
		stop()
	}
}
