package filestore

import (
	"container/heap"
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// maxBatch limits the names in memory for each level of folders, whatever the page's limit.
const maxBatch = 4096

// List implements objstore.Store. It visits folders in the order of the keys in them. That is not the order of their
// names: "a-b" comes before "a/b", but after "a". Each level reads its folder as often as needed, and keeps only the
// next names.
func (s *Store) List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error) {
	if err := objstore.Invalid("list", prefix, objstore.CheckList(prefix, after, limit)); err != nil {
		return nil, false, err
	}
	if err := objstore.Ended(ctx, "list", prefix); err != nil {
		return nil, false, err
	}
	var l *lister
	err = s.run(ctx, &call{op: "list", name: prefix}, func() error {
		l = &lister{ctx: ctx, store: s, prefix: prefix, after: after, limit: limit}
		return l.list()
	})
	if err != nil {
		return nil, false, err
	}
	return l.page, l.more, nil
}

var errPageFull = errors.New("page is full")

type lister struct {
	ctx           context.Context
	store         *Store
	prefix, after string
	limit         int
	page          []objstore.Info
	more          bool
}

func (l *lister) list() error {
	switch err := l.walk(""); {
	case errors.Is(err, errPageFull):
		l.more = true
	case err != nil:
		return err
	case len(l.page) == 0:
		if err := l.store.missing("list", l.prefix); !errors.Is(err, objstore.ErrNotFound) {
			return err
		}
	}
	return nil
}

// walk lists the keys that begin with dir, which is empty or ends with a slash.
func (l *lister) walk(dir string) error {
	for from := ""; ; {
		if err := objstore.Ended(l.ctx, "list", l.prefix); err != nil {
			return err
		}
		names, more, err := l.next(dir, from)
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := l.visit(dir + name); err != nil {
				return err
			}
		}
		if !more {
			return nil
		}
		from = names[len(names)-1]
	}
}

func (l *lister) visit(key string) error {
	if strings.HasSuffix(key, "/") {
		return l.walk(key)
	}
	info, err := l.store.disk.lstat(l.store.path(key))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil // deleted after its folder was read
	case err != nil:
		return l.store.classify("list", l.store.path(key), err)
	case len(l.page) == l.limit:
		return errPageFull
	}
	l.page = append(l.page, objstore.Info{Key: key, Size: info.Size(), Modified: info.ModTime()})
	return nil
}

// next returns the next names in a folder after from, in order. Names of folders end with a slash. more means that
// there are more names.
func (l *lister) next(dir, from string) (names []string, more bool, err error) {
	path := l.store.path(dir)
	if l.store.mount.Load().remote {
		_ = l.store.disk.refresh(path) // see lookAgain; an error shows when the folder is opened
	}
	folder, err := l.store.disk.open(path)
	if errors.Is(err, fs.ErrNotExist) || isNotFolder(err) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, l.store.classify("list", path, err)
	}
	defer folder.Close() // it was only read, so an error doesn't matter
	keep := min(l.limit+1, maxBatch)
	var smallest largestFirst
	for {
		entries, err := folder.ReadDir(256)
		for _, e := range entries {
			name, ok := l.wanted(dir, e)
			if !ok || name <= from {
				continue
			}
			heap.Push(&smallest, name)
			if len(smallest) > keep {
				heap.Pop(&smallest)
				more = true
			}
		}
		if errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) {
			slices.Sort(smallest)
			return smallest, more, nil
		}
		if err != nil {
			return nil, false, l.store.classify("list", path, err)
		}
	}
}

// wanted reports whether an entry is an object for the page, or a folder that may contain one.
func (l *lister) wanted(dir string, e fs.DirEntry) (name string, ok bool) {
	name = e.Name()
	switch {
	case dir == "" && strings.HasPrefix(name, "."):
		return "", false // .tmp, and files that are not objects
	case isSilly(name):
		return "", false
	case e.Type().IsRegular():
		key := dir + name
		return name, key > l.after && strings.HasPrefix(key, l.prefix)
	case e.IsDir():
		key := dir + name + "/"
		inPrefix := strings.HasPrefix(key, l.prefix) || strings.HasPrefix(l.prefix, key)
		// All keys of the folder come before after if after is larger and doesn't begin with the folder's name.
		behind := l.after > key && !strings.HasPrefix(l.after, key)
		return name + "/", inPrefix && !behind
	}
	return "", false
}

// isSilly reports whether a network file system created the file. If a deleted object is still being read on the same
// machine, the kernel gives it such a name until the reader closes it.
func isSilly(name string) bool {
	for _, prefix := range []string{".nfs", ".smb", ".fuse_hidden"} {
		if number, ok := strings.CutPrefix(name, prefix); ok && len(number) >= 16 && strings.Trim(number, "0123456789abcdefABCDEF") == "" {
			return true
		}
	}
	return false
}

// largestFirst is a heap with the largest name on top.
type largestFirst []string

func (h largestFirst) Len() int           { return len(h) }
func (h largestFirst) Less(i, j int) bool { return h[i] > h[j] }
func (h largestFirst) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *largestFirst) Push(x any)        { *h = append(*h, x.(string)) }
func (h *largestFirst) Pop() any {
	old := *h
	last := old[len(old)-1]
	*h = old[:len(old)-1]
	return last
}
