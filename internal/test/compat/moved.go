package compat

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// movedTo matches what apidiff reports for a type that has moved to another package and left an alias behind.
var movedTo = regexp.MustCompile(`^changed from \w+ to [\w./-]+/[\w-]+\.\w+$`)

// recheckMoved replaces the breaks if types have moved. apidiff takes the type behind such an alias for a different one,
// although users' code still compiles. So all is compared again, as if the packages still declared the types themselves.
func (a *currentAPI) recheckMoved(ctx context.Context, old string, breaks []Break) (_ []Break, err error) {
	moved := map[string]bool{} // by FOLDER.NAME
	for _, b := range breaks {
		if m := changedName.FindStringSubmatch(b.Line); m != nil && movedTo.MatchString(b.Found) {
			moved[m[1]+"."+m[2]] = true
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
	if err := errors.Join(copyModuleFiles(a.source, view), newDeclarations(moved).record(a.source, view, everything, "./...")); err != nil {
		return nil, err
	}
	if _, err := tool(ctx, view, "apidiff", "-m", "-w", export, a.module); err != nil {
		return nil, err
	}
	return apidiff(ctx, old, export)
}

// followInternal moves the internal packages of a record to the folders where the source has them. Users' code can't name such a
// package, so only its contents are promised. A package is found by its name, which must be unique among the source's internal ones.
// A namesake that the record also has is a different package.
func followInternal(old, source, module string) error {
	recorded, err := goFolders(old)
	if err != nil {
		return err
	}
	current, err := goFolders(source)
	if err != nil {
		return err
	}
	var renames []string
	for _, folder := range recorded {
		same := slices.DeleteFunc(slices.Clone(current), func(f string) bool { return !strings.HasPrefix(f, "internal/") || path.Base(f) != path.Base(folder) })
		if !strings.HasPrefix(folder, "internal/") || slices.Contains(current, folder) || len(same) != 1 || slices.Contains(recorded, same[0]) {
			continue
		}
		to := filepath.Join(old, same[0])
		if err := errors.Join(os.MkdirAll(to, 0o755), os.Rename(filepath.Join(old, folder, "api.go"), filepath.Join(to, "api.go"))); err != nil {
			return err
		}
		renames = append(renames, `"`+module+"/"+folder+`"`, `"`+module+"/"+same[0]+`"`)
	}
	if recorded, err = goFolders(old); err != nil {
		return err
	}
	for _, folder := range recorded {
		file := filepath.Join(old, folder, "api.go")
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(strings.NewReplacer(renames...).Replace(string(text))), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// goFolders returns the folders of a module's packages.
func goFolders(root string) (folders []string, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (d.Name() == "testdata" || d.Name()[0] == '.'):
			return fs.SkipDir
		case path.Ext(name) == ".go" && !slices.Contains(folders, path.Dir(name)):
			folders = append(folders, path.Dir(name))
		}
		return nil
	})
	return folders, err
}
