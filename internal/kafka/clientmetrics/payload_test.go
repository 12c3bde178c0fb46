package clientmetrics

import (
	"strings"
	"testing"

	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
)

func TestLengthOfAName(t *testing.T) {
	for length, want := range map[int]bool{0: false, maxName: true, maxName + 1: false} {
		m := &metricspb.Metric{Name: strings.Repeat("a", length), Data: &metricspb.Metric_Gauge{Gauge: &metricspb.Gauge{}}}
		if _, ok := sampleOf(m); ok != want {
			t.Errorf("a name of %d bytes is taken: %t, want %t", length, ok, want)
		}
	}
}
