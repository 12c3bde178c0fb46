package raft

import (
	"errors"
	"fmt"
)

var (
	// ErrNotLeader means that nothing was done. Ask the leader, or try again when there is one.
	ErrNotLeader = errors.New("not the leader")
	// ErrUnknownOutcome means that leadership or the disk was lost before the answer. The commands may be applied,
	// now or later.
	ErrUnknownOutcome = errors.New("outcome unknown: leadership was lost before the answer")
	// ErrOverloaded means that nothing was done, because too many proposals are waiting.
	ErrOverloaded = errors.New("too much is waiting for the log")
	// ErrBucketAway means that the bucket has failed a request that a join needs. The node may try again.
	ErrBucketAway = errors.New("the leader can't use its bucket")
	// ErrTooLarge means that the commands can never be proposed together.
	ErrTooLarge = errors.New("too large for one log entry")
	// ErrInvalid means that the commands cannot be encoded.
	ErrInvalid = errors.New("invalid command")
	// ErrRefused means that a request to change the cluster's nodes is invalid. The wrapping error gives the reason.
	ErrRefused = errors.New("refused")
	// ErrStopped means that the node has stopped or failed.
	ErrStopped = errors.New("control node has stopped")
	// ErrInUse means that another process uses the data directory.
	ErrInUse = errors.New("in use by another process")
	// ErrSuperseded means that the bucket prefix belongs to another cluster or to a later incarnation, or that
	// another copy of the data directory has led since (I12).
	ErrSuperseded = errors.New("this node may not lead the bucket prefix")
	// ErrMoved means that the cluster now runs at the other bucket of its pair. A diskless node that starts again waits for its return.
	ErrMoved = fmt.Errorf("%w: the cluster has moved to the other bucket of its pair", ErrSuperseded)
	// ErrStoreUnfit means that the bucket lacks a feature, so two control planes could lead with the same prefix
	// (I12).
	ErrStoreUnfit = errors.New("the bucket cannot keep a second control plane out")
)
