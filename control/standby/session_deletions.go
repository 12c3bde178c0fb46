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
			if err := s.delete(ctx, due); err != nil {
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
	for _, d := range s.deletions[:min(len(s.deletions), deletionsOfRound)] {
		if d.index > s.copied.index {
			break
		}
		if taken++; holding[d.route.share] {
			s.spared = true
		} else if !s.late.kept[d.key] {
			due = append(due, d)
		}
	}
	if s.spared && len(holding) == 0 {
		s.spared, s.sweeps, s.swept = false, s.sweeps+1, unswept
	}
	return due, taken, s.copied
}

func (s *session) delete(ctx context.Context, due []deletion) error {
	var objects []deletion
	for _, d := range due {
		keys, err := []string{d.key}, s.prepare(ctx, d.route)
		if err == nil && d.folder {
			keys, err = listKeys(ctx, d.route.to, d.key, "")
		}
		if err := d.failed(err); err != nil {
			return err
		}
		for i := 0; err == nil && i < len(keys); i++ {
			objects = append(objects, deletion{route: d.route, key: keys[i]})
		}
	}
	if err := s.stillCopy(ctx); err != nil {
		return err
	}
	return each(s.Sched, objects, deletesAtOnce, func(d deletion) error {
		err := d.route.to.Delete(ctx, d.key)
		if err == nil {
			s.m.objects.WithLabelValues("deleted").Inc()
		}
		return d.failed(err)
	})
}

// failed explains an error. There is none for a removed share, which leaves its objects in the active bucket too.
func (d *deletion) failed(err error) error {
	if err == nil || d.route.removed.Load() {
		return nil
	}
	return fmt.Errorf("delete from the copy of share %s: %w", d.route.share, err)
}
