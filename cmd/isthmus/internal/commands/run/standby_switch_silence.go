package run

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
)

// oldBucketPatience is how long a switch waits for the bucket that the cluster leaves.
const oldBucketPatience = 30 * time.Second

// silenceWatch marks the errors of a bucket that the cluster leaves, and notices that it has stopped answering.
// Reads and writes count apart, because an outage may spare the reads.
type silenceWatch struct {
	objstore.Store
	giveUp func()

	mu            sync.Mutex
	reads, writes *time.Timer // runs from the first request after the last answer; nil: there was none
}

// oldBucketError is an error that a failover would avoid.
type oldBucketError struct{ error }

func (e oldBucketError) Unwrap() []error { return []error{e.error, raft.ErrOldBucket} }

// watchSilence returns a store that calls giveUp with an error that wraps raft.ErrOldBucket.
func watchSilence(store objstore.Store, url string, giveUp func(error)) objstore.Store {
	return &silenceWatch{Store: store, giveUp: func() {
		giveUp(fmt.Errorf("%w: %s has not answered for %s", raft.ErrOldBucket, place.Name(url), oldBucketPatience))
	}}
}

// begin watches a request until ended is called with its error.
func (w *silenceWatch) begin(timer **time.Timer) (ended func(*error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if *timer == nil {
		*timer = time.AfterFunc(oldBucketPatience, w.giveUp)
	}
	return func(err *error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if *timer != nil && !objstore.Transient(*err) && !errors.Is(*err, context.DeadlineExceeded) {
			(*timer).Stop()
			*timer = nil
		}
		if *err != nil && !errors.Is(*err, objstore.ErrNotFound) && !errors.Is(*err, objstore.ErrExists) {
			*err = oldBucketError{*err}
		}
	}
}

// PutNew, GetRange, Head and List implement objstore.Store.
func (w *silenceWatch) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) (err error) {
	defer w.begin(&w.writes)(&err)
	return w.Store.PutNew(ctx, key, body, crc32c)
}

func (w *silenceWatch) GetRange(ctx context.Context, key string, position, length int64) (_ []byte, err error) {
	defer w.begin(&w.reads)(&err)
	return w.Store.GetRange(ctx, key, position, length)
}

func (w *silenceWatch) Head(ctx context.Context, key string) (_ objstore.Info, err error) {
	defer w.begin(&w.reads)(&err)
	return w.Store.Head(ctx, key)
}

func (w *silenceWatch) List(ctx context.Context, prefix, after string, limit int) (_ []objstore.Info, more bool, err error) {
	defer w.begin(&w.reads)(&err)
	return w.Store.List(ctx, prefix, after, limit)
}
