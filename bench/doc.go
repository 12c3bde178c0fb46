// Command bench compares the performance of isthmus and Apache Kafka. It is for developers of isthmus and writes the
// tables in docs/evidence/benchmarks.md. It starts both systems itself. To measure a running cluster, use the command isthmus
// bench. Both generate their load with package internal/bench.
//
//	go run ./bench run            all cases, each on its systems
//	go run ./bench run --short    one round of a few seconds for each case, to check that they run and lose no records
//	go run ./bench table FILE     the table of a result
//	go run ./bench compare A B    the ratios of two results, with a test of significance
//
// A case is one load. A sample is the result of one case, on one system, in one round. Systems take turns within a
// round, so that other load on the machine affects all of them equally. A sample fails if a record is lost or
// duplicated, or if a reader gets one out of order.
//
// MB are 10^6 bytes of record values before compression. CPU is the user and system time of all processes of a system
// in the measured time, without warm-up. These are the control plane and the agents of isthmus, or the brokers of
// Kafka. Their data is on a tmpfs, and is deleted after each sample.
package main
