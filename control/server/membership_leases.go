package server

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
)

// leases holds the leases of active sessions, as times on the leader's monotonic clock, and what their agents report for status. Both
// are only in memory: an election gives every session a new lease, and agents report again.
type leases struct {
	length time.Duration

	mu    sync.Mutex
	until map[uint64]time.Duration

	reports map[uint64]agentReport
}

// agentReport is what an agent's last heartbeat says is wrong.
type agentReport struct {
	faults       []*controlpb.ShareFault
	held         []*controlpb.HeldProducer
	certificates []expiry.Certificate
	quotas       []string // that make its clients wait

	triedStandby  bool // it has tried the second buckets of its shares
	oneRegion     bool // it has no address of the standby's control nodes
	standbyFaults []*controlpb.ShareFault
}

func newLeases(length time.Duration) *leases {
	return &leases{length: length, until: map[uint64]time.Duration{}, reports: map[uint64]agentReport{}}
}

// reset starts a term with leases for the given sessions only.
func (l *leases) reset(sessions []uint64, now time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.until)
	clear(l.reports)
	for _, s := range sessions {
		l.until[s] = now + l.length
	}
}

// grant starts or renews a lease.
func (l *leases) grant(session uint64, now time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.until[session] = now + l.length
}

// drop removes the lease of a session that has ended.
func (l *leases) drop(session uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.until, session)
	delete(l.reports, session)
}

// report replaces the report of an agent. It ignores a session without a lease.
func (l *leases) report(session uint64, r agentReport) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, lives := l.until[session]; lives && (r.triedStandby || len(r.faults)+len(r.held)+len(r.certificates)+len(r.quotas) > 0) {
		l.reports[session] = r
	} else {
		delete(l.reports, session)
	}
}

// reported returns the reports of agents, by session.
func (l *leases) reported() map[uint64]agentReport {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.reports)
}

// expired returns the sessions with an expired lease, in order. They stay until drop.
func (l *leases) expired(now time.Duration) []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []uint64
	for s, until := range l.until {
		if until <= now {
			out = append(out, s)
		}
	}
	slices.Sort(out)
	return out
}
