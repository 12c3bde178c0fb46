package journal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/hidden"
)

const (
	pieceSize = 8 << 20
	pieceRoom = 128 << 10 // for the last write to a piece
	// piecesAtOnce, partsAtOnce and deletesAtOnce are how many requests run at the same time.
	piecesAtOnce, partsAtOnce, deletesAtOnce = 4, 128, 8
)

// WriteState stores a snapshot, which write writes. Afterwards it deletes what a restore no longer needs.
func (w *Writer) WriteState(ctx context.Context, a About, write func(io.Writer) error) error {
	w.mu.Lock()
	a.Sync = w.tail.policy.Sync
	if !w.usable {
		a.Index = max(a.Index, w.start-1) // the entries between have no data
	}
	w.mu.Unlock()
	if err := w.place.WriteState(ctx, a, write); err != nil {
		return err
	}
	w.mu.Lock()
	if !w.usable {
		// Add may have dropped later entries meanwhile. Then parts would follow a gap, so the log waits for another snapshot.
		// The dropped entries themselves must not wait: that snapshot needs them to be applied.
		w.tail.Skip(a.Index)
		w.usable = w.tail.Next() == a.Index+1
		w.protect, w.missed = w.protect || w.usable, !w.usable
	}
	w.parts, w.bytes = 0, 0
	w.notify()
	w.signal()
	w.mu.Unlock()
	return w.place.deleteOld(ctx, a.Index)
}

// WriteState stores a snapshot.
func (j Place) WriteState(ctx context.Context, a About, write func(io.Writer) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &pieces{place: j, index: a.Index, ctx: ctx}
	err := write(p)
	if err == nil {
		err = p.flush(0)
	}
	if err != nil {
		return fmt.Errorf("write a snapshot below %s: %w", j.Prefix, err)
	}
	a.Pieces, a.Bytes = p.n, p.size
	b, err := json.Marshal(a)
	if err != nil {
		return fmt.Errorf("describe a snapshot: %w", err)
	}
	return j.retry(ctx, func() error { return j.putOnce(ctx, j.aboutKey(a.Index), b) })
}

// putOnce stores an object that only this process writes. If it exists, an earlier attempt has stored it.
func (j Place) putOnce(ctx context.Context, key string, b []byte) error {
	err := j.put(ctx, key, [][]byte{b})
	if errors.Is(err, objstore.ErrExists) {
		return nil
	}
	return err
}

// pieces stores what is written to it in objects.
type pieces struct {
	place   Place
	index   uint64
	ctx     context.Context
	n       int
	size    int64
	buf     []byte
	pending []*job[struct{}]
}

// Write implements io.Writer.
func (p *pieces) Write(b []byte) (int, error) {
	if p.buf == nil && p.n > 0 { // a small state needs no large piece
		p.buf = make([]byte, 0, pieceSize)
	}
	p.buf = append(p.buf, b...)
	if len(p.buf) >= pieceSize-pieceRoom {
		return len(b), p.flush(piecesAtOnce - 1)
	}
	return len(b), nil
}

// flush starts storing the piece, and waits until no more than most pieces are being stored.
func (p *pieces) flush(most int) error {
	if b, key := p.buf, p.place.pieceKey(p.index, p.n); len(b) > 0 {
		p.buf = nil
		p.n++
		p.size += int64(len(b))
		p.pending = append(p.pending, begin(p.ctx, p.place, func(ctx context.Context) (struct{}, error) {
			return struct{}{}, p.place.putOnce(ctx, key, b)
		}))
	}
	for len(p.pending) > most {
		first := p.pending[0]
		p.pending = p.pending[1:]
		if _, err := first.wait(p.ctx, p.place.Sched); err != nil {
			return err
		}
	}
	return nil
}

// State returns the content of a snapshot. The reader must be closed.
func (j Place) State(ctx context.Context, a *About) io.ReadCloser {
	return &stateReader{newSequence(ctx, j, a.Pieces, piecesAtOnce, func(ctx context.Context, i int) ([]byte, error) {
		return hidden.Get(ctx, j.Store, j.pieceKey(a.Index, i))
	}), nil}
}

type stateReader struct {
	pieces *sequence[[]byte]
	piece  []byte // the unread remainder
}

// Read implements io.Reader.
func (r *stateReader) Read(p []byte) (int, error) {
	for len(r.piece) == 0 {
		piece, ok, err := r.pieces.next()
		if err != nil {
			return 0, err
		}
		if !ok {
			return 0, io.EOF
		}
		r.piece = piece
	}
	n := copy(p, r.piece)
	r.piece = r.piece[n:]
	return n, nil
}

// Close implements io.Closer.
func (r *stateReader) Close() error {
	r.pieces.cancel()
	return nil
}

// EachPart calls f for parts, given by their first indexes, in their order.
func (j Place) EachPart(ctx context.Context, firsts []uint64, f func(*Part) error) error {
	parts := newSequence(ctx, j, len(firsts), partsAtOnce, func(ctx context.Context, i int) (*Part, error) { return j.Part(ctx, firsts[i]) })
	defer parts.cancel()
	for {
		p, ok, err := parts.next()
		if err != nil || !ok {
			return err
		}
		if err := f(p); err != nil {
			return err
		}
	}
}

// deleteOld deletes what a restore that begins with the snapshot at index doesn't need.
func (j Place) deleteOld(ctx context.Context, index uint64) error {
	if _, ok := j.Store.(deleter); !ok {
		return nil
	}
	c, err := j.contentsToDelete(ctx, nil)
	if err != nil {
		return err
	}
	keys := j.olderThan(c, index)
	for i, first := range c.Parts[:max(len(c.Parts)-1, 0)] {
		if c.Parts[i+1] <= index+1 {
			keys = append(keys, j.partKey(first))
		}
	}
	return j.deleteAll(ctx, keys)
}

type deleter interface {
	Delete(ctx context.Context, key string) error
}

// olderThan returns the keys of the snapshots and marks that precede the snapshot at index.
func (j Place) olderThan(c *Contents, index uint64) (keys []string) {
	for _, key := range c.old {
		if key < fmt.Sprintf("%sstate/%016d-", j.Prefix, index) || (key > j.Prefix+"stopped/" && key < j.markKey(index+1)) {
			keys = append(keys, key)
		}
	}
	return keys
}

// deleteAll deletes objects, if the store can.
func (j Place) deleteAll(ctx context.Context, keys []string) error {
	store, ok := j.Store.(deleter)
	if !ok {
		return nil
	}
	deleted := newSequence(ctx, j, len(keys), deletesAtOnce, func(ctx context.Context, i int) (struct{}, error) {
		return struct{}{}, store.Delete(ctx, keys[i])
	})
	defer deleted.cancel()
	for {
		_, ok, err := deleted.next()
		if err != nil {
			return &DeleteError{err}
		}
		if !ok {
			return nil
		}
	}
}

// DeleteError means that a snapshot is stored, but older objects of the journal could not be deleted.
type DeleteError struct{ Err error }

func (e *DeleteError) Error() string { return "delete old parts of the journal: " + e.Err.Error() }

// Unwrap returns the cause.
func (e *DeleteError) Unwrap() error { return e.Err }
