package data

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// benchmark runs one kind of load.
type benchmark func(context.Context, bench.Config, *slog.Logger, bench.Progress) (bench.Result, error)

func newBench() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Benchmark any Kafka-compatible cluster and check its results",
		Long: `bench puts load on a Kafka-compatible cluster, isthmus or another. It prints throughput, latency percentiles,
and the CPU time and memory of the server processes in --server-pid. bench e2e also checks whether acknowledged
records were lost, duplicated or reordered, and exits with 1 if so.`,
		Example: "  isthmus bench e2e --brokers 127.0.0.1:9092 --consume-brokers 127.0.0.1:9192 --for 20s",
	}
	cmd.AddCommand(
		newBenchmark("produce", "Produce records and measure acknowledgement latency", bench.Produce),
		newBenchmark("fetch", "Read topics from the beginning", bench.Fetch),
		newBenchmark("e2e", "Produce and consume at the same time, and track every record", bench.EndToEnd),
	)
	return cmd
}

func newBenchmark(name, short string, load benchmark) *cobra.Command {
	config, cluster := bench.Default(), brokers.Default()
	cmd := &cobra.Command{
		Use:     name,
		Short:   short,
		Example: fmt.Sprintf("  isthmus bench %s --brokers 127.0.0.1:9092 --for 20s", name),
	}
	if name != "fetch" {
		cmd.Example += " --record-size 1KiB --compression lz4"
	}
	out := cli.AddOutputFlag(cmd)
	f := cmd.Flags()
	addBrokersFlags(f, &cluster)
	f.StringVar(&config.Topic, "topic", config.Topic, "topic, or the prefix of their names with --topics")
	f.IntVar(&config.Topics, "topics", config.Topics, "number of topics")
	f.IntVar(&config.Partitions, "partitions", config.Partitions, "partitions of each topic that the benchmark creates")
	f.IntVar(&config.Clients, "clients", config.Clients, "number of producers, and of readers")
	units.DurationVar(f, &config.For, "for", config.For, "how long to measure; fetch stops earlier once it has read everything")
	f.IntSliceVar(&config.ServerPIDs, "server-pid", nil, "ids of server processes, whose CPU time and memory are measured")
	if name != "fetch" {
		units.DurationVar(f, &config.Warmup, "warmup", config.Warmup, "how long to apply load before measuring")
		f.Float64Var(&config.Rate, "rate", config.Rate, "total records per second across all producers; 0 is as fast as possible")
		f.Var(&config.RecordSize, "record-size", "size of a record's value")
		f.Var(&config.BatchSize, "batch-size", "maximum size of a producer's batch")
		units.DurationVar(f, &config.Linger, "linger", config.Linger, "how long a producer waits to fill a batch")
		f.StringVar(&config.Compression, "compression", config.Compression, "none, gzip, snappy, lz4 or zstd")
		f.BoolVar(&config.Idempotent, "idempotent", config.Idempotent, "use idempotent producers")
	}
	if name == "e2e" {
		f.StringSliceVar(&config.ConsumeBrokers, "consume-brokers", nil, "bootstrap addresses of the readers, if they differ from --brokers")
	}
	var keep bool
	if name != "fetch" {
		f.BoolVar(&keep, "keep-topic", false, "do not delete the topics that the benchmark creates; produce never deletes a topic named with --topic, so that bench fetch can read it")
	}
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		config.Brokers = cluster.Addresses
		if err := errors.Join(config.Validate(), cluster.Validate()); err != nil {
			return usage.Error{Err: err}
		}
		if err := cli.CheckBrokers(cmd, cluster); err != nil {
			return err
		}
		var err error
		if config.Connection, err = cluster.Options(); err != nil {
			return err
		}
		named := f.Changed("topic")
		config.Delete = !keep && (name != "produce" || !named)
		config.Fill = name == "fetch" && !named
		return runBenchmark(cmd, config, load, out)
	})
	return cmd
}

func runBenchmark(cmd *cobra.Command, config bench.Config, load benchmark, out *cli.Output) error {
	defer cli.ShowProgress(cmd, "")()
	logger, err := cli.NewLogger(cmd)
	if err != nil {
		return err
	}
	task := progress.Begin(cmd.Context(), "starting")
	result, err := load(cmd.Context(), config, logger, func(produced, consumed int64) {
		task.Set("produced %d, consumed %d", produced, consumed)
	})
	task.End()
	if err != nil {
		return err
	}
	if out.JSON() {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(result)
	} else {
		err = result.Print(cmd.OutOrStdout())
	}
	if err == nil && result.Errors > 0 {
		return fmt.Errorf("the check failed: %s", result.FirstError)
	}
	if err == nil && result.Mode != "fetch" && result.Acked == 0 {
		return errors.New("no record was acknowledged: give it more time with --for")
	}
	if err == nil && !result.Sound() {
		err = errors.New("the check failed: something was lost, duplicated, reordered or refused")
	}
	return err
}
