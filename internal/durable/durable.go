// Package durable writes files so that they survive a power failure.
package durable

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
)

// Replace gives a file a new content atomically. Only the owner can read the new file, also while it is written.
func Replace(path string, content []byte) error {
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

// SyncFolder makes the names in a folder durable.
func SyncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}
