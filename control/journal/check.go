package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Checker finds out whether somebody has deleted objects that a restore needs. It reads each part once, and afterwards only lists it.
type Checker struct {
	Place Place

	lasts map[uint64]uint64 // the last index of each part that was read, by its first
}

// Check returns an error that wraps ErrDamaged if a restore would not get to the entry through, which was stored before the call. Other
// errors prove nothing. No snapshot may be written meanwhile.
func (c *Checker) Check(ctx context.Context, through uint64) error {
	err := c.check(ctx, through)
	if errors.Is(err, objstore.ErrNotFound) {
		return fmt.Errorf("%w, or somebody has deleted it: %w", ErrDamaged, err)
	}
	return err
}

func (c *Checker) check(ctx context.Context, through uint64) error {
	have, err := c.Place.Contents(ctx)
	if err != nil {
		return err
	}
	if err := c.checkSnapshot(ctx, have); err != nil {
		return err
	}
	next := have.newest() + 1
	if next > through {
		return nil
	}
	firsts := have.After(have.newest())
	if err := c.readNew(ctx, firsts); err != nil {
		return err
	}
	for _, first := range firsts {
		if first <= next {
			next = max(next, c.lasts[first]+1)
		}
	}
	if next <= through {
		return fmt.Errorf("%s: %w", c.Place.partKey(next), objstore.ErrNotFound)
	}
	return nil
}

// checkSnapshot checks that the newest snapshot, if there is one, has all its pieces.
func (c *Checker) checkSnapshot(ctx context.Context, have *Contents) error {
	if len(have.States) == 0 {
		return nil
	}
	about, err := c.Place.About(ctx, have.newest())
	if err != nil {
		return err
	}
	for n := range about.Pieces {
		if key := c.Place.pieceKey(about.Index, n); !slices.Contains(have.old, key) {
			return fmt.Errorf("%s: %w", key, objstore.ErrNotFound)
		}
	}
	return nil
}

// readNew learns where the given parts end, and forgets all others.
func (c *Checker) readNew(ctx context.Context, firsts []uint64) error {
	lasts := make(map[uint64]uint64, len(firsts))
	var unread []uint64
	for _, first := range firsts {
		if last, read := c.lasts[first]; read {
			lasts[first] = last
		} else {
			unread = append(unread, first)
		}
	}
	c.lasts = lasts
	return c.Place.EachPart(ctx, unread, func(p *Part) error {
		if lasts[p.First] = p.Last; p.isBridge() {
			lasts[p.First] = 0 // only its snapshot gets a restore past it
		}
		return nil
	})
}
