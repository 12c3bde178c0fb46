// Package grouplog connects the leader's consumer groups (coordinator.Machine) to the log. It queues the data that must
// be stored, and answers requests once that data is applied.
//
// Like the machine, it is pure: requests, results and the time are arguments, and answers go to callbacks. Package
// tunnel runs it behind a lock, and the simulation runs it from a seed.
//
// # Guarantees
//
//   - Jobs reach the log in the order in which they were queued. Offsets committed before a rebalance are therefore
//     stored before the next generation can read them.
//   - A member's right to commit is checked at the moment its offsets are queued.
//   - Every parked request is answered exactly once, unless its caller drops it with Forget.
//
// # Terms
//
//	job    commands that are proposed together, and the callback for their results
//	batch  jobs that become one log entry
package grouplog
