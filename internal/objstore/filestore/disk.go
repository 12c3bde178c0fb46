package filestore

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"syscall"

	"github.com/isthmusdata/isthmus/internal/diskspace"
	"github.com/isthmusdata/isthmus/internal/durable"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// disk has the operations of the file system, so that a test can make each of them fail or hang.
type disk struct {
	stat       func(path string) (fs.FileInfo, error)
	lstat      func(path string) (fs.FileInfo, error)
	open       func(path string) (*os.File, error)
	create     func(path string) (*os.File, error)
	read       func(f *os.File, b []byte, position int64) (int, error)
	write      func(f *os.File, body [][]byte) error
	syncFile   func(f *os.File) error
	link       func(from, to string) error
	rename     func(from, to string) error
	remove     func(path string) error
	mkdir      func(path string) error
	syncFolder func(path string) error
	// refresh asks the server for the attributes of a folder. If the folder has changed, the kernel forgets which names it
	// contains and which it doesn't.
	refresh func(path string) error
}

func realDisk() disk {
	return disk{
		stat: os.Stat, lstat: os.Lstat, open: os.Open,
		create: func(path string) (*os.File, error) {
			return os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666)
		},
		read:     (*os.File).ReadAt,
		write:    writeAll,
		syncFile: (*os.File).Sync,
		link:     os.Link, rename: os.Rename, remove: os.Remove,
		mkdir:      func(path string) error { return os.Mkdir(path, 0o777) },
		syncFolder: durable.SyncFolder,
		refresh:    refresh,
	}
}

func isNotFolder(err error) bool { return errors.Is(err, syscall.ENOTDIR) }

// isFolder reports whether there is a folder at path. If the file system can't tell, it returns an error.
func (s *Store) isFolder(path string) (bool, error) {
	info, err := s.disk.stat(path)
	switch {
	case err == nil:
		return info.IsDir(), nil
	case errors.Is(err, fs.ErrNotExist), isNotFolder(err):
		return false, nil
	}
	return false, err
}

// refusals are the errors of a file system that has certainly not carried out a call. After any other error of a network
// file system, the server may have carried it out, or may do so later.
var refusals = []error{
	syscall.EEXIST, syscall.ENOENT, syscall.EACCES, syscall.EPERM, syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.ENOTDIR,
	syscall.ENAMETOOLONG, syscall.EMLINK, syscall.EXDEV, syscall.ENOTSUP, syscall.EOPNOTSUPP, syscall.ENOSYS, syscall.EINVAL, syscall.ELOOP,
	syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EILSEQ, syscall.EISDIR,
}

func isRefusal(err error) bool {
	return slices.ContainsFunc(refusals, func(r error) bool { return errors.Is(err, r) })
}

// classify converts an error of the file system to an *objstore.Error. path is inside the store. Nothing was stored yet.
func (s *Store) classify(op, path string, err error) error {
	e := &objstore.Error{Op: op, Name: path, Class: objstore.ErrUnavailable, Cause: err}
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		e.Try = diskspace.Advice(s.root, err)
	case errors.Is(err, syscall.EROFS):
		e.Class, e.Try = objstore.ErrDenied, "mount "+s.root+" writable, or name another folder"
	case errors.Is(err, syscall.EACCES), errors.Is(err, syscall.EPERM):
		e.Class, e.Try = objstore.ErrDenied, "let user "+strconv.Itoa(os.Getuid())+" read and write in "+s.root
	case errors.Is(err, syscall.ENOTDIR):
		e.Class, e.Try = objstore.ErrInvalid, "name a key that does not lead through an object"
	case errors.Is(err, syscall.ENAMETOOLONG), errors.Is(err, syscall.EILSEQ), errors.Is(err, syscall.EINVAL):
		e.Class, e.Try = objstore.ErrInvalid, "name a folder with a shorter or plainer path"
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		e.Try = "raise the limit of open files (ulimit -n)"
	case errors.Is(err, syscall.ESTALE):
		e.Try = "mount " + s.mount.Load().String() + " again, because its server no longer knows the folder"
	case s.mount.Load().remote:
		e.Try = "check the server of " + s.mount.Load().String() + ", and mount it again if it still does not respond"
	}
	return e
}

// staleTries is how often a step is tried while the server reports that a file or folder was replaced (ESTALE).
const staleTries = 3

// again repeats work while the server reports that its files or folders were replaced.
func (s *Store) again(c *call, work func() error) error {
	err := work()
	for tries := 1; tries < staleTries && !c.once && errors.Is(err, syscall.ESTALE) && !errors.Is(err, objstore.ErrUnknownOutcome); tries++ {
		s.forgetFolders()
		err = work()
	}
	return err
}
