package iceberg

import (
	"context"
	"slices"
)

// Each snapshot adds half a kilobyte to the metadata that every commit writes and every query reads. So a table keeps those that were
// current within the last hour, for queries that still run, and the last of each hour for a day.
const (
	hourMillis = 60 * 60 * 1000
	keptAll    = hourMillis
	keptHourly = dayMillis

	// maxExpired limits the files that one commit reads for expiry. Later commits do the rest.
	maxExpired = 32
)

// expired reports whether a snapshot is no longer kept at a time. next is its successor.
func expired(s, next *snapshot, now int64) bool {
	return next.Time <= now-keptHourly || next.Time <= now-keptAll && s.Time/hourMillis == next.Time/hourMillis
}

// Stale reports whether a table needs a commit at a time, even without new rows. Otherwise rows that it has removed would stay in
// the bucket, or engines would look for it in a bucket that it has left.
func (t *Table) Stale(now int64) bool {
	all := t.meta.Snapshots
	for i := 1; i < len(all); i++ {
		if all[i].Time <= now-keptHourly && all[i].Summary["total-files-size"] != all[0].Summary["total-files-size"] {
			return true
		}
	}
	return t.moved()
}

// expire returns the snapshots to keep when the last one is new, and the files that only the others need.
func (t *Table) expire(ctx context.Context, all []snapshot) (kept []snapshot, garbage []string, err error) {
	newest, dropped := &all[len(all)-1], 0
	var previous int64 // the sequence number of the last kept snapshot
	for i := range all[:len(all)-1] {
		s, next := &all[i], &all[i+1]
		if !t.moved() && (dropped == maxExpired || !expired(s, next, newest.Time)) {
			kept, previous = append(kept, *s), s.Sequence
			continue
		}
		names, err := t.onlyIn(ctx, s, previous, next)
		if err != nil {
			return nil, nil, err
		}
		garbage, dropped = append(garbage, names...), dropped+1
	}
	return append(kept, *newest), garbage, nil
}

// onlyIn returns the files of a snapshot that neither its predecessor nor its successor has. The predecessor has all that are as old
// as its sequence number.
func (t *Table) onlyIn(ctx context.Context, s *snapshot, previous int64, next *snapshot) ([]string, error) {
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
	if files = slices.DeleteFunc(files, func(f DataFile) bool { return f.sequence <= previous }); len(files) > 0 {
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
	return namesOf(s, slices.DeleteFunc(dropped, func(m manifest) bool { return m.Sequence <= previous }), files)
}

// without returns the manifests of a that b doesn't have.
func without(a, b []manifest) []manifest {
	return slices.DeleteFunc(slices.Clone(a), func(m manifest) bool {
		return slices.ContainsFunc(b, func(o manifest) bool { return o.Path == m.Path })
	})
}
