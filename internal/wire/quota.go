package wire

import (
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// quotas limit all clients of a listener together. A client that exceeds a quota still gets its answer, with the time
// to wait in throttle_time_ms. The listener doesn't read its connection for that time (KIP-219), so clients that
// ignore throttle_time_ms wait too.
type quotas struct {
	in, out, requests quota.Bucket
	connections       atomic.Int64   // 0: only Config.MaxConnections applies
	clients           *quota.Clients // nil: none
}

// SetQuota replaces the quotas. Open connections stay open, even if there are too many.
func (s *Server) SetQuota(l quota.Limits) {
	now := time.Now()
	s.quotas.in.Set(now, l.BytesIn)
	s.quotas.out.Set(now, l.BytesOut)
	s.quotas.requests.Set(now, l.Requests)
	s.quotas.connections.Store(l.Connections)
	for kind, bound := range map[string]int64{
		quotaBytesIn: l.BytesIn, quotaBytesOut: l.BytesOut, quotaRequests: l.Requests, quotaConnections: l.Connections,
	} {
		s.metrics.quota.WithLabelValues(kind).Set(float64(bound))
	}
}

// QuotaWants returns how much of the group's whole quotas the clients have wanted since its last call, which was at since.
func (s *Server) QuotaWants(now, since time.Time, whole quota.Limits) []quota.Want {
	return []quota.Want{
		{Account: quota.GroupBytesIn, Part: s.quotas.in.Want(now, since, float64(whole.BytesIn))},
		{Account: quota.GroupBytesOut, Part: s.quotas.out.Want(now, since, float64(whole.BytesOut))},
		{Account: quota.GroupRequests, Part: s.quotas.requests.Want(now, since, float64(whole.Requests))},
	}
}

// Kinds of quota, as metrics name them.
const (
	quotaBytesIn     = "bytes_in"
	quotaBytesOut    = "bytes_out"
	quotaRequests    = "requests"
	quotaConnections = "connections"
)

// full reports whether the quota allows no connection beyond the open ones.
func (q *quotas) full(open int) bool {
	most := q.connections.Load()
	return most > 0 && int64(open) >= most
}

// countRequest counts a request that was read, and pauses the connection if that exceeds a quota.
func (c *Conn) countRequest(r *Request, bytes int) {
	c.pause(r.Read, quotaRequests, c.server.quotas.requests.Take(r.Read, 1))
	if r.Key == keyProduce {
		c.pause(r.Read, quotaBytesIn, c.server.quotas.in.Take(r.Read, int64(bytes)))
	}
	r.countClientRequest(bytes)
}

// countAnswer counts an answer before it is written. It returns how long the client should send nothing.
func (c *Conn) countAnswer(now time.Time, r *Request, bytes int, withheld bool) time.Duration {
	switch r.Key {
	case keyFetch:
		c.pause(now, quotaBytesOut, c.server.quotas.out.Take(now, int64(bytes)))
		r.countForClient(now, quota.ConsumerBytes, bytes)
	case keyShareFetch:
		c.countShareAnswer(now, r, bytes, withheld)
	}
	return c.pauseLeft(now)
}

func (c *Conn) pauseLeft(now time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.muted.Sub(now)
}

// pause stops reading the connection for d.
func (c *Conn) pause(now time.Time, kind string, d time.Duration) {
	if d <= 0 {
		return
	}
	c.mu.Lock()
	until := now.Add(d)
	longer := until.Sub(maxTime(c.muted, now))
	if longer > 0 {
		c.muted = until
	}
	c.mu.Unlock()
	if longer > 0 {
		c.server.metrics.throttled.WithLabelValues(kind).Add(longer.Seconds())
	}
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// awaitQuota returns when the connection may be read again. Answers written meanwhile can extend the pause.
func (c *Conn) awaitQuota() error {
	for {
		c.mu.Lock()
		left := time.Until(c.muted)
		c.mu.Unlock()
		if left <= 0 {
			return nil
		}
		over := time.NewTimer(left)
		select {
		case <-over.C:
		case <-c.server.draining:
			over.Stop()
			return errDraining
		case <-c.ctx.Done():
			over.Stop()
			return c.ctx.Err()
		}
	}
}

// Allowance is how many bytes of records the quota allows in an answer, beyond a first batch. It is 0 while earlier
// answers exceed the quota. Without a quota, it is unlimited.
func (r *Request) Allowance() int64 {
	if r.Conn == nil {
		return unlimited
	}
	now := time.Now()
	left := r.Conn.server.quotas.out.Left(now)
	if c, user := r.clientQuotas(); c != nil {
		left = min(left, c.Left(now, user, r.ClientID))
	}
	return left
}

const unlimited = 1<<63 - 1

// millis converts a throttle time to milliseconds. It rounds up, so a short time doesn't become 0.
func millis(d time.Duration) int32 {
	if d <= 0 {
		return 0
	}
	return int32((d + time.Millisecond - 1) / time.Millisecond)
}

// setThrottle sets the throttle time of an answer. It returns false if the answer has no such field.
func setThrottle(body kmsg.Response, d time.Duration) bool {
	t, ok := body.(kmsg.SetThrottleResponse)
	if ok {
		t.SetThrottle(millis(d))
	}
	return ok
}
