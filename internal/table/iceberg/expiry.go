package iceberg

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/isthmusdata/isthmus/internal/table"
)

const (
	// History is how long a snapshot stays after the next one has replaced it.
	History = table.History
	// maxSnapshots limits the history of a table that commits more than twice a minute.
	maxSnapshots = 5000
	// metadataKept is how long a metadata file stays after the next one has replaced it, for a catalog that is late with the pointer.
	metadataKept = time.Hour
	// maxExpired limits the files that one commit reads for expiry. Later commits do the rest.
	maxExpired = 64
)

// replacedFor reports whether a snapshot has had a successor for a duration, at a time.
func replacedFor(all []snapshot, i int, d time.Duration, now int64) bool {
	return i+1 < len(all) && all[i+1].Time <= now-d.Milliseconds()
}

// Stale reports whether a table needs a commit at a time, even without new rows. Otherwise rows that it has removed would stay in
// the bucket, or engines would get metadata that some of them can't use.
func (t *Table) Stale(now int64) bool {
	all := t.meta.Snapshots
	for i := 0; replacedFor(all, i, History, now); i++ {
		if all[i+1].Summary[removedKey] != "" || strconv.FormatInt(all[i].Sequence, 10) == t.meta.Properties[anyDayKey] {
			return true
		}
	}
	return t.moved() || t.outdated()
}

// LastRemoval returns the sequence number of the last kept snapshot that has removed rows, or 0. From that snapshot on, none has a row
// that the current one lacks.
func (t *Table) LastRemoval() int64 {
	for _, s := range slices.Backward(t.meta.Snapshots) {
		if s.Summary[removedKey] != "" && s.Summary[operationKey] != "replace" {
			return s.Sequence
		}
	}
	return 0
}

// HasBefore reports whether the table keeps a snapshot before the one with a sequence number.
func (t *Table) HasBefore(sequence int64) bool {
	return len(t.meta.Snapshots) > 0 && t.meta.Snapshots[0].Sequence < sequence
}

// expire returns the snapshots to keep when the last one is new, and the files that only the others need. The kept snapshots have no
// gap: across a gap, engines can't read changes, and answer a query for a time with an older snapshot.
func (t *Table) expire(ctx context.Context, all []snapshot, keepFrom int64) (kept []snapshot, garbage []string, err error) {
	now, first := all[len(all)-1].Time, 0
	keepFrom = min(keepFrom, all[len(all)-1].Sequence)
	for first < maxExpired && (replacedFor(all, first, History, now) || all[first].Sequence < keepFrom || len(all)-first > maxSnapshots) {
		first++
	}
	for i := first + 1; i < len(all); i++ {
		if t.moved() || all[i].Parent != all[i-1].ID {
			first = i
		}
	}
	var urls []string
	for i := range all {
		if !replacedFor(all, i, metadataKept, t.meta.Updated) && (i < first || replacedFor(all, i, metadataKept, now)) {
			urls = append(urls, all[i].Summary[pointerKey])
		}
	}
	if first > 0 {
		if err := t.loadChanges(ctx, all[:first+1]); err != nil {
			return nil, nil, err
		}
	}
	for i := range first {
		more, err := t.onlyIn(ctx, &all[i], &all[i+1])
		if err != nil {
			return nil, nil, err
		}
		urls = append(urls, more...)
	}
	garbage, err = namesOf(urls)
	return all[first:], garbage, err
}

// loadChanges reads what onlyIn needs for some consecutive snapshots, many files at once.
func (t *Table) loadChanges(ctx context.Context, all []snapshot) error {
	var changed, before []manifest
	stop := t.readListsAhead(ctx, all)
	for i := range all {
		list, err := t.list(ctx, &all[i])
		if err != nil {
			stop()
			return err
		}
		if dropped := without(before, list); slices.ContainsFunc(dropped, func(m manifest) bool { return m.files() > 0 }) {
			changed = slices.Concat(changed, without(slices.Concat(dropped, without(list, before)), changed))
		}
		before = list
	}
	stop()
	_, err := t.filesOf(ctx, changed)
	return err
}

// onlyIn returns the manifest list of a snapshot, and its manifests and data files that a later snapshot doesn't have.
func (t *Table) onlyIn(ctx context.Context, s, next *snapshot) (urls []string, err error) {
	own, err := t.list(ctx, s)
	if err != nil {
		return nil, err
	}
	later, err := t.list(ctx, next)
	if err != nil {
		return nil, err
	}
	dropped := without(own, later)
	files, err := t.filesOf(ctx, dropped)
	if err != nil {
		return nil, err
	}
	if len(files) > 0 {
		carried, err := t.filesOf(ctx, without(later, own))
		if err != nil {
			return nil, err
		}
		stays := make(map[string]bool, len(carried))
		for i := range carried {
			stays[carried[i].Name] = true
		}
		files = slices.DeleteFunc(files, func(f DataFile) bool { return stays[f.Name] })
	}
	urls = []string{s.List}
	for i := range dropped {
		urls = append(urls, dropped[i].Path)
	}
	for i := range files {
		urls = append(urls, files[i].Name)
	}
	return urls, nil
}

// without returns the manifests of a that b doesn't have.
func without(a, b []manifest) []manifest {
	return slices.DeleteFunc(slices.Clone(a), func(m manifest) bool {
		return slices.ContainsFunc(b, func(o manifest) bool { return o.Path == m.Path })
	})
}
