package s3store

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// Config has the bucket and how to reach it.
type Config struct {
	Bucket      string
	Region      string // empty: from the environment or AWS's configuration files
	Endpoint    string // http(s)://host[:port] of a server other than AWS; empty: AWS
	PathStyle   bool   // the bucket is in the path, not in the host name
	CAFile      string // PEM certificates to trust in addition to the system's and AWS_CA_BUNDLE
	BucketOwner string // account id that must own the bucket; otherwise the server refuses every request
	KMSKey      string // ARN of the key that encrypts objects; empty: the bucket's default
	remote.Limits

	// Credentials replaces the SDK's usual sources (environment, shared files, container, instance). Each request calls
	// it, so it should cache them. If it is a Renewer, it learns when the server refuses them.
	Credentials aws.CredentialsProvider

	retryWait time.Duration // the longest delay between attempts of a read
}

// Default returns a configuration that needs only a bucket.
func Default() Config {
	return Config{Limits: remote.DefaultLimits(), retryWait: time.Second}
}

// Validate reports all faults at once.
func (c Config) Validate() error {
	var faults []error
	fault := func(format string, a ...any) { faults = append(faults, fmt.Errorf(format, a...)) }
	if err := checkBucket(c.Bucket); err != nil {
		faults = append(faults, err)
	}
	if c.Endpoint != "" {
		if err := remote.CheckEndpoint(c.Endpoint, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"); err != nil {
			faults = append(faults, err)
		}
	}
	if strings.ContainsAny(c.Region, " /.:") {
		fault("region %q is not a region: write one such as us-east-1", c.Region)
	}
	if c.BucketOwner != "" && (len(c.BucketOwner) != 12 || strings.Trim(c.BucketOwner, "0123456789") != "") {
		fault("bucket owner %q is not an account id: write its 12 digits", c.BucketOwner)
	}
	if err := c.Limits.Validate(); err != nil {
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}

func checkBucket(name string) error {
	if len(name) < 3 || len(name) > 255 {
		return fmt.Errorf("bucket %q is not a bucket name: write 3 to 63 letters, digits, dots and dashes", name)
	}
	for _, r := range name {
		ok := (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || r == '-' || r == '.' || r == '_'
		if !ok {
			return fmt.Errorf("bucket %q contains %q: write letters, digits, dots and dashes", name, r)
		}
	}
	return nil
}
