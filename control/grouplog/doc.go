// Package grouplog connects the consumer groups of a control plane leader (coordinator.Machine) with its
// log. It queues what must be stored, and answers requests when that is applied.
//
// It is pure, like the machine: requests, results and the time are arguments, and answers go to the
// callers' functions. The tunnel uses it behind a lock, and the simulation with a seed. It promises:
//
//   - Jobs reach the log in the order in which they were queued. So offsets that were committed before a
//     rebalance are stored before the next generation can read them.
//   - A member's right to commit is checked at the moment at which its offsets are queued.
//   - Every parked request is answered once, unless its caller drops it with Forget.
//
// # Terms
//
//	desk   the queue and the parked requests of one leadership
//	job    commands that are proposed together, and the function that gets their results
//	batch  jobs that become one log entry
package grouplog
