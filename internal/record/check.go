package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

const (
	windowBytes = 256 << 10 // decompressed bytes in memory when a batch is read as a stream
	wholeBytes  = 4 << 20   // zstd and snappy up to this size are decompressed at once, which is faster
	zstdWindow  = 128 << 20 // the largest that the Java client and librdkafka accept
)

// Checker checks the records of batches, compressed or not. Clients can read every batch that it accepts. It is safe
// for concurrent use.
type Checker struct {
	most   int64
	turns  chan struct{} // one element for each batch that is being decompressed
	idle   *sync.Pool    // of *inflater
	larger sync.Mutex    // held by the one batch that needs more memory than others
}

// NewChecker returns a checker that accepts batches of up to most bytes, decompressed. It decompresses up to atOnce
// batches at the same time. Each takes up to 5 MiB. One of them may take more: twice zstd's largest window, or a
// snappy block of up to most bytes.
func NewChecker(most int64, atOnce int) *Checker {
	return &Checker{most: most, turns: make(chan struct{}, atOnce), idle: &sync.Pool{New: func() any { return new(inflater) }}}
}

// Fork returns a checker that shares only idle buffers with c, so neither waits for the batches of the other.
func (c *Checker) Fork(atOnce int) *Checker {
	return &Checker{most: c.most, turns: make(chan struct{}, atOnce), idle: c.idle}
}

// Check checks that the records of b have Kafka's format, and that there are as many as the header says. Verify must
// have accepted b. Errors wrap ErrRecords or ErrTooLarge; one about a single record is a *Fault. Check allocates no
// memory for a valid batch.
func (c *Checker) Check(b Batch) (Times, error) { return c.Visit(b, Visitor{}) }

// Each is like Check, but also calls f with the index and the timestamp of each record. It may do so before it finds
// an error.
func (c *Checker) Each(b Batch, f func(index int32, timestamp int64)) (Times, error) {
	return c.scan(b, scanner{each: f})
}

// Visit is like Check, but also shows the records to v.
func (c *Checker) Visit(b Batch, v Visitor) (Times, error) {
	return c.scan(b, scanner{Visitor: v})
}

// VisitSparse is Visit for a batch that may have fewer records than offsets, as log compaction leaves it. The offsets must ascend.
func (c *Checker) VisitSparse(b Batch, v Visitor) (Times, error) {
	return c.scan(b, scanner{Visitor: v, empty: int64(b.LastOffsetDelta()) + 1 - int64(b.NumRecords())})
}

func (c *Checker) scan(b Batch, s scanner) (Times, error) {
	if b.Codec() == CodecNone {
		s.window = b[HeaderSize:]
		return s.scan(b)
	}
	c.turns <- struct{}{}
	defer func() { <-c.turns }()
	i := c.idle.Get().(*inflater)
	defer func() { i.source.Reset(nil); i.xerial = xerialReader{}; c.idle.Put(i) }()
	s.most = c.most
	end, err := i.open(c, &s, b)
	defer end()
	if err == nil {
		var times Times
		if times, err = s.scan(b); err == nil {
			return times, nil
		}
	}
	if _, ok := errors.AsType[*Fault](err); ok {
		return Times{}, err
	}
	return Times{}, fmt.Errorf("decompress %s: %w", CodecName(b.Codec()), err)
}

// inflater decompresses one batch after another. It keeps its buffers and codecs.
type inflater struct {
	source bytes.Reader
	window []byte
	whole  []byte
	gzip   gzip.Reader
	xerial xerialReader
	lz4    *lz4.Reader
	zstd   *zstd.Decoder
}

func nothing() {}

// open makes s read the decompressed records of b. The caller must call end when it is done.
func (i *inflater) open(c *Checker, s *scanner, b Batch) (end func(), err error) {
	body := []byte(b[HeaderSize:])
	i.source.Reset(body)
	end = nothing
	switch b.Codec() {
	case CodecGzip:
		err = i.gzip.Reset(&i.source)
		s.more = &i.gzip
	case CodecSnappy:
		return i.openSnappy(c, s, body)
	case CodecLZ4:
		s.more, err = i.openLZ4(body)
	case CodecZstd:
		return i.openZstd(c, s, body)
	default:
		err = ErrCodec
	}
	i.stream(s)
	return end, wrong(err)
}

// wrong wraps an error of a codec in ErrRecords.
func wrong(err error) error {
	if err == nil || errors.Is(err, ErrTooLarge) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrRecords, err)
}

// stream makes s read through the window.
func (i *inflater) stream(s *scanner) {
	if i.window == nil {
		i.window = make([]byte, windowBytes)
	}
	s.window = i.window[:0]
}

// atOnce returns the memory for a batch that is decompressed at once.
func (i *inflater) atOnce() []byte {
	if i.whole == nil {
		i.whole = make([]byte, wholeBytes)
	}
	return i.whole
}

func (i *inflater) openLZ4(body []byte) (io.Reader, error) {
	if err := checkLZ4(body); err != nil {
		return nil, err
	}
	if i.lz4 == nil {
		i.lz4 = lz4.NewReader(&i.source)
	}
	i.lz4.Reset(&i.source)
	return i.lz4, nil
}

// The header of an lz4 frame has a magic number, flags, the size of blocks, optional fields, and a checksum.
const (
	lz4Magic       = 0x184d2204
	lz4Head        = 7
	lz4Independent = 1 << 5 // blocks do not refer to earlier ones
	lz4BlockSums   = 1 << 4 // four bytes follow each block
	lz4Size        = 1 << 3 // the header has eight more bytes
	lz4Sum         = 1 << 2 // four bytes follow the last block
	lz4Plain       = 1 << 31
)

// checkLZ4 checks that body is one frame of independent blocks. The lz4 library accepts other data too, but the Java
// client doesn't.
func checkLZ4(body []byte) error {
	if len(body) < lz4Head || binary.LittleEndian.Uint32(body) != lz4Magic {
		return errors.New("not an lz4 frame")
	}
	flags, at := body[4], lz4Head
	if flags&lz4Independent == 0 {
		return errors.New("the blocks depend on each other")
	}
	if flags&lz4Size != 0 {
		at += 8
	}
	for {
		if len(body)-at < 4 {
			return io.ErrUnexpectedEOF
		}
		size := int(binary.LittleEndian.Uint32(body[at:]) &^ lz4Plain)
		if at += 4; size == 0 {
			break
		}
		if flags&lz4BlockSums != 0 {
			size += 4
		}
		if at += size; at > len(body) {
			return io.ErrUnexpectedEOF
		}
	}
	if flags&lz4Sum != 0 {
		at += 4
	}
	if at < len(body) {
		return errors.New("bytes after the frame")
	}
	return nil
}

func (i *inflater) openZstd(c *Checker, s *scanner, body []byte) (end func(), err error) {
	if i.zstd == nil {
		if i.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindow),
			zstd.WithDecodeAllCapLimit(true)); err != nil {
			return nothing, wrong(err)
		}
	}
	s.window, err = i.zstd.DecodeAll(body, i.atOnce()[:0])
	if !errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		if int64(len(s.window)) > s.most {
			err = fmt.Errorf("%w of %d bytes", ErrTooLarge, s.most)
		}
		return nothing, wrong(err)
	}
	c.larger.Lock()
	// WithDecodeBuffersBelow(0) makes the decoder read all of it as a stream, which needs no more memory than its window.
	d, err := zstd.NewReader(&i.source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindow),
		zstd.WithDecoderMaxMemory(zstdWindow), zstd.WithDecodeBuffersBelow(0))
	if err != nil {
		c.larger.Unlock()
		return nothing, wrong(err)
	}
	s.more = d
	i.stream(s)
	return func() { d.Close(); c.larger.Unlock() }, nil
}

func (i *inflater) openSnappy(c *Checker, s *scanner, body []byte) (end func(), err error) {
	if len(body) >= xerialHeader && bytes.Equal(body[:len(xerial)], xerial[:]) {
		if version := int32(binary.BigEndian.Uint32(body[len(xerial):])); version < 1 {
			return nothing, wrong(fmt.Errorf("invalid framing version %d", version))
		}
		i.xerial = xerialReader{body: body[xerialHeader:]}
		s.more = &i.xerial
		i.stream(s)
		return nothing, nil
	}
	n, err := snappyLen(body)
	if err != nil {
		return nothing, wrong(err)
	}
	if int64(n) > s.most {
		return nothing, fmt.Errorf("%w of %d bytes", ErrTooLarge, s.most)
	}
	end = nothing
	if n > wholeBytes {
		c.larger.Lock()
		end = c.larger.Unlock
		s.window, err = snappy.Decode(nil, body)
		return end, wrong(err)
	}
	s.window, err = snappy.Decode(i.atOnce(), body)
	return end, wrong(err)
}

// xerialReader decompresses the Java client's snappy, block by block.
type xerialReader struct {
	body []byte // blocks that are not decompressed yet
	rest []byte // unread bytes of the current block
}

func (x *xerialReader) Read(p []byte) (int, error) {
	for len(x.rest) == 0 {
		if len(x.body) == 0 {
			return 0, io.EOF
		}
		block, rest, err := xerialBlock(x.body)
		if err != nil {
			return 0, err
		}
		x.body = rest
		n, err := snappyLen(block)
		if err != nil {
			return 0, err
		}
		if n > 0 && n <= len(p) {
			_, err = snappy.Decode(p[:n], block)
			return n, err
		}
		if x.rest, err = snappy.Decode(nil, block); err != nil {
			return 0, err
		}
	}
	n := copy(p, x.rest)
	x.rest = x.rest[n:]
	return n, nil
}
