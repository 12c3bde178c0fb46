package follow

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// seekPause is the time between two searches. They are repeated while a source that is a mirror has no record since the start.
const seekPause = time.Second

// seekStarts has the source searched for a mirror's start, in the partitions of some cursors. The next report has the offsets.
func (f *Follower) seekStarts(ctx context.Context, m *mirror, cursors []*cursor) {
	if m.seeks || time.Now().Before(m.seeking.retry) {
		return
	}
	m.seeks = true
	start := m.GetMirror().GetStart()
	f.running.Go(func() {
		found, err := f.startsOf(ctx, m, cursors, start)
		f.mu.Lock()
		defer f.mu.Unlock()
		for i, x := range found {
			cursors[i].found = x
		}
		if m.seeks = false; err != nil {
			m.seeking.fail(fmt.Errorf("find where the mirror starts in %s: %w", mirroring.Name(m.source), err), maxCostlyPause)
			return
		}
		m.seeking = trouble{retry: time.Now().Add(seekPause)}
		f.deps.Hurry()
	})
}

// startsOf finds each cursor's first record since a time. After an error, it returns those that it has found before.
func (f *Follower) startsOf(ctx context.Context, m *mirror, cursors []*cursor, since int64) (found []*mirrorpb.FoundStart, _ error) {
	find := func(p topic.Partition) (int64, bool, error) { return f.deps.OffsetSince(ctx, p, since) }
	f.mu.Lock()
	w := m.watcher
	f.mu.Unlock()
	if w != nil {
		t, err := m.find(w.SurveySince(ctx, m.source.GetTopic(), since))
		if err != nil {
			return nil, err
		}
		find = func(p topic.Partition) (int64, bool, error) {
			if int(p.Index) >= len(t.Partitions) {
				return 0, false, errLeftOut
			}
			return t.Partitions[p.Index].End, false, t.Partitions[p.Index].Err
		}
	}
	for _, c := range cursors {
		offset, atEnd, err := find(c.source())
		if err != nil {
			return found, err
		}
		found = append(found, &mirrorpb.FoundStart{Time: since, Offset: offset, AtEnd: atEnd})
	}
	return found, nil
}
