package root

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
)

func TestEveryCommandShowsAnExample(t *testing.T) {
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		if !strings.Contains(cmd.Example, "isthmus") {
			t.Errorf("%s --help has no example", cmd.CommandPath())
		}
		for _, child := range cmd.Commands() {
			walk(child)
		}
	}
	walk(New())
}

// TestExamplesAreCommandLines: the commands and flags in all examples exist.
func TestExamplesAreCommandLines(t *testing.T) {
	t.Parallel()
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for line := range strings.Lines(cmd.Example) {
			_, words, ok := strings.Cut(line, "isthmus ")
			named, rest, err := New().Find(docpage.Programs("isthmus " + words)[0][1:])
			if err != nil || !ok {
				t.Errorf("%s --help: %q: %v", cmd.CommandPath(), line, err)
				continue
			}
			if err := named.ParseFlags(rest); err != nil && !errors.Is(err, pflag.ErrHelp) {
				t.Errorf("%s --help: %q: %v", cmd.CommandPath(), line, err)
			} else if err := named.ValidateArgs(named.Flags().Args()); err != nil {
				t.Errorf("%s --help: %q: %v", cmd.CommandPath(), line, err)
			}
		}
		for _, child := range cmd.Commands() {
			walk(child)
		}
	}
	walk(New())
}

// TestHelpFitsTheTerminal: no line of help is wider than 80 columns.
func TestHelpFitsTheTerminal(t *testing.T) {
	eachCommand(New(), func(cmd *cobra.Command) {
		var out strings.Builder
		cmd.SetOut(&out)
		writeHelp(cmd, false)
		writeHelp(cmd, true)
		for line := range strings.Lines(out.String()) {
			if width := utf8.RuneCountInString(strings.TrimRight(line, "\n")); width > helpWidth {
				t.Errorf("%s --help: a line has %d columns: %s", cmd.CommandPath(), width, line)
			}
		}
	})
}

// TestRootGroupsCommands: the help of isthmus shows every command under a purpose.
func TestRootGroupsCommands(t *testing.T) {
	for _, cmd := range New().Commands() {
		if cmd.GroupID == "" && !cmd.Hidden {
			t.Errorf("add %s to purposes in help.go", cmd.Name())
		}
	}
}

func TestHelpBeginsWithOneScreen(t *testing.T) {
	_, first, _ := command(t, "--help")
	if lines := strings.Count(first, "\n"); lines >= 24 || !strings.Contains(first, "isthmus --help --all") {
		t.Errorf("the help has %d lines, or doesn't lead to the rest:\n%s", lines, first)
	}
	for _, name := range []string{"invite", "join", "mirror", "why", "revoke"} {
		if !strings.Contains(first, "\n        isthmus "+name+" ") {
			t.Errorf("the help has no line for %s", name)
		}
	}
	_, all, _ := command(t, "--help", "--all")
	var names []string
	for _, cmd := range New().Commands() {
		if !cmd.Hidden {
			names = append(names, cmd.Name())
		}
	}
	for _, after := range strings.Split(first, " isthmus ")[1:] {
		names = append(names, strings.Fields(after)[0])
	}
	for _, name := range names {
		if !strings.Contains(all, "\n  "+name+" ") {
			t.Errorf("the whole help lacks the command %s", name)
		}
	}
}

var shownFlag = regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([\w-]+)`)

func flagsIn(help string) (names []string) {
	help = regexp.MustCompile(`(?s)\nExamples:\n.*?\n\n`).ReplaceAllString(help, "\n")
	for _, found := range shownFlag.FindAllStringSubmatch(help, -1) {
		names = append(names, found[1])
	}
	return names
}

func TestHelpShowsTheUsualFlagsAndLeadsToTheRest(t *testing.T) {
	t.Parallel()
	const most = 17 // with those of the connection
	root := New()
	eachCommand(root, func(cmd *cobra.Command) {
		if cmd.DisableFlagsInUseLine || !cmd.HasParent() {
			return
		}
		var short, whole strings.Builder
		cmd.SetOut(&short)
		writeHelp(cmd, false)
		cmd.SetOut(&whole)
		writeHelp(cmd, true)
		usual, all := flagsIn(short.String()), flagsIn(whole.String())
		if strings.Contains(whole.String(), "[=true") {
			t.Errorf("%s --help shows a switch with values", cmd.CommandPath())
		}
		if len(usual) > most {
			t.Errorf("%s --help shows %d flags: add the command to usualFlags", cmd.CommandPath(), len(usual))
		}
		if way := fmt.Sprintf("%s --help --all shows %d more flag", cmd.CommandPath(), len(all)-len(usual)); !strings.Contains(short.String(), way) {
			t.Errorf("the help lacks %q:\n%s", way, short.String())
		}
		for _, f := range visible(cmd.Flags()) {
			if !slices.Contains(all, f.Name) {
				t.Errorf("%s --help --all lacks --%s", cmd.CommandPath(), f.Name)
			}
		}
	})
	for path, names := range usualFlags {
		for name := range strings.FieldsSeq(names) {
			if find(t, root, strings.Fields(path)...).Flag(name) == nil {
				t.Errorf("isthmus %s has no flag --%s", path, name)
			}
		}
	}
}

func TestEveryCommandPrintsItsWholeHelp(t *testing.T) {
	root := New()
	root.InitDefaultHelpCmd()
	eachCommand(root, func(cmd *cobra.Command) {
		code, stdout, stderr := command(t, append(strings.Fields(cmd.CommandPath())[1:], "--help", "--all")...)
		if code != 0 || !strings.Contains(stdout, "Usage:\n  "+cmd.CommandPath()) || !slices.Contains(flagsIn(stdout), "log-level") {
			t.Errorf("%s --help --all: code %d:\n%s%s", cmd.CommandPath(), code, stdout, stderr)
		}
	})
}

func TestAllIsOnlyForHelp(t *testing.T) {
	for line, whole := range map[string]bool{
		"invite create --help": false, "help invite create": false, "invite create --help --all": true, "invite create --all -h": true,
		"help invite create --all": true, "help --all invite create": true, "invite create acme --topic t --help --all": true, "acl delete --help": false, "acl delete --all --help": true,
	} {
		if code, stdout, stderr := command(t, strings.Fields(line)...); code != 0 || slices.Contains(flagsIn(stdout), "login-region") != whole {
			t.Errorf("isthmus %s: code %d, and the whole help is not %v:\n%s%s", line, code, whole, stdout, stderr)
		}
	}
	if _, stdout, _ := command(t, "invite", "create", "--help"); !slices.Equal(flagsIn(stdout)[:2], []string{"account", "topic"}) {
		t.Errorf("the flags that every invitation needs don't come first:\n%s", stdout)
	}
	if code, _, stderr := command(t, "topic", "delete", "orders", "--all", "--", "--help"); code != 2 || !strings.Contains(stderr, "unknown flag: --all") {
		t.Errorf("code %d: %s", code, stderr)
	}
}

func TestHelpTeachesReadAndWrite(t *testing.T) {
	eachCommand(New(), func(cmd *cobra.Command) {
		var out strings.Builder
		cmd.SetOut(&out)
		writeHelp(cmd, true)
		if found := regexp.MustCompile(`--access (fetch|produce)|bucket\s+and\s+nothing\s+else`).FindString(out.String()); found != "" {
			t.Errorf("%s --help says %q", cmd.CommandPath(), found)
		}
	})
}

func TestFill(t *testing.T) {
	for text, want := range map[string]string{
		"one two\nthree four five": "one two three\nfour five",
		"one\n\ntwo":               "one\n\ntwo",
		"list:\n  a: [b]\n  c: d":  "list:\n  a: [b]\n  c: d",
		"  json   an object of\n         many words\n  csv    x": "  json   an\n         object\n         of\n         many\n         words\n  csv    x",
	} {
		if got := words.Fill(text, 15); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
	if got, want := fold("  isthmus a --bb c --dd 'e f' --gg h", 24), "  isthmus a --bb c \\\n      --dd 'e f' \\\n      --gg h"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
