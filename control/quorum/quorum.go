// Package quorum decides which control nodes vote, whose logs count, and when a follower may answer. It only decides:
// control/raft and control/server carry it out, and the simulation tests it with elections of its own.
//
// # Terms
//
//	member   a control node in raft's configuration, under an id that changes when the node joins with an empty log
//	voter    a member whose vote and whose copy of the log count
package quorum

import (
	"slices"
	"strings"
	"time"
)

// Majority returns how many of n nodes must agree.
func Majority(n int) int { return n/2 + 1 }

// separator separates the id of a node from the part of a member's id that changes when the node joins.
const separator = "~"

// MemberID returns the id of a node that joins. nonce differs each time.
func MemberID(node, nonce string) string { return node + separator + nonce }

// NodeID returns the node id of a member.
func NodeID(member string) string {
	node, _, _ := strings.Cut(member, separator)
	return node
}

// ValidNode reports whether a node may have this id.
func ValidNode(id string) bool { return id != "" && !strings.Contains(id, separator) }

// Directory is what a restarting node knows about its data directory.
type Directory struct {
	// Copied means that these are not the files of the last process, and that the process that wrote them did not shut down cleanly.
	Copied bool
	// Superseded means that another copy of the directory has started since.
	Superseded bool
	// Marked means that an earlier process had proof of an older copy. The nodes that gave the proof forget it when they restart.
	Marked bool
	// Log is the length of the log, and Remembered has the greatest lengths that other nodes have heard of.
	Log        Length
	Remembered []Length
}

// Older reports whether the directory may be an older copy. Then it lacks entries that the cluster believes to be on this node,
// and votes that it has given.
func (d Directory) Older() bool {
	return d.Copied || d.Superseded || d.Marked || slices.ContainsFunc(d.Remembered, d.Log.seemsShorter)
}

// Proved reports whether another node remembers entries that the log certainly lacks. The caller must then mark the directory.
func (d Directory) Proved() bool { return slices.ContainsFunc(d.Remembered, d.Log.shorter) }

// Member is a member as the leader sees it.
type Member struct {
	ID       string
	Voter    bool
	CaughtUp bool // its log is nearly complete
	Address  string
}

// Former returns the member ids that a node had before it rejoined. They must no longer vote.
func Former(all []Member, node string) (ids []string) {
	for _, m := range all {
		if NodeID(m.ID) == node {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// NewVoters returns the members that become voters now. With an even number of voters, the cluster tolerates no more
// failures than with one fewer. So two new nodes become voters together, except in a new cluster, which waits for a
// majority.
func NewVoters(all []Member, founding bool) (ids []string) {
	voters := 0
	for _, m := range all {
		switch {
		case m.Voter:
			voters++
		case m.CaughtUp:
			ids = append(ids, m.ID)
		}
	}
	if odd := voters%2 == 1; odd && len(ids) < 2 && !founding {
		return nil
	}
	return slices.Clip(ids)
}

// Settled reports whether a node votes, or can't before another node joins. Operators move on to the next node when this one is
// settled. Before that, the voters may lose their majority if one of them stops.
func Settled(all []Member, id string) bool {
	complete, member := slices.Clone(all), false
	for i, m := range complete {
		if m.ID == id {
			member = true
		}
		complete[i].CaughtUp = true
	}
	return member && !slices.Contains(NewVoters(complete, false), id)
}

// Silence is how long a node that hears from no leader may continue to serve watches. Most elections are shorter, so watches outlive
// them. Then they end, because their agents would miss new records and the end of grants.
const Silence = 3 * time.Second

// Informed reports whether a node may serve watches if it last heard from a leader the given time ago.
func Informed(ago time.Duration) bool { return ago < Silence }

// Visible returns the last entry that followers may apply. The leader applies a committed entry later, and much later while it waits for
// the journal. A follower that went ahead would announce records that a confirmed read at the leader doesn't know yet.
func Visible(committed, appliedByLeader uint64) uint64 { return min(committed, appliedByLeader) }

// Reached reports whether a follower has everything up to an entry that the leader has confirmed.
func Reached(applied, confirmed uint64) bool { return applied >= confirmed }
