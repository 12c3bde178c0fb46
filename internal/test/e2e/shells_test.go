//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// tab completes command lines in bash as the Tab key does, and prints what it offers for each. Bash splits words at = and : as well.
const tab = `
compopt() { :; } # works only below readline
tab() {
    local spaced=${1//=/ = }
    COMP_LINE=$1 COMP_POINT=${#1} COMP_TYPE=9
    read -ra COMP_WORDS <<<"${spaced//:/ : }"
    [[ $1 == *[\ =] ]] && COMP_WORDS+=("")
    COMP_CWORD=$((${#COMP_WORDS[@]} - 1)) COMPREPLY=()
    __start_isthmus
    echo "${COMPREPLY[@]}"
}
source <(isthmus completion bash)
for line; do tab "$line"; done
`

// TestShellsComplete completes command lines in bash, with and without the package bash-completion, and in fish. zsh reads its script.
func TestShellsComplete(t *testing.T) {
	bin, kafka, dir := need(t, "ISTHMUS_BIN"), freeport.Of(t), t.TempDir()
	if err := os.Symlink(bin, filepath.Join(dir, "isthmus")); err != nil {
		t.Fatal(err)
	}
	env := append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "XDG_CONFIG_HOME="+dir, "HOME="+dir)
	run := func(name string, args ...string) string {
		t.Helper()
		cmd := exec.Command(needProgram(t, name), args...)
		cmd.Env = env
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	start(t, nil, bin, "playground", "--kafka", kafka, "--http", freeport.Of(t), "--dir", filepath.Join(dir, "play"))
	eventually.Succeeds(t, "the playground listens", func() error { return dial(kafka) })
	lines := []string{"isthmus bench fetch --brokers " + kafka + " --topic ", "isthmus topic de", "isthmus topic create x --config message.timestamp.type=L", "isthmus topic delete "}
	run("kcat", "-P", "-b", kafka, "-t", "orders", "-l", "/etc/hostname")
	want := "orders\ndelete describe\nLogAppendTime"
	for _, before := range []string{"", "source /usr/share/bash-completion/bash_completion\n"} {
		got := run("bash", append([]string{"--norc", "-c", before + tab, "bash"}, lines...)...)
		if regexp.MustCompile(`(?m) +$`).ReplaceAllString(got, "") != want {
			t.Errorf("bash offers %q, want %q and nothing for a cluster that does not answer", got, want)
		}
	}
	if got := run("fish", "--no-config", "-c", "isthmus completion fish | source; complete -C '"+lines[0]+"'"); got != "orders" {
		t.Errorf("fish offers %q, want orders", got)
	}
	run("zsh", "-f", "-c", "autoload -U compinit; compinit -u; source <(isthmus completion zsh); whence _isthmus")
}
