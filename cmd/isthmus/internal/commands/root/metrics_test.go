package root

import (
	"log/slog"
	"net"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/obs/tracing"
	"github.com/isthmusdata/isthmus/internal/test/monitoring"
)

// TestReferenceOfMetrics: the reference has every metric that a process registers. The test is here because package monitoring can't
// import the catalog.
func TestReferenceOfMetrics(t *testing.T) {
	t.Parallel()
	ofCatalog := monitoring.Part{Process: "catalog", Register: func(control string, r *prometheus.Registry) error {
		config := catalog.Default()
		config.HTTP, config.Login.Addresses = "", []string{control}
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		c, err := catalog.Start(t.Context(), &config, l, slog.New(slog.DiscardHandler), r)
		if err != nil {
			return err
		}
		return c.Stop(t.Context())
	}}
	withTraces := monitoring.Part{Process: "agent", Register: func(_ string, r *prometheus.Registry) error {
		_, err := tracing.New(noop.NewTracerProvider(), 0, r)
		return err
	}}
	withCloudBucket := monitoring.Part{Process: "control", Register: func(_ string, r *prometheus.Registry) error {
		_, err := creds.NewMetrics(r)
		return err
	}}
	defined, err := monitoring.Define(t.Context(), t.TempDir(), ofCatalog, withTraces, withCloudBucket)
	if err != nil {
		t.Fatal(err)
	}
	page, err := defined.Page()
	if err != nil {
		t.Fatal(err)
	}
	comparePage(t, "metrics.md", page)
}
