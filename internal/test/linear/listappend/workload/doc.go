// Package workload makes histories of Kafka transactions for package listappend. Real clients use a real cluster, and meanwhile the
// caller disturbs it.
//
// All clients use one topic:
//
//	writers     append a few values to random partitions in each transaction
//	processors  are a consumer group. For each value of a writer they append a result, in the same transaction as the group's offsets.
//	            They also consume each other's results, so their transactions depend on each other in many ways
//	readers     read the whole topic again and again, with the isolation level read_committed
//
// Writers and processors are a sequence of processes with one transactional id. A process ends politely, or it loses its connections, also
// in the middle of a commit. Sometimes it doesn't notice that another one has replaced it, and tries to go on. Some transactions are left
// to their timeout. Every second client uses the transaction protocol from before Kafka 4, in which a late request can't always be told from
// one of the next transaction.
//
// In the end, all transactions are ended, the processors process what is left, and two readers read everything.
//
// What clients choose follows from a seed. The same seed doesn't give the same history, because clients and cluster run at their own pace.
package workload
