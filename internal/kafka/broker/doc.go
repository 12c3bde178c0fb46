// Package broker answers the Kafka requests that every agent serves, whatever its role: all except Produce and Fetch.
//
// # Guarantees
//
//   - Metadata, DescribeCluster and FindCoordinator name only members of the agent's own group. The leader of a
//     partition and the coordinator of a consumer group are only hints. Only Metadata has aliases (see package alias).
//   - Agents that know the same members name the same leaders and coordinators to a client. What clients collect from all
//     brokers is in the answer of one agent. A client that asks each alias gets that answer each time.
//   - A topic is reported as unknown only after a confirmed read at the control plane. Once one agent has answered
//     CreateTopics, every agent shows the topic.
//   - While the control plane is unavailable, every request still gets a valid response in time, with cached data or an
//     error code that makes clients retry. Once the agent knows that it is cut off, nothing waits for a topic.
//   - A connection's offset commits are applied in order, and before any later request of it, except a heartbeat that gives up no
//     partition.
//
// # Terms
//
//	tunnelled  sent to the control plane in Kafka's encoding. The agent passes the response back to the client
//	joined     made into one request with others that have waited behind each other on a connection
//	parked     waiting for other clients, possibly for minutes (JoinGroup, SyncGroup). If the control plane fails over
//	           meanwhile, the agent sends the request again
//
// Each request has its own file, which starts with its behaviour and what isn't supported. The versions that
// ApiVersions advertises are in kafka.Tunnelled, or in that file if the agent answers the request itself.
//
// # Metrics
//
//	isthmus_broker_calls_total{api,result}  tunnelled requests: answered, away (no answer), refused, undecodable
//	isthmus_broker_call_seconds{api}        time in the tunnel, including parked requests
//	isthmus_broker_topics                   topics in the cache
package broker
