package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Process copies from whichever bucket of a pair is active to the other.
type Process struct {
	config Config
	sides  [2]side
	m      *metrics

	mu      sync.Mutex
	session *session      // nil: it doesn't copy
	fault   error         // why not
	fresh   time.Duration // see session.fresh
}

// New returns a process for a cluster's two buckets, in any order.
func New(config Config, a, b Bucket) *Process {
	config.Limits = cmp.Or(config.Limits, DefaultLimits())
	return &Process{
		config: config, sides: [2]side{config.sideOf(a), config.sideOf(b)}, m: newMetrics(),
		fault: errors.New("the process has yet to read the buckets"), fresh: config.Sched.Now(),
	}
}

// Run copies until ctx ends. No error ends it, since each may pass or be repaired.
func (p *Process) Run(ctx context.Context) {
	for ctx.Err() == nil {
		pause := time.Second
		if err := p.copyOnce(ctx); !isChange(err) {
			pause = report.Interval
		}
		sched.Sleep(ctx, p.config.Sched, pause)
	}
}

// isChange reports whether a session has ended without a fault.
func isChange(err error) bool { return errors.Is(err, errSuperseded) || errors.Is(err, errMoved) }

// copyOnce finds out which bucket is active, and copies until that or a share's bucket changes.
func (p *Process) copyOnce(ctx context.Context) error {
	var claims [2]raft.Claimed
	var failed [2]error
	for i, b := range p.sides {
		if claims[i], failed[i] = b.Claims(ctx); failed[i] != nil {
			failed[i] = fmt.Errorf("read the claims in %s: %w", b.Name, failed[i])
		}
	}
	active, err := 0, cmp.Or(failed[0], failed[1])
	if err == nil {
		active, err = raft.Active(claims[0], claims[1])
	}
	if err == nil {
		meta := base.Meta{Cluster: p.config.Cluster, ClusterID: claims[active].ClusterID, Incarnation: claims[active].Begun}
		s := newSession(newCopier(&p.config, meta, p.sides[active], p.sides[1-active], p.m), claims[1-active])
		if err = s.begin(ctx); err == nil {
			s.leftovers = leftoversIn(s.from, claims[active], s.state)
			p.set(s, nil)
			err = s.run(ctx)
		}
		err = errors.Join(err, s.close())
	}
	if ctx.Err() != nil {
		return err
	}
	p.set(nil, err)
	if !errors.Is(err, errUnpaired) && !errors.Is(err, raft.ErrOtherCluster) && !isChange(err) {
		p.reportFault(ctx, claims, err)
	}
	return err
}

// set notes that a session has begun, or why there is none.
func (p *Process) set(s *session, fault error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s != nil {
		p.config.Logger.Info("copying", "from", s.from.Name, "to", s.to.Name, "incarnation", s.meta.Incarnation)
	} else if p.fault == nil || p.fault.Error() != fault.Error() {
		p.config.Logger.Warn("not copying, trying again", "error", fault)
	}
	if p.session != nil {
		p.fresh = max(p.fresh, p.session.freshAt())
	}
	p.session, p.fault = s, fault
}

// reportFault tells the leaders that may run why nothing is copied.
func (p *Process) reportFault(ctx context.Context, claims [2]raft.Claimed, fault error) {
	for i, c := range claims {
		if c.Begun == 0 || c.Copy {
			continue
		}
		r := &report.Report{
			ClusterID: c.ClusterID, Incarnation: c.Begun, Standby: p.sides[1-i].url, Rules: control.Rules, Faults: []string{shorten(fault.Error())},
			LateKept: c.Begun > 1,
		}
		if err := report.Write(ctx, p.sides[i].store, p.config.Cluster, r); err != nil && ctx.Err() == nil {
			p.config.Logger.Warn("cannot report to the cluster", "bucket", p.sides[i].Name, "error", err)
		}
	}
}

// Faults says why the copy doesn't advance, or what it lacks.
func (p *Process) Faults() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.session == nil {
		return []string{p.fault.Error()}
	}
	return p.session.describe().Faults
}

// Ready returns nil if the process keeps a whole copy without a fault, and otherwise what it waits for.
func (p *Process) Ready() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.session == nil {
		return p.fault
	}
	r := p.session.describe()
	if r.Index == 0 {
		r.Faults = slices.Concat(r.Faults, []string{"the first copy is not whole yet"})
	}
	if len(r.Faults) > 0 {
		return errors.New(r.Faults[0])
	}
	return nil
}

func (p *Process) lag() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	fresh := p.fresh
	if p.session != nil {
		fresh = max(fresh, p.session.freshAt())
	}
	return p.config.Sched.Now() - fresh
}
