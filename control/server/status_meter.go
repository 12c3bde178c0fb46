package server

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

const (
	// maxReported is how many reports of sessions and shares may wait to be written. Agents repeat those that
	// do not fit.
	maxReported = 100_000
	// maxReportedShares is how many shares of one session count. An agent that copies mirrors uses the shares of all its partners.
	maxReportedShares = 4096
	// meterPart is about how many shares one command contains.
	meterPart = 512
)

// meters holds reports of usage that are not written to the state yet. A report contains the totals of a
// session, so only the last one counts. If the leader fails, agents repeat their reports to the next one.
type meters struct {
	mu       sync.Mutex
	reported map[uint64]map[string]*controlpb.ShareMeter // by session and share
	n        int
	wrote    time.Duration // used only by ticks
}

func (m *meters) add(session uint64, reports []*controlpb.ShareMeter) {
	if len(reports) == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reported == nil {
		m.reported = map[uint64]map[string]*controlpb.ShareMeter{}
	}
	of := m.reported[session]
	if of == nil {
		of = map[string]*controlpb.ShareMeter{}
		m.reported[session] = of
	}
	for _, t := range reports[:min(len(reports), maxReportedShares)] {
		if _, again := of[t.GetShare()]; !again {
			if m.n >= maxReported || len(of) >= maxReportedShares {
				continue
			}
			m.n++
		}
		of[t.GetShare()] = &controlpb.ShareMeter{Share: t.GetShare(), Totals: slices.Clone(t.GetTotals()[:min(len(t.GetTotals()), control.MaxMeterCounts)])}
	}
}

// commands removes all reports and returns commands for those that the state does not know.
func (m *meters) commands(known func(session uint64, report *controlpb.ShareMeter) bool) (all []*controlpb.Command) {
	m.mu.Lock()
	reports := m.reported
	m.reported, m.n = nil, 0
	m.mu.Unlock()
	var part *controlpb.MeterCommand
	room := 0
	for _, session := range slices.Sorted(maps.Keys(reports)) {
		of := reports[session]
		maps.DeleteFunc(of, func(_ string, t *controlpb.ShareMeter) bool { return known(session, t) })
		for shares := range slices.Chunk(slices.Sorted(maps.Keys(of)), control.MaxMetered) { // the state ignores further shares of a report
			if room < len(shares) {
				part, room = &controlpb.MeterCommand{}, meterPart
				all = append(all, &controlpb.Command{Op: &controlpb.Command_Meter{Meter: part}})
			}
			x := &controlpb.SessionMeter{Session: session}
			for _, share := range shares {
				x.Shares = append(x.Shares, of[share])
			}
			part.Metered = append(part.Metered, x)
			room -= len(shares)
		}
	}
	return all
}

// flushMeters writes reports once per interval. An idle cluster writes nothing.
func (s *service) flushMeters(ctx context.Context) error {
	now := s.now()
	if now-s.meters.wrote < s.config.MeterInterval {
		return nil
	}
	s.meters.wrote = now
	return s.writeMeters(ctx)
}

func (s *service) writeMeters(ctx context.Context) error {
	if err := s.auditing.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("wait to write usage reports: %w", err)
	}
	defer s.auditing.Release(1)
	news := s.meters.commands(func(session uint64, report *controlpb.ShareMeter) (known bool) {
		s.node.Peek(func(st *control.State) { known = st.Metered(session, report) })
		return known
	})
	for _, c := range news {
		if _, err := s.node.Propose(ctx, c); err != nil {
			return fmt.Errorf("write usage reports (agents will repeat them): %w", err)
		}
	}
	return nil
}

// Meter returns the usage of shares, and how much is stored.
func (s *service) Meter(ctx context.Context, r *controlpb.MeterRequest) (answer *controlpb.MeterResponse, err error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if r.GetSpanMs() <= 0 {
		return nil, fmt.Errorf("%w: the span %d ms is not positive", errInvalid, r.GetSpanMs())
	}
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		answer = st.MeterInParts(s.node.Now(), r.GetSpanMs(), visited)
	})
	if err != nil {
		return nil, err
	}
	meterFor(rights, answer)
	return answer, nil
}
