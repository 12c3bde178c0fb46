package s3store

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/conditional"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// PutNew implements objstore.Putter with one conditional request.
func (s *Store) PutNew(ctx context.Context, key string, buffers [][]byte, crc32c uint32) error {
	if err := objstore.Check(ctx, "put", key); err != nil {
		return err
	}
	r, ctx, cancel := s.begin(ctx, "put", key, true)
	defer cancel()
	err := r.do(ctx, func(ctx context.Context) error {
		b := remote.NewBody(buffers)
		in := &s3.PutObjectInput{
			Bucket:              aws.String(s.cfg.Bucket),
			Key:                 aws.String(key),
			Body:                b,
			ContentLength:       aws.Int64(b.Size()),
			ContentType:         aws.String("application/octet-stream"),
			IfNoneMatch:         aws.String("*"),
			ChecksumCRC32C:      aws.String(encodeSum(crc32c)),
			ExpectedBucketOwner: s.owner,
		}
		in.ServerSideEncryption, in.SSEKMSKeyId, in.BucketKeyEnabled = s.encrypted()
		_, err := s.client.PutObject(ctx, in, once, s.unsigned, func(o *s3.Options) { o.HTTPClient = conditional.Client(ctx, o.HTTPClient) })
		return err
	})
	if err != nil {
		return r.failed(ctx, err)
	}
	return nil
}

// unsigned leaves the payload out of the signature if TLS protects it. With plain HTTP, the SDK reads the body twice,
// first for its SHA-256.
func (s *Store) unsigned(o *s3.Options) {
	if s.tls {
		o.APIOptions = append(o.APIOptions, v4.SwapComputePayloadSHA256ForUnsignedPayloadMiddleware)
	}
}

// encrypted returns the settings to encrypt an object. The bucket key avoids a request to KMS for each object.
func (s *Store) encrypted() (how types.ServerSideEncryption, key *string, bucketKey *bool) {
	if s.cfg.KMSKey == "" {
		return "", nil, nil
	}
	return types.ServerSideEncryptionAwsKms, aws.String(s.cfg.KMSKey), aws.Bool(true)
}

// encodeSum encodes a CRC-32C for S3's headers.
func encodeSum(crc uint32) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc))
}

// Head implements objstore.Store. A 404 has no code here, so only a request id shows that it is the store's, and not that of a proxy.
// Some stores send none. Then a GET decides.
func (s *Store) Head(ctx context.Context, key string) (objstore.Info, error) {
	if err := objstore.Check(ctx, "head", key); err != nil {
		return objstore.Info{}, err
	}
	info, doubtful, err := s.info(ctx, key)
	if !doubtful {
		return info, err
	}
	if _, err := s.get(ctx, key, 0, 1); err != nil && !errors.Is(err, objstore.ErrShort) {
		return objstore.Info{}, err
	}
	if info, doubtful, err = s.info(ctx, key); doubtful { // the object may have been stored after the first HEAD
		cause := errors.New("status 404, although a GET has found the object")
		return objstore.Info{}, &objstore.Error{Op: "head", Name: key, Class: objstore.ErrUnavailable, Cause: cause, Try: tryConnect}
	}
	return info, err
}

// info sends a HEAD. doubtful means that the answer is a 404 without a request id.
func (s *Store) info(ctx context.Context, key string) (info objstore.Info, doubtful bool, err error) {
	r, ctx, cancel := s.begin(ctx, "head", key, false)
	defer cancel()
	var out *s3.HeadObjectOutput
	err = r.do(ctx, func(ctx context.Context) (err error) {
		out, err = s.head(ctx, key)
		return err
	})
	if err != nil {
		response, _ := parts(err)
		return objstore.Info{}, status(response) == http.StatusNotFound && response.ServiceRequestID() == "", r.failed(ctx, err)
	}
	return objstore.Info{Key: key, Size: aws.ToInt64(out.ContentLength), Modified: aws.ToTime(out.LastModified)}, false, nil
}

func (s *Store) head(ctx context.Context, key string) (*s3.HeadObjectOutput, error) {
	return s.client.HeadObject(ctx, &s3.HeadObjectInput{
		Bucket: aws.String(s.cfg.Bucket), Key: aws.String(key), ExpectedBucketOwner: s.owner,
	})
}

// Delete implements objstore.Store.
func (s *Store) Delete(ctx context.Context, key string) error {
	if err := objstore.Check(ctx, "delete", key); err != nil {
		return err
	}
	r, ctx, cancel := s.begin(ctx, "delete", key, true)
	defer cancel()
	err := r.do(ctx, func(ctx context.Context) error {
		_, err := s.client.DeleteObject(ctx, &s3.DeleteObjectInput{
			Bucket: aws.String(s.cfg.Bucket), Key: aws.String(key), ExpectedBucketOwner: s.owner,
		})
		return err
	})
	if err == nil {
		return nil
	}
	if err = r.failed(ctx, err); errors.Is(err, objstore.ErrNotFound) {
		return nil // some servers return 404
	}
	return err
}

const maxKeys = 1000 // the largest page that S3 returns

// List implements objstore.Store. It asks for one object more than the page needs, because not every server reports
// correctly whether there are more.
func (s *Store) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	in := &s3.ListObjectsV2Input{Bucket: aws.String(s.cfg.Bucket), ExpectedBucketOwner: s.owner}
	if prefix != "" {
		in.Prefix = aws.String(prefix)
	}
	if after != "" {
		in.StartAfter = aws.String(after)
	}
	return remote.List(ctx, prefix, after, limit, func(most int) (some []objstore.Info, more bool, err error) {
		in.MaxKeys = aws.Int32(int32(min(most, maxKeys)))
		out, err := s.listSome(ctx, in, prefix)
		if err != nil {
			return nil, false, err
		}
		for _, o := range out.Contents {
			some = append(some, objstore.Info{Key: aws.ToString(o.Key), Size: aws.ToInt64(o.Size), Modified: aws.ToTime(o.LastModified)})
		}
		in.ContinuationToken = out.NextContinuationToken
		return some, aws.ToBool(out.IsTruncated), nil
	})
}

// listSome makes one request.
func (s *Store) listSome(ctx context.Context, in *s3.ListObjectsV2Input, prefix string) (*s3.ListObjectsV2Output, error) {
	r, ctx, cancel := s.begin(ctx, "list", prefix, false)
	defer cancel()
	var out *s3.ListObjectsV2Output
	err := r.do(ctx, func(ctx context.Context) (err error) {
		out, err = s.client.ListObjectsV2(ctx, in)
		return err
	})
	if err == nil {
		return out, nil
	}
	if err = r.failed(ctx, err); errors.Is(err, objstore.ErrNotFound) { // for a list, 404 can only mean the bucket
		return nil, &objstore.Error{Op: "list", Name: s.cfg.name(), Class: objstore.ErrNoBucket, Cause: errors.New("status 404"), Try: tryBucket}
	}
	return nil, err
}

// clockKey is the key that Clock asks for. It need not exist, because errors have a Date header too.
const clockKey = "clock"

// Clock implements objstore.Clocked with the Date header of a response.
func (s *Store) Clock(ctx context.Context) (time.Time, error) {
	if err := objstore.Ended(ctx, "clock", s.cfg.name()); err != nil {
		return time.Time{}, err
	}
	r, ctx, cancel := s.begin(ctx, "clock", s.cfg.name(), false)
	defer cancel()
	out, err := s.head(ctx, clockKey)
	if err == nil {
		if at, ok := awsmiddleware.GetServerTime(out.ResultMetadata); ok {
			return at, nil
		}
	}
	if response, ok := errors.AsType[*awshttp.ResponseError](err); ok && response.Response != nil {
		if at, parseErr := http.ParseTime(response.Response.Header.Get("Date")); parseErr == nil {
			return at, nil
		}
	}
	if err == nil {
		err = errors.New("the response has no Date header")
	}
	return time.Time{}, r.failed(ctx, err)
}
