package s3store

import (
	"context"
	"errors"
	"runtime"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// bodyAttempts is how often a read is attempted if its response ends early. The SDK itself retries only errors before
// the response, except throttling.
const bodyAttempts = 3

// GetRange implements objstore.Getter.
func (s *Store) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if err := objstore.CheckGet(ctx, key, position, length); err != nil {
		return nil, err
	}
	growStack()
	for attempt := 1; ; attempt++ {
		b, err := s.get(ctx, key, position, length)
		if err == nil || attempt == bodyAttempts || !errors.Is(err, remote.ErrBroken) {
			return b, err
		}
		objstore.Repeat(ctx)
	}
}

func (s *Store) get(ctx context.Context, key string, position, length int64) ([]byte, error) {
	r, ctx, cancel := s.begin(ctx, "get", key, false)
	defer cancel()
	in := &s3.GetObjectInput{Bucket: aws.String(s.cfg.Bucket), Key: aws.String(key), ExpectedBucketOwner: s.owner}
	if header := remote.RangeHeader(position, length); header != "" {
		in.Range = aws.String(header)
	}
	var out *s3.GetObjectOutput
	err := r.do(ctx, func(ctx context.Context) (err error) {
		out, err = s.client.GetObject(ctx, in, s.forReads)
		return err
	})
	if err != nil {
		return nil, r.failed(ctx, err)
	}
	defer out.Body.Close() // an error would add no information
	size := int64(-1)
	if out.ContentLength != nil {
		size = *out.ContentLength
	}
	n, err := remote.Answered(aws.ToString(out.ContentRange), size, position, length)
	if err != nil {
		return nil, objstore.Invalid("get", key, err)
	}
	return r.ReadAll(ctx, out.Body, n)
}

// growStack makes room for the SDK's deep calls. Most GETs run on a new goroutine, and a stack that doubles on the way down is
// copied each time with all its frames.
//
//go:noinline
func growStack() {
	var room [40 << 10]byte
	runtime.KeepAlive(&room)
}
