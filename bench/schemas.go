package main

import (
	"bytes"
	"context"
	"embed"
	"math"
	"math/rand/v2"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/topic"
)

//go:embed testdata/order.*
var orderSchemas embed.FS

func schemasCases() (all []Case) {
	for _, f := range [][3]string{{"avro", schema.Avro, "avsc"}, {"protobuf", schema.Protobuf, "protobuf"}, {"json", schema.JSON, "json"}} {
		file := "testdata/order." + f[2]
		all = append(all,
			Case{"schemas-" + f[0], "orders with 15 values, without and with a contract", []System{Isthmus}, withSchema(f[1], file, false)},
			Case{"schemas-" + f[0] + "-small", "the same without their long text", []System{Isthmus}, withSchema(f[1], file, true)})
	}
	return all
}

// withSchema writes the same records to a topic without a contract and to one with, and measures the agent.
func withSchema(kind, file string, small bool) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, _ System) (Sample, error) {
		text, err := orderSchemas.ReadFile(file)
		if err != nil {
			return Sample{}, err
		}
		bundle := &schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: string(text)}}
		c, err := e.StartIsthmus(ctx, Options{Fetch: -1})
		if err != nil {
			return Sample{}, err
		}
		defer c.Stop()
		id, err := c.createTyped(ctx, bundle)
		if err != nil {
			return Sample{}, err
		}
		values, size, err := encodedOrders(bundle, id, small)
		if err != nil {
			return Sample{}, err
		}
		records := int(400e6 / size)
		if e.Short {
			records /= 10
		}
		free, err := c.cpuPerRecord(ctx, "free", values, records)
		if err != nil {
			return Sample{}, err
		}
		bound, err := c.cpuPerRecord(ctx, "bound", values, records)
		if err != nil {
			return Sample{}, err
		}
		noting, err := notingPerRecord(values)
		return Sample{Extra: map[string]float64{
			"bytes/record": size, "MB/CPU-s without a contract": size / 1e6 / free, "MB/CPU-s with a contract": size / 1e6 / bound,
			"noting ns/record": noting * 1e9, "noting % of the agent's CPU": 100 * noting / free,
		}}, err
	}
}

// dial connects to the control plane as an operator.
func (c *Cluster) dial() (*client.Client, error) {
	here := login.Default()
	here.Addresses = []string{c.address}
	config, err := here.Client("", "", nil)
	if err != nil {
		return nil, err
	}
	return client.Dial(config, c.env.log, prometheus.NewRegistry())
}

// createTyped creates the topics free and bound with one schema, and gives bound a contract.
func (c *Cluster) createTyped(ctx context.Context, b *schemapb.Bundle) (id int32, _ error) {
	control, err := c.dial()
	if err != nil {
		return 0, err
	}
	defer func() { _ = control.Close() }() // all calls have their answers
	for _, name := range []string{"free", "bound"} {
		if err := c.operate(ctx, "topic", "create", name, "--partitions", "24"); err != nil {
			return 0, err
		}
		got, err := control.SubmitSchema(ctx, &controlpb.SubmitSchemaRequest{Action: controlpb.SchemaAction_SCHEMA_ACTION_REGISTER, Subject: name + "-value", Bundle: b})
		if err != nil {
			return 0, err
		}
		id = got.GetBundle().GetSchema().GetId()
	}
	return id, control.AlterTopicSchemas(ctx, &controlpb.AlterTopicSchemasRequest{Topic: "bound", Contract: new(true)})
}

// encodedOrders returns values as a serializer writes them, and their mean size.
func encodedOrders(b *schemapb.Bundle, id int32, small bool) (values [][]byte, size float64, _ error) {
	s, err := formats.Parse(b)
	if err != nil {
		return nil, 0, err
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 1000 {
		line := order(rng, i)
		if head, _, _ := bytes.Cut(line, []byte(`"note"`)); small {
			line = append(head, `"note":""}`...)
		}
		payload, err := s.FromJSON(line)
		if err != nil {
			return nil, 0, err
		}
		values = append(values, append(schema.AppendID(nil, id), payload...))
		size += float64(len(values[i]))
	}
	return values, size / float64(len(values)), nil
}

// cpuPerRecord writes n records, and returns the agent's CPU-seconds for each.
func (c *Cluster) cpuPerRecord(ctx context.Context, name string, values [][]byte, n int) (float64, error) {
	agent, before, after := c.producers[0], Counters{}, Counters{}
	if err := readCounters(ctx, agent.Process, before); err != nil {
		return 0, err
	}
	if err := writeRecords(ctx, agent.kafka, name, n, func(i int) *kgo.Record { return &kgo.Record{Value: values[i%len(values)]} }); err != nil {
		return 0, err
	}
	err := readCounters(ctx, agent.Process, after)
	return (after.Sum("process_cpu_seconds_total") - before.Sum("process_cpu_seconds_total")) / float64(n), err
}

// notingPerRecord returns the seconds that noting adds to the check of a record. That is less than two loads differ, and less than a profile
// resolves. So this checks one batch with and without it in turns, and compares the fastest of each.
func notingPerRecord(values [][]byte) (float64, error) {
	var o recordtest.Options
	for _, v := range values[:150] {
		o.Values = append(o.Values, string(v))
	}
	b, checker, collector := recordtest.Batch(o), record.NewChecker(1<<30, 1), new(tagset.Collector)
	without, with := math.Inf(1), math.Inf(1)
	for range 20_000 {
		began := time.Now()
		if _, err := checker.Check(b); err != nil {
			return 0, err
		}
		between := time.Now()
		if _, err := checker.Visit(b, collector.Begin(&topic.Topic{})); err != nil {
			return 0, err
		}
		collector.End()
		ended := time.Now()
		with, without = min(with, ended.Sub(between).Seconds()), min(without, between.Sub(began).Seconds())
	}
	return (with - without) / float64(len(o.Values)), nil
}
