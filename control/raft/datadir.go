package raft

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/isthmusdata/isthmus/control/internal/filesum"
	"github.com/isthmusdata/isthmus/internal/diskspace"
	"github.com/isthmusdata/isthmus/internal/durable"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// nodeFormat is the version of the data directory's layout. Format 1 had no checksums; load upgrades it.
const nodeFormat = 2

// nodeChecksum is the end of node.json. It replaces the line break and the brace.
const nodeChecksum = ",\n  \"checksum\": \"%08x\"\n}\n"

// unfinishedFile marks a directory that has only what a restore has written, so the next restore may empty it. It ends by becoming node.json.
const unfinishedFile = "restoring"

// maxNodeFile is the maximum size of node.json, in bytes.
const maxNodeFile = 64 << 10

// Identity is the content of node.json.
type Identity struct {
	Format      int    `json:"format"`
	Node        string `json:"node"`
	Cluster     string `json:"cluster"`
	ClusterID   string `json:"cluster_id"`
	Incarnation uint32 `json:"incarnation"`
	// Ready means that the claim and the log have been created. A ready directory without a log has lost it.
	Ready bool `json:"ready"`
	// RaftID is the id of this directory in raft's configuration. A node gets a new one when it joins with an empty log.
	// Empty: the node's id.
	RaftID string `json:"raft_id,omitempty"`
	// Several means that the cluster has had several nodes.
	Several bool `json:"several,omitempty"`
	// Voters is how many voters a new cluster needs before it answers; 0: it has reached that number.
	Voters int `json:"voters,omitempty"`
	// JoinSecret is random. It distinguishes this directory from others with the same token, until the node has joined.
	JoinSecret string `json:"join_secret,omitempty"`
}

// dataDir is a locked data directory.
type dataDir struct {
	path string
	lock *os.File
}

// openDir creates the directory if its parent exists, and locks it.
func openDir(path string) (*dataDir, error) {
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("create data directory %s: %w%s", path, err, unlessNoRoom(path, err, " (create its parent, or name another with --data-dir)"))
	}
	lock, err := os.OpenFile(filepath.Join(path, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open data directory %s: %w%s", path, err, unlessNoRoom(path, err, " (it must be a folder this user may write to)"))
	}
	if err := takeLock(lock); err != nil {
		if errors.Is(err, ErrInUse) {
			err = fmt.Errorf("data directory %s is %w: stop that one, or name another with --data-dir", path, ErrInUse)
		} else {
			err = fmt.Errorf("lock data directory %s: %w", path, err)
		}
		return nil, errors.Join(err, lock.Close())
	}
	return &dataDir{path: path, lock: lock}, nil
}

// takeLock locks an open file, or returns ErrInUse. A restore that gives up removes the file and then unlocks it. A process that had
// already opened that file could lock it while another locks a new one, so a lock counts only if its file still has the name.
func takeLock(file *os.File) error {
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return ErrInUse
	} else if err != nil {
		return err
	}
	locked, err := file.Stat()
	if err != nil {
		return err
	}
	named, err := os.Stat(file.Name())
	if errors.Is(err, os.ErrNotExist) || (err == nil && !os.SameFile(locked, named)) {
		return ErrInUse
	}
	return err
}

// explainNoRoom adds advice to an error that was caused by a full disk under the data directory.
func explainNoRoom(dir string, err error) error {
	var ofBucket *objstore.Error // has its own advice
	if advice := diskspace.Advice(dir, err); advice != "" && !errors.As(err, &ofBucket) {
		return fmt.Errorf("%w; try: %s", err, advice)
	}
	return err
}

// unlessNoRoom returns advice for an error, except for those that explainNoRoom explains.
func unlessNoRoom(dir string, err error, advice string) string {
	if diskspace.Advice(dir, err) != "" {
		return ""
	}
	return advice
}

// Close releases the lock.
func (d *dataDir) Close() error {
	// Closing alone would leave the lock to a child process that is just starting, because the child has a copy of the descriptor.
	return errors.Join(unix.Flock(int(d.lock.Fd()), unix.LOCK_UN), d.lock.Close())
}

func (d *dataDir) logPath() string { return filepath.Join(d.path, "log.db") }

func (d *dataDir) snapshotPath() string { return filepath.Join(d.path, "snapshots") }

// identity returns the identity of the directory. For an empty directory it creates one and syncs it to disk, because
// the bucket must never have a claim that no disk knows.
func (d *dataDir) identity(cluster, node string) (Identity, error) {
	id, err := d.load()
	switch {
	case errors.Is(err, os.ErrNotExist):
		return d.create(cluster, node)
	case err != nil:
		return Identity{}, err
	case id.Format < 1 || id.Format > nodeFormat:
		return Identity{}, fmt.Errorf("data directory %s has format %d, this program knows 1 to %d: run the version that wrote it", d.path, id.Format, nodeFormat)
	case id.Cluster != cluster:
		return Identity{}, fmt.Errorf("data directory %s belongs to cluster %q (id %s), not to %q: start it with --cluster %s, or name another with --data-dir", d.path, id.Cluster, id.ClusterID, cluster, id.Cluster)
	case id.Node != node:
		return Identity{}, fmt.Errorf("data directory %s belongs to node %q, not to %q: start it with --id %s, or name another with --data-dir", d.path, id.Node, node, id.Node)
	}
	return id, nil
}

func (d *dataDir) create(cluster, node string) (Identity, error) {
	if d.has(unfinishedFile) {
		return Identity{}, fmt.Errorf("a restore, switch or failover has not finished data directory %s: run that command again", d.path)
	}
	for _, name := range dataFiles {
		if d.has(name) {
			return Identity{}, d.refuse(incompleteDir("there is " + name + " and no node.json"))
		}
	}
	var raw [16]byte
	if _, err := rand.Read(raw[:]); err != nil {
		return Identity{}, fmt.Errorf("create cluster id: %w", err)
	}
	id := Identity{
		Format: nodeFormat, Node: node, Cluster: cluster,
		ClusterID: base64.RawURLEncoding.EncodeToString(raw[:]), Incarnation: 1,
	}
	return id, d.store(id)
}

func (d *dataDir) load() (Identity, error) {
	path := filepath.Join(d.path, "node.json")
	f, err := os.Open(path)
	if err != nil {
		return Identity{}, fmt.Errorf("open %s: %w", path, err)
	}
	raw, err := io.ReadAll(io.LimitReader(f, maxNodeFile))
	if err = errors.Join(err, f.Close()); err != nil {
		return Identity{}, fmt.Errorf("read %s: %w", path, err)
	}
	var id Identity
	if json.Unmarshal(raw, &id) == nil && id.Format == 1 {
		return id, nil
	}
	text, err := filesum.Check(path, raw, nodeChecksum)
	if err != nil {
		return Identity{}, d.refuse(err)
	}
	if err := json.Unmarshal(append(text, "\n}"...), &id); err != nil {
		return Identity{}, fmt.Errorf("read %s: %w", path, err)
	}
	return id, nil
}

// incompleteDir describes what a data directory lacks.
type incompleteDir string

func (i incompleteDir) Error() string { return string(i) }

// refuse adds advice to errors of a damaged or unreadable directory. It returns other errors unchanged.
func (d *dataDir) refuse(err error) error {
	switch {
	case errors.As(err, new(*filesum.Damage)), errors.As(err, new(incompleteDir)):
		return fmt.Errorf("data directory %s is damaged: %w (nothing was changed; check this machine's disk and memory. "+
			"If other nodes have a leader, replace this node: docs/operate/control-nodes.md#replace-a-node. "+
			"Otherwise keep the directory, and restore the control plane: docs/operate/recovery.md)", d.path, err)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("data directory %s can't be used: %w (its files must belong to the user who runs the node)", d.path, err)
	}
	return err
}

// store replaces node.json atomically.
func (d *dataDir) store(id Identity) error { return d.storeAs("node.json", id) }

func (d *dataDir) storeAs(name string, id Identity) error {
	raw, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return fmt.Errorf("encode node.json: %w", err)
	}
	raw = filesum.Add(bytes.TrimSuffix(raw, []byte("\n}")), nodeChecksum)
	path := filepath.Join(d.path, name)
	if err := durable.Replace(path, raw); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

func (d *dataDir) has(name string) bool {
	_, err := os.Stat(filepath.Join(d.path, name))
	return err == nil
}

// beginRestore marks an empty directory as unfinished, or empties one that is.
func (d *dataDir) beginRestore() error {
	files, err := os.ReadDir(d.path)
	if err != nil {
		return fmt.Errorf("read data directory %s: %w", d.path, err)
	}
	unfinished := slices.ContainsFunc(files, func(f os.DirEntry) bool { return f.Name() == unfinishedFile && f.Type().IsRegular() })
	for _, f := range files {
		own := slices.Contains(dataFiles, f.Name()) || f.Name() == unfinishedFile || strings.HasPrefix(f.Name(), "."+unfinishedFile) // the mark's temporary file
		if f.Name() != "lock" && (!unfinished || !own) {
			return fmt.Errorf("data directory %s is not empty (it has %s): a restore needs a new one; if this one is intact, start it with isthmus control --data-dir %s",
				d.path, f.Name(), shell.Quote(d.path))
		}
	}
	if err := errors.Join(os.WriteFile(filepath.Join(d.path, unfinishedFile), nil, 0o600), d.empty()); err != nil {
		return fmt.Errorf("write data directory %s: %w", d.path, err)
	}
	return d.sync()
}

// dataFiles are what a data directory has beside node.json and its lock.
var dataFiles = []string{"log.db", "snapshots", "ca"}

// empty removes what a restore has written, but for its mark.
func (d *dataDir) empty() (err error) {
	for _, name := range dataFiles {
		err = errors.Join(err, os.RemoveAll(filepath.Join(d.path, name)))
	}
	return err
}

// finishRestore replaces the mark by node.json in one step. A mark that stayed could let a restore delete a node's log.
func (d *dataDir) finishRestore(id Identity) error {
	if err := d.storeAs(unfinishedFile, id); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(d.path, unfinishedFile), filepath.Join(d.path, "node.json")); err != nil {
		return fmt.Errorf("write data directory %s: %w", d.path, err)
	}
	return d.sync()
}

// sync syncs the directory, so that new file names survive a crash.
func (d *dataDir) sync() error {
	if err := durable.SyncFolder(d.path); err != nil {
		return fmt.Errorf("sync data directory %s: %w", d.path, err)
	}
	return nil
}

// ReadIdentity reads the identity of a data directory. The directory may be in use.
func ReadIdentity(dir string) (Identity, error) { return (&dataDir{path: dir}).load() }
