package server

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/tunnel"
)

// quorumNodes returns the control nodes for Kafka's DescribeQuorum, as the leader knows them.
func (s *service) quorumNodes() ([]tunnel.QuorumNode, error) {
	members, err := s.node.Members()
	if err != nil {
		return nil, err
	}
	slices.SortFunc(members, func(a, b raft.Member) int { return strings.Compare(a.ID, b.ID) })
	reports, _ := s.node.Reports() // a node without a report has an unknown end
	reports = append(reports, s.node.Report())
	nodes := make([]tunnel.QuorumNode, len(members))
	for i, m := range members {
		nodes[i] = tunnel.QuorumNode{Leader: m.Leader, Voter: m.Voter, End: -1}
		if at := slices.IndexFunc(reports, func(r raft.Report) bool { return quorum.NodeID(r.RaftID) == m.ID }); at >= 0 {
			nodes[i].End = int64(reports[at].Last) + 1
		}
	}
	return nodes, nil
}
