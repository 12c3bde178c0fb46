// Package base has what the parts of the control plane's state share: the codec of snapshots, name ids, the clock, the schedule of
// timers, limits, refusals, and the versions of the log's rules.
//
// It knows no part of the state. Like package control, it reads no clock, network or random source, and it takes no locks.
package base
