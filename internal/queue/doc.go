// Package queue keeps track of the records of one partition for one of Kafka's share groups (KIP-932): which are available, which
// a member holds, and which are done.
//
// A Queue is a value, and its methods never write to memory that a copy shares. So the control plane can try a call on a copy,
// and a snapshot can keep one. Time is an argument, in milliseconds.
//
// # Guarantees
//
//   - A record that is done is never acquired again.
//   - A record is held by at most one member at a time.
//   - A record is done only if its holder says so, if its deliveries have reached the limit, if an agent finds no record at its
//     offset, or if the log no longer has it.
//   - Only acquiring raises InFlight, which bounds the number of spans.
//
// # Terms
//
//	start       all offsets before it are done
//	end         nobody has had the offsets from it on. They are fresh
//	span        adjacent offsets between start and end that are in the same state
//	holder      the member that has acquired a span, with the share session and the call in which it did
//	in flight   between start and end
package queue
