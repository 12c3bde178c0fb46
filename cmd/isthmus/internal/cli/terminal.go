package cli

import (
	"os"
	"os/exec"
	"runtime"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
)

// IsTerminal reports whether a reader or a writer is a terminal.
func IsTerminal(stream any) bool {
	_, is := TerminalOf(stream)
	return is
}

// TerminalOf returns the terminal of a reader or a writer, also after ShowProgress.
func TerminalOf(stream any) (*os.File, bool) {
	if wrapped, is := stream.(interface{ Unwrap() any }); is {
		stream = wrapped.Unwrap()
	}
	file, ok := stream.(*os.File)
	return file, ok && term.IsTerminal(int(file.Fd()))
}

// CanAsk reports whether a person sees a command's questions, and types the answers.
func CanAsk(cmd *cobra.Command) bool {
	return IsTerminal(cmd.InOrStdin()) && IsTerminal(cmd.ErrOrStderr())
}

// AnswerOnTerminal takes further input from the controlling terminal, for a command that has read a file from standard input. If nobody
// would see a question, or there is no such terminal, questions get no answer.
func AnswerOnTerminal(cmd *cobra.Command) {
	if !IsTerminal(cmd.ErrOrStderr()) {
		return
	}
	if terminal, err := os.Open("/dev/tty"); err == nil {
		cmd.SetIn(progress.Reader(cmd.Context(), terminal)) // open until the process ends, like standard input
	}
}

// OpenBrowser opens a URL. The command also prints it, for machines without a browser.
func OpenBrowser(url string) {
	opener := map[string]string{"darwin": "open", "linux": "xdg-open"}[runtime.GOOS]
	if path, err := exec.LookPath(opener); opener != "" && err == nil {
		if cmd := exec.Command(path, url); cmd.Start() == nil {
			go cmd.Wait() //nolint:errcheck // a browser's exit code means nothing
		}
	}
}
