package run

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/obs/telemetry"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// stopTimeout bounds a graceful stop, in which an agent or a control node finishes the requests that it has accepted.
const stopTimeout = 30 * time.Second

func newAgent() *cobra.Command {
	config := agent.Default()
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run one agent: it serves Kafka clients and stores no state",
		Long: `agent logs in to the control plane, joins the agents of its group, and serves Kafka clients in the
given roles. At login it learns which buckets hold the shares that its group may use.

With the code of isthmus invite create --server, it needs only --state. It then serves Kafka at the code's host, with TLS and SCRAM.
The same command starts it again.`,
		Example: `  isthmus agent --join CODE --state ./agent
  isthmus agent --control 127.0.0.1:7400 --group prod --roles produce
  isthmus agent --control 127.0.0.1:7400 --group analytics --roles fetch --kafka 127.0.0.1:9192 --gossip 127.0.0.1:7947 --http 127.0.0.1:7482
  isthmus agent --control 127.0.0.1:7400 --group prod --roles produce --listener name=secure,address=127.0.0.1:9093,logins=scram
  isthmus agent --control 127.0.0.1:7400 --group export --roles mirror --source prod=prod.yaml`,
	}
	addAgentFlags(cmd.Flags(), &config)
	registry := cli.RegistryURL()
	cmd.Flags().Var(&registry, registry.Flag, cli.RegistryUsage)
	otlp := addTelemetryFlags(cmd, true)
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		logger, err := cli.NewLogger(cmd)
		if err != nil {
			return err
		}
		if config.SchemaRegistry, err = registry.URL(); err != nil {
			return usage.Error{Err: err}
		}
		tuneCollector(&config)
		return runAgent(cmd.Context(), config, *otlp, logger)
	}, func(cmd *cobra.Command) error {
		if err := useCode(cmd.Flags(), &config); err != nil {
			return err
		}
		config.FitMemory(cmd.Flags().Changed)
		if registry.IsURL() { // a file is read at the start
			config.SchemaRegistry = registry.Text
		}
		return errors.Join(config.Validate(), otlp.Validate())
	})
	return cmd
}

// tuneCollector sets what the user hasn't set of Go's garbage collector.
func tuneCollector(config *agent.Config) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(config.Memory))
	}
	// Such an agent may have no cache, and holds records only for a moment. With so small a heap, collecting took a fifth of its time.
	if os.Getenv("GOGC") == "" && slices.Equal(config.Roles, []string{"mirror"}) {
		debug.SetGCPercent(400)
	}
}

// runAgent runs an agent until ctx ends or the agent fails, then stops it gracefully.
func runAgent(ctx context.Context, config agent.Config, otlp telemetry.Config, log *slog.Logger) error {
	wall, err := testClock(log)
	if err != nil {
		return err
	}
	if err := config.AskPlatform(ctx); err != nil {
		return cli.UnlessInterrupted(ctx, err, log)
	}
	registry := obs.NewRegistry()
	exporter, err := telemetry.Start(ctx, otlp, telemetry.Process{
		Service: "isthmus-agent", Version: cli.Version, Group: config.Group, Zone: config.Zone, Log: log, Registry: registry,
	})
	if err != nil {
		return err
	}
	defer exporter.Stop()
	log = exporter.Log
	a, err := agent.Start(ctx, config, agent.Deps{Log: log, Registry: registry, Tracer: exporter.Tracer, Version: cli.Version, Wall: wall})
	if err != nil {
		return cli.UnlessInterrupted(ctx, err, log)
	}
	select {
	case <-ctx.Done():
		log.Info("stopping: sending clients to other agents if there are any, and finishing the requests that were accepted (interrupt again to stop at once)")
		err = a.Drain(context.Background())
	case err = <-a.Failed():
	}
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return errors.Join(err, a.Stop(stop))
}

func addAgentFlags(f *pflag.FlagSet, c *agent.Config) {
	cli.AddLoginFlags(f, &c.Login)
	f.StringVar(&c.Join, "join", c.Join, "code of isthmus invite create --server, or a playground's join token; it admits one agent, once")
	f.StringVar(&c.State, "state", c.State, "folder that stores the identity from --join, so that a restart needs no new code, and kafka-ca.crt for clients; default: only in memory")
	f.BoolVar(&c.WaitForBinding, "wait-for-binding", c.WaitForBinding, "if the first login is refused, keep trying instead of exiting")
	f.StringVar(&c.Group, "group", c.Group, "the agent's group: one for each account, VPC or region")
	f.Var((*cli.Roles)(&c.Roles), "roles", "what the agent does, one or more of: "+cli.RolesHelp())
	f.StringVar(&c.Zone, "zone", c.Zone, "availability zone, or auto to ask ECS or EC2; clients name theirs with zone=NAME in client.id")
	f.StringVar(&c.Kafka, "kafka", c.Kafka, "address for Kafka clients; empty: only those of --listener")
	f.StringVar(&c.Advertise, "advertise", c.Advertise, "HOST:PORT at which Kafka clients reach the agent, if it differs from --kafka; {task} in it is the id of the ECS task. Agents without the role produce may all have the address of one load balancer")
	units.DurationVar(f, &c.DrainTimeout, "drain-timeout", c.DrainTimeout, "longest time that a stopping agent waits for its clients to move to other agents; 0: it doesn't wait")
	f.StringVar(&c.Gossip, "gossip", c.Gossip, "address for gossip and relayed batches within the group, TCP and UDP")
	f.StringVar(&c.Peer, "peer", c.Peer, "address at which other agents of the group read from this one's cache (role fetch); default: a free port on the host of --gossip")
	f.StringVar(&c.HTTP, "http", c.HTTP, "address of metrics, health and profiles; empty: none")
	f.StringVar(&c.Health, "health", c.Health, healthUsage)
	f.StringVar(&c.Metrics, "metrics", c.Metrics, metricsUsage)
	f.StringVar(&c.TLSCert, "tls-cert", c.TLSCert, "PEM file with the certificate for Kafka clients, read again when it changes; or the PEM text itself")
	f.StringVar(&c.TLSKey, "tls-key", c.TLSKey, "PEM file with its key, or the PEM text itself")
	addListenerFlags(f, c)
	f.StringSliceVar(&c.Sources, "source", c.Sources, "Kafka cluster or schema registry to copy from, as NAME=FILE; the file has its address, its login and the topics or subjects that may leave; can be repeated")
	f.BoolVar(&c.Insecure, "insecure", c.Insecure, "allow plain text on addresses that other machines can reach")
	f.Var(&c.Memory, "memory", "memory that the agent may use")
	f.Var(&c.Cache, "cache", "part of --memory that caches segments for consumers")
	units.DurationVar(f, &c.Produce.FlushInterval, "flush-interval", c.Produce.FlushInterval, "average time between two segments of a share that aren't full, 25ms to 1s")
	f.Var(&c.FlushBytes, "flush-bytes", "size at which a segment is stored without waiting for --flush-interval")
	f.BoolVar(&c.Produce.Pace, "pace", c.Produce.Pace, "ask Java producers without linger to pause until the next upload, which lowers their latency. They see a throttle time")
	f.BoolVar(&c.Produce.Relay, "relay", c.Produce.Relay, "let agents of a zone that get few records write their segments together, which saves requests to the bucket")
	units.DurationVar(f, &c.Produce.UploadDeadline, "upload-deadline", c.Produce.UploadDeadline, "time after which the agent gives up storing a segment, and its clients retry")
	f.StringVar(&c.Produce.Validation, "validate", c.Produce.Validation, "how to check batches: records checks each record, compressed ones too, as Apache Kafka does; headers checks only the header and the checksum, which is cheaper but lets a faulty producer store records that no consumer can read, and doesn't give topics the schemas that their records name (topics with a contract, an outside registry or compaction are always checked in full); deep is an old name of records")
	f.Var(&c.MaxFrame, "max-request-bytes", "maximum size of a client request")
	f.IntVar(&c.Wire.MaxConnections, "max-connections", c.Wire.MaxConnections, "maximum number of client connections")
	f.StringVar(&c.Credentials.Mode, "credentials", c.Credentials.Mode, "how to get credentials for buckets: assume assumes the share's IAM role, web-identity does so with a token from the platform, also from Google or Azure, ambient uses the agent's own credentials, issued asks the control plane for tokens of Google and Azure; default: assume if the share names a role, or web-identity if the agent logs in by google-oidc or azure-oidc; else ambient")
	f.StringVar(&c.Credentials.Audience, "sts-audience", c.Credentials.Audience, "audience of the tokens of Google or Azure with which the agent assumes IAM roles; default: "+policy.GoogleAudience+", or --login-audience with /aws at the end")
	f.StringVar(&c.Credentials.STSEndpoint, "sts-endpoint", c.Credentials.STSEndpoint, "URL of STS; default: the region's")
	units.DurationVar(f, &c.Credentials.Duration, "session-duration", c.Credentials.Duration, "how long a session of a share's IAM role lasts, 15m to 1h; with web-identity up to 12h")
	f.BoolVar(&c.Credentials.Narrow, "narrow-sessions", c.Credentials.Narrow, "limit each session to its share and role, in case the IAM role allows more: with a session policy at S3, with an access boundary at Google")
	f.BoolVar(&c.AllowExcess, "allow-excess", c.AllowExcess, "serve even if an IAM role may do more at its bucket than it should, as with servers that don't know s3:if-none-match")
	f.BoolVar(&c.Broker.AutoCreate, "auto-create-topics", c.Broker.AutoCreate, "create a topic when a client asks for it by name")
}
