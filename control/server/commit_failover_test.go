package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestI3NodeFailsUnderCommits: a node fails while commits wait for its log. Its earlier answers are final.
// For the other commits the stream breaks without an answer, because their outcome is unknown. When the agent
// repeats them after the restart, they get their first answer or are placed.
func TestI3NodeFailsUnderCommits(t *testing.T) {
	t.Parallel()
	for _, after := range []int{0, 1, 7, 60, 150} {
		t.Run(fmt.Sprint("after ", after), func(t *testing.T) {
			t.Parallel()
			failUnderCommits(t, after)
		})
	}
}

func failUnderCommits(t *testing.T, after int) {
	const n = 200
	b := newBed(t)
	b.start()
	p := b.agent("producer", controlpb.RoleProduce)
	part := topic.Partition{Topic: p.topic(t, "events").ID}
	s := p.commits(t)
	var sending sync.WaitGroup
	sending.Go(func() {
		for i := range uint64(n) {
			if s.Send(p.commit(i+1, part, 2)) != nil {
				return // expected: the stream breaks
			}
		}
	})
	why := errors.New("the disk is on fire")
	var told []segment.Reply
	for {
		if len(told) == after {
			b.node.raft.Fail(why)
		}
		r, err := s.Recv()
		if err != nil {
			break
		}
		if r.Outcome != segment.Answered || len(r.Answers) != 1 || r.Answers[0].Verdict != segment.Placed {
			t.Fatalf("a failing node says %+v", r)
		}
		told = append(told, r)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := b.node.Stop(ctx); !errors.Is(err, why) {
		t.Fatalf("stopped with %v", err)
	}
	sending.Wait()
	b.start()
	again := p.commits(t)
	for i := range uint64(n) {
		r := send(t, again, p.commit(i+1, part, 2))
		if r.Outcome != segment.Answered || r.Answers[0].Offset != topic.Offset(2*i) {
			t.Fatalf("commit %d, sent again: %+v", i+1, r)
		}
		if int(i) < len(told) && fmt.Sprint(r.Answers) != fmt.Sprint(told[i].Answers) {
			t.Fatalf("commit %d: first %+v, again %+v", i+1, told[i], r)
		}
	}
}
