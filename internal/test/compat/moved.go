package compat

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// movedTo matches what apidiff reports for a type that has moved to another package and left an alias behind.
var movedTo = regexp.MustCompile(`^changed from \w+ to [\w./-]+/[\w-]+\.\w+$`)

// recheckMoved replaces the breaks of packages whose types have moved. apidiff takes the type behind such an alias for a different one,
// although users' code still compiles. So these packages are compared again, as if they still declared the types themselves.
func (a *currentAPI) recheckMoved(ctx context.Context, old string, breaks []Break) (_ []Break, err error) {
	moved := map[string]bool{} // by FOLDER.NAME
	var folders []string
	for _, b := range breaks {
		if m := changedName.FindStringSubmatch(b.Line); m != nil && movedTo.MatchString(b.Found) {
			moved[m[1]+"."+m[2]] = true
			folders = append(folders, "./"+m[1])
		}
	}
	if len(moved) == 0 {
		return breaks, nil
	}
	view, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(view)) }()
	export := filepath.Join(view, "export")
	if err := errors.Join(copyModuleFiles(a.source, view), newDeclarations(moved).record(a.source, view, everything, folders...)); err != nil {
		return nil, err
	}
	if _, err := tool(ctx, view, "apidiff", "-m", "-w", export, a.module); err != nil {
		return nil, err
	}
	again, err := apidiff(ctx, old, export)
	if err != nil {
		return nil, err
	}
	inFolders := func(b Break) bool {
		return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(b.Line, "go "+folder+".") })
	}
	return append(slices.DeleteFunc(breaks, inFolders), slices.DeleteFunc(again, func(b Break) bool { return !inFolders(b) })...), nil
}
