// Package schemacopy copies schemas from an outside registry to the topics whose records name them. It also reads them for the filters of
// mirrors.
//
// # Guarantees
//
//   - It only reads the registry. A schema reaches the control plane only if one of its subjects may leave for that topic, or if such a
//     schema refers to it.
//   - It compares all ids that were copied before at its start and after each fault, and a few of them before it copies and every 10 s.
//   - While the registry is away, has none of these ids or has another schema under one, nothing is copied or marked as missing.
//   - The faults that it reports name no address, login, subject or topic, because other accounts may read them. The log has the details.
package schemacopy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/source"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Control is the part of the control plane that takes copies.
type Control interface {
	PollRegistries(context.Context, *controlpb.PollRegistriesRequest) ([]*controlpb.TopicSchemas, error)
	CopySchema(context.Context, *controlpb.CopySchemaRequest) error
	FindSchema(context.Context, *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error)
}

const (
	pollInterval = time.Second
	// probeInterval is how often a registry is checked if there is nothing to copy, and the longest pause after a fault.
	probeInterval = 10 * time.Second
	// retryInterval is how long it is remembered that a schema is missing or unfit.
	retryInterval = time.Minute
	// lagTime is how long a registry must lack a schema before that is believed. Confluent's secondary nodes answer from a cache that lags.
	lagTime = 10 * time.Second
)

// Copier copies from one registry.
type Copier struct {
	name        string
	registry    *outside
	control     Control
	log         *slog.Logger
	rate        *wire.RateLog
	reported    atomic.Value          // a string: what polls say is wrong
	doubt       atomic.Pointer[fault] // see Doubt
	failing     atomic.Pointer[fault] // broken, for Values
	differences atomic.Uint64         // how often a doubt was raised

	// Only round uses the rest.
	trusted   bool // all known ids were compared, and nothing has failed since
	broken    *fault
	nextProbe time.Time
	pause     time.Duration // after the last failure
	known     knownIDs
	tried     map[want]attempt
	marks     *rate.Limiter
	imports   map[string]*importJob // by topic id
}

// fault is something that is wrong with the registry, or with one of its schemas.
type fault struct {
	public string
	cause  error // for the log; may be nil
	unfit  bool  // it is about one schema, and will be the same at the next try
}

func (f *fault) Error() string {
	if f.cause == nil {
		return f.public
	}
	return fmt.Sprintf("%s: %v", f.public, f.cause)
}

func faultOf(err error) *fault {
	f, _ := errors.AsType[*fault](err)
	return f
}

// New returns a copier for the registry that topics know by this name.
func New(name string, from *source.Registry, control Control, log *slog.Logger) *Copier {
	log = log.With("registry", name)
	c := &Copier{
		name: name, registry: newOutside(from), control: control, log: log, rate: wire.NewRateLog(log, 10*time.Minute),
		marks: rate.NewLimiter(marksPerSecond, marksAtOnce),
	}
	c.reported.Store("")
	c.doubt.Store(errUncompared)
	return c
}

var errUncompared = &fault{public: "the agent has not yet compared the registry with the schemas that were copied: see its log"}

// Doubt returns why new records may mean other schemas by their ids than those that were copied, or nil. A registry that is away raises
// no doubt, and ends none that a difference has raised.
func (c *Copier) Doubt() error {
	if f := c.doubt.Load(); f != nil {
		return errors.New(f.public)
	}
	return nil
}

// Run copies until ctx ends. Polls go on while a round waits for the registry, or the control plane would miss this agent.
func (c *Copier) Run(ctx context.Context) {
	defer c.registry.client.CloseIdleConnections()
	var working sync.WaitGroup
	defer working.Wait()
	var busy atomic.Bool
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for ctx.Err() == nil {
		idle := !busy.Load() // before the poll, whose answer would otherwise lack the round's work
		topics, err := c.poll(ctx, false)
		if err != nil && ctx.Err() == nil {
			c.rate.Warn("poll", "cannot ask which schemas to copy, retrying", "error", err)
		} else if err == nil && idle {
			busy.Store(true)
			working.Go(func() {
				defer busy.Store(false)
				c.round(ctx, topics)
			})
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

func (c *Copier) poll(ctx context.Context, all bool) ([]*controlpb.TopicSchemas, error) {
	return c.control.PollRegistries(ctx, &controlpb.PollRegistriesRequest{Faults: map[string]string{c.name: c.reported.Load().(string)}, All: all})
}

// round does what is due, and notes what to report.
func (c *Copier) round(ctx context.Context, topics []*controlpb.TopicSchemas) {
	wants, imports := c.dueWants(topics), c.dueImports(topics)
	defer func() { c.reported.Store(c.trouble()) }()
	if time.Now().Before(c.nextProbe) && (c.pause > 0 || len(wants)+len(imports) == 0) {
		return
	}
	err := c.compare(ctx)
	if err != nil {
		clear(c.tried) // a registry that comes back may lag, so the time for which it has lacked a schema begins again
	} else {
		if c.broken != nil {
			c.log.Info("the outside registry works again")
		}
		c.trusted, c.broken = true, nil
		c.failing.Store(nil)
		c.doubt.Store(nil)
		err = c.copyWanted(ctx, wants)
	}
	if err == nil {
		err = c.advance(ctx, imports)
	}
	if err == nil || ctx.Err() != nil {
		c.pause, c.nextProbe = 0, time.Now().Add(probeInterval)
		return
	}
	key := "control"
	if f := faultOf(err); f != nil {
		c.trusted, c.broken, key = false, f, f.public
		c.failing.Store(f)
		c.doubt.CompareAndSwap(errUncompared, nil)
	}
	c.rate.Warn(key, "cannot copy from the outside registry, retrying", "error", err)
	c.pause = min(c.pause+pollInterval/2, probeInterval)
	c.nextProbe = time.Now().Add(c.pause)
}

// trouble returns what is wrong with the registry, or else with one of the schemas to copy.
func (c *Copier) trouble() (text string) {
	if c.broken != nil {
		return c.broken.public
	}
	for _, a := range c.tried {
		text = max(text, a.trouble)
	}
	for _, job := range c.imports {
		text = max(text, job.trouble)
	}
	return text
}
