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

// Part returns an agent's part of a group's quotas. Connections are divided equally. A quota never becomes 0, because 0 means no limit.
func (l Limits) Part(agents int, parts Parts) Limits {
	part := func(v int64, a Account) int64 {
		if v <= 0 {
			return 0
		}
		return max(1+(v-1)/int64(max(agents, 1)), whole(float64(v)*parts[a]))
	}
	return Limits{
		BytesIn: part(l.BytesIn, GroupBytesIn), BytesOut: part(l.BytesOut, GroupBytesOut), Requests: part(l.Requests, GroupRequests),
		Connections: part(l.Connections, 0),
	}
}

const (
	// burst is how much may be used at once after a pause, expressed as time at the full rate.
	burst = time.Second
	// MaxWait limits how long a client waits. Otherwise a request of many times the rate would pause its client for
	// longer than connections live.
	MaxWait = time.Minute
)

// Bucket limits one rate. The zero value has no limit.
type Bucket struct {
	mu   sync.Mutex
	rate int64     // per second; 0: no limit
	paid time.Time // when the average is back at the rate; a time in the past is credit, up to burst
	used float64   // since the last call of Want
	told time.Time // the end of the longest wait that Take has returned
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
		b.paid = now.Add(atMost(float64(debt)*float64(b.rate)/float64(rate), MaxWait))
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
	b.paid = b.paid.Add(atMost(float64(n)/float64(b.rate)*float64(time.Second), 2*MaxWait))
	if most := now.Add(MaxWait); b.paid.After(most) {
		b.paid = most
	}
	if b.used += float64(n); b.paid.After(now) && b.paid.After(b.told) {
		b.told = b.paid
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
