// Package fetch is the agent role that answers Kafka's Fetch requests. docs/architecture/fetch-path.md follows a
// request through the files, and Config has every limit. The files share_groups*.go serve the members of share groups.
//
// # Guarantees
//
//   - A response has whole batches in order, starting with the first that ends after the fetch offset. It skips only
//     offsets whose records were removed. Records are never null. Only a partition without records gets a marker for a gap.
//   - "Out of range" and "unknown" follow a confirmed read that started after the request arrived (I9). The high
//     watermark may lag, but it never goes back, and isn't reported before the first confirmed read.
//   - If an object is missing, the agent asks the control plane for the location again before it reports an error (I7).
//   - Chunks, locations, partitions, sessions, reads, hedges and waiting requests have limits (I10). Beyond them,
//     clients wait or ask again.
//   - The package can't write to a bucket (I6). An agent without this role has no reader.
//
// # Locations
//
// The planner keeps the locations that the watch announces, up to 256 per partition, and merges adjacent ones. When it
// runs out of room, the least recently read partitions lose theirs. History is also called cold.
//
// Each partition keeps a list of its waiting requests, and new records wake them, so nothing polls. A request for a
// thousand partitions needs one allocation for this, instead of a thousand goroutines or timers. One lock protects the
// planner and the sessions, and such a request holds it for about a millisecond. Neither has a clock or goroutine of
// its own. There is one goroutine per request and per query, and two for the watch, all run by package sched.
//
// # Responses
//
// A response takes the first location of every partition, then the second, and so on, until the next round doesn't fit.
// Going partition by partition would need more segments than the cache holds. Partitions that are ahead wait for the
// others, or they would drift apart until each needed its own segments. For the same reason, a consumer of history that
// is more than half the cache ahead of an equally fast one is slowed down, by half at most.
//
// max_bytes works as in Kafka. It is applied to locations before the read and to batches afterwards, so a response may
// be smaller than possible. Batches up to 4 KiB are copied, which is cheaper than another slice for writev. Responses
// are encoded by hand, for versions 4 to 17, and tests compare every byte with kmsg's.
//
// Only an invalid fetch session (KIP-227; 70 or 71) fails a whole response. If a response has no records, errors that
// clients retry immediately (3, 29, 56, 74, 75, 100, 103) are delayed by max_wait, up to 500 ms. OFFSET_OUT_OF_RANGE
// isn't delayed, because clients act on it.
//
// # Metrics
//
//	isthmus_fetch_requests_total                requests answered
//	isthmus_fetch_record_bytes_total            bytes of record batches answered
//	isthmus_fetch_waits_total                   requests that waited for records
//	isthmus_fetch_leads_total                   requests that waited for other consumers of the same history
//	isthmus_fetch_errors_total{code}            partitions answered with an error
//	isthmus_fetch_plans_total{result}           queries to the control plane: ok, failed
//	isthmus_fetch_watch_restarts_total          watch streams started again
//	isthmus_fetch_watched_partitions            partitions watched
//	isthmus_fetch_locations                     locations in memory
//	isthmus_fetch_sessions                      incremental sessions
//	isthmus_fetch_share_requests_total          ShareFetch and ShareAcknowledge requests
//	isthmus_fetch_share_sessions                share sessions
//	isthmus_fetch_gone_total                    locations whose object was gone
//
// Package internal/chunk adds:
//
//	isthmus_fetch_cache_bytes{class}            bytes of chunks in memory, including those being read
//	isthmus_fetch_cache_hits_total{class}       locations that were cached or being read
//	isthmus_fetch_cache_misses_total{class}     ranges that had to be read
//	isthmus_fetch_gets_total{class}             GETs, including hedges and retries
//	isthmus_fetch_get_bytes_total{class}        bytes read from the bucket
//	isthmus_fetch_get_seconds                   duration of a successful GET
//	isthmus_fetch_get_retries_total             GETs repeated after an error
//	isthmus_fetch_get_hedges_total              GETs sent twice because the first was slow
//	isthmus_fetch_get_throttled_total           GETs that the bucket throttled (503)
//	isthmus_fetch_throttle_waits_total          GETs that waited because the bucket throttles
//	isthmus_fetch_corrupt_total                 locations whose bytes failed their checks: see the log
//	isthmus_fetch_memory_waits_total            requests that waited for chunk memory
//	isthmus_fetch_peer_reads_total{result}      chunks requested from their owner: ok, failed (then read from the bucket)
//	isthmus_fetch_peer_read_bytes_total         bytes read from other agents
//	isthmus_fetch_peer_seconds                  duration of a successful read from another agent
//	isthmus_fetch_peer_served_total{result}     requests from other agents: ok, failed, unsent, malformed, stranger
//	isthmus_fetch_peer_sent_bytes_total         bytes sent to other agents
package fetch
