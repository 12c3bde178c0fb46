package shares

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// TidyRoles normalizes the identities of a share to the form that agents expect.
func TidyRoles(s *client.Share) {
	spec, err := open.Parse(s.Bucket)
	if err != nil {
		return // checkShare reports it
	}
	for i, r := range s.Roles {
		s.Roles[i].ARN, s.Roles[i].ExternalID = spec.TidyRole(r.ARN, r.ExternalID)
	}
}

// Check checks whether a share's settings have an effect at its bucket.
func Check(s client.Share) error {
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

// CheckKey checks a share's new key or region. A key that is stored already must not stop other changes, such as the removal of a role.
func CheckKey(s client.Share) error {
	spec, err := open.Parse(s.Bucket)
	if of, in := KeyRegion(s.KMSKey), cmp.Or(spec.S3.Region, s.Region); err == nil && of != "" && in != "" && of != in {
		return fmt.Errorf("--kms-key: the key is in %s, but S3 uses only keys of the bucket's region, %s", of, in)
	}
	return err
}

// KeyRegion returns the region in the ARN of a KMS key, or "". Other stores than AWS's have shorter ARNs.
func KeyRegion(arn string) string {
	if part := strings.Split(arn, ":"); len(part) == 6 {
		return part[3]
	}
	return ""
}

// CheckBucket checks a bucket's URL without a request to the bucket.
func CheckBucket(url string) error {
	_, err := open.Parse(url)
	return err
}
