package why

import (
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// encryption returns a check if the share's encryption keeps the group from records. That happens only after an upgrade from version 0.6.
func (in *inquiry) encryption(ctx context.Context, from Source) ([]Check, error) {
	switch {
	case in.answer.TooOld:
		return []Check{in.olderAgents().named("encryption")}, nil
	case in.answer.WaitsForEncryption && in.Access == controlpb.RoleFetch:
		c, err := in.olderRecords(ctx, from)
		return []Check{c.named("encryption")}, err
	}
	return nil, nil
}

func (in *inquiry) olderAgents() Check {
	c := Check{
		Result: No, Title: "Its agents are too old", Text: "The share " + in.share + " is encrypted, so agents before version 0.7 can't use it.",
		advice: "Upgrade them.", cause: "the share " + in.share + " is encrypted, and it has agents before version 0.7. Upgrade them.",
	}
	if in.access.Agents > 1 { // some of them may be new enough
		c.Result, c.Title = Warning, "Some or all of its agents are too old"
	}
	return c
}

func (in *inquiry) olderRecords(ctx context.Context, from Source) (Check, error) {
	c := Check{
		Result: Warning, Title: "Older records wait for a worker",
		Text:  "They are not encrypted yet. Its clients get the retriable error KAFKA_STORAGE_ERROR there, until a worker has rewritten them.",
		cause: "older records wait until a worker has encrypted them, and its clients try again.",
	}
	if !in.Rights.SeesAll() && !in.Rights.Decides(in.share) {
		c.advice = "If that lasts, ask the share's owner whether a worker runs."
		c.cause += " " + c.advice
		return c, nil
	}
	all, err := from.Access(ctx, client.AccessQuery{Topic: in.Topic})
	works := func(a client.GroupAccess) bool { return a.Role == controlpb.RoleJobs && a.Allowed && a.Agents > 0 }
	if err != nil || slices.ContainsFunc(all.Groups, works) {
		return c, err
	}
	c.Result, c.advice = No, "No worker runs for the share: start an agent with the role jobs, whose group has a grant for jobs there."
	c.cause = "older records wait until a worker has encrypted them, and no agent with the role jobs runs for the share " + in.share + "."
	return c.with(overview.Step{Purpose: "To see who may maintain it", Command: command("access %s", in.Topic)}), nil
}
