package grouplog

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
)

// Answer receives the answer to a parked request. It is called once. If ok is false, the
// leadership has ended and the caller must ask another leader.
type Answer func(r coordinator.Reply, ok bool)

// Log contains the consumer groups of one leadership. It is not safe for concurrent use.
type Log struct {
	machine     *coordinator.Machine
	nextID      coordinator.RequestID
	waiting     map[coordinator.RequestID]Answer
	queue       []job
	bytes       int // of the queue
	storeFailed func(group string, code int16, err error)
}

// New returns a log without groups. storeFailed is called for groups that cannot be
// stored or restored.
func New(cfg coordinator.Config, lost func(group string, code int16, err error)) *Log {
	return &Log{machine: coordinator.New(cfg), waiting: map[coordinator.RequestID]Answer{}, storeFailed: lost}
}

// Restore restores all groups from the state.
func (d *Log) Restore(now int64, s *control.State) {
	s.EachGroup(func(g control.Group) bool {
		// The machine does not need groups that have only committed offsets.
		if !g.HasMembers() && g.Generation == 0 {
			return true
		}
		stored, err := storedGroup(g)
		if err != nil { // its members must join again
			d.storeFailed(g.Name, notAvailable, err)
			return true
		}
		d.machine.Restore(now, s.Term(), stored)
		return true
	})
}

// storedGroup converts a group of the state for the machine.
func storedGroup(g control.Group) (*controlpb.SyncGroupCommand, error) {
	members, err := Members(g)
	return &controlpb.SyncGroupCommand{
		Group: g.Name, ProtocolType: g.ProtocolType, Protocol: g.Protocol, Generation: g.Generation, Leader: g.Leader, Members: members,
		AgentGroup: g.AgentGroup,
	}, err
}

// Members returns the members of a group of the state, packed or not.
func Members(g control.Group) ([]*controlpb.GroupMember, error) {
	if g.Packed != nil {
		return unpack(g.Packed)
	}
	members := make([]*controlpb.GroupMember, len(g.Members))
	for i, m := range g.Members {
		members[i] = &controlpb.GroupMember{
			Id: m.ID, InstanceId: m.InstanceID, ClientId: m.ClientID, ClientHost: m.ClientHost,
			SessionTimeoutMs: m.SessionTimeoutMs, RebalanceTimeoutMs: m.RebalanceTimeoutMs, Assignment: m.Assignment,
		}
		for _, p := range m.Protocols {
			members[i].Protocols = append(members[i].Protocols, &controlpb.GroupProtocol{Name: p.Name, Metadata: p.Metadata})
		}
	}
	return members, nil
}

// With calls f with the machine and then handles the machine's output.
func (d *Log) With(now int64, f func(m *coordinator.Machine)) {
	f(d.machine)
	d.deliver(now)
}

// Sizes returns the sizes of the machine, and the bytes in the queue.
func (d *Log) Sizes() (groups, members, parked, queued int) {
	groups, members, parked = d.machine.Sizes()
	return groups, members, parked, d.bytes
}

// Waiting returns the number of parked requests.
func (d *Log) Waiting() int { return len(d.waiting) }

// Next returns when Tick has something to do.
func (d *Log) Next() (at int64, ok bool) { return d.machine.Next() }

// Park passes a request to the machine that waits for its group. The answer may come
// before Park returns.
func (d *Log) Park(now int64, answer Answer, ask func(m *coordinator.Machine, id coordinator.RequestID)) coordinator.RequestID {
	d.nextID++
	id := d.nextID
	d.waiting[id] = answer
	d.With(now, func(m *coordinator.Machine) { ask(m, id) })
	return id
}

// Forget drops a parked request whose caller has disconnected.
func (d *Log) Forget(now int64, id coordinator.RequestID) {
	delete(d.waiting, id)
	d.With(now, func(m *coordinator.Machine) { m.Forget(now, id) })
}

// Commit checks whether the sender may commit and queues the offsets. A code other than 0
// is a refusal. notFound is the code for an unknown group.
func (d *Log) Commit(now int64, who coordinator.Identity, notFound int16, offsets []*controlpb.GroupOffset, done func([]control.Result, error)) (refused int16) {
	d.With(now, func(m *coordinator.Machine) { refused = m.CheckCommit(now, who, notFound) })
	if refused == 0 {
		d.Enqueue(splitCommit(offsets), done)
	}
	return refused
}

// offsetsPerCommand keeps commands well below the size of a log entry, even with the
// longest metadata.
const offsetsPerCommand = 100

func splitCommit(offsets []*controlpb.GroupOffset) []*controlpb.Command {
	var out []*controlpb.Command
	for part := range slices.Chunk(offsets, offsetsPerCommand) {
		out = append(out, &controlpb.Command{Op: &controlpb.Command_CommitOffsets{
			CommitOffsets: &controlpb.CommitOffsetsCommand{Offsets: part},
		}})
	}
	return out
}

// deliver sends answers and queues what must be stored.
func (d *Log) deliver(now int64) {
	out := d.machine.Take()
	for _, r := range out.Replies {
		if answer := d.waiting[r.Request]; answer != nil {
			delete(d.waiting, r.Request)
			answer(r, true)
		}
	}
	for _, s := range out.Stores {
		d.push(job{
			commands: []*controlpb.Command{{Op: &controlpb.Command_SyncGroup{SyncGroup: s.Command}}},
			group:    s.Command.GetGroup(), token: s.Token,
		})
	}
}

// End closes the log. Parked requests are answered with ok false, and queued jobs fail
// with err. The log must not be used afterwards.
func (d *Log) End(err error) {
	waiting, queue := d.waiting, d.queue
	d.waiting, d.queue, d.bytes = nil, nil, 0
	for _, id := range slices.Sorted(maps.Keys(waiting)) {
		waiting[id](coordinator.Reply{Request: id}, false)
	}
	for _, j := range queue {
		if j.done != nil {
			j.done(nil, err)
		}
	}
}
