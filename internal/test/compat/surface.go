package compat

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Surface is a set of promises, one per line. The first word is the kind of promise.
type Surface map[string]bool

func (s Surface) add(format string, args ...any) { s[fmt.Sprintf(format, args...)] = true }

// kind returns the lines of one kind, sorted, without that word.
func (s Surface) kind(kind string) []string {
	var all []string
	for line := range s {
		if rest, ok := strings.CutPrefix(line, kind+" "); ok {
			all = append(all, rest)
		}
	}
	slices.Sort(all)
	return all
}

// lines returns every line, sorted.
func (s Surface) lines() []string {
	all := make([]string, 0, len(s))
	for line := range s {
		all = append(all, line)
	}
	slices.Sort(all)
	return all
}

func readSurface(path string) (Surface, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := Surface{}
	for line := range strings.Lines(string(text)) {
		s[strings.TrimRight(line, "\r\n")] = true
	}
	return s, nil
}

func (s Surface) write(path string) error {
	var text strings.Builder
	for _, line := range s.lines() {
		text.WriteString(line + "\n")
	}
	return os.WriteFile(path, []byte(text.String()), 0o644)
}

// Break is a promise that this version doesn't keep.
type Break struct {
	Release string
	Line    string // the promise, as exceptions.txt names it
	Found   string // what this version does instead
}

// exception allows the breaks whose line matches.
type exception struct {
	line, reason string
	used         bool
}

func (e *exception) matches(line string) bool {
	if start, ok := strings.CutSuffix(e.line, "*"); ok {
		return strings.HasPrefix(line, start)
	}
	return e.line == line
}

// readExceptions reads lines of the form "PROMISE # REASON". A promise may end in *, which matches any suffix.
func readExceptions(path string) ([]*exception, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var all []*exception
	lines := bufio.NewScanner(file)
	for number := 1; lines.Scan(); number++ {
		text := strings.TrimSpace(lines.Text())
		if text == "" || strings.HasPrefix(text, "#") {
			continue
		}
		at := strings.LastIndex(text, " # ")
		if at < 0 || strings.TrimSpace(text[at+3:]) == "" {
			return nil, fmt.Errorf("%s:%d: no reason: write the line of the promise, then \" # \" and why users can do without it", path, number)
		}
		all = append(all, &exception{line: strings.TrimSpace(text[:at]), reason: strings.TrimSpace(text[at+3:])})
	}
	return all, lines.Err()
}

// excuse removes the breaks that an exception allows.
func excuse(breaks []Break, exceptions []*exception) []Break {
	return slices.DeleteFunc(breaks, func(b Break) bool {
		excused := false
		for _, e := range exceptions {
			if e.matches(b.Line) {
				e.used, excused = true, true
			}
		}
		return excused
	})
}

// absent compares the lines of one kind. Each line that this version lacks is a break.
func absent(released, present Surface, kind string) []Break {
	var breaks []Break
	for _, line := range released.kind(kind) {
		if !present[kind+" "+line] {
			breaks = append(breaks, Break{Line: kind + " " + line, Found: nearest(line, present.kind(kind))})
		}
	}
	return breaks
}

// nearest names the line that differs only in its last word, which shows how a promise changed.
func nearest(line string, all []string) string {
	at := strings.LastIndex(line, " ")
	for _, other := range all {
		if at > 0 && strings.HasPrefix(other, line[:at+1]) && strings.LastIndex(other, " ") == at {
			return "is now " + other[at+1:]
		}
	}
	return "is gone"
}
