package run

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

const (
	// verifiedBytes is how many bytes of records the verifier holds at a time, unless one index entry has more.
	verifiedBytes = 512 << 20
	// damagedReads is how many times the verifier reads bytes before it considers them damaged. They may have been corrupted in
	// transit.
	damagedReads = 2
)

// verifier finds the records of a share that consumers can't read, with the operator's own access to the bucket. Agents' reports only
// suggest which bytes are worth reading. It fails if the bucket gives no definite answer.
type verifier struct {
	client         *client.Client
	store          objstore.Store
	cluster, share string
	chosen         func(*client.Entry) bool
	readAll        bool

	sizes map[string]int64 // of the objects in the bucket, by key
}

func (v *verifier) verify(ctx context.Context, reported []client.Entry) (found unreadable, err error) {
	suspects := map[segment.Object]bool{} // agents read adjacent entries of an object together, so the damage may be in any of them
	for i := range reported {
		if e := &reported[i]; e.Fault == segment.Damaged || e.Reporter != "" {
			suspects[e.Object] = true
		}
	}
	if err := v.list(ctx); err != nil {
		return found, err
	}
	read := func(e *client.Entry) bool { return v.readAll || suspects[e.Object] }
	entries, err := v.entries(ctx, v.readAll || len(suspects) > 0, func(e *client.Entry) bool {
		return v.chosen(e) && (read(e) || e.Fault != segment.NoFault || v.listed(&e.Location) != segment.NoFault)
	})
	if err != nil {
		return found, err
	}
	// An agent stores an object before it commits, so only a listing that starts after the entry was read proves that the object is
	// missing.
	if slices.ContainsFunc(entries, func(e client.Entry) bool { return v.listed(&e.Location) == segment.Missing }) {
		if err := v.list(ctx); err != nil {
			return found, err
		}
		if len(v.sizes) == 0 {
			return found, fmt.Errorf("share %s has no objects at all, so this may be the wrong bucket, or a folder that is not mounted: if it is right, run isthmus share claim %s first", v.share, v.share)
		}
	}
	faults := make([]segment.Fault, len(entries))
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(shares.ListsAtOnce)
	memory := semaphore.NewWeighted(verifiedBytes)
	for i := range entries {
		l := &entries[i].Location
		if faults[i] = v.listed(l); faults[i] != segment.NoFault || !read(&entries[i]) {
			continue
		}
		work.Go(func() (err error) {
			bytes := min(int64(l.Length), verifiedBytes)
			if err := memory.Acquire(ctx, bytes); err != nil {
				return err
			}
			defer memory.Release(bytes)
			faults[i], err = v.read(ctx, l)
			return err
		})
	}
	if err := work.Wait(); err != nil {
		return found, err
	}
	for i, e := range entries {
		if faults[i] != segment.NoFault {
			e.Fault = faults[i]
			found.entries = append(found.entries, e)
			if e.Fault == segment.Short && int64(e.Position)+int64(e.Length) <= v.sizes[segment.Key(v.cluster, e.Object)] {
				found.intact += int64(e.Records)
			}
		} else if e.Fault != segment.NoFault || e.Reporter != "" {
			found.readable = append(found.readable, e.Location)
		}
	}
	return found, nil
}

// entries returns entries of the index. It asks for keys only if records will be read, because the audit records that.
func (v *verifier) entries(ctx context.Context, keys bool, keep func(*client.Entry) bool) ([]client.Entry, error) {
	if keys {
		return v.client.EntriesWithKeys(ctx, v.share, keep)
	}
	return v.client.Entries(ctx, v.share, true, keep)
}

func (v *verifier) list(ctx context.Context) error {
	v.sizes = map[string]int64{}
	return shares.EachObject(ctx, v.store, v.cluster, v.share, nil, func(o objstore.Info) { v.sizes[o.Key] = o.Size })
}

// listed returns the latest listing's result for a location's object.
func (v *verifier) listed(l *segment.Location) segment.Fault {
	size, there := v.sizes[segment.Key(v.cluster, l.Object)]
	if !there {
		return segment.Missing
	}
	return segment.FaultOfSize(size, l.Size)
}

// read reads a location, and runs the same checks as agents do. A missing key is an error, and never a fault of the object.
func (v *verifier) read(ctx context.Context, l *segment.Location) (segment.Fault, error) {
	for range damagedReads {
		switch err := v.readOnce(ctx, l); {
		case err == nil:
			return segment.NoFault, nil
		case errors.Is(err, objstore.ErrNotFound): // it was listed, so it has expired since
			return segment.NoFault, nil
		case !errors.Is(err, segment.ErrFormat):
			return segment.NoFault, fmt.Errorf("read records of share %s: %w", v.share, err)
		}
	}
	return segment.Damaged, nil
}

func (v *verifier) readOnce(ctx context.Context, l *segment.Location) error {
	key := segment.Key(v.cluster, l.Object)
	decrypted := func(position, length int64) ([]byte, error) {
		b, err := v.store.GetRange(ctx, key, position, length)
		if err != nil {
			return nil, err
		}
		return b, l.Encryption.Apply(b, position)
	}
	b, err := decrypted(int64(l.Position), int64(l.Length))
	if err != nil {
		return err
	}
	if err := segment.VerifyRange(b, l); err != nil {
		return err
	}
	if l.Stamped { // agents read the records of a compacted segment by its marks
		position, length := segment.MarksAt(l)
		if length <= 0 {
			return fmt.Errorf("%w: no marks", segment.ErrFormat)
		}
		if b, err = decrypted(position, length); err != nil {
			return err
		}
		if _, err := segment.ParseMarks(b, l); err != nil {
			return err
		}
	}
	if b, err = v.store.GetRange(ctx, key, 0, min(int64(segment.HeaderSize(v.cluster, v.share)), int64(l.Size))); err != nil {
		return err
	}
	h, _, err := segment.ParseHeader(b)
	if err == nil && (h.Cluster != v.cluster || h.Share != v.share || h.ID != l.Object.ID) {
		err = fmt.Errorf("%w: %s holds another segment", segment.ErrFormat, key)
	}
	return err
}
