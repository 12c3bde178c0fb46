// Package produce is the agent role that accepts record batches from Kafka clients, stores them, and answers once the
// control plane has assigned their offsets. docs/architecture/produce-path.md follows a batch through the files, and
// Config has every limit.
//
// # Guarantees
//
//   - A batch is acknowledged only after its object is stored and its offset is decided (I3).
//   - A resent commit is identical to the first, so a batch is placed once (I2, I5).
//   - A batch that was answered with an error is never placed later (I11).
//   - A connection's batches enter their segment in the order in which they were read. A share's segments are committed
//     in the order in which they were sealed, whichever is stored first.
//   - If the agent drops a batch with a producer id, the batches that its client has sent behind it aren't committed (I5).
//   - Unless it has acks=0, a batch without a producer id is never relayed, and isn't committed after its connection has closed.
//   - A commit names the schemas of the records that it places (I19).
//   - A topic with a contract gets only values that are null or fit one of its schemas.
//   - Memory, uploads, hedges and retries have limits (I10). When memory runs out, the agent stops reading from
//     sockets, and clients slow down.
//   - The package can only create objects (I6). An agent without this role has no uploader.
//
// # Structure
//
// Handler validates a request on its connection's goroutine, so requests can't overtake each other. It passes the
// batches to Runner, whose single goroutine drives Writer. Writer makes all decisions without a clock, goroutine or
// random source. It returns effects, such as uploads, commits and answers, which Runner carries out. testdata/writer
// shows each rule as a script.
//
// One Writer serves all shares, because the end of a session affects them all. Sequences, uploads and limits are
// separate for each share. The open segment is a list, so that expired batches can be removed from it. While a share has
// its maximum of uploads running, the list may grow beyond the size of one segment.
//
// Batches are copied only to be relayed. Releasing their memory is an effect of its own, because a hedge may still be reading the
// bytes after the answer was sent. For the same reason, PutNew must not read a body after it has returned.
//
// # Terms
//
//	open       describes a segment that still accepts batches
//	sealed     describes a segment that has its sequence and can be uploaded
//	sent       describes a segment whose commit was sent
//	abandoned  describes a segment whose commit will certainly never be sent
//	attempt    the upload of a sealed segment under one nonce. A hedge is a second attempt
//	relay      to pass a batch to another agent, the target, which stores it with its own batches
//	stall      the time in which a client has reached its limit of requests in flight, and waits for an answer
//	pace       to ask a client to pause until just before the next segment
//	lane       a producer id, epoch and partition, whose batches must stay in order
//
// # Metrics
//
//	isthmus_produce_requests_total{acks}                    Produce requests by acks: all, one, none
//	isthmus_produce_batches_total{code}                     batches answered, by Kafka error code
//	isthmus_produce_batch_bytes_total                       bytes of accepted batches
//	isthmus_produce_dropped_schema_ids_total                schema ids that were not recorded, because their batch had too many
//	isthmus_produce_pending_bytes                           bytes of batches in memory
//	isthmus_produce_blocked_seconds                         time requests waited for memory
//	isthmus_produce_segments_total{result}                  stored, abandoned
//	isthmus_produce_segment_bytes                           size of sealed segments
//	isthmus_produce_put_seconds                             duration of one upload attempt, with any result
//	isthmus_produce_puts_total{result}                      stored, exists, retry, throttled, denied, invalid, unknown
//	isthmus_produce_hedges_total{result}                    started, won, refused (over the budget)
//	isthmus_produce_relayed_batches_total{result}           batches passed to another agent: answered, unknown
//	isthmus_produce_alarms_total                            objects found under a key that only this agent knew
//	isthmus_produce_commit_seconds                          from first sending a commit to its answer
//	isthmus_produce_commits_total{outcome}                  answered, gone, ended, out_of_order, unauthorized
//	isthmus_produce_sessions_total                          sessions used
package produce
