// Package server serves the control plane to agents and commands over gRPC. It proposes commands to the log and reads
// the state.
//
// # Guarantees
//
//   - An answer is sent only after its command is in the log (I3).
//   - Nothing is reported as missing, and no session as ended, without a leadership check that started after the
//     request (I9).
//   - Every caller is authenticated. State.Allow checks each part of a call and each message of a stream, and checks
//     again whenever the access config changes (I6). A session can be used only by its own agent.
//   - Leases run on the clock of package awake, and every election renews them. Only a command ends a session, so the
//     end is in the log before anyone learns of it.
//   - A node serves watches (package hub) only while it leads or is in contact with the leader.
//   - Connections, streams, messages, queues and answers have limits (I10). At most 64 commits of a stream wait for the
//     log, and a read holds the state's lock for at most 64 partitions at a time.
//
// # gRPC codes
//
//	Unavailable         another attempt may succeed
//	ResourceExhausted   another attempt may succeed
//	Aborted             the outcome is unknown
//	FailedPrecondition  the session has ended
//	PermissionDenied    State.Allow denied the call
//	Unauthenticated     the token is missing or expired, or its binding changed. The caller may log in again
//	InvalidArgument     the call can never succeed
//
// The trailer isthmus-refused means that the call had no effect.
//
// # Metrics
//
//	isthmus_control_calls_total{method,code}       calls and streams that ended, by gRPC code
//	isthmus_control_call_seconds{method}           histogram, without streams
//	isthmus_control_commits_total{outcome}         commits answered
//	isthmus_control_logins_total{method,result}    proofs of identity: ok, refused (not proven), unbound (no binding matches)
//	isthmus_control_client_logins_total{mechanism,result}
//	                                               logins of Kafka clients: ok, wrong, again (it could not be checked)
//	isthmus_control_placements_total               locations placed
//	isthmus_control_placed_bytes_total             their bytes
//	isthmus_control_watch_streams                  open watches
//	isthmus_control_watch_resets_total             watches that could not keep up
//	isthmus_control_sessions_expired_total         leases that expired
//	isthmus_control_topics                         topics
//	isthmus_control_partitions                     partitions
//	isthmus_control_index_entries                  index entries
//	isthmus_control_segments                       objects in use
//	isthmus_control_live_bytes                     bytes in use
//	isthmus_control_producers                      producer ids times partitions
//	isthmus_control_transactional_ids              transactional ids
//	isthmus_control_schemas                        different schemas in the registry
//	isthmus_control_schema_bytes                   bytes that count against the registry's limit
//	isthmus_control_open_transactions              transactions that are open
//	isthmus_control_sessions                       live sessions
//	isthmus_control_clock_frozen                   1 while expiry is stopped because the clock is not trusted
//	isthmus_control_garbage_objects{share}         unused objects waiting for deletion
//	isthmus_control_garbage_bytes{share}           their bytes
//	isthmus_control_garbage_overdue_seconds{share} how long the oldest of them has been due for deletion
//	isthmus_control_garbage_unqueued_total{group}  objects that didn't fit into the deletion queue
//	isthmus_control_tasks                          tasks leased to workers
//	isthmus_control_notices_total{result}          notices posted to the webhook: ok, failed
//
// Only the leader has these. The lag is that of the 100 consumer groups that are furthest behind; state is active or empty.
//
//	isthmus_control_findings{kind}                              problems and warnings of isthmus status
//	isthmus_control_limit_used_ratio{limit,group,share,option}  the used part of each limit and budget, from 80%
//	isthmus_control_agents{group}                               agents with a session; 0: it has grants, and its agents have stopped
//	isthmus_control_consumer_lag_seconds{consumer_group,state}  age of the next record to read
//	isthmus_control_consumer_lag_records{consumer_group,state}  records to read
//	isthmus_control_table_records{share,topic}                 rows of each table
//	isthmus_control_table_error_records{share,topic}           those whose value doesn't fit the columns
//	isthmus_control_table_bytes{share,topic}                   size of its data files
//	isthmus_control_table_lag_seconds{share,topic}             how long the oldest record without a row has waited
//	isthmus_control_table_missed_records{share,topic}          offsets that retention removed first
//	isthmus_control_mirror_lag_seconds{share,topic}            how long the oldest record has waited that a mirror has yet to copy
//	isthmus_control_mirror_lag_records{share,topic}            offsets of its source that it has yet to copy
//	isthmus_control_mirror_missed_records{share,topic}         offsets that were gone before it had copied them
//	isthmus_control_mirror_misfit_records{share,topic}         records that its filter has withheld because it couldn't evaluate them
//	isthmus_control_grant_end_timestamp_seconds{grant,group,share}  when a grant ends or has ended, if within 14 days
//	isthmus_control_grants_ending{days}                         grants that end within 1, 3 and 14 days
//	isthmus_control_access_requests_waiting                     requests for access without a decision
//	isthmus_control_access_reviews_missed                       shares whose access review is overdue
package server
