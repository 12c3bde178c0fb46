// Package bench generates load for any Kafka-compatible cluster. It measures throughput, latency percentiles, and the
// processor time and memory of the servers. It also checks whether acknowledged records were lost, duplicated or
// reordered.
//
// Two programs use it: isthmus bench, with which users measure a running cluster, and the command in the folder bench/,
// which compares isthmus with Apache Kafka.
//
// Sizes are in bytes of record values before compression. Rates are records or bytes per second in the measured time,
// without warm-up. Latency counts from the moment when a record was due. So it includes the delay of a client that
// can't keep up with its rate (no coordinated omission). Without a rate, it includes the time in the client's own
// queue. A record that arrives after the measured time counts for latency and for the checks, but not for rates.
package bench
