package agent

import (
	"context"

	"github.com/isthmusdata/isthmus/agent/internal/registry"
)

// serveSchemas starts the schema registry's API, which the Kafka listeners serve.
func (a *Agent) serveSchemas(_, life context.Context) (err error) {
	a.registry, err = registry.New(registry.Deps{
		Control: a.client, Reachable: a.membership.Reachable, ACLs: a.rules.gate, CacheBytes: int(a.config.Memory / 32), Life: life, Log: a.log,
		Registerer: a.deps.Registry,
	})
	if err != nil {
		return err
	}
	a.running.Go(a.registry.ConfirmGrants)
	if a.config.has("fetch") {
		a.running.Go(a.registry.WatchBreaks)
	}
	return nil
}
