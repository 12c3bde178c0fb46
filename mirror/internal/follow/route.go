package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

type lane int

const (
	tail lane = iota
	history
	lanes
)

const (
	// longPoll is how long a fetch of the tail may wait for new records. A cursor that has just caught up may wait as long for the next fetch.
	longPoll     = 500 * time.Millisecond
	fetchTimeout = 30 * time.Second
	// tieredWait is how long Kafka may take for old records. Up to Kafka 3.7, a read from tiered storage must end within the fetch's wait.
	tieredWait = 10 * time.Second
	// maxPace is the longest pause between small fetches from a source. Fewer and larger fetches save the agent and the source most of their
	// work. The pause adds little delay, because fetched records wait for the share's next upload anyway.
	maxPace = 100 * time.Millisecond

	// The bounds for the size of a fetch response that the agent asks for, in bytes.
	minFetch = 64 << 10
	maxFetch = 8 << 20
)

// routeKey says where partitions are read: at a broker of a Kafka cluster, or else in a share of this cluster.
type routeKey struct {
	watcher *watcher
	broker  int32
	share   string
}

type route struct {
	routeKey
	cursors []*cursor
	wake    [lanes]bell
	jobs    [lanes]map[*job]bool // those that run, or wait for a slot
	close   context.CancelFunc
}

// reroute groups the cursors by the broker or share that they read from. It starts goroutines to fetch from each new broker or share, and
// stops those that no cursor needs.
func (f *Follower) reroute(ctx context.Context) {
	for _, r := range f.routes {
		r.cursors = nil
	}
	for _, m := range f.mirrors {
		for _, c := range m.cursors {
			key := routeKey{watcher: m.watcher, share: m.source.GetShare()}
			if key.broker, _ = f.leader(c); !m.follows() {
				continue
			}
			if key.broker >= 0 {
				r := f.routeOf(ctx, key)
				r.cursors = append(r.cursors, c)
			} else if m.leaders != nil {
				c.reading.fail(fmt.Errorf("partition %d of %s has no leader", c.index, mirroring.Name(m.source)), firstPause)
			}
		}
	}
	for key, r := range f.routes {
		if len(r.cursors) == 0 {
			r.close()
			delete(f.routes, key)
		}
	}
	f.wakeLanes()
}

// leader returns the broker that a cursor reads from, or -1 if there is none, and the leader epoch that fences the cursor's requests.
func (f *Follower) leader(c *cursor) (broker, epoch int32) {
	switch m := c.mirror; {
	case m.watcher == nil:
		return 0, int32(f.incarnation)
	case int(c.index) < len(m.leaders):
		return m.leaders[c.index].Leader, m.leaders[c.index].Epoch
	}
	return -1, mirroring.NoEpoch
}

func (f *Follower) routeOf(ctx context.Context, key routeKey) *route {
	r := f.routes[key]
	if r == nil {
		r = &route{routeKey: key, wake: [lanes]bell{newBell(), newBell()}, jobs: [lanes]map[*job]bool{{}, {}}}
		ctx, r.close = context.WithCancel(ctx)
		f.routes[key] = r
		for l := range lanes {
			f.running.Go(func() { f.runLane(ctx, r, l) })
		}
	}
	return r
}

func (f *Follower) wakeLanes() {
	for _, r := range f.routes {
		for _, b := range r.wake {
			b.ring()
		}
	}
}

func (f *Follower) runLane(ctx context.Context, r *route, l lane) {
	for ctx.Err() == nil {
		switch p := f.plan(r, l); {
		case len(p.unchecked) > 0:
			f.checkEpochs(ctx, r, p.unchecked)
		case len(p.readers) == 0:
			Sleep(ctx, longPoll, r.wake[l])
		default:
			if more := f.fetch(ctx, r, p); !more {
				Sleep(ctx, p.pace-time.Since(p.asked), nil)
			}
		}
	}
}

// reader is a snapshot of a cursor, taken when a request is planned for it.
type reader struct {
	cursor      *cursor
	pass        *pass
	outbox      *outbox
	from, next  int64 // from is where the fetch must begin, and next is the first offset that the cursor hasn't read
	epoch       int32
	leaderEpoch int32
	sieve       *rows.Sieve // the result of the mirror's filter for the fetched records
}

// valid reports whether the cursor is unchanged since the request was planned, so that the response still applies to the cursor.
func (r reader) valid() bool {
	return r.cursor.pass == r.pass && r.pass.next == r.next && !r.pass.adding
}

// plan is the next request to one broker or share, either for cursors that have caught up (the tail) or for the others (the history).
type plan struct {
	lane      lane
	unchecked map[topic.Partition][]reader // cursors whose leader epochs must be checked. If there are any, the check replaces the fetch
	readers   map[topic.Partition][]reader
	order     []topic.Partition
	bytes     int64
	pace      time.Duration
	asked     time.Time
	answered  time.Time
	fetched   int // the bytes of the response
}

// plan chooses the cursors for the next fetch from a broker or share. Several mirrors may copy one partition, but a request has only one
// offset for it. A fetch of the tail asks for the lowest of their offsets, which serves them all. In fetches of the history, the mirrors
// take turns unless they are at the same offset.
func (f *Follower) plan(r *route, l lane) *plan {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := &plan{lane: l, unchecked: map[topic.Partition][]reader{}, readers: map[topic.Partition][]reader{}, pace: maxPace, asked: time.Now()}
	shares := map[*outbox]bool{}
	for _, c := range f.ready(r, l, p.asked) {
		at, one := c.source(), reader{cursor: c, pass: c.pass, outbox: c.mirror.outbox, next: c.pass.next, epoch: c.pass.epoch}
		_, one.leaderEpoch = f.leader(c)
		if one.from = one.next; r.watcher != nil {
			one.from = c.fetchOffset(one.leaderEpoch, p.asked)
		}
		if r.watcher != nil && one.epoch >= 0 && c.pass.checked != one.leaderEpoch {
			if others := p.unchecked[at]; len(others) == 0 || (others[0].epoch == one.epoch && others[0].leaderEpoch == one.leaderEpoch) {
				p.unchecked[at] = append(others, one)
			}
			continue
		}
		switch others := p.readers[at]; {
		case len(others) == 0 && len(p.order) < mirroring.MaxPartitions:
			p.order = append(p.order, at)
		case len(others) == 0, others[0].leaderEpoch != one.leaderEpoch, l == history && others[0].next != one.next:
			continue
		}
		p.readers[at], p.pace = append(p.readers[at], one), min(p.pace, c.mirror.freshness/10)
		if o := c.mirror.outbox; !shares[o] {
			shares[o] = true
			p.bytes += f.room(o, l)
		}
	}
	p.bytes = max(min(p.bytes, maxFetch, f.config.Memory/4/int64(max(len(f.routes), 1)*int(lanes)*(1+len(r.jobs[l])))), minFetch)
	return p
}

// ready returns the cursors that the next fetch of the tail, or of the history, can serve. A source fills its response in the order of the
// request, so the cursors that have waited longest come first.
func (f *Follower) ready(r *route, l lane, now time.Time) (ready []*cursor) {
	busy := map[string]time.Time{}
	for j := range r.jobs[l] {
		maps.Copy(busy, j.owners)
	}
	for _, c := range r.cursors {
		switch p, since := c.pass, busy[c.mirror.owner]; {
		case p == nil || p.lane != l || p.suspicion != nil || p.replaying != nil || p.ending || now.Before(c.reading.retry):
		case c.mirror.filter != nil && !since.IsZero():
			if now.Sub(since) > slowTime {
				c.delayed = now
			}
		case f.room(c.mirror.outbox, l) > 0:
			ready = append(ready, c)
		default:
			r.move(p, history) // its share has no memory left, so the cursor falls behind. Fetches of the tail must not read old records
		}
	}
	slices.SortFunc(ready, func(a, b *cursor) int {
		return cmp.Or(cmp.Compare(a.mirror.served, b.mirror.served), cmp.Compare(a.served, b.served))
	})
	// A response that is too large doesn't say which partition is to blame, so each partition of that request is fetched alone.
	if i := slices.IndexFunc(ready, func(c *cursor) bool { return errors.Is(c.reading.err, remote.ErrTooLarge) }); i >= 0 {
		f.turn++
		ready[i].served, ready[i].mirror.served = f.turn, f.turn
		return ready[i : i+1]
	}
	return ready
}

func (r *route) move(p *pass, to lane) {
	if p.lane != to {
		p.lane = to
		r.wake[to].ring()
	}
}

func lowest(readers []reader) reader {
	return slices.MinFunc(readers, func(a, b reader) int { return cmp.Compare(a.from, b.from) })
}

func (p *plan) request(kafka bool) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.IsolationLevel, req.MinBytes, req.MaxBytes = 1, 1, int32(p.bytes)
	if p.lane == tail {
		req.MaxWaitMillis = int32(longPoll.Milliseconds())
	} else if kafka {
		req.MinBytes, req.MaxWaitMillis = 0, int32(tieredWait.Milliseconds()) // with MinBytes 0, Kafka waits only for tiered storage
	}
	places := map[topic.ID]int{}
	for _, at := range p.order {
		first, part := lowest(p.readers[at]), kmsg.NewFetchRequestTopicPartition()
		part.Partition, part.FetchOffset, part.CurrentLeaderEpoch, part.PartitionMaxBytes = at.Index, first.from, first.leaderEpoch, req.MaxBytes
		if _, ok := places[at.Topic]; !ok {
			places[at.Topic] = len(req.Topics)
			req.Topics = append(req.Topics, kmsg.FetchRequestTopic{Topic: first.cursor.mirror.source.GetTopic(), TopicID: at.Topic})
		}
		t := &req.Topics[places[at.Topic]]
		t.Partitions = append(t.Partitions, part)
	}
	return req
}
