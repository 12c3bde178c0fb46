package standby

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

const (
	// chunkSize is the most that one request moves. A process holds at most maxChunks, and one object reads at most chunksOfObject at once.
	chunkSize, maxChunks, chunksOfObject = 8 << 20, 24, 4
	// smallObject is the size up to which an object doesn't count as a chunk.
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
	chunks, release := c.reserve(ctx, o.size)
	defer release()
	var err error
	switch {
	case chunks == 0:
		return context.Canceled
	case o.size <= chunkSize:
		err = c.copyWhole(ctx, r, o)
	default:
		err = c.copyInChunks(ctx, r, o, chunks)
	}
	if err == nil {
		c.m.objects.WithLabelValues("copied").Inc()
		c.m.bytes.Add(float64(o.size))
	} else if errors.Is(err, objstore.ErrShort) { // a commit can name any size. The next attempt copies what there is
		o.size = 0
	}
	return err
}

// reserve waits for the memory of one chunk, and takes more if it is free. It returns 0 if ctx ends first.
func (c *copier) reserve(ctx context.Context, size int64) (chunks int, release func()) {
	if size <= smallObject {
		return 1, func() {}
	}
	for until := sched.Never; chunks < chunksOfObject && int64(chunks)*chunkSize < size; until = c.Sched.Now() + time.Millisecond {
		if c.Sched.Wait(ctx, until, c.chunks) != 0 {
			break
		}
		chunks++
	}
	return chunks, func() {
		for range chunks {
			c.chunks <- struct{}{}
		}
	}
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

func (c *copier) copyInChunks(ctx context.Context, r *route, o *object, atOnce int) (err error) {
	request := timed{sched: c.Sched}.within
	var upload objstore.Multipart
	if err := request(ctx, func(ctx context.Context) (err error) { upload, err = r.to.Multipart(ctx, o.key); return err }); err != nil {
		return err
	}
	var sums checksums
	err = c.eachChunk(ctx, r.from, o, atOnce, func(chunk []byte) error {
		sums.add(chunk)
		return unlessMissing(request(ctx, func(ctx context.Context) error { return upload.Part(ctx, [][]byte{chunk}) }))
	})
	if err == nil {
		err = c.judge(o, sums.all, o.intact(ctx, r.from, &sums))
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

// unlessMissing keeps an upload that the second bucket has forgotten from counting as an object that the active one lacks.
func unlessMissing(err error) error {
	if errors.Is(err, objstore.ErrNotFound) {
		return fmt.Errorf("%w: %s", objstore.ErrUnavailable, err.Error())
	}
	return err
}

// intact checks an object that was read in chunks. A plain segment has no checksum of all its bytes, so it is read once more.
func (o *object) intact(ctx context.Context, from objstore.Store, sums *checksums) bool {
	switch {
	case !o.segment:
		return iceberg.Intact(o.key, sums.all)
	case sums.plain:
		return segment.Verify(segment.ReaderAt(ctx, from, o.key, o.size), o.size) == nil
	}
	return sums.endsWithOwn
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
