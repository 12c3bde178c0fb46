package filestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

const (
	tempFolder = ".tmp"
	tempAge    = 24 * time.Hour // older temporary files are from processes that crashed
)

// Store is a bucket in a folder.
type Store struct {
	root  string // absolute
	disk  disk
	mount atomic.Pointer[mount]

	mu     sync.Mutex
	seen   bool            // the folder existed: if it is gone, a disk is missing, and a new folder would hide that
	ready  bool            // the folder has passed the check, and its .tmp existed too
	swept  time.Time       // when old temporary files were removed last, by this machine's clock
	synced map[string]bool // folders whose own names are durable, at most maxSynced
}

// maxSynced limits how many folders a store remembers. When it is reached, the store forgets all of them and syncs
// them again.
const maxSynced = 1 << 16

// openTimeout is how long Open waits for a file system that doesn't answer.
const openTimeout = 2 * time.Second

// Open returns a store in a folder, which need not exist yet. It fails if the path can't be a folder. If the file system
// doesn't answer, Open succeeds and requests fail until it does.
func Open(dir string) (*Store, error) { return openOn(realDisk(), dir) }

func openOn(d disk, dir string) (*Store, error) {
	root, err := filepath.Abs(dir)
	if err != nil {
		return nil, &objstore.Error{Op: "open", Name: dir, Class: objstore.ErrInvalid, Cause: err}
	}
	s := &Store{root: root, disk: d, synced: map[string]bool{}}
	guess := *findMount(root) // look finds out more
	if guess.calls == nil {
		guess.calls = callsOf(root)
	}
	guess.remote = true
	s.mount.Store(&guess)
	ctx, cancel := context.WithTimeout(context.Background(), openTimeout)
	defer cancel()
	if err := s.run(ctx, &call{op: "open", name: root}, s.look); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return nil, err
	}
	return s, nil
}

// look finds out whether the folder exists, and its file system.
func (s *Store) look() error {
	info, err := s.disk.stat(s.root)
	at := s.root
	switch {
	case errors.Is(err, fs.ErrNotExist):
		at = filepath.Dir(s.root) // the folder will be there
	case err != nil:
		return s.classify("open", s.root, err)
	case !info.IsDir():
		return &objstore.Error{Op: "open", Name: s.root, Class: objstore.ErrInvalid,
			Cause: errors.New("not a folder"), Try: "use a folder, existing or new"}
	}
	if resolved, err := filepath.EvalSymlinks(at); err == nil {
		at = resolved
	}
	s.mount.Store(findMount(at))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = s.seen || (info != nil && err == nil)
	return nil
}

// path is the file of an object. CheckKey must have accepted the key.
func (s *Store) path(key string) string { return filepath.Join(s.root, filepath.FromSlash(key)) }

// prepare creates the folder before the first write, checks its file system, and removes old temporary files.
func (s *Store) prepare(op string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ready && time.Since(s.swept) < tempAge {
		return nil
	}
	if s.seen {
		if err := s.mustExist(op); err != nil {
			return err
		}
	}
	switch err := s.disk.mkdir(s.root); {
	case err == nil:
		if err := s.disk.syncFolder(filepath.Dir(s.root)); err != nil {
			return s.classify(op, s.root, err)
		}
	case errors.Is(err, fs.ErrNotExist):
		return s.noBucket(op)
	case !errors.Is(err, fs.ErrExist): // if the folder exists, its parent may be read-only
		if there, statErr := s.isFolder(s.root); !there || statErr != nil {
			return s.classify(op, s.root, err)
		}
	}
	s.seen = true
	temp := filepath.Join(s.root, tempFolder)
	if err := s.disk.mkdir(temp); err != nil && !errors.Is(err, fs.ErrExist) {
		return s.classify(op, temp, err)
	}
	now, err := s.check(op, temp)
	if err != nil {
		return err
	}
	s.sweep(temp, now.Add(-tempAge))
	s.ready, s.swept = true, time.Now()
	return nil
}

// sweep removes temporary files of crashed processes. before is a time of the file system's clock. It ignores errors, because
// these files only take up space, and the next sweep tries again.
func (s *Store) sweep(temp string, before time.Time) {
	folder, err := s.disk.open(temp)
	if err != nil {
		return
	}
	defer folder.Close()
	for {
		entries, err := folder.ReadDir(256)
		for _, e := range entries {
			if info, err := e.Info(); err == nil && info.Mode().IsRegular() && info.ModTime().Before(before) {
				_ = s.disk.remove(filepath.Join(temp, e.Name()))
			}
		}
		if err != nil {
			return
		}
	}
}

// mustExist returns an error unless the folder exists.
func (s *Store) mustExist(op string) error {
	switch there, err := s.isFolder(s.root); {
	case err != nil:
		return s.classify(op, s.root, err)
	case !there:
		return s.noBucket(op)
	}
	return nil
}

// noBucket returns the error if the folder or its parent doesn't exist.
func (s *Store) noBucket(op string) error {
	parent := filepath.Dir(s.root)
	there, err := s.isFolder(parent)
	switch {
	case err != nil:
		return s.classify(op, parent, err)
	case there:
		return &objstore.Error{Op: op, Name: s.root, Class: objstore.ErrNoBucket,
			Cause: errors.New("the folder existed earlier, but is gone"), Try: "mount its disk again, then restart"}
	}
	return &objstore.Error{Op: op, Name: s.root, Class: objstore.ErrNoBucket,
		Cause: fmt.Errorf("its parent %s does not exist", parent), Try: "mkdir -p " + shell.Quote(parent)}
}

// missing returns the error for a name that doesn't exist: either the object is missing, or the whole folder.
func (s *Store) missing(op, key string) error {
	s.mu.Lock()
	seen := s.seen
	s.mu.Unlock()
	there, err := s.isFolder(s.root)
	if err == nil && !there && !seen {
		there, err = s.isFolder(filepath.Dir(s.root)) // the first put will create the folder
	}
	switch {
	case err != nil:
		return s.classify(op, s.root, err)
	case !there:
		return s.noBucket(op)
	}
	return &objstore.Error{Op: op, Name: key, Class: objstore.ErrNotFound}
}

// lookAgain reports whether it is worth looking for a missing name once more. A network file system remembers for up to a
// minute that a name was missing, though another machine has stored the object since.
func (s *Store) lookAgain(err error, path string) bool {
	if !s.mount.Load().remote || !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	inside := strings.TrimPrefix(filepath.Dir(path), s.root)
	folder := s.root
	for name := range strings.SplitSeq(strings.Trim(inside, string(filepath.Separator)), string(filepath.Separator)) {
		if s.disk.refresh(folder) != nil {
			break // this folder is missing too, or its parent has forgotten that it was
		}
		folder = filepath.Join(folder, name)
	}
	_ = s.disk.refresh(folder) // as above
	return true
}

// GetRange implements objstore.Getter.
func (s *Store) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if err := objstore.CheckGet(ctx, key, position, length); err != nil {
		return nil, err
	}
	c := &call{op: "get", name: key}
	err := s.run(ctx, c, func() error { return s.read(ctx, c, key, position, length) })
	if err != nil {
		return nil, err
	}
	return c.into, nil
}

func (s *Store) read(ctx context.Context, c *call, key string, position, length int64) error {
	f, info, err := s.open(c.op, key)
	if err != nil {
		return err
	}
	defer f.Close() // it was only read, so an error doesn't matter
	n, err := objstore.ClipRange(position, length, info.Size())
	if err != nil {
		return objstore.Invalid(c.op, key, err)
	}
	err = c.receive(objstore.Room(ctx, n), func(b []byte, from int) error {
		if _, err := s.disk.read(f, b, position+int64(from)); err != nil && !(errors.Is(err, io.EOF) && n == 0) {
			return fmt.Errorf("read %d bytes at %d: %w", len(b), position+int64(from), err)
		}
		return nil
	})
	if err != nil {
		return s.classify(c.op, s.path(key), err)
	}
	return nil
}

// open opens the file of an object.
func (s *Store) open(op, key string) (*os.File, fs.FileInfo, error) {
	path := s.path(key)
	f, err := s.disk.open(path)
	if s.lookAgain(err, path) {
		f, err = s.disk.open(path)
	}
	if err != nil {
		return nil, nil, s.explain(op, key, err)
	}
	info, err := f.Stat()
	if err == nil && info.Mode().IsRegular() {
		return f, info, nil
	}
	f.Close() // it was only read, so an error doesn't matter
	if err != nil {
		return nil, nil, s.classify(op, path, err)
	}
	return nil, nil, &objstore.Error{Op: op, Name: key, Class: objstore.ErrNotFound}
}

// explain classifies an error from opening a name. If an object's name is used as a folder in the key, the key doesn't
// exist.
func (s *Store) explain(op, key string, err error) error {
	if errors.Is(err, fs.ErrNotExist) || isNotFolder(err) {
		return s.missing(op, key)
	}
	return s.classify(op, s.path(key), err)
}

// Head implements objstore.Store.
func (s *Store) Head(ctx context.Context, key string) (found objstore.Info, err error) {
	if err := objstore.Check(ctx, "head", key); err != nil {
		return objstore.Info{}, err
	}
	var info objstore.Info // the goroutine may still write it after Head has returned
	err = s.run(ctx, &call{op: "head", name: key}, func() (err error) { info, err = s.head("head", key); return err })
	if err != nil {
		return objstore.Info{}, err
	}
	return info, nil
}

func (s *Store) head(op, key string) (objstore.Info, error) {
	path := s.path(key)
	info, err := s.disk.lstat(path)
	if s.lookAgain(err, path) {
		info, err = s.disk.lstat(path)
	}
	if err != nil {
		return objstore.Info{}, s.explain(op, key, err)
	}
	if !info.Mode().IsRegular() {
		return objstore.Info{}, &objstore.Error{Op: op, Name: key, Class: objstore.ErrNotFound}
	}
	return objstore.Info{Key: key, Size: info.Size(), Modified: info.ModTime()}, nil
}

// Delete implements objstore.Store.
func (s *Store) Delete(ctx context.Context, key string) error {
	if err := objstore.Check(ctx, "delete", key); err != nil {
		return err
	}
	c := &call{op: "delete", name: key, write: true}
	return s.run(ctx, c, func() error { return s.delete(ctx, c, key) })
}

func (s *Store) delete(ctx context.Context, c *call, key string) error {
	switch _, err := s.head(c.op, key); {
	case errors.Is(err, objstore.ErrNotFound):
		return nil // or a folder has this name
	case err != nil:
		return err
	}
	if err := c.change(ctx); err != nil {
		return err
	}
	err := s.disk.remove(s.path(key))
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist):
		return nil
	case isRefusal(err):
		return s.classify(c.op, s.path(key), err)
	}
	return &objstore.Error{Op: c.op, Name: s.path(key), Class: objstore.ErrUnknownOutcome, Cause: err}
}

// Clock implements objstore.Clocked. It returns the modification time of a new file. On a network file system, that is
// the server's time.
func (s *Store) Clock(ctx context.Context) (time.Time, error) {
	if err := objstore.Ended(ctx, "clock", s.root); err != nil {
		return time.Time{}, err
	}
	var now time.Time // the goroutine may still write it after Clock has returned
	c := &call{op: "clock", name: s.root, body: [][]byte{[]byte("clock")}}
	err := s.run(ctx, c, func() (err error) { now, err = s.clock(c); return err })
	if err != nil {
		return time.Time{}, err
	}
	return now, nil
}

func (s *Store) clock(c *call) (time.Time, error) {
	t, err := s.newTemp(c.op)
	if err != nil {
		return time.Time{}, err
	}
	defer t.discard()
	if err := t.write(c); err != nil {
		return time.Time{}, err
	}
	info, err := s.disk.stat(t.path)
	if err != nil {
		return time.Time{}, s.classify(c.op, t.path, err)
	}
	return info.ModTime(), nil
}

// Close implements objstore.Store. There is nothing to close.
func (s *Store) Close() error { return nil }

// String describes the store in logs.
func (s *Store) String() string { return "file://" + filepath.ToSlash(strings.TrimSuffix(s.root, "/")) }
