package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
)

// BucketTokens gets short-lived tokens for buckets, with the credentials of the control node.
type BucketTokens interface {
	// Token returns a token that allows exactly what the request describes, and how long it can be used.
	Token(ctx context.Context, r BucketToken) (token string, life time.Duration, err error)
}

// ErrNoBucketToken means that no token can ever be issued for a bucket.
var ErrNoBucketToken = errors.New("no token for this bucket")

// BucketToken is a request for a token.
type BucketToken struct {
	Bucket string // URL
	// Others are the buckets of other shares and of the control plane's own objects. Some clouds can't limit a token to a part of a
	// bucket.
	Others []string

	Cluster, Share, Group, Role string
}

// bucketTokenTimeout bounds the requests to a cloud for one token. It is shorter than agents wait for an answer.
const bucketTokenTimeout = 15 * time.Second

// failureLogInterval is the minimum time between two logged failures, because every agent may keep retrying.
const failureLogInterval = 10 * time.Second

// BucketToken gives an agent a token for the bucket of a share.
func (s *service) BucketToken(ctx context.Context, r *controlpb.BucketTokenRequest) (*controlpb.BucketTokenResponse, error) {
	call := access.Call{Kind: access.CallBucketToken, Share: r.GetShare(), Role: r.GetRole()}
	who, err := s.authorizeCall(ctx, call, r.GetSession())
	if err != nil {
		return nil, err
	}
	if s.bucketTokens == nil {
		return nil, fmt.Errorf("%w: this control plane issues no tokens for buckets (start its nodes with --issue-bucket-tokens, or the agent with other --credentials)", errInvalid)
	}
	want := BucketToken{Cluster: s.config.Cluster, Share: r.GetShare(), Group: who.Group, Role: r.GetRole()}
	s.node.Peek(func(st *control.State) { want.Bucket, want.Others = st.BucketOf(want.Share) })
	want.Others = append(want.Others, s.config.BucketURL)
	bounded, cancel := context.WithTimeout(ctx, bucketTokenTimeout)
	defer cancel()
	token, life, err := s.bucketTokens.Token(bounded, want)
	if err != nil {
		err = fmt.Errorf("get a token to %s in the bucket of share %s: %w", want.Role, want.Share, err)
		if last := s.tokenFailed.Load(); ctx.Err() == nil && (last == 0 || s.now()-time.Duration(last) >= failureLogInterval) && s.tokenFailed.CompareAndSwap(last, int64(s.now())) {
			s.log.Warn("cannot issue a token for a bucket", "share", want.Share, "role", want.Role, "group", who.Group, "agent", who.Agent, "error", err)
		}
		if errors.Is(err, ErrNoBucketToken) {
			return nil, fmt.Errorf("%w: %w", errInvalid, err)
		}
		return nil, opaque{err}
	}
	// Access may have ended while the cloud was asked.
	if err := s.checkAllowed(who, call); err != nil {
		return nil, err
	}
	if err := s.handOut(ctx, want); err != nil {
		return nil, err
	}
	s.tally.Issued(tally.Issue{Who: tally.Of(who), Agent: who.Agent, Share: want.Share, Role: want.Role})
	return &controlpb.BucketTokenResponse{Token: token, LifeMs: life.Milliseconds()}, nil
}

// opaque hides the errors that a cloud's failure wraps. Otherwise agents would mistake the cloud's timeout for the control plane's and
// retry at once.
type opaque struct{ error }
