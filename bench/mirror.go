package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

func mirrorCases() []Case {
	only := []System{Isthmus}
	return []Case{
		{"mirror-kafka", "copy 20 MB/s from Apache Kafka into a bucket as slow as S3 Standard, and with MirrorMaker 2 to a second Kafka", only, mirrorKafka},
		{"mirror-filter", "filter 20 MB/s of zstd JSON: half of the records pass, with 3 of 13 fields dropped and one hashed", only, filterHalf},
		{"mirror-twenty", "twenty mirrors that each pass a twentieth of that load, beside one of them alone", only, filterTwenty},
	}
}

// mirrorKafka lets a mirror and then MirrorMaker 2 copy the same load. The mirror's CPU time is that of its agent and the control plane.
// MirrorMaker's is that of its own process, without the broker that takes its copy.
func mirrorKafka(ctx context.Context, e *Env, _ System) (Sample, error) {
	ours, err := e.copyWith(ctx, e.mirror)
	if err != nil {
		return Sample{}, err
	}
	theirs, err := e.copyWith(ctx, e.mirrorMaker)
	if err != nil {
		return Sample{}, fmt.Errorf("with MirrorMaker 2: %w", err)
	}
	ours.Extra["copied MB/CPU-s"], ours.Extra["MirrorMaker's MB/CPU-s"] = ours.MBPerCPUSecond, theirs.MBPerCPUSecond
	ours.Extra["MirrorMaker's p99 ms"] = theirs.EndToEndP99Ms
	return ours, nil
}

// copyWith creates a topic at Kafka, and has a copier measure a load on it.
func (e *Env) copyWith(ctx context.Context, copier func(context.Context, bench.Config) (Sample, error)) (Sample, error) {
	source, err := e.Target(ctx, KafkaRF1, Options{})
	if err != nil {
		return Sample{}, err
	}
	defer source.Close(ctx, e)
	load := source.Aim(large())
	load.Clients, load.Rate, load.Delete = 4, 20e6/float64(load.RecordSize), false
	load.Warmup, load.For = e.pick(45*time.Second, 10*time.Second), e.pick(30*time.Second, 10*time.Second) // a JVM is slow at first
	if err := e.trickle(ctx, load); err != nil {
		return Sample{}, err
	}
	s, err := copier(ctx, load)
	if err != nil {
		return Sample{}, err
	}
	s.MB, s.MBPerSecond, s.MBPerCPUSecond = s.ConsumedMB, s.ConsumedMB/s.Seconds, ratio(s.ConsumedMB, s.CPUSeconds) // each byte counts once
	return s, nil
}

// trickle writes a few records to the source.
func (e *Env) trickle(ctx context.Context, load bench.Config) error {
	load.Rate, load.Warmup, load.For, load.ConsumeBrokers, load.ServerPIDs = 200, 0, 2*time.Second, nil, nil
	_, err := e.checked(bench.Produce(ctx, load, e.log, nil))
	return err
}

func (e *Env) mirror(ctx context.Context, load bench.Config) (Sample, error) {
	c, err := e.StartIsthmus(ctx, Options{Query: standard})
	if err != nil {
		return Sample{}, err
	}
	defer c.Stop()
	file := filepath.Join(c.dir, "prod.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, "kafka: {brokers: [%q], topics: [%s]}", load.Brokers[0], load.Topic), 0o600); err != nil {
		return Sample{}, err
	}
	c.options.Agent = []string{"--source", "prod=" + file}
	agent, err := c.AddAgent(ctx, "export", "mirror")
	if err != nil {
		return Sample{}, err
	}
	if err := c.operate(ctx, "mirror", "create", "--from", "prod/"+load.Topic, "--share", "default", "--group", "export", "--yes"); err != nil {
		return Sample{}, err
	}
	load.ConsumeBrokers, load.ServerPIDs = c.FetchAddresses(), []int{agent.Pid(), c.control.Pid()}
	if err := caughtUp(ctx, agent.Process, load); err != nil {
		return Sample{}, err
	}
	s, err := e.checked(bench.EndToEnd(ctx, load, e.log, nil))
	if err != nil {
		return Sample{}, err
	}
	idle, err := requestsDuring(ctx, c.workers, func() error {
		_, err := bench.Watch(ctx, load.ServerPIDs, e.pick(time.Minute, 12*time.Second))
		return err
	})
	if err != nil {
		return Sample{}, err
	}
	pause, err := c.killMirrorAgent(ctx, load)
	s.Extra = map[string]float64{"requests while idle": idle[0], "seconds to resume": pause.Seconds()}
	return s, err
}

// killMirrorAgent starts a second agent, kills the one that copies, and returns how long the next records take.
func (c *Cluster) killMirrorAgent(ctx context.Context, load bench.Config) (time.Duration, error) {
	if _, err := c.AddAgent(ctx, "export", "mirror"); err != nil {
		return 0, err
	}
	copySome := func() error { return errors.Join(c.env.trickle(ctx, load), caughtUp(ctx, c.control, load)) }
	if err := copySome(); err != nil { // meanwhile the agents divide the work
		return 0, err
	}
	requests, err := requestsDuring(ctx, c.workers, copySome)
	if err != nil {
		return 0, err
	}
	busy := c.workers[0]
	if requests[1] > requests[0] {
		busy = c.workers[1]
	}
	killed := time.Now()
	busy.Kill()
	err = copySome()
	return time.Since(killed), err
}

// requestsDuring counts each agent's requests to the bucket.
func requestsDuring(ctx context.Context, agents []*Agent, work func() error) ([]float64, error) {
	counts := make([]float64, len(agents))
	add := func(sign float64) error {
		for i := range agents {
			sums, err := counters(ctx, agents[i:i+1])
			if err != nil {
				return err
			}
			counts[i] += sign * sums.Sum("isthmus_objstore_requests_total")
		}
		return nil
	}
	return counts, errors.Join(add(-1), work(), add(1))
}

const mirrorMakerSettings = `clusters=a,b
a.bootstrap.servers=%s
b.bootstrap.servers=%s
a->b.enabled=true
topics=%s
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
b.producer.linger.ms=50
b.producer.batch.size=262144
b.producer.max.request.size=8388608
emit.heartbeats.enabled=false
emit.checkpoints.enabled=false
sync.topic.acls.enabled=false
replication.factor=1
heartbeats.topic.replication.factor=1
checkpoints.topic.replication.factor=1
offset-syncs.topic.replication.factor=1
config.storage.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
plugin.discovery=service_load
`

func (e *Env) mirrorMaker(ctx context.Context, load bench.Config) (Sample, error) {
	if out, err := exec.CommandContext(ctx, "scripts/clients/connect.sh").CombinedOutput(); err != nil {
		return Sample{}, fmt.Errorf("install it: %w: %s", err, out)
	}
	target, err := e.Kafka(ctx, kafkaCopy)
	if err != nil {
		return Sample{}, err
	}
	file := filepath.Join(e.Dir, "mirror.properties")
	if err := os.WriteFile(file, fmt.Appendf(nil, mirrorMakerSettings, load.Brokers[0], target.Addresses[0], load.Topic), 0o600); err != nil {
		return Sample{}, err
	}
	// The driver of the tests would turn the optimizing compiler off.
	p, err := start(e.Logs, "mirror-maker", "", nil, "java", "-Xms1g", "-Xmx1g", "-cp", testcache.Path("clients/connect/jars/*"), "org.apache.kafka.connect.mirror.MirrorMaker", file)
	if err != nil {
		return Sample{}, err
	}
	defer p.Kill()
	load.ConsumeBrokers, load.ServerPIDs = target.Addresses, []int{p.Pid()}
	if err := caughtUp(ctx, p, load); err != nil {
		return Sample{}, err
	}
	return e.checked(bench.EndToEnd(ctx, load, e.log, nil))
}

// caughtUp waits until the copy ends where the source does, unless a process ends first.
func caughtUp(ctx context.Context, p *proc.Process, load bench.Config) error {
	want, err := sumOfEnds(ctx, load.Brokers, load.Topic)
	if err != nil {
		return err
	}
	return p.Await(ctx, 2*waitLimit, func() error {
		got, err := sumOfEnds(ctx, load.ConsumeBrokers, load.Topic)
		if err == nil && got != want {
			err = fmt.Errorf("the copy has %d of %d records", got, want)
		}
		return err
	})
}

func sumOfEnds(ctx context.Context, brokers []string, topic string) (sum int64, _ error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	ends.Each(func(end kadm.ListedOffset) { sum += end.Offset })
	return sum, errors.Join(err, ends.Error())
}
