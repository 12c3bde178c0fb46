package produce

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/relay"
)

const (
	// dialTimeout bounds the attempt to reach an agent of the same zone.
	dialTimeout = 2 * time.Second
	// linkIdle is how long the connection to a target stays open without batches.
	linkIdle = time.Minute
)

// openLink is an open connection to the target, with the state that decides whether it stays in use.
type openLink struct {
	*relay.Link
	used atomic.Int64 // when a batch was last relayed, in nanoseconds since the runner's start
	end  func()       // tells the writer to stop relaying on this connection. Only the first call counts
}

// runLink connects to the target, if there is one, and serves the connection until it closes.
func (r *Runner) runLink() {
	down := sync.OnceFunc(func() { r.post(func(w *Writer, now Now) { w.LinkDown(now) }) })
	target := ""
	if r.deps.Peers != nil {
		target = r.deps.Peers.Target()
	}
	if target == "" {
		down()
		return
	}
	l, err := r.dial(target)
	if err != nil {
		r.rateLog.Warn("open link", "cannot relay batches to another agent, so this one uploads them itself", "to", target, "error", err)
		down()
		return
	}
	r.log.Info("relaying light loads to another agent", "to", target)
	l.end = down
	l.used.Store(int64(time.Since(r.start)))
	r.post(func(w *Writer, now Now) {
		r.link = l
		w.LinkUp(now)
	})
	wanted := func() bool {
		return r.deps.Peers.Target() == target && time.Since(r.start)-time.Duration(l.used.Load()) < linkIdle
	}
	if err := l.Run(r.ctx, relay.Hooks{Wanted: wanted, Healthy: r.deps.Peers.Healthy, Ending: down}); err != nil && r.ctx.Err() == nil {
		r.log.Warn("lost the agent that stores relayed batches: clients without an answer are disconnected", "to", target, "error", err)
	}
}

func (r *Runner) dial(target string) (*openLink, error) {
	ctx, cancel := context.WithTimeout(r.ctx, dialTimeout)
	defer cancel()
	raw, err := r.deps.Peers.Dial(ctx, target)
	if err != nil {
		return nil, err
	}
	l, err := relay.Open(r.ctx, raw, r.deps.Peers.TLS())
	if err != nil {
		return nil, fmt.Errorf("open a link: %w", err)
	}
	return &openLink{Link: l}, nil
}

// relay sends a batch to the target, and passes the target's answer to the writer.
func (r *Runner) relay(b *Batch) {
	answered := func(a *Answer) { r.post(func(w *Writer, now Now) { w.Relayed(now, b, a) }) }
	l := r.link
	l.used.Store(int64(b.arrived))
	out := relay.Batch{
		Topic: b.Ref.(recipient).topicName(), Partition: b.Partition, Transaction: b.Transaction, Patience: b.Patience, Waited: b.Waited,
		Turn: b.Turn, Tags: b.Tags, Bytes: b.Bytes, Punctual: b.Punctual,
	}
	sent := l.Send(&out, func(a relay.Answer) {
		if a.Spent || a.Code == kafka.TopicAuthorizationFailed {
			l.end()
		}
		if a.Unknown {
			r.m.relayed.WithLabelValues("unknown").Inc()
			answered(nil)
			return
		}
		r.m.relayed.WithLabelValues("answered").Inc()
		if a.Code == kafka.TopicAuthorizationFailed {
			// Clients don't retry TOPIC_AUTHORIZATION_FAILED, but perhaps only the target lacks access. So make the client retry, which shows
			// whether this agent lacks access too.
			a.Code = kafka.NotEnoughReplicas
		}
		answered(&Answer{Code: a.Code, Offset: a.Offset, LogStart: a.LogStart, AppendTime: a.AppendTime, Text: a.Text, Next: a.Next})
	})
	if !sent {
		answered(new(refused(kafka.NotEnoughReplicas, "not stored: the link to another agent had closed")))
	}
}

// closeLink ends the connection to the target, if there is one, once its batches are answered or relay.Link.Finish gives up on them.
func (r *Runner) closeLink() {
	if r.link != nil {
		r.link.Finish()
		r.link = nil
	}
}
