package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
)

// waitsCases show what a client waits for beyond the bucket and the control plane. Their figures are ratios and counts, which depend
// little on the machine. While the agents settle, they also save up their flush credit.
func waitsCases() []Case {
	only := []System{Isthmus}
	return []Case{
		{"waits-light", "four records a second at random times, in the cluster of latency-example", only, waits(example(), atRandom)},
		{"waits-burst", "40 records after a pause, each sent when the last is acknowledged, with three control nodes with disks", only, waits(exampleWithDisks("sync"), oneByOne)},
		{"waits-transaction", "transactions of librdkafka with a record for each of 24 partitions, in the cluster of latency-example",
			only, waitsInTransactions},
	}
}

// sender calls send for each record, and returns their number. send returns when its record is acknowledged.
type sender func(ctx context.Context, e *Env, send func() error) (int, error)

func atRandom(ctx context.Context, e *Env, send func() error) (sent int, _ error) {
	const meanGap = 250 * time.Millisecond
	var all errgroup.Group
	times := rand.New(rand.NewPCG(1, 1))
	for left := e.pick(40*time.Second, time.Second); left > 0; sent++ {
		all.Go(send)
		gap := time.Duration(times.ExpFloat64() * float64(meanGap))
		if err := pause(ctx, gap); err != nil {
			return 0, errors.Join(err, all.Wait())
		}
		left -= gap
	}
	return sent, all.Wait()
}

func oneByOne(_ context.Context, e *Env, send func() error) (int, error) {
	records := 40
	if e.Short {
		records = 4
	}
	for range records {
		if err := send(); err != nil {
			return 0, err
		}
	}
	return records, nil
}

// waits compares the mean time until a record is acknowledged with the agents' own means for an upload and a commit, which no record can avoid.
func waits(o Options, records sender) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, s System) (Sample, error) {
		t, err := e.settled(ctx, s, o)
		if err != nil {
			return Sample{}, err
		}
		defer t.Close(ctx, e)
		if err := t.createTopic(ctx, 1); err != nil {
			return Sample{}, err
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(t.Produce...), kgo.DefaultProduceTopic(t.topic), kgo.ProducerLinger(0))
		if err != nil {
			return Sample{}, err
		}
		defer client.Close()
		var waited atomic.Int64
		send := func() error {
			ctx, cancel := context.WithTimeout(ctx, waitLimit)
			defer cancel()
			began := time.Now()
			err := client.ProduceSync(ctx, kgo.SliceRecord(make([]byte, 1000))).FirstErr()
			waited.Add(int64(time.Since(began)))
			return err
		}
		if err := send(); err != nil { // the first record also waits for connections and a producer id
			return Sample{}, err
		}
		waited.Store(0)
		var sent int
		rise, err := t.cluster.count(ctx, func() (err error) {
			sent, err = records(ctx, e, send)
			return err
		})
		if err != nil {
			return Sample{}, err
		}
		mean := time.Duration(waited.Load()).Seconds() / float64(sent)
		least := rise.Mean("isthmus_produce_put_seconds") + rise.Mean("isthmus_produce_commit_seconds")
		return Sample{Extra: map[string]float64{"mean acknowledgement ms": mean * 1000, "times upload and commit": ratio(mean, least)}}, t.expect(ctx, 1+sent)
	}
}

// waitsInTransactions counts how often the control plane's leader confirms that it still leads. A diskless one needs a LIST for that.
func waitsInTransactions(ctx context.Context, e *Env, s System) (Sample, error) {
	const partitions = 24
	t, err := e.settled(ctx, s, example())
	if err != nil {
		return Sample{}, err
	}
	defer t.Close(ctx, e)
	if err := t.createTopic(ctx, partitions); err != nil {
		return Sample{}, err
	}
	commit, stop, err := t.startTransactions(ctx, partitions)
	if err != nil {
		return Sample{}, err
	}
	transactions := 20
	if e.Short {
		transactions = 1
	}
	var rise Counters
	var took time.Duration
	if err = commit(1); err == nil { // the first transaction also waits for connections and a producer id
		began := time.Now()
		rise, err = t.cluster.count(ctx, func() error { return commit(transactions) })
		took = time.Since(began)
	}
	if err := errors.Join(err, stop()); err != nil {
		return Sample{}, err
	}
	return Sample{Extra: map[string]float64{
		"leadership checks per transaction": rise.Sum("isthmus_control_leadership_checks_total") / float64(transactions),
		"ms per transaction":                took.Seconds() * 1000 / float64(transactions),
	}}, t.expect(ctx, (1+transactions)*partitions)
}

// startTransactions starts a producer of librdkafka. commit returns when it has committed n more transactions.
func (t *Target) startTransactions(ctx context.Context, partitions int) (commit func(n int) error, stop func() error, err error) {
	var complaints bytes.Buffer
	cmd := exec.CommandContext(ctx, python(), "bench/testdata/transactions.py", strings.Join(t.Produce, ","), t.topic, strconv.Itoa(partitions))
	cmd.Stderr = &complaints
	orders, err := cmd.StdinPipe()
	if err != nil {
		return nil, nil, err
	}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		return nil, nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, nil, fmt.Errorf("start librdkafka, which make bench installs: %w", err)
	}
	commit = func(n int) error {
		if _, err := fmt.Fprintln(orders, n); err != nil {
			return err
		}
		_, err := io.ReadFull(answers, make([]byte, len("\n")))
		return err
	}
	return commit, func() error {
		if err := errors.Join(orders.Close(), cmd.Wait()); err != nil {
			return fmt.Errorf("run librdkafka: %w: %s", err, &complaints)
		}
		return nil
	}, nil
}

func (t *Target) createTopic(ctx context.Context, partitions int32) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(t.Produce...))
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := kadm.NewClient(client).CreateTopic(ctx, partitions, -1, nil, t.topic); err != nil {
		return fmt.Errorf("create topic %s: %w", t.topic, err)
	}
	return nil
}

// expect fails unless a consumer gets n committed records of the topic.
func (t *Target) expect(ctx context.Context, n int) error {
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(t.Consume...), kgo.ConsumeTopics(t.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	defer client.Close()
	read := 0
	for read < n && err == nil {
		fetches := client.PollFetches(ctx)
		read, err = read+fetches.NumRecords(), fetches.Err()
	}
	if err != nil || read != n {
		return errors.Join(fmt.Errorf("%d records of %s were acknowledged, and %d read", n, t.topic, read), err)
	}
	return nil
}
