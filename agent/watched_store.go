package agent

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

const (
	// bucketSilence is how long a bucket may leave requests unanswered before it counts as unreachable.
	bucketSilence = 6 * time.Second
	// slowRequest is how long a request may last before the bucket is probed. Its own time limit is longer than bucketSilence.
	slowRequest = 2 * time.Second
	// probeInterval is how often a silent bucket is probed, and probeTimeout how long one probe may take.
	probeInterval, probeTimeout = time.Second, 3 * time.Second
)

// watchedStore notices that a bucket does not answer. It learns that from the requests of the agent and from check, and probes the
// bucket while it is silent. A refusal is an answer, too.
type watchedStore struct {
	objstore.Store
	life   context.Context        // of the agent
	spawn  func(func())           // runs a part of the agent
	notify func(unreachable bool) // is called on every change, one call at a time

	mu          sync.Mutex
	probing     bool      // probe is running
	answered    time.Time // the last answer
	silent      time.Time // since then a request has waited for an answer; zero: the bucket answers
	unreachable bool      // what notify was called with last
	retired     bool      // see retire
}

// watchBucket returns a store that calls notify when the bucket becomes unreachable, and when it answers again. It uses spawn to run
// probes, which end with life.
func watchBucket(life context.Context, bucket objstore.Store, spawn func(func()), notify func(unreachable bool)) *watchedStore {
	return &watchedStore{Store: bucket, life: life, spawn: spawn, notify: notify}
}

// PutNew implements objstore.Putter.
func (s *watchedStore) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	ended := s.begin()
	err := s.Store.PutNew(ctx, key, body, crc32c)
	ended(err)
	return err
}

// GetRange implements objstore.Getter.
func (s *watchedStore) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	ended := s.begin()
	bytes, err := s.Store.GetRange(ctx, key, position, length)
	ended(err)
	return bytes, err
}

// Clock implements objstore.Clocked.
func (s *watchedStore) Clock(ctx context.Context) (time.Time, error) {
	return objstore.Clock(ctx, s.Store)
}

// WriteInterval implements objstore.Limited.
func (s *watchedStore) WriteInterval() time.Duration { return objstore.WriteInterval(s.Store) }

// unanswered reports whether a request ended without an answer from the bucket.
func unanswered(err error) bool {
	return errors.Is(err, objstore.ErrUnavailable) || errors.Is(err, objstore.ErrUnknownOutcome) || errors.Is(err, context.DeadlineExceeded)
}

// begin watches a request until ended is called with its result.
func (s *watchedStore) begin() (ended func(error)) {
	start := time.Now()
	slow := time.AfterFunc(slowRequest, func() {
		if s.life.Err() == nil {
			s.record(start, context.DeadlineExceeded)
		}
	})
	return func(err error) {
		slow.Stop()
		s.record(start, err)
	}
}

// record notes the result of a request, and starts probing a bucket that did not answer it.
func (s *watchedStore) record(start time.Time, err error) {
	if errors.Is(err, context.Canceled) {
		return // says nothing about the bucket
	}
	s.mu.Lock()
	switch {
	case !unanswered(err), s.retired:
		s.answered, s.silent = time.Now(), time.Time{}
	case !s.silent.IsZero():
	case s.answered.After(start):
		s.silent = s.answered
	default:
		s.silent = start
	}
	probe := !s.silent.IsZero() && !s.probing
	s.probing = s.probing || probe
	s.mu.Unlock()
	if probe {
		s.spawn(s.probe)
	}
}

// retire makes the bucket count as reachable for good. The share may have left it because its region is lost.
func (s *watchedStore) retire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retired, s.silent = true, time.Time{}
}

// check asks the bucket for its time once, which needs no permission.
func (s *watchedStore) check() {
	start := time.Now()
	ctx, cancel := context.WithTimeout(s.life, probeTimeout)
	defer cancel()
	_, err := s.Clock(ctx)
	s.record(start, err)
}

// lastAnswer returns when the bucket has last answered. While it is silent, that is now, because it is probed already.
func (s *watchedStore) lastAnswer() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.probing {
		return time.Now()
	}
	return s.answered
}

// probe asks a silent bucket for its time until it answers.
func (s *watchedStore) probe() {
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	for {
		select {
		case <-s.life.Done():
			return
		case <-tick.C:
		}
		s.check()
		s.mu.Lock()
		unreachable := !s.silent.IsZero() && (s.unreachable || time.Since(s.silent) >= bucketSilence)
		changed := unreachable != s.unreachable
		s.unreachable = unreachable
		s.mu.Unlock()
		if changed {
			s.notify(unreachable)
		}
		s.mu.Lock()
		s.probing = unreachable || !s.silent.IsZero() // a request may have failed since
		probing := s.probing
		s.mu.Unlock()
		if !probing {
			return
		}
	}
}
