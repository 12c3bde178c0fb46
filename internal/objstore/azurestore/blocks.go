package azurestore

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// upload is one upload in blocks. All uploads of a key share their blocks, so the name of each has a random part.
type upload struct {
	store *Store
	key   string
	nonce string
	rules objstore.Parts
	ids   []string // of the complete parts
	over  bool
}

// Multipart implements objstore.Store. The service learns of an upload only with its first part.
func (s *Store) Multipart(ctx context.Context, key string) (objstore.Multipart, error) {
	if err := objstore.Check(ctx, "multipart", key); err != nil {
		return nil, err
	}
	return &upload{store: s, key: key, nonce: rand.Text()}, nil
}

// Part uploads a part. It may be repeated, because a block with the same name replaces the earlier one.
func (u *upload) Part(ctx context.Context, buffers [][]byte) error {
	if err := objstore.CheckUpload(ctx, u.key, u.over); err != nil {
		return err
	}
	rules := u.rules
	if err := objstore.Invalid("multipart", u.key, rules.Add(objstore.Size(buffers))); err != nil {
		return err
	}
	id := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%s-%05d", u.nonce, rules.Count)) // all must have the same length
	check := sum(buffers)
	r, ctx, cancel := u.store.begin(ctx, "multipart", u.key, true)
	defer cancel()
	err := r.Repeat(ctx, u.store.cfg.retryWait, func() error {
		body := remote.NewBody(buffers)
		defer body.Release()
		if _, err := u.store.blob(u.key).StageBlock(ctx, id, body, &blockblob.StageBlockOptions{TransactionalValidation: check}); err != nil {
			return r.failed(ctx, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	u.rules, u.ids = rules, append(u.ids, id)
	return nil
}

// Complete makes the blob visible. If somebody else has stored one meanwhile, the service has forgotten the blocks, which it
// may notice before the condition.
func (u *upload) Complete(ctx context.Context) error {
	if err := objstore.CheckUpload(ctx, u.key, u.over); err != nil {
		return err
	}
	r, bounded, cancel := u.store.begin(ctx, "multipart", u.key, true)
	defer cancel()
	_, err := u.store.blob(u.key).CommitBlockList(bounded, u.ids, &blockblob.CommitBlockListOptions{HTTPHeaders: contentType(), AccessConditions: onlyNew()})
	if err == nil {
		u.over = true
		return nil
	}
	if answer, ok := errors.AsType[*azcore.ResponseError](err); ok && bloberror.Code(answer.ErrorCode) == bloberror.InvalidBlockList {
		if _, there := u.store.Head(ctx, u.key); there == nil {
			return &objstore.Error{Op: "multipart", Name: u.key, Class: objstore.ErrExists}
		}
	}
	return r.failed(bounded, err)
}

// hasOnlyBlocks reports whether a key that can't be put has no blob, but blocks of an upload that was never completed. Azurite
// refuses a conditional Put Blob then.
func (s *Store) hasOnlyBlocks(ctx context.Context, key string) bool {
	_, err := s.Head(ctx, key)
	return errors.Is(err, objstore.ErrNotFound)
}

// putBlocks stores a blob as an upload with at most one part.
func (s *Store) putBlocks(ctx context.Context, key string, buffers [][]byte) error {
	u, err := s.Multipart(ctx, key)
	if err == nil && objstore.Size(buffers) > 0 {
		err = u.Part(ctx, buffers)
	}
	if err != nil {
		return err
	}
	return u.Complete(ctx)
}

// Abort ends the upload. The service deletes the blocks later.
func (u *upload) Abort(context.Context) error {
	u.over = true
	return nil
}
