package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// standbyChecks restores the copy after each change of its journal, and judges each deletion and each report.
type standbyChecks struct {
	p        *standbyPair
	w        *World
	copies   map[uint32]*copiedLog // by incarnation
	newest   *copiedLog            // that has a copy
	files    map[string][]string   // the keys that a table needs, by the key of its pointer
	died     map[string]int64      // the state time at which the cluster has stopped using a segment
	report   *report.Report        // the last one
	restores int
	// announced has the end of the journal at the time when each marker of a first copy was stored. Commands before that haven't waited.
	announced map[report.Marker]uint64

	// After the failover.
	old       *pairLog
	late      map[string]bool // the segments of the old incarnation, while it has late records; otherwise nil
	protected map[string]bool // what the new active bucket must keep
}

// copiedLog is what is known of the copy of an incarnation.
type copiedLog struct {
	log     *pairLog
	index   uint64          // at which it ends; 0: there is none
	needed  map[string]bool // by the state there
	replay  *state.State    // of the log's entries up to there
	applied int
}

func newStandbyChecks(p *standbyPair) *standbyChecks {
	return &standbyChecks{
		p: p, w: p.w, copies: map[uint32]*copiedLog{}, files: map[string][]string{}, died: map[string]int64{}, announced: map[report.Marker]uint64{},
	}
}

func (k *standbyChecks) begin(l *pairLog) {
	c := &copiedLog{log: l, replay: k.w.control.firstState()}
	if l.origin != nil {
		limits := k.w.control.limits
		limits.Meta.Incarnation = l.incarnation
		c.replay = k.w.readState(l.origin, limits)
	}
	k.copies[l.incarnation] = c
	l.state.WatchObjects(k)
}

// SegmentChanged implements control.ObjectWatcher.
func (k *standbyChecks) SegmentChanged(o segment.Object, _ uint32, used bool) {
	if !used {
		k.died[segment.Key(clusterName, o)] = k.p.log.state.Time()
	}
}

// TableChanged implements control.ObjectWatcher.
func (*standbyChecks) TableChanged(_, _ *controlpb.Table) {}

func (k *standbyChecks) second() *pairBucket { return k.p.buckets[1-k.p.active] }

// stored is called after a process has stored an object.
func (k *standbyChecks) stored(by *standbyProcess, b *pairBucket, key string, body []byte) {
	switch {
	case strings.HasPrefix(key, segment.MetaKey(clusterName, "standby/settled")):
	case strings.HasPrefix(key, segment.MetaKey(clusterName, "standby/first-copy/")):
		k.announced[report.Marker(key)] = k.p.log.stored
	case strings.HasPrefix(key, segment.MetaKey(clusterName, "standby/")):
		r := &report.Report{}
		if err := json.Unmarshal(body, r); err != nil {
			k.w.violated("%s can't be read: %v", key, err)
		}
		k.checkReport(r)
	case strings.Contains(key, "/journal/"):
		k.w.logf("%s stores %s in %s", by.name, key, b.url)
		k.restoreAll(b, key)
	}
}

// deleted is called after a process has deleted an object.
func (k *standbyChecks) deleted(by *standbyProcess, b *pairBucket, key string) {
	if strings.HasPrefix(key, segment.MetaKey(clusterName, "standby/")) {
		return
	}
	k.w.logf("%s deletes %s in %s", by.name, key, b.url)
	switch {
	case b != k.second() && (k.old == nil || k.protected[key]):
		k.w.violated("I23: %s deletes %s in the active bucket", by.name, key)
	case b != k.second():
		k.w.saw("frozen deletion across a failover")
	case k.late != nil && (k.late[key] || strings.HasPrefix(key, journalOf(k.old.incarnation))):
		k.w.violated("I23: %s deletes %s, which late records need", by.name, key)
	case isMeta(key):
		k.restoreAll(b, key)
	case k.newest != nil && k.newest.needed[key]:
		k.w.violated("I23: %s deletes %s, which the copy needs at entry %d", by.name, key, k.newest.index)
	default:
		k.w.saw("deleted at the standby")
	}
}

// restoreAll restores the copy to which a key of a journal belongs, unless a newer incarnation has replaced that.
func (k *standbyChecks) restoreAll(b *pairBucket, key string) {
	for incarnation, c := range k.copies {
		replaced := (k.newest != nil && k.newest.log.incarnation > incarnation) || (k.old != nil && incarnation <= k.old.incarnation)
		if strings.HasPrefix(key, journalOf(incarnation)) && b == k.second() && !replaced {
			k.restore(b, c)
		}
	}
}

// restore checks that a copy is the whole cluster as it was at one moment, and never an earlier one than before (I23).
func (k *standbyChecks) restore(b *pairBucket, c *copiedLog) {
	w, f := k.w, k.p.follower(b, c.log.incarnation)
	err := f.Read(context.Background())
	switch {
	case c.index == 0 && (errors.Is(err, raft.ErrNotBegun) || (err == nil && f.Index() == 0)):
		return
	case err != nil:
		w.violated("I23: the copy can't be restored: %v", err)
		return
	case f.Index() < c.index:
		w.violated("I23: the copy has gone back from entry %d to %d", c.index, f.Index())
	case f.Index() == c.index:
		return
	}
	if from, marked := k.announced[report.FirstCopy(clusterName, f.State().Pair().GetSince())]; !marked || f.Index() < from {
		w.violated("I23: the copy ends at entry %d, and lacks commands that haven't waited for it; its marker came after entry %d: %t", f.Index(), from, marked)
	}
	c.index, c.needed, k.newest = f.Index(), k.neededBy(f.State(), b), c
	k.restores++
	w.saw("copy restored")
	for _, key := range slices.Sorted(maps.Keys(c.needed)) {
		original, compared := k.p.buckets[k.p.active].data[key]
		if copied, there := b.data[key]; !there || (compared && !bytes.Equal(copied, original)) {
			w.violated("I23: the copy ends at entry %d, and lacks %s", c.index, key)
		}
	}
	for ; c.applied < len(c.log.entries) && c.log.entries[c.applied].Index <= c.index; c.applied++ {
		entry := &controlpb.Entry{}
		if err := proto.Unmarshal(c.log.entries[c.applied].Data, entry); err != nil {
			w.violated("decode an entry: %v", err)
			return
		}
		c.replay.Apply(entry.GetCommands()[0])
	}
	if k.restores%8 == 1 && !bytes.Equal(publicSnapshot(f.State()), publicSnapshot(c.replay)) {
		w.violated("I23: the copy at entry %d differs from the log up to there", c.index)
	}
}

func publicSnapshot(s *state.State) []byte {
	var b bytes.Buffer
	copied := s.Snapshot().WithoutSecrets()
	defer copied.Release()
	if _, err := copied.WriteTo(&b); err != nil {
		panic(fmt.Sprintf("write a snapshot: %v", err))
	}
	return b.Bytes()
}

// neededBy returns the keys of all objects that a state needs. It reads the metadata of tables in a bucket.
func (k *standbyChecks) neededBy(s *state.State, b *pairBucket) map[string]bool {
	needed := map[string]bool{}
	s.EachSegment(func(o segment.Object, _ uint32) bool { needed[segment.Key(clusterName, o)] = true; return true })
	for _, t := range s.TablesWithFiles() {
		prefix, pointer := table.Prefix(clusterName, t.GetShare(), t.GetTopic(), [16]byte(t.GetUuid())), t.GetCommit().GetPointer()
		if k.files[prefix+pointer] == nil {
			opened, err := iceberg.Open(context.Background(), &iceberg.Place{Store: lake{objects: b.data}, Prefix: prefix}, pointer)
			var names map[string]bool
			if err == nil {
				names, err = opened.Referenced(context.Background())
			}
			if err != nil {
				k.w.violated("I23: table %s can't be read in %s: %v", t.GetTopic(), b.url, err)
			}
			k.w.saw("table at the standby")
			k.files[prefix+pointer] = append(slices.Collect(maps.Keys(names)), pointer)
		}
		for _, name := range k.files[prefix+pointer] {
			needed[prefix+name] = true
		}
	}
	return needed
}

func (k *standbyChecks) checkReport(r *report.Report) {
	k.report = r
	c := k.copies[r.Incarnation]
	if c != k.newest && r.Index > 0 && c.index > 0 {
		return // of an earlier incarnation
	}
	switch {
	case r.Index > c.index || (r.Index > 0 && r.Time != c.log.times[r.Index]):
		k.w.violated("I23: a report names entry %d at time %d, and the copy ends at entry %d", r.Index, r.Time, c.index)
	case k.late != nil && c.log == k.p.log && (!r.LateKept || r.DeletedUntil != 0):
		k.w.violated("I23: a report hides late records: %+v", r)
	case len(k.p.processes) > 1 || k.old != nil: // a frozen process can store a deleted object again, until it goes on
		return
	}
	for _, key := range slices.Sorted(maps.Keys(k.second().data)) {
		if died, dead := k.died[key]; dead && died < r.DeletedUntil {
			k.w.violated("I21: a report says that deletions are done until %d, and the copy has %s, which is unused since %d", r.DeletedUntil, key, died)
		}
	}
}

// failedOver notes what the two buckets must keep after a failover.
func (k *standbyChecks) failedOver(old *pairLog) {
	l, b := k.p.log, k.p.buckets[k.p.active]
	k.old, k.newest, k.report, k.protected = old, nil, nil, k.neededBy(l.state, b)
	for _, t := range l.state.TablesWithFiles() { // a worker has stored a file, and has yet to commit it
		key := table.Prefix(clusterName, t.GetShare(), t.GetTopic(), [16]byte(t.GetUuid())) + "data/new.parquet"
		b.data[key], k.protected[key] = []byte("rows"), true
	}
}

// keepLate notes the old incarnation's segments, if it has late records.
func (k *standbyChecks) keepLate() {
	if !state.CompareLate(k.old.state, k.p.log.state).Settled() {
		k.late = map[string]bool{}
		k.old.state.EachSegment(func(o segment.Object, _ uint32) bool { k.late[segment.Key(clusterName, o)] = true; return true })
	}
}

// turned says what is missing until the old bucket is a whole copy of the new incarnation, whose leader is stopped for good.
func (k *standbyChecks) turned() string {
	f := k.p.follower(k.second(), k.old.incarnation)
	claimed, err := f.Bucket.Claims(context.Background())
	if err == nil && k.late != nil {
		err = f.Read(context.Background())
	}
	switch r := k.report; {
	case err != nil:
		return fmt.Sprintf("the old bucket can't be read: %v", err)
	case r == nil || r.Incarnation != k.p.log.incarnation || r.Index != k.p.log.last:
		return fmt.Sprintf("the old bucket gets no copy of entry %d: %+v", k.p.log.last, r)
	case !claimed.Copy || claimed.Incarnation != r.Incarnation || (k.late != nil && !f.Closed()):
		k.w.violated("I12: the old bucket has a copy, and its leader can still write: %+v", claimed)
	case k.late != nil && len(r.LateTopics)+len(r.LateChanges) == 0:
		return fmt.Sprintf("the report names nothing that is late: %+v", r)
	}
	return ""
}

// differs says why the second bucket doesn't have exactly what a halted cluster needs.
func (k *standbyChecks) differs() string {
	l, r := k.p.log, k.report
	if r == nil || r.Incarnation != l.incarnation || r.Index != l.last || r.LateKept || r.DeletedUntil != l.state.Time() {
		return fmt.Sprintf("the copy doesn't reach entry %d: %+v", l.last, r)
	}
	needed := k.neededBy(l.state, k.p.buckets[k.p.active])
	for _, key := range slices.Sorted(maps.Keys(k.second().data)) {
		_, inActive := k.p.buckets[k.p.active].data[key]
		waits := inActive && strings.Contains(key, "/tables/") // for the sweep of its table
		if !needed[key] && !waits && !canary.IsProbe(key) && !strings.HasSuffix(key, "/.owner") {
			return "the second bucket keeps " + key
		}
	}
	return ""
}
