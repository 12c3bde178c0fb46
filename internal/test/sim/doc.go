// Package sim runs isthmus in virtual time from one seed, with faults, and checks the invariants after every step. The code
// that decides is real: the control plane's State, its watch hub, the producing agents' Writer, whole fetching agents, and the
// Worker of the role jobs. Only compaction is simulated: an agent that merges index entries, and has some lose their records.
// The world around it is simulated:
//
//   - clients with the retry rules of real libraries
//   - a network that loses and repeats messages
//   - a bucket whose uploads fail, arrive late or have an unknown result
//   - agents and control nodes that crash, leaders that are replaced without knowing it, and clocks that jump
//   - an agent that lies
//
// docs/architecture/simulation.md describes its parts and how to add to them. These are the invariants:
//
//	I1  a placement begins where the last one of its partition ended
//	I2  a copy of a batch is placed once, and only if its object is stored. A repeated commit gets its
//	    first answer until that is acknowledged
//	I3  what is acknowledged is stored in the bucket and in the log
//	I4  replaying the log, or the end of it onto a snapshot, gives the same state, byte for byte. State
//	    time never goes back and never runs faster than real time, and nothing expires while it is
//	    not trusted
//	I5  an idempotent producer's batches are placed once, in order, without a gap
//	I6  an agent without the role or without a session places nothing
//	I7  an agent reads an object only as long as its location is valid, plus the time of one read. If
//	    deletion waits that long, no reader misses an object
//	I8  agents with the role jobs delete nothing that the index refers to, now or later. In the end the
//	    bucket has exactly what the index refers to. The result of a task counts only while its lease
//	    lasts, and the log start offset never decreases
//	I9  the answer to a fetch is a contiguous part of what was placed, byte for byte except for offset
//	    and epoch. The ends of a log only move up, and an agent tells them only after a confirmed read.
//	    If an agent says that something doesn't exist, that is true. Without faults, watches wake every
//	    consumer until it has read everything
//	I11 a copy that was answered with an error is never placed later
//
// Elections, restores from the journal and transactions have small worlds of their own.
//
// Consumer groups (coordinator and desk) have members that crash, freeze, leave and claim each other's instance. The
// comment on groupChecks lists what must hold for them.
//
// A seed always gives the same run: all random choices come from one source, and all events from one queue. The code of
// package fetch waits by internal/sched, which is a scheduler here. It runs one task at a time until the task waits, and the
// seed chooses the next one. The report of a violation has the seed and the events that led to it.
//
// Mutants (mutants_*.go) are small faults in the tested code that show whether the checks work. The program simulate
// builds them in with a compiler overlay, and fails if one is not detected.
package sim
