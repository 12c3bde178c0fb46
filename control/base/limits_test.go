package base

import (
	"strings"
	"testing"
)

// TestLimitsValidate: Validate reports all errors at once.
func TestLimitsValidate(t *testing.T) {
	l := DefaultLimits()
	l.Meta = Meta{Cluster: "test", ClusterID: "id", Incarnation: 1}
	if err := l.Validate(); err != nil {
		t.Fatal(err)
	}
	l.MaxTopics, l.Meta.Cluster, l.GapPatience, l.Heartbeat, l.MaxNames = 0, "a/b", 1e9, l.Lease, 1<<17
	err := l.Validate()
	for _, part := range []string{"max topics 0", "cluster name", "gap patience 1s", "heartbeat 12s", "max names 131072"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%q is missing: %v", part, err)
		}
	}
}
