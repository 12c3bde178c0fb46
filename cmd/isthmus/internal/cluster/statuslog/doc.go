// Package statuslog writes the verdict of isthmus status to CloudWatch Logs once a minute, where metric filters turn it into alarms.
//
// An alarm notifies only when its state changes, so a standing problem would hide the next one. So a line counts what is new: a concern
// (see overview.Concern) that has lasted for a few checks, and hasn't been announced lately. A process remembers that only while it
// runs, so a new leader announces standing concerns once more.
//
// The stream has no other lines. So no log level or flood of messages loses one, and no message can imitate one. A check that fails
// writes nothing, which the alarm for silence notices.
package statuslog
