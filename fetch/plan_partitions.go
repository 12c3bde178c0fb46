package fetch

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file contains the part of the planner that decides which partitions are watched.

// track returns what is known about a partition, and starts to watch it if necessary.
func (p *planner) track(now time.Duration, part topic.Partition) *track {
	t := p.tracks[part]
	if t == nil {
		if len(p.tracks) >= p.cfg.MaxPartitions {
			p.drop(p.recent.Front().Value.(*track))
		}
		p.lives++
		t = &track{partition: part, life: p.lives, fresh: true}
		t.place = p.recent.PushBack(t)
		p.tracks[part] = t
		p.dirty = append(p.dirty, part)
	}
	t.used = now
	p.recent.MoveToBack(t.place)
	return t
}

// drop stops watching a partition.
func (p *planner) drop(t *track) {
	p.forget(t)
	p.recent.Remove(t.place)
	delete(p.tracks, t.partition)
	p.dirty = append(p.dirty, t.partition)
	t.waiting.wakeAll()
}

// idle stops watching partitions that nobody has fetched for WatchIdle. A partition with waiters is in use.
func (p *planner) idle(now time.Duration) {
	for e := p.recent.Front(); e != nil; {
		t := e.Value.(*track)
		e = e.Next()
		p.expire(now, t)
		if now-t.used >= p.cfg.WatchIdle && t.waiting.empty() && len(t.open) == 0 {
			p.drop(t)
		}
	}
}

// changes returns the partitions to remove from the watch and to add to it since the last call. Removals go first: a
// partition that was dropped and tracked again is in both, so that the watch sends its ends again.
func (p *planner) changes() (remove, add []topic.Partition) {
	for _, part := range p.dirty {
		t := p.tracks[part]
		if p.watched[part] && (t == nil || t.fresh) {
			remove = append(remove, part)
			delete(p.watched, part)
		}
		if t != nil && t.fresh {
			t.fresh = false
			p.watched[part] = true
			add = append(add, part)
		}
	}
	p.dirty = nil
	return remove, add
}

// watchStarted starts a new stream, to which all partitions must be added again. Until it delivers an event for a
// partition, fetches at the end of that partition ask the control plane.
func (p *planner) watchStarted() {
	p.watched = map[topic.Partition]bool{}
	p.dirty = nil
	for e := p.recent.Front(); e != nil; e = e.Next() {
		t := e.Value.(*track)
		t.live, t.fresh = false, true
		p.dirty = append(p.dirty, t.partition)
	}
}

// watchEnded notes that the stream has ended, so fetches at the end of a partition ask the control plane.
func (p *planner) watchEnded() {
	for e := p.recent.Front(); e != nil; e = e.Next() {
		e.Value.(*track).live = false
	}
}

// invalidateAll forgets all locations, and wakes all waiters.
func (p *planner) invalidateAll() {
	for e := p.recent.Front(); e != nil; e = e.Next() {
		t := e.Value.(*track)
		p.invalidate(t)
		t.waiting.wakeAll()
	}
}

// reset forgets everything, because a new incarnation has begun and its offsets may be lower.
func (p *planner) reset() {
	for e := p.recent.Front(); e != nil; {
		t := e.Value.(*track)
		e = e.Next()
		p.drop(t)
	}
	p.raised = nil
	p.watchStarted()
}
