package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// ObjectWatcher learns which objects a state begins and ceases to name. Its methods run in the middle of a command, so they must not use
// the state.
type ObjectWatcher interface {
	// SegmentChanged is called when the index begins or ceases to use an object. It never uses one again.
	SegmentChanged(o segment.Object, size uint32, used bool)
	// TableChanged is called with each new version of a table. before is nil for a new table.
	TableChanged(before, after *controlpb.Table)
}

// WatchObjects makes the state tell w about all further commands. That changes no result.
func (s *State) WatchObjects(w ObjectWatcher) {
	s.index.segments.watch = func(g *segmentEntry, used bool) { w.SegmentChanged(s.index.object(g), g.size, used) }
	s.tables.watch = w.TableChanged
}

// TablesWithFiles returns the tables that have a pointer, including those of deleted topics, which can be restored. Callers must not
// change them.
func (s *State) TablesWithFiles() (all []*controlpb.Table) {
	s.tables.byNumber.Scan(func(_ uint64, t *controlpb.Table) bool {
		if t.GetCommit().GetPointer() != "" {
			all = append(all, t)
		}
		return true
	})
	return all
}

// AllTables also returns those that are dropped, or have no pointer yet. Workers store files for no others. Callers must not change them.
func (s *State) AllTables() []*controlpb.Table { return s.tables.byNumber.Values() }

// PlaceOf returns the active bucket of a share that exists.
func (s *State) PlaceOf(share string) *controlpb.BucketPlace {
	sh, _ := s.access.Share(share)
	return &controlpb.BucketPlace{Bucket: sh.PB.GetBucket(), Region: sh.PB.GetRegion(), KmsKey: sh.PB.GetKmsKey(), Account: sh.PB.GetAccount()}
}
