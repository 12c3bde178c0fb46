// Package tunnel handles Kafka's coordinator and admin requests in the control plane. An agent forwards the body of a
// request as its client encoded it. The leader decodes it, logs any changes, and encodes the response in the same
// version. Agents answer FindCoordinator, Metadata and similar requests themselves.
//
// # Guarantees
//
//   - The size of a body is checked before it is decoded. A body that can't be decoded causes ErrMalformed, never a
//     panic.
//   - A request costs at most a multiple of its size and of what its caller may see (internal/test/requestcost). What it
//     names twice is answered once, if the answer can be large (mergeRepeats).
//   - The ACLs of the caller's group, and then State.Allow, check every part of every call.
//   - A response that confirms a change is sent after a quorum has logged it. A response that something doesn't exist
//     follows a confirmed read.
//   - A consumer group's offset commits and assignments are applied in the order in which they were accepted (package
//     grouplog).
//   - A request that waits for its group (JoinGroup, SyncGroup) is dropped when its caller disconnects.
//
// # Errors
//
// Call returns ErrUnsupported or ErrMalformed if the caller is at fault. ErrAway means that this node doesn't serve
// consumer groups, and the request is always safe to repeat. Errors from the Backend are wrapped. Every other failure
// is a Kafka error code in the response.
//
// Each request has its own file. The comment on its handler gives its behaviour and what isn't supported. Its versions
// are in kafka.Tunnelled.
//
// # Metrics
//
//	isthmus_control_tunnel_requests_total{api,result}  requests answered; result is ok, again, malformed, away or failed
//	isthmus_control_tunnel_seconds{api}                time to answer, excluding JoinGroup and SyncGroup
//	isthmus_control_tunnel_denied_total                denied calls
//	isthmus_control_acl_denials_total{mode,resource_type}  operations that ACLs denied (on), or would have denied (shadow)
//	isthmus_control_groups                             consumer groups in memory, including empty ones
//	isthmus_control_group_members                      their members
//	isthmus_control_group_parked_requests              JoinGroup and SyncGroup requests that wait for other members
//	isthmus_control_group_queue_bytes                  commits and assignments waiting for the log
//	isthmus_control_share_groups                       share groups, including empty ones
//	isthmus_control_share_group_members                their members
//	isthmus_control_share_group_records_in_flight      records that they have acquired and that aren't done
//	isthmus_control_share_group_records_total{event}   acquired, acquired_again, accepted, released, rejected, renewed, gap
package tunnel
