// Package durable writes files so that they survive a power failure.
package durable

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Replace gives a file a new content atomically. Only the owner can read the new file, also while it is written.
// A file must have one writer at a time.
func Replace(path string, content []byte) error {
	if err := removeUnfinished(path); err != nil {
		return err
	}
	// renameio.WriteFile would keep the mode of the old file, and by default the content would pass through the system's temporary folder.
	folder := filepath.Dir(path)
	next, err := renameio.NewPendingFile(path, renameio.WithTempDir(folder), renameio.WithPermissions(0o600))
	if err != nil {
		return err
	}
	if _, err = next.Write(content); err == nil {
		err = next.CloseAtomicallyReplace()
	}
	if err != nil {
		return errors.Join(err, next.Cleanup())
	}
	return SyncFolder(folder)
}

// randomSuffix matches the number of 63 bits that renameio appends. A date or a counter in the name of a user's own copy is shorter.
var randomSuffix = lazyregexp.New(`^\d{15,19}$`)

// removeUnfinished removes what a crash during Replace has left. It could hold a key in plain text long after the file is encrypted.
func removeUnfinished(path string) error {
	folder := filepath.Dir(path)
	files, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	prefix := "." + filepath.Base(path)
	for _, f := range files {
		if suffix, ok := strings.CutPrefix(f.Name(), prefix); ok && randomSuffix.MatchString(suffix) {
			err = errors.Join(err, os.Remove(filepath.Join(folder, f.Name())))
		}
	}
	return err
}

// SyncFolder makes the names in a folder durable.
func SyncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}
