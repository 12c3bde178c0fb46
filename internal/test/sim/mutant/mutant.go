// Package mutant switches the simulation's mutants on and off. Only internal/test/sim/simulate imports it, and the source files
// that simulate replaces by copies with mutants when it builds itself again.
package mutant

// on is the mutant that is on, or empty.
var on string

// Is reports whether a mutant is on.
func Is(name string) bool { return on == name }

// Set turns a mutant on and all others off. No simulation may run at the same time.
func Set(name string) { on = name }
