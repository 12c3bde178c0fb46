// Package chunk reads parts of segments from the bucket, caches them, and shares them with the agents of the same group
// and zone.
//
// # Guarantees
//
//   - Concurrent reads of the same bytes share one GET, which continues even if the first reader leaves. Agents share
//     it too: each chunk has an owner, which reads it for all of them.
//   - Await returns only verified bytes, whether they come from the bucket or a peer. The batches must fill their
//     location exactly, with valid CRCs and the expected records and offsets. Checksums detect damage, but not forgery
//     by a peer.
//   - Each range of an encrypted object is decrypted once, when it is first wanted, and only for a read with its key. A read
//     without the key fails with segment.ErrNoKey, which is no fault of the object.
//   - Config limits memory, GETs, hedges and connections. Hedges reserve no memory, so they can exceed the limit by a
//     tenth of the GETs.
//   - The classes Tail and Cold each have their own memory, GETs and cache, so readers of history can't evict the tail.
//
// A caller makes a Read for each location, and calls Acquire, Await and Release:
//
//	reads := []*chunk.Read{{Location: l, Class: chunk.Cold}}
//	reader.Acquire(ctx, reads)
//	defer reader.Release(reads...)
//	data, err := reader.Await(ctx, reads[0])
//
// # Cache
//
// An entry is a range of an object that is cached or being read. A load fills the missing entries of one chunk.
//
// A load reads the whole chunk or only the wanted parts, whichever was cheaper for the same writer's recent chunks; see demand.
// Consumers of many partitions thus share a GET, while a consumer of one partition doesn't pay for its neighbours.
// What is read ahead takes up to half of the cold cache, and is evicted last, until no consumer has come near it for a minute.
//
// The cold cache has an eighth of the agent's memory, and borrows what the tail doesn't need, up to half in total.
// Borrowed memory holds only idle bytes, so the tail gets it back at once.
//
// Memory is reserved before a read starts. A request waits for memory only while it holds none, so requests can't
// deadlock. Otherwise it leaves out its last records, and the client asks again. Buffers are reused, because clearing
// new memory costs more than reading into it.
//
// # Bucket and peers
//
// A GET that is slower than 90 % of those of its size is hedged, up to one in ten, but not before a consumer waits for
// it. Errors are retried three times, except for missing objects, denied access and invalid ranges.
//
// A connection between agents carries one request at a time, which must name the object with its nonce. The protocol
// isn't gRPC, which would copy each byte twice. Lengths are checked before memory is allocated.
//
// Start reading at reader.go. Except for the code that holds sockets, everything waits through package sched, so the
// simulation can run it. Package fetch lists the metrics, whose names start with Deps.MetricPrefix.
package chunk
