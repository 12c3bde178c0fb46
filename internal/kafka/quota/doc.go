// Package quota limits an agent to its part of the group's quotas: bytes in, bytes out and requests per second, and
// open connections.
//
// Agents don't consult each other before serving a request. Each begins with an equal part. It reports what its clients
// want in its heartbeats, and the leader's Divider gives it what the others don't use.
//
// A request is counted only when its size is known, so a single request can exceed the quota. As in Kafka, the client
// then waits until its average is back at the quota. The average over a few seconds therefore holds, whatever the size of
// the requests.
//
// Users and client ids can have quotas of their own, which the agents divide in the same way: see Rules and Clients.
//
// The package is pure: time is an argument. Rates are per second, and 0 means no limit.
package quota
