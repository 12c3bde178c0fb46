package main

import (
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// openShareBucket opens the bucket of a share with the credentials of the user who runs the command.
func openShareBucket(ctx context.Context, s client.Share) (objstore.Store, error) {
	spec, err := open.Parse(s.Bucket)
	if err == nil {
		err = spec.CheckTokens(true)
	}
	if err != nil {
		return nil, fmt.Errorf("share %s: %w", s.Name, err)
	}
	return open.With(ctx, s.Bucket, open.Access{Region: s.Region, Owner: s.Account, KMSKey: s.KMSKey})
}

// tidyRoles normalizes the identities of a share to the form that agents expect.
func tidyRoles(s *client.Share) {
	spec, err := open.Parse(s.Bucket)
	if err != nil {
		return // checkShare reports it
	}
	for i, r := range s.Roles {
		s.Roles[i].ARN, s.Roles[i].ExternalID = spec.TidyRole(r.ARN, r.ExternalID)
	}
}

// checkShare checks whether a share's settings have an effect at its bucket.
func checkShare(s client.Share) error {
	spec, err := open.Parse(s.Bucket)
	if err != nil {
		return err
	}
	for _, r := range s.Roles {
		if !spec.Remote() {
			break // such buckets ignore roles
		}
		if err := spec.CheckRole(r.ARN, r.ExternalID); err != nil {
			return fmt.Errorf("--role of %s/%s: %w", r.Group, r.Role, err)
		}
	}
	_, err = spec.By(open.Access{Region: s.Region, Owner: s.Account, KMSKey: s.KMSKey})
	return err
}

// checkBucket checks a bucket's URL without a request to the bucket.
func checkBucket(url string) error {
	_, err := open.Parse(url)
	return err
}
