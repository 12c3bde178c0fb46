package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

func (s *story) path(parts ...string) string {
	return filepath.Join(append([]string{s.dir, "checkout"}, parts...)...)
}

// copyCheckout copies the files that git doesn't ignore, so that the story touches no state of the user's.
func (s *story) copyCheckout(ctx context.Context) error {
	if err := errors.Join(os.Mkdir(s.path(), 0o700), os.WriteFile(filepath.Join(s.dir, "shell"), []byte("export VERSION=0.0.1\n"), 0o600)); err != nil {
		return err
	}
	_, err := s.shell(ctx, fmt.Sprintf(`(cd %s && git ls-files -z --cached --others --exclude-standard -- . ':!*.tfvars' ':!*.tfvars.json' ':!*.tfstate*' | tar -c --null -T -) | tar -x`, shell.Quote(s.checkout)))
	return err
}

// shell runs a script, and returns its standard output. All scripts share their variables and their folder, as in one terminal.
func (s *story) shell(ctx context.Context, script string) (string, error) {
	kept := shell.Quote(filepath.Join(s.dir, "shell"))
	bash := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c",
		fmt.Sprintf(". %s; set -a; trap '{ export -p; printf \"cd %%q\\n\" \"$PWD\"; } >'%s EXIT\n%s", kept, shell.Quote(kept), script))
	bash.Dir, bash.Env = s.path(), append(environment(), "XDG_CONFIG_HOME="+s.dir, "PATH="+filepath.Dir(s.binary)+":"+os.Getenv("PATH"),
		"TF_CLI_ARGS_apply=-auto-approve -input=false -no-color", "TF_CLI_ARGS_destroy=-auto-approve -input=false -no-color")
	// Ctrl-C has reached terraform too, which must save its state before the destroy begins.
	bash.Cancel, bash.WaitDelay = func() error { return nil }, 45*time.Minute
	log, err := os.OpenFile(filepath.Join(s.dir, "shell.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return "", err
	}
	defer log.Close()
	fmt.Fprintf(log, "\n%s $ %s\n", time.Now().Format(time.TimeOnly), script)
	var stdout, stderr bytes.Buffer
	bash.Stdout, bash.Stderr = io.MultiWriter(&stdout, log), io.MultiWriter(&stderr, log)
	if err := bash.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s\n%w\n%s\n%s", script, err, lastLines(stdout.String(), 15), lastLines(stderr.String(), 60))
	}
	return stdout.String(), nil
}

// commands returns the command lines in a section of a page. Only the values that the page asks its reader to replace are replaced.
func (s *story) commands(page, section string) (lines []string, err error) {
	text, err := os.ReadFile(s.path(page))
	own := strings.NewReplacer("PROFILE=production", "PROFILE="+shell.Quote(s.production.profile), `"production"`, `"`+s.production.profile+`"`,
		`"analytics"`, `"`+s.analytics.profile+`"`, "eu-west-1", s.region, "203.0.113.7", s.address, "444444444444", s.partner.id,
		"198.51.100.0/24", s.invited.network.Address+"/32", "eu-central-1", s.pair.region)
	for _, c := range docpage.Commands(string(text)) {
		if c.Section == section {
			lines = append(lines, own.Replace(c.Text))
		}
	}
	if err == nil && lines == nil {
		err = fmt.Errorf("%s has no commands below %q", page, section)
	}
	return lines, err
}

// follow runs the commands in sections of a page.
func (s *story) follow(ctx context.Context, page string, sections ...string) error {
	for _, section := range sections {
		lines, err := s.commands(page, section)
		if err != nil {
			return err
		}
		for i, line := range lines {
			if line == "terraform destroy" {
				lines[i] = s.beforeDestroy + "\n" + line
			}
		}
		if _, err := s.shell(ctx, strings.Join(lines, "\n")); err != nil {
			return err
		}
	}
	return nil
}
