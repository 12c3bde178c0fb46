package scale

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/test/eventqueue"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// epoch is the wall clock at the start, in Unix milliseconds.
const epoch = 1_700_000_000_000

// world is a cluster in virtual time. All events go through one queue.
type world struct {
	cfg    Config
	rng    *rand.Rand
	now    time.Duration
	queue  eventqueue.Queue
	topics []topic.ID

	pause    func() time.Duration    // between two sends of a client
	writerOf func(partition int) int // chooses among the producers

	leader    *leader
	producers []*producer
	fetchers  []*fetcher
	bucket    bucket
	templates map[int64]record.Batch // by size in the cluster
	watching  map[topic.Partition][]*fetcher
	report    Report
	failed    error
}

func (w *world) after(d time.Duration, do func()) { w.queue.Add(w.now+max(d, 0), do) }

func newWorld(cfg Config) *world {
	w := &world{cfg: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 42)), templates: map[int64]record.Batch{}, watching: map[topic.Partition][]*fetcher{}}
	w.pause = func() time.Duration { return cfg.Linger }
	w.writerOf = func(int) int { return w.rng.IntN(cfg.Producers) }
	return w
}

// runUntil handles the events up to a time, or until one of them fails.
func (w *world) runUntil(end time.Duration) error {
	over := false
	w.queue.Add(end+1, func() { over = true })
	for !over && w.failed == nil {
		var do func()
		w.now, do, _ = w.queue.Next()
		do()
	}
	if w.failed != nil {
		return fmt.Errorf("at %v: %w", w.now, w.failed)
	}
	return nil
}

// Run simulates a cluster.
func Run(cfg Config) (*Report, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return newWorld(cfg).run()
}

func (w *world) run() (*Report, error) {
	var err error
	if w.leader, err = newLeader(w); err != nil {
		return nil, err
	}
	if err := w.setUp(); err != nil {
		return nil, err
	}
	if err := w.runUntil(w.cfg.For); err != nil {
		return nil, err
	}
	return w.sum()
}

// setUp creates topics, logs agents in, and assigns each partition to one producer and to one fetcher's watch in every zone.
func (w *world) setUp() error {
	for n := 0; n < w.cfg.Partitions; n += topicPartitions {
		id, err := w.leader.createTopic(n/topicPartitions, min(topicPartitions, w.cfg.Partitions-n), nil)
		if err != nil {
			return err
		}
		w.topics = append(w.topics, id)
	}
	for i := range w.cfg.Producers {
		session, err := w.leader.login(fmt.Sprintf("producer-%d", i), "prod", controlpb.RoleProduce)
		if err != nil {
			return err
		}
		w.producers = append(w.producers, newProducer(w, session))
	}
	for i := range w.cfg.Fetchers {
		agent := fmt.Sprintf("fetcher-%d", i)
		session, err := w.leader.login(agent, "analytics", controlpb.RoleFetch)
		if err != nil {
			return err
		}
		w.fetchers = append(w.fetchers, w.leader.watch(agent, session))
	}
	perZone := w.cfg.Fetchers / w.cfg.Zones
	for n := range w.cfg.Partitions {
		p := w.partition(n)
		w.producers[w.writerOf(n)].take(p)
		for zone := range w.cfg.Zones {
			f := w.fetchers[zone*perZone+w.rng.IntN(perZone)]
			w.leader.join(f, p)
			w.watching[p] = append(w.watching[p], f)
		}
	}
	w.leader.begin()
	for _, p := range w.producers {
		p.begin()
	}
	return nil
}

func (w *world) partition(n int) topic.Partition {
	return topic.Partition{Topic: w.topics[n/topicPartitions], Index: int32(n % topicPartitions)}
}

// lognormal returns a random duration with the median m.
func (w *world) lognormal(m time.Duration, sigma float64) time.Duration {
	return time.Duration(float64(m) * math.Exp(sigma*w.rng.NormFloat64()))
}
