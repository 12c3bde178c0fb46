package redirect

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Leaders reports whether Metadata sends a client of a listener to another agent for a partition, and that agent has the role. It must
// not block.
type Leaders func(listener, clientID, role string, p topic.Partition) bool

// Server applies the decisions of an Agent to real connections. It is safe for concurrent use.
type Server struct {
	start     time.Time
	elsewhere Leaders

	mu    sync.Mutex // guards the agent and its connections
	agent Agent
}

// NewServer returns a Server.
func NewServer(elsewhere Leaders) *Server { return &Server{start: time.Now(), elsewhere: elsewhere} }

func (s *Server) now() time.Duration { return time.Since(s.start) }

// connKey is the key under which a wire.Conn stores its Conn.
type connKey struct{}

func (s *Server) stateOf(conn *wire.Conn) *Conn {
	s.mu.Lock()
	c, known := conn.Value(connKey{}).(*Conn)
	if !known {
		c = s.agent.Open(conn.Opened().Sub(s.start), conn.Listener())
		conn.SetValue(connKey{}, c)
	}
	s.mu.Unlock()
	if !known {
		conn.AtEnd(func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			c.Closed(s.now())
		})
	}
	return c
}

// Watch returns an API whose requests the server notes.
func (s *Server) Watch(api wire.API) wire.API {
	inner := api.Handler
	api.Handler = wire.HandlerFunc(func(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
		software, _ := r.Conn.Software()
		c, library := s.stateOf(r.Conn), slowproducer.LibraryOf(software)
		s.mu.Lock()
		c.Request(r.Read.Sub(s.start), kmsg.Key(r.Key), library)
		s.mu.Unlock()
		inner.Serve(ctx, r, reply)
	})
	return api
}

// Observe notes the current state of the group.
func (s *Server) Observe(g Group) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.agent.Observe(s.now(), g)
}

// Drain begins to redirect all clients, for at most timeout.
func (s *Server) Drain(timeout time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	s.agent.Drain(now, now+timeout)
}

// Sweep retires the connections whose time has come. It reports whether the agent awaits clients, and whether it has drained.
func (s *Server) Sweep(server *wire.Server) (awaits, drained bool) {
	s.wakeJobs(server)
	s.mu.Lock()
	calm := s.agent.Calm(s.now())
	s.mu.Unlock()
	if calm {
		return false, false
	}
	var open []*Conn
	for _, conn := range server.Open() {
		c := s.stateOf(conn)
		s.retireIfDue(conn, c)
		open = append(open, c)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.agent.Awaits(s.now(), open), s.agent.draining && s.agent.Drained(s.now(), open)
}

// wakeJobs retires the connections whose clients may be waiting for a coordinator that has left.
func (s *Server) wakeJobs(server *wire.Server) {
	s.mu.Lock()
	due := s.agent.BeginWaking(s.now())
	s.mu.Unlock()
	if !due {
		return
	}
	for _, conn := range server.Open() {
		from := Sender{Host: conn.RemoteHost(), Principal: conn.Principal(), ClientID: conn.ClientID()}
		from.Software, from.Version = conn.Software()
		c, busy := s.stateOf(conn), conn.Busy()
		s.mu.Lock()
		wake := c.Wake(s.now(), from, busy)
		s.mu.Unlock()
		if wake {
			conn.Retire()
		}
	}
}

func (s *Server) retireIfDue(conn *wire.Conn, c *Conn) {
	busy := conn.Busy()
	s.mu.Lock()
	due := c.Retire(s.now(), busy)
	s.mu.Unlock()
	if due {
		conn.Retire()
	}
}

// Client is the sender of one request. The zero value is never redirected.
type Client struct {
	server *Server
	conn   *wire.Conn
	state  *Conn
	id     string
}

// Client returns the sender of a request. s may be nil.
func (s *Server) Client(r *wire.Request) Client {
	if s == nil || r.Conn == nil {
		return Client{}
	}
	return Client{s, r.Conn, s.stateOf(r.Conn), r.ClientID}
}

// is asks a question about the client's connection.
func (c Client) is(question func(*Conn, time.Duration) bool) bool {
	if c.server == nil {
		return false
	}
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	return question(c.state, c.server.now())
}

// InRound reports whether a consumer may be redirected at all, which saves asking for each of its partitions.
func (c Client) InRound() bool { return c.is((*Conn).inRound) }

// Leaving reports whether the agent drains, and an error can send the client to another.
func (c Client) Leaving() bool { return c.is((*Conn).leaving) }

// NotCoordinator reports whether a request must get NOT_COORDINATOR.
func (c Client) NotCoordinator(key kmsg.Key) bool {
	return c.is(func(state *Conn, now time.Duration) bool { return state.NotCoordinator(now, key) })
}

// NotLeader reports whether a partition must get NOT_LEADER_OR_FOLLOWER. For a Plain batch, it can block for a second.
func (c Client) NotLeader(ctx context.Context, use Use, p topic.Partition) bool {
	role := "produce"
	if use == Fetch {
		role = "fetch"
	}
	elsewhere := func(p topic.Partition) bool { return c.server.elsewhere(c.conn.Listener(), c.id, role, p) }
	var wait time.Duration
	refuse := c.is(func(state *Conn, now time.Duration) (refuse bool) {
		refuse, wait = state.NotLeader(now, use, p, elsewhere)
		return refuse
	})
	if refuse && use == Plain {
		sched.Pause(ctx, wait)
		c.server.retireIfDue(c.conn, c.state) // sarama has only three retries, so this can't wait for a sweep
	}
	return refuse
}
