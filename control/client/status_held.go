package client

import (
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// heldReport returns the producers that a heartbeat names.
func heldReport(hooks *Hooks) (all []*controlpb.HeldProducer) {
	if hooks.HeldBack == nil {
		return nil
	}
	for _, p := range hooks.HeldBack() {
		all = append(all, &controlpb.HeldProducer{
			ClientId: toUTF8(p.ClientID), Software: toUTF8(p.Software), Cause: string(p.Cause),
			BytesIn: p.Bytes, PossibleBytesIn: p.Possible, WaitMs: p.Wait.Milliseconds(), Connections: int32(p.Connections),
		})
	}
	return all
}

// heldOf converts the producers of a status. It leaves out causes that only later versions know.
func heldOf(reported []*controlpb.HeldProducer) (all []slowproducer.Producer) {
	for _, r := range reported {
		p, known := slowproducer.Producer{
			ClientID: r.GetClientId(), Software: r.GetSoftware(), Cause: slowproducer.Cause(r.GetCause()),
			Bytes: r.GetBytesIn(), Possible: r.GetPossibleBytesIn(), Wait: time.Duration(r.GetWaitMs()) * time.Millisecond,
			Connections: int(r.GetConnections()),
		}.Bounded()
		if known {
			all = append(all, p)
		}
	}
	return all
}
