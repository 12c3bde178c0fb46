// Package telemetry sends the traces, metrics and logs of a process to an OpenTelemetry collector, over OTLP.
//
// Metrics are those that Prometheus reads, and logs those on standard error. The process never waits for the collector: queues are
// bounded, and drop what doesn't fit. Headers, certificates, compression, the interval of metrics and further attributes come from
// OpenTelemetry's standard variables.
package telemetry

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Signals and protocols.
const (
	Traces  = "traces"
	Metrics = "metrics"
	Logs    = "logs"

	HTTP = "http"
	GRPC = "grpc"
)

// Config says what is sent where.
type Config struct {
	Endpoint string // the collector's URL; empty: nothing is sent
	Protocol string
	Signals  []string
	Sample   float64 // the fraction of the traces that producers have sampled to which an agent adds spans
}

// Default returns a configuration that sends nothing until it gets an endpoint.
func Default() Config {
	return Config{Protocol: HTTP, Signals: []string{Traces, Metrics, Logs}, Sample: 1}
}

// Validate checks the configuration, and brings its words into their standard form.
func (c *Config) Validate() error {
	switch c.Protocol = strings.ToLower(strings.TrimSpace(c.Protocol)); c.Protocol {
	case HTTP, GRPC:
	case "http/protobuf": // OpenTelemetry's name
		c.Protocol = HTTP
	default:
		return fmt.Errorf("--otlp-protocol %q: use http or grpc", c.Protocol)
	}
	for i, signal := range c.Signals {
		if c.Signals[i] = strings.ToLower(strings.TrimSpace(signal)); !slices.Contains(Default().Signals, c.Signals[i]) {
			return fmt.Errorf("--otlp-signals %q: use traces, metrics or logs", signal)
		}
	}
	if !(c.Sample >= 0 && c.Sample <= 1) {
		return fmt.Errorf("--trace-sample %v: use a fraction from 0 to 1, such as 0.01", c.Sample)
	}
	if c.Endpoint = strings.TrimRight(strings.TrimSpace(c.Endpoint), "/"); c.Endpoint == "" {
		return nil
	}
	u, err := url.Parse(c.Endpoint)
	switch {
	case err == nil && u.User != nil:
		return errors.New("--otlp must not contain a user or password: put credentials into the variable OTEL_EXPORTER_OTLP_HEADERS")
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.RawQuery != "":
		return errors.New("--otlp needs the collector's URL, such as http://localhost:4318")
	case slices.ContainsFunc(Default().Signals, func(signal string) bool { return strings.HasSuffix(u.Path, "/v1/"+signal) }):
		return fmt.Errorf("--otlp is for all signals: leave out %s", u.Path[strings.LastIndex(u.Path, "/v1/"):])
	}
	return nil
}

func (c *Config) sends(signal string) bool {
	return c.Endpoint != "" && slices.Contains(c.Signals, signal)
}
