package raft

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	hraft "github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/internal/filesum"
)

var flips = flag.Int("flips", 300, "bits to change in each large file of a data directory")

// stored reads a data directory like a start, without a bucket, and replays its log. It returns the state as a
// snapshot, the identity, and what Raft and the turns have stored.
func (b *testbed) stored(m *metrics) (state []byte, rest string, err error) {
	n := &Node{config: b.config, deps: b.deps, log: b.deps.Logger, m: m, done: make(chan struct{}), claim: &claim{}}
	n.ctx, n.cancel = context.WithCancel(b.t.Context())
	defer func() { err = errors.Join(err, n.release()) }()
	if n.dir, err = openDir(b.config.Dir); err != nil {
		return nil, "", err
	}
	if n.identity, err = n.dir.identity(b.deps.Cluster, b.config.NodeID); err != nil {
		return nil, "", err
	}
	if err = n.load(); err != nil {
		return nil, "", err
	}
	_, last := n.store.Span()
	for index := n.machine.index.Load() + 1; index <= last; index++ {
		var entry hraft.Log
		if err = n.store.GetLog(index, &entry); err != nil {
			return nil, "", err
		}
		n.machine.Apply(&entry)
	}
	if err = n.Err(); err != nil {
		return nil, "", err
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand", string(turnKey)} {
		value, err := n.store.Get([]byte(key))
		rest += fmt.Sprintf("%s=%x %v\n", key, value, err)
	}
	return snapshotOf(b.t, n.machine.state), fmt.Sprintf("%+v %d\n%s", n.identity, last, rest), nil
}

func snapshotOf(t *testing.T, s *control.State) []byte {
	t.Helper()
	var text bytes.Buffer
	snapshot := s.Snapshot()
	defer snapshot.Release()
	if _, err := snapshot.WriteTo(&text); err != nil {
		t.Fatal(err)
	}
	return text.Bytes()
}

func testMetrics(t *testing.T) *metrics {
	t.Helper()
	m, err := newMetrics(prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestNoChangedBitIsServed changes bits in every file of a data directory, one at a time. Each time the node either refuses
// to start and names the file and the position, or has the same state.
func TestNoChangedBitIsServed(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.TrailingEntries = 2
	n := b.lead()
	for i := range 30 {
		b.propose(n, createShare(fmt.Sprintf("share-%d", i)))
		if i == 20 {
			if err := n.Snapshot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	b.close(n)
	m := testMetrics(t)
	state, rest, err := b.stored(m)
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 0))
	files, refused := 0, 0
	err = filepath.WalkDir(b.config.Dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "lock" {
			return err
		}
		files++
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for i := range min(len(raw), *flips) {
			at := i
			if len(raw) > *flips {
				at = r.IntN(len(raw))
			}
			bit := r.IntN(8)
			if err := rewriteFile(path, raw, at, 1<<bit); err != nil {
				return err
			}
			var damage *filesum.Damage
			gotState, gotRest, err := b.stored(m)
			switch {
			case errors.As(err, &damage) && damage.Path == path && damage.Offset <= int64(at) && strings.Contains(err.Error(), "restore"):
				refused++
			case err != nil:
				t.Errorf("%s, byte %d, bit %d: %v", path, at, bit, err)
			case !bytes.Equal(gotState, state) || gotRest != rest:
				t.Errorf("%s, byte %d, bit %d: the state is another one: %s", path, at, bit, gotRest)
			}
		}
		return rewriteFile(path, raw, 0, 0)
	})
	if err != nil || files != 3 || refused < 100 {
		t.Errorf("%d files, %d refusals, %v", files, refused, err)
	}
}

// rewriteFile restores a file's content with some bits of one byte changed. It doesn't truncate the file first,
// because some file systems then wait for the disk.
func rewriteFile(path string, raw []byte, at int, bits byte) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	changed := bytes.Clone(raw)
	changed[at] ^= bits
	_, err = f.WriteAt(changed, 0)
	return errors.Join(err, f.Truncate(int64(len(raw))), f.Close())
}

// released unpacks a data directory of commit 668833f: 330 entries, two snapshots, no checksums. The file want is its state.
func released(t *testing.T) (b *testbed, want []byte) {
	t.Helper()
	b = newBed(t)
	f, err := os.Open("testdata/668833f.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	zipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	root := b.config.Dir
	b.config.Dir = filepath.Join(root, "control")
	for files := tar.NewReader(zipped); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(root, filepath.Clean("/"+h.Name))
		if h.FileInfo().IsDir() {
			err = os.MkdirAll(path, 0o700)
		} else {
			var raw []byte
			if raw, err = io.ReadAll(files); err == nil {
				err = os.WriteFile(path, raw, 0o600)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	old, err := os.Open(filepath.Join(b.config.Dir, "want"))
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	state, err := control.ReadState(old, b.config.Limits)
	if err != nil {
		t.Fatal(err)
	}
	return b, snapshotOf(t, state)
}

// TestReleasedDirectoryIsUpgraded: an upgraded directory has the same state, and checksums. An interrupted upgrade
// continues.
func TestReleasedDirectoryIsUpgraded(t *testing.T) {
	t.Parallel()
	b, want := released(t)
	old := filepath.Join(t.TempDir(), "old")
	if err := os.CopyFS(old, os.DirFS(b.config.Dir)); err != nil {
		t.Fatal(err)
	}
	m := testMetrics(t)
	state, rest, err := b.stored(m)
	if err != nil || !bytes.Equal(state, want) {
		t.Fatalf("the state is another one: %s, %v", rest, err)
	}
	for _, left := range [][]string{
		{"node.json"},              // everything except node.json was upgraded
		{"node.json", "snapshots"}, // and the old snapshots still existed
		{"node.json", "snapshots", "log.db"},
	} {
		for _, name := range left {
			if err := putBack(b.config.Dir, old, name); err != nil {
				t.Fatal(err)
			}
		}
		if again, restAgain, err := b.stored(m); err != nil || !bytes.Equal(again, want) || restAgain != rest {
			t.Errorf("interrupted with the old %v: %s, %v", left, restAgain, err)
		}
	}
	id, err := ReadIdentity(b.config.Dir)
	if err != nil || id.Format != nodeFormat {
		t.Errorf("%+v, %v", id, err)
	}
	if left, err := oldSnapshotFolders(b.config.Dir); err != nil || left > 0 {
		t.Errorf("%d old snapshots, %v", left, err)
	}
}

func putBack(dir, old, name string) error {
	from, to := filepath.Join(old, name), filepath.Join(dir, name)
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return os.CopyFS(to, os.DirFS(from)) // beside the new ones
	}
	raw, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, raw, 0o600)
}

func oldSnapshotFolders(dir string) (n int, err error) {
	files, err := os.ReadDir(filepath.Join(dir, "snapshots"))
	for _, f := range files {
		if f.IsDir() {
			n++
		}
	}
	return n, err
}

// TestDamagedReleasedLog: without checksums, not every changed bit can be found. But the upgrade must end, and if it
// refuses the old log, it must not change it.
func TestDamagedReleasedLog(t *testing.T) {
	t.Parallel()
	b, _ := released(t)
	m := testMetrics(t)
	log, node := filepath.Join(b.config.Dir, "log.db"), filepath.Join(b.config.Dir, "node.json")
	raw, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	identity, err := os.ReadFile(node)
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 0))
	refused := 0
	for range *flips / 3 {
		at := r.IntN(len(raw)/4096)*4096 + r.IntN(200) // the header of a page and its table
		bits := byte(1) << r.IntN(8)
		if err := errors.Join(os.WriteFile(node, identity, 0o600), rewriteFile(log, raw, at, bits)); err != nil {
			t.Fatal(err)
		}
		var damage *filesum.Damage
		if _, _, err := b.stored(m); errors.As(err, &damage) {
			refused++
			left, err := os.ReadFile(log)
			if err != nil {
				t.Fatal(err)
			}
			if left[at] ^= bits; !bytes.Equal(left, raw) {
				t.Errorf("byte %d: the refused log was changed", at)
			}
		}
	}
	if refused < *flips/30 {
		t.Errorf("%d refusals", refused)
	}
}
