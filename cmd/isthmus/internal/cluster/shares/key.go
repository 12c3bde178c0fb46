package shares

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// keyTimeout limits the question for a bucket's key. The command goes on without the answer.
const keyTimeout = 10 * time.Second

// SameBucket reports whether two shares are in one bucket. At S3, their URLs may differ in prefix and options.
func SameBucket(a, b client.Share) bool { return BucketOf(a) == BucketOf(b) }

// BucketOf returns a text that is equal for the shares of one bucket.
func BucketOf(s client.Share) string {
	if spec, err := open.Parse(s.Bucket); err == nil && spec.Scheme == "s3" {
		return spec.S3.Bucket + " " + spec.S3.Endpoint
	}
	return s.Bucket
}

// AccountOfBucket returns the AWS account that some share names for the bucket of s, or "".
func AccountOfBucket(s client.Share, all []client.Share) string {
	for _, other := range all {
		if other.Account != "" && SameBucket(s, other) {
			return other.Account
		}
	}
	return ""
}

// InDefaultBucket gives a new share without a bucket the bucket of the share default, and those of its settings that it lacks. It reports
// false if there is no such share.
func InDefaultBucket(s *client.Share, all []client.Share) bool {
	at := slices.IndexFunc(all, func(x client.Share) bool { return x.Name == topic.DefaultShare })
	if at < 0 {
		return false
	}
	like := all[at]
	s.Bucket, s.Region, s.KMSKey = like.Bucket, cmp.Or(s.Region, like.Region), cmp.Or(s.KMSKey, like.KMSKey)
	s.Account = cmp.Or(s.Account, like.Account, AccountOfBucket(like, all))
	return true
}

// keyedNeighbour returns another share of the same bucket that has a KMS key, or the zero value. It prefers the most common key. That may
// still be a key for those shares alone: only S3 knows the bucket's.
func keyedNeighbour(s client.Share, all []client.Share) (with client.Share) {
	users := map[string]int{}
	for _, other := range all {
		if other.Name == s.Name || other.KMSKey == "" || !SameBucket(s, other) {
			continue
		}
		if users[other.KMSKey]++; users[other.KMSKey] > users[with.KMSKey] {
			with = other
		}
	}
	return with
}

// InheritKey gives a new share without a KMS key that of its bucket. The roles that isthmus creates for the share could otherwise store
// nothing. It asks S3 with this machine's credentials, but only if another share of the bucket has a key. It returns what the user must
// know, or "".
func InheritKey(ctx context.Context, s *client.Share, all []client.Share) (note string) {
	with := keyedNeighbour(*s, all)
	spec, err := open.Parse(s.Bucket)
	if s.KMSKey != "" || with.KMSKey == "" || err != nil || spec.Scheme != "s3" { // Check reports a bad URL
		return ""
	}
	key, err := keyOfBucket(ctx, spec, open.Access{Region: cmp.Or(s.Region, with.Region, KeyRegion(with.KMSKey)), Owner: s.Account})
	switch {
	case err != nil:
		return fmt.Sprintf("share %s gets no KMS key, because S3 did not say whether its bucket has one: %v", s.Name, err)
	case key == "":
		return ""
	case strings.HasSuffix(with.KMSKey, ":key/"+key):
		key = with.KMSKey
	case !strings.Contains(key, ":key/"):
		return fmt.Sprintf("share %s gets no KMS key, because its bucket names the key as %s, and policies need the key's ARN", s.Name, key)
	}
	if s.KMSKey = key; spec.S3.Region == "" {
		s.Region = cmp.Or(s.Region, KeyRegion(key)) // the policies of its roles need both
	}
	return fmt.Sprintf("share %s gets the KMS key of its bucket: %s", s.Name, key)
}

// keyOfBucket returns the KMS key with which S3 encrypts a bucket's objects by default, as its owner wrote it, or "".
func keyOfBucket(ctx context.Context, spec open.Spec, by open.Access) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()
	spec, err := spec.By(by)
	if err != nil {
		return "", err
	}
	api, shut, err := s3store.Client(ctx, spec.S3)
	if err != nil {
		return "", err
	}
	defer shut()
	question := &s3.GetBucketEncryptionInput{Bucket: &spec.S3.Bucket}
	if spec.S3.BucketOwner != "" {
		question.ExpectedBucketOwner = &spec.S3.BucketOwner
	}
	answer, err := api.GetBucketEncryption(ctx, question)
	if err != nil || answer.ServerSideEncryptionConfiguration == nil {
		return "", err
	}
	for _, rule := range answer.ServerSideEncryptionConfiguration.Rules {
		if usual := rule.ApplyServerSideEncryptionByDefault; usual != nil && usual.KMSMasterKeyID != nil {
			return *usual.KMSMasterKeyID, nil
		}
	}
	return "", nil
}

// MissingKey returns a warning if a share has no KMS key, but another in its bucket has one. Otherwise it returns "".
func MissingKey(s client.Share, all []client.Share) string {
	with := keyedNeighbour(s, all)
	if s.KMSKey != "" || with.KMSKey == "" {
		return ""
	}
	return fmt.Sprintf("share %s has no KMS key, but share %s in the same bucket has one. If the bucket encrypts with it, run isthmus share alter %[1]s --kms-key %[3]s, "+
		"and then isthmus share role for each role of the share", s.Name, with.Name, shell.Quote(with.KMSKey))
}
