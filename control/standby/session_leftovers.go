package standby

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore/hidden"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
)

// leftovers describes what the active bucket may have from its time as a copy: objects that were copied ahead of the journal, or not
// deleted yet. Workers spare them, because they are of earlier incarnations. Only the loop that sweeps uses it.
type leftovers struct {
	incarnation uint32 // the last one that was copied there; 0: there are none
	// tables is false after a further restore, which may have forgotten tables that were never copies.
	tables bool
	// journals have late records that a person has given up, by failing over to their bucket.
	journals []uint32
}

func leftoversIn(active side, claimed raft.Claimed, st *control.State) leftovers {
	var l leftovers
	l.incarnation, l.tables = claimed.CrossedFrom()
	for _, f := range st.Forks() {
		if place.Of(f.GetBucket().GetBucket()) == place.Of(active.url) {
			l.journals = append(l.journals, f.GetIncarnation())
		}
	}
	return l
}

// sweepLeftovers queues the deletion of a share's leftovers. Workers sweep the tables that the state knows.
func (s *session) sweepLeftovers(ctx context.Context, r *route) error {
	l := &s.leftovers
	if l.incarnation == 0 || !r.prepared.Load() { // the sweep of the copy has said why
		return nil
	}
	for ; len(l.journals) > 0; l.journals = l.journals[1:] { // first, so that isthmus recover offers no records whose objects are gone
		if err := s.from.Journal(l.journals[0]).Discard(ctx); err != nil {
			return fmt.Errorf("delete the journal of incarnation %d: %w", l.journals[0], err)
		}
	}
	listed, err := s.listSegments(ctx, r.from, r.share, l.incarnation)
	var unknown []string
	if err == nil && l.tables {
		unknown, err = listKeys(ctx, r.from, table.SharePrefix(s.Cluster, r.share), "")
	}
	if err != nil {
		return err
	}
	lacks, tables := "", map[string]bool{}
	err = s.ask(ctx, func(st *control.State) {
		st.EachSegment(func(o segment.Object, _ uint32) bool {
			if o.Share == r.share && o.ID.Incarnation <= l.incarnation && o.ID.Sequence > segment.FirstTask && !listed[o] {
				lacks = segment.Key(s.Cluster, o)
			}
			delete(listed, o)
			return true
		})
		st.EachDeadObject(func(o control.DeadObject) bool { delete(listed, o.Object); return true }) // readers may still use them
		for _, t := range st.AllTables() {
			tables[s.prefixOf(t)] = true
		}
	})
	if err != nil || r.removed.Load() {
		return err
	}
	unknown = slices.DeleteFunc(unknown, func(key string) bool { folder, isFile := s.folderOf(r, key); return !isFile || tables[folder] })
	if lacks != "" && len(listed) > 0 {
		return fmt.Errorf("it lacks %s, so it keeps the objects which that may have replaced", lacks)
	}
	if len(listed)+len(unknown) == 0 {
		return nil
	}
	key := segment.MarkerKey(s.Cluster, r.share)
	if marker, err := hidden.Get(ctx, r.from, key); err != nil { // the route knows only that of the second bucket
		return fmt.Errorf("it keeps its unknown objects until it has an owner marker: %w", err)
	} else if !s.isOwn(marker) {
		return fmt.Errorf("%s says that its objects belong to another cluster", key)
	}
	return s.queueUnknown(deletion{route: r, active: true}, listed, unknown)
}

// folderOf returns the prefix of the table to which a key of a share belongs.
func (c *copier) folderOf(r *route, key string) (prefix string, isFile bool) {
	parts := strings.SplitAfterN(strings.TrimPrefix(key, table.SharePrefix(c.Cluster, r.share)), "/", 3) // the topic, the table's id, the name
	if len(parts) < 3 || !table.IsFile(parts[2]) {
		return "", false
	}
	return strings.TrimSuffix(key, parts[2]), true
}
