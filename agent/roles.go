package agent

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/agentgroup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/broker"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/jobs"
	"github.com/isthmusdata/isthmus/produce"
)

// buildRoles creates the parts that only one role needs. An agent without the role fetch can't read objects, and one without the
// role produce can't write them.
func (a *Agent) buildRoles(_, _ context.Context) (err error) {
	if a.config.has("produce") {
		a.producer, err = produce.NewRunner(a.config.Produce, produce.Deps{
			Sequencer: sequencer{a.client, a.membership, a.config.Group}, Uploader: a.stores.Putter, Log: a.log, Metrics: a.deps.Registry, Meter: a.meter, Wall: a.deps.Wall,
			Transactions: a.client, Group: a.config.Group,
		})
		if err != nil {
			return err
		}
	}
	if a.config.has("fetch") {
		a.fetcher, err = fetch.New(a.config.Fetch, fetch.Deps{
			Cluster: a.grant.Cluster, Group: a.config.Group, Incarnation: a.incarnation, Index: index{a.client}, Topics: a.topics, OffsetsTopic: offsetsTopic{a.client},
			PeerTLS: a.certificate.TLS(), PeerCheck: a.certificate.Check, Meter: a.meter, Stores: a.stores.Getter, Owners: a.group, Log: a.log, Registry: a.deps.Registry,
			Poison: a.deps.Poison,
		})
		if err != nil {
			return err
		}
	}
	if a.config.has("jobs") {
		a.worker, err = jobs.New(a.config.Jobs, jobs.Deps{
			Cluster: a.grant.Cluster, ClusterID: a.grant.ClusterID, Control: taskSource{a.client, a.config.Group, a.incarnation}, Stores: a.stores.jobsStore,
			Busy: func() bool { return a.produced.within(busyFor) || a.fetched.within(busyFor) }, Log: a.log, Registry: a.deps.Registry,
		})
	}
	return err
}

// busyFor is how long after a client's last request jobs still yield to clients.
const busyFor = time.Second

// apis returns the Kafka requests that the agent answers. They do not depend on its roles, but without the role an agent answers
// Produce or Fetch with an error.
func (a *Agent) apis() ([]wire.API, error) {
	deps := broker.Deps{
		Control: controlPlane{a.client}, Group: neighbours{a.group}, GroupName: a.config.Group, Topics: a.topics, ClusterID: a.grant.ClusterID,
		Incarnation: a.incarnation, Log: a.log, Registerer: a.deps.Registry,
	}
	if a.fetcher != nil {
		deps.Refiner = a.fetcher
	}
	apis, err := broker.APIs(a.config.Broker, deps)
	if err != nil {
		return nil, err
	}
	if a.producer != nil {
		a.produceHandler = produce.NewHandler(a.topics, a.producer)
		apis = append(apis, a.produced.watch(produce.API(a.produceHandler)))
	} else {
		apis = append(apis, produce.Refusal{Group: a.config.Group, Roles: a.config.Roles, Log: a.log}.API())
	}
	if a.fetcher != nil {
		apis = append(apis, a.fetched.watch(fetch.API(a.fetcher)))
	} else {
		apis = append(apis, fetch.Refusal{Group: a.config.Group, Roles: a.config.Roles, Log: a.log}.API())
	}
	return apis, nil
}

// incarnation is the cluster's incarnation at the last login.
func (a *Agent) incarnation() uint32 { return a.client.Incarnation() }

// The packages of the roles declare the interfaces that they need. The types below implement them with the control plane's client
// and the group.

// sequencer implements produce.Sequencer.
type sequencer struct {
	client     *client.Client
	membership *client.Membership
	group      string
}

func (s sequencer) Commits(ctx context.Context, session uint64) (produce.CommitStream, error) {
	stream, err := s.client.Commits(ctx, session)
	if err != nil {
		return nil, err // a nil pointer in the interface would not be nil
	}
	return stream, nil
}

func (s sequencer) EndSession(ctx context.Context, session uint64) error {
	return s.membership.EndSession(ctx, session)
}

func (s sequencer) Login(ctx context.Context) (produce.Session, error) {
	g, err := s.membership.Grant(ctx)
	return produce.Session{ID: g.Session, Incarnation: g.Incarnation, Cluster: g.Cluster, Group: s.group}, err
}

// index implements fetch.Index.
type index struct{ *client.Client }

func (i index) Watch(ctx context.Context) (fetch.Watch, error) {
	stream, err := i.Client.Watch(ctx)
	if err != nil {
		return nil, err // a nil pointer in the interface would not be nil
	}
	return stream, nil
}

// taskSource implements jobs.Control.
type taskSource struct {
	client      *client.Client
	group       string
	incarnation func() uint32
}

func (s taskSource) Lease(ctx context.Context, memory int64, skip []string) (jobs.Task, error) {
	t, err := s.client.LeaseTask(ctx, memory, skip)
	kind := jobs.Kind(t.Kind.String())
	switch t.Kind {
	case controlpb.TaskKind_TASK_KIND_DELETION:
		kind = jobs.Deletion
	case controlpb.TaskKind_TASK_KIND_SWEEP:
		kind = jobs.Sweep
	case controlpb.TaskKind_TASK_KIND_COMPACTION:
		kind = jobs.Compaction
	case controlpb.TaskKind_TASK_KIND_LOG_COMPACTION:
		kind = jobs.LogCompaction
	}
	t.Output.Group, t.Output.ID.Incarnation = s.group, s.incarnation()
	out := jobs.Task{Number: t.Number, Kind: kind, Share: t.Share, Keys: t.Keys, Claim: t.Claim, Output: t.Output}
	for _, r := range t.Runs {
		out.Runs = append(out.Runs, jobs.Run(r))
	}
	return out, err
}

func (s taskSource) Report(ctx context.Context, task uint64, found []objstore.Info) (over bool, err error) {
	keys, sizes := make([]string, len(found)), make([]uint32, len(found))
	for i, o := range found {
		keys[i], sizes[i] = o.Key, uint32(min(o.Size, math.MaxUint32))
	}
	return s.client.ReportObjects(ctx, task, keys, sizes)
}

func (s taskSource) Finish(ctx context.Context, r jobs.Result) (over bool, refused int, err error) {
	result := client.TaskResult{Task: r.Task, Failed: r.Failed, Left: r.Left, Claimed: r.Claimed, Damaged: r.Damaged}
	for _, x := range r.Outputs {
		result.Outputs = append(result.Outputs, client.CompactedObject(x))
	}
	for _, x := range r.Partitions {
		result.Partitions = append(result.Partitions, client.CompactedPartition(x))
	}
	for _, x := range r.Ranges {
		result.Ranges = append(result.Ranges, client.CompactedRange(x))
	}
	return s.client.FinishTask(ctx, result)
}

// controlPlane implements broker.Control.
type controlPlane struct{ *client.Client }

func (c controlPlane) Call(ctx context.Context, call broker.Call) ([]byte, error) {
	answer, err := c.Client.Call(ctx, client.TunnelCall(call))
	if errors.Is(err, client.ErrInvalid) {
		err = fmt.Errorf("%w: %w", broker.ErrInvalid, err)
	}
	return answer, err
}

// neighbours implements broker.Group.
type neighbours struct{ group *agentgroup.Group }

func (n neighbours) Self() broker.Member { return asBroker(n.group.Self()) }

func (n neighbours) Coordinator() broker.Member { return asBroker(n.group.Coordinator()) }

// Members returns the agents that clients may connect to. It checks them first, because gossip needs about a second to notice that
// an agent was killed.
func (n neighbours) Members() []broker.Member {
	n.group.Check()
	members := n.group.Members()
	all := make([]broker.Member, len(members))
	for i, m := range members {
		all[i] = asBroker(m)
	}
	return all
}

func (n neighbours) Leader(p topic.Partition, zone, role string) (broker.Member, bool) {
	m, ok := n.group.Leader(p, zone, role)
	return asBroker(m), ok
}

func asBroker(m agentgroup.Member) broker.Member {
	return broker.Member{NodeID: m.NodeID, Host: m.Host, Port: m.Port, Zone: m.Zone, Roles: m.Roles}
}

var (
	_ produce.Sequencer = sequencer{}
	_ fetch.Index       = index{}
	_ broker.Control    = controlPlane{}
	_ jobs.Control      = taskSource{}
	_ broker.Group      = neighbours{}
)
