package standby

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// stateBytesPerPart allows more parts after a large snapshot.
const stateBytesPerPart = 16 << 10

// snapshot is a copy of the state that waits for its turn.
type snapshot struct {
	at    position
	about journal.About
	write func(io.Writer) error
	free  func()
}

func (s *session) takeSnapshot() *snapshot {
	x := &snapshot{at: s.read}
	x.about, x.write, x.free = s.follower.Snapshot()
	return x
}

func (x *snapshot) release() {
	if x != nil {
		x.free()
	}
}

// extend moves the end of the copy's journal as far as the objects allow.
func (s *session) extend(ctx context.Context) (err error) {
	var start *snapshot
	var entries []journal.Entry
	var from, to position
	if s.firstCopy != "" {
		return s.announce(ctx)
	}
	s.locked(func() {
		whole := s.whole()
		if s.start != nil && s.start.at.index <= whole {
			start, s.start = s.start, nil
		} else if s.start == nil {
			for _, e := range s.entries {
				if e.Index > whole {
					break
				}
				entries, to = append(entries, e.Entry), e.after
			}
		}
		from = s.copied
	})
	switch {
	case start != nil:
		err = s.skipTo(ctx, start)
	case len(entries) > 0:
		err = s.append(ctx, from, entries, to)
	}
	if errors.Is(err, journal.ErrClosed) {
		s.end(errSuperseded)
	} else if errors.Is(err, journal.ErrDamaged) {
		s.end(fmt.Errorf("the copy's journal is damaged; if this stays, delete %s in %s: %w", s.copy.Place.Prefix, s.to.Name, err))
	} else if err != nil {
		return fmt.Errorf("write the copy's journal in %s: %w", s.to.Name, err)
	}
	return nil
}

// announce makes commands wait for the standby once the first snapshot could be stored. That snapshot must have all that they haven't waited for.
func (s *session) announce(ctx context.Context) error {
	var ready bool
	if s.locked(func() { ready = s.start != nil && s.start.at.index <= s.whole() }); !ready {
		return nil
	}
	if err := s.firstCopy.Put(ctx, s.from.store); err != nil {
		return fmt.Errorf("%s: %w", s.from.Name, err)
	}
	err := s.ask(ctx, func(*control.State) {
		s.skipping = s.start.at.index < s.read.index
		s.takeSnapshots()
	})
	if err == nil {
		s.firstCopy = ""
	}
	return err
}

func (s *session) append(ctx context.Context, from position, entries []journal.Entry, to position) error {
	next := s.Sched.Now() + step - glance
	if err := s.copy.Append(ctx, from.index, entries); err != nil {
		return err
	}
	parts, size := s.copy.Written()
	s.locked(func() {
		s.copied = to
		for len(s.entries) > 0 && s.entries[0].Index <= to.index {
			s.bytes -= len(s.entries[0].Data)
			s.entries[0], s.entries = waitingEntry{}, s.entries[1:]
		}
		long := int64(parts) >= max(int64(s.Limits.Parts), s.stateSize/stateBytesPerPart) || size >= max(int64(s.Limits.Entries), s.stateSize)
		s.periodicDue = s.periodicDue || (long && s.periodic == nil)
	})
	s.Sched.Wait(ctx, next)
	return nil
}

// skipTo makes the copy continue with a snapshot, all of whose objects are there. Until that is stored, the previous copy stays whole.
func (s *session) skipTo(ctx context.Context, x *snapshot) (err error) {
	stored := false
	defer s.locked(func() {
		if !stored && s.start == nil {
			s.start = x
			return
		}
		if x.release(); stored {
			s.copied = x.at
		}
	})
	last, newest, err := s.copy.Open(ctx)
	switch {
	case err != nil:
		return err
	case last >= x.at.index && !s.damaged:
		stored = true
		return nil
	case newest >= x.at.index:
		return fmt.Errorf("%w, and the cluster has logged nothing since its snapshot", journal.ErrDamaged)
	}
	if err := s.writeSnapshot(ctx, x); err != nil {
		return err
	}
	if _, _, err := s.copy.Open(ctx); err != nil {
		return err
	}
	stored, s.damaged = true, false
	s.locked(func() { s.trimTo = max(s.trimTo, x.about.Index) })
	return nil
}

func (s *session) writeSnapshot(ctx context.Context, x *snapshot) (err error) {
	if x.about.Secrets, err = s.from.Secrets(ctx, s.meta.Incarnation); err != nil {
		return fmt.Errorf("read the cluster's keys in %s: %w", s.from.Name, err)
	}
	return s.copy.Place.WriteState(ctx, x.about, func(to io.Writer) error {
		counted := &countedWriter{Writer: to}
		err := x.write(counted)
		s.locked(func() { s.stateSize = counted.n })
		return err
	})
}

type countedWriter struct {
	io.Writer
	n int64
}

func (w *countedWriter) Write(b []byte) (int, error) {
	w.n += int64(len(b))
	return w.Writer.Write(b)
}

// trim deletes what a snapshot has replaced. Only that has the keys of the objects which a loss holds back, and a new process learns of
// losses by its first sweep.
func (s *session) trim(ctx context.Context) error {
	var index uint64
	s.locked(func() {
		if s.searched != 0 && s.whole() >= s.searched && len(s.holding()) == 0 {
			index = s.trimTo
		}
	})
	if index == 0 {
		return nil
	}
	if err := s.stillCopy(ctx); err != nil {
		return err
	}
	if err := s.copy.Place.Trim(ctx, index); err != nil {
		return fmt.Errorf("%s: %w", s.to.Name, err)
	}
	s.locked(func() {
		if s.trimTo == index {
			s.trimTo = 0
		}
	})
	return nil
}

// snapshots returns a function that keeps the copy's journal short, and checks now and then that nobody has deleted from it.
func (s *session) snapshots() func(context.Context) error {
	checker := &journal.Checker{Place: s.copy.Place}
	check := s.every(s.Limits.Check, func(ctx context.Context) error {
		through := s.position().index
		err := checker.Check(ctx, through)
		if errors.Is(err, journal.ErrDamaged) && sched.Sleep(ctx, s.Sched, step) {
			err = checker.Check(ctx, through) // a snapshot may have replaced parts meanwhile
		}
		if errors.Is(err, journal.ErrDamaged) {
			s.end(fmt.Errorf("check the copy's journal in %s: %w", s.to.Name, err))
		}
		return err
	})
	return func(ctx context.Context) error {
		var x *snapshot
		s.locked(func() {
			if s.periodic != nil && s.periodic.at.index <= s.copied.index {
				x = s.periodic
			}
		})
		if x == nil {
			return errors.Join(s.trim(ctx), check(ctx))
		}
		err := s.writeSnapshot(ctx, x)
		if err == nil {
			s.locked(func() { s.trimTo = max(s.trimTo, x.about.Index) })
		}
		s.locked(func() { s.periodic, s.periodicDue = nil, err != nil })
		x.release()
		return err
	}
}

func (s *session) position() (copied position) {
	s.locked(func() { copied = s.copied })
	return copied
}

var errKey = errors.New("a failover would fail with the --secrets-key of isthmus standby run")

// compareSecrets asks for a snapshot if the cluster's keys have changed, since only snapshots have them.
func (s *session) compareSecrets(ctx context.Context) error {
	original, err := s.from.Secrets(ctx, s.meta.Incarnation)
	if err != nil {
		return fmt.Errorf("read the cluster's keys in %s: %w", s.from.Name, err)
	}
	copied, err := s.to.Secrets(ctx, s.meta.Incarnation)
	if err != nil {
		return fmt.Errorf("read the cluster's keys in %s: %w", s.to.Name, err)
	}
	if !bytes.Equal(original, copied) && (len(copied) > 0 || s.position().index > 0) { // otherwise the first snapshot brings them
		s.locked(func() { s.periodicDue = true })
	}
	if s.CheckSecrets == nil || len(original) == 0 {
		return nil
	}
	if err := s.CheckSecrets(ctx, s.meta.ClusterID, original); err != nil { // each time, because a key can be disabled
		return fmt.Errorf("%w: %w", errKey, err)
	}
	return nil
}
