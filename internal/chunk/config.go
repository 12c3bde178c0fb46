package chunk

import (
	"fmt"
	"time"
)

// Config bounds what a Reader keeps in memory, waits for, and asks of the bucket and of peers.
type Config struct {
	Tail, Cold Limits

	// IdleBufferBytes bounds the buffers kept for later reads, in addition to the limits of the classes. More are kept
	// only in place of buffers that were in use.
	IdleBufferBytes int64

	// MaxChunk is the largest object that is one chunk. Larger ones have chunks of ChunkAlign bytes.
	MaxChunk   int64
	ChunkAlign int64
	// CoalesceGap is how many bytes of history cost as much as a GET. So one GET reads ranges that are this far apart.
	CoalesceGap int64

	// LongExtent is the size above which an extent of a compacted segment is read in pieces.
	LongExtent int64

	// ReadTimeout bounds the reading of one chunk, including all attempts.
	ReadTimeout time.Duration
	// ReadAttempts bounds the GETs for one chunk, not counting hedges.
	ReadAttempts int
	// RetryBackoff is the wait before the second attempt. It doubles for each further one.
	RetryBackoff time.Duration
	// HedgeBudget is the fraction of GETs that may be sent twice, in percent.
	HedgeBudget int
	// HedgeFloor is the shortest wait before a GET is sent twice.
	HedgeFloor time.Duration

	// PeerTimeout is how long a chunk's owner may take to answer before the reader asks the bucket.
	PeerTimeout time.Duration
	// PeerDialTimeout bounds connecting to a peer.
	PeerDialTimeout time.Duration
	// PeerCooldown is how long a peer that failed is not asked again.
	PeerCooldown time.Duration
	// PeerConns bounds the idle connections to one peer, PeerServeConns the connections that a PeerServer accepts.
	PeerConns      int
	PeerServeConns int
}

// Limits bound one class of reads.
type Limits struct {
	// CacheBytes bounds the cached bytes that nobody uses.
	CacheBytes int64
	// FlightBytes is how much memory bytes in use (being read, or held by a caller) may take beyond CacheBytes.
	FlightBytes int64
	// Reads bounds the GETs that run at once.
	Reads int
}

// Faults lists everything that is wrong with c. The caller says whose configuration it is.
func (c *Config) Faults() []error {
	var faults []error
	atLeast := func(least int64, name string, v int64) {
		switch {
		case v >= least:
		case least == 0:
			faults = append(faults, fmt.Errorf("%s must be at least 0, not %d", name, v))
		default:
			faults = append(faults, fmt.Errorf("%s must be above 0, not %d", name, v))
		}
	}
	atLeast(1, "cache bytes", c.Tail.CacheBytes)
	atLeast(1, "cold cache bytes", c.Cold.CacheBytes)
	atLeast(1, "max chunk", c.MaxChunk)
	atLeast(1, "chunk align", c.ChunkAlign)
	atLeast(1, "read timeout", int64(c.ReadTimeout))
	atLeast(1, "long extent", c.LongExtent)
	atLeast(1, "read attempts", int64(c.ReadAttempts))
	atLeast(1, "retry backoff", int64(c.RetryBackoff))
	atLeast(1, "tail reads", int64(c.Tail.Reads))
	atLeast(1, "cold reads", int64(c.Cold.Reads))
	atLeast(1, "peer timeout", int64(c.PeerTimeout))
	atLeast(1, "peer dial timeout", int64(c.PeerDialTimeout))
	atLeast(1, "peer conns", int64(c.PeerConns))
	atLeast(1, "peer serve conns", int64(c.PeerServeConns))
	oneChunk := func(name string, v int64) {
		if v < c.MaxChunk {
			faults = append(faults, fmt.Errorf("%s (%d) must hold at least one chunk (%d)", name, v, c.MaxChunk))
		}
	}
	oneChunk("flight bytes", c.Tail.FlightBytes)
	oneChunk("cold flight bytes", c.Cold.FlightBytes)
	atLeast(0, "idle buffer bytes", c.IdleBufferBytes)
	atLeast(0, "coalesce gap", c.CoalesceGap)
	atLeast(0, "hedge floor", int64(c.HedgeFloor))
	atLeast(0, "peer cooldown", int64(c.PeerCooldown))
	if c.HedgeBudget < 0 || c.HedgeBudget > 100 {
		faults = append(faults, fmt.Errorf("hedge budget must be between 0 and 100 percent, not %d", c.HedgeBudget))
	}
	return faults
}
