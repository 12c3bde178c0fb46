// Package registryapi answers the HTTP API of Confluent's Schema Registry. The control plane keeps the schemas and checks the group's grants.
// This package checks the client's ACLs, and caches.
//
// # Guarantees
//
//   - A client gets the same bytes for what its ACLs hide as for what doesn't exist, also while the control plane is away.
//   - A cached answer is used for 2 s. After that it is used only if the control plane doesn't answer within a second, and only until the
//     known end of its grants. After a change of access, the control plane must have confirmed these again.
//   - Refusals are never cached. A request that can't be answered waits until its context ends, and gets 503.
//
// # Terms
//
//	sight  a reason why the group sees a schema: a topic that has it, or the group's own subjects
//
// # Metrics
//
//	isthmus_registry_requests_total{status}  HTTP requests
//	isthmus_registry_cache_total{result}     hit, miss, or stale if the control plane didn't answer
//	isthmus_registry_cache_bytes             memory of the cache
//	isthmus_registry_recent_breaks           changes of the last 14 days that may break the group's readers
package registryapi
