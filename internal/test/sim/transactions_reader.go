package sim

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/hub"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// txnReader is a consumer with read_committed and its fetching agent, a real Handler.
type txnReader struct {
	t       *transactions
	w       *World
	name    string
	sched   *scheduler
	handler *fetch.Handler
	feed    *txnWatchStream
	next    [txnPartitions]topic.Offset
	again   bool // it starts over with its next request
}

func newTxnReader(t *transactions, name string) *txnReader {
	r := &txnReader{t: t, w: t.w, name: name, sched: newScheduler(t.w)}
	c := fetch.Default()
	c.LocationLife, c.WatchIdle = txnLocationLife, 10*time.Second
	var index fetch.Index = r
	if t.losses != nil && t.losses.reported {
		index = reportingReader{r}
	}
	h, err := fetch.New(c, fetch.Deps{
		Cluster: clusterName, Incarnation: func() uint32 { return incarnation }, Index: index, Topics: r, Queues: r, Sched: r.sched,
		Stores: func(string) (fetch.Getter, error) { return r, nil },
	})
	if err != nil {
		t.w.violated("%s: %v", name, err)
		return r
	}
	r.handler = h
	r.w.after(txnFaults+txnCalm/2, "read all again", func() { r.again = true })
	r.sched.do(func() {
		r.sched.Go(func() {
			if err := h.Run(r.sched.ctx); err != nil {
				r.w.violated("%s: follow the watch: %v", name, err)
			}
		})
		r.sched.Go(r.read)
	})
	return r
}

// read fetches all partitions in a loop. It starts over now and then, and once more after compaction has finished.
func (r *txnReader) read() {
	for !r.sched.over {
		if r.again || r.w.chance(0.03) {
			r.w.saw("read again from the beginning")
			r.next, r.again = [txnPartitions]topic.Offset{}, false
		}
		req := kmsg.NewPtrFetchRequest()
		req.Version, req.MaxWaitMillis, req.MinBytes, req.IsolationLevel, req.SessionEpoch = 12, 1000, 1, 1, -1
		req.MaxBytes = []int32{1, 1000, 1 << 20}[r.w.rng.IntN(3)]
		for i, at := range r.next {
			t, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
			t.Topic, p.Partition, p.FetchOffset, p.PartitionMaxBytes = txnTopic(i), txnPartition(i).Index, int64(at), 1<<20
			t.Partitions = append(t.Partitions, p)
			req.Topics = append(req.Topics, t)
		}
		came := make(chan struct{}, 1)
		answer := kmsg.NewPtrFetchResponse()
		answer.Version = req.Version
		r.handler.Serve(r.sched.ctx, &wire.Request{Key: int16(kmsg.Fetch), Version: req.Version, ClientID: r.name, Body: req}, func(reply wire.Reply) {
			if err := answer.ReadFrom(bytes.Join(reply.Gathered, nil)); err != nil {
				r.w.violated("%s: an answer can't be read: %v", r.name, err)
			}
			if reply.Done != nil {
				reply.Done()
			}
			came <- struct{}{}
		})
		if r.sched.Wait(r.sched.ctx, never, came) != 0 {
			return
		}
		for i := range answer.Topics {
			for j := range answer.Topics[i].Partitions {
				a := &answer.Topics[i].Partitions[j]
				r.take(txnIndexOf(answer.Topics[i].Topic, a.Partition), a)
			}
		}
		pause := r.w.between(0, 500*time.Millisecond)
		if r.w.chance(0.03) {
			pause = r.w.between(time.Second, 8*time.Second)
		}
		r.sched.Wait(r.sched.ctx, r.w.now+pause)
	}
}

// take reads the response for a partition as Kafka's clients do. They skip a producer's batches from the first offset of its aborted
// transaction until they find the transaction's end.
func (r *txnReader) take(p int, a *kmsg.FetchResponseTopicPartition) {
	if a.ErrorCode != 0 {
		r.t.losses.stopped(stop{r.name, p})
		return
	}
	from, next, got := r.next[p], r.next[p], []txnRecord(nil)
	skipped, left := map[int64]bool{}, a.AbortedTransactions
	slices.SortStableFunc(left, func(x, y kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return int(x.FirstOffset - y.FirstOffset)
	})
	for data := a.RecordBatches; len(data) > 0; {
		b, rest, err := record.Split(data)
		if err != nil {
			r.w.violated("I9: %s gets a batch that can't be read: %v", r.name, err)
			return
		}
		data = rest
		last := b.BaseOffset() + int64(b.LastOffsetDelta())
		for len(left) > 0 && left[0].FirstOffset <= last {
			skipped[left[0].ProducerID] = true
			left = left[1:]
		}
		switch {
		case b.Aborts():
			delete(skipped, b.ProducerID())
		case b.IsControl():
		case b.IsTransactional() && skipped[b.ProducerID()]:
			r.w.saw("aborted records skipped")
		default:
			for x, err := range record.Records(b, 1<<20) {
				if err != nil {
					r.w.violated("I9: %s gets a record that can't be read: %v", r.name, err)
					return
				}
				if at := topic.Offset(b.BaseOffset()) + topic.Offset(x.OffsetDelta); at >= next {
					got = append(got, txnRecord{at, string(x.Value)})
				}
			}
		}
		next = max(next, topic.Offset(last)+1)
	}
	r.next[p] = next
	r.t.checks.read(r.name, p, from, next, got)
}

// txnRecord is what a consumer gets.
type txnRecord struct {
	offset topic.Offset
	value  string
}

// ask reads the leader's state.
func (r *txnReader) ask(ctx context.Context, read func(*state.State)) error {
	came := make(chan struct{}, 1)
	back := r.w.between(200*time.Microsecond, 5*time.Millisecond)
	if r.w.chance(0.1) {
		back = r.w.between(100*time.Millisecond, 1500*time.Millisecond)
	}
	r.w.after(r.w.between(200*time.Microsecond, 5*time.Millisecond), "question arrives", func() {
		r.t.control.confirm(func() {
			read(r.t.control.state)
			r.w.after(back, "answer arrives", func() { r.sched.do(func() { came <- struct{}{} }) })
		})
	})
	if r.sched.Wait(ctx, r.w.now+2*time.Second, came) != 0 {
		return errNoResponse
	}
	return nil
}

// borrowedCaller returns the identity of a reader, which uses the session of another agent of its group. Before the first login there
// are no records, and an operator's identity will do.
func borrowedCaller(s *state.State) access.Caller {
	who := access.Caller{Admin: true}
	s.EachSession(func(x state.Session) bool {
		if !x.Ended && x.Agent != oldAgent {
			who = x.Caller()
		}
		return who.Session == 0
	})
	return who
}

// Plan implements fetch.Index.
func (r *txnReader) Plan(ctx context.Context, queries []segment.PlanQuery) (plans []segment.PartitionPlan, err error) {
	most := int64(1 << 20)
	if r.w.rng.IntN(2) == 0 {
		most = 1
	}
	err = r.ask(ctx, func(s *state.State) {
		for _, q := range queries {
			q.MaxBytes = min(most, q.MaxBytes)
			plans = append(plans, planFor(s, borrowedCaller(s), q))
		}
	})
	if err != nil {
		return nil, err
	}
	return plans, nil
}

// ListOffsets implements fetch.Index. It is never called.
func (r *txnReader) ListOffsets(context.Context, []segment.OffsetQuery) ([]segment.OffsetFound, error) {
	return nil, errNoResponse
}

// Lookup implements fetch.Topics.
func (r *txnReader) Lookup(ctx context.Context, name string) (t topic.Topic, err error) {
	known := false
	if err = r.ask(ctx, func(s *state.State) { t, known = s.TopicByName(name) }); err == nil && !known {
		err = topic.ErrUnknown
	}
	return t, err
}

// LookupID implements fetch.Topics.
func (r *txnReader) LookupID(ctx context.Context, id topic.ID) (topic.Topic, error) {
	return r.Lookup(ctx, txnTopic(txnIndex(topic.Partition{Topic: id})))
}

// LookupAll implements fetch.Topics.
func (r *txnReader) LookupAll(ctx context.Context, names []string, ids []topic.ID) (topics []topic.Topic, errs []error) {
	for _, id := range ids {
		names = append(names, txnTopic(txnIndex(topic.Partition{Topic: id})))
	}
	for _, name := range names {
		t, err := r.Lookup(ctx, name)
		topics, errs = append(topics, t), append(errs, err)
	}
	return topics, errs
}

// Forget implements fetch.Topics.
func (r *txnReader) Forget(string) {}

// GetRange implements fetch.Getter.
func (r *txnReader) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if r.sched.Wait(ctx, r.w.now+r.w.between(2*time.Millisecond, 30*time.Millisecond)) != -1 {
		return nil, objstore.ErrUnavailable
	}
	body, there := r.t.objects[key]
	if !there {
		return nil, objstore.ErrNotFound
	}
	if length < 0 {
		length = int64(len(body)) - position
	}
	if position+length > int64(len(body)) {
		return nil, objstore.Invalid("get", key, objstore.ErrShort)
	}
	if r.t.losses != nil && r.w.now < txnFaults && r.w.chance(0.01) {
		return nil, objstore.ErrInvalid // a refusal that the store doesn't recognize
	}
	data := objstore.Room(ctx, length)
	copy(data, body[position:])
	return data, nil
}

// txnWatchStream is a watch of a fetching agent. Its events may be late, but come in order.
type txnWatchStream struct {
	r      *txnReader
	ctx    context.Context
	hub    *hub.Hub
	watch  *hub.Watch
	freeAt time.Duration
	news   [][]segment.Event
	broken bool
	err    error
	came   chan struct{}
}

// Watch implements fetch.Index.
func (r *txnReader) Watch(ctx context.Context) (fetch.Watch, error) {
	fd := &txnWatchStream{r: r, ctx: ctx, hub: hub.New(func() {}), came: make(chan struct{}, 1)}
	fd.watch = fd.hub.Open([]int{1000, 4}[r.w.rng.IntN(2)])
	c := r.t.control
	if err := r.ask(ctx, func(*state.State) { c.feeds = append(c.feeds, fd) }); err != nil {
		fd.breakStream()
		return nil, err
	}
	r.feed = fd
	return fd, nil
}

// watches passes the events of a command to the watches.
func (fd *txnWatchStream) watches(events []segment.Event) {
	fd.hub.Publish(events)
	fd.pump()
}

// pump sends what the watch holds.
func (fd *txnWatchStream) pump() {
	w := fd.r.w
	if fd.broken || !signaled(fd.watch.Wake()) || fd.freeAt > w.now {
		return
	}
	<-fd.watch.Wake()
	events, err := fd.watch.Take(8)
	if err != nil || len(events) == 0 {
		return
	}
	s := fd.r.t.control.state
	disclose(s, borrowedCaller(s), events)
	takes := w.between(200*time.Microsecond, 5*time.Millisecond)
	if w.chance(0.05) {
		takes = w.between(100*time.Millisecond, 3*time.Second)
	}
	fd.freeAt = w.now + takes
	w.after(takes, "news arrives", func() {
		if !fd.broken {
			fd.r.sched.do(func() { fd.news = append(fd.news, events); fd.signal() })
		}
		fd.pump()
	})
}

func (fd *txnWatchStream) signal() {
	select {
	case fd.came <- struct{}{}:
	default:
	}
}

// Add implements fetch.Watch.
func (fd *txnWatchStream) Add(partitions []topic.Partition) error {
	if fd.err != nil {
		return fd.err
	}
	c := fd.r.t.control
	fd.r.w.after(fd.r.w.between(200*time.Microsecond, 5*time.Millisecond), "watch is told", func() {
		c.confirm(func() {
			if fd.broken {
				return
			}
			for _, p := range partitions {
				fd.watch.Join(c.state, borrowedCaller(c.state), p)
			}
			fd.pump()
		})
	})
	return nil
}

// Remove implements fetch.Watch.
func (fd *txnWatchStream) Remove(partitions []topic.Partition) error {
	for _, p := range partitions {
		fd.watch.Remove(p)
	}
	return fd.err
}

// Recv implements fetch.Watch.
func (fd *txnWatchStream) Recv() ([]segment.Event, error) {
	for len(fd.news) == 0 {
		if fd.err != nil {
			return nil, fd.err
		}
		if fd.r.sched.Wait(fd.ctx, never, fd.came) != 0 {
			fd.breakStream()
			return nil, errBroken
		}
	}
	events := fd.news[0]
	fd.news = fd.news[1:]
	return events, nil
}

// breakStream breaks the stream. The agent notices soon.
func (fd *txnWatchStream) breakStream() {
	if fd.broken {
		return
	}
	fd.broken = true
	fd.watch.Close()
	c := fd.r.t.control
	c.feeds = slices.DeleteFunc(c.feeds, func(o *txnWatchStream) bool { return o == fd })
	fd.r.w.after(fd.r.w.between(0, 500*time.Millisecond), "watch found broken", func() {
		fd.r.sched.do(func() { fd.err = errBroken; fd.signal() })
	})
}

func (r *txnReader) breakStream() {
	if r.feed != nil {
		r.feed.breakStream()
	}
}
