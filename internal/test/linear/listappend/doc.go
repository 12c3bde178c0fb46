// Package listappend finds out from what clients saw whether Kafka transactions kept their promises, in the way of Jepsen's Elle:
// transactions append values to partitions, each value only once, and consumers with the isolation level read_committed read whole
// partitions. From the order of the values follows much of what must have happened. The package does no I/O; package workload beside
// it makes such histories with real clients.
//
// # What Kafka promises
//
// Check reports a history that breaks one of these:
//
//	lost         all values and consumer group offsets of committed transactions are there
//	aborted      nothing of an aborted transaction is there
//	torn         of a transaction whose outcome its client didn't learn, all is there or nothing
//	duplicate    a value is in its partition once, at the offset that was acknowledged
//	reordered    values of one transactional id are in the order in which they were sent. That includes processes that followed
//	             each other: the first one is fenced, so nothing of it comes later
//	disagreement all consumers read the same list, some a longer part. Nothing appears before what somebody has read
//	invented     only what was sent is there
//	repeated     a consumer group processes no record in two committed transactions
//	skipped      and it leaves out no record before its committed offset
//	zombie       a process can't commit after another one has begun with its transactional id
//	cycle        nothing happened before itself, see below
//
// # What Kafka doesn't promise
//
// Transactions don't isolate writers. Two can append to the same partitions at the same time, so one may be first in one partition and
// second in another (G0 in Adya's terms). A consumer reads each partition by itself, and a commit may reach one partition before another.
// So it may see a transaction in one partition and not yet in another (G-single). Jepsen's checker for Kafka doesn't report these either. A cycle of
// dependencies between whole transactions is therefore no fault, and is not reported.
//
// But a transaction has a beginning and an end, and these are ordered:
//
//	a record is appended between the beginning and the end of its transaction, and after the records before it in the partition
//	a record is consumed after all transactions ended that have records up to it in the partition
//	a transaction that consumes records begins after that
//	a transaction ends before the next one of the same transactional id begins
//
// Check looks for cycles in this order. They include all cycles in which transactions only read from each other (G1c), and those with
// writes that no interleaving explains. Cycles are only looked for if there is no other finding, because one fault causes many of them.
package listappend
