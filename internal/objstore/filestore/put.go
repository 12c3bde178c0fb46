package filestore

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// PutNew implements objstore.Putter. It writes a temporary file, checks its sum, syncs it, links it to the object's name, and syncs
// the folder. If a step before the link fails, nothing was stored. After the link the object exists, so a failure
// leaves the outcome unknown.
func (s *Store) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	if err := objstore.Check(ctx, "put", key); err != nil {
		return err
	}
	c := &call{op: "put", name: key, write: true, body: body}
	return s.run(ctx, c, func() error { return s.put(ctx, c, key, crc32c) })
}

func (s *Store) put(ctx context.Context, c *call, key string, crc32c uint32) error {
	if _, err := s.disk.lstat(s.path(key)); err == nil {
		return s.taken(c.op, key) // this only saves work: the link decides
	}
	t, err := s.newTemp(c.op)
	if err != nil {
		return err
	}
	defer t.discard()
	if err := t.write(c); err != nil {
		return err
	}
	if err := objstore.Invalid(c.op, key, objstore.CheckSum(t.sum, crc32c)); err != nil {
		return err
	}
	return t.publish(ctx, c, key)
}

// temp is an object without a name: a temporary file.
type temp struct {
	store *Store
	file  *os.File // nil after it was closed
	path  string
	sum   uint32 // CRC-32C of what was written
}

func (s *Store) newTemp(op string) (*temp, error) {
	if err := s.prepare(op); err != nil {
		return nil, err
	}
	path := s.tempPath()
	f, err := s.disk.create(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, s.noBucket(op)
	}
	if err != nil {
		return nil, s.classify(op, path, err)
	}
	return &temp{store: s, file: f, path: path}, nil
}

// tempPath returns a path for a temporary file that nobody else uses.
func (s *Store) tempPath() string {
	var nonce [12]byte
	rand.Read(nonce[:]) // never fails
	return filepath.Join(s.root, tempFolder, fmt.Sprintf("%d-%s", os.Getpid(), hex.EncodeToString(nonce[:])))
}

// pieceSize is how many bytes are written at a time. Their checksum comes next, while they are in the processor's cache. Summing the whole
// body first would read it from memory twice, which costs more than the further calls.
const pieceSize = chunkSize

// pieces yields the bytes of body in order, size at a time. A piece is valid until the next one.
func pieces(body [][]byte, size int) iter.Seq[[][]byte] {
	return func(yield func([][]byte) bool) {
		var piece [][]byte
		room := size
		for _, b := range body {
			for len(b) > 0 {
				n := min(len(b), room)
				piece, b, room = append(piece, b[:n]), b[n:], room-n
				if room > 0 {
					break
				}
				if !yield(piece) {
					return
				}
				piece, room = piece[:0], size
			}
		}
		if len(piece) > 0 {
			yield(piece)
		}
	}
}

// write appends the body of the call.
func (t *temp) write(c *call) error {
	err := c.send(func(body [][]byte) error {
		for piece := range pieces(body, pieceSize) {
			if err := t.store.disk.write(t.file, piece); err != nil {
				return err
			}
			for _, b := range piece {
				t.sum = crc32.Update(t.sum, objstore.Castagnoli, b)
			}
		}
		return nil
	})
	if err != nil {
		return t.store.classify(c.op, t.path, err)
	}
	return nil
}

// publish syncs the file and links it to the object's name.
func (t *temp) publish(ctx context.Context, c *call, key string) error {
	s, target := t.store, t.store.path(key)
	if err := s.disk.syncFile(t.file); err != nil {
		return s.classify(c.op, t.path, err)
	}
	err := t.file.Close()
	t.file = nil
	if err != nil {
		return s.classify(c.op, t.path, err)
	}
	if err := t.link(ctx, c, key); err != nil {
		return err
	}
	err = s.disk.syncFolder(filepath.Dir(target))
	for range staleTries - 1 {
		if !errors.Is(err, syscall.ESTALE) {
			break
		}
		err = s.disk.syncFolder(filepath.Dir(target))
	}
	if err != nil {
		return &objstore.Error{Op: c.op, Name: target, Class: objstore.ErrUnknownOutcome,
			Cause: fmt.Errorf("sync the folder of an object just stored: %w", err), Try: "check the health of the disk"}
	}
	return nil
}

// link gives the file the object's name, or returns an error if the name exists.
func (t *temp) link(ctx context.Context, c *call, key string) error {
	s, target := t.store, t.store.path(key)
	if err := s.makeFolders(c.op, filepath.Dir(target)); err != nil {
		return err
	}
	if err := c.change(ctx); err != nil {
		return err
	}
	err := s.disk.link(t.path, target)
	if errors.Is(err, fs.ErrNotExist) { // an empty folder in s.synced was removed, or another machine has just created the folder
		s.lookAgain(err, target)
		s.forgetFolders()
		if err := s.makeFolders(c.op, filepath.Dir(target)); err != nil {
			return err
		}
		err = s.disk.link(t.path, target)
	}
	exists := errors.Is(err, fs.ErrExist)
	switch {
	case err == nil:
		return nil
	case !exists && isRefusal(err):
		return s.classify(c.op, target, err)
	}
	// A network file system repeats a request without an answer. If the first one succeeded, the second one finds the name.
	linked, unsure := t.isLinked(target)
	switch {
	case linked:
		return nil
	case exists && unsure == nil:
		return s.taken(c.op, key)
	}
	return &objstore.Error{Op: c.op, Name: target, Class: objstore.ErrUnknownOutcome, Cause: errors.Join(err, unsure)}
}

// isLinked reports whether the object's name refers to this file. Some file systems number files by their names, and some
// count no links, so either is sufficient. Nobody else links the file.
func (t *temp) isLinked(target string) (bool, error) {
	s := t.store
	f, err := s.disk.open(t.path) // a network file system asks its server when a file is opened
	if err != nil {
		return false, err
	}
	defer f.Close() // it was only read, so an error doesn't matter
	own, err := f.Stat()
	if err != nil {
		return false, err
	}
	if links(own) > 1 {
		return true, nil
	}
	there, err := s.disk.lstat(target)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && os.SameFile(own, there), err
}

// discard removes the temporary name, whether the object has its own name or not. If that fails, sweep removes it
// later.
func (t *temp) discard() {
	if t.file != nil {
		t.file.Close()
		t.file = nil
	}
	_ = t.store.disk.remove(t.path)
}

// taken returns the error if an object, or a folder of objects, has the name already.
func (s *Store) taken(op, key string) error {
	if folder, err := s.isFolder(s.path(key)); err == nil && folder {
		return objstore.Invalid(op, key, errors.New("objects are stored below this key, and a folder holds no bytes"))
	}
	return &objstore.Error{Op: op, Name: key, Class: objstore.ErrExists}
}

// makeFolders creates the folders from the root to dir. It syncs the name of each folder that this process uses for
// the first time, because another process may have created it without syncing it yet.
func (s *Store) makeFolders(op, dir string) error {
	inside := strings.TrimPrefix(strings.TrimPrefix(dir, s.root), string(filepath.Separator))
	if inside == "" || s.isSynced(dir) {
		return nil
	}
	parent := s.root
	for name := range strings.SplitSeq(inside, string(filepath.Separator)) {
		folder := filepath.Join(parent, name)
		if !s.isSynced(folder) {
			err := s.disk.mkdir(folder)
			if s.lookAgain(err, folder) { // another machine has just created the parent
				err = s.disk.mkdir(folder)
			}
			if err != nil && !errors.Is(err, fs.ErrExist) {
				return s.classify(op, folder, err)
			}
			if err := s.disk.syncFolder(parent); err != nil {
				return s.classify(op, parent, err)
			}
			s.setSynced(folder)
		}
		parent = folder
	}
	return nil
}

func (s *Store) isSynced(folder string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.synced[folder]
}

func (s *Store) forgetFolders() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.synced)
}

func (s *Store) setSynced(folder string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.synced) >= maxSynced {
		clear(s.synced)
	}
	s.synced[folder] = true
}
