package shares

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// OpenStore opens the bucket of a share with the credentials of the user who runs the command.
func OpenStore(ctx context.Context, s client.Share) (objstore.Store, error) {
	spec, err := open.Parse(s.Bucket)
	if err == nil {
		err = spec.CheckTokens(true)
	}
	if err != nil {
		return nil, fmt.Errorf("share %s: %w", s.Name, err)
	}
	return open.With(ctx, s.Bucket, open.Access{Region: s.Region, Owner: s.Account, KMSKey: s.KMSKey})
}

// Find returns a share by its name.
func Find(ctx context.Context, o *cli.Operator, w client.AccessConfig, name string) (client.Share, error) {
	return cli.FindNamed(ctx, o, "share", name, w.Shares, func(s client.Share) string { return s.Name })
}

// AtCloud reports whether a share's bucket has roles.
func AtCloud(s client.Share) bool {
	return strings.HasPrefix(s.Bucket, "s3://") || strings.HasPrefix(s.Bucket, "gs://") || strings.HasPrefix(s.Bucket, "azblob://")
}

// WriteCanary stores the canary with this machine's credentials, unless it is there.
func WriteCanary(ctx context.Context, cluster string, s client.Share) (result string, err error) {
	store, err := OpenStore(ctx, s)
	if err != nil {
		return "", err
	}
	body := [][]byte{[]byte(policy.CanaryBody(cluster))}
	result = "written"
	err = store.PutNew(ctx, agent.CanaryKey(cluster), body, objstore.Sum(body))
	if errors.Is(err, objstore.ErrExists) {
		result, err = "was there", nil
	}
	if err = errors.Join(err, store.Close()); err != nil {
		return "", fmt.Errorf("write the canary of share %s: %w", s.Name, err)
	}
	return result, nil
}

// Bucket is a share's bucket, accessed with the operator's own credentials.
type Bucket struct {
	objstore.Store
	Share  client.Share
	Status client.Status
}

// Open finds a share, and opens its bucket.
func Open(ctx context.Context, o *cli.Operator, name string) (*Bucket, error) {
	c, err := reading.Of(ctx, o.Client, reading.AccessConfig, reading.Status)
	if err != nil {
		return nil, err
	}
	b := &Bucket{Status: c.Status}
	if b.Share, err = Find(ctx, o, c.AccessConfig, name); err != nil {
		return nil, err
	}
	b.Store, err = OpenStore(ctx, b.Share)
	return b, err
}
