package mirrors

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// startSources returns a cluster whose topics each have one record, and a check of the mirror that keeps one path of a topic.
func startSources(t *testing.T, names ...string) (c *Cluster, check func(source, path string) error) {
	t.Helper()
	kafka, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, names...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.Close)
	producer, err := kgo.NewClient(kgo.SeedBrokers(kafka.ListenAddrs()...), kgo.ProducerLinger(0))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	c = &Cluster{formats: newFormats(), topics: map[string]topic.Topic{}}
	c.formats.forPaths.spent = -time.Hour // for a busy machine
	for _, name := range names {
		record := &kgo.Record{Topic: name, Value: []byte(`{"id":1,"total":2,"customer":{"id":3}}`)}
		if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
		c.topics[name] = topic.Topic{Name: name, ID: kafka.TopicInfo(name).TopicID}
	}
	at, flags := brokers.Default(), pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.StringSliceVar(&at.Addresses, "brokers", nil, "")
	if err := flags.Set("brokers", kafka.ListenAddrs()[0]); err != nil {
		t.Fatal(err)
	}
	p, x := &Plan{order: Order{Alike: names}}, AddFilterFlags(flags, &at)
	return c, func(source, path string) error {
		m := planned{CreateMirror: &controlpb.CreateMirror{Source: source}}
		return p.checkPaths(t.Context(), &cli.Operator{}, c, x, m, nil, &mirrorpb.Filter{Format: filter.JSON, Keep: []string{path}})
	}
}

func TestPathsHaveTheirOwnTime(t *testing.T) {
	c, check := startSources(t, "a", "b")
	c.formats.forFormats.spent = formatTime
	if err := check("a", "customer"); !strings.Contains(fmt.Sprint(err), "could read none of the newest records of a") {
		t.Errorf("after formats have used up their time, a path that names an object gives %v", err)
	}
	c.formats.forPaths.spent = formatTime
	if err := check("b", "customer"); err != nil {
		t.Errorf("paths were tried after their time was up: %v", err)
	}
}

func TestOnlyRepeatedPathsAreTriedAhead(t *testing.T) {
	c, check := startSources(t, "a", "b", "c", "d", "e", "f", "g")
	for _, step := range []struct {
		source, path string
		trials       int
	}{
		{"a", "total", 1},
		{"b", "id", 2},
		{"c", "id", 8}, // on all sources
		{"d", "id", 8},
		{"e", "customer.id", 9},
		{"f", "customer.id", 10}, // the first guess was wrong, so there is no second
	} {
		if err := check(step.source, step.path); err != nil || len(c.formats.misfits) != step.trials {
			t.Fatalf("%s of %s: %d trials so far, want %d: %v", step.path, step.source, len(c.formats.misfits), step.trials, err)
		}
	}
}
