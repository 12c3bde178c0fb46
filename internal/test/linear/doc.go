// Package linear tests from the outside that the control plane is linearizable. Real clients talk gRPC over a faulty
// network to real nodes, which are killed and restarted meanwhile. Porcupine then searches for one order of all
// operations that explains every answer. In tests with several nodes, each is a separate process.
//
// The package contains only tests. They check that:
//
//   - A partition's commits, latest offsets and plans behave like one append-only list.
//   - A consumer group's offset commits and fetches behave like one register per partition.
//   - The checker can fail. It detects wrong histories and wrong setups, such as a deposed leader that still answers,
//     two copies of a data directory, or a premature answer.
//
// # Terms
//
//	operation  a call and its result, with the times between which it took effect
//	open       an operation whose outcome the caller never learned. It may take effect at any time, or never
//	refused    an offset commit that got an error. It may have taken effect before a lost answer, but not after the error
//
// A seed determines the faults. The network is the real loopback, so the same seed gives the same faults but not the
// same run. A failure prints the history of the partition that can't be explained.
package linear
