package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// MetaRole is the IAM role with which a control node reaches its objects, which are all in CLUSTER/meta/. Without a role it uses its
// own credentials.
type MetaRole struct {
	ARN        string
	ExternalID string
}

// Validate checks that the role fits the bucket with the given URL.
func (m *MetaRole) Validate(bucket string) error {
	if m.ExternalID != "" && m.ARN == "" {
		return errors.New("--meta-external-id needs --meta-role-arn")
	}
	spec, err := open.Parse(bucket)
	if err == nil && m.ARN != "" && spec.Remote() { // other buckets have no roles, and another check reports an invalid URL
		if err := spec.CheckRole(spec.TidyRole(m.ARN, m.ExternalID)); err != nil {
			return fmt.Errorf("--meta-role-arn for a bucket in %s://: %w", spec.Scheme, err)
		}
	}
	return nil
}

// OpenBucket opens the control plane's bucket as a node with this configuration does. Its credentials are renewed until the caller
// closes it with closeBucket.
func OpenBucket(ctx context.Context, config Config, deps Deps) (bucket objstore.Store, closeBucket func() error, err error) {
	bucket, _, closeBucket, err = openBucket(ctx, config, deps)
	return bucket, closeBucket, err
}

// openBucket also returns the bucket's credentials.
func openBucket(ctx context.Context, config Config, deps Deps) (bucket objstore.Store, by open.Access, closeBucket func() error, err error) {
	spec, err := open.Parse(config.BucketURL)
	if err != nil {
		return nil, by, nil, err
	}
	var renew func(context.Context)
	switch {
	case spec.Scheme == "s3":
		by, renew, err = awsAccess(ctx, spec, config, deps)
	case spec.Remote() && config.Meta.ARN != "":
		by, renew, err = cloudAccess(ctx, spec, config, deps)
	}
	if err != nil {
		return nil, by, nil, err
	}
	life, cancel := context.WithCancel(context.Background())
	if renew != nil {
		go renew(life)
	}
	if deps.Open == nil {
		deps.Open = open.With
	}
	if bucket, err = deps.Open(ctx, config.BucketURL, by); err != nil {
		cancel()
		return nil, by, nil, err
	}
	return bucket, by, func() error {
		cancel()
		return bucket.Close()
	}, nil
}

// awsAccess returns the credentials for a bucket at S3, and a function that renews them until its context ends.
func awsAccess(ctx context.Context, spec open.Spec, c Config, deps Deps) (by open.Access, renew func(context.Context), err error) {
	o := creds.Default()
	o.Mode, o.STSEndpoint, o.Near = creds.Ambient, c.Admission.STSEndpoint, spec.S3.Region
	o.Group, o.Agent, o.Share, o.Role = "control", c.Raft.NodeID, "", "control"
	if c.Meta.ARN != "" {
		o.Mode, o.RoleARN, o.ExternalID = creds.Assume, c.Meta.ARN, c.Meta.ExternalID
	}
	o.Log, o.Source = deps.Log, deps.Credentials
	if o.Metrics, err = creds.NewMetrics(deps.Registry); err != nil {
		return by, nil, err
	}
	provider, err := creds.New(ctx, o)
	if err != nil {
		return by, nil, err
	}
	return open.Access{Credentials: provider}, provider.Run, nil
}

// cloudAccess does the same for an identity at Google or Azure.
func cloudAccess(ctx context.Context, spec open.Spec, c Config, deps Deps) (by open.Access, renew func(context.Context), err error) {
	metrics, err := creds.NewMetrics(deps.Registry)
	if err != nil {
		return by, nil, err
	}
	name, with := spec.TidyRole(c.Meta.ARN, c.Meta.ExternalID)
	identity, err := assume.New(ctx, assume.Options{
		Scheme: spec.Scheme, Name: name, With: with, Home: machine.HomeOf(""), AWS: &machine.AWS{Own: deps.Credentials, STS: c.Admission.STSEndpoint},
		Role: "control", Metrics: metrics, Log: deps.Log,
	})
	if err != nil {
		return by, nil, err
	}
	identity.AddTo(&by)
	return by, identity.Run, nil
}
