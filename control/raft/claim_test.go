package raft

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

const clusterKey = "main/meta/cluster"

// hooked lets a test decide the outcome of a PUT. It decides one at a time.
type hooked struct {
	Claims
	mu   sync.Mutex
	put  func(key string, put func() error) error
	head func() error // nil: the object is found
}

func (h *hooked) Head(ctx context.Context, key string) (objstore.Info, error) {
	if h.head != nil {
		if err := h.head(); err != nil {
			return objstore.Info{}, err
		}
	}
	return h.Claims.Head(ctx, key)
}

func (h *hooked) PutNew(ctx context.Context, key string, body [][]byte, sum uint32) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.put(key, func() error { return h.Claims.PutNew(ctx, key, body, sum) })
}

func read(t *testing.T, s *memstore.Store) (c clusterObject) {
	t.Helper()
	raw, err := s.GetRange(t.Context(), clusterKey, 0, -1)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(raw, &c); err != nil {
		t.Fatal(err)
	}
	return c
}

func checksum(body string) uint32 {
	return crc32.Checksum([]byte(body), crc32.MakeTable(crc32.Castagnoli))
}

func rewrite(t *testing.T, s *memstore.Store, c clusterObject) {
	t.Helper()
	raw, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Delete(t.Context(), clusterKey); err != nil {
		t.Fatal(err)
	}
	if err := s.PutNew(t.Context(), clusterKey, [][]byte{raw}, checksum(string(raw))); err != nil {
		t.Fatal(err)
	}
}

// refused starts a node and expects an error with all words.
func (b *testbed) refused(words ...string) error {
	b.t.Helper()
	n, err := b.open()
	if err == nil {
		n.Close()
		b.t.Fatalf("the node started; an error with %q is due", words)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			b.t.Errorf("error %q does not say %q", err, w)
		}
	}
	return err
}

func TestBootstrapWritesTheClaim(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	id := b.lead().Identity()
	got := read(t, b.store)
	if got.Cluster != "main" || got.ClusterID != id.ClusterID || got.Incarnation != 1 || len(id.ClusterID) != 22 {
		t.Errorf("the bucket says %+v, the node %+v", got, id)
	}
	if _, err := time.Parse(time.RFC3339, got.Created); err != nil {
		t.Error(err)
	}
}

// TestCrashDuringBootstrap interrupts the first start at each of its steps. The next start must continue.
func TestCrashDuringBootstrap(t *testing.T) {
	t.Parallel()
	crash := errors.New("crash")
	for name, put := range map[string]func(string, func() error) error{
		"between the fsync and the put":     func(string, func() error) error { return crash },
		"between the put and its answer":    func(_ string, put func() error) error { return errors.Join(put(), crash) },
		"put stored and its answer unknown": func(_ string, put func() error) error { return errors.Join(put(), objstore.ErrUnknownOutcome, crash) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			b.deps.Store = &hooked{Claims: b.store, put: put}
			n, err := b.open()
			if err == nil { // read back: this node has written it
				id := n.Identity()
				b.close(n)
				if read(t, b.store).ClusterID != id.ClusterID {
					t.Fatal("started without a claim")
				}
			} else if !errors.Is(err, crash) {
				t.Fatal(err)
			}
			drawn, err := (&dataDir{path: b.config.Dir}).load()
			if err != nil {
				t.Fatal(err)
			}
			b.deps.Store = b.store
			n = b.lead()
			if got := read(t, b.store).ClusterID; got != drawn.ClusterID || n.Identity().ClusterID != drawn.ClusterID {
				t.Errorf("drawn %s, in the bucket %s, started as %s", drawn.ClusterID, got, n.Identity().ClusterID)
			}
		})
	}
}

// TestCrashBeforeReady: the claim and the log exist, but node.json does not say so yet.
func TestCrashBeforeReady(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	id := n.Identity()
	b.close(n)
	id.Ready = false
	if err := (&dataDir{path: b.config.Dir}).store(id); err != nil {
		t.Fatal(err)
	}
	if got := b.lead().Identity(); !got.Ready || got.ClusterID != id.ClusterID {
		t.Errorf("started as %+v", got)
	}
}

func TestBucketOutageDelaysBootstrap(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	puts := 0
	b.deps.Store = &hooked{Claims: b.store, put: func(key string, put func() error) error {
		if strings.Contains(key, "/journal/") { // written in the background
			return put()
		}
		if puts++; puts <= 2*parallelPuts {
			return objstore.ErrUnavailable
		}
		return put()
	}}
	b.lead()
	if want := 2*parallelPuts + 2*(parallelPuts+1); puts != want { // the last ones are for the claim and the turn
		t.Errorf("%d puts, want %d", puts, want)
	}
}

// TestElectionWaitsForTheBucket: while the bucket does not answer, a node does not lead and does not give up. It says
// what it waits for.
func TestElectionWaitsForTheBucket(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	var looked atomic.Int64
	var waits atomic.Value
	var n *Node
	opened := make(chan struct{})
	b.deps.Store = &hooked{Claims: b.store, put: func(_ string, put func() error) error { return put() }, head: func() error {
		switch looked.Add(1) {
		case 1, 2: // by Open
		case 3, 4:
			<-opened
			waits.Store(n.Ready().Error())
		default:
			return nil
		}
		return objstore.ErrDenied
	}}
	elected := make(chan struct{})
	b.deps.Elected = func(context.Context) { close(elected) }
	n, err := b.open()
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	close(opened)
	<-elected
	if !strings.Contains(fmt.Sprint(waits.Load()), clusterKey) {
		t.Errorf("waiting for %q", waits.Load())
	}
}

func TestForeignPrefixIsRefused(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.close(b.lead())
	other := newBed(t)
	other.deps.Store = b.store
	err := other.refused("another bucket prefix", "data directory of that cluster", "control restore", read(t, b.store).ClusterID)
	if !errors.Is(err, ErrSuperseded) {
		t.Error(err)
	}
	other.refused("another bucket prefix") // nor at the second attempt
	b.lead()                               // the owner can still lead
}

func TestOtherIncarnationsAreRefused(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.close(b.lead())
	was := read(t, b.store)
	newer, older := was, was
	newer.Incarnation, older.Incarnation = 2, 0
	rewrite(t, b.store, newer)
	b.refused("incarnation 2", "restored elsewhere")
	rewrite(t, b.store, older)
	b.refused("older life")
	if err := b.store.Delete(t.Context(), clusterKey); err != nil {
		t.Fatal(err)
	}
	b.refused("is gone", b.config.Dir, "--bucket")
	rewrite(t, b.store, was)
	b.lead()
}

func TestLeaderThatFindsALaterIncarnationStops(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	later := read(t, b.store)
	later.Incarnation++
	rewrite(t, b.store, later)
	if err := n.Snapshot(t.Context()); !errors.Is(err, ErrSuperseded) {
		t.Fatal(err)
	}
	<-n.Done()
	if _, err := n.Propose(t.Context(), createShare("a")); !errors.Is(err, ErrStopped) || !errors.Is(err, ErrSuperseded) {
		t.Errorf("a leader of an earlier life answers %v", err)
	}
}

func TestJunkUnderTheClaimIsRefused(t *testing.T) {
	t.Parallel()
	for name, junk := range map[string]string{"no JSON": "<html>", "no id": "{}", "large": strings.Repeat("x", maxClaim+1)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			body := [][]byte{[]byte(junk)}
			if err := b.store.PutNew(t.Context(), clusterKey, body, checksum(junk)); err != nil {
				t.Fatal(err)
			}
			b.refused(clusterKey, "use another prefix")
		})
	}
}

func TestDataDirectoryIsLocked(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.lead()
	b.refused(b.config.Dir, "in use by another process", "--data-dir")
}

func TestDataDirectoryOfAnotherCluster(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.close(b.lead())
	b.deps.Cluster = "other"
	b.refused(b.config.Dir, `"main"`, "--cluster main")
	b.deps.Cluster, b.config.NodeID = "main", "2"
	b.refused(b.config.Dir, "--id 1")
}

func TestDamagedDataDirectory(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		damage func(dir string) error
		words  []string
	}{
		"log lost":       {func(dir string) error { return os.Remove(filepath.Join(dir, "log.db")) }, []string{"has lost its log"}},
		"node.json lost": {func(dir string) error { return os.Remove(filepath.Join(dir, "node.json")) }, []string{"no node.json"}},
		"node.json torn": {func(dir string) error { return os.WriteFile(filepath.Join(dir, "node.json"), []byte("{"), 0o600) }, []string{"node.json"}},
		"later format": {func(dir string) error {
			return (&dataDir{path: dir}).store(Identity{Format: 9})
		}, []string{"format 9"}},
		"log cut short":   {func(dir string) error { return os.Truncate(filepath.Join(dir, "log.db"), 4200) }, []string{"log.db", "damaged"}},
		"log overwritten": {func(dir string) error { return os.WriteFile(filepath.Join(dir, "log.db"), make([]byte, 1<<16), 0o600) }, []string{"log.db"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			n := b.lead()
			b.propose(n, createShare("a"))
			b.close(n)
			if err := c.damage(b.config.Dir); err != nil {
				t.Fatal(err)
			}
			b.refused(append(c.words, b.config.Dir)...)
		})
	}
}

// TestSnapshotLost: the log begins after a missing snapshot.
func TestSnapshotLost(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.TrailingEntries = 0
	n := b.lead()
	b.propose(n, createShare("a"))
	if err := n.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.propose(n, createShare("b"))
	b.close(n)
	if err := os.RemoveAll(filepath.Join(b.config.Dir, "snapshots")); err != nil {
		t.Fatal(err)
	}
	b.refused(b.config.Dir, "is damaged", "restore", "#replace-a-node")
}

func TestMissingParent(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.Dir = filepath.Join(b.config.Dir, "a", "b")
	b.refused(b.config.Dir, "--data-dir")
}

func TestPeersAreRefused(t *testing.T) {
	t.Parallel()
	for peers, why := range map[string]string{
		"2=host:7400":                               "node 1 is not among them",
		"1=host:7400,2=host:7401":                   "a new cluster has 1, 3 or 5",
		"1=host:7400,1=host:7401,3=host:7402":       "two nodes have the id 1",
		"1=host:7400,2=host:7400,3=host:7402":       "two nodes have the address host:7400",
		"1=host:7400,2:host:7401,3=host:7402":       "write ID=HOST:PORT",
		"1=host,2=host:7401,3=host:7402":            "write ID=HOST:PORT",
		"1~x=host:7400,1=host:7401,3=host:7402":     "write ID=HOST:PORT",
		"1=a:1,2=a:2,3=a:3,4=a:4,5=a:5,6=a:6,7=a:7": "a new cluster has 1, 3 or 5",
	} {
		b := newBed(t)
		b.config.Peers = strings.Split(peers, ",")
		b.refused(why)
	}
}

// storedMeanwhile denies the first HEAD, as S3 does for a missing object. Then another node stores the object.
type storedMeanwhile struct {
	Claims
	stored bool
}

func (s *storedMeanwhile) Head(ctx context.Context, key string) (objstore.Info, error) {
	if s.stored {
		return s.Claims.Head(ctx, key)
	}
	s.stored = true
	body := []byte(`{"cluster": "main"}`)
	return objstore.Info{}, errors.Join(objstore.ErrDenied, s.PutNew(ctx, key, [][]byte{body}, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))))
}

func TestAnObjectThatAppearsAfterItsDenialIsRead(t *testing.T) {
	c := &claim{store: &storedMeanwhile{Claims: memstore.New(time.Now)}}
	var found clusterObject
	if err := c.read(t.Context(), clusterKey, &found); err != nil || found.Cluster != "main" {
		t.Errorf("read %+v: %v", found, err)
	}
}
