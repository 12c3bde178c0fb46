package raft

import (
	"context"
	"errors"
	"testing"

	hraft "github.com/hashicorp/raft"
)

// TestTransferEndsAfterAnAttemptWithoutError: raft has given up leadership, and the time ends before a new leader is known.
func TestTransferEndsAfterAnAttemptWithoutError(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("too late"))
	got := (&Node{}).explainTransfer(ctx, hraft.Server{ID: "2"}, nil).Error()
	if want := "hand over leadership to node 2: too late, and an election decides who is next. The last attempt: too late"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

type failedChange struct {
	hraft.IndexFuture
	err error
}

func (f failedChange) Error() error { return f.err }

// TestChangeOfMembersDuringATransferIsRetried: a leader hands over by itself, and any other error would end a node that joins just then.
func TestChangeOfMembersDuringATransferIsRetried(t *testing.T) {
	if err := (&Node{}).change(failedChange{err: hraft.ErrLeadershipTransferInProgress}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("got %v, want %v", err, ErrNotLeader)
	}
}
