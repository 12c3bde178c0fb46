package server

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
)

// Status describes this node, from its own state, even if it does not lead. Agents see only the agents of their group, and no counts.
// People see what their rights allow.
func (s *service) Status(ctx context.Context, _ *controlpb.StatusRequest) (*controlpb.StatusResponse, error) {
	who, err := s.callerOf(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.checkAllowed(who, access.Call{Kind: access.CallStatus}); err != nil {
		return nil, err
	}
	id := s.node.Identity()
	answer := &controlpb.StatusResponse{
		Cluster: id.Cluster, ClusterId: id.ClusterID, Incarnation: id.Incarnation,
		Applied: s.node.Applied(), Version: s.config.Version, JudgesRoles: true,
	}
	if s.term.Load() != nil {
		answer.Leader = id.Node
	} else if leader := s.node.Leader(); leader.ID != id.Node {
		answer.Leader = leader.ID
	}
	if members, err := s.node.Members(); err == nil {
		silent := s.node.Silent()
		for _, m := range members {
			answer.Nodes = append(answer.Nodes, &controlpb.ControlNode{
				Id: m.ID, Address: m.Address, Voter: m.Voter, Leader: m.Leader, Silent: silent[m.ID] > 0,
			})
		}
	}
	var rates map[uint64]tally.Volume // by session; nil: unknown
	var all tally.Volume
	var reports map[uint64]agentReport
	if s.term.Load() != nil {
		rates, _, _ = s.rates.Now(s.now())
		reports = s.leases.reported()
	}
	if who.Group == "" {
		s.refreshStandby(ctx)
	}
	table := s.node.LogTable()
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		answer.ClockFrozen = st.Frozen()
		rights := st.Rights(who)
		if rights.SeesAll() {
			n := st.Stats()
			answer.Topics, answer.Partitions, answer.IndexEntries = int64(n.Topics), int64(n.Partitions), n.IndexEntries
			answer.Segments, answer.Producers, answer.LiveBytes = int64(n.Segments), int64(n.Producers), n.LiveBytes
			answer.EmptyGroups, answer.LogEnd = st.EmptyGroups(), s.logEnd(table)
			answer.Standby, _ = s.judgeStandby(st, visited)
		} else if rights.Any() {
			describeFor(st, rights, answer, visited)
		}
		answer.Partial = !rights.SeesAll()
		answer.SetFindings(s.findings(st, table, who, visited))
		answer.StoppedGroups = stoppedGroups(st, rights, visited)
		answer.UnstartedGroups = slices.DeleteFunc(slices.Clone(answer.GetEmptyGroups()), st.HadAgents)
		if rights.Any() {
			answer.Garbage = garbageFor(st, rights)
		}
		named := heldBudget{}
		for x := range st.ActiveSessions() {
			visited(1)
			if !rights.SeesGroup(x.Group) && x.Group != who.Group {
				if st.UsesOwnShare(rights, x.Group) {
					answer.Agents = append(answer.Agents, agentForOwner(rights, &x, reports[x.ID].faults))
				}
				continue
			}
			a := &controlpb.AgentStatus{
				Agent: x.Agent, Session: x.ID, Group: x.Group, Roles: x.Roles, Zone: x.Zone, NodeId: x.NodeID,
				KafkaAddress: x.Kafka, Version: x.Version, Faults: faultsFor(st, rights, x.Group, reports[x.ID].faults),
				HeldProducers: named.take(x.Group, reports[x.ID].held), ReachedQuotas: reports[x.ID].quotas,
			}
			if rates != nil {
				a.Throughput = throughput(rates[x.ID])
				all.Add(rates[x.ID])
			}
			answer.Agents = append(answer.Agents, a)
		}
	})
	if err != nil {
		return nil, err
	}
	if rates != nil {
		answer.Throughput = throughput(all)
	}
	return answer, nil
}

// ConfirmClock ends a freeze after an operator has checked the leader's clock. State time then follows that
// clock. Only operators may do this, because grants and everything else expire by state time.
func (s *service) ConfirmClock(ctx context.Context, r *controlpb.ConfirmClockRequest) (*controlpb.ConfirmClockResponse, error) {
	who, err := s.authorizeRead(ctx, access.CallConfirmClock, r.GetSession(), 0, 0)
	if err != nil {
		return nil, err
	}
	confirm := &controlpb.Command{Op: &controlpb.Command_ConfirmClock{ConfirmClock: &controlpb.ConfirmClockCommand{}}}
	if _, err := s.node.Propose(ctx, confirm, recordChange(who, "", "confirm the clock")); err != nil {
		return nil, fmt.Errorf("confirm clock: %w", err)
	}
	s.log.Warn("the clock was confirmed: expiry continues")
	return &controlpb.ConfirmClockResponse{Time: s.node.Now()}, nil
}
