package follow

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// seekStarts has the source searched for a mirror's start, in the partitions of some cursors. The next report has the offsets.
func (f *Follower) seekStarts(ctx context.Context, m *mirror, cursors []*cursor) {
	if m.seeks || time.Now().Before(m.seeking.retry) {
		return
	}
	m.seeks = true
	start := m.GetMirror().GetStart()
	f.running.Go(func() {
		offsets, err := f.offsetsSince(ctx, m, cursors, start)
		f.mu.Lock()
		defer f.mu.Unlock()
		for i, offset := range offsets {
			cursors[i].found = &mirrorpb.FoundStart{Time: start, Offset: offset}
		}
		if m.seeks = false; err != nil {
			m.seeking.fail(fmt.Errorf("find where the mirror starts in %s: %w", mirroring.Name(m.source), err), maxCostlyPause)
			return
		}
		m.seeking = trouble{}
		f.deps.Hurry()
	})
}

// offsetsSince returns the offset of each cursor's first record since a time. After an error, it returns those that it has found before.
func (f *Follower) offsetsSince(ctx context.Context, m *mirror, cursors []*cursor, since int64) (offsets []int64, _ error) {
	find := func(p topic.Partition) (int64, error) { return f.deps.OffsetSince(ctx, p, since) }
	f.mu.Lock()
	w := m.watcher
	f.mu.Unlock()
	if w != nil {
		t, err := m.find(w.SurveySince(ctx, m.source.GetTopic(), since))
		if err != nil {
			return nil, err
		}
		find = func(p topic.Partition) (int64, error) {
			if int(p.Index) >= len(t.Partitions) {
				return 0, errLeftOut
			}
			return t.Partitions[p.Index].End, t.Partitions[p.Index].Err
		}
	}
	for _, c := range cursors {
		offset, err := find(c.source())
		if err != nil {
			return offsets, err
		}
		offsets = append(offsets, offset)
	}
	return offsets, nil
}
