package identity

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/awsregion"
)

const nameCharsIAM = letters + digits + "_+=,.@-" // of roles, users and sessions

// arn is arn:PARTITION:SERVICE::ACCOUNT:KIND/NAME.
type arn struct {
	partition, service, account string
	kind, name                  string // name: everything after the first slash; may be empty
}

// parseARN parses ARNs of IAM and STS, which have no region.
func parseARN(s string) (arn, error) {
	parts := strings.Split(s, ":")
	if len(s) > 2048 || len(parts) != 6 || parts[0] != "arn" || parts[3] != "" {
		return arn{}, fmt.Errorf("%.140q is not arn:PARTITION:SERVICE::ACCOUNT:KIND/NAME", s)
	}
	a := arn{partition: parts[1], service: parts[2], account: parts[4]}
	var slash bool
	a.kind, a.name, slash = strings.Cut(parts[5], "/")
	switch {
	case !slash:
		return arn{}, fmt.Errorf("%.140q is not arn:PARTITION:SERVICE::ACCOUNT:KIND/NAME", s)
	case !knownPartition(a.partition):
		return arn{}, fmt.Errorf("the partition of %.140q is none of %s", s, strings.Join(awsregion.IDs(), ", "))
	case !hasOnly(a.account, 12, 12, digits):
		return arn{}, fmt.Errorf("the account of %.140q is not 12 digits", s)
	}
	return a, nil
}

// partitionOf returns the partition of a region. It returns aws if the SDK does not know the region, for
// servers that are not AWS.
func partitionOf(region string) awsregion.Partition {
	p, ok := awsregion.PartitionOf(region)
	if !ok {
		p, _ = awsregion.PartitionByID("aws")
	}
	return p
}

func knownPartition(id string) bool {
	_, ok := awsregion.PartitionByID(id)
	return ok
}

// withoutPath returns the ARN of a role or user as STS knows it. Other texts stay as they are.
func withoutPath(s string) string {
	a, err := parseARN(s)
	if err != nil || a.service != "iam" || (a.kind != "role" && a.kind != "user") {
		return s
	}
	return strings.TrimSuffix(s, a.name) + a.name[strings.LastIndexByte(a.name, '/')+1:]
}
