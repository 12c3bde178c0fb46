package monitoring

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// The types of metrics.
const (
	counter   = "counter"
	gauge     = "gauge"
	histogram = "histogram"
)

// definition describes one metric.
type definition struct {
	help, kind string
	labels     []string
	process    string       // the command that exports it
	others     []definition // of the same name in other processes, where it may mean something else
}

// Definitions are the metrics that queries may use, by name.
type Definitions map[string]definition

// targetLabels are the labels that Prometheus adds to every series.
var targetLabels = []string{"isthmus_cluster", "isthmus_group", "instance", "job"}

// Part is a source of metrics that a plain control node and agent lack.
type Part struct {
	Process  string                                             // the command that has the part
	Register func(control string, r *prometheus.Registry) error // gets the address of a running control node
}

// Define starts a control node and an agent with all roles in an empty folder, and returns the metrics that they and the parts
// register.
func Define(ctx context.Context, dir string, parts ...Part) (d Definitions, err error) {
	log, ofControl, ofAgent := slog.New(slog.DiscardHandler), obs.NewRegistry(), obs.NewRegistry()
	c := node.Default()
	c.TrustAgents = true
	c.Raft.Dir, c.BucketURL = filepath.Join(dir, "control"), "file://"+filepath.Join(dir, "bucket")
	c.Listen, c.HTTP = "127.0.0.1:0", ""
	control, err := node.Start(ctx, c, node.Deps{Log: log, Registry: ofControl})
	if err != nil {
		return nil, fmt.Errorf("start a control node: %w", err)
	}
	defer func() { err = errors.Join(err, control.Stop(ctx)) }()
	if err := control.Server().WaitReady(ctx); err != nil {
		return nil, err
	}
	a := agent.Default()
	a.Group, a.Roles, a.Login.Addresses = "all", []string{"produce", "fetch", "jobs", "mirror"}, []string{control.Server().Addr().String()}
	a.Kafka, a.Gossip, a.HTTP = "127.0.0.1:0", "127.0.0.1:0", ""
	if err := a.Validate(); err != nil {
		return nil, err
	}
	running, err := agent.Start(ctx, a, agent.Deps{Log: log, Registry: ofAgent})
	if err != nil {
		return nil, fmt.Errorf("start an agent: %w", err)
	}
	defer running.Kill()

	d = Definitions{
		"up":     {help: "1 if Prometheus could read the metrics of the process.", kind: gauge},
		"ALERTS": {help: "Alerts that are pending or firing.", kind: gauge, labels: []string{"alertname", "alertstate", "severity"}},
	}
	faults := []error{d.read("control", ofControl), d.read("agent", ofAgent)}
	for _, p := range parts {
		r := prometheus.NewRegistry()
		faults = append(faults, p.Register(control.Server().Addr().String(), r), d.read(p.Process, r))
	}
	return d, errors.Join(faults...)
}

// A description shows its fields only as text.
var (
	descText   = regexp.MustCompile(`^Desc\{fqName: "(\w+)", help: ("(?:[^"\\]|\\.)*"), .*constLabels: \{(.*)\}, variableLabels: \{(.*)\}\}$`)
	constLabel = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
)

// read adds the metrics of a process's registry, including those that have no value yet.
func (d Definitions) read(process string, r *prometheus.Registry) error {
	families, err := r.Gather()
	if err != nil {
		return fmt.Errorf("read the metrics: %w", err)
	}
	gathered := map[string]string{}
	for _, f := range families {
		gathered[f.GetName()] = strings.ToLower(f.GetType().String())
	}
	var all []*prometheus.Desc
	described := make(chan *prometheus.Desc)
	go func() {
		defer close(described)
		r.Describe(described)
	}()
	for desc := range described {
		all = append(all, desc)
	}
	for _, desc := range all {
		parts := descText.FindStringSubmatch(desc.String())
		if parts == nil {
			return fmt.Errorf("cannot read the description %s", desc)
		}
		name := parts[1]
		m := definition{kind: gathered[name], labels: words(parts[4]), process: process}
		if m.help, err = strconv.Unquote(parts[2]); err != nil {
			return fmt.Errorf("read the help of %s: %w", name, err)
		}
		for _, l := range constLabel.FindAllStringSubmatch(parts[3], -1) {
			m.labels = append(m.labels, l[1])
		}
		if m.kind == "" {
			m.kind = kindWithoutValue(r, name, desc)
		}
		if other, ok := d[name]; ok {
			m.others = append(other.others, other)
		}
		d[name] = m
	}
	return nil
}

// kindWithoutValue finds the type of a metric that has no series yet. A registry refuses a second collector with the same description,
// and its error contains the first one.
func kindWithoutValue(r *prometheus.Registry, name string, desc *prometheus.Desc) string {
	var first prometheus.AlreadyRegisteredError
	if errors.As(r.Register(twin{desc}), &first) {
		if _, ok := first.ExistingCollector.(*prometheus.HistogramVec); ok {
			return histogram
		}
	}
	if strings.HasSuffix(name, "_total") {
		return counter
	}
	return gauge
}

// twin is a collector that only has a description.
type twin struct{ desc *prometheus.Desc }

func (t twin) Describe(to chan<- *prometheus.Desc) { to <- t.desc }
func (twin) Collect(chan<- prometheus.Metric)      {}

// words splits a list of labels.
func words(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}
