// Package grouplog connects the leader's consumer groups to the log. It forwards to control/internal/grouplog, which states the guarantees.
package grouplog

import (
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/internal/grouplog"
)

// Answer receives the answer to a parked request.
type Answer = grouplog.Answer

// Batch contains jobs that are proposed together.
type Batch = grouplog.Batch

// Log contains the consumer groups of one leadership. It is not safe for concurrent use.
type Log grouplog.Log

// New returns a log without groups. storeFailed is called for groups that cannot be stored or restored.
func New(cfg coordinator.Config, storeFailed func(group string, code int16, err error)) *Log {
	return (*Log)(grouplog.New(cfg, storeFailed))
}

// Members returns the members of a group of the state, packed or not.
func Members(g control.Group) ([]*controlpb.GroupMember, error) { return grouplog.Members(g) }

// Restore restores all groups from the state.
func (l *Log) Restore(now int64, s *control.State) { (*grouplog.Log)(l).Restore(now, s) }

// With calls f with the machine and then handles the machine's output.
func (l *Log) With(now int64, f func(m *coordinator.Machine)) { (*grouplog.Log)(l).With(now, f) }

// Sizes returns the sizes of the machine, and the bytes in the queue.
func (l *Log) Sizes() (groups, members, parked, queued int) { return (*grouplog.Log)(l).Sizes() }

// Waiting returns the number of parked requests.
func (l *Log) Waiting() int { return (*grouplog.Log)(l).Waiting() }

// Next returns when Tick has something to do.
func (l *Log) Next() (at int64, ok bool) { return (*grouplog.Log)(l).Next() }

// Park passes a request to the machine that waits for its group. The answer may come
// before Park returns.
func (l *Log) Park(now int64, answer Answer, ask func(m *coordinator.Machine, id coordinator.RequestID)) coordinator.RequestID {
	return (*grouplog.Log)(l).Park(now, answer, ask)
}

// Forget drops a parked request whose caller has disconnected.
func (l *Log) Forget(now int64, id coordinator.RequestID) { (*grouplog.Log)(l).Forget(now, id) }

// Commit checks whether the sender may commit and queues the offsets. A code other than 0
// is a refusal. notFound is the code for an unknown group.
func (l *Log) Commit(now int64, who coordinator.Identity, notFound int16, offsets []*controlpb.GroupOffset, done func([]control.Result, error)) (refused int16) {
	return (*grouplog.Log)(l).Commit(now, who, notFound, offsets, done)
}

// End closes the log. Parked requests are answered with ok false, and queued jobs fail
// with err. The log must not be used afterwards.
func (l *Log) End(err error) { (*grouplog.Log)(l).End(err) }

// Enqueue appends a job to the queue. done gets its results.
func (l *Log) Enqueue(commands []*controlpb.Command, done func([]control.Result, error)) {
	(*grouplog.Log)(l).Enqueue(commands, done)
}

// Queued reports whether the queue has jobs.
func (l *Log) Queued() bool { return (*grouplog.Log)(l).Queued() }

// Bytes returns the size of the queue. Assignments are queued even if it is full: there
// is at most one for each group.
func (l *Log) Bytes() int { return (*grouplog.Log)(l).Bytes() }

// Take removes the jobs for the next log entry of at most limit bytes, but at least one.
// Jobs that delete many offsets get entries of their own, so that records get offsets between them.
// Settle a batch before you take the next one.
func (l *Log) Take(limit int) Batch { return (*grouplog.Log)(l).Take(limit) }

// Settle reports the results of a batch, one for each command, or an error if the outcome
// is unknown.
func (l *Log) Settle(now int64, b Batch, results []control.Result, err error) {
	(*grouplog.Log)(l).Settle(now, b, results, err)
}
