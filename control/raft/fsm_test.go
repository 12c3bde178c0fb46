package raft

import (
	"errors"
	"testing"

	hraft "github.com/hashicorp/raft"
)

// TestFollowersMayPassAChangeOfMembers: followers must not have to wait for the next command, which an idle cluster doesn't write. But if
// the leader has stopped applying entries, the change must not release the commands before it.
func TestFollowersMayPassAChangeOfMembers(t *testing.T) {
	f := &machine{}
	leader := &transport{applied: f.reached}
	told := func() uint64 {
		r := &hraft.AppendEntriesRequest{LeaderCommitIndex: 9}
		leader.limitCommit(r)
		return r.LeaderCommitIndex
	}
	f.ApplyBatch([]*hraft.Log{{Index: 5, Type: hraft.LogConfiguration}})
	if got := told(); got != 5 {
		t.Errorf("followers may apply up to entry %d, want 5", got)
	}
	f.broken = errors.New("the node stops")
	f.ApplyBatch([]*hraft.Log{{Index: 6, Type: hraft.LogCommand}, {Index: 7, Type: hraft.LogConfiguration}})
	if got := told(); got != 5 {
		t.Errorf("the leader has skipped entry 6, and followers may apply up to entry %d", got)
	}
}
