package filestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// openRemote opens a store that treats its folder as a separate network mount.
func openRemote(t *testing.T, dir string) *Store {
	t.Helper()
	s := open(t, dir)
	s.mount.Store(&mount{kind: "nfs4", point: dir, source: "server:/export", remote: true, calls: callsOf(dir)})
	return s
}

func TestRemoteConformance(t *testing.T) {
	storetest.Run(t, func(t *testing.T) objstore.Store { return openRemote(t, filepath.Join(t.TempDir(), "bucket")) })
}

// server sits between a store and its folder. It can fall silent, so that no call returns, and answer with errors.
type server struct {
	mu     sync.Mutex
	after  int                                          // calls until it falls silent; -1: never
	silent chan struct{}                                // closed when it answers again; nil while it does
	hung   func()                                       // is called when a call hangs; may be nil
	fail   func(op, path string) (err error, done bool) // the answer, and whether the call is carried out all the same; may be nil
}

func (s *server) before() {
	s.mu.Lock()
	if s.after == 0 && s.silent == nil {
		s.silent = make(chan struct{})
	}
	s.after = max(s.after-1, -1)
	wait, hung := s.silent, s.hung
	s.mu.Unlock()
	if wait != nil {
		if hung != nil {
			hung()
		}
		<-wait
	}
}

// call carries out a call as the server wants it.
func (s *server) call(op, path string, next func() error) error {
	s.before()
	if s.fail != nil {
		if err, done := s.fail(op, path); err != nil {
			if done {
				_ = next()
			}
			return &fs.PathError{Op: op, Path: path, Err: err}
		}
	}
	return next()
}

// hangAfter lets the server fall silent after some more calls.
func (s *server) hangAfter(calls int, hung func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.after, s.hung = calls, hung
}

// answer reports whether the server was silent, and ends that.
func (s *server) answer() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.silent != nil
	if was {
		close(s.silent)
	}
	s.silent, s.after, s.hung = nil, -1, nil
	return was
}

// behind returns the operations of d as they work through the server.
func (s *server) behind(d disk) disk {
	s.after = -1
	stat := func(next func(string) (fs.FileInfo, error)) func(string) (fs.FileInfo, error) {
		return func(path string) (info fs.FileInfo, err error) {
			err = s.call("stat", path, func() (err error) { info, err = next(path); return err })
			return info, err
		}
	}
	file := func(op string, next func(string) (*os.File, error)) func(string) (*os.File, error) {
		return func(path string) (f *os.File, err error) {
			err = s.call(op, path, func() (err error) { f, err = next(path); return err })
			return f, err
		}
	}
	one := func(op string, next func(string) error) func(string) error {
		return func(path string) error { return s.call(op, path, func() error { return next(path) }) }
	}
	two := func(op string, next func(string, string) error) func(string, string) error {
		return func(from, to string) error { return s.call(op, to, func() error { return next(from, to) }) }
	}
	return disk{
		stat: stat(d.stat), lstat: stat(d.lstat), open: file("open", d.open), create: file("create", d.create),
		link: two("link", d.link), rename: two("rename", d.rename), remove: one("remove", d.remove), mkdir: one("mkdir", d.mkdir),
		syncFolder: one("sync folder", d.syncFolder), refresh: one("refresh", d.refresh),
		read: func(f *os.File, b []byte, position int64) (n int, err error) {
			err = s.call("read", f.Name(), func() (err error) { n, err = d.read(f, b, position); return err })
			return n, err
		},
		write: func(f *os.File, body [][]byte) error {
			return s.call("write", f.Name(), func() error { return d.write(f, body) })
		},
		syncFile: func(f *os.File) error { return s.call("sync", f.Name(), func() error { return d.syncFile(f) }) },
	}
}

// remote returns a store on a mount of a server.
func remote(t *testing.T) (*Store, *server) {
	t.Helper()
	s, nfs := openRemote(t, filepath.Join(t.TempDir(), "bucket")), &server{}
	s.disk = nfs.behind(s.disk)
	return s, nfs
}

// late is a context whose deadline passes when a test says so.
type late struct {
	context.Context
	over chan struct{}
}

func (l late) Done() <-chan struct{} { return l.over }

func (l late) Err() error {
	select {
	case <-l.over:
		return context.DeadlineExceeded
	default:
		return l.Context.Err()
	}
}

// TestSilentServer: whichever call hangs, a request ends with its deadline, its memory is the caller's from then on, and the error
// names the mount. When the server answers again, nothing is stored unless the error said that it might be, nothing stays
// behind, and requests succeed.
func TestSilentServer(t *testing.T) {
	s, nfs := remote(t)
	there := strings.Repeat("a", 3*chunkSize)
	for _, key := range []string{"f/there", "f/more"} {
		if err := put(t, s, key, there); err != nil {
			t.Fatal(err)
		}
	}
	body := [][]byte{make([]byte, chunkSize+7), make([]byte, chunkSize)}
	lent := make([]byte, len(there))
	for name, request := range map[string]func(ctx context.Context, key string) error{
		"put": func(ctx context.Context, key string) error { return s.PutNew(ctx, key, body, objstore.Sum(body)) },
		"get": func(ctx context.Context, _ string) error {
			_, err := s.GetRange(objstore.Lend(ctx, lent), "f/there", 0, -1)
			return err
		},
		"head":   func(ctx context.Context, _ string) error { _, err := s.Head(ctx, "f/there"); return err },
		"delete": func(ctx context.Context, _ string) error { return s.Delete(ctx, "f/more") },
		"list":   func(ctx context.Context, _ string) error { _, _, err := s.List(ctx, "", "", 10); return err },
		"clock":  func(ctx context.Context, _ string) error { _, err := s.Clock(ctx); return err },
		"upload": func(ctx context.Context, key string) error {
			u, err := s.Multipart(ctx, key)
			if err != nil {
				return err
			}
			return errors.Join(u.Part(ctx, body), u.Complete(ctx), u.Abort(context.WithoutCancel(ctx)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			for calls, hung := 0, true; hung; calls++ {
				key := fmt.Sprintf("f/%s/%d", name, calls)
				over := make(chan struct{})
				nfs.hangAfter(calls, sync.OnceFunc(func() { close(over) }))
				err := request(late{t.Context(), over}, key)
				for _, b := range append(body, lent) {
					clear(b) // the race detector notices if anybody else still uses it
				}
				hung = nfs.answer()
				eventually.True(t, "all calls end", func() bool { return len(s.mount.Load().calls) == 0 })
				if hung && (!errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "the nfs4 file system at "+s.root+" (server:/export) does not answer")) {
					t.Errorf("silent after %d calls: %v", calls, err)
				}
				if !hung && err != nil {
					t.Errorf("not silent within %d calls: %v", calls, err)
				}
				if !bytes.Equal(lent, make([]byte, len(lent))) {
					t.Error("the memory of a read changed after it had returned")
				}
				if left := temporaries(t, s.root); len(left) > 0 {
					t.Errorf("silent after %d calls, left behind: %v", calls, left)
				}
				if _, there := s.Head(t.Context(), key); there == nil && err != nil && !errors.Is(err, objstore.ErrUnknownOutcome) {
					t.Errorf("silent after %d calls: stored in spite of %v", calls, err)
				}
			}
		})
	}
}

// TestSilentServerHoldsFewThreads: more requests than threads wait for the server, and all end with their deadline.
func TestSilentServerHoldsFewThreads(t *testing.T) {
	s, nfs := remote(t)
	if err := put(t, s, "a", "x"); err != nil {
		t.Fatal(err)
	}
	nfs.hangAfter(0, nil)
	var requests sync.WaitGroup
	over := make(chan struct{})
	for range 3 * maxCalls {
		requests.Go(func() {
			if _, err := s.GetRange(late{t.Context(), over}, "a", 0, -1); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v", err)
			}
		})
	}
	eventually.True(t, "all threads hang", func() bool { return len(s.mount.Load().calls) == maxCalls })
	close(over)
	requests.Wait()
	if other := openRemote(t, s.root); len(other.mount.Load().calls) != maxCalls {
		t.Error("another store at the same mount has threads of its own")
	}
	nfs.answer()
	eventually.Succeeds(t, "requests succeed again", func() error { _, err := s.GetRange(t.Context(), "a", 0, -1); return err })
}

// TestLostAnswers: a server answers a repeated link of this machine with "exists", or with an error although it has carried it out.
func TestLostAnswers(t *testing.T) {
	for name, c := range map[string]struct {
		answer error
		done   bool  // the link was carried out
		class  error // nil: the put succeeds
	}{
		"repeated, and done before":   {syscall.EEXIST, true, nil},
		"timed out, but done":         {syscall.ETIMEDOUT, true, nil},
		"timed out, perhaps done yet": {syscall.ETIMEDOUT, false, objstore.ErrUnknownOutcome},
		"input/output error":          {syscall.EIO, false, objstore.ErrUnknownOutcome},
		"refused":                     {syscall.EACCES, false, objstore.ErrDenied},
		"full":                        {syscall.ENOSPC, false, objstore.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			s, nfs := remote(t)
			if err := put(t, s, "before", "x"); err != nil {
				t.Fatal(err)
			}
			nfs.fail = func(op, _ string) (error, bool) {
				if op == "link" {
					return c.answer, c.done
				}
				return nil, false
			}
			if err := put(t, s, "k", "x"); !errors.Is(err, c.class) || (c.class == nil && err != nil) {
				t.Errorf("put: %v, want %v", err, c.class)
			}
			if err := put(t, s, "before", "x"); !errors.Is(err, objstore.ErrExists) {
				t.Errorf("put of another's key: %v", err)
			}
		})
	}
}

// TestLostAnswerAndSilence: a link finds the name, and nothing says whose it is. Then the put may not say that it lost.
func TestLostAnswerAndSilence(t *testing.T) {
	s, nfs := remote(t)
	if err := put(t, s, "before", "x"); err != nil {
		t.Fatal(err)
	}
	linked := false
	nfs.fail = func(op, path string) (error, bool) {
		if op == "link" {
			linked = true
			return syscall.EEXIST, true
		}
		if linked && op == "open" {
			return syscall.EIO, false
		}
		return nil, false
	}
	if err := put(t, s, "k", "x"); !errors.Is(err, objstore.ErrUnknownOutcome) {
		t.Errorf("put: %v", err)
	}
}

// TestStaleHandles: the server has replaced a file or folder that the kernel knows. Opening it again helps, and if it doesn't, the
// store gives up soon.
func TestStaleHandles(t *testing.T) {
	requests := map[string]func(s *Store) error{
		"put":    func(s *Store) error { return put(t, s, "k", "x") },
		"get":    func(s *Store) error { _, err := s.GetRange(t.Context(), "a/b", 0, -1); return err },
		"head":   func(s *Store) error { _, err := s.Head(t.Context(), "a/b"); return err },
		"delete": func(s *Store) error { return s.Delete(t.Context(), "a/b") },
		"list":   func(s *Store) error { _, _, err := s.List(t.Context(), "", "", 10); return err },
	}
	for name, request := range requests {
		t.Run(name, func(t *testing.T) {
			s, nfs := remote(t)
			if err := put(t, s, "a/b", "x"); err != nil {
				t.Fatal(err)
			}
			calls := 0
			nfs.fail = func(string, string) (error, bool) {
				if calls++; calls < staleTries {
					return syscall.ESTALE, false
				}
				return nil, false
			}
			if err := request(s); err != nil {
				t.Errorf("stale %d times: %v", staleTries-1, err)
			}
			calls = 0
			nfs.fail = func(string, string) (error, bool) { calls++; return syscall.ESTALE, false }
			err := request(s)
			mustSay(t, err, objstore.ErrUnavailable, "stale", "try: mount the nfs4 file system at "+s.root)
			if calls > 10*staleTries {
				t.Errorf("%d calls", calls)
			}
		})
	}
}

// TestAPutIntoAFolderOfAnotherMachine: the put's first look finds no folder, and another machine creates it before the link.
func TestAPutIntoAFolderOfAnotherMachine(t *testing.T) {
	s, nfs := remote(t)
	if err := put(t, s, "first", "x"); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"a/b", "c/d/e"} {
		stale := true
		nfs.fail = func(op, path string) (error, bool) {
			if stale = stale && (op != "refresh" || path != s.root); stale && strings.HasPrefix(path, s.root+"/"+key[:2]) {
				return syscall.ENOENT, false
			}
			return nil, false
		}
		if err := put(t, s, key, "x"); err != nil {
			t.Error(err)
		}
	}
}

// TestForgottenNames: the kernel remembers that a name was missing. Another machine has stored it since.
func TestForgottenNames(t *testing.T) {
	s, nfs := remote(t)
	if err := put(t, open(t, s.root), "a/b/c", "x"); err != nil {
		t.Fatal(err)
	}
	stale := map[string]bool{"a": true}
	nfs.fail = func(op, path string) (error, bool) {
		inside := strings.TrimPrefix(path, s.root+"/")
		first, _, _ := strings.Cut(inside, "/")
		if op == "refresh" && path == s.root {
			clear(stale)
		}
		if stale[first] {
			return syscall.ENOENT, false
		}
		return nil, false
	}
	for name, request := range map[string]func() error{
		"get":  func() error { _, err := s.GetRange(t.Context(), "a/b/c", 0, -1); return err },
		"head": func() error { _, err := s.Head(t.Context(), "a/b/c"); return err },
		"list": func() error {
			page, _, err := s.List(t.Context(), "a/", "", 10)
			if len(page) != 1 {
				return fmt.Errorf("%d objects, %w", len(page), err)
			}
			return nil
		},
	} {
		stale["a"] = true
		if err := request(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestUnfitFileSystems: the first write finds out what a file system lacks, and stores nothing.
func TestUnfitFileSystems(t *testing.T) {
	for name, c := range map[string]struct {
		crack func(d *disk)
		words string
	}{
		"links replace": {func(d *disk) {
			d.link = func(from, to string) error { return errors.Join(os.RemoveAll(to), os.Link(from, to)) }
		}, "two writers could store the same object"},
		"no links":    {func(d *disk) { d.link = func(string, string) error { return syscall.EPERM } }, "no hard links"},
		"short names": {func(d *disk) { d.link = func(string, string) error { return syscall.ENAMETOOLONG } }, "no names of 100 bytes"},
		"no rename":   {func(d *disk) { d.rename = func(string, string) error { return syscall.ENOTSUP } }, "can't replace"},
		"lazy rename": {func(d *disk) { d.rename = func(string, string) error { return nil } }, "does not replace"},
		"no case": {func(d *disk) {
			d.lstat = func(path string) (fs.FileInfo, error) {
				return os.Lstat(filepath.Join(filepath.Dir(path), strings.ToLower(filepath.Base(path))))
			}
		}, "upper and lower case"},
		"no sync of folders": {func(d *disk) {
			d.syncFolder = func(path string) error {
				if filepath.Base(path) == tempFolder {
					return syscall.EINVAL
				}
				return nil
			}
		}, "folders can't be synced"},
		"invisible files": {func(d *disk) { d.open = func(string) (*os.File, error) { return nil, syscall.ENOENT } }, "not visible"},
	} {
		t.Run(name, func(t *testing.T) {
			s := openRemote(t, filepath.Join(t.TempDir(), "bucket"))
			whole := s.disk
			c.crack(&s.disk)
			err := put(t, s, "k", "x")
			mustSay(t, err, objstore.ErrInvalid, c.words, "the nfs4 file system at "+s.root+" (server:/export)", "try: use a folder on another file system")
			if !errors.Is(err, errors.ErrUnsupported) {
				t.Errorf("%v is not of a store that lacks something", err)
			}
			s.disk = whole
			if err := put(t, s, "k", "x"); err != nil {
				t.Errorf("after it was mounted as it should be: %v", err)
			}
			if left := temporaries(t, s.root); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

// TestTemporaryFaults: a temporary error says nothing about the file system.
func TestTemporaryFaults(t *testing.T) {
	for errno, class := range map[error]error{
		syscall.ENOSPC: objstore.ErrUnavailable, syscall.EMFILE: objstore.ErrUnavailable, syscall.EIO: objstore.ErrUnavailable,
		syscall.ENOTCONN: objstore.ErrUnavailable, syscall.EROFS: objstore.ErrDenied, syscall.EACCES: objstore.ErrDenied,
	} {
		s, nfs := remote(t)
		nfs.fail = func(op, _ string) (error, bool) {
			if op == "create" {
				return errno, false
			}
			return nil, false
		}
		err := put(t, s, "k", "x")
		mustSay(t, err, class, "try:")
		if errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%v: %v", errno, err)
		}
		nfs.fail = func(string, string) (error, bool) { return errno, false }
		_, err = s.GetRange(t.Context(), "k", 0, -1)
		mustSay(t, err, class, "try:")
	}
}

// TestSillyNames: what a kernel keeps of a deleted object for its readers is not listed.
func TestSillyNames(t *testing.T) {
	s := open(t, t.TempDir())
	for _, name := range []string{".nfs00000000000a1b2c00000003", ".fuse_hidden0000a1b200000001", ".nfsx", ".owner"} {
		if err := os.MkdirAll(filepath.Join(s.root, "a"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(s.root, "a", name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	page, _, err := s.List(t.Context(), "a/", "", 10)
	if err != nil || len(page) != 2 || page[0].Key != "a/.nfsx" || page[1].Key != "a/.owner" {
		t.Errorf("%v, %v", page, err)
	}
}
