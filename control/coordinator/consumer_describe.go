package coordinator

import (
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// Types of groups, with Kafka's names.
const (
	ClassicType  = "classic"
	ConsumerType = "consumer"
)

// ConsumerDescription describes a group of the consumer protocol. It shares lists with the machine, which never changes them.
type ConsumerDescription struct {
	State                  State
	Epoch, AssignmentEpoch int32
	Assignor               string
	Members                []ConsumerMemberDescription
}

// ConsumerMemberDescription describes one of its members.
type ConsumerMemberDescription struct {
	ID, Instance, Rack   string
	ClientID, ClientHost string
	Classic              bool
	Epoch                int32
	Names                []string
	Regex                string
	Assigned, Target     []topic.Partition
}

// DescribeConsumers describes a group of the consumer protocol. It returns false if the name belongs to none.
func (m *Machine) DescribeConsumers(name string) (ConsumerDescription, bool) {
	g := m.consumers[name]
	if g == nil {
		return ConsumerDescription{}, false
	}
	d := ConsumerDescription{State: g.state(), Epoch: g.epoch, AssignmentEpoch: g.assignmentEpoch, Assignor: g.assignorName()}
	for _, c := range g.sorted() {
		d.Members = append(d.Members, ConsumerMemberDescription{
			ID: c.id, Instance: c.instance, Rack: c.rack, ClientID: c.clientID, ClientHost: c.clientHost, Classic: c.isClassic(), Epoch: c.epoch,
			Names: c.subscription.names, Regex: c.subscription.regex, Assigned: c.holds(), Target: c.target,
		})
	}
	return d, true
}

// holds returns the partitions that a member has, sorted. As in Kafka, they include those that it must still give up.
func (c *consumer) holds() []topic.Partition {
	all := append(partitionsOf(c.assigned), partitionsOf(c.revoking)...)
	slices.SortFunc(all, func(a, b topic.Partition) int {
		return cmp.Or(slices.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Index, b.Index))
	})
	return all
}

// Type returns the type of a group, or nothing for an unknown one.
func (m *Machine) Type(name string) string {
	switch {
	case m.consumers[name] != nil:
		return ConsumerType
	case m.groups[name] != nil:
		return ClassicType
	}
	return ""
}
