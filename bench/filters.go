package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// filterRate is how many orders are written in a second.
const filterRate = 20_000

func filterHalf(ctx context.Context, e *Env, _ System) (Sample, error) {
	return e.filter(ctx, 2, 1)
}

func filterTwenty(ctx context.Context, e *Env, _ System) (Sample, error) {
	one, err := e.filter(ctx, 20, 1)
	if err != nil {
		return Sample{}, err
	}
	all, err := e.filter(ctx, 20, 20)
	if err != nil {
		return Sample{}, err
	}
	all.Extra["times the cost of one"] = one.MBPerCPUSecond / all.MBPerCPUSecond
	return all, nil
}

// filter writes the orders of some tenants, of which the first ones have a mirror each, in a share of its own. It measures the mirrors'
// agent and the control plane. The bytes are the source's, before compression.
func (e *Env) filter(ctx context.Context, tenants, mirrors int) (Sample, error) {
	c, err := e.StartIsthmus(ctx, Options{Query: standard})
	if err != nil {
		return Sample{}, err
	}
	defer c.Stop()
	agent, err := c.addFilters(ctx, mirrors)
	if err != nil {
		return Sample{}, err
	}
	rng, orders := rand.New(rand.NewPCG(1, 2)), make([][]byte, filterRate)
	for i := range orders {
		orders[i] = fmt.Appendf(nil, `{"tenant":"t%d",%s`, i%tenants, order(rng, i)[1:])
	}
	written := int64(0)
	write := func(d time.Duration) (bytes int, _ error) {
		began, n := time.Now(), int(d.Seconds())*filterRate
		written += int64(n)
		err := writeRecords(ctx, c.producers[0].kafka, "orders", n, func(i int) *kgo.Record {
			time.Sleep(time.Until(began.Add(time.Duration(i/100*100) * time.Second / filterRate)))
			bytes += len(orders[i%filterRate])
			return &kgo.Record{Value: orders[i%filterRate]}
		}, kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerLinger(50*time.Millisecond))
		for tenant := 0; err == nil && tenant < mirrors; tenant++ {
			err = c.awaitRecords(ctx, fmt.Sprint("orders-", tenant), written/int64(tenants))
		}
		return bytes, err
	}
	if _, err := write(e.pick(10*time.Second, 2*time.Second)); err != nil {
		return Sample{}, err
	}
	measured := []*Agent{agent, {Process: c.control}}
	before, err := counters(ctx, measured)
	if err != nil {
		return Sample{}, err
	}
	bytes, err := write(e.pick(30*time.Second, 5*time.Second))
	if err != nil {
		return Sample{}, err
	}
	after, err := counters(ctx, measured)
	if err != nil {
		return Sample{}, err
	}
	grown := func(name string) float64 { return after.Sum(name) - before.Sum(name) }
	s := Sample{MB: float64(bytes) / 1e6, CPUSeconds: grown("process_cpu_seconds_total")}
	s.MBPerCPUSecond = ratio(s.MB, s.CPUSeconds)
	s.Extra = map[string]float64{
		"filtered MB/CPU-s": s.MBPerCPUSecond,
		// The control plane has placed the source's bytes and the mirrors'.
		"reads of the source": grown("isthmus_mirror_read_bytes_total") / (grown("isthmus_control_placed_bytes_total") - grown("isthmus_mirror_copied_bytes_total")),
	}
	s.ResidentMB, err = peakMemory(agent.Pid())
	return s, err
}

// addFilters creates the topic orders and its mirrors, and returns their agent.
func (c *Cluster) addFilters(ctx context.Context, mirrors int) (*Agent, error) {
	file := filepath.Join(c.dir, "filters.yaml")
	if err := os.WriteFile(file, []byte("filters: {secret: a-secret-that-only-the-benchmark-uses}"), 0o600); err != nil {
		return nil, err
	}
	c.options.Agent = []string{"--source", "own=" + file}
	agent, err := c.AddAgent(ctx, "export", "mirror")
	if err != nil {
		return nil, err
	}
	commands := [][]string{
		{"topic", "create", "orders", "--partitions", "4"},
		{"grant", "delete", "trusted-analytics-fetch"}, // a group with a filter may not read the source
		{"grant", "create", "--group", "maintenance", "--access", "jobs", "--share", "*"},
	}
	for tenant := range mirrors {
		share := fmt.Sprint("for-", tenant)
		commands = append(commands, []string{
			"mirror", "create", fmt.Sprint("orders-", tenant), "--from", "orders", "--share", share, "--group", "export", "--yes", "--wait", "0s", "--format", "json",
			"--where", fmt.Sprint("tenant=t", tenant), "--keep", "id,price,quantity,paid,country,status,placed,title,tags,note", "--hash", "customer",
		}, []string{"grant", "create", "--group", "analytics", "--access", "fetch", "--share", share})
	}
	for _, args := range commands {
		if err := c.operate(ctx, args...); err != nil {
			return nil, err
		}
	}
	return agent, nil
}

// awaitRecords reads a topic from its start, until it has had a number of records.
func (c *Cluster) awaitRecords(ctx context.Context, topic string, want int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.FetchAddresses()...), kgo.ConsumeTopics(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 2*waitLimit)
	defer cancel()
	for got := int64(0); got != want; {
		fetches := client.PollFetches(ctx)
		if got += int64(fetches.NumRecords()); fetches.Err() != nil || got > want {
			return fmt.Errorf("%s has %d of %d records: %w", topic, got, want, cmp.Or(fetches.Err(), errors.New("too many")))
		}
	}
	return nil
}
