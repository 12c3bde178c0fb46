package filestore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// nameLength is how long a file's name must be allowed to be, in bytes. The names of segments and groups are shorter.
const nameLength = 100

// check uses temporary files to test whether the file system has what the promises of this package need. It returns the file system's
// time. A file system that lacks something gets an error that wraps errors.ErrUnsupported.
func (s *Store) check(op, folder string) (now time.Time, err error) {
	name := filepath.Base(s.tempPath())
	one, two := filepath.Join(folder, name+"-one"), filepath.Join(folder, name+"-two")
	object := filepath.Join(folder, name+strings.Repeat("x", max(0, nameLength-len(name))))
	defer func() {
		for _, path := range []string{one, two, object} {
			_ = s.disk.remove(path) // the next sweep removes any leftovers
		}
	}()
	for _, path := range []string{one, two} {
		switch err := s.writeSmall(path); {
		case errors.Is(err, syscall.EPERM):
			return now, s.classify(op, path, err)
		case err != nil:
			return now, s.lacks(op, err, "files can't be synced")
		}
	}
	err = s.disk.link(one, object)
	if errors.Is(err, fs.ErrExist) { // as for objects, the answer to a link that succeeded may have been lost
		if linked, _ := (&temp{store: s, path: one}).isLinked(object); linked {
			err = nil
		}
	}
	if err != nil {
		if errors.Is(err, syscall.ENAMETOOLONG) {
			return now, s.lacks(op, err, "it allows no names of %d bytes", nameLength)
		}
		return now, s.lacks(op, err, "it has no hard links")
	}
	switch err := s.disk.link(two, object); {
	case err == nil:
		return now, s.lacks(op, nil, "a hard link replaces another file, so two writers could store the same object")
	case !errors.Is(err, fs.ErrExist):
		return now, s.lacks(op, err, "a hard link to a name that exists fails with an error other than %q", fs.ErrExist)
	}
	if same, err := s.contains(object, one); !same || err != nil {
		return now, s.lacks(op, err, "a new file is not visible under its name")
	}
	if _, err := s.disk.lstat(filepath.Join(folder, strings.ToUpper(filepath.Base(object)))); err == nil {
		return now, s.lacks(op, nil, "names that differ only in upper and lower case are the same file")
	}
	if err := s.disk.rename(two, object); err != nil {
		return now, s.lacks(op, err, "a file can't replace another one")
	}
	if same, err := s.contains(object, two); !same || err != nil {
		return now, s.lacks(op, err, "a file that was renamed does not replace the other one")
	}
	if err := s.disk.syncFolder(folder); err != nil {
		return now, s.lacks(op, err, "folders can't be synced, so objects could be lost in a power failure")
	}
	info, err := s.disk.stat(object)
	if err != nil {
		return now, s.classify(op, object, err)
	}
	return info.ModTime(), nil
}

// writeSmall creates a file that contains its own path.
func (s *Store) writeSmall(path string) error {
	f, err := s.disk.create(path)
	if err != nil {
		return err
	}
	return errors.Join(s.disk.write(f, [][]byte{[]byte(path)}), s.disk.syncFile(f), f.Close())
}

// contains opens a file and compares its content.
func (s *Store) contains(path, want string) (bool, error) {
	f, err := s.disk.open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close() // it was only read, so an error doesn't matter
	got := make([]byte, len(want))
	if _, err := s.disk.read(f, got, 0); err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	return string(got) == want, nil
}

// unsupported are the errors of steps that a file system doesn't support. vfat reports a hard link as not permitted.
var unsupported = []error{
	syscall.EPERM, syscall.ENOTSUP, syscall.EOPNOTSUPP, syscall.ENOSYS, syscall.EINVAL, syscall.EXDEV, syscall.EMLINK, syscall.ENAMETOOLONG,
}

// lacks returns the error for a file system without something that the store needs. Errors that have other reasons, such as a
// full disk, are classified as such.
func (s *Store) lacks(op string, err error, format string, a ...any) error {
	if err != nil && !slices.ContainsFunc(unsupported, func(e error) bool { return errors.Is(err, e) }) {
		return s.classify(op, filepath.Join(s.root, tempFolder), err)
	}
	cause := fmt.Errorf("%s can't hold a bucket: %s", s.mount.Load(), fmt.Sprintf(format, a...))
	var errno syscall.Errno // without the long names of the temporary files
	if errors.As(err, &errno) {
		cause = fmt.Errorf("%w: %w", cause, errno)
	}
	return &objstore.Error{Op: op, Name: s.root, Class: objstore.ErrInvalid, Cause: fmt.Errorf("%w: %w", errors.ErrUnsupported, cause),
		Try: "use a folder on another file system, or other mount options: docs/operate/buckets.md lists those that work"}
}
