package raft

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// turns takes turns in the bucket for this data directory (I12).
//
// Turn n is the object <cluster>/meta/<incarnation>/turns/<n>, created with a conditional PUT. A leader takes the
// turn after the last one in its directory, at each election and before each snapshot. If a directory is restored
// from an old copy, the next turn exists already, with a nonce that the directory does not know. If several copies
// start at once, only one gets the turn.
//
// The nonce is in the log's file before the PUT. So after a crash with an unknown outcome the next start recognises
// the turn as its own. That turn does not let it lead, because a copy from that moment has the nonce too: the node
// takes the turn after it.
type turns struct {
	claim *claim
	disk  turnDisk
	place string // identifies this directory on this machine until the next boot
	file  string // see turnState.File
	ended bool   // of the state that this process has read
	host  string

	mu    sync.Mutex // a leader checks and takes turns concurrently
	state turnState
}

// turnState is what the directory stores about its turns.
type turnState struct {
	Turn  uint64   `json:"turn"`            // the last one that it is known to have taken; 0: none
	Nonce string   `json:"nonce,omitempty"` // the nonce of that turn
	Drawn []string `json:"drawn,omitempty"` // nonces with which the next turn may have been created, one for each attempt
	Place string   `json:"place,omitempty"` // where the directory last led
	File  string   `json:"file,omitempty"`  // identifies the lock file on its disk, so that a copy of the directory differs
	Ended bool     `json:"ended,omitempty"` // the last process stopped cleanly, and nothing was written since
}

// turnObject is the JSON of a turn. Only the cluster id and the nonce matter to the program.
type turnObject struct {
	ClusterID string `json:"cluster_id"`
	Nonce     string `json:"nonce"`
	Node      string `json:"node"`
	Term      uint64 `json:"term"`
	Host      string `json:"host"`
	Dir       string `json:"dir"`
	Taken     string `json:"taken"` // RFC 3339
	Put       int    `json:"put"`   // which of several concurrent PUTs stored the object
	// Restored is the incarnation that a restore has started. No node leads in this one again.
	Restored uint32 `json:"restored,omitempty"`
}

// turnDisk is the log's file. The state of the turns is in it so that no copy has one without the other.
type turnDisk interface {
	Get(key []byte) ([]byte, error)
	Set(key, value []byte) error
}

// errOlderCopy means that another copy of the data directory has taken the next turn.
var errOlderCopy = fmt.Errorf("%w", ErrSuperseded)

// turnKey is the key of the turns' state in the log's file.
var turnKey = []byte("isthmus-turns")

// newTurns reads the state of the turns. Directories of versions without turns have none.
func newTurns(c *claim, disk turnDisk, dir *dataDir) (*turns, error) {
	t := &turns{claim: c, disk: disk}
	var err error
	if t.host, err = os.Hostname(); err != nil {
		t.host = "unknown" // only for people
	}
	if t.place, err = placeOf(dir, t.host); err != nil {
		return nil, err
	}
	if t.file, err = fileOf(dir); err != nil {
		return nil, err
	}
	raw, err := disk.Get(turnKey)
	switch {
	case errors.Is(err, errNoValue):
		return t, nil
	case err != nil:
		return nil, fmt.Errorf("read turns from %s: %w", dir.logPath(), err)
	}
	if err := json.Unmarshal(raw, &t.state); err != nil {
		return nil, fmt.Errorf("read turns from %s: %w (restore the directory from a copy)", dir.logPath(), err)
	}
	t.ended, t.state.Ended = t.state.Ended, false
	return t, nil
}

// copied reports whether the directory's files differ from those of the last process. It returns false if that process stopped cleanly and
// wrote nothing more.
func (t *turns) copied() bool {
	return t.state.File != "" && t.state.File != t.file && !t.ended
}

// end records a clean shutdown. Nothing may be written to the log afterwards.
func (t *turns) end() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := t.state
	next.Ended = true
	return t.write(next)
}

// fileOf identifies the lock file of a directory on its disk: no copy has the same number and the same time of creation.
func fileOf(dir *dataDir) (string, error) {
	ino, born, err := inode(int(dir.lock.Fd()))
	if err != nil {
		return "", fmt.Errorf("stat the lock of data directory %s: %w", dir.path, err)
	}
	return fmt.Sprintf("%d of %d", ino, born), nil
}

// placeOf identifies this directory on this running machine. While the place is the same, the lock on the directory
// proves that no other process leads from it.
func placeOf(dir *dataDir, host string) (string, error) {
	var st unix.Stat_t
	if err := unix.Fstat(int(dir.lock.Fd()), &st); err != nil {
		return "", fmt.Errorf("stat the lock of data directory %s: %w", dir.path, err)
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		boot = []byte(host) // not Linux
	}
	return fmt.Sprintf("%s %d:%d", strings.TrimSpace(string(boot)), st.Dev, st.Ino), nil
}

// moved reports whether the directory last led from another place, where a process may still lead.
func (t *turns) moved() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.Place != "" && t.state.Place != t.place
}

// recordPlace stores that the directory leads from here.
func (t *turns) recordPlace() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state.Place == t.place && t.state.File == t.file {
		return nil
	}
	next := t.state
	next.Place, next.File = t.place, t.file
	return t.write(next)
}

// key returns the key of a turn. Keys sort like numbers.
func (t *turns) key(n uint64) string {
	id := t.claim.identity
	if id.RaftID == "" {
		return turnKeyOf(id.Cluster, id.Incarnation, n)
	}
	return segment.MetaKey(id.Cluster, fmt.Sprintf("%d/nodes/%s/%016d", id.Incarnation, id.RaftID, n))
}

// turnKeyOf is the key of a turn of the node that founded the incarnation. Nodes that joined later have turns of their own.
func turnKeyOf(cluster string, incarnation uint32, n uint64) string {
	return segment.MetaKey(cluster, fmt.Sprintf("%d/turns/%016d", incarnation, n))
}

// next returns the key of the next turn.
func (t *turns) next() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.key(t.state.Turn + 1)
}

// take takes the next turn, with puts concurrent PUT requests. While the bucket does not answer, it tries again until
// ctx ends.
func (t *turns) take(ctx context.Context, term uint64, now time.Time, puts int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := turnObject{
		ClusterID: t.claim.identity.ClusterID, Node: t.claim.identity.Node, Term: term,
		Host: t.host, Dir: t.claim.dir, Taken: now.UTC().Format(time.RFC3339),
	}
	var disk error // a failed write of the log's file, which is final
	return t.claim.retryWhile(ctx, func(ctx context.Context) error {
		for {
			if next.Nonce == "" {
				if next.Nonce, disk = t.newNonce(); disk != nil {
					return disk
				}
			}
			nonce, created, err := t.put(ctx, next, puts)
			if nonce == "" {
				return err
			}
			if disk = t.recordTaken(nonce); disk != nil {
				return disk
			}
			next.Nonce = ""
			if created || err != nil {
				return err
			}
		}
	}, func(err error) bool { return disk == nil && retryable(err) })
}

// newNonce creates a nonce for the next turn and stores it.
func (t *turns) newNonce() (string, error) {
	var raw [12]byte
	_, _ = rand.Read(raw[:]) // never fails: crypto/rand ends the process instead
	nonce := base64.RawURLEncoding.EncodeToString(raw[:])
	next := t.state
	next.Drawn = append(slices.Clone(next.Drawn), nonce)
	return nonce, t.write(next)
}

// put creates the next turn. It returns the turn's nonce if this directory has created the turn, now or earlier.
// created is false if the turn does not let this node lead: because an earlier process created it, or because
// the store failed the check that err describes.
func (t *turns) put(ctx context.Context, o turnObject, puts int) (nonce string, created bool, err error) {
	if err := t.checkLast(ctx); err != nil {
		return "", false, err
	}
	if nonce, err := t.readNext(ctx); !mayBeFree(err) {
		return nonce, false, err
	}
	err = t.claim.createObject(ctx, t.key(t.state.Turn+1), puts, func(put int) any { o.Put = put; return o })
	if err == nil {
		return o.Nonce, true, nil
	}
	nonce, seen := t.readNext(ctx)
	if nonce == "" && !mayBeFree(seen) && !errors.Is(err, ErrStoreUnfit) {
		return "", false, seen // another node was faster, or the bucket does not answer
	}
	return nonce, false, err
}

// recordTaken stores that this directory has taken the next turn.
func (t *turns) recordTaken(nonce string) error {
	return t.write(turnState{Turn: t.state.Turn + 1, Nonce: nonce, Place: t.state.Place, File: t.state.File})
}

// checkLast checks that the last turn of this directory is still in the bucket. Otherwise this is a different bucket,
// or has lost data since.
func (t *turns) checkLast(ctx context.Context) error {
	if t.state.Turn == 0 {
		return nil
	}
	key := t.key(t.state.Turn)
	var last turnObject
	err := t.claim.read(ctx, key, &last)
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return fmt.Errorf("%w: %s is gone, but data directory %s created it: check --bucket, or restore the object from a version or a copy", ErrSuperseded, key, t.claim.dir)
	case errors.Is(err, errUnexpectedContent), err == nil && last.Nonce != t.state.Nonce:
		return fmt.Errorf("%w: %s is not the object that data directory %s created: this is another bucket, or somebody has changed it; check --bucket", ErrSuperseded, key, t.claim.dir)
	}
	return err
}

// check checks whether another copy of the directory has taken the next turn.
func (t *turns) check(ctx context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for {
		nonce, err := t.readNext(ctx)
		switch {
		case errors.Is(err, objstore.ErrNotFound):
			return nil
		case err != nil:
			return err
		}
		// A delayed PUT of this node has succeeded. A copy of the directory that knows its nonce would take the turn
		// after it.
		if err := t.recordTaken(nonce); err != nil {
			return err
		}
	}
}

// readNext reads the next turn. It returns the nonce if this directory has created the turn.
func (t *turns) readNext(ctx context.Context) (string, error) {
	key := t.key(t.state.Turn + 1)
	var o turnObject
	err := t.claim.read(ctx, key, &o)
	switch {
	case errors.Is(err, errUnexpectedContent), err == nil && o.ClusterID != t.claim.identity.ClusterID:
		return "", fmt.Errorf("%w: %s is not a turn of this cluster: use another prefix, or stop the program that writes there", ErrSuperseded, key)
	case err != nil:
		return "", err
	case slices.Contains(t.state.Drawn, o.Nonce):
		return o.Nonce, nil
	}
	if o.Restored != 0 {
		return "", fmt.Errorf("%w: %s says that the cluster was restored at %s as incarnation %d, on host %s in %s: data directory %s must no longer be used",
			ErrSuperseded, key, o.Taken, o.Restored, o.Host, o.Dir, t.claim.dir)
	}
	return "", fmt.Errorf("%w: %s was taken at %s by another copy of the data directory, on host %s in %s (term %d). Data directory %s is an older copy or a second one, and would assign offsets twice: start only the newest directory",
		errOlderCopy, key, o.Taken, o.Host, o.Dir, o.Term, t.claim.dir)
}

// write stores the state and then uses it.
func (t *turns) write(h turnState) error {
	raw, err := json.Marshal(h)
	if err != nil {
		return fmt.Errorf("encode turns: %w", err)
	}
	if err := t.disk.Set(turnKey, raw); err != nil {
		return fmt.Errorf("store turns: %w", err)
	}
	t.state = h
	return nil
}
