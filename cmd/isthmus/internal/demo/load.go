package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/bench"
)

const (
	topicName     = "game-events"
	partitions    = 6
	consumerGroup = "analytics-dashboard"
	players       = 2000
	// eventRate is realistic for a small game and easy for a laptop.
	eventRate = 400 // events a second
)

// gameEvent is a record of the demo. The consumer uses Stream and Sequence to find events that were lost, duplicated or reordered.
// Sent gives the latency.
type gameEvent struct {
	Event    string `json:"event"`
	Player   int    `json:"player"`
	Name     string `json:"name"`
	Match    int    `json:"match"`
	Map      string `json:"map"`
	X        int    `json:"x,omitempty"`
	Y        int    `json:"y,omitempty"`
	Item     string `json:"item,omitempty"`
	Victim   int    `json:"victim,omitempty"`
	Stream   uint32 `json:"stream"`
	Sequence uint64 `json:"sequence"`
	Sent     int64  `json:"sent_unix_nanos"`
}

// nextEvent returns a random event.
func nextEvent(rng *rand.Rand) gameEvent {
	player := rng.IntN(players)
	e := gameEvent{Player: player, Name: playerName(player), Match: player / 20, Map: []string{"canal", "lagoon", "reef", "strait"}[player/20%4]}
	switch n := rng.IntN(100); {
	case n < 70:
		e.Event, e.X, e.Y = "move", rng.IntN(4096), rng.IntN(4096)
	case n < 85:
		e.Event, e.Item = "pickup", []string{"anchor", "compass", "lantern", "rope", "sextant"}[rng.IntN(5)]
	case n < 97:
		e.Event, e.Victim = "hit", rng.IntN(players)
	default:
		e.Event = "respawn"
	}
	return e
}

// load is the producer and the consumer, and what they have measured.
type load struct {
	ledger   *bench.Ledger
	follower follower
	user     User

	mu       sync.Mutex
	produce  *hdrhistogram.Histogram // microseconds to the acknowledgement
	endToEnd *hdrhistogram.Histogram // microseconds from sent to consumed
	failed   error                   // the first failure of either client
	refusal  error                   // the consumer's last error since its last record
	lastRead time.Time               // when the consumer got its last record

	positions [partitions]int64 // the next offset that the consumer reads, by partition
	disturbed bool              // the consumer's access was revoked or its agent killed, so its errors are expected
}

func newLoad() *load {
	tenMinutes := int64(10 * time.Minute / time.Microsecond)
	return &load{ledger: bench.NewLedger(), produce: hdrhistogram.New(1, tenMinutes, 3), endToEnd: hdrhistogram.New(1, tenMinutes, 3)}
}

// write produces events until ctx ends, then waits until all are acknowledged or settling ends.
func (l *load) write(ctx, settling context.Context, brokers ...string) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...), l.user.login(), kgo.ClientID("game-server"), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		// The client has at most five requests in flight. If it lingers for at least a fifth of the agents' flush interval, no record
		// waits for one of them to finish.
		kgo.ProducerLinger(50*time.Millisecond), kgo.ProducerBatchCompression(kgo.Lz4Compression()),
		// Short, so that the client leaves a killed agent within two seconds.
		kgo.MetadataMinAge(250*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
	)
	if err != nil {
		return fmt.Errorf("start the demo's producer: %w", err)
	}
	defer client.Close()
	rng := rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 0))
	var next [partitions]uint64
	ticker := time.NewTicker(time.Second / eventRate)
	defer ticker.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-ticker.C:
			partition := rng.IntN(partitions)
			l.send(settling, client, partition, next[partition], nextEvent(rng))
			next[partition]++
		}
	}
	if err := client.Flush(settling); err != nil && !interrupted(settling) {
		return fmt.Errorf("wait for the last acknowledgements: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

func (l *load) send(settling context.Context, client *kgo.Client, partition int, sequence uint64, e gameEvent) {
	sent := time.Now()
	e.Stream, e.Sequence, e.Sent = uint32(partition), sequence, sent.UnixNano()
	value, err := json.Marshal(e)
	if err != nil {
		l.fail(err)
		return
	}
	record := &kgo.Record{Topic: topicName, Partition: int32(partition), Key: fmt.Appendf(nil, "player-%d", e.Player), Value: value}
	record.Headers = []kgo.RecordHeader{{Key: ownHeader}}
	l.follower.sent(e, sent)
	client.Produce(settling, record, func(r *kgo.Record, err error) {
		if err != nil {
			if settling.Err() == nil { // otherwise write reports it
				l.fail(fmt.Errorf("produce an event: %w", err))
			}
			return
		}
		l.follower.stored(e, r.Offset, time.Now())
		l.ledger.Acked(e.Stream, e.Sequence)
		l.measure(l.produce, time.Since(sent))
	})
}

// read consumes events until ctx ends.
func (l *load) read(ctx context.Context, brokers ...string) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...), l.user.login(), kgo.ClientID("dashboard"), kgo.ConsumerGroup(consumerGroup), kgo.ConsumeTopics(topicName),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.MetadataMinAge(250*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
		// The consumer continues where it stopped, not at its last commit: without access it can't commit, and it must not count
		// an event twice. While it has no access, the topic looks deleted, so the client must not forget it.
		kgo.AdjustFetchOffsetsFn(l.resume), kgo.ConsiderMissingTopicDeletedAfter(24*time.Hour),
		kgo.WithContext(ctx), // on shutdown, don't wait for agents that may be dead just to leave the group
	)
	if err != nil {
		return fmt.Errorf("start the demo's consumer: %w", err)
	}
	defer client.Close()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(topic string, partition int32, err error) {
			if ctx.Err() == nil && !errors.Is(err, context.Canceled) {
				l.refused(fmt.Errorf("consume %s/%d: %w", topic, partition, err))
			}
		})
		fetches.EachRecord(l.consumed)
	}
	return nil
}

// ownHeader marks the demo's own events, because the user may write to the topic too.
const ownHeader = "demo"

func (l *load) consumed(r *kgo.Record) {
	if len(r.Headers) == 0 || r.Headers[0].Key != ownHeader {
		return
	}
	var e gameEvent
	if err := json.Unmarshal(r.Value, &e); err != nil {
		l.fail(fmt.Errorf("decode the event at %s/%d, offset %d: %w", r.Topic, r.Partition, r.Offset, err))
		return
	}
	l.ledger.Consumed(e.Stream, e.Sequence)
	l.follower.read(e, time.Now())
	l.mu.Lock()
	l.lastRead, l.positions[r.Partition], l.refusal = time.Now(), r.Offset+1, nil
	l.mu.Unlock()
	l.measure(l.endToEnd, time.Since(time.Unix(0, e.Sent)))
}

// resume replaces committed offsets with those that the consumer has reached.
func (l *load) resume(_ context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for partition := range offsets[topicName] {
		if at := l.positions[partition]; at > 0 {
			offsets[topicName][partition] = kgo.NewOffset().At(at)
		}
	}
	return offsets, nil
}

// expectErrors is called before the consumer's access is revoked, or one of its agents killed.
func (l *load) expectErrors() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.disturbed = true
}

func (l *load) expectsErrors() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.disturbed
}

// refused takes an error of the consumer.
func (l *load) refused(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusal = err; !l.disturbed && l.failed == nil {
		l.failed = err
	}
}

// stalled returns an error if the consumer is behind because it is refused. Nobody knows then whether the newest events are lost.
func (l *load) stalled() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusal == nil || l.ledger.Counts().Lost == 0 {
		return nil
	}
	return fmt.Errorf("the newest events were not checked: %w", l.refusal)
}

// last is when the consumer got its last record.
func (l *load) last() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastRead
}

func (l *load) measure(h *hdrhistogram.Histogram, d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	// The histogram ends at ten minutes; longer times count as ten.
	_ = h.RecordValue(min(max(d.Microseconds(), 1), h.HighestTrackableValue()))
}

func (l *load) fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed == nil {
		l.failed = err
	}
}

// latencies returns percentiles in milliseconds.
func (l *load) latencies() (produce, endToEnd bench.Percentile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bench.Percentiles(l.produce), bench.Percentiles(l.endToEnd)
}
