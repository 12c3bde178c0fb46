package standby

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

const (
	// chunkSize is the most that one request moves. One object reads at most chunksOfObject at once.
	chunkSize, chunksOfObject = 8 << 20, 4
	// smallObject is the size up to which an object doesn't wait for memory.
	smallObject = 256 << 10
	// crcSize is the length of the checksum that ends a segment.
	crcSize = 4
)

// errChecksum means that an object has arrived damaged. The next attempt shows whether the bucket has it so.
var errChecksum = errors.New("its checksum is wrong")

// object is a segment or a table's file that is to be copied.
type object struct {
	key     string
	size    int64 // 0: unknown
	segment bool
	// mayExist says that the second bucket is asked first, which is cheaper than reading from the other region.
	mayExist bool

	suspect bool   // the last attempt has read damaged bytes
	sum     uint32 // their CRC
}

// copyObject makes one attempt to copy an object. The error wraps objstore.ErrNotFound only if the active bucket lacks it.
func (c *copier) copyObject(ctx context.Context, r *route, o *object) error {
	if o.mayExist {
		if _, err := r.to.Head(ctx, o.key); !errors.Is(err, objstore.ErrNotFound) {
			return err
		}
	}
	if o.size == 0 {
		info, err := r.from.Head(ctx, o.key)
		if err != nil {
			return err
		}
		if o.size = info.Size; o.size == 0 {
			return put(ctx, r.to, o.key, nil)
		}
	}
	if held := min(o.size, chunksOfObject*chunkSize); held > smallObject {
		if !c.memory.take(ctx, held) {
			return context.Canceled
		}
		defer c.memory.give(held)
	}
	var err error
	if o.size <= chunkSize {
		err = c.copyWhole(ctx, r, o)
	} else {
		err = c.copyInChunks(ctx, r, o)
	}
	if err == nil {
		c.m.objects.WithLabelValues("copied").Inc()
		c.m.bytes.Add(float64(o.size))
	} else if errors.Is(err, objstore.ErrShort) { // a commit can name any size. The next attempt copies what there is
		o.size = 0
	}
	return err
}

// memory counts the bytes that objects may take.
type memory struct {
	sched sched.Sched
	free  atomic.Int64
	turn  chan struct{} // holds a token unless somebody waits. So small objects can't keep a large one out
	freed chan struct{}
}

func newMemory(s sched.Sched, size int64) *memory {
	m := &memory{sched: s, turn: sched.Tokens(1), freed: make(chan struct{}, 1)}
	m.free.Store(size)
	return m
}

// take returns false if ctx ends first.
func (m *memory) take(ctx context.Context, size int64) bool {
	if m.sched.Wait(ctx, sched.Never, m.turn) != 0 {
		return false
	}
	defer sched.Signal(m.turn)
	for m.free.Load() < size {
		if m.sched.Wait(ctx, sched.Never, m.freed) != 0 {
			return false
		}
	}
	m.free.Add(-size)
	return true
}

func (m *memory) give(size int64) {
	m.free.Add(size)
	sched.Signal(m.freed)
}

func (c *copier) copyWhole(ctx context.Context, r *route, o *object) error {
	body, err := r.from.GetRange(ctx, o.key, 0, o.size)
	if err != nil {
		return err
	}
	sum := crc32.Checksum(body, objstore.Castagnoli)
	intact := !o.segment && iceberg.Intact(o.key, sum)
	if err := c.judge(o, sum, intact || (o.segment && segment.Verify(bytes.NewReader(body), o.size) == nil)); err != nil {
		return err
	}
	if err := r.to.PutNew(ctx, o.key, [][]byte{body}, sum); !errors.Is(err, objstore.ErrExists) {
		return err
	}
	return nil
}

// judge refuses damaged bytes, unless the last attempt has read the same. Then the active bucket has them, and the rest of the object may
// still be of use.
func (c *copier) judge(o *object, sum uint32, intact bool) error {
	switch {
	case intact:
		return nil
	case o.suspect && o.sum == sum:
		c.m.objects.WithLabelValues("damaged").Inc()
		c.Logger.Warn("an object is damaged in the active bucket, and is copied as it is", "object", o.key)
		return nil
	}
	o.suspect, o.sum = true, sum
	return fmt.Errorf("read %s: %w", o.key, errChecksum)
}

func (c *copier) copyInChunks(ctx context.Context, r *route, o *object) (err error) {
	request := timed{sched: c.Sched}.within
	var upload objstore.Multipart
	if err := request(ctx, func(ctx context.Context) (err error) { upload, err = r.to.Multipart(ctx, o.key); return err }); err != nil {
		return err
	}
	var sums checksums
	err = c.eachChunk(ctx, r.from, o, chunksOfObject, func(chunk []byte) error {
		sums.add(chunk)
		return unlessMissing(request(ctx, func(ctx context.Context) error { return upload.Part(ctx, [][]byte{chunk}) }))
	})
	if err == nil {
		err = c.judge(o, sums.all, o.intact(&sums))
	}
	if err == nil {
		if err = unlessMissing(request(ctx, upload.Complete)); err == nil {
			return nil
		}
	}
	if failed := request(context.WithoutCancel(ctx), upload.Abort); failed != nil && !errors.Is(err, objstore.ErrExists) {
		c.Logger.Warn("cannot abort an upload: its parts stay until a lifecycle rule deletes them", "object", o.key, "error", failed)
	}
	if errors.Is(err, objstore.ErrExists) {
		return nil
	}
	return err
}

// unlessMissing keeps an error about something else, such as a forgotten upload, from counting as an object that the active bucket lacks.
func unlessMissing(err error) error {
	if errors.Is(err, objstore.ErrNotFound) {
		return fmt.Errorf("%w: %s", objstore.ErrUnavailable, err.Error())
	} else if isGone(err) {
		return errors.New(err.Error())
	}
	return err
}

// intact checks an object that was read in chunks. A plain segment has no checksum of all its bytes. Reading it again would say nothing
// about the bytes that were copied, so its readers find damage, by the CRCs of its batches.
func (o *object) intact(sums *checksums) bool {
	if !o.segment {
		return iceberg.Intact(o.key, sums.all)
	}
	return sums.plain || sums.endsWithOwn
}

// checksums are those of the chunks so far.
type checksums struct {
	begun       bool
	plain       bool // it is a segment that isn't encrypted
	all         uint32
	endsWithOwn bool // the last bytes are the CRC of all before them, as in an encrypted segment
}

// add adds a chunk of at least crcSize bytes.
func (s *checksums) add(chunk []byte) {
	if !s.begun {
		h, _, err := segment.ParseHeader(chunk)
		s.begun, s.plain = true, err == nil && !h.Encrypted
	}
	body, last := chunk[:len(chunk)-crcSize], chunk[len(chunk)-crcSize:]
	before := crc32.Update(s.all, objstore.Castagnoli, body)
	s.all, s.endsWithOwn = crc32.Update(before, objstore.Castagnoli, last), before == binary.BigEndian.Uint32(last)
}

// eachChunk calls f with the chunks of an object in their order, and reads ahead meanwhile.
func (c *copier) eachChunk(ctx context.Context, from objstore.Store, o *object, atOnce int, f func([]byte) error) error {
	type read struct {
		body []byte
		err  error
		done chan struct{}
	}
	ctx, cancel := context.WithCancel(ctx)
	g := newGroup(c.Sched)
	defer g.wait()
	defer cancel()
	var reads []*read
	for next := int64(0); next < o.size || len(reads) > 0; reads[0], reads = nil, reads[1:] {
		for next < o.size && len(reads) < atOnce {
			x, position, length := &read{done: make(chan struct{})}, next, int64(chunkSize)
			if o.size-next < chunkSize+crcSize {
				length = o.size - next
			}
			reads, next = append(reads, x), next+length
			g.start(func() {
				x.body, x.err = from.GetRange(ctx, o.key, position, length)
				close(x.done)
			})
		}
		if c.Sched.Wait(ctx, sched.Never, reads[0].done) != 0 {
			return context.Canceled
		}
		if reads[0].err != nil {
			return reads[0].err
		}
		if err := f(reads[0].body); err != nil {
			return err
		}
	}
	return nil
}
