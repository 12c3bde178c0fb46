// Package hidden reads objects with a role that may list only some prefixes. S3 answers such a role with 403 for an object that is missing,
// because a read has no prefix that a policy could allow.
package hidden

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Store is the part of a bucket that Get needs.
type Store interface {
	objstore.Getter
	List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error)
}

// Get reads a whole object. It returns objstore.ErrNotFound if the bucket denies that and doesn't list the key.
func Get(ctx context.Context, s Store, key string) (body []byte, err error) {
	err = Read(ctx, s, key, func() error { body, err = s.GetRange(ctx, key, 0, -1); return err })
	return body, err
}

// Read is Get for any request that reads an object.
func Read(ctx context.Context, s Store, key string, request func() error) error {
	if err := request(); !errors.Is(err, objstore.ErrDenied) {
		return err
	}
	switch page, _, err := s.List(ctx, key, "", 1); { // a key sorts before longer keys that begin with it
	case err != nil: // not the denial: it may mean nothing, and callers try again after an error that passes
		return fmt.Errorf("the bucket denies access to %s, or lacks it: %w", key, err)
	case len(page) == 0 || page[0].Key != key:
		return fmt.Errorf("read %s: %w: the bucket denies access to it and does not list it", key, objstore.ErrNotFound)
	}
	return request() // it may have been stored in between
}
