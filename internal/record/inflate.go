package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Inflate returns the decompressed records of b. If they are not compressed, the result is a part of b. Otherwise it
// is at most limit new bytes. Codecs need more memory for buffers: up to 8 MiB for lz4, and a window of up to limit
// for zstd.
func Inflate(b Batch, limit int) ([]byte, error) {
	if len(b) < HeaderSize {
		return nil, fmt.Errorf("%w: %d bytes", ErrTruncated, len(b))
	}
	return Decompress(b.Codec(), b[HeaderSize:], limit)
}

// Decompress is Inflate for bytes that are not in a batch.
func Decompress(codec int8, body []byte, limit int) ([]byte, error) {
	var err error
	switch codec {
	case CodecNone:
		if len(body) > limit {
			err = ErrTooLarge
		}
	case CodecGzip:
		body, err = inflateGzip(body, limit)
	case CodecSnappy:
		body, err = inflateSnappy(body, limit)
	case CodecLZ4:
		body, err = readBounded(lz4.NewReader(bytes.NewReader(body)), limit)
	case CodecZstd:
		body, err = inflateZstd(body, limit)
	default:
		return nil, fmt.Errorf("%w: %d", ErrCodec, codec)
	}
	switch {
	case err == nil:
		return body, nil
	case errors.Is(err, ErrTooLarge):
		return nil, fmt.Errorf("decompress %s: %w: %d bytes", CodecName(codec), ErrTooLarge, limit)
	default:
		return nil, fmt.Errorf("%w: decompress %s: %w", ErrCorrupt, CodecName(codec), err)
	}
}

func inflateGzip(body []byte, limit int) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return readBounded(r, limit)
}

func inflateZstd(body []byte, limit int) ([]byte, error) {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxMemory(uint64(max(limit, 1))))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	out, err := d.DecodeAll(body, nil)
	switch {
	case errors.Is(err, zstd.ErrWindowSizeExceeded):
		return inflateZstdWindow(body, limit)
	case errors.Is(err, zstd.ErrDecoderSizeExceeded) || len(out) > limit:
		return nil, ErrTooLarge
	}
	return out, err
}

// inflateZstdWindow decompresses records that are smaller than the window that their producer chose.
func inflateZstdWindow(body []byte, limit int) ([]byte, error) {
	d, err := zstd.NewReader(bytes.NewReader(body), zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxMemory(zstdWindow), zstd.WithDecoderMaxWindow(zstdWindow))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	out, err := readBounded(d, limit)
	if errors.Is(err, zstd.ErrWindowSizeExceeded) {
		return nil, ErrTooLarge
	}
	return out, err
}

// readBounded reads r to its end. Memory grows only with the bytes read, whatever size the data claims.
func readBounded(r io.Reader, limit int) ([]byte, error) {
	out, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if len(out) > limit {
		return nil, ErrTooLarge
	}
	return out, err
}

// xerial begins the framing that the Java client uses for snappy. After it come two version numbers, and then blocks
// with their lengths. Other clients send a single block without framing.
var xerial = [8]byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

const xerialHeader = 16

func inflateSnappy(body []byte, limit int) ([]byte, error) {
	if len(body) < xerialHeader || !bytes.Equal(body[:len(xerial)], xerial[:]) {
		return appendSnappy(nil, body, limit)
	}
	var out []byte
	for body = body[xerialHeader:]; len(body) > 0; {
		block, rest, err := xerialBlock(body)
		if err != nil {
			return nil, err
		}
		if out, err = appendSnappy(out, block, limit); err != nil {
			return nil, err
		}
		body = rest
	}
	return out, nil
}

// xerialBlock splits the first block from body.
func xerialBlock(body []byte) (block, rest []byte, err error) {
	if len(body) < 4 {
		return nil, nil, io.ErrUnexpectedEOF
	}
	n := int64(binary.BigEndian.Uint32(body))
	if body = body[4:]; n > int64(len(body)) {
		return nil, nil, io.ErrUnexpectedEOF
	}
	return body[:n], body[n:], nil
}

func appendSnappy(dst, block []byte, limit int) ([]byte, error) {
	n, err := snappyLen(block)
	if err != nil {
		return nil, err
	}
	if n > limit-len(dst) {
		return nil, ErrTooLarge
	}
	plain, err := snappy.Decode(nil, block)
	if err != nil {
		return nil, err
	}
	return append(dst, plain...), nil
}

// snappyLen is the decompressed size of a block. A copy of 64 bytes takes at least three bytes, so a block that claims
// a higher ratio is refused before memory is allocated.
func snappyLen(block []byte) (int, error) {
	n, err := snappy.DecodedLen(block)
	if err == nil && n > 22*len(block)+64 {
		err = errors.New("the block claims a size that it can't have")
	}
	return n, err
}
