package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// docCommand is a command line in a block of code.
type docCommand struct {
	line    int
	text    string // without its comment
	comment string
	shown   string // the output below it, in a console block
}

// refused reports whether the page says that the command fails.
func (c docCommand) refused() bool {
	return strings.Contains(c.comment, "refused") || strings.Contains("\n"+c.shown, "\nisthmus: ")
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// commandsOf returns the lines of a page's indented blocks and shell blocks, and those with a prompt in its console blocks.
func commandsOf(page string) (all []docCommand) {
	fenced, language, first := false, "", 0
	lines := strings.Split(page, "\n")
	for i := 0; i < len(lines); i++ {
		text, prompt := strings.CutPrefix(strings.TrimSpace(lines[i]), "$ ")
		if rest, fence := strings.CutPrefix(text, "```"); fence {
			fenced, language, first = !fenced, rest, len(all)
			continue
		}
		if fenced && language == "console" && !prompt && len(all) > first {
			all[len(all)-1].shown += lines[i] + "\n"
		}
		if text == "" || !fenced && !strings.HasPrefix(lines[i], "    ") || fenced && !prompt && !slices.Contains([]string{"", "sh", "bash", "shell"}, language) {
			continue
		}
		c := docCommand{line: i + 1}
		for strings.HasSuffix(text, `\`) && i+1 < len(lines) {
			i++
			text = strings.TrimSuffix(text, `\`) + strings.TrimSpace(lines[i])
		}
		c.text, c.comment, _ = strings.Cut(text, " # ")
		c.text = strings.TrimSpace(c.text)
		all = append(all, c)
	}
	return all
}

var shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"|;&<>])+|[|;&<>]+`)

// programs splits a command line into the programs that it runs, each with its arguments.
func programs(line string) (all [][]string) {
	var words []string
	redirected := false
	for _, word := range append(shellWord.FindAllString(line, -1), ";") {
		switch {
		case strings.ContainsAny(word[:1], "<>"):
			redirected = true
		case redirected:
			redirected = false
		case strings.ContainsAny(word[:1], "|;&"):
			if len(words) > 0 {
				all, words = append(all, words), nil
			}
		case len(words) == 0 && slices.Contains([]string{"until", "do", "sudo"}, word):
		case len(words) == 0:
			words = []string{strings.TrimPrefix(word, "./")}
		default:
			words = append(words, strings.Trim(word, `'"`))
		}
	}
	return all
}

// findCommand returns the command that a program's words name, and its path without "isthmus".
func findCommand(words []string) (cmd *cobra.Command, path string, rest []string) {
	root := newRoot()
	cmd, rest, err := root.Find(words[1:])
	if err != nil {
		return root, "", words[1:]
	}
	return cmd, strings.TrimPrefix(strings.TrimPrefix(cmd.CommandPath(), "isthmus"), " "), rest
}

// unknownIn returns the command or flag in a program's words that isthmus doesn't have, or "".
func unknownIn(words []string) string {
	cmd, _, rest := findCommand(words)
	if cmd.HasSubCommands() && len(rest) > 0 && regexp.MustCompile(`^[a-z]`).MatchString(rest[0]) {
		return rest[0]
	}
	for _, word := range rest {
		name, isFlag := strings.CutPrefix(word, "--")
		if name, _, _ = strings.Cut(name, "="); isFlag && cmd.Flag(name) == nil && !slices.Contains([]string{"", "help", "version"}, name) {
			return word
		}
	}
	return ""
}

var (
	// placeholder is what readers replace. internal/test/e2e runs the runbooks, whose commands have variables.
	placeholder = regexp.MustCompile(`\$|\.\.\.|\b[A-Z]{3,}\b`)
	// elsewhere is a cloud, another machine, or a folder of an installed system.
	elsewhere  = regexp.MustCompile(`(s3|gs|azblob|https?)://|\.example\b|\b(10|0)\.\d+\.\d+\.\d+|\s/(etc|var)/|///var/|--login|--sts-|--oidc-|--apply|--follow`)
	writesFile = regexp.MustCompile(`^(echo|printf) .*> *\w[\w.-]*$`)
	// offline are the commands that only compute, whatever their arguments name.
	offline = regexp.MustCompile(`^(iam (policy|trust|source-policy|bucket-policy)|cost prices|version|completion.*)$`)
	// local are the commands that reach only the cluster and the buckets that their arguments name.
	local = regexp.MustCompile(`^(playground|control|agent|produce|consume|status|health|top|audit|access|cost|iam revoke|` +
		`control (status|check)|share (create|alter|list|describe|delete)|(topic|consumer-group|transaction|context|group|grant|binding|session|bench) .*)$`)
)

// runsHere reports whether a command line needs nothing but isthmus and this machine.
func runsHere(line string) bool {
	ours := false
	for _, words := range programs(line) {
		if words[0] != "isthmus" {
			if !slices.Contains([]string{"echo", "printf", "cat", "grep", "head", "wc"}, words[0]) {
				return false
			}
			continue
		}
		ours = true
		if _, path, _ := findCommand(words); !offline.MatchString(path) && (!local.MatchString(path) || elsewhere.MatchString(line)) {
			return false
		}
	}
	return !placeholder.MatchString(line) && (ours || writesFile.MatchString(line))
}

func TestWhichCommandsOfAPageRun(t *testing.T) {
	page := "text\n\n    isthmus topic create a \\\n      -p 2  # refused\n```console\n$ ./isthmus consume a\nx\n```\n```yaml\n    b: c\n```\n"
	want := []docCommand{{3, "isthmus topic create a -p 2", "refused", ""}, {6, "./isthmus consume a", "", "x\n"}}
	if got := commandsOf(page); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
	for line, want := range map[string]bool{
		"echo 'a|b' | ./isthmus produce t": true, "isthmus iam policy --bucket b > p.json": true, "isthmus iam revoke --group g --apply": false,
		"isthmus share create s --bucket s3://b": false, "isthmus doctor": false, "<a>/<b>": false, "echo a > b.txt": true,
		"isthmus group rotate GROUP": false, "terraform output | isthmus binding apply -f -": false,
	} {
		if runsHere(line) != want {
			t.Errorf("%s: runs here is not %v", line, want)
		}
	}
	for line, want := range map[string]string{"isthmus topic list --deleted": "", "isthmus topic lst": "lst", "isthmus consume t --lats=1": "--lats=1"} {
		if got := unknownIn(programs(line)[0]); got != want {
			t.Errorf("%s: %q is unknown, want %q", line, got, want)
		}
	}
}
