package run

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/internal/obs/telemetry"
)

// addTelemetryFlags adds the flags for OpenTelemetry. Only agents see records, so only they have traces.
func addTelemetryFlags(cmd *cobra.Command, traces bool) *telemetry.Config {
	c, f := telemetry.Default(), cmd.Flags()
	f.StringVar(&c.Endpoint, "otlp", "", "URL of an OpenTelemetry collector, such as http://localhost:4318; default: nothing is sent")
	f.StringVar(&c.Protocol, "otlp-protocol", c.Protocol, "how to reach --otlp: http or grpc")
	if traces {
		f.Float64Var(&c.Sample, "trace-sample", c.Sample, "with --otlp, the fraction of the traces that producers have sampled to which the agent adds spans")
	} else {
		c.Signals = []string{telemetry.Metrics, telemetry.Logs}
	}
	f.StringSliceVar(&c.Signals, "otlp-signals", c.Signals, "what to send to --otlp")
	return &c
}
