package standby

import (
	"context"
	"fmt"
)

const (
	// deletesAtOnce is how many requests run at the same time, and deletionsOfRound how many follow one check of the claim.
	deletesAtOnce, deletionsOfRound = 32, 4096
)

// deletion is an object, or the folder of a table, that no state from an index on names.
type deletion struct {
	route  *route
	index  uint64
	key    string
	folder bool
	active bool // it is a leftover in the active bucket
}

// queue adds a deletion that an entry has caused. The caller holds mu.
func (s *session) queue(d deletion) {
	delete(s.lost, d.key)
	if len(s.deletions) >= s.Limits.Deletions {
		s.needSweep()
		return
	}
	s.deletions = append(s.deletions, d)
}

// needSweep notes that the copy may have objects that no deletion names. The caller holds mu.
func (s *session) needSweep() {
	s.sweeps, s.swept, s.sweepAfter = s.sweeps+1, unswept, max(s.sweepAfter, s.follower.Index())
}

// deleteDue deletes what the state at the end of the copy's journal no longer names.
func (s *session) deleteDue(ctx context.Context) error {
	for {
		due, taken, at := s.dueDeletions()
		if len(due) > 0 {
			if err := s.delete(ctx, due, s.spareRefused); err != nil {
				return err
			}
		}
		s.locked(func() {
			clear(s.deletions[:taken])
			s.deletions = s.deletions[taken:]
			if s.swept <= at.index && !s.spared && (len(s.deletions) == 0 || s.deletions[0].index > at.index) {
				s.deletedUntil = at.time
			}
		})
		if taken < deletionsOfRound {
			return nil
		}
	}
}

// dueDeletions returns what is to be deleted of the queue's first entries, how many those are, and the position that allows it.
func (s *session) dueDeletions() (due []deletion, taken int, at position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.late.known || s.whole() < s.copied.index { // a sweep has found something missing, which may be a loss
		return nil, 0, at
	}
	holding := s.holding()
	for share, r := range s.routes {
		if r.undeleted != nil {
			holding[share] = true
		}
	}
	for _, d := range s.deletions[:min(len(s.deletions), deletionsOfRound)] {
		if d.index > s.copied.index {
			break
		}
		if taken++; holding[d.route.share] {
			s.spared = true
		} else if d.active || !s.late.kept[d.key] {
			due = append(due, d)
		}
	}
	if s.spared && len(holding) == 0 {
		s.spared, s.sweeps, s.swept = false, s.sweeps+1, unswept
	}
	return due, taken, s.copied
}

// delete passes the result of each deletion to judge, and ends if that returns an error.
func (s *session) delete(ctx context.Context, due []deletion, judge func(deletion, error) error) error {
	var objects []deletion
	failed := map[*route]bool{}
	for _, d := range due {
		if failed[d.route] {
			continue
		}
		keys, err := []string{d.key}, s.prepare(ctx, d.route)
		if err == nil && d.folder {
			keys, err = listKeys(ctx, d.route.to, d.key, "")
		}
		if err := judge(d, err); err != nil {
			return err
		}
		failed[d.route] = err != nil
		for i := 0; err == nil && i < len(keys); i++ {
			objects = append(objects, deletion{route: d.route, key: keys[i], active: d.active})
		}
	}
	if err := s.stillCopy(ctx); err != nil {
		return err
	}
	return each(s.Sched, objects, deletesAtOnce, func(d deletion) error {
		store := d.route.to
		if d.active {
			store = d.route.from
		}
		err := store.Delete(ctx, d.key)
		if err == nil {
			s.m.objects.WithLabelValues("deleted").Inc()
		}
		return judge(d, err)
	})
}

// failed explains an error. There is none for a removed share, which leaves its objects in the active bucket too.
func (d deletion) failed(err error) error {
	switch {
	case err == nil || d.route.removed.Load():
		return nil
	case d.active:
		return fmt.Errorf("delete from the active bucket of share %s: %w", d.route.share, err)
	}
	return fmt.Errorf("delete from the copy of share %s: %w", d.route.share, err)
}
