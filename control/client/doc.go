// Package client connects agents and commands to the control plane. Its API uses the types of the packages topic and
// segment instead of protobuf. It implements the interfaces of produce, fetch, jobs and broker, which don't import it.
//
// # Guarantees
//
//   - A call that is safe to repeat is retried at every address, with jittered pauses, until it is answered, ctx ends
//     or Config.Patience has passed. A restart or failover of the control plane therefore only delays the answer.
//   - Some Kafka requests answer differently the second time: creating or deleting topics, creating partitions,
//     deleting groups, altering configs incrementally, and the transaction requests of older clients. They are retried
//     only if the server reports that it did nothing. Otherwise the agent closes its client's connection, as a Kafka
//     broker would.
//   - Answers come from the leader, so "not found", "beyond the end" and "session ended" are final. Only watches may be
//     served by followers.
//   - The client asks all control nodes at once which one leads, and leaves a silent node as soon as another one leads.
//   - The client learns the addresses of nodes that Config.Addrs doesn't list. It authenticates them in the same way as
//     the listed ones.
//   - Streams are not retried, because only the caller knows what is still unanswered. After an error from CommitStream
//     or WatchStream, open a new one. Nothing is lost: a repeated commit gets the same answer, and the first event
//     after an Add has the end offsets. A stream counts as open once the leader's header has arrived.
//   - A login is renewed in the background, long before it expires. If that fails because the platform or the control
//     plane is unavailable, the client keeps using the last login for as long as it is accepted. A call whose token is
//     refused logs in again once.
//
// Offset commits and the ends of transactions are batched into shared calls. A busy agent starts at most one every
// 5 ms.
//
// # Terms
//
//	Grant       the result of a login: the session, the group's gossip key, seeds and shares
//	Membership  the loop that keeps a session alive, and gets a new one when it ends
//
// # Metrics
//
//	isthmus_control_client_calls_total{method,code}   calls answered or abandoned, by gRPC code
//	isthmus_control_client_retries_total{method}      attempts after the first
//	isthmus_control_client_logins_total{method,result}   proofs of identity: ok, failed
//	isthmus_control_client_seconds{method}            histogram, including all attempts
//	isthmus_grant_end_timestamp_seconds{grant,share}  of an agent: when a grant of its group ends or has ended, if within 14 days
package client
