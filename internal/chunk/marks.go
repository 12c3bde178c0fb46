package chunk

import (
	"context"
	"fmt"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// PieceBytes is the usual size of the pieces in which long extents are read. So their readers need little memory, and readers at
// different places share what they read.
const PieceBytes = 2 << 20

// maxMarks bounds the marks in memory. They are those of about 16 GiB of history, and take 8 MiB.
const maxMarks = 1 << 18

// extentID identifies an extent.
type extentID struct {
	object   segment.Object
	position uint32
}

// markCache keeps the marks of long extents. Callers must hold a lock.
type markCache struct {
	extents *simplelru.LRU[extentID, []segment.Mark]
	n       int // marks
}

func newMarkCache() (*markCache, error) {
	c := &markCache{}
	var err error
	c.extents, err = simplelru.NewLRU(maxMarks, func(_ extentID, marks []segment.Mark) { c.n -= len(marks) })
	return c, err
}

func (c *markCache) add(id extentID, marks []segment.Mark) {
	if c.extents.Contains(id) {
		return // another caller read them concurrently
	}
	c.extents.Add(id, marks)
	c.n += len(marks)
	for c.n > maxMarks && c.extents.Len() > 1 {
		c.extents.RemoveOldest()
	}
}

// Long reports whether a location should be read in pieces of a size. Its marks cost a GET, which isn't worth it for a few small
// pieces. If it has offsets without records, only the checksums of its marks tell whether the others are correct.
func (r *Reader) Long(l *segment.Location, piece int64) bool {
	return l.Stamped && l.Length > 0 && (int64(l.Length) > min(r.cfg.LongExtent, 4*piece) || l.Empty > 0)
}

// Marks returns the marks of a location in a compacted segment.
func (r *Reader) Marks(ctx context.Context, l *segment.Location) ([]segment.Mark, error) {
	if err := l.Encryption.Check(); err != nil {
		return nil, fmt.Errorf("read the marks of %s at %d: %w", l.Partition, l.Base, err)
	}
	id := extentID{l.Object, l.Position}
	r.mu.Lock()
	marks, ok := r.marks.extents.Get(id)
	r.mu.Unlock()
	if ok {
		return marks, nil
	}
	position, length := segment.MarksAt(l)
	if length <= 0 {
		return nil, fmt.Errorf("%w: no marks behind %d+%d in an object of %d bytes", segment.ErrFormat, l.Position, l.Length, l.Size)
	}
	ctx, cancel := r.sched.Timeout(ctx, r.cfg.ReadTimeout)
	defer cancel()
	b, err := r.get(ctx, &load{object: l.Object, size: int64(l.Size), key: segment.Key(r.cluster, l.Object), class: Cold}, span{position, position + length})
	defer r.releaseBuffer(b)
	if err == nil {
		err = l.Encryption.Apply(b.bytes[:length], position)
	}
	if err == nil {
		marks, err = segment.ParseMarks(b.bytes[:length], l)
	}
	if err != nil {
		return nil, fmt.Errorf("read the marks of %s at %d: %w", l.Partition, l.Base, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.marks.add(id, marks)
	return marks, nil
}
