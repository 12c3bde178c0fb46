package agent

import (
	"cmp"
	"context"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudcheck"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// isAnonymous reports whether a bucket of Google or Azure has no permissions to check: it is on a test server, to which stores send no
// tokens.
func isAnonymous(spec open.Spec) bool {
	return spec.GCS.Anonymous || strings.HasPrefix(spec.GCS.Endpoint, "http://") || strings.HasPrefix(spec.Azure.Endpoint, "http://")
}

// checkCloud checks a role at a bucket of Google or Azure, with the credentials that the agent serves with.
func (s *stores) checkCloud(ctx context.Context, c *roleCheck) ([]preflight.Check, error) {
	by := open.Access{Region: c.share.Region, Owner: c.share.Account}
	if err := s.cloudCredentials(ctx, c.spec, c.share, c.role, nil, &by); err != nil {
		return nil, err
	}
	if err := s.narrowed(ctx, c.spec, c.share.Name, c.role.Role, nil, &by); err != nil {
		return nil, err
	}
	spec, err := c.spec.By(by)
	if err != nil {
		return nil, err
	}
	bucket, err := cloudcheck.Open(spec)
	if err != nil {
		return nil, err
	}
	defer bucket.Close()
	o := bucket.Options(iam.Role(c.role.Role), c.layout)
	o.Again = recheckDelay
	return preflight.Start(ctx, o), nil
}

// cloudOptions returns the options of isthmus iam policy for Google and Azure. Values that the agent doesn't know are in capital letters.
func (c *roleCheck) cloudOptions() [][2]string {
	switch c.spec.Scheme {
	case "gs":
		return [][2]string{{"cloud", "gcp"}, {"bucket", c.spec.GCS.Bucket}, {"project", "PROJECT"}, {"member", cmp.Or(c.role.ARN, "MEMBER")}}
	case "azblob":
		return [][2]string{
			{"cloud", "azure"}, {"bucket", c.spec.Azure.Container}, {"account", cmp.Or(c.spec.Azure.Account, "ACCOUNT")},
			{"subscription", "ID"}, {"resource-group", "GROUP"}, {"member", "OBJECT-ID"},
		}
	}
	return nil
}
