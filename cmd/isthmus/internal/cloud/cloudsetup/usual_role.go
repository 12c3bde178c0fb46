package cloudsetup

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// UsualRole is the role that isthmus or the Terraform module bucket creates at AWS for one access of a group to a share.
type UsualRole struct {
	Name      string
	Partition string
	Account   string // empty: unknown
	purposes  [2]string
}

// UsualRoleOf returns false if the share isn't at AWS, as far as that is known.
func UsualRoleOf(cluster string, share client.Share, group, access string) (UsualRole, bool) {
	spec, err := open.Parse(share.Bucket)
	if err != nil || spec.Scheme != "s3" {
		return UsualRole{}, false
	}
	f := client.BucketRoleFacts{Cluster: cluster, Share: share, Group: group, Access: access}
	r := UsualRole{
		Name: BucketRoleName(f), Account: AccountOfShare(share),
		Partition: cmp.Or(policy.PartitionOf(cmp.Or(spec.S3.Region, share.Region)), "aws"),
	}
	use := access + " of"
	if access == string(iam.Table) {
		use = "tables for"
	}
	r.purposes = [2]string{purpose(f), fmt.Sprintf("isthmus: %s group %s on share %s of cluster %s", use, group, share.Name, cluster)}
	return r, r.Account != "" || spec.S3.Endpoint == ""
}

// AccountOfShare returns the AWS account that a share's settings or roles name for its bucket, or "".
func AccountOfShare(share client.Share) string {
	spec, err := open.Parse(share.Bucket)
	if err != nil || spec.Scheme != "s3" {
		return ""
	}
	account := cmp.Or(share.Account, spec.S3.BucketOwner)
	for _, r := range share.Roles {
		account = cmp.Or(account, AccountOfRole(r.ARN))
	}
	return account
}

// AccountOfRole returns the account in the ARN of a role, or "".
func AccountOfRole(role string) string {
	if part := strings.Split(role, ":"); len(part) > 5 {
		return part[4]
	}
	return ""
}

// Is reports whether a role with this name is the one that is meant. Hyphens make names ambiguous, so the role may say that it serves
// another group, share or cluster.
func (r UsualRole) Is(arn, description string) bool {
	if r.Account != "" && !strings.Contains(arn, "::"+r.Account+":") {
		return false
	}
	return !strings.HasPrefix(description, "isthmus: ") || description == r.purposes[0] || description == r.purposes[1]
}
