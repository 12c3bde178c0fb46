package compat

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// prune removes from the record in dir what the release that has just been recorded promises too. Stored clusters stay, because
// each has the formats of its own release.
func (c Config) prune(ctx context.Context, dir string, later Surface, api *currentAPI) error {
	path := filepath.Join(dir, surfaceFile)
	released, err := readSurface(path)
	if err != nil {
		return err
	}
	if err := released.without(later).write(path); err != nil {
		return err
	}
	return c.pruneAPI(ctx, filepath.Join(dir, apiFolder), api)
}

// without returns the promises of s that later doesn't cover, and the lines that are needed to check them.
func (s Surface) without(later Surface) Surface {
	left := maps.Clone(s)
	maps.DeleteFunc(left, func(line string, _ bool) bool { return later[line] || strings.HasPrefix(line, "demand ") })

	// Flags are checked together with their command.
	commands := map[string]bool{}
	for _, line := range slices.Concat(left.kind("flag"), left.kind("option")) {
		command, _ := parseOption(line)
		commands[command] = true
	}
	for _, usage := range s.kind("command") {
		if commands[commandOf(usage)] {
			left.add("command %s", usage)
		}
	}

	// A Terraform module also promises that it demands nothing more, which only all of its lines together express.
	modules := map[string]bool{}
	for line := range left {
		modules[moduleOf(line)] = true
	}
	for _, b := range demanded(s, later) {
		modules[moduleOf(b.Line)] = true
	}
	for line := range s {
		if module := moduleOf(line); module != "" && modules[module] {
			left[line] = true
		}
	}
	return left
}

// moduleOf returns the Terraform module whose input a line describes, or "".
func moduleOf(line string) string {
	if words := strings.Fields(line); len(words) > 1 && (words[0] == "input" || words[0] == "demand") {
		return words[1]
	}
	return ""
}

// pruneAPI keeps only the Go names that the source has changed incompatibly, and the gRPC API only if the source breaks it.
func (c Config) pruneAPI(ctx context.Context, recorded string, api *currentAPI) (err error) {
	if _, err := os.Stat(recorded); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	old, err := c.asModule(recorded)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(old)) }()
	names, err := api.checkGo(ctx, old)
	if err != nil {
		return err
	}
	calls, err := c.checkRPC(ctx, old)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(recorded); err != nil {
		return err
	}
	if len(names) > 0 {
		if err := recordGo(old, recorded, changed(names)); err != nil {
			return err
		}
	}
	if len(calls) > 0 {
		return recordRPC(old, recorded)
	}
	return nil
}

// changedName matches the folder and the top-level name in a line of apidiff, such as ./control.(*State).Open.
var changedName = regexp.MustCompile(`^go \./([\w/]+)\.(?:\(\*)?([A-Z]\w*)`)

// changed selects the declarations that breaks are about. If one is about anything else, such as a whole package or a type below
// internal/, it selects all of them, so that no promise is lost.
func changed(breaks []Break) func(folder, name string) bool {
	names := map[[2]string]bool{}
	for _, b := range breaks {
		m := changedName.FindStringSubmatch(b.Line)
		if m == nil || isInternal(m[1]) {
			return everything
		}
		names[[2]string{m[1], m[2]}] = true
	}
	return func(folder, name string) bool { return names[[2]string{folder, name}] }
}
