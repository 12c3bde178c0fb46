// Package listappend checks from the clients' observations whether Kafka transactions kept their guarantees, in the
// style of Jepsen's Elle. Transactions append unique values to partitions, and read_committed consumers read whole
// partitions. The order of the values reveals much of what happened. The package does no I/O. Package workload records
// such histories with real clients.
//
// # What Kafka guarantees
//
// Check reports a violation of each rule under the name on its left:
//
//	lost          all values and consumer group offsets of committed transactions are present
//	aborted       nothing from an aborted transaction is present
//	torn          a transaction with an unknown outcome is present completely or not at all
//	duplicate     a value appears once in its partition, at the acknowledged offset
//	reordered     the values of a transactional id are in the order in which they were sent. This includes successive
//	              processes, because the earlier one is fenced
//	disagreement  all consumers read prefixes of the same list. Nothing appears before a value that was already read
//	invented      only values that were sent are present
//	repeated      a consumer group processes no record in two committed transactions
//	skipped       a consumer group omits no record before its committed offset
//	zombie        a process can't commit after another one has started with its transactional id
//	cycle         no event precedes itself (see below)
//
// # What Kafka doesn't guarantee
//
// Transactions don't isolate writers. Two can append to the same partitions at once, so one may come first in one
// partition and second in another (G0 in Adya's terms). Consumers read each partition separately, so they may see a
// transaction in one partition before they see it in another (G-single). Jepsen's checker for Kafka doesn't report
// these either. A dependency cycle between whole transactions is therefore not a violation.
//
// The starts and ends of transactions are ordered, however:
//
//   - A record is appended between the start and the end of its transaction, and after the earlier records of its
//     partition.
//   - A record is consumed after the end of all transactions that have records up to it in the partition.
//   - A transaction that consumes records starts after that.
//   - A transaction ends before the next one with the same transactional id starts.
//
// Check looks for cycles in this order. They include all cycles in which transactions only read from each other (G1c),
// and those with writes that no interleaving explains. It does so only if there is no other finding, because a single
// fault causes many cycles.
package listappend
