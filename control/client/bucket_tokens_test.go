package client

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

func (s *script) BucketToken(ctx context.Context, r *controlpb.BucketTokenRequest) (*controlpb.BucketTokenResponse, error) {
	if s.token == nil {
		return s.UnimplementedMembershipServiceServer.BucketToken(ctx, r)
	}
	return s.token, nil
}

func TestBucketTokenLifetime(t *testing.T) {
	for ms, want := range map[int64]time.Duration{1000: time.Second, 0: 0, -1: 0, math.MaxInt64: 0, math.MaxInt64/1_000_000 + 1: 0} {
		got, err := serve(t, &script{token: &controlpb.BucketTokenResponse{Token: "t", LifeMs: ms}}).BucketToken(t.Context(), "orders", "fetch")
		if got.Life != want || (err == nil) != (want > 0) {
			t.Errorf("%d ms: %v, %v", ms, got.Life, err)
		}
	}
}

// TestBucketTokenOfOlderControlPlane: the error says what to do.
func TestBucketTokenOfOlderControlPlane(t *testing.T) {
	_, err := serve(t, &script{}).BucketToken(t.Context(), "orders", "fetch")
	if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "upgrade it") {
		t.Errorf("a control plane without the method: %v", err)
	}
}
