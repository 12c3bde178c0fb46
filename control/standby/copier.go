package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

const (
	// maxWorkers is how many jobs run at once. Most of their time is the latency between the regions.
	maxWorkers = 128
	// metadataAhead is the memory for reading the metadata of tables ahead.
	metadataAhead = 32 << 20
)

// copier copies the objects of one incarnation's shares.
type copier struct {
	*Config
	meta     base.Meta
	from, to side
	m        *metrics

	memory    *memory
	readAhead *iceberg.Transfers
	opening   chan struct{} // holds a token unless somebody uses stores
	stores    map[[4]string]objstore.Store
	archived  string // the last key of the audit's archive that is copied

	mu     sync.Mutex // also for the fields of a session
	routes map[string]*route
}

func newCopier(config *Config, meta base.Meta, from, to side, m *metrics) *copier {
	return &copier{
		Config: config, meta: meta, from: from, to: to, m: m, memory: newMemory(config.Sched, cmp.Or(config.Limits.Objects, DefaultLimits().Objects)),
		readAhead: iceberg.NewTransfers(config.Sched, 0, metadataAhead), opening: sched.Tokens(1),
		stores: map[[4]string]objstore.Store{}, routes: map[string]*route{},
	}
}

// close closes the stores of the shares, once all goroutines have ended.
func (c *copier) close() (err error) {
	for _, store := range c.stores {
		err = errors.Join(err, store.Close())
	}
	return err
}

// allRoutes returns the routes, sorted by share.
func (c *copier) allRoutes() (all []*route) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, share := range slices.Sorted(maps.Keys(c.routes)) {
		all = append(all, c.routes[share])
	}
	return all
}

// errUnpaired means that a process must leave both buckets alone.
var errUnpaired = errors.New("the cluster has no standby")

// checkPair returns an error unless a state names the second bucket as its standby.
func (c *copier) checkPair(st *control.State) error {
	switch named := st.Pair().GetStandby().GetBucket(); {
	case named == "":
		return fmt.Errorf("%w: run isthmus standby create", errUnpaired)
	case place.Of(named) != place.Of(c.to.url):
		return fmt.Errorf("%w in %s, but in %s: check --buckets", errUnpaired, c.to.Name, place.Name(named))
	}
	return nil
}

// job copies a segment, or the new files of a table.
type job struct {
	route   *route
	segment segment.Object
	size    uint32
	table   *controlpb.Table // nil: it is a segment
	before  string           // a pointer whose files the second bucket has, or gets by an earlier job
	// mayExist says that the job doesn't come from a new entry.
	mayExist bool

	// A session uses the following, under its lock.
	since   uint64 // the states from this index on need the job
	dead    bool   // the newest state doesn't
	dropped bool   // nor does any at which the copy may end
	done    bool
	err     error         // of the last attempt
	failing time.Duration // since when attempts fail
}

// ShareError says that something of one share can't be copied.
type ShareError struct {
	Share string
	Err   error
}

func (e *ShareError) Error() string { return fmt.Sprintf("copy share %s: %v", e.Share, e.Err) }

func (e *ShareError) Unwrap() error { return e.Err }

func ofShare(r *route, err error) error {
	if err == nil {
		return nil
	}
	return &ShareError{r.share, err}
}

// run repeats a job until it succeeds, the active bucket lacks something of it, or again returns false.
func (c *copier) run(ctx context.Context, j *job, again func(error) bool) error {
	o := &object{key: segment.Key(c.Cluster, j.segment), size: int64(j.size), segment: true, mayExist: j.mayExist}
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		err := unlessMissing(c.prepare(ctx, j.route))
		if err == nil && j.table != nil {
			err = c.copyTable(ctx, j.route, j.table, j.before)
		} else if err == nil {
			err = c.copyObject(ctx, j.route, o)
		}
		if err == nil {
			return nil
		}
		if err = ofShare(j.route, err); isGone(err) || !again(err) || !sched.Sleep(ctx, c.Sched, sched.Jitter(c.Sched, pause)) {
			return err
		}
	}
}

// inventory is what the second bucket has, or gets by earlier jobs.
type inventory struct {
	segments map[segment.Object]bool
	pointers map[uint64]string      // by the table's number
	places   map[string]place.Place // where that is, by share
}

func inventoryOf(st *control.State) *inventory {
	have := &inventory{segments: map[segment.Object]bool{}, pointers: map[uint64]string{}, places: map[string]place.Place{}}
	st.EachSegment(func(o segment.Object, _ uint32) bool { have.segments[o] = true; return true })
	for _, t := range st.TablesWithFiles() {
		have.pointers[t.GetNumber()] = pointerOf(t)
	}
	for name := range st.EachShare {
		have.places[name] = place.Of(st.StandbyOf(name).GetBucket())
	}
	return have
}

// readCopy returns the inventory of the state at which the copy ends, and its position. It is empty if there is no copy yet. If the error
// wraps journal.ErrDamaged, it is empty because the copy can't be read.
func (c *copier) readCopy(ctx context.Context) (have *inventory, end position, err error) {
	f := &raft.Follower{Bucket: c.to.Bucket, ClusterID: c.meta.ClusterID, Incarnation: c.meta.Incarnation}
	switch err := f.Read(ctx); {
	case err == nil:
		return inventoryOf(f.State()), position{index: f.Index(), time: f.State().Time(), audit: f.State().LastAuditEvent()}, nil
	case errors.Is(err, raft.ErrNotBegun):
		return &inventory{}, end, nil
	case errors.As(err, new(*journal.Gap)), errors.Is(err, objstore.ErrNotFound):
		return &inventory{}, end, fmt.Errorf("%w: %w", journal.ErrDamaged, err)
	default:
		return &inventory{}, end, err
	}
}

// lacking returns the jobs that copy what a state names and an inventory lacks, in some shares. The caller holds mu.
func (c *copier) lacking(st *control.State, have *inventory, in func(share string) bool) (jobs []*job) {
	there := map[string]bool{}
	for name, r := range c.routes {
		there[name] = have.places[name] == place.Of(r.standby.GetBucket())
	}
	st.EachSegment(func(o segment.Object, size uint32) bool {
		if r := c.routes[o.Share]; r != nil && in(o.Share) && (!there[o.Share] || !have.segments[o]) {
			jobs = append(jobs, &job{route: r, segment: o, size: size, mayExist: true})
		}
		return true
	})
	for _, t := range st.TablesWithFiles() {
		j := &job{route: c.routes[t.GetShare()], table: t}
		if there[t.GetShare()] {
			j.before = have.pointers[t.GetNumber()]
		}
		if j.route != nil && in(t.GetShare()) && j.before != pointerOf(t) {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

// copyMarkers prepares all routes, also those of empty shares. One that fails keeps no other from its turn.
func (c *copier) copyMarkers(ctx context.Context) (failed error) {
	for _, r := range c.allRoutes() {
		failed = cmp.Or(failed, ofShare(r, c.prepareAndMark(ctx, r)))
	}
	return failed
}

// listSegments returns a share's segments in one of its buckets, up to an incarnation.
func (c *copier) listSegments(ctx context.Context, store objstore.Store, share string, incarnation uint32) (map[segment.Object]bool, error) {
	keys, err := listKeys(ctx, store, segment.SharePrefix(c.Cluster, share), "")
	listed := make(map[segment.Object]bool, len(keys))
	for _, key := range keys {
		if o, err := segment.ParseKey(c.Cluster, key); err == nil && o.ID.Incarnation <= incarnation {
			listed[o] = true
		}
	}
	return listed, err
}

// copyArchive copies the new objects of the audit's archive. Their keys ascend within an incarnation.
func (c *copier) copyArchive(ctx context.Context) error {
	prefix := segment.MetaKey(c.Cluster, "audit/")
	keys, err := listKeys(ctx, c.from.store, prefix, c.archived)
	if err != nil || len(keys) == 0 {
		return err
	}
	have, err := listKeys(ctx, c.to.store, prefix, c.archived)
	if err != nil {
		return err
	}
	err = each(c.Sched, keys, filesAtOnce, func(key string) (err error) {
		if _, there := slices.BinarySearch(have, key); !there {
			_, err = copyIfAbsent(ctx, c.from.store, c.to.store, key)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("copy the audit's archive: %w", err)
	}
	c.archived = keys[len(keys)-1]
	return nil
}
