package telemetry

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	prombridge "go.opentelemetry.io/contrib/bridges/prometheus"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/internal/obs/tracing"
)

// Process describes the sender.
type Process struct {
	Service string // isthmus-agent or isthmus-control
	Version string
	Group   string // of an agent
	Zone    string

	Log      *slog.Logger
	Registry *prometheus.Registry
}

// Exporter sends the signals of a process until Stop.
type Exporter struct {
	// Log replaces the process's logger.
	Log *slog.Logger
	// Tracer is nil unless traces are sent.
	Tracer *tracing.Tracer

	local *slog.Logger
	stops []func(context.Context) error
}

// spanQueue has room for the spans of eight seconds at the limit, four for each record.
const spanQueue = 8 * 4 * tracing.RecordsPerSecond

// maxAttribute limits what a client can put into a span with its id, in characters.
const maxAttribute = 256

// Start starts sending, without waiting for the collector. The configuration must have passed Validate. Start sets OpenTelemetry's
// handler for errors, so a process calls it once.
func Start(ctx context.Context, c Config, p Process) (*Exporter, error) {
	e := &Exporter{Log: p.Log, local: p.Log}
	if c.Endpoint == "" {
		return e, nil
	}
	// These errors don't go to the collector, where they would cause more of them.
	seldom := &rate.Sometimes{Interval: time.Minute}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		seldom.Do(func() {
			p.Log.Warn("cannot send telemetry: check --otlp and --otlp-protocol", "collector", c.Endpoint, "error", err)
		})
	}))
	if err := e.start(ctx, &c, &p); err != nil {
		e.Stop()
		return nil, fmt.Errorf("send telemetry to %s: %w", c.Endpoint, err)
	}
	return e, nil
}

func (e *Exporter) start(ctx context.Context, c *Config, p *Process) error {
	sender, err := p.resource(ctx)
	if err != nil {
		return err
	}
	if c.sends(Traces) {
		to, err := c.spanExporter(ctx)
		if err != nil {
			return err
		}
		limits := sdktrace.NewSpanLimits()
		limits.AttributeValueLengthLimit = maxAttribute
		provider := sdktrace.NewTracerProvider(sdktrace.WithBatcher(to, sdktrace.WithMaxQueueSize(spanQueue)),
			sdktrace.WithResource(sender), sdktrace.WithSampler(sdktrace.AlwaysSample()), sdktrace.WithRawSpanLimits(limits))
		e.stops = append(e.stops, provider.Shutdown)
		if e.Tracer, err = tracing.New(provider, c.Sample, p.Registry); err != nil {
			return err
		}
	}
	if c.sends(Metrics) {
		to, err := c.metricExporter(ctx)
		if err != nil {
			return err
		}
		reader := sdkmetric.NewPeriodicReader(to, sdkmetric.WithProducer(prombridge.NewMetricProducer(prombridge.WithGatherer(p.Registry))))
		e.stops = append(e.stops, sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader), sdkmetric.WithResource(sender)).Shutdown)
	}
	if c.sends(Logs) {
		to, err := c.logExporter(ctx)
		if err != nil {
			return err
		}
		provider := sdklog.NewLoggerProvider(sdklog.WithProcessor(sdklog.NewBatchProcessor(to)), sdklog.WithResource(sender))
		e.stops = append(e.stops, provider.Shutdown)
		e.Log = alsoTo(p.Log, provider)
	}
	return nil
}

// resource returns the attributes of all signals. OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence.
func (p *Process) resource(ctx context.Context) (*resource.Resource, error) {
	var attributes []attribute.KeyValue
	for key, value := range map[string]string{
		"service.name": p.Service, "service.version": p.Version, "service.instance.id": rand.Text(), "isthmus.group": p.Group, "cloud.availability_zone": p.Zone,
	} {
		if value != "" {
			attributes = append(attributes, attribute.String(key, value))
		}
	}
	return resource.New(ctx, resource.WithAttributes(attributes...), resource.WithHost(), resource.WithFromEnv())
}

// stopTimeout is how long a process that stops waits for the collector.
const stopTimeout = 5 * time.Second

// Stop sends what is left. It only logs a failure, because the process has done its work.
func (e *Exporter) Stop() {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	faults := make([]error, len(e.stops))
	var stopping sync.WaitGroup
	for i, stop := range e.stops {
		stopping.Go(func() { faults[i] = stop(ctx) })
	}
	stopping.Wait()
	if err := errors.Join(faults...); err != nil {
		e.local.Warn("the last telemetry was not sent", "error", err)
	}
}
