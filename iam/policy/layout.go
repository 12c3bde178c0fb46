package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// The sizes that AWS allows, in bytes without white space.
const (
	LimitPermission = 10240 // all inline policies of a role together
	LimitTrust      = 2048
	LimitSession    = 2048
	LimitBucket     = 20480
	LimitKey        = 32768
	LimitEndpoint   = 20480
	LimitLogTable   = 20480
)

// Layout describes where the objects of one share are, and who owns them.
type Layout struct {
	Partition string // such as aws-cn; empty: that of Region, or aws without a region
	Bucket    string
	Prefix    string // before the cluster's name in every key; empty: none
	Cluster   string
	Share     string // not needed for the role control
	Group     string // needed for the role produce
	Region    string // of the bucket; needed with KMSKey
	KMSKey    string // ARN; empty: objects are encrypted without KMS
	Account   string // that owns the bucket; Permission can do without it
	RolePath  string // of the roles that isthmus creates for grants, such as /platform/; empty: /
	Multipart bool   // allow multipart uploads

	// Standby is the other bucket of a pair. Permission and TablePermission allow the same there, so that a switch changes no role.
	Standby Place

	// WithoutConditionalWrites allows overwriting objects. Use it only for servers that don't support s3:if-none-match. The
	// role jobs then gets no permission for the tags of table roles either.
	WithoutConditionalWrites bool
}

var (
	bucketName = lazyregexp.New(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	layoutName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
	prefixName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._/-]{0,255}$`)
	regionName = lazyregexp.New(`^[a-z]{2,}(-[a-z0-9]+)+$`)
	accountID  = lazyregexp.New(`^[0-9]{12}$`)
	keyARN     = lazyregexp.New(`^arn:aws(?:-[a-z]+)*:kms:[a-z0-9-]+:[0-9]{12}:key/[A-Za-z0-9-]+$`)
	rolePath   = lazyregexp.New(`^/(?:[\w+=,.@-]+/)*$`)
	roleARN    = lazyregexp.New(`^arn:aws(?:-[a-z]+)*:iam::[0-9]{12}:role/[\w+=,.@/-]{1,576}$`)
)

// Partitions returns the supported partitions.
func Partitions() []string { return awsregion.IDs() }

// PartitionOf returns the partition of a region, or "" if the region's name fits none.
func PartitionOf(region string) string {
	p, _ := awsregion.PartitionOf(region)
	return p.ID
}

// Faults lists all invalid fields. Their names are in lower case, as on the command line.
type Faults []Fault

// Fault is an invalid field.
type Fault struct{ Field, Reason string }

func (f Faults) Error() string {
	texts := make([]string, len(f))
	for i, x := range f {
		texts[i] = x.Field + " " + x.Reason
	}
	return strings.Join(texts, "; ")
}

// checks collects faults.
type checks struct{ faults Faults }

func (c *checks) that(ok bool, field, format string, a ...any) {
	if !ok {
		c.faults = append(c.faults, Fault{field, fmt.Sprintf(format, a...)})
	}
}

func (c *checks) name(pattern lazyregexp.Regexp, field, value, like string) {
	c.that(pattern.MatchString(value) && !strings.Contains(value, "..") && !strings.Contains(value, "//"), field, "%q: write one like %s", value, like)
}

func (c *checks) err() error {
	if len(c.faults) == 0 {
		return nil
	}
	return c.faults
}

// bucket checks the fields that locate a cluster's objects.
func (c *checks) bucket(l Layout) {
	c.partition(l)
	c.name(bucketName, "bucket", l.Bucket, "acme-stream")
	c.name(layoutName, "cluster", l.Cluster, "main")
	if l.Prefix != "" {
		c.name(prefixName, "prefix", l.Prefix, "streams/eu")
	}
	if l.RolePath != "" {
		c.name(rolePath, "role-path", l.RolePath, "/platform/")
	}
	if l.KMSKey != "" {
		c.name(keyARN, "kms-key", l.KMSKey, "arn:aws:kms:eu-west-1:111111111111:key/1234abcd-12ab-34cd-56ef-1234567890ab")
		c.name(regionName, "region", l.Region, "eu-west-1")
	}
	if keyARN.MatchString(l.KMSKey) {
		c.that(strings.HasPrefix(l.KMSKey, "arn:"+l.Partition+":"), "kms-key", "%q: it is not in partition %s", l.KMSKey, l.Partition)
	}
}

// partition checks that partition and region fit each other. If the SDK doesn't know the region, the partition must be
// set.
func (c *checks) partition(l Layout) {
	of := PartitionOf(l.Region)
	switch known := slices.Contains(Partitions(), l.Partition); {
	case l.Partition == "":
		c.that(false, "partition", "is missing: region %q is in none of the known partitions, %s", l.Region, strings.Join(Partitions(), ", "))
	case !known:
		c.that(false, "partition", "%q: write %s", l.Partition, strings.Join(Partitions(), ", "))
	case of != "" && of != l.Partition:
		c.that(false, "partition", "%q: region %s is in %s", l.Partition, l.Region, of)
	}
}

// whole sets the defaults.
func (l Layout) whole() Layout {
	if l.Partition == "" {
		if l.Partition = PartitionOf(l.Region); l.Region == "" {
			l.Partition = "aws"
		}
	}
	l.Prefix = strings.Trim(l.Prefix, "/")
	return l
}

// check reports missing and invalid fields for a role.
func (l Layout) check(role iam.Role) error {
	var c checks
	c.bucket(l)
	advice := "write produce, fetch, jobs or control, table for query engines, or standby"
	if role == "mirror" {
		advice = "these agents use two roles: write produce at the mirror's share, and fetch at the share of its source"
	}
	c.that(slices.Contains(iam.Roles(), role) || role == iam.Table || role == iam.Standby, "role", "%q: %s", role, advice)
	c.standby(l)
	if role != iam.Control && role != iam.Standby {
		c.name(layoutName, "share", l.Share, "orders")
	}
	if role == iam.Jobs && l.Account != "" {
		c.name(accountID, "account", l.Account, "111111111111")
	}
	if role == iam.Produce {
		c.name(layoutName, "group", l.Group, "prod")
	}
	return c.err()
}

// Key returns the key of an object of the cluster.
func (l Layout) Key(below string) string {
	if l.Prefix != "" {
		return strings.Trim(l.Prefix, "/") + "/" + l.Cluster + "/" + below
	}
	return l.Cluster + "/" + below
}

// BucketARN returns the ARN of the bucket.
func (l Layout) BucketARN() string { return "arn:" + l.whole().Partition + ":s3:::" + l.Bucket }

// ObjectARN returns the ARN of an object of the cluster.
func (l Layout) ObjectARN(below string) string { return l.BucketARN() + "/" + l.Key(below) }

// Keys of special objects. Canary, Pin, Claim and Probes are below the cluster's prefix, and Outside is at the bucket's root.
const (
	Canary  = "_isthmus/canary" // every fetch role may read it; its body names the cluster
	Pin     = "meta/pin"        // the control plane publishes its pin there
	Claim   = "meta/cluster"    // the first control node stores it, and only control nodes may read it
	Probes  = "_preflight/"
	Outside = "_outside/canary" // no role may read it
)

// CanaryBody returns the content of a cluster's canary.
func CanaryBody(cluster string) string { return "isthmus canary of cluster " + cluster + "\n" }

func document(statements ...Statement) Document {
	return Document{Version: Version, Statement: statements}
}

// fits validates a policy and checks that AWS allows its size.
func fits(d Document, what string, limit int) (Document, error) {
	if n := len(d.JSON()); n > limit {
		return Document{}, fmt.Errorf("%s has %d bytes, but AWS allows %d", what, n, limit)
	}
	if err := d.Validate(); err != nil {
		return Document{}, errors.Join(fmt.Errorf("%s", what), err)
	}
	return d, nil
}
