package cli

import (
	"os"
	"os/exec"
	"runtime"

	"golang.org/x/term"
)

// IsTerminal reports whether a reader or a writer is a terminal.
func IsTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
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
