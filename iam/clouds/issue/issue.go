package issue

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/containers"
	"github.com/isthmusdata/isthmus/iam/clouds/tokencache"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

const (
	timeout = 15 * time.Second // for the requests to a cloud
	// reuse is how long a token is given to all who ask for the same one. So many agents that start together don't cause as many
	// requests to the cloud, and a key that was revoked is soon replaced.
	reuse = time.Minute
)

// ErrImpossible means that there can be no token for a bucket, even later.
var ErrImpossible = errors.New("no token can be issued for this bucket")

// Request describes what a token is for.
type Request struct {
	Bucket                      string // URL
	Cluster, Share, Group, Role string
}

// Token is a token with its expiry time.
type Token = tokencache.Token

// Issuer issues tokens. Its methods are safe for concurrent use. Its zero value is ready to use.
type Issuer struct {
	Google Google
	// Azure has the containers with valid tokens. The caller that hands out the tokens maintains it.
	Azure containers.Ledger

	asking singleflight.Group
	mu     sync.Mutex
	recent map[Request]made
}

// made is a token with the time when it was issued.
type made struct {
	Token
	at time.Time
}

// Token returns a token for a request. others are buckets with objects that it must not reach.
func (i *Issuer) Token(ctx context.Context, r Request, others []string) (Token, error) {
	spec, err := open.Parse(r.Bucket)
	if err != nil {
		return Token{}, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	get := i.Google.token
	switch spec.Scheme {
	case "gs":
	case "azblob":
		if err := alone(r.Bucket, others); err != nil {
			return Token{}, err
		}
		get = azureToken
	default:
		return Token{}, fmt.Errorf("%w: it is in %s://, and tokens are for gs:// and azblob://", ErrImpossible, spec.Scheme)
	}
	if t, ok := i.last(r); ok {
		return t, nil
	}
	answer := i.asking.DoChan(fmt.Sprintf("%q", r), func() (any, error) {
		if t, ok := i.last(r); ok { // issued since the check above
			return t, nil
		}
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout) // others may wait for the same token
		defer cancel()
		t, err := get(bounded, spec, iam.Role(r.Role), policy.Layout{Prefix: spec.Prefix, Cluster: r.Cluster, Share: r.Share, Group: r.Group})
		if err == nil {
			i.keep(r, t)
		}
		return t, err
	})
	select {
	case a := <-answer:
		t, _ := a.Val.(Token)
		return t, a.Err
	case <-ctx.Done():
		return Token{}, ctx.Err()
	}
}

// last returns a token that was issued recently.
func (i *Issuer) last(r Request) (Token, bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	maps.DeleteFunc(i.recent, func(_ Request, m made) bool { return time.Since(m.at) >= reuse || time.Until(m.Expires) < 2*reuse })
	m, ok := i.recent[r]
	return m.Token, ok
}

func (i *Issuer) keep(r Request, t Token) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.recent == nil {
		i.recent = map[Request]made{}
	}
	i.recent[r] = made{t, time.Now()}
}

// alone reports that the container of a bucket may also have objects that a token for it must not reach.
func alone(bucket string, others []string) error {
	if c, ok := containers.Of(bucket); ok && slices.ContainsFunc(others, c.MayHold) {
		return fmt.Errorf("%w: the container %s may also have objects of another share or of the control plane, and Azure can't limit a token to a part of a container (give the share a container of its own, with another name)",
			ErrImpossible, c.Name)
	}
	return nil
}
