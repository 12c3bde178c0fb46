package quota

import (
	"math"
	"sync"
	"time"
)

// Limits are the quotas of a group, or of one agent. 0 means no limit.
type Limits struct {
	BytesIn     int64 // of Produce requests, per second
	BytesOut    int64 // of Fetch responses, per second
	Requests    int64 // of any type, per second
	Connections int64 // open at the same time
}

// Share divides a group's quotas by its number of agents. A quota never becomes 0 by that, because 0 means no limit.
func (l Limits) Share(agents int) Limits {
	n := int64(max(agents, 1))
	part := func(v int64) int64 {
		if v <= 0 {
			return 0
		}
		return 1 + (v-1)/n
	}
	return Limits{BytesIn: part(l.BytesIn), BytesOut: part(l.BytesOut), Requests: part(l.Requests), Connections: part(l.Connections)}
}

const (
	// burst is how much may be used at once after a pause, expressed as time at the full rate.
	burst = time.Second
	// MostWait limits how long a client waits. Otherwise a request of many times the rate would pause its client for
	// longer than connections live.
	MostWait = time.Minute
)

// Bucket limits one rate. The zero value has no limit.
type Bucket struct {
	mu   sync.Mutex
	rate int64     // per second; 0: no limit
	paid time.Time // when the average is back at the rate; a time in the past is credit, up to burst
}

// Set changes the rate. What was used beyond the old rate still counts.
func (b *Bucket) Set(now time.Time, rate int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	debt := b.paid.Sub(now)
	switch {
	case rate == b.rate:
	case rate <= 0 || b.rate == 0:
		b.paid = now
	case debt > 0:
		b.paid = now.Add(atMost(float64(debt)*float64(b.rate)/float64(rate), MostWait))
	}
	b.rate = max(rate, 0)
}

// Rate is the limit per second; 0 means none.
func (b *Bucket) Rate() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.rate
}

// Take counts n and returns how long the client must wait.
func (b *Bucket) Take(now time.Time, n int64) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rate == 0 {
		return 0
	}
	if least := now.Add(-burst); b.paid.Before(least) {
		b.paid = least
	}
	b.paid = b.paid.Add(atMost(float64(n)/float64(b.rate)*float64(time.Second), 2*MostWait))
	if most := now.Add(MostWait); b.paid.After(most) {
		b.paid = most
	}
	return max(0, b.paid.Sub(now))
}

// Left is how much may be used now: 0 while clients must wait, and otherwise what the rate allows in a burst.
func (b *Bucket) Left(now time.Time) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.rate == 0:
		return math.MaxInt64
	case b.paid.After(now):
		return 0
	default:
		return max(b.rate*int64(burst/time.Second), 1)
	}
}

func atMost(d float64, most time.Duration) time.Duration {
	if d >= float64(most) {
		return most
	}
	return time.Duration(d)
}
