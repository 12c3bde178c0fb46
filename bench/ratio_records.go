package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

func recordsRatios() []Case {
	only := []System{Isthmus}
	return []Case{
		{"ratio-produce-json", "CPU of produce --format json, against the same records as text", only, produceJSON},
		{"ratio-protobuf", "CPU of produce --schema and consume with Protobuf, against Avro", only, protobufCommands},
		{"ratio-grep", "CPU of consume --grep that ignores case, against one that doesn't", only, grepIgnoringCase},
		{"ratio-one-partition", "time of produce to one partition of a diskless cluster, against kcat", only, onePartition},
	}
}

// commands runs produce and consume in a cluster, on files in its folder. After an error, it does nothing.
type commands struct {
	*Cluster
	lines []byte // the orders, which are also in the file orders
	err   error
}

// withOrders measures in a cluster that has the topics, each with one partition.
func withOrders(ctx context.Context, e *Env, o Options, n int, topics string, measure func(*commands) map[string]float64) (Sample, error) {
	cluster, err := e.StartIsthmus(ctx, o)
	if err != nil {
		return Sample{}, err
	}
	defer cluster.Stop()
	if e.Short {
		n /= 10
	}
	c := &commands{Cluster: cluster, lines: orders(n)}
	c.err = c.operate(ctx, slices.Concat([]string{"topic", "create", "--partitions", "1"}, strings.Fields(topics))...)
	c.write("orders", c.lines)
	figures := measure(c)
	return Sample{Extra: figures}, c.err
}

func (c *commands) write(name string, content []byte) (path string) {
	if path = filepath.Join(c.dir, name); c.err == nil {
		c.err = os.WriteFile(path, content, 0o600)
	}
	return path
}

func (c *commands) produce(ctx context.Context, topic, file string, args ...string) (s spent) {
	if c.err == nil {
		s, c.err = c.timed(ctx, nil, nil, append([]string{"produce", topic, "--brokers", c.producers[0].kafka, "--file", filepath.Join(c.dir, file)}, args...)...)
	}
	return s
}

func (c *commands) consume(ctx context.Context, topic string, args ...string) (printed []byte, s spent) {
	var out bytes.Buffer
	if c.err == nil {
		s, c.err = c.timed(ctx, nil, &out, append([]string{"consume", topic, "--brokers", c.fetchers[0].kafka}, args...)...)
	}
	return out.Bytes(), s
}

// expect fails unless consume prints what is wanted.
func (c *commands) expect(ctx context.Context, want []byte, topic string, args ...string) spent {
	got, s := c.consume(ctx, topic, args...)
	if c.err == nil && (len(want) == 0 || !bytes.Equal(got, want)) {
		c.err = fmt.Errorf("consume %s %s prints %d bytes that begin with %.300q, not %d with %.300q", topic, args, len(got), got, len(want), want)
	}
	return s
}

// having returns the orders that have a text.
func (c *commands) having(text string) (lines []byte) {
	for line := range bytes.Lines(c.lines) {
		if bytes.Contains(line, []byte(text)) {
			lines = append(lines, line...)
		}
	}
	return lines
}

// compareCPU adds the least CPU time of two kinds of work, which take turns, and the second one's ratio to the first.
func compareCPU(figures map[string]float64, name string, usual, other func() spent) map[string]float64 {
	least := [2]time.Duration{time.Hour, time.Hour}
	for range 3 {
		least = [2]time.Duration{min(least[0], usual().cpu), min(least[1], other().cpu)}
	}
	figures[name+" CPU-s"], figures[name+" ratio"] = least[1].Seconds(), ratio(least[1].Seconds(), least[0].Seconds())
	return figures
}

func produceJSON(ctx context.Context, e *Env, _ System) (Sample, error) {
	const n = 450_000
	return withOrders(ctx, e, Options{}, n, "text json", func(c *commands) map[string]float64 {
		c.produce(ctx, "text", "orders")
		saved, _ := c.consume(ctx, "text", "-o", "json")
		c.write("saved", saved)
		figures := compareCPU(map[string]float64{}, "JSON",
			func() spent { return c.produce(ctx, "text", "orders") },
			func() spent { return c.produce(ctx, "json", "saved", "--format", "json") })
		c.expect(ctx, bytes.Repeat(c.lines, 3), "json")
		return figures
	})
}

// The schemas of orders.
const (
	ordersInAvro = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"tenant","type":"string"},{"name":"total","type":"double"},
		{"name":"customer","type":{"type":"record","name":"Customer","fields":[{"name":"id","type":"long"},{"name":"email","type":"string"}]}},
		{"name":"region","type":"string"},{"name":"ref","type":"string"},{"name":"note","type":"string"},{"name":"paid","type":"boolean"}]}`
	ordersInProtobuf = `syntax = "proto3";
		message Order { int64 id = 1; string tenant = 2; double total = 3; Customer customer = 4; string region = 5; string ref = 6; string note = 7; bool paid = 8; }
		message Customer { int64 id = 1; string email = 2; }`
)

func protobufCommands(ctx context.Context, e *Env, _ System) (Sample, error) {
	return withOrders(ctx, e, Options{}, 150_000, "avro protobuf", func(c *commands) map[string]float64 {
		for topic, file := range map[string]string{"avro": c.write("order.avsc", []byte(ordersInAvro)), "protobuf": c.write("order.proto", []byte(ordersInProtobuf))} {
			if c.err == nil {
				c.err = c.operate(ctx, "schema", "add", topic, file)
			}
		}
		figures := compareCPU(map[string]float64{}, "produce",
			func() spent { return c.produce(ctx, "avro", "orders", "--schema", "latest") },
			func() spent { return c.produce(ctx, "protobuf", "orders", "--schema", "latest") })
		c.lines = bytes.Repeat(lastZeros.ReplaceAll(c.lines, []byte(`$1,"customer"`)), 3)
		consume := func(name string, want []byte, args ...string) {
			compareCPU(figures, name, func() spent { return c.expect(ctx, want, "avro", args...) }, func() spent { return c.expect(ctx, want, "protobuf", args...) })
		}
		consume("consume", c.lines)
		consume("--where", c.having(`"t7"`), "--where", "tenant=t7")
		return figures
	})
}

// lastZeros matches the end of a total, whose zeros a double doesn't keep.
var lastZeros = regexp.MustCompile(`(?:\.00|(\.\d)0),"customer"`)

func grepIgnoringCase(ctx context.Context, e *Env, _ System) (Sample, error) {
	return withOrders(ctx, e, Options{}, 450_000, "orders", func(c *commands) map[string]float64 {
		c.produce(ctx, "orders", "orders")
		figures := map[string]float64{}
		for _, search := range []struct{ name, pattern, finds string }{
			{"text", "about order 4242", "about order 4242"},
			{"pattern", `user12\d+@example`, "user12"},
		} {
			want := c.having(search.finds)
			compareCPU(figures, search.name,
				func() spent { return c.expect(ctx, want, "orders", "--grep", search.pattern) },
				func() spent {
					return c.expect(ctx, want, "orders", "--grep", "(?i)"+strings.ToUpper(search.pattern[:4])+search.pattern[4:])
				})
		}
		return figures
	})
}

// onePartition leaves both programs at their defaults. With those, kcat neither compresses nor keeps records from being duplicated.
func onePartition(ctx context.Context, e *Env, _ System) (Sample, error) {
	kcat, err := exec.LookPath("kcat")
	if err != nil {
		return Sample{}, err
	}
	return withOrders(ctx, e, Options{Query: standard, Diskless: 1}, 1_350_000, "ours kcat", func(c *commands) map[string]float64 {
		ours := c.produce(ctx, "ours", "orders").clock
		began := time.Now()
		out, err := exec.CommandContext(ctx, kcat, "-P", "-b", c.producers[0].kafka, "-t", "kcat", "-l", filepath.Join(c.dir, "orders")).CombinedOutput()
		theirs := time.Since(began)
		if c.err == nil && err != nil {
			c.err = fmt.Errorf("kcat: %w: %s", err, out)
		}
		c.expect(ctx, c.lines, "ours")
		c.expect(ctx, c.lines, "kcat")
		return map[string]float64{"produce s": ours.Seconds(), "kcat s": theirs.Seconds(), "ratio": ratio(ours.Seconds(), theirs.Seconds())}
	})
}
