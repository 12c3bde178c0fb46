package cli

import (
	"cmp"
	"io"
	"io/fs"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
)

// ShowProgress shows the tasks of a command on its terminal, and doing while it has none, until stop is called. It replaces the command's
// context and streams, so it must be called before they are used, and after the options are known.
//
// There is none for JSON or a pipe, since the program at its other end may write to the same terminal.
func ShowProgress(cmd *cobra.Command, doing string) (stop func()) {
	in, out, notes := cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
	terminal, onTerminal := TerminalOf(notes)
	format := cmd.Flags().Lookup("output")
	if !onTerminal || isPipe(out) || (format != nil && format.Value.String() == "json") || os.Getenv("TERM") == "dumb" {
		return func() {}
	}
	fd := int(terminal.Fd())
	ctx, line := progress.Start(cmd.Context(), terminal, func() int { return columnsOf(fd) })
	progress.Begin(ctx, doing)
	cmd.SetContext(ctx)
	cmd.SetErr(line.Writer(notes))
	if IsTerminal(out) {
		cmd.SetOut(line.Writer(out))
	}
	if IsTerminal(in) {
		cmd.SetIn(progress.Reader(ctx, in))
	}
	return func() { progress.Stop(ctx) }
}

func isPipe(out io.Writer) bool {
	file, ok := out.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) != 0
}

// columnsOf returns the width of a terminal, or 0 while the process is in the background, where it would overwrite the shell's prompt.
func columnsOf(terminal int) int {
	if front, err := unix.IoctlGetInt(terminal, unix.TIOCGPGRP); err == nil && front != unix.Getpgrp() {
		return 0
	}
	width, _, err := term.GetSize(terminal)
	if err != nil {
		return 0
	}
	return cmp.Or(width, columns) // some terminals don't tell
}
