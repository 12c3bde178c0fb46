package raft

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sort"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/logtable"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Bucket is a cluster's bucket as a process sees it that is no control node. Its methods wait only through Sched. They may return an
// error that a later call would not get, and all of them can be repeated.
type Bucket struct {
	Store   Claims
	Name    string // for errors
	Cluster string
	Sched   sched.Sched
	// OpenTable and WithoutTable are as in RestoreOptions. They are needed only to close a journal.
	OpenTable    logtable.Opener
	WithoutTable bool
}

func (b Bucket) claim() *claim { return &claim{store: b.Store, bucket: b.Name} }

// Journal returns the place of an incarnation's journal.
func (b Bucket) Journal(incarnation uint32) journal.Place {
	place := journalPlace(b.Store, b.Cluster, incarnation)
	place.Sched = b.Sched
	return place
}

// Secrets returns the cluster's keys in an incarnation, encrypted as Deps.Secrets returned them. There may be none.
func (b Bucket) Secrets(ctx context.Context, incarnation uint32) ([]byte, error) {
	if sealed, err := b.claim().readKeys(ctx, b.Cluster, incarnation); err != nil || sealed != nil {
		return sealed, err
	}
	place := b.Journal(incarnation)
	have, err := place.Contents(ctx)
	if err != nil {
		return nil, err
	}
	return secretsIn(ctx, place, have)
}

// create stores a small JSON object under a free key.
func (b Bucket) create(ctx context.Context, key string, value any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("encode %s: %w", key, err)
	}
	body := [][]byte{raw}
	if err := b.Store.PutNew(ctx, key, body, objstore.Sum(body)); err != nil {
		return fmt.Errorf("claim %s: %w", key, err)
	}
	return nil
}

// takeNextTurn stores a turn after the last one of an incarnation.
func (b Bucket) takeNextTurn(ctx context.Context, incarnation uint32, o turnObject) (err error) {
	if o.Host, err = os.Hostname(); err != nil {
		o.Host = "unknown" // only for people
	}
	o.Taken = time.Now().UTC().Format(time.RFC3339)
	n, err := b.lastTurn(ctx, incarnation)
	if err != nil {
		return err
	}
	for n++; ; n++ { // a leader that still runs may take turns, too
		if err := b.create(ctx, turnKeyOf(b.Cluster, incarnation, n), o); !errors.Is(err, objstore.ErrExists) {
			return err
		}
	}
}

// readLastTurn reads the last turn of an incarnation. Without one, it returns the zero value.
func (b Bucket) readLastTurn(ctx context.Context, incarnation uint32) (turn turnObject, err error) {
	n, err := b.lastTurn(ctx, incarnation)
	if err == nil && n > 0 {
		err = b.claim().read(ctx, turnKeyOf(b.Cluster, incarnation, n), &turn)
	}
	return turn, err
}

// lastTurn finds the last turn of an incarnation. There can be tens of thousands, without a gap.
func (b Bucket) lastTurn(ctx context.Context, incarnation uint32) (uint64, error) {
	var fault error
	taken := func(n uint64) bool {
		if fault != nil {
			return false
		}
		page, _, err := b.Store.List(ctx, turnKeyOf(b.Cluster, incarnation, n), "", 1)
		fault = err
		return len(page) > 0
	}
	bound := uint64(1)
	for taken(bound) {
		bound *= 2
	}
	last := sort.Search(int(bound), func(n int) bool { return n > 0 && !taken(uint64(n)) }) - 1
	return uint64(last), fault
}

// wasLed reports whether a node has led an incarnation.
func (b Bucket) wasLed(ctx context.Context, incarnation uint32) (bool, error) {
	var turn turnObject
	err := b.claim().read(ctx, turnKeyOf(b.Cluster, incarnation, 1), &turn)
	if errors.Is(err, objstore.ErrNotFound) {
		return false, nil
	}
	return err == nil && turn.Restored == 0, err
}
