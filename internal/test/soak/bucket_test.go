package soak

import (
	"math/rand/v2"
	"slices"
	"testing"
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
