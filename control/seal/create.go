package seal

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/isthmusdata/isthmus/internal/durable"
)

// IsFile reports whether an option names a file, and not a KMS key.
func IsFile(name string) bool { return name != "" && !strings.HasPrefix(name, "arn:") }

// Create stores a random key in a new file, which only its owner can read. The file is complete and on the disk before it gets its name, and
// never replaces another. The folder must exist, because a missing one may be a volume that isn't mounted.
func Create(path string) error {
	folder := filepath.Dir(path)
	f, err := os.CreateTemp(folder, ".isthmus-key-")
	if err != nil {
		return err
	}
	var secret [32]byte
	_, _ = rand.Read(secret[:]) // never fails: crypto/rand ends the process instead
	_, err = fmt.Fprintln(f, base64.StdEncoding.EncodeToString(secret[:]))
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Link(f.Name(), path)
	}
	if err = errors.Join(err, os.Remove(f.Name())); err != nil {
		return err
	}
	return durable.SyncFolder(folder)
}
