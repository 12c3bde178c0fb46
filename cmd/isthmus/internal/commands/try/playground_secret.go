package try

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/source"
)

// withSecret adds a file with a secret for hashes to the values of --source, unless one of them has the section filters. The file stays in
// the playground's folder, because a mirror needs the same secret after a restart.
func withSecret(sources []string, dir string) ([]string, error) {
	files, err := source.Files(sources)
	if err != nil {
		return nil, err
	}
	for name, path := range files {
		if found, err := os.Stat(path); err == nil && found.Mode()&fs.ModeNamedPipe != 0 { // only the agent may read it
			return sources, nil
		}
		s, err := source.Read(path)
		if err != nil {
			return nil, fmt.Errorf("--source %s: %w", name, err)
		}
		if s.Filters != nil {
			return sources, nil
		}
	}
	name, path := "filters", filepath.Join(dir, "filters.yaml")
	for files[name] != "" {
		name += "-own"
	}
	if err := cli.WritePassword(path, "filters: {secret: "+rand.Text()+rand.Text()+"}"); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("keep the secret for hashes: %w", err)
	}
	return append(slices.Clone(sources), name+"="+path), nil
}
