package clientmetrics

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// MaxBytes limits a push, before and after decompression [telemetry.max.bytes].
const MaxBytes = 1 << 20

// sample is one metric of a push, with its data points added up.
type sample struct {
	name    string
	counter bool // the value is an increase
	value   float64
	points  int
}

// maxName limits a metric's name, in bytes.
const maxName = 160

var metricName = lazyregexp.New(`^[a-zA-Z0-9._-]+$`)

// decode reads a push in OpenTelemetry's encoding. invalid counts the metrics that were not asked for, have a bad name or value, or are
// neither gauges nor sums.
func decode(payload []byte, codec int8, prefixes []string) (samples []sample, invalid int, err error) {
	plain, err := record.Decompress(codec, payload, MaxBytes)
	if err != nil {
		return nil, 0, err
	}
	var data metricspb.MetricsData
	if err := (proto.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: 32}).Unmarshal(plain, &data); err != nil {
		return nil, 0, fmt.Errorf("decode metrics: %w", err)
	}
	for _, resource := range data.GetResourceMetrics() {
		for _, scope := range resource.GetScopeMetrics() {
			for _, m := range scope.GetMetrics() {
				if s, ok := sampleOf(m); ok && asked(prefixes, s.name) {
					samples = append(samples, s)
				} else {
					invalid++
				}
			}
		}
	}
	return samples, invalid, nil
}

// codeOf returns the code for an error of decode. After INVALID_RECORD, clients stop pushing.
func codeOf(err error) int16 {
	if errors.Is(err, record.ErrTooLarge) {
		return kafka.TelemetryTooLarge
	}
	return kafka.InvalidRecord
}

func asked(prefixes []string, name string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return p == everything || strings.HasPrefix(name, p) })
}

// maxValue keeps sums finite.
const maxValue = 1e30

// sampleOf adds up the data points of a metric. Java's clients send NaN for an average of nothing, which is left out. A sum that
// isn't an increase since the last push counts as a gauge.
func sampleOf(m *metricspb.Metric) (s sample, ok bool) {
	sum := m.GetSum()
	s.name = m.GetName()
	s.counter = sum.GetIsMonotonic() && sum.GetAggregationTemporality() == metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA
	for _, p := range slices.Concat(m.GetGauge().GetDataPoints(), sum.GetDataPoints()) {
		if v := p.GetAsDouble() + float64(p.GetAsInt()); math.Abs(v) <= maxValue && (v >= 0 || !s.counter) {
			s.value += v
			s.points++
		}
	}
	return s, (sum != nil || m.GetGauge() != nil) && len(s.name) <= maxName && metricName.MatchString(s.name)
}
