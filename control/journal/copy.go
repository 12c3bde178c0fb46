package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Copy appends to a copy of a journal in another bucket. Any number of processes may do so at once, since they all have the same entries.
// Its parts are never synchronous. Only one goroutine at a time may use it.
//
// Processes divide the entries differently, so the parts must form one chain, in which each begins where the last has ended. A process
// that skips entries therefore stores a snapshot, and then a bridge: a part that leads from the end of the chain to that snapshot.
type Copy struct {
	Place Place

	next     uint64 // where the chain ends; 0: unknown
	snapshot uint64 // the newest one that is known, which is before next
	parts    int    // since that snapshot
	bytes    int64
}

// bridgeData is the only entry of a bridge. Nothing can apply it, so a reader that lacks the snapshot finds a gap.
var bridgeData = []byte{0xff}

func (p *Part) isBridge() bool {
	return len(p.Entries) == 1 && bytes.Equal(p.Entries[0].Data, bridgeData)
}

// Open finds the end of the copy, and returns the last index and that of the newest snapshot.
func (c *Copy) Open(ctx context.Context) (last, snapshot uint64, err error) {
	for c.next = 0; ; {
		have, err := c.Place.Contents(ctx)
		if err != nil {
			return 0, 0, err
		}
		next, parts, snapshot := uint64(1), have.After(have.newest()), have.newest()
		if len(parts) > 0 {
			p, err := c.Place.Part(ctx, parts[len(parts)-1])
			if err == nil {
				err = p.continues()
			}
			if err != nil {
				return 0, 0, err
			}
			next = p.Last + 1
		}
		if next > snapshot {
			c.next, c.snapshot, c.parts, c.bytes = next, snapshot, len(parts), 0
			return next - 1, snapshot, nil
		}
		// Only the next list shows whether the bridge has joined the chain: its key may be that of a deleted part.
		bridge := &Part{First: next, Last: snapshot, Entries: []Entry{{Index: snapshot, Data: bridgeData}}}
		if err := c.Place.put(ctx, c.Place.partKey(next), bridge.encode()); err != nil && !errors.Is(err, objstore.ErrExists) {
			return 0, 0, err
		}
	}
}

func (p *Part) continues() error {
	if p.Closed != "" {
		return fmt.Errorf("%w: %s", ErrClosed, p.Closed)
	}
	return nil
}

// Append stores entries, unless the copy has them. They must be all that follow the index after, up to the last of them. If the copy ends
// before that index, the error wraps ErrDamaged.
func (c *Copy) Append(ctx context.Context, after uint64, entries []Entry) error {
	for {
		if c.next == 0 {
			if _, _, err := c.Open(ctx); err != nil {
				return err
			}
		}
		if c.next <= after {
			return fmt.Errorf("%w, or somebody has deleted it: %s", ErrDamaged, c.Place.partKey(c.next))
		}
		for len(entries) > 0 && entries[0].Index < c.next {
			entries = entries[1:]
		}
		if len(entries) == 0 {
			return nil
		}
		if err := c.store(ctx, entries); err != nil {
			c.next = 0
			return err
		}
	}
}

// store tries to store the next part, and moves past the one that has its key.
func (c *Copy) store(ctx context.Context, entries []Entry) error {
	p, size := &Part{First: c.next}, 0
	for _, e := range entries {
		if size > 0 && size+len(e.Data) > DefaultPolicy().PartBytes {
			break
		}
		p.Entries, p.Last, size = append(p.Entries, e), e.Index, size+len(e.Data)
	}
	err := c.Place.put(ctx, c.Place.partKey(p.First), p.encode())
	if errors.Is(err, objstore.ErrExists) {
		if p, err = c.Place.Part(ctx, p.First); err == nil {
			err = p.continues()
		}
	}
	if err != nil {
		return err
	}
	// The key of a part that a snapshot has replaced is free again. Readers ignore a part there, so no other may follow it.
	newer, err := c.Place.contentsAfter(ctx, c.Place.aboutKey(c.snapshot))
	if err != nil {
		return err
	}
	c.next, c.parts, c.bytes = p.Last+1, c.parts+1, c.bytes+int64(size)
	if newer.newest() > c.snapshot {
		c.next = 0
	}
	return nil
}

// Written returns about how much was appended since the newest snapshot.
func (c *Copy) Written() (parts int, bytes int64) { return c.parts, c.bytes }

// Trim deletes what a restore doesn't need, once the chain of a Copy has reached the snapshot at an index.
func (j Place) Trim(ctx context.Context, index uint64) error { return j.deleteOld(ctx, index) }

// Discard deletes a journal that nobody needs anymore. The last part stays, so that a closed journal stays closed.
func (j Place) Discard(ctx context.Context) error {
	first, _, err := j.Store.List(ctx, j.partKey(1), "", 1)
	var have *Contents
	if err == nil && len(first) > 0 {
		have, err = j.contentsAfter(ctx, "")
	} else if err == nil {
		have, err = j.contentsToDelete(ctx, nil)
	}
	if err != nil {
		return err
	}
	var beginnings, rest []string
	for i, first := range have.Parts {
		if first == 1 {
			beginnings = append(beginnings, j.partKey(first))
		} else if i < len(have.Parts)-1 {
			rest = append(rest, j.partKey(first))
		}
	}
	for _, index := range have.States {
		beginnings = append(beginnings, j.aboutKey(index))
	}
	for _, key := range beginnings { // first and oldest first, so that no reader takes what is left for a journal
		if err := j.deleteAll(ctx, []string{key}); err != nil {
			return err
		}
	}
	return j.deleteAll(ctx, append(rest, have.old...))
}
