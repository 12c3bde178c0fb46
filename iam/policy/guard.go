package policy

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
)

// BucketSpec describes a bucket policy. It only denies, in addition to the policies of roles.
type BucketSpec struct {
	Layout                   // Partition, Bucket, Prefix, Cluster; with KMSKey and Region, other keys are refused
	NetworkAccounts []string // accounts whose VPC endpoints requests must use; none: no restriction. Don't set it if readers use NAT
	Roles           []string // ARNs of the only roles that may access data; none: everybody whose own policies allow it
	BreakGlass      []string // ARNs of roles to which NetworkAccounts and Roles don't apply
	Recovery        []string // ARNs of roles like those of BreakGlass, which may also overwrite data and store replicas, to bring objects back or copy a bucket
	ShareKeys       []string // ARNs of KMS keys that shares use instead of KMSKey; other keys are refused
	PinWriters      []string // ARNs of the only roles that may store the object Pin; none: everybody whose own policies allow it

	// ListedRolesOnly keeps out the roles that isthmus creates for grants. Otherwise they count as Roles, if they are in Account. Without
	// Account, all Roles must be in one account, which stands in for it.
	ListedRolesOnly bool
}

// Bucket returns a bucket policy that denies, whatever other policies allow: requests without encryption, overwriting
// data, and keys from the client. Optionally it denies other KMS keys, other networks, other roles, and a pin from others.
//
// S3 has several actions for one effect, such as GetObjectVersion and GetObjectVersionForReplication beside GetObject, and gains more.
// So the statements that keep somebody out deny all actions on the objects.
func Bucket(s BucketSpec) (Document, error) {
	s.Layout = s.whole()
	var c checks
	c.bucket(s.Layout)
	for _, id := range s.NetworkAccounts {
		c.name(accountID, "network-account", id, "222222222222")
	}
	for _, arn := range s.Roles {
		c.name(roleARN, "data-role", arn, "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce")
	}
	if s.Account != "" {
		c.name(accountID, "account", s.Account, "111111111111")
	}
	for _, arn := range s.BreakGlass {
		c.name(roleARN, "break-glass", arn, "arn:aws:iam::111111111111:role/break-glass")
	}
	c.recovery(s.Recovery)
	s.BreakGlass = slices.Concat(s.BreakGlass, s.Recovery)
	for _, arn := range s.PinWriters {
		c.name(roleARN, "pin-writer", arn, "arn:aws:iam::111111111111:role/isthmus-main-control")
	}
	keys := slices.Clone(s.ShareKeys)
	for _, arn := range keys {
		c.name(keyARN, "share-key", arn, "arn:aws:kms:eu-west-1:111111111111:key/1234abcd-12ab-34cd-56ef-1234567890ab")
	}
	if s.KMSKey != "" {
		keys = append(keys, s.KMSKey)
	}
	c.that(len(s.Roles) == 0 || len(s.BreakGlass) > 0, "break-glass", "is missing: without such a role, nobody could repair a bucket that only the listed roles can access")
	if err := c.err(); err != nil {
		return Document{}, err
	}
	s.Roles, s.BreakGlass = s.listed(s.Roles), s.listed(s.BreakGlass)
	bucket, all, data := s.BucketARN(), s.BucketARN()+"/*", Strings{s.ObjectARN("data/*"), s.ObjectARN("tables/*")}
	deny := func(sid string, resource Strings, condition Conditions, actions ...string) Statement {
		return Statement{Sid: sid, Effect: "Deny", Principal: &Principal{Everybody: true}, Action: actions, Resource: resource, Condition: condition}
	}
	d := document(
		deny("DenyInsecureTransport", Strings{bucket, all}, Conditions{"Bool": {"aws:SecureTransport": {"false"}}}, "s3:*"),
		deny("DenyOldTLS", Strings{bucket, all}, Conditions{"NumericLessThan": {"s3:TlsVersion": {"1.2"}}}, "s3:*"),
	)
	choosesKey := Strings{"s3:PutObject"}
	if !s.WithoutConditionalWrites { // servers other than AWS refuse a policy with actions that they don't know
		choosesKey = append(choosesKey, "s3:UpdateObjectEncryption")
		unconditional := Conditions{"Null": {"s3:if-none-match": {"true"}}, "Bool": {"s3:ObjectCreationOperation": {"true"}}}
		var others Conditions
		if len(s.Recovery) > 0 {
			others = Conditions{"ArnNotEquals": {"aws:PrincipalArn": s.listed(s.Recovery)}}
			maps.Copy(unconditional, others)
		}
		d.Statement = append(d.Statement, deny("DenyUnconditionalPut", data, unconditional, "s3:PutObject"))
		// A replica from another bucket replaces an object without a PUT, so no condition on PutObject stops it.
		d.Statement = append(d.Statement, deny("DenyReplicas", Strings{s.ObjectARN("*")}, others, "s3:ReplicateObject"))
	}
	d.Statement = append(d.Statement, deny("DenyCustomerKeys", Strings{s.ObjectARN("*")}, Conditions{"Null": {"s3:x-amz-server-side-encryption-customer-algorithm": {"false"}}}, "s3:PutObject"))
	if len(keys) > 0 { // which of them a role may use is in its own policy
		const key = "s3:x-amz-server-side-encryption-aws-kms-key-id"
		d.Statement = append(d.Statement, deny("DenyOtherKeys", Strings{s.ObjectARN("*")}, Conditions{
			"Null": {key: {"false"}}, "StringNotEquals": {key: sorted(keys)}, // a request without a key uses the bucket's
		}, choosesKey...))
	}
	if len(s.NetworkAccounts) > 0 {
		outside := Conditions{
			"StringNotEqualsIfExists": {"aws:VpceAccount": sorted(s.NetworkAccounts)},
			"BoolIfExists":            {"aws:PrincipalIsAWSService": {"false"}, "aws:ViaAWSService": {"false"}},
		}
		if len(s.BreakGlass) > 0 {
			outside["ArnNotEquals"] = map[string]Strings{"aws:PrincipalArn": sorted(s.BreakGlass)}
		}
		d.Statement = append(d.Statement, deny("DenyOutsideNetwork", Strings{s.ObjectARN("*")}, outside, "s3:*"))
	}
	if len(s.Roles) > 0 {
		others := Conditions{"ArnNotEquals": {"aws:PrincipalArn": sorted(append(append([]string{}, s.Roles...), s.BreakGlass...))}}
		d.Statement = append(d.Statement, deny("DataPlaneOnly", data, others, "s3:*"))
		if s.Account = cmp.Or(s.Account, commonAccount(s.Roles)); s.Account != "" && !s.ListedRolesOnly {
			tagged := map[string]Strings{principalsAccess: {s.Cluster + "/*"}}
			others["StringNotLike"] = tagged
			d.Statement = append(d.Statement, deny("DenyBorrowedTag", data, Conditions{"StringLike": tagged, "ArnNotLike": s.createdRoles()}, "s3:*"))
		}
	}
	if len(s.PinWriters) > 0 { // deleting forges no pin, and whoever destroys the bucket must be able to
		others := Conditions{"ArnNotEquals": {"aws:PrincipalArn": s.listed(s.PinWriters)}}
		d.Statement = append(d.Statement, deny("DenyForgedPin", Strings{s.ObjectARN(Pin)}, others, "s3:PutObject"))
	}
	return fits(d, "bucket policy", LimitBucket)
}

func (c *checks) recovery(roles []string) {
	for _, arn := range roles {
		c.name(roleARN, "recovery-role", arn, "arn:aws:iam::111111111111:role/recovery")
	}
}

// commonAccount returns the account of some roles, or "" if they are in several.
func commonAccount(roles []string) string {
	if slices.ContainsFunc(roles, func(arn string) bool { return accountRoot(arn) != accountRoot(roles[0]) }) {
		return ""
	}
	return strings.Split(roles[0], ":")[4]
}

// KeySpec describes who may use a KMS key for a bucket.
type KeySpec struct {
	Layout            // Partition, Bucket, Cluster, Region, Account; Share, if the key is only for one
	Encrypt  []string // ARNs of roles that store objects
	Decrypt  []string // ARNs of roles that read objects
	Recovery []string // ARNs of roles that restore, copy or replicate the bucket

	// ListedRolesOnly keeps out the roles that isthmus creates for grants. Otherwise each may use the key as its access needs.
	ListedRolesOnly bool
	// Deletable allows the key's deletion, which destroys all records that it has encrypted.
	Deletable bool
}

// keyAdmin has the actions of the key's own account. They manage the key, but can't use it.
var keyAdmin = Strings{
	"kms:CancelKeyDeletion", "kms:CreateAlias", "kms:DeleteAlias", "kms:DescribeKey", "kms:DisableKey", "kms:DisableKeyRotation", "kms:EnableKey", "kms:EnableKeyRotation", "kms:GetKeyPolicy", "kms:GetKeyRotationStatus",
	"kms:ListGrants", "kms:ListKeyPolicies", "kms:ListResourceTags", "kms:PutKeyPolicy", "kms:ScheduleKeyDeletion", "kms:TagResource", "kms:UntagResource",
	"kms:UpdateAlias", "kms:UpdateKeyDescription",
}

// Key returns a key policy. It allows a bucket's roles to use the key through S3 and only for this bucket, and the
// key's account to manage it. Each role also needs its own permission. To delete the key, somebody must change the policy first.
func Key(s KeySpec) (Document, error) {
	s.KMSKey = ""
	s.Layout = s.whole()
	var c checks
	c.bucket(s.Layout)
	c.name(regionName, "region", s.Region, "eu-west-1")
	c.name(accountID, "account", s.Account, "111111111111")
	if s.Share != "" {
		c.name(layoutName, "share", s.Share, "orders")
	}
	c.that(len(s.Encrypt)+len(s.Decrypt)+len(s.Recovery) > 0, "encrypt-role", "and --decrypt-role are missing: name the roles that use the key")
	for _, arn := range s.Encrypt {
		c.name(roleARN, "encrypt-role", arn, "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce")
	}
	for _, arn := range s.Decrypt {
		c.name(roleARN, "decrypt-role", arn, "arn:aws:iam::111111111111:role/isthmus-main-orders-analytics-fetch")
	}
	c.recovery(s.Recovery)
	if err := c.err(); err != nil {
		return Document{}, err
	}
	root := &Principal{AWS: Strings{"arn:" + s.Partition + ":iam::" + s.Account + ":root"}}
	d := document(Statement{Sid: "KeepKey", Effect: "Allow", Principal: root, Action: keyAdmin, Resource: Strings{"*"}}) // this key
	if !s.Deletable {
		d.Statement = append(d.Statement, Statement{
			Sid: "DenyDeletion", Effect: "Deny", Principal: &Principal{Everybody: true}, Action: Strings{"kms:ScheduleKeyDeletion"}, Resource: Strings{"*"},
		})
	}
	// Layout.useKey says why writers decrypt.
	writes, reads := Strings{"kms:Decrypt", "kms:GenerateDataKey"}, Strings{"kms:Decrypt"}
	use := func(sid string, actions Strings, who Conditions) {
		who["StringEquals"] = map[string]Strings{"kms:ViaService": {s.viaS3()}, "kms:EncryptionContext:aws:s3:arn": {s.BucketARN()}}
		d.Statement = append(d.Statement, Statement{Sid: sid, Effect: "Allow", Principal: root, Action: actions, Resource: Strings{"*"}, Condition: who})
	}
	if len(s.Encrypt) > 0 {
		use("EncryptThroughS3", writes, Conditions{"ArnEquals": {"aws:PrincipalArn": s.listed(s.Encrypt)}})
	}
	if len(s.Decrypt) > 0 {
		use("DecryptThroughS3", reads, Conditions{"ArnEquals": {"aws:PrincipalArn": s.listed(s.Decrypt)}})
	}
	if !s.ListedRolesOnly {
		use("EncryptForGrants", writes, s.withGrant(iam.Jobs, iam.Produce))
		use("DecryptForGrants", reads, s.withGrant(iam.Fetch, iam.Table))
	}
	if len(s.Recovery) > 0 { // S3 stores replicas with Encrypt
		use("RecoverThroughS3", Strings{"kms:Decrypt", "kms:Encrypt", "kms:GenerateDataKey"}, Conditions{"ArnEquals": {"aws:PrincipalArn": s.listed(s.Recovery)}})
	}
	return fits(d, "key policy", LimitKey)
}

// EndpointSpec describes what a VPC endpoint for S3 allows.
type EndpointSpec struct {
	Partition string
	Region    string
	Buckets   []string
	Account   string // that owns the buckets and the roles with which agents access them
	ECR       bool   // allow container images from the region's registry, whose layers are in S3
}

// Endpoint returns an endpoint policy. It allows only the roles of one account, and only the given buckets.
func Endpoint(s EndpointSpec) (Document, error) {
	l := Layout{Partition: s.Partition, Region: s.Region}.whole()
	var c checks
	c.name(accountID, "account", s.Account, "111111111111")
	c.that(len(s.Buckets) > 0, "bucket", "is missing: name one like acme-stream")
	for _, b := range s.Buckets {
		c.name(bucketName, "bucket", b, "acme-stream")
	}
	if s.ECR {
		c.name(regionName, "region", s.Region, "eu-west-1")
	}
	if err := c.err(); err != nil {
		return Document{}, err
	}
	var buckets, objects Strings
	for _, b := range sorted(s.Buckets) {
		buckets = append(buckets, "arn:"+l.Partition+":s3:::"+b)
		objects = append(objects, "arn:"+l.Partition+":s3:::"+b+"/*")
	}
	everybody := &Principal{Everybody: true}
	ours := Conditions{"StringEquals": {"aws:PrincipalAccount": {s.Account}}}
	d := document(
		Statement{Sid: "SharedObjects", Effect: "Allow", Principal: everybody, Action: Strings{"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"}, Resource: objects, Condition: ours},
		Statement{Sid: "SharedBuckets", Effect: "Allow", Principal: everybody, Action: Strings{"s3:ListBucket", "s3:ListBucketMultipartUploads"}, Resource: buckets, Condition: ours},
	)
	if s.ECR {
		d.Statement = append(d.Statement, Statement{
			Sid: "ContainerImages", Effect: "Allow", Principal: everybody, Action: Strings{"s3:GetObject"},
			Resource: Strings{"arn:" + l.Partition + ":s3:::prod-" + s.Region + "-starport-layer-bucket/*"},
		})
	}
	return fits(d, "endpoint policy", LimitEndpoint)
}
