// Package failing notices that all uploads to a store fail, or all reads, whatever the error. It doesn't change requests or their results.
//
// A kind of request is failing when none has succeeded for Timeout since the first failure, and another one has failed then. If the
// caller sends no more, a probe every Timeout finds out. A store that works is never probed.
package failing

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Timeout is longer than the timeout of an agent's upload, so that one slow request is no fault.
const Timeout = 6 * time.Second

// Options are what a Store needs from its owner.
type Options struct {
	Life  context.Context // ends the probes
	Spawn func(func())    // runs a goroutine
	// Notify gets the store's last error while requests are failing, and "" when they work again. It must not wait.
	Notify func(reason string)
	// ProbeKey returns a new key for a small object. If it is nil, nothing is uploaded, and a fault ends when the caller no longer tries.
	ProbeKey func() string
	// Denials makes denied uploads count.
	Denials bool
	// Refused reports whether a denied read counts. Most don't, because S3 denies a read of an object that doesn't exist. It may be nil.
	Refused func(error) bool
}

// Store watches the requests to another store.
type Store struct {
	objstore.Store
	options Options

	mu             sync.Mutex
	uploads, reads streak
	ignored        bool
	notified       string
}

// streak is the state of one kind of request.
type streak struct {
	running int
	worked  time.Time // when the last one succeeded
	since   time.Time // start of the first that has failed since; zero: none has
	last    time.Time // when the last one failed
	key     string    // of that one
	reason  string    // not empty: they are failing
	probing bool
}

// Watch returns a store that watches the requests to inner.
func Watch(inner objstore.Store, o Options) *Store { return &Store{Store: inner, options: o} }

// Reason describes an error of a store without the object's key, which would push the store's own words off a screen.
func Reason(err error) string {
	var e *objstore.Error
	if !errors.As(err, &e) {
		return err.Error()
	}
	short := *e
	short.Name = ""
	return short.Error()
}

// Ignore ends a fault, and with true keeps new ones from starting. It is for a store that its owner may no longer use.
func (s *Store) Ignore(ignored bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ignored = ignored; ignored {
		s.end(&s.uploads)
		s.end(&s.reads)
	}
}

// PutNew implements objstore.Putter.
func (s *Store) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	return s.do(&s.uploads, key, func() error { return s.Store.PutNew(ctx, key, body, crc32c) })
}

// GetRange implements objstore.Getter.
func (s *Store) GetRange(ctx context.Context, key string, position, length int64) (b []byte, err error) {
	err = s.do(&s.reads, key, func() (err error) {
		b, err = s.Store.GetRange(ctx, key, position, length)
		return err
	})
	return b, err
}

// Multipart implements objstore.Store. That an upload could begin doesn't show that its parts can be stored.
func (s *Store) Multipart(ctx context.Context, key string) (objstore.Multipart, error) {
	start := time.Now()
	inner, err := s.Store.Multipart(ctx, key)
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.record(&s.uploads, key, start, err)
		return nil, err
	}
	return &upload{inner, s, key}, nil
}

// Clock implements objstore.Clocked.
func (s *Store) Clock(ctx context.Context) (time.Time, error) { return objstore.Clock(ctx, s.Store) }

// WriteInterval implements objstore.Limited.
func (s *Store) WriteInterval() time.Duration { return objstore.WriteInterval(s.Store) }

type upload struct {
	objstore.Multipart
	store *Store
	key   string
}

func (u *upload) Part(ctx context.Context, body [][]byte) error {
	return u.store.do(&u.store.uploads, u.key, func() error { return u.Multipart.Part(ctx, body) })
}

func (u *upload) Complete(ctx context.Context) error {
	return u.store.do(&u.store.uploads, u.key, func() error { return u.Multipart.Complete(ctx) })
}

// do sends a request, and notes its result.
func (s *Store) do(k *streak, key string, request func() error) error {
	s.mu.Lock()
	k.running++
	s.mu.Unlock()
	start := time.Now()
	err := request()
	s.mu.Lock()
	defer s.mu.Unlock()
	k.running--
	s.record(k, key, start, err)
	return err
}

// record notes the result of a request. The caller holds mu.
func (s *Store) record(k *streak, key string, start time.Time, err error) {
	switch {
	case s.ignored, errors.Is(err, context.Canceled):
		return // says nothing about the store
	case err == nil, errors.Is(err, objstore.ErrExists), errors.Is(err, objstore.ErrNotFound), errors.Is(err, objstore.ErrDenied) && !s.counts(k, err):
		s.end(k)
		return
	case start.Before(k.worked):
		start = k.worked
	}
	if k.last, k.key = time.Now(), key; k.since.IsZero() {
		k.since = start
	} else if k.last.Sub(k.since) >= Timeout {
		k.reason = Reason(err)
		s.notify()
	}
	if !k.probing {
		k.probing = true
		s.options.Spawn(func() { s.probe(k) })
	}
}

// counts reports whether a denial counts as a failure.
func (s *Store) counts(k *streak, denial error) bool {
	if k == &s.reads {
		return s.options.Refused != nil && s.options.Refused(denial)
	}
	return s.options.Denials
}

// end ends a streak of failures. The caller holds mu.
func (s *Store) end(k *streak) {
	k.worked, k.since, k.reason = time.Now(), time.Time{}, ""
	s.notify()
}

func (s *Store) notify() {
	if reason := cmp.Or(s.uploads.reason, s.reads.reason); reason != s.notified {
		s.notified = reason
		s.options.Notify(reason)
	}
}

// probe sends requests in place of a caller that has given up, until the streak ends. It waits while the caller still tries, because a
// small object may be stored where the caller's are not.
func (s *Store) probe(k *streak) {
	tick := time.NewTicker(Timeout / 6)
	defer tick.Stop()
	for {
		select {
		case <-s.options.Life.Done():
			return
		case <-tick.C:
		}
		s.mu.Lock()
		due := !k.since.IsZero() && k.running == 0 && time.Since(k.last) >= Timeout
		if due && k == &s.uploads && s.options.ProbeKey == nil {
			s.end(k)
		}
		k.probing = !k.since.IsZero()
		probing, key := k.probing, k.key
		s.mu.Unlock()
		if !probing {
			return
		}
		if due {
			s.probeOnce(k, key)
		}
	}
}

// probeOnce repeats the last read, or uploads a small object. The streak gets the result.
func (s *Store) probeOnce(k *streak, key string) {
	ctx, cancel := context.WithTimeout(s.options.Life, Timeout)
	defer cancel()
	if k == &s.reads {
		_, _ = s.GetRange(ctx, key, 0, 1)
		return
	}
	body := [][]byte{[]byte("isthmus probe\n")}
	_ = s.PutNew(ctx, s.options.ProbeKey(), body, objstore.Sum(body))
}
