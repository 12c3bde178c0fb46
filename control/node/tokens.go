package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/iam/clouds/containers"
	"github.com/isthmusdata/isthmus/iam/clouds/issue"
)

// bucketTokens implements server.BucketTokens.
type bucketTokens struct{ issuer issue.Issuer }

// Ledger lets the control plane keep new shares out of containers with valid tokens.
func (b *bucketTokens) Ledger() *containers.Ledger { return &b.issuer.Azure }

func (b *bucketTokens) Token(ctx context.Context, r server.BucketToken) (token string, life time.Duration, err error) {
	t, err := b.issuer.Token(ctx, issue.Request{Bucket: r.Bucket, Cluster: r.Cluster, Share: r.Share, Group: r.Group, Role: r.Role}, r.Others)
	if errors.Is(err, issue.ErrImpossible) {
		err = fmt.Errorf("%w: %w", server.ErrNoBucketToken, err)
	}
	return t.Value, time.Until(t.Expires), err
}
