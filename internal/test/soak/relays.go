package soak

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// The second part of a soak has a small cluster of its own, in which one agent relays to another whose memory is full. The first part
// judges how long clients wait, which this overload would spoil.

// fullTarget names the second part in Config.Only.
const fullTarget = "full relay target"

const (
	mixedTopic = "mixed"
	bulkTopic  = "bulk"
	asideTopic = "aside" // in another share: an agent with two gives each a quarter of its memory, so less traffic fills it

	slowUpload   = 3 * time.Second // below the timeout of an upload, so nothing fails
	targetFreeze = 7 * time.Second // longer than the source waits for it, and shorter than its lease
	fillers      = 16
	fillerBytes  = 700_000 // when the next one has to wait, there is room for a small batch, and none for a large one
)

// Relays is the result of the second part.
type Relays struct {
	Relayed   int64    `json:"relayed_batches"`  // while the target was full
	Blocked   int64    `json:"blocked_requests"` // that waited for the target's memory
	Producers []Belief `json:"producers"`
}

// relayPair is the cluster of the second part.
type relayPair struct {
	*cluster
	source, target *agent
	client         *kgo.Client // for small records
}

// soakRelays runs the second part, and adds its findings to a report.
func soakRelays(ctx context.Context, c Config, r *Report) (err error) {
	c.Dir = filepath.Join(c.Dir, "relays")
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	p := &relayPair{cluster: newCluster(c)}
	defer func() { err = errors.Join(err, p.close()) }()
	if err := p.start(ctx); err != nil {
		return err
	}
	if p.client, err = kgo.NewClient(kgo.SeedBrokers(p.brokers(producing)...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0)); err != nil {
		return err
	}
	defer p.client.Close()
	r.Relays = &Relays{}
	if err := p.run(ctx, r.Relays); err != nil {
		return err
	}
	for _, b := range r.Relays.Producers {
		r.Wrong = append(r.Wrong, b.wrong()...)
	}
	if r.Relays.Relayed == 0 || r.Relays.Blocked == 0 {
		r.Wrong = append(r.Wrong, "no batch was relayed to an agent with full memory, so that is not tested")
	}
	r.Wrong = append(r.Wrong, p.unexpectedExits()...)
	return p.stop()
}

func (p *relayPair) start(ctx context.Context) (err error) {
	if p.bucket, err = startBucketProxy(p.host(1)+":9000", p.config.Endpoint, rand.New(rand.NewPCG(p.config.Seed, 1))); err != nil {
		return err
	}
	n, err := p.node("control", p.host(2)+":7480")
	if err != nil {
		return err
	}
	listen := p.host(2) + ":7400"
	n.args = []string{"control", "--trust-agents", "--data-dir", filepath.Join(p.config.Dir, "data"), "--bucket", p.bucketURL("relays"), "--listen", listen, "--http", n.HTTP}
	p.controls = []*controlNode{{node: n, listen: listen}}
	if err := p.startAll(ctx); err != nil {
		return err
	}
	for _, command := range []string{
		"group create " + producing, "share create other --bucket " + p.bucketURL("other"),
		"grant create --share default --access produce --group " + producing,
		"grant create --share other --access produce --group " + producing, "grant create --share other --access fetch --group " + producing,
		"topic create --partitions 16 " + asideTopic, "topic create --partitions 16 --share other " + mixedTopic, "topic create --partitions 16 --share other " + bulkTopic,
	} {
		if _, err := p.operate(ctx, strings.Fields(command)...); err != nil {
			return err
		}
	}
	p.agentFlags = []string{"--memory", "192MiB", "--max-request-bytes", "4MiB", "--zone", "a"}
	for i, name := range []string{"target", "source"} { // agents relay to the first of their zone
		a, err := p.addAgent(name, producing, "produce,fetch", 11+i)
		if err != nil {
			return err
		}
		if p.agents = append(p.agents, a); i == 0 {
			p.target = a
		}
		if err := a.ready(ctx); err != nil {
			return err
		}
		p.source = a
	}
	// The target settles first, and then leads all partitions for a moment. A client that asked then would bypass the source.
	pause(ctx, agentgroup.Default().Settle)
	return ctx.Err()
}

// run sends all kinds of records, and then compares the log with what the producers believe.
func (p *relayPair) run(ctx context.Context, result *Relays) error {
	mixed, mixedErr := p.ledBy(ctx, p.source, mixedTopic)
	ticks, ticksErr := p.ledBy(ctx, p.source, bulkTopic)
	bulk, bulkErr := p.ledBy(ctx, p.target, bulkTopic)
	aside, asideErr := p.ledBy(ctx, p.target, asideTopic)
	if err := errors.Join(mixedErr, ticksErr, bulkErr, asideErr); err != nil {
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := p.send(ctx, asideTopic, aside, ""); err != nil {
		return err
	}
	running.Go(func() { // agents relay what comes often
		for pause(ctx, 50*time.Millisecond) {
			p.client.TryProduce(ctx, &kgo.Record{Topic: bulkTopic, Partition: ticks}, nil)
		}
	})
	if err := until(ctx, "the source relays", func() bool { return p.source.metric(ctx, relayedMetric) > 0 }); err != nil {
		return err
	}
	mixers := []*mixer{
		newMixer("librdkafka-idempotent", "confluent-kafka", false), newMixer("librdkafka-transactional", "confluent-kafka", true),
		newMixer("java-idempotent", "java", false), newMixer("java-transactional", "java", true),
	}
	var mixing sync.WaitGroup
	faults, stop := make([]error, len(mixers)), make(chan struct{})
	for i, m := range mixers {
		rng := rand.New(rand.NewPCG(p.config.Seed, uint64(50+i)))
		mixing.Go(func() { faults[i] = m.run(ctx, p.config, p.source.front.Address, mixed, rng, stop) })
	}
	for _, m := range mixers {
		<-m.started // on a busy machine, Java could miss the overload
	}
	err := p.overload(ctx, bulk, result)
	close(stop)
	mixing.Wait()
	if err := errors.Join(errors.Join(faults...), err); err != nil {
		return err
	}
	read, err := p.readCommitted(ctx, mixed)
	if err != nil {
		return err
	}
	for _, m := range mixers {
		result.Producers = append(result.Producers, m.compare(read))
	}
	return nil
}

const relayedMetric, blockedMetric = "isthmus_produce_relayed_batches_total", "isthmus_produce_blocked_seconds_count"

// overload keeps the target's memory full for a tenth of the soak's time, within limits, and then freezes it.
func (p *relayPair) overload(ctx context.Context, partition int32, result *Relays) error {
	p.bucket.set(bucketFaults{slow: p.target.Name})
	defer p.bucket.set(bucketFaults{})
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	value := make([]byte, fillerBytes)
	for range fillers {
		filler, err := kgo.NewClient(kgo.SeedBrokers(p.target.front.Address), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(4), kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(4))
		if err != nil {
			return err
		}
		running.Go(func() {
			defer filler.Close()
			for ctx.Err() == nil {
				filler.Produce(ctx, &kgo.Record{Topic: bulkTopic, Partition: partition, Value: value}, nil)
			}
		})
	}
	before := p.source.metric(ctx, relayedMetric)
	pause(ctx, min(max(p.config.For/10, 40*time.Second), 2*time.Minute))
	result.Relayed, result.Blocked = p.source.metric(ctx, relayedMetric)-before, p.target.metric(ctx, blockedMetric)
	if err := p.target.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	pause(ctx, targetFreeze)
	return p.target.Signal(syscall.SIGCONT)
}

// ledBy returns a partition that an agent leads, once both agents agree on that. They disagree until gossip has told the target
// about the source. Fillers that reached the source would be slowed by nothing, and would fill the bucket.
func (p *relayPair) ledBy(ctx context.Context, a *agent, topic string) (partition int32, err error) {
	var last error
	if err := until(ctx, "both agents say that "+a.Name+" leads a partition of "+topic, func() bool {
		atSource, sourceErr := p.leaders(ctx, p.source, topic)
		atTarget, targetErr := p.leaders(ctx, p.target, topic)
		partition, last = int32(slices.Index(atSource, a.front.Address)), errors.Join(sourceErr, targetErr)
		return last == nil && partition >= 0 && slices.Equal(atSource, atTarget)
	}); err != nil {
		return 0, errors.Join(err, last)
	}
	return partition, nil
}

// leaders asks one agent for the address of each partition's leader.
func (p *relayPair) leaders(ctx context.Context, asked *agent, topic string) (leaders []string, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(asked.front.Address)) // a new one knows no other agent, and has cached nothing
	if err != nil {
		return nil, err
	}
	defer client.Close()
	m, err := kadm.NewClient(client).Metadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	if len(m.Brokers) < len(p.agents) {
		return nil, fmt.Errorf("%s knows %d of %d agents", asked.Name, len(m.Brokers), len(p.agents))
	}
	addresses := map[int32]string{}
	for _, b := range m.Brokers {
		addresses[b.NodeID] = fmt.Sprintf("%s:%d", b.Host, b.Port)
	}
	for _, x := range m.Topics[topic].Partitions.Sorted() {
		leaders = append(leaders, addresses[x.Leader])
	}
	return leaders, nil
}

func (p *relayPair) send(ctx context.Context, topic string, partition int32, key string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := p.client.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Key: []byte(key)}).FirstErr(); err != nil {
		return fmt.Errorf("produce to %s: %w", topic, err)
	}
	return nil
}

// readCommitted returns the offsets of the mixers' records by key. It reads up to a last record of its own.
func (p *relayPair) readCommitted(ctx context.Context, partition int32) (map[string][]int64, error) {
	const last = "last"
	if err := p.send(ctx, mixedTopic, partition, last); err != nil {
		return nil, err
	}
	reader, err := kgo.NewClient(kgo.SeedBrokers(p.brokers(producing)...), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{mixedTopic: {partition: kgo.NewOffset().AtStart()}}))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	read := map[string][]int64{}
	for read[last] == nil {
		bounded, cancel := context.WithTimeout(ctx, timeout)
		fetches := reader.PollFetches(bounded)
		cancel()
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("read %s, after %d records: %w", mixedTopic, len(read), err)
		}
		fetches.EachRecord(func(r *kgo.Record) { read[string(r.Key)] = append(read[string(r.Key)], r.Offset) })
	}
	return read, nil
}

// until waits for a condition.
func until(ctx context.Context, what string, holds func() bool) error {
	for deadline := time.Now().Add(timeout); !holds(); {
		if time.Now().After(deadline) || !pause(ctx, 200*time.Millisecond) {
			return fmt.Errorf("waited in vain until %s", what)
		}
	}
	return nil
}

// metric returns the sum of a metric's series, or 0 if the process doesn't answer.
func (p *process) metric(ctx context.Context, name string) (sum int64) {
	_, page := proc.Get(ctx, p.HTTP, "/metrics")
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
			fields := strings.Fields(line)
			if value, err := strconv.ParseFloat(fields[len(fields)-1], 64); err == nil {
				sum += int64(value)
			}
		}
	}
	return sum
}
