package open

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"cloud.google.com/go/auth"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/azurestore"
	"github.com/isthmusdata/isthmus/internal/objstore/faultstore"
	"github.com/isthmusdata/isthmus/internal/objstore/filestore"
	"github.com/isthmusdata/isthmus/internal/objstore/gcsstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
)

// Open opens the store of a bucket URL. It sends no request. So if the bucket is missing or access is denied, the
// first request fails.
func Open(ctx context.Context, raw string) (objstore.Store, error) {
	spec, err := Parse(raw)
	if err != nil {
		return nil, err
	}
	return spec.Open(ctx)
}

// Access has further settings for access to a bucket. Without credentials, a store uses those that its cloud's library
// finds.
type Access struct {
	Region      string // used if the URL has none
	Owner       string // account that must own the bucket; empty: as in the URL
	KMSKey      string // ARN of the key that encrypts objects; empty: the bucket's default
	Credentials aws.CredentialsProvider

	Google auth.TokenProvider     // for gs
	Azure  azcore.TokenCredential // for azblob
	SAS    azurestore.SAS         // for azblob instead of Azure
}

// onlyAWS reports settings that would have no effect at another service, though they protect data.
func (a Access) onlyAWS(scheme string) error {
	var without []string
	if a.Owner != "" {
		without = append(without, "an AWS account that owns the bucket ("+a.Owner+")")
	}
	if a.KMSKey != "" {
		without = append(without, "a KMS key ("+a.KMSKey+")")
	}
	if a.Credentials != nil {
		without = append(without, "credentials of AWS")
	}
	if len(without) == 0 {
		return nil
	}
	return refuse(scheme+"://", fmt.Errorf("only s3:// buckets can have %s", strings.Join(without, " and ")), "leave that out, and protect the bucket with its own settings")
}

// By adds an Access to the URL's settings. If both name an owner and they differ, By returns an error, because either
// could be wrong. It also fails if a service other than S3 would ignore a setting that protects data.
func (s Spec) By(a Access) (Spec, error) {
	if s.Scheme != "s3" {
		s.GCS.Credentials, s.Azure.Credential, s.Azure.SAS = a.Google, a.Azure, a.SAS
		if s.Remote() {
			return s, a.onlyAWS(s.Scheme)
		}
		return s, nil
	}
	s.S3.Region = cmp.Or(s.S3.Region, a.Region)
	if a.Owner != "" && s.S3.BucketOwner != "" && a.Owner != s.S3.BucketOwner {
		return s, refuse("s3://"+s.S3.Bucket, fmt.Errorf("the URL says that account %s owns the bucket, but the share says %s", s.S3.BucketOwner, a.Owner), "correct one of them")
	}
	s.S3.BucketOwner = cmp.Or(a.Owner, s.S3.BucketOwner)
	s.S3.KMSKey, s.S3.Credentials = a.KMSKey, a.Credentials
	return s, nil
}

// Open opens the store. Latency, faults and throttling apply to keys with their prefix.
func (s Spec) Open(ctx context.Context) (objstore.Store, error) {
	store, err := s.bare(ctx)
	if err != nil {
		return nil, err
	}
	options := faultstore.Options{Seed: s.Seed}
	if profile, ok := faultstore.FindProfile(s.Latency); ok || s.Distance > 0 {
		profile.Distance = s.Distance
		store = faultstore.NewLatency(store, profile, options)
	}
	if len(s.Faults) > 0 {
		store = faultstore.NewFaults(store, s.Faults, options)
	}
	if s.Limit != nil {
		store = faultstore.NewThrottle(store, *s.Limit, options)
	}
	if s.Prefix != "" {
		store = &prefixed{inner: store, prefix: s.Prefix + "/"}
	}
	return store, nil
}

func (s Spec) bare(ctx context.Context) (objstore.Store, error) {
	switch s.Scheme {
	case "s3":
		return s3store.New(ctx, s.S3)
	case "gs":
		return gcsstore.New(s.GCS)
	case "azblob":
		return azurestore.New(s.Azure)
	case "file":
		return filestore.Open(s.Dir)
	}
	return memstore.Open(s.Name), nil
}
