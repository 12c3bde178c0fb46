package raft

import (
	"errors"
	"slices"
	"testing"

	hraft "github.com/hashicorp/raft"
)

// follower records the commit indexes that it is told.
type follower struct {
	hraft.Transport
	told []uint64
}

func (f *follower) AppendEntries(_ hraft.ServerID, _ hraft.ServerAddress, r *hraft.AppendEntriesRequest, _ *hraft.AppendEntriesResponse) error {
	f.told = append(f.told, r.LeaderCommitIndex)
	return nil
}

func (f *follower) AppendEntriesPipeline(hraft.ServerID, hraft.ServerAddress) (hraft.AppendPipeline, error) {
	return followerPipeline{to: f}, nil
}

type followerPipeline struct {
	hraft.AppendPipeline
	to *follower
}

func (p followerPipeline) AppendEntries(r *hraft.AppendEntriesRequest, answer *hraft.AppendEntriesResponse) (hraft.AppendFuture, error) {
	return nil, p.to.AppendEntries("", "", r, answer)
}

// TestFollowersMayPassAChangeOfMembers: followers must not have to wait for the next command, which an idle cluster doesn't write. But if
// the leader has stopped applying entries, the change must not release the commands before it.
func TestFollowersMayPassAChangeOfMembers(t *testing.T) {
	m, f := &machine{}, &follower{}
	leader := &transport{Transport: f, applied: m.reached}
	pipeline, err := leader.AppendEntriesPipeline("2", "there")
	if err != nil {
		t.Fatal(err)
	}
	commit := func() {
		t.Helper()
		_, err := pipeline.AppendEntries(&hraft.AppendEntriesRequest{LeaderCommitIndex: 9}, nil)
		if err = errors.Join(err, leader.AppendEntries("2", "there", &hraft.AppendEntriesRequest{LeaderCommitIndex: 9}, nil)); err != nil {
			t.Fatal(err)
		}
	}
	m.ApplyBatch([]*hraft.Log{{Index: 5, Type: hraft.LogConfiguration}})
	commit()
	m.broken = errors.New("the node stops")
	m.ApplyBatch([]*hraft.Log{{Index: 6, Type: hraft.LogCommand}, {Index: 7, Type: hraft.LogConfiguration}})
	commit()
	if want := []uint64{5, 5, 5, 5}; !slices.Equal(f.told, want) {
		t.Errorf("the follower may apply up to the entries %v, want %v", f.told, want)
	}
}
