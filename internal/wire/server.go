package wire

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Deps are the dependencies of a Server.
type Deps struct {
	Log        *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are not registered
	// Poison overwrites the bytes of finished Produce requests, so that tests detect code that still reads them.
	Poison bool
	// HTTP answers the connections that speak HTTP. If it is nil, they are closed.
	HTTP HTTPHandler
}

// Server serves Kafka connections. All its listeners share one set of APIs and one memory budget.
type Server struct {
	cfg       Config
	log       *slog.Logger
	rate      *RateLog
	refusals  *RateLog // see Request.Refused
	loginLog  *RateLog // failed logins, which must not crowd out other lines
	strangers *RateLog // the same, for other faults of clients that have yet to log in
	apis      map[int16]API
	offered   offer
	budget    *budget
	frames    framePool
	unwritten allUnwritten
	metrics   *metrics
	quotas    quotas
	http      httpState
	draining  chan struct{}

	largePlaces chan struct{} // has an element for each connection with an unusually large login

	mu        sync.Mutex
	listeners map[net.Listener]*listener
	conns     map[*Conn]struct{}
	pending   pendingConns
	served    int // connections that are not pending
	nextID    uint64
	stopping  bool
	suspended []string       // names of listeners
	running   sync.WaitGroup // counts connections
}

// NewServer returns a server for the given APIs, ApiVersions and the requests of SASL.
func NewServer(cfg Config, deps Deps, apis []API) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configure kafka listener: %w", err)
	}
	s := &Server{
		cfg:       cfg,
		log:       deps.Log,
		apis:      make(map[int16]API),
		budget:    newBudget(cfg.MaxMemory, parseCharge(keyProduce, cfg.MaxFrame)),
		unwritten: allUnwritten{limit: cfg.MaxMemory / 4},
		frames:    framePool{poison: deps.Poison},
		http:      newHTTPState(deps.HTTP, cfg.MaxMemory/16),
		draining:  make(chan struct{}),
		listeners: make(map[net.Listener]*listener),
		conns:     make(map[*Conn]struct{}),
	}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	s.rate = NewRateLog(s.log, 10*time.Second)
	s.refusals = NewRateLog(s.log, 10*time.Second)
	s.loginLog = NewRateLog(s.log, 10*time.Second)
	s.strangers = NewRateLog(s.log, 10*time.Second)
	s.largePlaces = make(chan struct{}, max(1, cfg.MaxPending/pendingPerLarge))
	apis = slices.Concat([]API{s.apiVersions()}, s.saslAPIs(), apis)
	for _, a := range apis {
		if err := a.validate(); err != nil {
			return nil, err
		}
		if _, ok := s.apis[a.Key]; ok {
			return nil, fmt.Errorf("register request %s: registered twice", kmsg.NameForKey(a.Key))
		}
		s.apis[a.Key] = a
	}
	s.offered = s.offer()
	var err error
	s.metrics, err = newMetrics(deps.Registerer, s.budget, apis)
	return s, err
}

func (a API) validate() error {
	body := kmsg.RequestForKey(a.Key)
	switch {
	case body == nil:
		return fmt.Errorf("register request key %d: no such request", a.Key)
	case a.Handler == nil:
		return fmt.Errorf("register request %s: no handler", kmsg.NameForKey(a.Key))
	case a.Min < 0 || a.Min > a.ServeMin || a.ServeMin > a.Max || a.Max > body.MaxVersion():
		return fmt.Errorf("register request %s: versions %d..%d served from %d do not fit 0..%d",
			kmsg.NameForKey(a.Key), a.Min, a.Max, a.ServeMin, body.MaxVersion())
	case a.ServeMin > a.Min && a.Key != int16(kmsg.Produce):
		return fmt.Errorf("register request %s: only Produce has versions that are advertised but not served", kmsg.NameForKey(a.Key))
	}
	return nil
}

// ErrStopped is returned by Serve after Drain or Close.
var ErrStopped = errors.New("kafka listener stopped")

// Serve accepts connections until Drain or Close, which close ln. Unless ln comes from Listener.On, it is the
// default listener, in plain text and without logins.
func (s *Server) Serve(ln net.Listener) error {
	l := s.newListener(ln)
	if !s.addListener(ln, l) {
		_ = ln.Close() // it was never served
		return ErrStopped
	}
	defer s.dropListener(ln)
	backoff := time.Duration(0)
	for {
		raw, err := ln.Accept()
		if err == nil {
			backoff = 0
			s.accept(raw, l)
			continue
		}
		if s.stopped() {
			return ErrStopped
		}
		if errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("accept on %s: %w", ln.Addr(), err)
		}
		// There are no file descriptors left, or the client is gone already. The next accept may succeed.
		backoff = min(max(backoff*2, 5*time.Millisecond), time.Second)
		s.rate.Warn("accept", "accept failed, retrying", "listener", ln.Addr().String(), "error", err)
		select {
		case <-time.After(backoff):
		case <-s.draining:
		}
	}
}

func (s *Server) addListener(ln net.Listener, l *listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return false
	}
	s.listeners[ln] = l
	return true
}

func (s *Server) dropListener(ln net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.listeners, ln)
}

func (s *Server) stopped() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stopping
}

// stop closes the listeners and the connections that have yet to log in. It returns the open connections.
func (s *Server) stop() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.stopping {
		s.stopping = true
		close(s.draining)
	}
	for ln := range s.listeners {
		if err := ln.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			s.log.Warn("close kafka listener", "listener", ln.Addr().String(), "error", err)
		}
	}
	for c := range s.conns {
		if !c.served {
			c.drop()
		}
	}
	return s.open()
}

// Open returns the open connections.
func (s *Server) Open() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open()
}

// open returns the open connections. The caller holds mu.
func (s *Server) open() []*Conn { return slices.Collect(maps.Keys(s.conns)) }

// Drain stops accepting connections and reading requests, waits until all requests that were read are answered, and
// closes the connections. If ctx ends first, Drain closes the remaining connections and returns ctx's error.
func (s *Server) Drain(ctx context.Context) error {
	for _, c := range s.stop() {
		c.stopReading()
	}
	done := make(chan struct{})
	go func() {
		s.running.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		s.Close()
		return fmt.Errorf("drain kafka listener: %w", ctx.Err())
	}
}

// Disconnect resets the open connections and drops their unanswered requests, so that clients connect to other agents.
// The server still accepts new connections.
func (s *Server) Disconnect() (closed int) {
	conns := s.Open()
	for _, c := range conns {
		c.reset()
	}
	return len(conns)
}

// Suspend resets the connections of the listeners with these names, and new ones until a call leaves their name out.
func (s *Server) Suspend(listeners []string) (closed int) {
	s.mu.Lock()
	s.suspended = listeners
	s.mu.Unlock()
	for _, c := range s.Open() {
		if slices.Contains(listeners, c.listener.Name) {
			c.reset()
			closed++
		}
	}
	return closed
}

// Close closes all listeners and connections at once, and drops unanswered requests.
func (s *Server) Close() {
	for _, c := range s.stop() {
		c.Abort()
	}
	s.running.Wait()
}
