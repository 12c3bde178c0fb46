package client

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// Status describes the control plane.
type Status struct {
	Cluster      string
	ClusterID    string
	Incarnation  uint32
	Leader       string // node id; empty: none
	Applied      uint64 // index of the answering node's last applied entry
	Topics       int64
	Partitions   int64
	IndexEntries int64
	Segments     int64
	Producers    int64
	LiveBytes    int64
	ClockFrozen  bool
	Version      string
	Agents       []Agent
	Warnings     []string  // what an operator should look at
	Garbage      []Garbage // by share
	Nodes        []ControlNode
	Throughput   *Throughput // of all agents; nil: the node doesn't lead, or has only just been elected
	EmptyGroups  []string    // groups that have grants and no agents
	Problems     []string    // the warnings that mean that something is broken

	StoppedGroups   []StoppedGroup
	UnstartedGroups []string // those of EmptyGroups whose agents have never logged in

	Findings []finding.Finding // Warnings, in parts
	Partial  bool              // the caller may not see all agents

	LogEnd string `json:",omitempty"` // of a diskless leader: the ARN of a table, or "bucket"; empty: another node has answered, or Partial

	Standby *StandbyStatus `json:",omitempty"` // nil: the cluster has none, or Partial
}

// Throughput is a rate per second, averaged over the last 10 seconds.
type Throughput struct {
	BytesIn, BytesOut     int64 // from producers, and to consumers
	RecordsIn, RecordsOut int64
}

func throughputOf(t *controlpb.Throughput) *Throughput {
	if t == nil {
		return nil
	}
	return &Throughput{t.GetBytesIn(), t.GetBytesOut(), t.GetRecordsIn(), t.GetRecordsOut()}
}

// StoppedGroup is a group that lacks roles on purpose.
type StoppedGroup struct {
	Group string   `json:"group"`
	Roles []string `json:"roles"`
}

// ShareFault reports that an agent can't use the bucket of a share.
type ShareFault struct {
	Share  string
	Role   string // whose requests are denied or fail; empty: the bucket doesn't answer
	Reason string
}

// ControlNode is a node of the control plane.
type ControlNode struct {
	ID, Address string
	Voter       bool // false: it is catching up
	Leader      bool
	Silent      bool // it has not reported for a while
}

// Garbage describes the objects of a share that wait for deletion.
type Garbage struct {
	Share   string
	Objects int64
	Bytes   int64
	Oldest  time.Time // when the oldest object became eligible for deletion; may be in the future
}

// Agent is an active agent.
type Agent struct {
	Agent        string
	Session      uint64
	Group        string
	Roles        []string
	Zone         string
	NodeID       int32
	KafkaAddress string
	Version      string
	Throughput   *Throughput             // nil: see Status
	Faults       []ShareFault            // that the agent has reported
	HeldBack     []slowproducer.Producer // the same
	Quotas       []string                // that make its clients wait now; see quota.Reached
}

// Status returns the status of one node, even if it does not lead.
func (c *Client) Status(ctx context.Context) (Status, error) {
	got, err := controlpb.NewStatusServiceClient(c.conn(always)).Status(ctx, &controlpb.StatusRequest{})
	if err != nil {
		return Status{}, err
	}
	s := Status{
		Cluster: got.GetCluster(), ClusterID: got.GetClusterId(), Incarnation: got.GetIncarnation(), Leader: got.GetLeader(),
		Applied: got.GetApplied(), Topics: got.GetTopics(), Partitions: got.GetPartitions(), IndexEntries: got.GetIndexEntries(),
		Segments: got.GetSegments(), Producers: got.GetProducers(), LiveBytes: got.GetLiveBytes(),
		ClockFrozen: got.GetClockFrozen(), Version: got.GetVersion(), Warnings: got.GetWarnings(),
		Throughput: throughputOf(got.GetThroughput()), EmptyGroups: got.GetEmptyGroups(), Problems: got.GetProblems(),
		UnstartedGroups: got.GetUnstartedGroups(), Partial: got.GetPartial(), Findings: got.AllFindings(), LogEnd: got.GetLogEnd(),
		Standby: standbyStatusOf(got.GetStandby()),
	}
	for _, g := range got.GetGarbage() {
		s.Garbage = append(s.Garbage, Garbage{g.GetShare(), g.GetObjects(), g.GetBytes(), time.UnixMilli(g.GetOldest()).UTC()})
	}
	for _, g := range got.GetStoppedGroups() {
		s.StoppedGroups = append(s.StoppedGroups, StoppedGroup{g.GetGroup(), g.GetRoles()})
	}
	for _, n := range got.GetNodes() {
		s.Nodes = append(s.Nodes, ControlNode{n.GetId(), n.GetAddress(), n.GetVoter(), n.GetLeader(), n.GetSilent()})
	}
	for _, a := range got.GetAgents() {
		agent := Agent{
			Agent: a.GetAgent(), Session: a.GetSession(), Group: a.GetGroup(), Roles: a.GetRoles(), Zone: a.GetZone(),
			NodeID: a.GetNodeId(), KafkaAddress: a.GetKafkaAddress(), Version: a.GetVersion(), Throughput: throughputOf(a.GetThroughput()),
			HeldBack: heldOf(a.GetHeldProducers()), Quotas: a.GetReachedQuotas(),
		}
		for _, f := range a.GetFaults() {
			agent.Faults = append(agent.Faults, ShareFault{f.GetShare(), f.GetRole(), f.GetReason()})
		}
		s.Agents = append(s.Agents, agent)
	}
	return s, nil
}

// Certificates returns Config.Certificates.
func (c *Client) Certificates() *expiry.Watch { return c.config.Certificates }

// ConfirmClock confirms the leader's clock after an operator has checked it. It returns the new state time.
func (c *Client) ConfirmClock(ctx context.Context) (time.Time, error) {
	var got *controlpb.ConfirmClockResponse
	err := c.do(ctx, "ConfirmClock", onceATerm, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewStatusServiceClient(n.conn).ConfirmClock(ctx, &controlpb.ConfirmClockRequest{Session: c.Session()}, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMilli(got.GetTime()), nil
}

// ConfirmStop says that the roles which a group lacks are stopped on purpose, and returns them. A refusal wraps *Refused.
func (c *Client) ConfirmStop(ctx context.Context, group string) (roles []string, err error) {
	got, err := controlpb.NewStatusServiceClient(c.conn(always)).ConfirmStop(ctx, &controlpb.ConfirmStopRequest{Group: group})
	return got.GetRoles(), changeError("confirm the stop of group "+group, always, got, err)
}
