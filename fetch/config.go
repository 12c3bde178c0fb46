package fetch

import (
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/chunk"
)

// Config bounds what the fetch path keeps in memory, waits for, and asks of others.
type Config struct {
	// CacheBytes bounds the cached chunks of the tail that nobody uses.
	CacheBytes int64
	// FlightBytes is how much memory chunks in use (being read, or being sent to a client) may take beyond CacheBytes.
	FlightBytes int64
	// CopiedBytes bounds the copies of headers and small batches in responses. Beyond it, a response has one batch.
	CopiedBytes int64
	// ColdCacheBytes and ColdFlightBytes are the same for history. Its readers cannot evict the tail or take its memory.
	ColdCacheBytes  int64
	ColdFlightBytes int64
	// IdleBufferBytes bounds the buffers kept for later reads, in addition to the limits above. More are kept only in
	// place of buffers that were in use.
	IdleBufferBytes int64
	// PrefetchBytes is how far the bytes of a cold partition are read ahead of its reader: at first, and up to eight times as far.
	PrefetchBytes int64
	// MaxResponseBytes caps fetch.max.bytes. As in Kafka, the first batch may be larger.
	MaxResponseBytes int64
	// MaxRequestPartitions bounds the partitions of one request and of one session.
	MaxRequestPartitions int
	// MaxRequestLocations bounds the locations that one request reads, beyond one for each partition.
	MaxRequestLocations int
	// MaxWait caps a client's max.wait.
	MaxWait time.Duration

	// PlanBytes is how far ahead the control plane is asked for locations.
	PlanBytes int64
	// PlanTimeout bounds one query to the control plane.
	PlanTimeout time.Duration
	// Patience is how long a response with enough records waits for an open query about its other partitions.
	Patience time.Duration
	// AskBackoff is the wait before a failed query is retried.
	AskBackoff time.Duration
	// LocationLife is how long a location is used. Objects are deleted much later (I7).
	LocationLife time.Duration
	// MaxLocations bounds the locations in memory, over all partitions.
	MaxLocations int
	// MaxPartitions bounds the partitions watched at once.
	MaxPartitions int
	// WatchIdle is how long a partition is watched after its last fetch.
	WatchIdle time.Duration

	// MaxWaitingPartitions bounds the partitions of all requests that wait for records.
	MaxWaitingPartitions int

	// MaxSessions bounds incremental sessions (KIP-227), MaxSessionPartitions the partitions
	// of all of them, and MaxConnSessions those that one connection starts. A session that is idle for SessionIdle may
	// be ended to make room for another.
	MaxSessions          int
	MaxSessionPartitions int
	MaxConnSessions      int
	SessionIdle          time.Duration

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
	// TailReads and ColdReads bound the GETs that run at once, for the tail and for history.
	TailReads int
	ColdReads int
	// HedgeBudget is the fraction of GETs that may be sent twice, in percent.
	HedgeBudget int
	// HedgeFloor is the shortest wait before a GET is sent twice.
	HedgeFloor time.Duration

	// PeerTimeout is how long a chunk's owner may take to answer before the agent reads the bucket.
	PeerTimeout time.Duration
	// PeerDialTimeout bounds connecting to a peer. PeerCooldown is how long a peer that failed is not asked again.
	PeerDialTimeout time.Duration
	PeerCooldown    time.Duration
	// PeerConns bounds the idle connections to one peer, PeerServeConns the connections from peers.
	PeerConns      int
	PeerServeConns int
}

// Default returns the configuration of an agent with 256 MiB of cache.
func Default() Config {
	return Config{
		CacheBytes:           256 << 20,
		FlightBytes:          128 << 20,
		CopiedBytes:          64 << 20,
		ColdCacheBytes:       64 << 20,
		ColdFlightBytes:      64 << 20,
		IdleBufferBytes:      32 << 20,
		PrefetchBytes:        4 << 20,
		MaxResponseBytes:     50 << 20,
		MaxRequestPartitions: 500_000,
		MaxRequestLocations:  4096,
		MaxWait:              5 * time.Minute,
		PlanBytes:            64 << 20,
		PlanTimeout:          2 * time.Second,
		Patience:             100 * time.Millisecond,
		AskBackoff:           250 * time.Millisecond,
		LocationLife:         time.Minute,
		MaxLocations:         1 << 17,
		MaxPartitions:        500_000,
		WatchIdle:            5 * time.Minute,
		MaxWaitingPartitions: 200_000,
		MaxSessions:          20_000,
		MaxConnSessions:      8,
		MaxSessionPartitions: 1_000_000,
		SessionIdle:          2 * time.Minute,
		MaxChunk:             16 << 20,
		ChunkAlign:           4 << 20,
		CoalesceGap:          128 << 10,
		LongExtent:           2 << 20,
		ReadTimeout:          10 * time.Second,
		ReadAttempts:         4,
		RetryBackoff:         50 * time.Millisecond,
		TailReads:            64,
		ColdReads:            64,
		HedgeBudget:          10,
		HedgeFloor:           5 * time.Millisecond,
		PeerTimeout:          time.Second,
		PeerDialTimeout:      250 * time.Millisecond,
		PeerCooldown:         time.Second,
		PeerConns:            8,
		PeerServeConns:       256,
	}
}

// chunks returns the part of the configuration that package chunk uses.
func (c *Config) chunks() chunk.Config {
	return chunk.Config{
		Tail:            chunk.Limits{CacheBytes: c.CacheBytes, FlightBytes: c.FlightBytes, Reads: c.TailReads},
		Cold:            chunk.Limits{CacheBytes: c.ColdCacheBytes, FlightBytes: c.ColdFlightBytes, Reads: c.ColdReads},
		IdleBufferBytes: c.IdleBufferBytes,
		MaxChunk:        c.MaxChunk,
		ChunkAlign:      c.ChunkAlign,
		CoalesceGap:     c.CoalesceGap,
		LongExtent:      c.LongExtent,
		ReadTimeout:     c.ReadTimeout,
		ReadAttempts:    c.ReadAttempts,
		RetryBackoff:    c.RetryBackoff,
		HedgeBudget:     c.HedgeBudget,
		HedgeFloor:      c.HedgeFloor,
		PeerTimeout:     c.PeerTimeout,
		PeerDialTimeout: c.PeerDialTimeout,
		PeerCooldown:    c.PeerCooldown,
		PeerConns:       c.PeerConns,
		PeerServeConns:  c.PeerServeConns,
	}
}

// Validate reports all problems at once.
func (c *Config) Validate() error {
	var faults []error
	positive := func(name string, v int64) {
		if v <= 0 {
			faults = append(faults, fmt.Errorf("fetch %s must be above 0, not %d", name, v))
		}
	}
	positive("copied bytes", c.CopiedBytes)
	positive("max response bytes", c.MaxResponseBytes)
	positive("max request partitions", int64(c.MaxRequestPartitions))
	positive("max request locations", int64(c.MaxRequestLocations))
	positive("max wait", int64(c.MaxWait))
	positive("plan bytes", c.PlanBytes)
	positive("plan timeout", int64(c.PlanTimeout))
	positive("location life", int64(c.LocationLife))
	positive("max locations", int64(c.MaxLocations))
	positive("max partitions", int64(c.MaxPartitions))
	positive("watch idle", int64(c.WatchIdle))
	positive("max waiting partitions", int64(c.MaxWaitingPartitions))
	positive("max sessions of a connection", int64(c.MaxConnSessions))
	natural := func(name string, v int64) {
		if v < 0 {
			faults = append(faults, fmt.Errorf("fetch %s must be at least 0, not %d", name, v))
		}
	}
	natural("prefetch bytes", c.PrefetchBytes)
	natural("patience", int64(c.Patience))
	natural("ask backoff", int64(c.AskBackoff))
	natural("max sessions", int64(c.MaxSessions))
	natural("max session partitions", int64(c.MaxSessionPartitions))
	natural("session idle", int64(c.SessionIdle))
	chunks := c.chunks()
	for _, fault := range chunks.Faults() {
		faults = append(faults, fmt.Errorf("fetch %w", fault))
	}
	return errors.Join(faults...)
}
