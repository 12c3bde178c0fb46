package server

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// heldProducers limits what an agent reports about producers that their settings hold back. The copies have no unknown fields.
func heldProducers(reports []*controlpb.HeldProducer) (all []*controlpb.HeldProducer) {
	for _, p := range reports[:min(len(reports), slowproducer.MaxOfAgent)] {
		all = append(all, &controlpb.HeldProducer{
			ClientId: slowproducer.Text(p.GetClientId()), Software: slowproducer.Text(p.GetSoftware()), Cause: slowproducer.Text(p.GetCause()),
			BytesIn: p.GetBytesIn(), PossibleBytesIn: p.GetPossibleBytesIn(), WaitMs: p.GetWaitMs(), Connections: p.GetConnections(),
		})
	}
	return all
}

// heldBudget counts the producers that a status names, by group.
type heldBudget map[string]int

// take returns those of an agent's producers for which its group has room.
func (b heldBudget) take(group string, all []*controlpb.HeldProducer) []*controlpb.HeldProducer {
	all = all[:min(len(all), slowproducer.MaxOfGroup-b[group])]
	b[group] += len(all)
	return all
}
