package s3store

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// upload is one multipart upload.
type upload struct {
	store *Store
	key   string
	id    string
	rules objstore.Parts
	parts []types.CompletedPart
	over  bool
}

// Multipart implements objstore.Store.
func (s *Store) Multipart(ctx context.Context, key string) (objstore.Multipart, error) {
	if err := objstore.Check(ctx, "multipart", key); err != nil {
		return nil, err
	}
	r, ctx, cancel := s.begin(ctx, "multipart", key, true)
	defer cancel()
	in := &s3.CreateMultipartUploadInput{
		Bucket: aws.String(s.cfg.Bucket), Key: aws.String(key), ExpectedBucketOwner: s.owner,
		ContentType: aws.String("application/octet-stream"),
	}
	in.ServerSideEncryption, in.SSEKMSKeyId, in.BucketKeyEnabled = s.encrypted()
	var out *s3.CreateMultipartUploadOutput
	err := r.do(ctx, func(ctx context.Context) (err error) {
		out, err = s.client.CreateMultipartUpload(ctx, in)
		return err
	})
	if err != nil {
		return nil, r.failed(ctx, err)
	}
	return &upload{store: s, key: key, id: aws.ToString(out.UploadId)}, nil
}

// Part uploads a part. The SDK may retry it, because uploading the same part again is harmless.
func (u *upload) Part(ctx context.Context, buffers [][]byte) error {
	if err := objstore.CheckUpload(ctx, u.key, u.over); err != nil {
		return err
	}
	rules := u.rules
	if err := objstore.Invalid("multipart", u.key, rules.Add(objstore.Size(buffers))); err != nil {
		return err
	}
	s := u.store
	r, ctx, cancel := s.begin(ctx, "multipart", u.key, true)
	defer cancel()
	number := aws.Int32(int32(rules.Count))
	var out *s3.UploadPartOutput
	err := r.do(ctx, func(ctx context.Context) (err error) {
		b := remote.NewBody(buffers)
		out, err = s.client.UploadPart(ctx, &s3.UploadPartInput{
			Bucket: aws.String(s.cfg.Bucket), Key: aws.String(u.key), ExpectedBucketOwner: s.owner,
			UploadId: aws.String(u.id), PartNumber: number, Body: b, ContentLength: aws.Int64(b.Size()),
		}, s.unsigned)
		return err
	})
	if err != nil {
		return r.failed(ctx, err)
	}
	u.rules = rules
	u.parts = append(u.parts, types.CompletedPart{ETag: out.ETag, PartNumber: number})
	return nil
}

// Complete makes the object visible. It first checks whether the object exists, because some servers ignore
// If-None-Match here. A role that may not list the key gets 403 for an object that does not exist.
func (u *upload) Complete(ctx context.Context) error {
	if err := objstore.CheckUpload(ctx, u.key, u.over); err != nil {
		return err
	}
	switch _, err := u.store.Head(ctx, u.key); {
	case err == nil:
		return u.lost(ctx)
	case !errors.Is(err, objstore.ErrNotFound) && !errors.Is(err, objstore.ErrDenied):
		return err
	}
	if len(u.parts) == 0 { // S3 doesn't allow an upload without parts
		return errors.Join(u.Abort(ctx), u.store.PutNew(ctx, u.key, nil, 0))
	}
	err := u.complete(ctx)
	switch {
	case errors.Is(err, objstore.ErrExists):
		return u.lost(ctx)
	case err == nil:
		u.over = true
	}
	return err
}

func (u *upload) complete(ctx context.Context) error {
	s := u.store
	r, ctx, cancel := s.begin(ctx, "multipart", u.key, true)
	defer cancel()
	err := r.do(ctx, func(ctx context.Context) error {
		_, err := s.client.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
			Bucket: aws.String(s.cfg.Bucket), Key: aws.String(u.key), ExpectedBucketOwner: s.owner,
			UploadId: aws.String(u.id), IfNoneMatch: aws.String("*"),
			MultipartUpload: &types.CompletedMultipartUpload{Parts: u.parts},
		}, once)
		return err
	})
	if err != nil {
		return r.failed(ctx, err)
	}
	return nil
}

// lost aborts an upload whose key has an object already. If that fails, the bucket's lifecycle rule deletes the parts
// later. So the failure is only the cause of the error, and its class stays ErrExists.
func (u *upload) lost(ctx context.Context) error {
	e := &objstore.Error{Op: "multipart", Name: u.key, Class: objstore.ErrExists}
	if err := u.Abort(ctx); err != nil {
		e.Cause = remote.Plain(err)
	}
	return e
}

// Abort deletes the uploaded parts. An upload that no longer exists is not an error.
func (u *upload) Abort(ctx context.Context) error {
	if u.over {
		return nil
	}
	s := u.store
	r, ctx, cancel := s.begin(ctx, "multipart", u.key, true)
	defer cancel()
	err := r.do(ctx, func(ctx context.Context) error {
		_, err := s.client.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{
			Bucket: aws.String(s.cfg.Bucket), Key: aws.String(u.key), ExpectedBucketOwner: s.owner,
			UploadId: aws.String(u.id),
		})
		return err
	})
	if err != nil {
		if err = r.failed(ctx, err); !errors.Is(err, objstore.ErrNotFound) {
			return err
		}
	}
	u.over = true
	return nil
}
