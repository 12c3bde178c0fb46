package server

import (
	"context"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/control/internal/schemacheck"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// parsers share out the leader's time and memory for parsing schemas. Each group has one request in progress, whose steps queue with
// those of other groups. The groups of a pool take one place in that queue.
type parsers struct {
	groups, pools *fair.Gate
	running       *semaphore.Weighted
	subjects      *fair.Gate // a caller's registrations for one subject would overtake each other while they wait for the log
	cache         *schemacheck.Cache
}

// newParsers leaves three quarters of the processors to commits.
func newParsers() parsers {
	return parsers{
		groups: fair.NewGate(1), pools: fair.NewGate(1), running: semaphore.NewWeighted(int64(max(1, runtime.GOMAXPROCS(0)/4))),
		subjects: fair.NewGate(1), cache: schemacheck.NewCache(schemacheck.MaxCachedBytes),
	}
}

func (p parsers) run(ctx context.Context, work func() error) error {
	if err := p.running.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.running.Release(1)
	return work()
}

// pool names the account that pays for the caller's parsing.
func (c schemaCall) pool() string {
	pool := queueOf(c.who)
	c.node.Peek(func(st *control.State) {
		if share := st.Sponsor(c.who.Group); share != "" {
			pool = "share " + share
		}
	})
	return pool
}

// parsing runs a request that parses, when it is the caller's turn.
func (c schemaCall) parsing(ctx context.Context, request func(schemacheck.Step) error) error {
	leave, err := c.parsers.groups.Enter(fair.With(ctx, queueOf(c.who)), 1)
	if err != nil {
		return err
	}
	defer leave()
	pool := c.pool()
	return request(func(work func() error) error {
		leave, err := c.parsers.pools.Enter(fair.With(ctx, pool), 1)
		if err != nil {
			return err
		}
		defer leave()
		return c.parsers.run(ctx, work)
	})
}

// runComparisons finds the breaks of the schemas that records and copies give to topics, until the term ends.
func (s *service) runComparisons(ctx context.Context) {
	for ctx.Err() == nil {
		var unread []registry.Unread
		s.read(func(st *control.State, visited func(int)) { unread = st.Registry().Unread(visited) })
		wait := s.config.Tick
		for _, u := range unread {
			switch err := s.compare(ctx, u); {
			case err == nil:
				wait = time.Second / schemaChanges
			case ctx.Err() == nil && schema.CodeOf(err) != schema.NoSubject: // which means that the topic was just deleted
				s.log.Warn("a schema was not compared with the earlier ones of its topic, trying again", "topic", u.Topic.Name, "error", err)
			}
		}
		sched.Pause(ctx, wait)
	}
}

func (s *service) compare(ctx context.Context, u registry.Unread) error {
	_, err := s.recoverPanic("CompareSchemas", func() (any, error) {
		selecting := func() (filters []*mirrorpb.Filter) {
			s.node.Peek(func(st *control.State) { filters = st.Registry().Selecting(u.Topic) })
			return filters
		}
		var command *controlpb.SchemasCommand
		used := selecting()
		if err := s.parsers.run(ctx, func() error { command = schemacheck.Read(u, used); return nil }); err != nil {
			return nil, err
		}
		err := s.proposeSchemas(ctx, command, nil)
		if err != nil || slices.EqualFunc(selecting(), used, func(a, b *mirrorpb.Filter) bool { return proto.Equal(a, b) }) {
			return nil, err
		}
		// The words are those of an old filter. New ones wait for the next round, or a filter that keeps changing would stop all shares.
		return nil, s.proposeSchemas(ctx, &controlpb.SchemasCommand{TopicId: command.GetTopicId(), Op: command.GetOp()}, nil)
	})
	return err
}
