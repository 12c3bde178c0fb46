package soak

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
)

func TestOnlyTheAgentThatUsesTheBucketNextIsCutOff(t *testing.T) {
	b := &bucketProxy{rng: rand.New(rand.NewPCG(1, 1)), changed: make(chan struct{}), counts: map[string]int64{}}
	b.set(bucketFaults{next: producing})
	for i, request := range []struct{ who, want string }{
		{"", carried}, {"analytics-1", carried}, {"prod-2", cut}, {"prod-1", carried}, {"prod-2", cut},
	} {
		if got, _, _, _ := b.fate(request.who); got != request.want {
			t.Errorf("request %d, of %q, is %s; want %s", i, request.who, got, request.want)
		}
	}
	if got := b.cutOff(); !slices.Equal(got, []string{"prod-2"}) {
		t.Errorf("cut off: %v", got)
	}
}

func TestACutThatHitsNoAgentFailsUnlessTheSoakWasInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &injection{cluster: &cluster{bucket: &bucketProxy{changed: make(chan struct{})}}, rng: rand.New(rand.NewPCG(1, 1))}
		ctx, interrupt := context.WithCancel(t.Context())
		if err := cutBucket(producing)(ctx, s); err == nil {
			t.Error("a cut without a victim passed")
		}
		interrupt()
		if err := cutBucket(producing)(ctx, s); err != nil {
			t.Errorf("an interrupted cut failed: %v", err)
		}
	})
}
