package clientmetrics

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"
	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
)

func points(values []float64) (all []*metricspb.NumberDataPoint) {
	for _, v := range values {
		all = append(all, &metricspb.NumberDataPoint{Value: &metricspb.NumberDataPoint_AsDouble{AsDouble: v}})
	}
	return all
}

func aGauge(name string, values ...float64) *metricspb.Metric {
	return &metricspb.Metric{Name: name, Data: &metricspb.Metric_Gauge{Gauge: &metricspb.Gauge{DataPoints: points(values)}}}
}

func aCounter(name string, values ...float64) *metricspb.Metric {
	return &metricspb.Metric{Name: name, Data: &metricspb.Metric_Sum{Sum: &metricspb.Sum{
		DataPoints: points(values), IsMonotonic: true, AggregationTemporality: metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA,
	}}}
}

func payload(t testing.TB, metrics ...*metricspb.Metric) []byte {
	b, err := proto.Marshal(&metricspb.MetricsData{ResourceMetrics: []*metricspb.ResourceMetrics{{ScopeMetrics: []*metricspb.ScopeMetrics{{Metrics: metrics}}}}})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

var subscribed = Compile(1, []map[string]string{{"metrics": "a.", "interval.ms": "100"}})

// pushes sends a push of a new client.
func pushes(t testing.TB, rc *receiver, codec int8, metrics []byte) (*client, int16) {
	c := newClient(subscribed, [16]byte{1}, identity{})
	code, _ := rc.push(t.Context(), &c, "java", &kmsg.PushTelemetryRequest{SubscriptionID: c.id, CompressionType: codec, Metrics: metrics})
	return &c, code
}

// shown returns the series as Prometheus gets them.
func shown(t testing.TB, rc *receiver) (all []string) {
	reg := prometheus.NewPedanticRegistry()
	reg.MustRegister(rc.sums)
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			all = append(all, fmt.Sprint(strings.TrimPrefix(f.GetName(), "isthmus_client_"), " ", m.GetLabel()[0].GetValue(), " ", m.GetGauge().GetValue()+m.GetCounter().GetValue()))
		}
	}
	return all
}

func TestSums(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rc := newReceiver(nil)
		want := func(series ...string) {
			t.Helper()
			if got := shown(t, rc); !slices.Equal(got, series) {
				t.Errorf("got %q, want %q", got, series)
			}
		}
		first, _ := pushes(t, rc, 0, payload(t, aCounter("a.sent", 3, 4, -1), aGauge("a.delay", 10, 20, math.NaN()), aGauge("b.unasked", 1), aGauge("a.\"x\"\n", 1)))
		pushes(t, rc, 0, payload(t, aCounter("a.sent", 5), aGauge("a.delay", 30), aGauge("a.delay", math.Inf(1))))
		want("counter_total a.sent 12", "gauge_sum a.delay 60", "gauge_values a.delay 3")
		rc.sums.forget(first)
		want("counter_total a.sent 12", "gauge_sum a.delay 30", "gauge_values a.delay 1")
		time.Sleep(2 * time.Minute)
		want("counter_total a.sent 12")
		time.Sleep(seriesKept)
		want()
	})
}

func TestLimits(t *testing.T) {
	rc := newReceiver(nil)
	for i := range maxSeries/maxClientSeries + 1 {
		var many []*metricspb.Metric
		for j := range maxClientSeries + 1 {
			many = append(many, aCounter(fmt.Sprint("a.", i, ".", j), 1))
		}
		pushes(t, rc, 0, payload(t, many...))
		if got, want := len(shown(t, rc)), min((i+1)*maxClientSeries, maxSeries); got != want {
			t.Errorf("%d clients have %d series, want %d", i+1, got, want)
		}
	}
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, code := pushes(t, rc, record.CodecZstd, encoder.EncodeAll(make([]byte, MaxBytes+1), nil)); code != kafka.TelemetryTooLarge {
		t.Errorf("a push that is too large after decompression gets code %d", code)
	}
}

func FuzzPush(f *testing.F) {
	f.Add(int8(0), payload(f, aCounter("a.sent", 3), aGauge("a.sent", 1), aGauge("a.delay", 1e30, 1e30)))
	f.Add(record.CodecGzip, []byte{0x1f, 0x8b})
	f.Fuzz(func(t *testing.T, codec int8, metrics []byte) {
		rc := newReceiver(nil)
		_, code := pushes(t, rc, codec, metrics)
		series := shown(t, rc)
		if (code != 0 && len(series) > 0) || len(series) > 2*maxClientSeries {
			t.Errorf("code %d, %d series", code, len(series))
		}
		for _, s := range series {
			if strings.HasSuffix(s, " NaN") || strings.HasSuffix(s, " +Inf") || strings.Count(s, " ") != 2 {
				t.Errorf("the series %q", s)
			}
		}
	})
}

// FuzzSubscription: agents can use whatever the control plane accepts.
func FuzzSubscription(f *testing.F) {
	f.Add("a., b.", "100", "client_id=a.*,client_source_port=1")
	f.Add("*", "5000", `client_id=a)(b`)
	f.Add("", "5000", `client_id=\Qa`)
	f.Fuzz(func(t *testing.T, metrics, interval, match string) {
		configs := map[string]string{"metrics": metrics, "interval.ms": interval, "match": match}
		code, _ := Check(configs)
		compiled := Compile(1, []map[string]string{configs})
		if _, every := compiled.of(identity{1: "a"}); (code == 0) != (len(compiled.all) == 1) || every < minInterval || every > defaultInterval {
			t.Errorf("code %d, %d subscriptions, interval %s", code, len(compiled.all), every)
		}
	})
}
