package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// The state enforces the budgets for stored data. This file enforces those for a group's load on a node: logins, rows and streams. They are
// kept only in memory.

// Budgets reports how much of their budgets groups use.
func (s *service) Budgets(ctx context.Context, r *controlpb.BudgetsRequest) (*controlpb.BudgetsResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if r.GetGroup() != "" && !rights.SeesGroup(r.GetGroup()) {
		return nil, errNoRight(rights, fmt.Sprintf("admin or view, or member %.80s", r.GetGroup()))
	}
	answer := &controlpb.BudgetsResponse{}
	s.read(func(st *control.State, visited func(int)) {
		groups := []string{r.GetGroup()}
		if r.GetGroup() == "" {
			groups = slices.DeleteFunc(st.AgentGroupNames(), func(group string) bool { return !rights.SeesGroup(group) })
		}
		for _, group := range groups {
			all := st.GroupBudgets(group)
			answer.Budgets = append(answer.Budgets, all...)
			visited(len(all))
		}
	})
	return answer, nil
}

// limiters holds a rate limiter for each name. The zero value is ready to use.
type limiters struct {
	mu    sync.Mutex
	all   map[string]*rate.Limiter
	swept int // how many were left after the last sweep
}

// get returns the limiter of a name, with a rate per second and a burst.
func (l *limiters) get(now time.Time, name string, perSecond float64, burst int) *rate.Limiter {
	l.mu.Lock()
	defer l.mu.Unlock()
	x := l.all[name]
	if x != nil {
		x.SetLimitAt(now, rate.Limit(perSecond))
		x.SetBurstAt(now, burst)
		return x
	}
	if len(l.all) >= 2*l.swept {
		kept := map[string]*rate.Limiter{}
		for name, x := range l.all {
			if x.TokensAt(now) < float64(x.Burst()) { // a full one is the same as a new one
				kept[name] = x
			}
		}
		l.all, l.swept = kept, len(kept)+1
	}
	l.all[name] = rate.NewLimiter(rate.Limit(perSecond), burst)
	return l.all[name]
}

// A binding may have two logins for each agent that it admits, as a burst and again in every loginPeriod, but at least leastLogins. The
// period matches how long the state keeps ended sessions by default.
const (
	loginPeriod = 10 * time.Minute
	leastLogins = 600
)

// countLogin refuses a login of a binding that has had too many. Each is written to the log and the audit, and leaves a session.
func (s *service) countLogin(who access.Caller) error {
	if who.Binding == "" {
		return nil // the cluster is open, so the caller is an operator too
	}
	agents := int64(0)
	s.node.Peek(func(st *control.State) {
		b, _ := st.Binding(who.Binding)
		if agents = st.MaxAgents(b); agents == 0 || agents > int64(st.Limits().MaxSessions) {
			agents = int64(st.Limits().MaxSessions)
		}
	})
	most, now := max(2*agents, leastLogins), time.Now()
	if s.loginRates.get(now, who.Binding, float64(most)/loginPeriod.Seconds(), int(most)).AllowN(now, 1) {
		return nil
	}
	return fmt.Errorf("%w: binding %q has had %d logins in %v, which is its limit: look for an agent that keeps restarting", errBudget, who.Binding, most, loginPeriod)
}

// awaitRows waits until the group's rate limit allows the rows of a commit. A perSecond of 0 means no limit.
func (s *service) awaitRows(ctx context.Context, group string, perSecond int64, r *controlpb.CommitRequest) error {
	if perSecond == 0 {
		return nil
	}
	rows := max(segment.CountRows(r.GetManifest()), 1) // a commit without rows gets into the log, too
	burst := int(min(max(perSecond, segment.MaxRows), 1<<30))
	if err := s.rowRates.get(time.Now(), group, float64(perSecond), burst).WaitN(ctx, rows); err != nil {
		return fmt.Errorf("%w: %s: %w", errBudget, limittext.OverBudget(group, "rows", perSecond, "group %q sends too many rows a second", group), err)
	}
	return nil
}

// An agent has a stream for commits and one for a watch. Those of a lost connection stay until this node notices that.
const streamsPerAgent, spareStreams = 8, 32

// streams counts the open streams of each group. Each watch makes every commit cost more.
type streams struct {
	mu   sync.Mutex
	open map[string]int
}

// begin counts a stream of a group with the given number of agents, or refuses it.
func (x *streams) begin(group string, agents int) (end func(), err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if most := agents*streamsPerAgent + spareStreams; x.open[group] >= most {
		return nil, fmt.Errorf("%w: group %q has %d streams open, which is the limit for its %d agents", errBudget, group, most, agents)
	}
	if x.open == nil {
		x.open = map[string]int{}
	}
	x.open[group]++
	return func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		if x.open[group]--; x.open[group] == 0 {
			delete(x.open, group)
		}
	}, nil
}

// beginStream counts a stream of an agent until end is called.
func (s *service) beginStream(who access.Caller) (end func(), err error) {
	if who.Binding == "" || who.Group == "" { // an operator
		return func() {}, nil
	}
	agents := 0
	s.node.Peek(func(st *control.State) { agents = int(st.Agents(who.Group)) })
	return s.streams.begin(who.Group, agents)
}
