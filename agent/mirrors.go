package agent

import (
	"context"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/mirror"
)

// startMirrors starts the role mirror, which reads through the fetch path and writes through the produce path.
func (a *Agent) startMirrors(_, life context.Context) error {
	c := &a.config
	if !c.has("mirror") {
		return nil
	}
	config := mirror.Config{Memory: int64(c.Memory / 8), FlushBytes: c.Produce.FlushBytes, MaxInflated: c.Produce.MaxInflated}
	if c.onlyMirrors() {
		config.Memory *= 2
	}
	config.KeyMemory = config.Memory
	schemas := a.filterSchemas()
	role, err := mirror.New(config, mirror.Deps{
		ClusterID: a.grant.ClusterID, Sources: a.sources, Owns: a.group.Mirrors, Read: a.fetcher.Read, Write: a.producer.Mirror,
		OffsetSince: a.fetcher.OffsetSince, ForgetLocations: a.fetcher.Withdraw,
		Plan: a.client.PlanOwnMirror, Get: a.stores.getMirrored,
		Poll: a.client.PollMirrors, Schema: schemas.find, RegisterSchema: schemas.register, SchemaDoubts: a.schemaDoubts, Log: a.log, Registry: a.deps.Registry,
		SchemaHistory: schemas.history, Describe: a.describeSource,
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(life)
	ended := make(chan struct{})
	a.stopMirrors = func() {
		cancel()
		<-ended
	}
	a.run(life, "copy to mirrors", func(context.Context) error {
		defer close(ended)
		return role.Run(ctx)
	})
	return nil
}

// kafkaSources returns the names of the Kafka clusters that the agent can mirror.
func (a *Agent) kafkaSources() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.sources)), func(name string) bool {
		return !a.config.has("mirror") || a.sources[name].Kafka == nil
	})
}

// chunkOwners returns who reads chunks for this agent. Without the role fetch it reads all itself, because owners serve only that role.
func (a *Agent) chunkOwners() fetch.Owners {
	if !a.config.has("fetch") {
		return nil
	}
	return a.group
}
