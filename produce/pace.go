package produce

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// A client without linger sends all five of its requests right after it gets its answers. Its later records wait in the client until the
// next answers, and then wait again for another segment. So the agent paces the client: answers ask it to pause until shortly before the
// next segment is sealed. The client's records then reach that segment, and no upload is added. The pause is sent as throttle_time_ms. It
// is only a hint, because the agent keeps reading.

// pace is the state that decides whether answers ask a connection's client to pause, and for how long.
type pace struct {
	share  string        // the share of the connection's first batch
	unfit  bool          // never ask the client to pause: that could delay a transaction, or a batch for another share
	streak int           // how often in a row the client has waited at its limit of requests, when a pause would have helped
	until  time.Duration // answers ask for pauses until this time
	lag    time.Duration // how late the client's next request comes: its round trip time, and more if the client is busy
}

// paceIntervals is for how many flush intervals a client is asked to pause after it has last reached its limit of requests in flight.
const paceIntervals = 50

// decidePace decides whether answers ask the client to pause until the next segment is due. It tells the writer through Batch.Punctual.
//
// Only Java's client is known to fill its batches during a pause. librdkafka ignores pauses, and franz-go holds back requests that it has
// built already. A client with a backlog gains nothing, and would lose throughput if it missed a segment.
func (f *flow) decidePace(now time.Duration, batches []*Batch) {
	if !f.cfg.Pace || f.library != slowproducer.Java {
		return
	}
	p, s := &f.pace, &f.stall
	for _, b := range batches {
		p.unfit = p.unfit || b.Share != p.share || b.Bytes.IsTransactional()
	}
	hasBacklog := s.open && s.bunched(f.cfg) && !s.caughtUp
	bunchedAgain := s.bunched(f.cfg) && p.streak > 0
	switch {
	case p.unfit || f.limit != window || hasBacklog:
		p.streak, p.until = 0, 0
	case !s.open:
	// Pauses begin only when the client reaches its limit of requests twice in a row. The first time serves to measure pace.lag.
	case now < p.until || bunchedAgain:
		p.streak, p.until = 0, now+paceIntervals*f.cfg.FlushInterval
	case s.bunched(f.cfg):
		p.streak++
	default:
		p.streak = 0
	}
	for _, b := range batches {
		b.Punctual = now < p.until
	}
}

// resumed records the delay of a client's next request after an answer and the pause that it asked for. The estimate rises to a longer
// delay at once, and falls slowly.
func (p *pace) resumed(lag time.Duration, cfg *Config) {
	p.lag = min(max(lag, p.lag*3/4), cfg.FlushInterval)
}

// paceLead is how long before the next segment is sealed a pause ends: enough for five requests at Java's default linger of 5 ms.
const paceLead = 25 * time.Millisecond

// pause returns how long an answer asks the client to pause. next is the time until the next segment is sealed, or 0 if that is unknown.
func (p *pace) pause(now, next time.Duration, cfg *Config) time.Duration {
	if now >= p.until {
		return 0
	}
	return max(min(next, cfg.FlushInterval)-paceLead-p.lag, 0).Truncate(time.Millisecond)
}
