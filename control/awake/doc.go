// Package awake is a clock for timing out other processes. It stops while this process isn't running.
//
// While a process is suspended or starved of CPU, messages wait in its sockets. With an ordinary clock, it would then
// end the sessions of clients that had sent their heartbeats on time. This clock follows the monotonic clock, but
// advances by at most Most between two readings. A running process reads it more often than that, so only the pauses
// are left out.
package awake
