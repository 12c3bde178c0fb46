package clusterfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Source is a file that was read.
type Source struct {
	Path   string // as typed, or Stdin
	Folder string // that was named instead of the file, or empty
	Label  string
}

// Stdin is the Path of standard input.
const Stdin = "standard input"

// Read reads files, all YAML files below folders, and standard input for "-". It checks each entry by itself, and brings it into the
// form in which a cluster reports it. A fault in a file is a usage.Error.
func Read(paths []string, stdin io.Reader) (*File, []*Source, error) {
	sources, err := findSources(paths)
	if err != nil {
		return nil, nil, err
	}
	file, faults, size := &File{}, &Faults{}, 0
	for _, s := range sources {
		var raw []byte
		if s.Path == Stdin {
			raw, err = userfile.ReadFrom(Stdin, stdin, userfile.AccessConfig)
		} else {
			raw, err = userfile.Read(s.Path, userfile.AccessConfig)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("read the file: %w", err)
		}
		if size += len(raw); size > int(userfile.AccessConfig) {
			return nil, nil, fmt.Errorf("the files have more than %s together: apply them in parts", userfile.AccessConfig)
		}
		(&decoder{source: s, faults: faults, left: len(raw) + aliasedValues}).file(raw, file)
	}
	now := time.Now().UTC() // so that equal durations are equal ends
	for i := range file.Grants {
		file.Grants[i].Until.countFrom(now)
	}
	for _, p := range file.Partners {
		for _, t := range p.Topics {
			t.Until.countFrom(now)
		}
	}
	return file, sources, cli.UsageError(faults.Err())
}

func findSources(paths []string) (all []*Source, _ error) {
	if len(paths) == 0 || slices.Contains(paths, "") {
		return nil, cli.UsageError(errors.New("give -f FILE, or -f - for standard input"))
	}
	for _, path := range paths {
		switch info, err := os.Stat(path); {
		case path == "-":
			all = append(all, &Source{Path: Stdin})
		case err != nil || !info.IsDir(): // reading the file reports the error
			all = append(all, &Source{Path: path})
		default:
			below, err := sourcesBelow(path)
			if err != nil {
				return nil, err
			}
			all = append(all, below...)
		}
	}
	return all, nil
}

// sourcesBelow leaves out hidden files and folders, such as those of git and of editors.
func sourcesBelow(folder string) (all []*Source, _ error) {
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		path := filepath.Join(folder, name)
		switch hidden, ending := strings.HasPrefix(d.Name(), "."), strings.ToLower(filepath.Ext(name)); {
		case hidden && d.IsDir():
			return fs.SkipDir
		case hidden || d.IsDir():
		case ending == ".yaml" || ending == ".yml":
			all = append(all, &Source{Path: path, Folder: folder})
		case d.Type() == fs.ModeSymlink:
			if info, err := os.Stat(path); err == nil && info.IsDir() { // if it were skipped, its objects could be pruned
				return fmt.Errorf("%s is a link to a folder, and links to folders are not followed: move the link away, and name it with another -f", name)
			}
		}
		return nil
	})
	if err == nil && len(all) == 0 {
		err = errors.New("it has no file whose name ends in .yaml or .yml")
	}
	if err != nil {
		return nil, fmt.Errorf("read the folder %s: %w", folder, err)
	}
	return all, nil
}
