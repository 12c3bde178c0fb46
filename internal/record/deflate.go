package record

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Making one of these writers takes longer than compressing a batch.
var (
	gzipWriters = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}
	zstdWriters sync.Pool
)

// appendDeflated compresses records and appends them to dst. Snappy becomes a single block, which all clients read.
func appendDeflated(dst []byte, codec int8, records []byte) ([]byte, error) {
	out := bytes.NewBuffer(dst)
	var w io.WriteCloser
	switch codec {
	case CodecNone:
		return append(dst, records...), nil
	case CodecSnappy:
		return append(dst, snappy.Encode(nil, records)...), nil
	case CodecGzip:
		z := gzipWriters.Get().(*gzip.Writer)
		defer func() { z.Reset(nil); gzipWriters.Put(z) }()
		z.Reset(out)
		w = z
	case CodecLZ4:
		w = lz4.NewWriter(out)
	case CodecZstd:
		e, ok := zstdWriters.Get().(*zstd.Encoder)
		if !ok {
			var err error
			if e, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true)); err != nil {
				return nil, fmt.Errorf("compress with zstd: %w", err)
			}
		}
		defer zstdWriters.Put(e)
		return e.EncodeAll(records, dst), nil
	default:
		return nil, fmt.Errorf("%w: %d", ErrCodec, codec)
	}
	if _, err := w.Write(records); err != nil {
		return nil, fmt.Errorf("compress with %s: %w", CodecName(codec), err)
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("compress with %s: %w", CodecName(codec), err)
	}
	return out.Bytes(), nil
}
