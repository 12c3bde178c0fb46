package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/logtable/dynamo"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/control/standby"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/obs/telemetry"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// copying has the options of isthmus standby run.
type copying struct {
	buckets               []string
	cluster, secretsKey   string
	withoutTable          bool
	http, health, metrics string
}

func newStandbyRun() *cobra.Command {
	c := &copying{cluster: node.Default().Cluster, http: "127.0.0.1:7484"}
	cmd := &cobra.Command{
		Use: "run", Short: "Copy the cluster to its standby's bucket, for as long as this runs",
		Long: `run copies the journal and all objects from whichever bucket of the pair is active to the other. After a switch or a failover it turns
around by itself. It waits until the cluster is paired, stores nothing locally, and needs no control plane. Several may run at once.

It can read all records. It uses this machine's credentials for the buckets of all shares: see isthmus iam policy --role standby.`,
		Example: "  isthmus standby run --buckets s3://acme-eu,s3://acme-us --secrets-key ./key",
	}
	f := cmd.Flags()
	f.StringSliceVar(&c.buckets, "buckets", nil, "URLs of both buckets of the pair")
	f.StringVar(&c.cluster, "cluster", c.cluster, "name of the cluster")
	f.StringVar(&c.secretsKey, "secrets-key", "", "the secrets key that a failover would use; if it doesn't open the cluster's keys, status says so")
	f.BoolVar(&c.withoutTable, "without-log-table", false,
		"if the log that a failover has left behind ends in a table that can't be used, lose what only that table has")
	f.StringVar(&c.http, "http", c.http, "address of metrics, health and profiles; empty: none")
	f.StringVar(&c.health, "health", "", healthUsage)
	f.StringVar(&c.metrics, "metrics", "", metricsUsage)
	otlp := addTelemetryFlags(cmd, false)
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		logger, err := cli.NewLogger(cmd)
		if err != nil {
			return err
		}
		return c.run(cmd.Context(), *otlp, logger)
	}, func(*cobra.Command) error { return errors.Join(c.validate(), otlp.Validate()) })
	return cmd
}

func (c *copying) validate() error {
	if len(c.buckets) != 2 {
		return errors.New("name both buckets of the pair with --buckets URL,URL")
	}
	if place.Of(c.buckets[0]) == place.Of(c.buckets[1]) {
		return errors.New("--buckets names the same bucket twice")
	}
	if c.secretsKey == "" {
		return errors.New("name the key that a failover would use with --secrets-key, so that status knows whether it works")
	}
	return errors.Join(shares.CheckBucket(c.buckets[0]), shares.CheckBucket(c.buckets[1]), segment.CheckName("cluster", c.cluster))
}

// openPlace opens a bucket of a share with this machine's credentials.
func openPlace(ctx context.Context, at *controlpb.BucketPlace) (objstore.Store, error) {
	return shares.OpenStore(ctx, client.Share{
		Name: "in " + place.Name(at.GetBucket()), Bucket: at.GetBucket(), Region: at.GetRegion(), KMSKey: at.GetKmsKey(), Account: at.GetAccount(),
	})
}

// run copies until ctx ends.
func (c *copying) run(ctx context.Context, otlp telemetry.Config, log *slog.Logger) (err error) {
	registry := obs.NewRegistry()
	exporter, err := telemetry.Start(ctx, otlp, telemetry.Process{Service: "isthmus-standby", Version: cli.Version, Log: log, Registry: registry})
	if err != nil {
		return err
	}
	defer exporter.Stop()
	var pair [2]standby.Bucket
	for i, url := range c.buckets {
		store, failed := openPlace(ctx, &controlpb.BucketPlace{Bucket: url})
		if failed != nil {
			return fmt.Errorf("open %s: %w", place.Name(url), failed)
		}
		defer func() { err = errors.Join(err, store.Close()) }()
		pair[i] = standby.Bucket{Store: store, URL: url, OpenTable: dynamo.Open, WithoutTable: c.withoutTable}
	}
	config := standby.Config{Cluster: c.cluster, Open: openPlace, Sched: sched.Machine(), Logger: exporter.Log}
	key, err := seal.Open(c.secretsKey)
	if err != nil {
		return fmt.Errorf("--secrets-key: %w", err)
	}
	config.CheckSecrets = func(ctx context.Context, clusterID string, sealed []byte) error {
		_, err := key.Unseal(ctx, clusterID, sealed)
		return err
	}
	p := standby.New(config, pair[0], pair[1])
	if err := p.Register(registry); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	var servers obs.Servers
	if err = servers.Start(obs.Routes{HTTP: c.http, Health: c.health, Metrics: c.metrics, Gatherer: registry, Ready: p.Ready}); err == nil {
		p.Run(ctx)
	}
	stop, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return errors.Join(err, servers.Close(stop))
}
