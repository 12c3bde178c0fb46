package bench

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// Progress is called once a second during a run.
type Progress func(produced, consumed int64)

// run is one load in progress.
type run struct {
	config   Config
	ledgers  []*Ledger // one for each time that all records are read
	start    time.Time
	measured time.Time // end of the warm-up
	end      time.Time

	producers  []*kgo.Client
	connecting Connecting

	available int64 // records in the topics at the start, from where the readers begin
	held      int64 // sum of the end offsets before a run that only produces
	appended  int64 // how much this sum grew during the run, without the ends of transactions
	markers   atomic.Int64

	mu       sync.Mutex
	produce  *hdrhistogram.Histogram // microseconds
	endToEnd *hdrhistogram.Histogram
	count    map[side]*tally
	failed   int64
	failure  error // the first one
	settled  bool  // a longer run would change nothing
}

type side string

const (
	producing side = "produce"
	consuming side = "consume"
)

// tally counts records and bytes in the measured time.
type tally struct{ records, bytes int64 }

// Produce writes records and measures how soon they are acknowledged.
func Produce(ctx context.Context, c Config, log *slog.Logger, progress Progress) (Result, error) {
	return execute(ctx, c, log, progress, true, false)
}

// Fetch reads the topics from their beginning.
func Fetch(ctx context.Context, c Config, log *slog.Logger, progress Progress) (Result, error) {
	if c.Fill {
		made, err := fill(ctx, c, log, progress)
		defer deleteTopics(ctx, c, made, log)
		if err != nil {
			return Result{}, fmt.Errorf("there was nothing to read, and writing records failed: %w; write some first with isthmus bench produce --keep-topic", err)
		}
	}
	return execute(ctx, c, log, progress, false, true)
}

// maxFill limits how long Fetch writes before it reads.
const maxFill = 10 * time.Second

// fill writes records to the topics, if it could create all of them.
func fill(ctx context.Context, c Config, log *slog.Logger, progress Progress) (made []string, err error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if made, err = createTopics(ctx, c); err != nil || len(made) < c.Topics {
		return made, err
	}
	c.For, c.Warmup, c.Delete, c.ServerPIDs = min(c.For, maxFill), 0, false, nil
	log.Info("nothing to read yet, writing records first", "topic", c.Topic, "for", c.For)
	result, err := Produce(ctx, c, log, progress)
	if err == nil && !result.Sound() {
		err = errors.New(result.FirstError)
	}
	return made, err
}

// EndToEnd writes and reads at the same time, and follows every record from producer to reader.
func EndToEnd(ctx context.Context, c Config, log *slog.Logger, progress Progress) (Result, error) {
	return execute(ctx, c, log, progress, true, true)
}

func execute(ctx context.Context, c Config, log *slog.Logger, progress Progress, produce, consume bool) (Result, error) {
	if err := c.Validate(); err != nil {
		return Result{}, err
	}
	if c.Watch == nil {
		c.Watch = noWatcher{}
	}
	if produce {
		made, err := createTopics(ctx, c)
		if c.Delete {
			defer deleteTopics(ctx, c, made, log)
		}
		if err != nil {
			return Result{}, err
		}
	}
	r := newRun(c)
	positions, err := r.positions(ctx, produce, consume)
	if err != nil {
		return Result{}, err
	}
	if !produce {
		r.config.Warmup = 0 // each record is read only once, so all must be measured
	}
	if produce && !consume {
		if r.held, err = r.ends(ctx); err != nil {
			return Result{}, err
		}
	}
	if produce {
		if err := r.startProducers(ctx); err != nil {
			return Result{}, err
		}
	}
	r.start = time.Now()
	r.measured = r.start.Add(r.config.Warmup)
	r.end = r.measured.Add(c.For)
	usage := watchServers(c.ServerPIDs, r.measured, r.end)
	stopProgress := r.report(progress)
	err = r.load(ctx, positions, produce, consume)
	stopProgress()
	servers, usageErr := usage()
	if err == nil {
		err = usageErr
	}
	if err != nil {
		return Result{}, err
	}
	if produce && !consume {
		end, err := r.ends(ctx)
		if err != nil {
			return Result{}, err
		}
		r.appended = end - r.held - r.markers.Load()
	}
	return r.result(produce, consume, servers), nil
}

func newRun(c Config) *run {
	histogram := func() *hdrhistogram.Histogram { return hdrhistogram.New(1, (10 * time.Minute).Microseconds(), 3) }
	return &run{
		config: c, ledgers: newLedgers(max(c.Fanout, 1)), count: map[side]*tally{producing: {}, consuming: {}},
		produce: histogram(), endToEnd: histogram(),
	}
}

// over reports whether the load has ended, because of its time limit or earlier.
func (r *run) over() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	select {
	case <-r.config.Until:
		if now.Before(r.end) {
			r.end = now
		}
	default:
	}
	if r.settled && now.Before(r.end) {
		r.end = now
	}
	return !now.Before(r.end)
}

// createTopics creates the run's topics and returns the names of the new ones. It uses existing topics as they are, if they
// have enough partitions.
func createTopics(ctx context.Context, c Config) (made []string, err error) {
	client, err := kgo.NewClient(c.connect(c.Brokers)...)
	if err != nil {
		return nil, fmt.Errorf("connect to %v: %w", c.Brokers, err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	answers, err := admin.CreateTopics(ctx, int32(c.Partitions), -1, nil, c.topics()...)
	if err != nil {
		return nil, fmt.Errorf("create topics at %v: %w", c.Brokers, withAdvice(err))
	}
	var existing []string
	for _, a := range answers.Sorted() {
		switch {
		case a.Err == nil:
			made = append(made, a.Topic)
		case errors.Is(a.Err, kerr.TopicAlreadyExists), errors.Is(a.Err, kerr.TopicAuthorizationFailed) && exists(ctx, admin, a.Topic):
			existing = append(existing, a.Topic)
		default:
			err = errors.Join(err, fmt.Errorf("create topic %s: %w %s", a.Topic, a.Err, a.ErrMessage))
		}
	}
	if err != nil || len(existing) == 0 {
		return made, err
	}
	details, err := admin.ListTopics(ctx, existing...)
	if err != nil {
		return made, fmt.Errorf("look at the topics at %v: %w", c.Brokers, withAdvice(err))
	}
	for _, t := range details.Sorted() {
		if n := len(t.Partitions); t.Err == nil && n < c.Partitions {
			err = errors.Join(err, fmt.Errorf("topic %s exists and has %d partitions, not %d: add --partitions %d, or choose another --topic", t.Topic, n, c.Partitions, n))
		}
	}
	return made, err
}

// exists reports whether the client sees a topic. A client that may not create topics isn't told so when it tries.
func exists(ctx context.Context, admin *kadm.Client, topic string) bool {
	details, err := admin.ListTopics(ctx, topic)
	return err == nil && details.Has(topic) && details[topic].Err == nil
}

// deleteTopics deletes the topics that a run created, even after an interruption.
func deleteTopics(ctx context.Context, c Config, made []string, log *slog.Logger) {
	if len(made) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), catchUp)
	defer cancel()
	client, err := kgo.NewClient(c.connect(c.Brokers)...)
	if err == nil {
		defer client.Close()
		var answers kadm.DeleteTopicResponses
		if answers, err = kadm.NewClient(client).DeleteTopics(ctx, made...); err == nil {
			err = answers.Error()
		}
	}
	if err != nil {
		log.Warn("cannot delete the topics of this run, delete them with isthmus topic delete", "topics", made, "error", err)
	}
}

// load runs producers and readers until the end of the measured time. After that, the readers may read the remaining
// acknowledged records.
func (r *run) load(ctx context.Context, from map[string]map[int32]kgo.Offset, produce, consume bool) error {
	readCtx, stopReading := context.WithCancel(ctx)
	defer stopReading()
	read := func(index int, share map[string]map[int32]kgo.Offset, ledger *Ledger) error {
		err := r.read(readCtx, index, share, ledger)
		if err != nil {
			r.settle() // nobody would read further records
		}
		return err
	}
	var readers, producers errgroup.Group
	if consume {
		for set, ledger := range r.ledgers {
			for i, share := range split(from, r.config.Clients) {
				readers.Go(func() error { return read(set*r.config.Clients+i, share, ledger) })
			}
		}
	}
	if produce {
		for i := range r.config.Clients {
			producers.Go(func() error { return r.write(ctx, i) })
		}
	}
	err := producers.Wait()
	if !produce {
		r.awaitEnd(ctx)
		r.mu.Lock()
		r.end = time.Now()
		r.mu.Unlock()
	} else if consume && err == nil {
		r.awaitReaders(ctx)
	}
	stopReading()
	return errors.Join(err, readers.Wait(), ctx.Err())
}

// awaitEnd waits until all records have been read, or time is up.
func (r *run) awaitEnd(ctx context.Context) {
	for !r.over() {
		r.mu.Lock()
		done := r.count[consuming].records >= r.available*int64(len(r.ledgers))
		r.mu.Unlock()
		if done || !sched.Pause(ctx, time.Millisecond) {
			return
		}
	}
}

// awaitReaders waits until the acknowledged records have been read, or the readers make no progress.
func (r *run) awaitReaders(ctx context.Context) {
	unread := func() int64 { return r.counts().Lost }
	_ = drain(ctx, unread, func(ctx context.Context) error { // the result reports unread records as lost
		for unread() > 0 && !r.isSettled() {
			if !sched.Pause(ctx, 20*time.Millisecond) {
				return ctx.Err()
			}
		}
		return nil
	})
}

// report calls progress once a second until stop is called.
func (r *run) report(progress Progress) (stop func()) {
	if progress == nil {
		return func() {}
	}
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for {
			select {
			case <-quit:
				return
			case <-ticker.C:
				counts := r.counts()
				r.mu.Lock()
				consumed := max(counts.Consumed, r.count[consuming].records)
				r.mu.Unlock()
				progress(counts.Acked, consumed)
			}
		}
	}()
	return func() { close(quit); <-done }
}

// note counts a record that was acknowledged or read at the time now. Throughput counts only what completes in the measured time, or
// an overloaded cluster would seem to keep up. Latency also counts what completes later, because those are the slowest records.
func (r *run) note(s side, now time.Time, bytes int, latency *hdrhistogram.Histogram, due time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Before(r.measured) {
		return
	}
	if !now.After(r.end) {
		r.count[s].records++
		r.count[s].bytes += int64(bytes)
	}
	if latency != nil {
		// A latency beyond the histogram's ten minutes counts as ten minutes.
		_ = latency.RecordValue(min(max(now.Sub(due).Microseconds(), 1), latency.HighestTrackableValue()))
	}
}

func (r *run) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed++
	r.settled = r.settled || advice(err) != ""
	if r.failure == nil {
		r.failure = withAdvice(err)
	}
}

// settle ends the load early, because a longer one would change nothing.
func (r *run) settle() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.settled = true
}

func (r *run) isSettled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.settled
}

func newLedgers(n int) []*Ledger {
	all := make([]*Ledger, n)
	for i := range all {
		all[i] = NewLedger()
	}
	return all
}

// acked counts an acknowledged record in every ledger, because each set of readers must read it.
func (r *run) acked(stamp Stamp) {
	for _, l := range r.ledgers {
		l.Acked(stamp.Stream, stamp.Sequence)
	}
}

// counts adds up the ledgers. Acknowledged records count only once.
func (r *run) counts() Counts {
	var sum Counts
	for _, l := range r.ledgers {
		c := l.Counts()
		sum.Acked = c.Acked
		sum.Consumed += c.Consumed
		sum.Lost += c.Lost
		sum.Duplicated += c.Duplicated
		sum.Reordered += c.Reordered
	}
	return sum
}
