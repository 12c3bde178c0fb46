package produce

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// A client without linger uses up its five requests right after its answers. Its later records wait in the client until the next
// answers, and then for another segment. So answers ask it to pause until shortly before the next segment is sealed. Its records reach
// that segment, and no upload is added. The pause is throttle_time_ms. It is only a hint, because the agent keeps reading.

// pace is the state of a connection's pauses.
type pace struct {
	share  string        // of the first batch
	unfit  bool          // a pause could delay a transaction, or a batch for a share with another schedule
	streak int           // stalls in a row that a pause would have shortened
	until  time.Duration // answers ask for pauses until then
	lag    time.Duration // how late the client's next request comes: its round trip, and more if it is busy
}

// paceIntervals is for how many flush intervals a client is paced after it has last reached its limit.
const paceIntervals = 50

// decidePace decides whether the client is paced, and tells the writer through the batches.
//
// Only Java's client is known to fill its batches during a pause. librdkafka ignores it, and franz-go holds back requests that it has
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
	case now < p.until || bunchedAgain: // after one stall, the lag is known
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

// resumed notes how long after a stall and its pause the next request came. A long lag counts at once, and fades slowly.
func (p *pace) resumed(lag time.Duration, cfg *Config) {
	p.lag = min(max(lag, p.lag*3/4), cfg.FlushInterval)
}

// paceLead is how long before a segment's time a pause ends: enough for five requests at Java's default linger of 5 ms.
const paceLead = 25 * time.Millisecond

// pause returns the pause for an answer. next is the time until the next segment, or 0.
func (p *pace) pause(now, next time.Duration, cfg *Config) time.Duration {
	if now >= p.until {
		return 0
	}
	return max(min(next, cfg.FlushInterval)-paceLead-p.lag, 0).Truncate(time.Millisecond)
}
