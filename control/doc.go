// Package control is the state machine of the control plane. It decides the order of records.
//
// State.Apply takes a command, changes the state and returns a result. It reads no clock, network or random source. The
// package is responsible for the invariants I1, I2, I4, I5, I6, I10 and I11, which docs/architecture/README.md defines
// along with the shared terms. docs/architecture/control.md describes the protocol and its reasons.
//
// Files are named by family, such as commit*, compaction_*, index*, producers* and transactions*. Start with state.go,
// apply.go and commit.go. The subpackages access and base hold the rest:
//
//   - access has grants, bindings, rights, users, ACLs, sharing, invitations and the audit. State embeds its Reader, so
//     "go doc ./control/access Reader" describes Allow and the other reads of access. The files access_* connect that
//     package to the rest of the state.
//   - base has what both packages need: the codec of snapshots, names, the clock, the schedule, limits and refusals.
//
// docs/architecture/adding-state.md shows how to add a kind of state.
//
// # Terms
//
//	clock        the time by which things expire: state time, or the moment at which expiry was frozen
//	entry        an index entry. In a new segment, it has at most 4 MiB unless a single batch is larger
//	gap          missing sequence numbers before a batch of an idempotent producer
//	dead object  a stored object that nothing refers to
//	name id      the number that stands for the name of a share or agent group
//	slot         an index into one of the state's lists or tables
//
// Offsets count records and sizes count bytes. Times are Unix milliseconds, set by the leader before a command enters
// the log. Codes are Kafka's error codes.
//
// # Data structures
//
// A partition's index entries contain no pointers and are kept in blocks of 64, appended at the end and dropped from
// the front. A search by offset is binary. A search by time first reads one maximum per block, because timestamps need
// not ascend. The memory of blocks is reused, but never returned to the system. The segment table has each object's
// key, size and live bytes. An object without live bytes moves to the deletion queue.
//
// For each producer and partition, the state keeps the epoch, the last sequence number and the last five batches. The
// batches are dropped after an idle day. The epoch and sequence number are dropped once the id is idle in all partitions.
// When room is short, the least recently used producer is evicted, but only after 15 idle minutes.
//
// Whatever can be derived is left out of snapshots, such as the usage of budgets and the schedule of what is due
// (NextDue). Snapshot copies only page pointers (package cow) and marks the B-trees copy-on-write. An index entry takes
// about 8 bytes in a snapshot, because its offset follows from the previous one. ReadState trusts nothing until it has
// verified the checksum, allocates memory only for data that exists, and refuses contradictions and other clusters.
//
// # Concurrency
//
// One goroutine or one lock owns a State. Reads may run concurrently, while Apply and Snapshot need exclusive access. A
// snapshot's WriteTo may run during Apply. Values returned by reads and results are shared with the state, so callers
// must not change them.
//
// The package has no metrics of its own. Package server exports Stats.
package control
