// Package workload records histories of Kafka transactions for package listappend. Real clients use a real cluster
// while the caller injects faults.
//
// All clients use one topic:
//
//	writers     append a few values to random partitions in each transaction
//	processors  form a consumer group. For each value from a writer, they append a result, in the same transaction as the
//	            group's offsets. They also consume each other's results, which creates many dependencies
//	readers     read the whole topic repeatedly, with the isolation level read_committed
//
// Each writer or processor is a series of processes with one transactional id. A process either stops cleanly or loses
// its connections, possibly in the middle of a commit. Sometimes it doesn't notice that it was replaced, and tries to
// continue. Some transactions are left to time out. Every second client uses the transaction protocol from before Kafka
// 4, in which a late request can't always be distinguished from one of the next transaction.
//
// Finally, all transactions are ended, the processors catch up, and two readers read everything.
//
// A seed determines the clients' choices. It doesn't determine the history, because clients and cluster run at their
// own pace.
package workload
