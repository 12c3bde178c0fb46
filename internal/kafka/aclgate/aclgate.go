// Package aclgate applies the ACLs of an agent's group to the requests that the agent answers itself. The control plane checks all others.
//
// # Guarantees
//
//   - While the authorizer is off, a request pays for one atomic load.
//   - In the mode shadow nothing is denied or hidden.
//   - Before it denies something, the gate asks once for each request whether the policy has changed. Check blocks meanwhile.
//   - The gate keeps its policy until it gets another, however long the control plane is away.
//
// # Metrics
//
//	isthmus_acl_mode                              0 off, 1 shadow, 2 on
//	isthmus_acl_acls                              ACLs that the agent has
//	isthmus_acl_denials_total{mode,resource_type} operations that the agent denied (on), or would have denied (shadow)
package aclgate

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Gate checks requests. It is safe for concurrent use. A nil Gate allows everything.
type Gate struct {
	// CatchUp returns when Set has got all changes before a time, or when the control plane doesn't answer. Set it before the first
	// request. It may be nil.
	CatchUp func(ctx context.Context, since time.Time)

	policy atomic.Pointer[acl.Policy]
	log    *slog.Logger
	rate   *wire.RateLog
	denied *prometheus.CounterVec

	mu      sync.Mutex
	denials acl.Denials // since the last TakeDenials
}

// New returns a gate that is off.
func New(log *slog.Logger, r prometheus.Registerer) (*Gate, error) {
	g := &Gate{log: log, rate: wire.NewRateLog(log, time.Minute), denied: NewDenialCounter("isthmus_acl_denials_total")}
	g.policy.Store(&acl.Policy{})
	return g, errors.Join(r.Register(g.denied),
		r.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "isthmus_acl_mode", Help: "The mode of the group's authorizer: 0 off, 1 shadow, 2 on."},
			func() float64 { return float64(g.Mode()) })),
		r.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "isthmus_acl_acls", Help: "ACLs of the agent's group."},
			func() float64 { return float64(len(g.policy.Load().ACLs())) })))
}

// NewDenialCounter returns a counter by mode and type of resource. Its series begin at 0, so that rates show the first denial.
func NewDenialCounter(name string) *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: name, Help: "Operations that the ACLs don't allow, by the authorizer's mode. Only the mode on denies them.",
	}, []string{"mode", "resource_type"})
	for t := acl.Topic; t <= acl.TransactionalID; t++ {
		c.WithLabelValues(acl.Shadow.String(), t.String())
		c.WithLabelValues(acl.On.String(), t.String())
	}
	return c
}

// Set replaces the policy. It applies to requests that begin afterwards.
func (g *Gate) Set(p acl.Policy) {
	if old := g.policy.Swap(&p); old.Mode != p.Mode {
		g.log.Info("the authorizer has a new mode", "mode", p.Mode.String(), "acls", len(p.ACLs()), "super_users", len(p.SuperUsers()))
	}
}

// Mode is the mode of the current policy.
func (g *Gate) Mode() acl.Mode {
	if g == nil {
		return acl.Off
	}
	return g.policy.Load().Mode
}

// TakeDenials returns the denials since its last call.
func (g *Gate) TakeDenials() []acl.Denial {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.denials.Take()
}

// Client is the sender of a request, under the policy of that moment. Its zero value may do everything.
type Client struct {
	gate   *Gate
	mode   acl.Mode
	byHost bool
	id     string
	client acl.Client
	read   time.Time // of the request; zero once the gate has caught up with it
}

// Client returns the sender of a request.
func (g *Gate) Client(r *wire.Request) Client {
	if g == nil {
		return Client{}
	}
	if g.Mode() == acl.Off {
		return Client{}
	}
	principal, host := acl.Anonymous, ""
	if r.Conn != nil {
		principal, host = r.Conn.Principal(), r.Conn.RemoteHost()
	}
	c := g.client(r.ClientID, principal, host)
	c.read = r.Read
	return c
}

// HTTPClient returns the sender of an HTTP request.
func (g *Gate) HTTPClient(r *wire.HTTPRequest) Client {
	if g.Mode() == acl.Off {
		return Client{}
	}
	c := g.client("HTTP", r.Principal, r.RemoteHost)
	c.read = r.Read
	return c
}

func (g *Gate) client(id, principal, host string) Client {
	p := g.policy.Load()
	return Client{gate: g, mode: p.Mode, byHost: p.NamesHosts(), id: id, client: p.Client(principal, host)}
}

// Key is equal for clients that may do the same, and so may share a response.
type Key struct{ principal, host string }

// Key returns the client's Key.
func (c *Client) Key() Key {
	if !c.byHost {
		return Key{principal: c.client.Principal}
	}
	return Key{c.client.Principal, c.client.Host}
}

// Check returns nil if the client may do something, and otherwise what is denied. It reports the denial, also in the mode shadow. The
// handler logs a denial that it gets.
func (c *Client) Check(op acl.Operation, r acl.Resource) *acl.Attempt {
	if c.Passes(op, r) {
		return nil
	}
	g := c.gate
	if c.CatchUp() {
		return c.Check(op, r)
	}
	a := acl.Attempt{Principal: c.client.Principal, Operation: op, Resource: r}
	g.denied.WithLabelValues(c.mode.String(), r.Type.String()).Inc()
	g.mu.Lock()
	first := g.denials.Add(acl.Denial{Attempt: a, Host: c.client.Host})
	g.mu.Unlock()
	if c.mode == acl.On {
		return &a
	}
	if first {
		g.rate.Log(slog.LevelInfo, a.Refusal(), "the authorizer would deny a request",
			"principal", a.Principal, "client_id", c.id[:min(len(c.id), 256)], "remote", c.client.Host, "operation", op.String(), "about", r.String())
	}
	return nil
}

// CatchUp gets the newest policy before a denial, once for each request, and reports whether it did. Clients don't retry a denial, and
// somebody may just have created the ACL at another agent.
func (c *Client) CatchUp() bool {
	if c.mode != acl.On || c.gate.CatchUp == nil || c.read.IsZero() {
		return false
	}
	c.gate.CatchUp(context.Background(), c.read)
	*c = c.gate.client(c.id, c.client.Principal, c.client.Host)
	return true
}

// MayOnAnyTopic reports whether there is a topic name with which the client may do something.
func (c *Client) MayOnAnyTopic(op acl.Operation) bool {
	if c.mode != acl.On || c.client.DecideAny(op, acl.Topic).Allowed {
		return true
	}
	return op == acl.Describe && slices.ContainsFunc([]acl.Operation{acl.Read, acl.Write, acl.Delete, acl.Alter}, c.MayOnAnyTopic)
}

// Passes reports whether Check would have nothing to report.
func (c *Client) Passes(op acl.Operation, r acl.Resource) bool {
	return c.mode == acl.Off || c.client.Permits(op, r).Allowed
}

// Sees reports whether a list shows a topic to the client. Leaving one out is no denial: the client didn't ask for it.
func (c *Client) Sees(topic string) bool {
	return c.mode != acl.On || c.client.Decide(acl.Describe, acl.OnTopic(topic)).Allowed
}
