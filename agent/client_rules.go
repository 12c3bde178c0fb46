package agent

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
)

// clientRules applies the ACLs and client quotas of the agent's group. Heartbeats bring changes. Without them, the last rules stay.
type clientRules struct {
	gate   *aclgate.Gate
	quotas quotas
}

func (c *clientRules) set(r client.ClientRules) {
	c.gate.Set(r.Policy)
	c.quotas.setRules(r.Quotas)
}

// readClientRules gets the first rules. Until then the agent doesn't know what clients may do, so it must not serve any.
func (a *Agent) readClientRules(ctx, _ context.Context) error {
	for {
		all, err := a.client.ACLs(ctx, a.config.Group)
		switch {
		case err == nil:
			a.rules.set(all[0])
			return nil
		case ctx.Err() != nil || !errors.Is(err, client.ErrUnavailable):
			return a.refuseStart(ctx, fmt.Errorf("read the ACLs of group %s: %w", a.config.Group, err))
		}
		a.log.Warn("the control plane is not answering, retrying", "control", a.config.Login.Addresses, "error", err)
	}
}
