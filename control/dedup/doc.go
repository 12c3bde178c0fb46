// Package dedup ensures that delayed copies of a call change nothing.
//
// A client resends a call when it gets no answer. If the first copy was only delayed, it may arrive after newer
// decisions, which it must not undo. So all copies of a call have the same ID, and the leader executes the call once.
// It gives every other copy the same answer, and refuses copies of calls that have ended.
//
// # Terms
//
//	copy    one message that carries a call
//	slot    holds at most one call of a client at a time. A new call in a slot implies that the previous one has ended, so
//	        the leader remembers one call per slot, as in the sessions of NFS 4.1. Without slots, one hanging call would
//	        force it to keep the answers to all later ones
//	term    the period in which one leader leads. It has a random number
//	moment  a reading of the leader's clock, which the leader sends to clients
//
// An ID includes the moment at which the client will give up. The client calculates it by adding its timeout to a
// moment that it has received, so the clocks of two machines are never compared. The leader refuses copies that arrive
// later or belong to another term. A refusal includes a new moment, with which a waiting client resends the call at
// once.
//
// The leader remembers calls only in memory. If an election loses an answer, the call may be executed again, with a new
// ID, while its client is still waiting.
//
// The package is pure: times and random numbers are arguments. It is not safe for concurrent use.
package dedup
