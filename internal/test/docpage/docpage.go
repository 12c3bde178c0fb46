// Package docpage finds the command lines in the Markdown pages of this repository, for tests that check or run them.
package docpage

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// All returns the paths of README.md and of the pages below docs and examples.
func All(repository fs.FS) ([]string, error) {
	pages := []string{"README.md"}
	for _, folder := range []string{"docs", "examples"} {
		err := fs.WalkDir(repository, folder, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && strings.HasPrefix(d.Name(), ".") {
				return fs.SkipDir
			}
			if strings.HasSuffix(path, ".md") {
				pages = append(pages, path)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return pages, nil
}

// Section returns the text from a heading of the second level to the next one, or "" if the page has no such heading.
func Section(page, heading string) string {
	_, text, _ := strings.Cut(page, "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	return text
}

// Command is a command line in a block of code.
type Command struct {
	Line    int
	Section string // the heading of the second level above it
	Text    string // without its comment
	Comment string
	Shown   string // the output below it, in a console block
}

// Refused reports whether the page says that the command fails.
func (c Command) Refused() bool {
	return strings.Contains(c.Comment, "refused") || strings.Contains("\n"+c.Shown, "\nisthmus: ")
}

// Commands returns the lines of a page's indented blocks and shell blocks, and those with a prompt in its console blocks.
func Commands(page string) (all []Command) {
	fenced, language, first := false, "", 0
	lines, section := strings.Split(page, "\n"), ""
	for i := 0; i < len(lines); i++ {
		if heading, ok := strings.CutPrefix(lines[i], "## "); ok && !fenced {
			section = heading
		}
		text, prompt := strings.CutPrefix(strings.TrimSpace(lines[i]), "$ ")
		if rest, fence := strings.CutPrefix(text, "```"); fence {
			fenced, language, first = !fenced, rest, len(all)
			continue
		}
		if fenced && language == "console" && !prompt && len(all) > first {
			all[len(all)-1].Shown += lines[i] + "\n"
		}
		if text == "" || (!fenced && !strings.HasPrefix(lines[i], "    ")) || (fenced && !prompt && !slices.Contains([]string{"", "sh", "bash", "shell"}, language)) {
			continue
		}
		c := Command{Line: i + 1, Section: section}
		for strings.HasSuffix(text, `\`) && i+1 < len(lines) {
			i++
			text = strings.TrimSuffix(text, `\`) + strings.TrimSpace(lines[i])
		}
		c.Text, c.Comment, _ = strings.Cut(text, " # ")
		c.Text = strings.TrimSpace(c.Text)
		all = append(all, c)
	}
	return all
}

var shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"|;&<>])+|[|;&<>]+`)

// Programs splits a command line into the programs that it runs, each with its arguments.
func Programs(line string) (all [][]string) {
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
