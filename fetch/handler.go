package fetch

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/chunk"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// inflateAtOnce bounds the batches that ListOffsets by time decompresses at once.
const inflateAtOnce = 2

// errorHold is how long a response with only retriable errors is delayed, unless max_wait is shorter.
const errorHold = 500 * time.Millisecond

// Deps are what a Handler needs from outside.
type Deps struct {
	// Cluster is the first part of every key.
	Cluster string
	// Group is the agent's group, for the log.
	Group string
	// Incarnation returns the cluster's current incarnation, which is every partition's leader epoch.
	Incarnation func() uint32
	Index       Index
	Topics      Topics
	// OffsetsTopic reads the internal topic of committed offsets; nil: it is empty.
	OffsetsTopic OffsetsTopic
	// Meter counts requests and bytes by share; nil counts nothing.
	Meter *meter.Meter
	// Stores opens the bucket of a share, with a role that may read it.
	Stores func(share string) (Getter, error)
	// Owners finds the owner of a chunk in the same group and zone; nil: this agent reads everything itself.
	Owners Owners
	// PeerTLS protects the connections between agents, both ways; nil: plain TCP.
	PeerTLS *tls.Config
	// PeerCheck checks, at each use of an open connection, that the other end still belongs to the group; nil: no check.
	PeerCheck func(tls.ConnectionState) error
	// Peers sends requests to other agents; nil: over TCP.
	Peers PeerTransport
	// Poison overwrites each buffer when its last user releases it, so that tests notice a use after that.
	Poison bool
	// Sched starts goroutines and waits; nil: with the clock and goroutines of the process.
	Sched    sched.Sched
	Log      *slog.Logger          // nil: nothing is logged
	Registry prometheus.Registerer // nil: metrics are not registered
}

// Handler answers Fetch, key 1, versions 4 to 17. Run must run beside it.
//
// Behaviour: long poll by max_wait and min_bytes; incremental sessions (KIP-227); topic ids from
// version 13; a batch that holds the fetch offset is returned whole, and whole batches only; the
// first partition with records gets at least one batch whatever max_bytes says.
//
// Limits: a partition other than the first may be empty although it has records, if its first batch exceeds max_bytes (as
// in Kafka). Responses never have diverging epochs or preferred read replicas. Replica ids are ignored.
//
// Only the two errors about sessions are errors of the whole response, because most clients retry those without a pause.
// Records are never null. Errors that clients may retry at once are delayed by min(max_wait, 500 ms).
type Handler struct {
	cfg     Config
	deps    Deps
	metrics *metrics
	reader  *chunk.Reader
	sched   sched.Sched
	start   time.Duration
	scratch *scratchPool
	rate    *wire.RateLog

	ctx      context.Context // ends questions
	cancel   context.CancelFunc
	asks     sync.WaitGroup
	restarts chan struct{} // ends the running watch stream
	changed  chan struct{} // the watched partitions have changed

	usage     usage
	inflating chan struct{} // a token for each batch that may be decompressed now

	mu          sync.Mutex // guards what follows
	planner     *planner
	sessions    *sessions
	parked      *parked
	incarnation uint32
	generation  uint64                            // counts incarnations and Withdraw; answers to questions of an earlier one are ignored
	reported    map[topic.Partition]time.Duration // when, see report
	closed      bool
}

// New makes a Handler.
func New(cfg Config, deps Deps) (*Handler, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if deps.Log == nil {
		deps.Log = slog.New(slog.DiscardHandler)
	}
	if deps.Sched == nil {
		deps.Sched = sched.Machine()
	}
	h := &Handler{cfg: cfg, deps: deps, metrics: newMetrics(), sched: deps.Sched, start: deps.Sched.Now(), scratch: newScratchPool(),
		rate: wire.NewRateLog(deps.Log, time.Minute), restarts: make(chan struct{}, 1), changed: make(chan struct{}, 1),
		inflating: tokens(inflateAtOnce), incarnation: deps.Incarnation()}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.planner = newPlanner(&h.cfg)
	h.sessions = newSessions(&h.cfg)
	h.parked = newParked(&h.cfg)
	var err error
	stores := func(share string) (chunk.Getter, error) { return deps.Stores(share) }
	if h.reader, err = chunk.New(cfg.chunks(), chunk.Deps{Cluster: deps.Cluster, Stores: stores, Owners: deps.Owners, Peers: deps.Peers,
		PeerTLS: deps.PeerTLS, PeerCheck: deps.PeerCheck, Poison: deps.Poison, Sched: deps.Sched, Log: deps.Log, MetricPrefix: "isthmus_fetch_"}); err != nil {
		h.cancel()
		return nil, err
	}
	if deps.Registry != nil {
		if err := h.metrics.register(deps.Registry, h); err != nil {
			h.cancel()
			h.reader.Close()
			return nil, err
		}
	}
	return h, nil
}

// API is Fetch as this listener serves it.
func API(h *Handler) wire.API { return wire.FetchAPI(h) }

// Close ends everything that Run and the handler have started, and waits for it. The caller drains the listener first.
func (h *Handler) Close() {
	h.mu.Lock()
	h.closed = true
	h.mu.Unlock()
	h.cancel()
	h.asks.Wait()
	h.reader.Close()
}

// now is the time since New.
func (h *Handler) now() time.Duration { return h.sched.Now() - h.start }

// Serve answers from another goroutine. It answers the requests of a connection one after the other, in their order,
// because each continues the session where the one before it has left it.
func (h *Handler) Serve(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
	req, ok := r.Body.(*kmsg.FetchRequest)
	if !ok || partitionsOf(req) > h.cfg.MaxRequestPartitions {
		h.rate.Warn("fetch size "+remote(r), "fetch request has too many partitions, connection closed",
			"client_id", r.ClientID, "remote", remote(r), "most", h.cfg.MaxRequestPartitions)
		reply(wire.Reply{Close: true})
		return
	}
	f := &fetch{h: h, req: req, version: r.Version, start: h.now(), refused: r.Refused, forget: r.Forget, allowance: r.Allowance}
	if r.Conn != nil {
		f.draining = r.Conn.Draining()
		queueOf(r.Conn).push(h.sched, f, func() {
			if f.begin(r, reply) {
				reply(f.serve(ctx))
			}
		})
	} else if f.begin(r, reply) {
		h.sched.Go(func() { reply(f.serve(ctx)) })
	}
}

// begin applies the request to its session. It reports false if it has answered the request.
func (f *fetch) begin(r *wire.Request, reply func(wire.Reply)) bool {
	h, req := f.h, f.req
	from := client{}
	if r.Conn != nil {
		from = client{r.Conn.Principal(), r.Conn.ID()}
		f.reader = from.conn
	}
	h.mu.Lock()
	h.checkIncarnation()
	var code int16
	f.session, f.incremental, code = h.sessions.begin(f.start, from, req, func() int32 { return int32(h.sched.Rand() >> 33) })
	switch {
	case code != 0:
	case f.session != nil:
		f.sessionID = f.session.id
		f.wants = f.session.wants()
	default:
		f.wants = wantsOf(req)
	}
	req.Topics, req.ForgottenTopics = nil, nil // not needed any more, and the request may wait for long
	f.since, f.epoch = h.planner.arrive(), int32(h.incarnation)
	h.mu.Unlock()
	if f.session != nil && !f.incremental && r.Conn != nil && r.Conn.Value(sessionsOf{}) == nil {
		r.Conn.SetValue(sessionsOf{}, true)
		r.Conn.AtEnd(func() { h.connClosed(from.conn) })
	}
	h.metrics.requests.Inc()
	if code != 0 {
		resp := response{version: r.Version, code: code}
		reply(wire.Reply{Gathered: resp.encode(), Throttle: true})
		return false
	}
	return true
}

// sessionsOf is the key of the connection's note that it has begun sessions.
type sessionsOf struct{}

func (h *Handler) connClosed(conn uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sessions.connClosed(conn)
}

// remote is the client's host, for the log.
func remote(r *wire.Request) string {
	if r.Conn == nil {
		return ""
	}
	return r.Conn.RemoteHost()
}

// checkIncarnation forgets everything if a new incarnation has begun, because its offsets may be lower. The caller holds mu.
func (h *Handler) checkIncarnation() {
	if now := h.deps.Incarnation(); now != h.incarnation {
		h.incarnation = now
		h.generation++
		h.planner.reset()
		h.signal(h.restarts)
	}
}

// Withdraw forgets where records lie. The control plane does not let the agent in any more, so it must not use earlier
// answers.
func (h *Handler) Withdraw() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.generation++ // ignore the answers that are on their way
	h.planner.invalidateAll()
	h.signal(h.restarts)
}

func (h *Handler) signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// tokens returns a channel with n tokens. Its users put each token back.
func tokens(n int) chan struct{} {
	c := make(chan struct{}, n)
	for range n {
		c <- struct{}{}
	}
	return c
}

// take waits for a token that is certain to come.
func (h *Handler) take(tokens <-chan struct{}) {
	h.sched.Wait(context.Background(), sched.Never, tokens)
}

// wait does what Sched.Wait does, with a time since New.
func (h *Handler) wait(ctx context.Context, until time.Duration, from ...<-chan struct{}) int {
	return h.sched.Wait(ctx, h.start+until, from...)
}

// ask sends the questions that the planner has raised, and updates the watch. The caller holds mu.
func (h *Handler) ask() {
	if len(h.planner.dirty) > 0 {
		h.signal(h.changed)
	}
	questions := h.planner.take()
	for len(questions) > 0 && !h.closed {
		n := min(len(questions), questionsPerCall)
		batch := questions[:n]
		generation := h.generation
		h.asks.Add(1)
		h.sched.Go(func() {
			defer h.asks.Done()
			h.plan(batch, generation)
		})
		questions = questions[n:]
	}
}

// questionsPerCall bounds the questions of one call to the control plane.
const questionsPerCall = 256

// plan asks the control plane and passes the answers to the planner, which wakes the waiters.
func (h *Handler) plan(questions []question, generation uint64) {
	ctx, cancel := h.sched.Timeout(h.ctx, h.cfg.PlanTimeout)
	defer cancel()
	queries := make([]segment.PlanQuery, len(questions))
	for i := range questions {
		queries[i] = questions[i].PlanQuery
	}
	plans, err := h.deps.Index.Plan(ctx, queries)
	if err == nil && len(plans) != len(queries) {
		err = fmt.Errorf("%d plans for %d queries", len(plans), len(queries))
	}
	denied := errors.Is(err, topic.ErrDenied)
	result := "ok"
	if err != nil {
		result = "failed"
		if !errors.Is(err, context.Canceled) {
			h.rate.Warn("plan", "control plane did not say where records lie", "partitions", len(queries), "error", err)
		}
	}
	h.metrics.plans.WithLabelValues(result).Add(float64(len(queries)))
	unreadable := make([]bool, len(queries))
	for i := range plans {
		if err := h.divide(h.ctx, &queries[i], &plans[i]); err != nil {
			unreadable[i] = true
			h.report(err)
			h.rate.Warn("marks", "old records could not be found, asking again", "error", err)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.checkIncarnation()
	for i := range questions {
		switch {
		case generation != h.generation, err != nil && !denied, unreadable[i]:
			h.planner.fail(h.now(), questions[i])
		case denied:
			h.planner.answer(h.now(), questions[i], &segment.PartitionPlan{Code: kafka.TopicAuthorizationFailed})
		default:
			h.planner.answer(h.now(), questions[i], &plans[i])
		}
	}
	h.ask() // look may have raised questions in the meantime
}
