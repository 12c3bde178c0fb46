package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/statuslog"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/gate"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/obs/telemetry"
)

// controlConfig holds the options of isthmus control.
type controlConfig struct {
	node.Config
	journal string
	console gate.Config
	forms   console.Runner // of the console
	webhook cli.SecretURL

	statusLog string // ARN of a stream
}

// Values of --journal.
const journalAsync, journalSync = "async", "sync"

func defaultControlConfig() controlConfig {
	c := controlConfig{Config: node.Default(), journal: journalSync, console: gate.Default(), webhook: cli.WebhookURL()}
	c.Version = cli.Version
	return c
}

// check reports every fault of the options at once.
func (c *controlConfig) check() error {
	var journal, statusLog error
	if c.journal != journalAsync && c.journal != journalSync {
		journal = fmt.Errorf("--journal %q: write async or sync", c.journal)
	}
	if err := statuslog.CheckARN(c.statusLog); err != nil && c.statusLog != "" {
		statusLog = fmt.Errorf("--status-log: %w", err)
	}
	if c.webhook.IsURL() { // a file is read at the start
		c.NoticeWebhook = c.webhook.Text
	}
	return errors.Join(journal, statusLog, c.Validate(), c.console.Validate())
}

func newControl(forms console.Runner) *cobra.Command {
	config := defaultControlConfig()
	config.forms = forms
	cmd := &cobra.Command{
		Use:   "control",
		Short: "Run the control plane, which orders records and keeps the index",
		Long: `control runs the control node of a cluster. It keeps its log in --data-dir. At its first start it claims
the cluster's prefix in the bucket, so that no other control plane can use it. Agents learn the bucket from it.

With --diskless it keeps its log in the bucket instead, and any machine can take over. Start a second one with
the same options as a standby. At AWS, --log-table makes it answer sooner: the bucket then gets the log within a second.

On loopback it accepts TLS and plain text, and until there is a binding it accepts every caller. On other
addresses it accepts only TLS, and every caller must log in. Its certificate comes from the cluster's own
authority, unless --tls-cert names another one.`,
		Example: "  isthmus control --data-dir ./control --bucket file:///var/lib/isthmus/bucket\n" +
			"  isthmus control --diskless --bucket s3://my-bucket/streams --secrets-key ./key\n" +
			"  isthmus control --id 1 --data-dir ./control --bucket s3://my-bucket/streams --listen 10.0.0.1:7400 --secrets-key ./key --peers 1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400\n" +
			"  isthmus control --data-dir ./control --bucket s3://my-bucket/streams --listen 0.0.0.0:7400 --secrets-key ./key --advertise control.example\n" +
			"  isthmus control --data-dir ./control --bucket 's3://my-bucket/streams?region=eu-west-1'",
	}
	addControlFlags(cmd.Flags(), &config)
	otlp := addTelemetryFlags(cmd, false)
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		logger, err := cli.NewLogger(cmd)
		if err != nil {
			return err
		}
		for {
			err := runControl(cmd.Context(), config, *otlp, logger)
			if !errors.Is(err, raft.ErrMoved) {
				return err
			}
			if cmd.Context().Err() != nil {
				return nil //nolint:nilerr // it was told to stop, and the move is no fault
			}
			logger.Info("starting again, to wait until the cluster returns to this bucket")
		}
	}, func(cmd *cobra.Command) error {
		return errors.Join(config.settleDiskless(cmd.Flags()), config.check(), otlp.Validate())
	})
	cmd.AddCommand(newControlStatus(), newControlConfirmClock(), newControlAdminCert(), newControlBackup(), newControlRestore(), newControlResume(),
		newControlCheck(), newControlJoin(), newControlRemove(), newControlTransfer())
	return cmd
}

// runControl runs a control node until ctx ends or the node stops by itself, then stops it gracefully.
func runControl(ctx context.Context, config controlConfig, otlp telemetry.Config, log *slog.Logger) error {
	wall, err := testClock(log)
	if err != nil {
		return err
	}
	if config.JoinToken, err = readJoinToken(config.JoinToken); err != nil {
		return err
	}
	if config.NoticeWebhook, err = config.webhook.URL(); err != nil {
		return err
	}
	config.Raft.JournalSync = config.journal == journalSync
	registry := obs.NewRegistry()
	exporter, err := telemetry.Start(ctx, otlp, telemetry.Process{Service: "isthmus-control", Version: cli.Version, Log: log, Registry: registry})
	if err != nil {
		return err
	}
	defer exporter.Stop()
	log = exporter.Log
	stream, err := openStatusLog(ctx, config.statusLog)
	if err != nil {
		return err
	}
	pages, err := openConsole(config.console, config.forms, log)
	if err != nil {
		return err
	}
	pages.announce(&config.Config)
	n, err := node.Start(ctx, config.Config, node.Deps{Log: log, Registry: registry, Wall: wall, ParseAccess: clusterfile.ParseAccess})
	if err != nil {
		return errors.Join(cli.UnlessInterrupted(ctx, err, log), pages.abandon())
	}
	stopReports := reportStatus(ctx, stream, n, log)
	served := pages.serve(ctx, n, log)
	stopReports()
	if ctx.Err() != nil {
		log.Info("stopping")
	}
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return errors.Join(served, n.Stop(stop))
}
