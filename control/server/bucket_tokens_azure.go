package server

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/iam/clouds/containers"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// containerTokens are BucketTokens that reach whole containers of Azure.
type containerTokens interface{ Ledger() *containers.Ledger }

// ledger returns the ledger of this node's tokens, and false with an empty one if it issues none for containers.
func (s *service) ledger() (*containers.Ledger, bool) {
	if issuer, ok := s.bucketTokens.(containerTokens); ok {
		return issuer.Ledger(), true
	}
	return &containers.Ledger{}, false
}

// tokensOutlive is the prefix of the audit event from which later leaders learn about the tokens of a removed share. The share's bucket
// follows. It is stored, so it must not change.
const tokensOutlive = "tokens may outlive the share in "

// handOut decides whether a token that the cloud has signed may leave this node, and records it.
func (s *service) handOut(ctx context.Context, r BucketToken) error {
	container, ok := containers.Of(r.Bucket)
	if !ok {
		return nil
	}
	// The next leader assumes that no token was signed after its election.
	if err := s.node.Confirm(ctx); err != nil {
		return err
	}
	ledger, _ := s.ledger()
	ledger.Lock()
	defer ledger.Unlock()
	var bucket string
	var others []string
	s.node.Peek(func(st *control.State) { bucket, others = st.BucketOf(r.Share) })
	if bucket != r.Bucket || slices.ContainsFunc(others, container.MayHold) {
		return fmt.Errorf("%w: %w: the shares of its container have just changed (a share with tokens needs a container of its own)", errInvalid, ErrNoBucketToken)
	}
	ledger.Issued(r.Share, time.UnixMilli(s.node.Now()))
	return nil
}

// proposeChanges proposes commands that change the access config, and returns a result for each. It refuses a new share in a container for
// which a token may be valid. The state can't do that, because it doesn't know about tokens.
func (s *service) proposeChanges(ctx context.Context, commands []*controlpb.Command) ([]control.Result, error) {
	if !slices.ContainsFunc(commands, concernsContainers) {
		return s.node.Propose(ctx, commands...)
	}
	// If the call ended before its commands, a token could be handed out while they are in flight.
	if err := begin(ctx); err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx)
	ledger, issues := s.ledger()
	ledger.Lock()
	defer ledger.Unlock()
	tokens := s.recentTokens(ledger, issues)

	results := make([]control.Result, len(commands))
	var proposed []*controlpb.Command
	at := map[int]int{} // where a command is in proposed
	for i, command := range commands {
		change := command.GetChangeWalls().GetChange()
		if results[i].Reason = tokens.refuse(change.GetPutShare()); results[i].Reason != "" {
			results[i].Code = kafka.PolicyViolation
			continue
		}
		if name := change.GetRemoveShare(); tokens.valid(tokens.ofShare(name)) {
			event := &controlpb.AuditEvent{
				Kind: access.AuditChange, Identity: command.GetChangeWalls().GetIdentity(), Share: name, Detail: tokensOutlive + tokens.buckets[name],
			}
			proposed = append(proposed, &controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{event}}}})
		}
		at[i] = len(proposed)
		proposed = append(proposed, command)
	}
	if len(proposed) == 0 {
		return results, nil
	}
	applied, err := s.node.Propose(ctx, proposed...)
	if err != nil {
		return nil, err
	}
	for i, j := range at {
		results[i] = applied[j]
		if share := commands[i].GetChangeWalls().GetChange().GetPutShare(); share != nil && results[i].Code == 0 && tokens.isNew(share) {
			ledger.Created(share.GetName(), time.UnixMilli(s.node.Now()))
		}
	}
	return results, nil
}

// concernsContainers reports whether a command may add a share to a container, or remove one from it.
func concernsContainers(c *controlpb.Command) bool {
	change := c.GetChangeWalls().GetChange()
	_, ok := containers.Of(change.GetPutShare().GetBucket())
	return ok || change.GetRemoveShare() != ""
}

// recentTokens is what a leader knows about tokens for containers that may still be valid.
type recentTokens struct {
	now     time.Time
	own     string               // the bucket of the control plane
	buckets map[string]string    // of all shares
	last    map[string]time.Time // the last token, by share
	removed []removedShare
}

// removedShare is a share that was removed while it may have had tokens.
type removedShare struct {
	name, bucket string
	at           time.Time
}

// recentTokens asks the ledger and the audit. The audit is late and may have gaps, but it also lets a node that issues no tokens learn
// about those issued before a restart.
func (s *service) recentTokens(ledger *containers.Ledger, issues bool) *recentTokens {
	t := &recentTokens{now: time.UnixMilli(s.node.Now()), own: s.config.BucketURL, buckets: map[string]string{}, last: map[string]time.Time{}}
	s.node.Peek(func(st *control.State) {
		st.EachShare(func(name, bucket string) bool {
			t.buckets[name] = bucket
			if issues {
				t.last[name] = ledger.LastToken(name, time.UnixMilli(st.ElectedAt()))
			}
			return true
		})
	})
	query := &controlpb.AuditRequest{Since: t.now.Add(-containers.Outlasts).UnixMilli()}
	for more := true; more; {
		var events []*controlpb.AuditEvent
		s.node.Peek(func(st *control.State) { events, more = st.Audit(query) })
		for _, e := range events {
			at := time.UnixMilli(e.GetTime())
			if bucket, ok := strings.CutPrefix(e.GetDetail(), tokensOutlive); ok && e.GetKind() == access.AuditChange {
				t.removed = append(t.removed, removedShare{e.GetShare(), bucket, at})
			} else if e.GetKind() == tally.Token && at.After(t.last[e.GetShare()]) {
				t.last[e.GetShare()] = at
			}
			query.After = e.GetNumber()
		}
	}
	return t
}

func (t *recentTokens) valid(issued time.Time) bool {
	return t.now.Before(issued.Add(containers.Outlasts))
}

// ofShare returns when the last token for the container of a share may have been handed out; zero: never. A share that isn't alone
// there gets none.
func (t *recentTokens) ofShare(name string) time.Time {
	container, ok := containers.Of(t.buckets[name])
	if !ok || container.MayHold(t.own) {
		return time.Time{}
	}
	for other, bucket := range t.buckets {
		if other != name && container.MayHold(bucket) {
			return time.Time{}
		}
	}
	return t.last[name]
}

func (t *recentTokens) isNew(share *controlpb.Share) bool {
	return t.buckets[share.GetName()] != share.GetBucket()
}

// refuse returns why a share can't be put, or "".
func (t *recentTokens) refuse(share *controlpb.Share) string {
	container, ok := containers.Of(share.GetBucket())
	if !ok || !t.isNew(share) {
		return ""
	}
	var holder string
	var last time.Time
	for name, bucket := range t.buckets {
		if t.last[name].After(last) && container.MayHold(bucket) && t.valid(t.ofShare(name)) {
			holder, last = name, t.last[name]
		}
	}
	for _, r := range t.removed {
		if r.at.After(last) && container.MayHold(r.bucket) {
			holder, last = r.name, r.at
		}
	}
	if !t.valid(last) {
		return ""
	}
	return fmt.Sprintf("share %.80q: tokens for share %q may be valid until %s, and reach all of the container %s: use another container, or try again then if no agent of %[2]q has --credentials issued",
		share.GetName(), holder, last.Add(containers.Outlasts).UTC().Format(time.RFC3339), container.Name)
}
