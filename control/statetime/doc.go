// Package statetime is the clock that timestamps commands, in Unix milliseconds that never go back. At an election, it
// starts from the wall clock, after checking it. From then on, it advances no faster than the leader's monotonic clock.
// Both clocks are arguments, so a simulation can make them jump.
package statetime
