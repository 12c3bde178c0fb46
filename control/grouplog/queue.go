package grouplog

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/paced"
)

// notAvailable tells the machine that it is unknown whether an assignment was stored.
const notAvailable int16 = 15

// job is a set of commands that are proposed together. Its results go to done or, for an
// assignment, to the machine.
type job struct {
	commands []*controlpb.Command
	size     int
	deleted  int // offsets
	done     func([]control.Result, error)
	group    string
	token    uint64 // of an assignment; 0: none
}

// Batch contains jobs that are proposed together. They must be applied together.
type Batch struct{ jobs []job }

// Commands returns the commands of all jobs, in order. It packs large groups, which takes
// time, so call it without a lock.
func (b Batch) Commands() []*controlpb.Command {
	var all []*controlpb.Command
	for _, j := range b.jobs {
		if j.token != 0 && j.size > packFrom && j.commands[0].GetSyncGroup() != nil {
			// What cannot be packed cannot be encoded either. The log then reports the
			// error.
			if g, err := pack(j.commands[0].GetSyncGroup()); err == nil {
				all = append(all, &controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: g}})
				continue
			}
		}
		all = append(all, j.commands...)
	}
	return all
}

// Enqueue appends a job to the queue. done gets its results.
func (l *Log) Enqueue(commands []*controlpb.Command, done func([]control.Result, error)) {
	l.push(job{commands: commands, done: done})
}

func (l *Log) push(j job) {
	for _, c := range j.commands {
		j.size += 64 // for the time and the framing of a command
		j.deleted += len(c.GetDeleteOffsets().GetPartitions())
		if g := c.GetSyncGroup(); g != nil {
			j.size += storedBytes(g)
		} else {
			j.size += proto.Size(c)
		}
	}
	l.queue = append(l.queue, j)
	l.bytes += j.size
}

// Queued reports whether the queue has jobs.
func (l *Log) Queued() bool { return len(l.queue) > 0 }

// Bytes returns the size of the queue. Assignments are queued even if it is full: there
// is at most one for each group.
func (l *Log) Bytes() int { return l.bytes }

// Take removes the jobs for the next log entry of at most limit bytes, but at least one.
// Jobs that delete many offsets get entries of their own, so that records get offsets between them.
// Settle a batch before you take the next one.
func (l *Log) Take(limit int) Batch {
	n, size, deleted := 0, 0, 0
	for n < len(l.queue) && (n == 0 || (size+l.queue[n].size <= limit && deleted+l.queue[n].deleted <= paced.AtOnce)) {
		deleted += l.queue[n].deleted
		size += l.queue[n].size
		n++
	}
	b := Batch{append([]job(nil), l.queue[:n]...)}
	l.queue = l.queue[n:]
	if len(l.queue) == 0 {
		l.queue = nil
	}
	l.bytes -= size
	return b
}

// Settle reports the results of a batch, one for each command, or an error if the outcome
// is unknown.
func (l *Log) Settle(now int64, b Batch, results []control.Result, err error) {
	for _, j := range b.jobs {
		var mine []control.Result
		if err == nil {
			n := len(j.commands)
			mine, results = results[:n:n], results[n:]
		}
		if j.done != nil {
			j.done(mine, err)
			continue
		}
		l.stored(now, j, mine, err)
	}
}

// stored reports to the machine whether a group was stored.
func (l *Log) stored(now int64, j job, results []control.Result, err error) {
	code := notAvailable
	if err == nil {
		code = results[0].Code
	}
	if code != 0 {
		if err == nil && results[0].Reason != "" {
			err = errors.New(results[0].Reason)
		}
		l.storeFailed(j.group, code, err)
	}
	l.With(now, func(m *coordinator.Machine) { m.Persisted(now, j.token, code) })
}
