package mirrors

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// Start says where mirrors begin. The zero value says nothing, so a new mirror begins where its source does.
type Start struct {
	given    bool
	at       time.Time // zero: the beginning
	relative bool      // to the present, so that a repeated command names a later time
	ago      time.Duration
}

// StartAt returns the start at a time.
func StartAt(at time.Time) Start { return Start{given: true, at: at} }

// ParseStart parses the value of a flag.
func ParseStart(o *cli.Operator, flag, text string) (Start, error) {
	p, err := records.ParsePosition(flag, text)
	switch p = p.Meant(0, flag, o.Err); {
	case err != nil || !p.Timed:
		err = errors.New("write beginning, end, a time such as 2026-11-24T12:00:00Z or 2026-11-24, or a duration ago such as 8h or 7d")
	case p.Timestamp == records.Earliest:
		return Start{given: true}, nil
	case p.Timestamp == records.Latest:
		return Start{given: true, at: time.Now().UTC(), relative: true}, nil
	case p.Timestamp > time.Now().UnixMilli():
		err = errors.New("that is in the future, and a mirror can't wait for it: write end, or an earlier time")
	default:
		ago, notDuration := units.ParseDuration(strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(text), "-"), " ago"))
		return Start{given: true, at: time.UnixMilli(p.Timestamp).UTC(), relative: notDuration == nil, ago: ago}, nil
	}
	return Start{}, usage.Error{Err: fmt.Errorf("--%s %q: %w", flag, text, err)}
}

// Given reports whether somebody has chosen the start, even if it is the beginning.
func (s Start) Given() bool { return s.given }

// Time returns the time of the start. It is zero for the beginning.
func (s Start) Time() time.Time { return s.at }

// Fixed reports whether the start is a date or a time of day.
func (s Start) Fixed() bool { return !s.at.IsZero() && !s.relative }

func (s Start) isEnd() bool { return s.relative && s.ago == 0 }

// Millis returns the start as the control plane takes it.
func (s Start) Millis() int64 {
	switch {
	case s.isEnd():
		return mirroring.StartNow
	case s.at.IsZero():
		return 0
	}
	return s.at.UnixMilli()
}

func (s Start) String() string {
	if s.isEnd() {
		return "its present end"
	}
	return "its first record from " + s.at.Format(time.RFC3339) + " or later"
}

// IsLater reports whether a mirror that exists must lose records to have the start. An earlier start is an error.
func (s Start) IsLater(name string, m *mirrorpb.Mirror) (bool, error) {
	// A relative start counts from when the mirror was created, so that its command can be repeated.
	const planningTime = 10 * time.Minute
	has := time.UnixMilli(m.GetStart())
	moved := time.UnixMilli(m.GetCreated()).Add(-s.ago).Sub(has).Abs()
	repeated := s.relative && (moved == 0 || (!s.isEnd() && moved < planningTime))
	switch {
	case !s.given || repeated || s.Millis() == m.GetStart():
		return false, nil
	case m.GetStart() != 0 && !s.isEnd() && s.at.Before(has):
		return false, fmt.Errorf("mirror %s starts at %s, and an earlier start needs a new mirror", name, words.Minute(has))
	}
	return true, nil
}

// planStarts gives the new mirrors their start. It refuses to take an existing mirror for one that starts later, because a new reader would
// get the earlier records. With a Reader, the caller changes the start.
func (p *Plan) planStarts(c *Cluster) error {
	start := p.order.Start
	for _, m := range p.mirrors {
		if !m.exists {
			if m.Start = start.Millis(); m.GetStart() != 0 && c.compacts(m) {
				p.note("%s is compacted, and its mirror will lack every key that isn't written again after the start: readers can't build the whole table from it", m.source())
			}
			continue
		}
		if p.order.Reader != "" {
			continue
		}
		if later, err := start.IsLater(m.GetTopic(), c.mirrors[m.GetTopic()].GetMirror()); err != nil {
			return fmt.Errorf("%w: choose another name or share", err)
		} else if later {
			return fmt.Errorf("mirror %s exists already without that start, so it may have earlier records of %s: to use it as it is, leave out the start. Otherwise choose another share", m.GetTopic(), m.source())
		}
	}
	return nil
}

// StartLike makes the plan's only mirror begin where an earlier one did.
func (p *Plan) StartLike(starts []int64, start int64) {
	p.mirrors[0].Starts, p.mirrors[0].Start = starts, start
}

// noteStarts says which part of their sources' history the new mirrors get.
func (p *Plan) noteStarts() {
	for _, m := range p.mirrors {
		switch ms := m.GetSettings().GetRetentionMs(); {
		case m.exists:
		case m.GetStart() != 0:
			p.note("%s gets nothing of %s before %s", m.GetTopic(), m.source(), p.order.Start)
		case ms > 0:
			p.note("retention counts from the copy, so readers first get the whole history for %s (--start leaves it out)", overview.Duration(time.Duration(ms)*time.Millisecond))
		}
	}
}
