// Package sched is the interface through which code reads the clock, draws random numbers, starts goroutines and waits.
// A simulation implements it too, and decides from one seed which goroutine runs when.
//
// Code that is given a Sched must start goroutines only with Go, wait only with Wait, and never wait while it holds a
// lock. Its other dependencies must do the same, or never block.
package sched
