// Package chunk reads parts of segments from the bucket, caches them, and shares them with the
// agents of the same group and zone.
//
// It keeps these promises:
//
//	once      Concurrent reads of the same bytes share one GET. Agents that know each other's
//	          addresses share it too: each chunk has an owner, which reads it for all.
//	verified  Await returns only bytes whose checksums hold, from the bucket and from peers.
//	          Checksums show damage, not forgery: a peer is trusted as far as they can't tell.
//	bounded   Config bounds the memory, the GETs, the hedges and the connections.
//	apart     The classes Tail and Cold have memory, GETs and a cache each, so readers of
//	          history cannot slow the tail.
//
// A caller makes a Read for each location it wants, and calls Acquire, Await and Release:
//
//	reads := []*chunk.Read{{Location: l, Class: chunk.Cold}}
//	reader.Acquire(ctx, reads)
//	defer reader.Release(reads...)
//	data, err := reader.Await(ctx, reads[0])
//
// Words: a location is where consecutive records of a partition lie in an object. A chunk is the
// part of an object that one GET reads: all of it if it is small. An entry is a range of an object
// in the cache, or one that is still being read. The owner of a chunk is the agent of the group
// and zone that caches it. A load fills the missing entries of one chunk.
//
// Files, in the order of a read: reader.go (the API), load.go (which entries are missing, and who
// has them), peer_client.go and peer_pool.go (ask the owner), get.go (ask the bucket), queue.go
// (wait while the bucket throttles). cache.go, buffer.go and span.go only decide: they
// have no clock, lock or goroutine. peer_server.go answers other agents, and peer_frame.go has the
// protocol. All but peer_server.go and peer_pool.go, which hold sockets, wait and start
// goroutines by package sched, so the simulation can run them.
//
// metrics.go has the metrics. Deps.MetricPrefix begins the name of each.
package chunk
