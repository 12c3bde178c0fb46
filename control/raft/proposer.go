package raft

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/statetime"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Pending is a proposal without an answer. Its commands are applied together.
type Pending struct {
	commands [][]byte // encoded, without their time
	confirms bool     // one of the commands is ConfirmClock
	size     int
	began    time.Time
	done     chan struct{}
	results  []control.Result // set before done is closed
	err      error
}

// Wait returns one result for each command. If ctx ends first, the outcome is unknown.
func (p *Pending) Wait(ctx context.Context) ([]control.Result, error) {
	select {
	case <-p.done:
		return p.results, p.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// stampRoom is the most that the time and the framing add to the size of a command or an entry.
const stampRoom = 32

// fullEntriesAhead limits how much is submitted to raft at a time, in full-size entries. Groups take turns only in the queue, so each
// proposal waits until everything in raft is applied. With two, the disk and the state machine can work in parallel.
const fullEntriesAhead = 2

// Field numbers of Entry and Command that the proposer encodes itself.
const (
	entryCommands protowire.Number = 1
	entryTerm     protowire.Number = 2
	commandTime   protowire.Number = 1
)

// proposer groups proposals into entries. While raft stores one entry, the next one fills. So a busy log writes few
// large entries, and an idle one answers at once. Agent groups take turns in filling entries, so a group that sends
// more than the log can take delays only itself.
type proposer struct {
	entryBytes, queueBytes int
	largest                int // maximum size of a proposal
	clock                  *statetime.Clock
	m                      *metrics
	beforeEntry            func(context.Context) error // called before each entry
	inFlight               chan struct{}               // one token for each entry
	submit                 func(data []byte) hraft.ApplyFuture
	submitted              chan submittedEntry
	await                  func(hraft.Future) error

	mu    sync.Mutex
	open  bool // accepts proposals: this node leads and the term barrier is applied
	term  uint64
	queue fair.Queue[*Pending]
	ahead int           // bytes of proposals that have left the queue and have no answer yet
	wake  chan struct{} // holds a token when the queue is not empty
}

// submittedEntry is an entry that is not applied yet, with its proposals in order.
type submittedEntry struct {
	future    hraft.ApplyFuture
	proposals []*Pending
}

func newProposer(c Config, clock *statetime.Clock, m *metrics, before func(context.Context) error, submit func([]byte) hraft.ApplyFuture, await func(hraft.Future) error) *proposer {
	c = c.forProposer()
	return &proposer{
		entryBytes: c.EntryBytes, queueBytes: c.QueueBytes, largest: c.largest(), clock: clock, m: m, submit: submit, await: await, beforeEntry: before,
		inFlight: make(chan struct{}, c.InFlight), submitted: make(chan submittedEntry, c.InFlight), wake: make(chan struct{}, 1),
	}
}

// enqueue queues commands of a group for the log, in the order of its calls. It encodes them first, so that one that cannot be
// encoded, for instance text that is not UTF-8, fails alone.
func (p *proposer) enqueue(group string, commands []*controlpb.Command) (*Pending, error) {
	mine, err := p.encode(commands)
	if err == nil {
		err = p.append(group, mine)
	}
	if err != nil {
		p.m.proposals.WithLabelValues("refused").Inc()
		return nil, err
	}
	return mine, nil
}

func (p *proposer) encode(commands []*controlpb.Command) (*Pending, error) {
	mine := &Pending{commands: make([][]byte, len(commands)), began: time.Now(), done: make(chan struct{})}
	for i, c := range commands {
		raw, err := proto.Marshal(c)
		if err != nil {
			return nil, fmt.Errorf("%w: encode command: %w", ErrInvalid, err)
		}
		mine.commands[i] = raw
		mine.size += len(raw) + stampRoom
		mine.confirms = mine.confirms || c.GetConfirmClock() != nil
	}
	if mine.size > p.largest-stampRoom {
		return nil, fmt.Errorf("%w: %d commands of %d B, at most %d B are allowed", ErrTooLarge, len(commands), mine.size, p.largest)
	}
	return mine, nil
}

func (p *proposer) append(group string, mine *Pending) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.open {
		return ErrNotLeader
	}
	own, all := p.queue.SizeOf(group), p.queue.Size()
	if all+mine.size > p.queueBytes || (group != "" && own > 0 && !fair.Admits(own, mine.size, all, p.queueBytes)) {
		return fmt.Errorf("%w (%d B)", ErrOverloaded, all)
	}
	p.queue.Push(group, mine, mine.size)
	p.m.queueBytes.Set(float64(p.queue.Size()))
	p.signal()
	return nil
}

// start accepts proposals for a term.
func (p *proposer) start(term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open, p.term = true, term
}

// stop refuses proposals. Queued ones fail with ErrNotLeader; nothing of them was done.
func (p *proposer) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open = false
	for !p.queue.Empty() {
		waiting, _ := p.queue.Pop(math.MaxInt)
		p.answer(waiting, nil, ErrNotLeader)
	}
	p.m.queueBytes.Set(0)
}

// run writes entries until ctx ends. Only one goroutine may call it.
func (p *proposer) run(ctx context.Context) {
	defer close(p.submitted)
	for {
		select {
		case <-p.wake:
		case <-ctx.Done():
			return
		}
		select {
		case p.inFlight <- struct{}{}:
		case <-ctx.Done():
			return
		}
		if p.beforeEntry(ctx) != nil {
			return
		}
		batch, term := p.nextBatch()
		if len(batch) == 0 {
			<-p.inFlight
			continue
		}
		p.submitted <- submittedEntry{p.propose(batch, term), batch} // does not block: there is room for each token
	}
}

// nextBatch removes the proposals for the next entry from the queue. A proposal that is larger than an entry becomes
// an entry by itself. The batch is empty while too much is ahead; the next answer wakes run again.
func (p *proposer) nextBatch() ([]*Pending, uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ahead >= fullEntriesAhead*p.entryBytes {
		return nil, p.term
	}
	var batch []*Pending
	for size, room := stampRoom, math.MaxInt; ; room = p.entryBytes - size {
		next, ok := p.queue.Pop(room)
		if !ok {
			break
		}
		batch, size, p.ahead = append(batch, next), size+next.size, p.ahead+next.size
	}
	p.m.queueBytes.Set(float64(p.queue.Size()))
	if !p.queue.Empty() {
		p.signal()
	}
	return batch, p.term
}

// propose adds the time to the commands and submits them to raft as one entry.
func (p *proposer) propose(batch []*Pending, term uint64) hraft.ApplyFuture {
	size, commands := stampRoom, 0
	for _, b := range batch {
		size += b.size
		commands += len(b.commands)
	}
	entry := protowire.AppendTag(make([]byte, 0, size), entryTerm, protowire.VarintType)
	entry = protowire.AppendVarint(entry, term)
	for _, b := range batch {
		now := p.clock.Now()
		if b.confirms {
			now = p.clock.Confirm()
		}
		for _, c := range b.commands {
			entry = appendCommand(entry, now, c)
		}
	}
	p.m.entries.Inc()
	p.m.entryBytes.Observe(float64(len(entry)))
	p.m.entryCommands.Observe(float64(commands))
	return p.submit(entry)
}

// appendCommand appends a command to an entry: first its time, then the encoded rest.
func appendCommand(entry []byte, now int64, command []byte) []byte {
	stamp := protowire.SizeTag(commandTime) + protowire.SizeVarint(uint64(now))
	entry = protowire.AppendTag(entry, entryCommands, protowire.BytesType)
	entry = protowire.AppendVarint(entry, uint64(stamp+len(command)))
	entry = protowire.AppendTag(entry, commandTime, protowire.VarintType)
	entry = protowire.AppendVarint(entry, uint64(now))
	return append(entry, command...)
}

// answerEntries answers proposals when their entries are applied, in order, until run has ended.
func (p *proposer) answerEntries(context.Context) {
	for f := range p.submitted {
		p.answerEntry(f)
	}
}

func (p *proposer) answerEntry(f submittedEntry) {
	results, err := outcome(f.future, p.await)
	<-p.inFlight
	p.answered(f.proposals)
	for _, b := range f.proposals {
		if err != nil {
			p.answer(b, nil, err)
			continue
		}
		n := len(b.commands)
		p.answer(b, results[:n:n], nil)
		results = results[n:]
	}
}

// answered makes room for the next entry.
func (p *proposer) answered(proposals []*Pending) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, b := range proposals {
		p.ahead -= b.size
	}
	if !p.queue.Empty() {
		p.signal()
	}
}

// outcome waits for an entry and returns its results.
func outcome(f hraft.ApplyFuture, await func(hraft.Future) error) ([]control.Result, error) {
	switch err := await(f); {
	case err == nil:
	case errors.Is(err, hraft.ErrNotLeader), errors.Is(err, hraft.ErrLeadershipTransferInProgress):
		return nil, ErrNotLeader // raft returns these errors before it logs anything
	default:
		return nil, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	switch r := f.Response().(type) {
	case error:
		return nil, r
	case []control.Result:
		return r, nil
	default:
		return nil, fmt.Errorf("%w: unexpected response %T from raft", ErrUnknownOutcome, r)
	}
}

func (p *proposer) answer(b *Pending, results []control.Result, err error) {
	result := "ok"
	switch {
	case errors.Is(err, ErrNotLeader):
		result = "refused"
	case err != nil:
		result = "unknown"
	}
	p.m.proposals.WithLabelValues(result).Inc()
	p.m.propose.Observe(time.Since(b.began).Seconds())
	b.results, b.err = results, err
	close(b.done)
}

func (p *proposer) signal() { sched.Signal(p.wake) }
