// Package redirect moves Kafka clients to other agents: away from one that drains, and to those that were added.
//
// Any agent can serve any request, so a client has no reason to ask for Metadata before its timer expires, after 5 or 10 minutes. An agent
// gives it one: it answers a request with NOT_LEADER_OR_FOLLOWER or NOT_COORDINATOR, or closes an idle connection.
// docs/architecture/draining.md says how each library reacts.
//
// # Guarantees
//
//   - A redirected batch is not stored. If it has no producer id, no later batch of its partition is accepted on that connection.
//   - An agent that doesn't drain redirects a partition once for each connection and round, and serves a client that comes back. So agents
//     that disagree can't send a client back and forth. Only a slow Java consumer gets two more errors.
//   - An agent that drains redirects only the clients for which it has a successor.
//   - A job of librdkafka that waits for a coordinator which has left is woken, whether that agent has drained, is cut off or was killed.
//
// # Terms
//
//	layout     what decides the leaders of partitions: the members, their slots and their health
//	round      the time in which clients are redirected, after the layout has changed
//	successor  a member that doesn't drain, and has a listener and a role of the one that does
//	retire     to answer the requests that were read from a connection, and then close it
//
// Agent and Conn decide without a clock or sockets. Server connects them to package wire.
package redirect
