// Package coordinator implements Kafka's consumer groups, with the classic protocol and with the consumer protocol (KIP-848).
//
// It is a pure state machine. Requests and the time are arguments, and Take returns the answers and the data to store.
// It depends on no goroutine, clock, random source or map order, so a seed can replay it.
//
// # Guarantees
//
//   - A parked request (JoinGroup, SyncGroup, ConsumerGroupHeartbeat) is answered exactly once, unless its caller drops it with Forget.
//     All other requests are answered immediately.
//   - Generations only increase, and each has one leader. The first generation after an election skips the numbers that
//     the previous leader of the control plane may have used without storing them.
//   - Members get an assignment only after it is stored (Persisted), so it survives an election.
//   - A restored group starts new session timers, so an election removes no member and causes no rebalance. Only a member whose
//     client seems to have joined again under a new id gets less than its session (outage.go).
//   - With the consumer protocol, a partition has at most one owner. A member gets it only after the log says that the last
//     owner has given it up or was removed (I14).
//   - No two members have the same instance id.
//   - Config limits groups, members and their memory.
//
// The terms are Kafka's. A group is Empty, then PreparingRebalance while members join, CompletingRebalance until its
// leader has sent the assignment, and then Stable. A pending member has an id but has not yet joined with it (KIP-394).
//
// With the consumer protocol (the files consumer_*.go), the machine assigns. A group is Assigning while its target assignment is
// outdated, Reconciling while members move toward their targets, and then Stable. Classic members can take part.
//
// Times are milliseconds on the clock of package awake.
//
// # Deliberate differences from Kafka
//
//   - If a member sends a second JoinGroup or SyncGroup, the first is answered with REBALANCE_IN_PROGRESS, not dropped.
//   - A parked request ends when its caller disconnects.
//   - If protocols get the same number of votes, the one that was voted for first wins.
//   - Each member's topics are those that it can see itself.
//   - A static member may join again with the id that it has, and may leave with epoch -2 without naming its instance id.
//   - A member that names other partitions than its assignment gets the assignment again.
//   - Epochs and generations continue when a group changes its protocol, and a change to classic always starts a rebalance.
package coordinator
