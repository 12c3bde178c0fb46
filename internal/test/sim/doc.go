// Package sim runs isthmus in virtual time from one seed, injects faults, and checks the invariants after every step.
// docs/architecture/simulation.md says how to run it, and what is real and what is simulated.
//
// A seed always gives the same run, because all random choices come from one source and all events from one queue. Code
// that waits through package sched runs one task at a time, and the seed chooses the next one. The report of a
// violation has the seed and the events that led to it. Elections, restores, transactions, tables, schemas, mirrors, keys,
// erasures and deployments have smaller simulations of their own, and so has a hostile account: see package isolation.
//
// # Checks
//
// Besides the invariants of docs/architecture/README.md, the simulation checks that:
//
//   - No client library fails under its own retry rules, unless nothing was placed in its partition for 45 s. Error 45
//     is never sent too early, and 59 is never sent for an idempotent batch.
//   - Whatever a client believes to be stored is placed. An agent commits no batch that passes an earlier one, vouches only
//     for a client's lowest, and commits none without a producer id whose connection has closed.
//   - Each leader is a broker of the client's Metadata, and an alias belongs to the partition's agent and to no other.
//   - Clients follow agents that come and go, without bouncing. An agent drains until they have moved, and not much longer.
//   - A producing agent meets its deadlines, answers every batch once, and releases its bytes once, when no upload
//     reads them.
//   - Every fetch response matches what was placed, byte for byte. Without faults, watches alone wake every consumer.
//   - State time never goes back or outruns real time, and nothing expires while it isn't trusted.
//   - Nothing is placed without a grant, and nothing is denied that has one.
//   - No secret encrypts two contents, and no agent calls intact bytes corrupt. A share switches to encryption by itself only when all
//     its groups can decrypt. After that, a new partner gets no name of a plain object, and an older agent no encrypted location.
//   - A task's result counts only during its lease, and the log start offset never decreases. In the end, the bucket
//     holds exactly the objects of the index, the deletion queue and the owner markers.
//   - A trim moves each of its partitions to that partition's offset, even if others are refused. The records leave the
//     bucket and the table.
//   - Once an erasure calls a copy removed, its index has no named record. Without faults, every erasure ends, also if a mirror is
//     never copied again. A reader of a compacted copy has delete.retention.ms to see each delete, and no deleted key comes back.
//   - No partition has two consumers in one generation, acknowledged offsets stay, and refused ones never appear.
//     Without faults, every consumer group becomes stable.
//   - A restore loses at most one second, refers to no deleted object, duplicates no batch, and never leaves two
//     leaders.
//   - Every diskless leader has each acknowledged entry at its index. A damaged table is never taken for the end of the log, and the
//     log returns to a table that works again.
//   - A standby's copy never goes back, and its reports claim no more than it has. Late records stay until they are settled. In the
//     end, the second bucket has exactly what the cluster needs.
//   - A majority of nodes has every acknowledged entry, and a cluster with a majority makes progress.
//   - Whichever links are cut in one direction, an agent writes if it, a majority and the bucket reach each other. Leadership comes to
//     rest, and a follower is ready exactly if it gets the log.
//   - read_committed consumers get exactly the committed records, and offsets end up where Kafka would put them.
//   - Workers find every object that was never stored and report no intact one. A skip removes exactly the named
//     entries.
//   - After every task, a table has each committed record between its first and next offsets exactly once. In the
//     end it has all stable records, and the bucket has exactly the files of its snapshots.
//   - The runs together have reached every result, error code and fault that they were written for.
//
// # Extending it
//
//   - An actor is a struct whose methods schedule events, with after, chance (never true once the faults have ended)
//     and between. In the trace, it names batches as c1/b27, sessions as "session 3" and segments as 1-3-27. The report
//     of a violation includes all lines with the names that the violation mentions.
//   - A fault is a case in faults.go.
//   - A check reads objects with bytesAt or decrypted, because a search finds nothing in ciphertext.
//   - A check calls violated. The first violation ends the run.
//   - A mutant is an entry in a mutants_*.go file. It has a name, the guarantee that it breaks, a file, a function, a
//     text that occurs exactly once in that function, its replacement, and the number of seeds that must catch it.
//     Prefer a single expression, so that nearby changes don't matter. In the replacement, $on is true when the mutant
//     is active. Otherwise the replacement must behave like the original, which a test verifies. The program simulate
//     compiles all mutants in through an overlay.
//
// If a mutant survives, a check or a kind of fault is missing.
package sim
