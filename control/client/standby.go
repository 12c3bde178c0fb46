package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// BucketPlace is a bucket, with the settings that a share has for it.
type BucketPlace struct {
	Bucket  string `json:"bucket"`
	Region  string `json:"region,omitempty"`
	KMSKey  string `json:"kms_key,omitempty"`
	Account string `json:"account,omitempty"`
}

func bucketPlaceOf(p *controlpb.BucketPlace) BucketPlace {
	return BucketPlace{Bucket: p.GetBucket(), Region: p.GetRegion(), KMSKey: p.GetKmsKey(), Account: p.GetAccount()}
}

// AtStandby returns the share as it would be after a switch. It reports false if the cluster has no standby.
func (s Share) AtStandby() (Share, bool) {
	to := s.Standby
	s.Standby = BucketPlace{Bucket: s.Bucket, Region: s.Region, KMSKey: s.KMSKey, Account: s.Account}
	s.Bucket, s.Region, s.KMSKey, s.Account = to.Bucket, to.Region, to.KMSKey, to.Account
	return s, to.Bucket != ""
}

// StandbyStatus says what a failover would do.
type StandbyStatus struct {
	Bucket string `json:"bucket"`
	// Ready: a failover is known to work for all running agents, and to lose at most MaxLagMs. Otherwise a finding says why.
	Ready    bool   `json:"ready"`
	LagMs    *int64 `json:"lag_ms"` // a failover would lose at most the last so many milliseconds; nil: no copy is known
	MaxLagMs int64  `json:"max_lag_ms"`
}

func standbyStatusOf(x *controlpb.StandbyStatus) *StandbyStatus {
	if x == nil {
		return nil
	}
	s := &StandbyStatus{Bucket: x.GetBucket(), Ready: x.GetReady(), MaxLagMs: x.GetMaxLagMs()}
	if x.GetCopied() {
		s.LagMs = new(x.GetLagMs())
	}
	return s
}

// ChangePair creates, changes or removes the cluster's pair of buckets. A refusal wraps *Refused.
func (c *Client) ChangePair(ctx context.Context, r *controlpb.ChangePairRequest) error {
	got, err := controlpb.NewStandbyServiceClient(c.conn(onceATerm)).ChangePair(ctx, r)
	return changeError("change the standby", onceATerm, got, err)
}

type afterPairedChangeKey struct{}

type afterPairedChange struct {
	after   func(sent time.Time)
	anyCall bool
}

// AfterPairedChange returns a context in which a client calls after whenever a cluster with a standby has answered a request that may
// have changed something, or with anyCall any request. Several goroutines may call it.
func AfterPairedChange(ctx context.Context, anyCall bool, after func(sent time.Time)) context.Context {
	return context.WithValue(ctx, afterPairedChangeKey{}, afterPairedChange{after, anyCall})
}

func notingPair(ctx context.Context, method string, r retryPolicy, try call) call {
	x, ok := ctx.Value(afterPairedChangeKey{}).(afterPairedChange)
	if !ok || !(x.anyCall || r.changes() || method == "StartErasure" || method == "InviteAccount") { // those two have tokens, and can always be repeated
		return try
	}
	sent := time.Now()
	return func(ctx context.Context, n node, trailer *metadata.MD) error {
		err := try(ctx, n, trailer)
		if len(trailer.Get(controlpb.PairedTrailer)) > 0 {
			x.after(sent)
		}
		return err
	}
}

// ErrNotCopied means that the standby is not known to have a change.
var ErrNotCopied = errors.New("the change holds here, but a failover would undo it")

// standbyPoll is how often AwaitStandby asks.
const standbyPoll = 250 * time.Millisecond

// AwaitStandby waits until the standby has all changes since a time with which the caller may have taken access or records away. If the
// caller has changed nothing since then, its earlier changes count. It calls waits once if that takes time. An error wraps ErrNotCopied.
func (c *Client) AwaitStandby(ctx context.Context, since time.Time, waits func(bucket string)) error {
	var first *controlpb.StandbyPositionResponse
	for {
		ask := &controlpb.StandbyPositionRequest{WithinMs: time.Since(since).Milliseconds() + 1}
		got, err := controlpb.NewStandbyServiceClient(c.conn(always)).StandbyPosition(ctx, ask)
		switch {
		case first != nil && ctx.Err() != nil:
			return fmt.Errorf("%w, because the standby in %s doesn't have it yet: see isthmus status", ErrNotCopied, first.GetBucket())
		case err != nil:
			return fmt.Errorf("%w unless the standby has it, and that is unknown: %s", ErrNotCopied, err.Error()) // not wrapped: it is no fault of the change
		case first == nil && got.GetCopied() >= got.GetNeeded():
			return nil
		case first == nil:
			first = got
			waits(got.GetBucket())
		case got.GetIncarnation() != first.GetIncarnation():
			return fmt.Errorf("%w, and the cluster has just been restored or moved: check the change, and repeat it", ErrNotCopied)
		case got.GetCopied() >= first.GetNeeded() || got.GetBucket() == "":
			return nil
		}
		sched.Pause(ctx, standbyPoll) // the next call reports the end of ctx
	}
}

// standbyCheck returns what an agent reports about the second buckets of its shares, or nil.
func standbyCheck(hooks *Hooks) *controlpb.StandbyCheck {
	if hooks.Standby == nil {
		return nil
	}
	faults, tried := hooks.Standby()
	if !tried {
		return nil
	}
	return &controlpb.StandbyCheck{Faults: faultsProto(faults), OneRegion: hooks.OneRegion != nil && hooks.OneRegion()}
}

// AllAddressesAnswer reports whether each of Config.Addrs reaches a node that runs. Those that wait at a standby don't listen.
func (c *Client) AllAddressesAnswer(ctx context.Context) bool {
	c.nodes.mu.Lock()
	all := slices.Clone(c.nodes.all)
	c.nodes.mu.Unlock()
	return !slices.ContainsFunc(all, func(n node) bool {
		if n.learned {
			return false
		}
		ctx, cancel := context.WithTimeout(ctx, searchTimeout)
		defer cancel()
		_, answers, _ := c.ask(ctx, n, searchTimeout) // why it doesn't lead is of no interest
		return !answers
	})
}

func faultsProto(faults []ShareFault) (out []*controlpb.ShareFault) {
	for _, f := range faults {
		out = append(out, &controlpb.ShareFault{Share: f.Share, Role: f.Role, Reason: toUTF8(f.Reason)})
	}
	return out
}
