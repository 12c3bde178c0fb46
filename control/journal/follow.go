package journal

import "context"

// Follow reads the parts that were stored since the last call, and changes nothing. It leaves out what only a table has so far. It may be
// called again after an error.
func (t *Takeover) Follow(ctx context.Context) error {
	if t.following = true; t.next == 0 {
		if err := t.readMost(ctx); err != nil {
			return err
		}
	}
	return t.readNew(ctx)
}

// Closed reports whether reading has reached the part that closes the journal.
func (t *Takeover) Closed() bool { return t.closed }

// listNew lists the parts that may be new. For Follow, that usually takes one short request.
//
// A process that was frozen can store its fence at the key of a deleted part. So a follower starts over, like Log.CatchUp, if the second
// newest snapshot has overtaken it.
func (t *Takeover) listNew(ctx context.Context) (have *Contents, err error) {
	if !t.following {
		return t.Place.Contents(ctx)
	}
	for {
		if t.lastPart == 0 {
			have, err = t.Place.Contents(ctx)
		} else {
			have, err = t.Place.contentsAfter(ctx, t.Place.partKey(t.lastPart))
		}
		if err != nil {
			return nil, err
		}
		if have.deletable() <= t.checked {
			t.checked = t.next - 1
			return have, nil
		}
		if err := t.readMost(ctx); err != nil {
			return nil, err
		}
	}
}

// IsClosed reports whether the last part of a journal closes it.
func (j Place) IsClosed(ctx context.Context, have *Contents) (bool, error) {
	if len(have.Parts) == 0 {
		return false, nil
	}
	last, err := j.Part(ctx, have.Parts[len(have.Parts)-1])
	return err == nil && last.Closed != "", err
}
