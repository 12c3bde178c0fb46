package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// The consuming client retries most errors for ever, without a word. So a command that gets no records asks for the reason itself.

const (
	// silence is how long a command waits for brokers that don't respond, or on a terminal, that can't read the records.
	silence = 15 * time.Second
	// outage is how long a script waits for brokers that can't read the records. It is as long as produce waits.
	outage = deliverIn
	// repeatAfter is how often a command that goes on waiting says why.
	repeatAfter = time.Minute
)

// stall is a time without records for which there is a reason. Its zero value means that all is well.
type stall struct{ since, told time.Time }

// patience returns how long a command waits for an error to pass. limited is false if it waits until it is interrupted.
func patience(err error, follow, onTerminal bool) (limit time.Duration, limited bool) {
	stuck, answered := errors.AsType[unreadable](err)
	_, denied := errors.AsType[*kadm.AuthError](err)
	switch {
	case denied, errors.Is(err, kerr.SaslAuthenticationFailed), answered && !kerr.IsRetriable(stuck.error), isGone(err):
		return silence, true // an agent that starts may not know a grant or a topic yet
	case follow:
		return 0, false
	case answered && !onTerminal:
		return outage, true
	}
	return silence, true
}

// isGone reports whether brokers no longer show a topic, because it was deleted or its grant has ended.
func isGone(err error) bool {
	return errors.Is(err, kerr.UnknownTopicID) || errors.Is(err, kerr.UnknownTopicOrPartition)
}

// idle says why no record arrives, unless the rest of the log has none. It returns the reason once waiting is in vain.
func (r *pass) idle(ctx context.Context) error {
	cause := r.probe(ctx)
	if cause == nil || ctx.Err() != nil {
		r.stall = stall{}
		return nil //nolint:nilerr // a probe that was interrupted says nothing, and the caller sees the end of ctx
	}
	var err error
	if stuck, answered := errors.AsType[unreadable](cause); answered {
		err = fetchFault(stuck.topic, stuck.index, stuck.error)
	} else {
		err = r.Brokers.Explain(cause)
	}
	now := time.Now()
	if r.stall.since.IsZero() {
		r.stall.since = now
	}
	if limit, limited := patience(cause, r.follow, r.NotesTerminal); limited && now.Sub(r.stall.since) > limit {
		return err
	}
	if now.Sub(r.stall.told) >= repeatAfter {
		r.stall.told = now
		fmt.Fprintf(r.Notes, "waiting: %v\n", err)
	}
	return nil
}

// probe returns an error if the brokers are not responding, or can't read the next records.
func (r *pass) probe(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, silence/3)
	defer cancel()
	var ends kadm.ListedOffsets
	if r.follow || r.Group != "" { // a member without partitions has nothing to read
		if err := r.admin.Ping(ctx); err != nil {
			return err
		}
		if ends, err = kadm.NewClient(r.admin.Client).ListEndOffsets(ctx, r.Topics...); err != nil {
			return err
		}
		ends.Each(func(end kadm.ListedOffset) {
			if end.Err != nil && !isGone(err) { // a topic that is gone ends the command, so it counts most
				err = unreadable{end.Err, partitionID{end.Topic, end.Partition}}
			}
		})
	}
	if err != nil {
		return err
	}
	return r.part.skipGaps(ctx, r.admin, !r.Uncommitted, ends)
}
