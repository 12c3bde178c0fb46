package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// consumerProfile describes how a consumer reads.
type consumerProfile struct {
	name      string
	version   int16
	sessions  bool  // it uses incremental fetch sessions
	begins    int64 // the special timestamp at which it starts
	seeks     bool  // it seeks backwards and forwards
	permanent bool  // it reads the permanent topics
	temporary bool  // it reads the temporary topics
}

// consumerProfiles has one profile for each consumer of a run.
var consumerProfiles = []consumerProfile{
	{"reader", 12, true, segment.TimestampEarliest, false, true, true},
	{"tailer", 17, true, segment.TimestampLatest, false, true, false},
	{"seeker", 4, false, segment.TimestampEarliest, true, true, false},
	{"visitor", 13, true, segment.TimestampEarliest, true, false, true},
	{"kafka-go", kafkaGoVersion, false, segment.TimestampEarliest, true, true, false},
}

// kafkaGoVersion is that of a client that asks for one partition, and would take the marker of a gap for a record.
const kafkaGoVersion = 10

// consumer reads every partition of its topics to the end, moving from agent to agent. The agent's fetchChecks compare each response
// with its request, so the records read from a partition since the last seek are contiguous.
type consumer struct {
	consumerProfile
	w         *World
	r         *readPath
	at        *fetcher
	life      int // incremented on disconnect, which drops everything in flight
	busy      bool
	positions []*position
	session   int32
	epoch     int32 // of the next request; 0 starts a session
}

// position is a consumer's progress in one partition.
type position struct {
	partition topic.Partition
	name      string
	next      topic.Offset
	begin     int64 // the timestamp to start at, while next is topic.NoOffset
	sent      topic.Offset
	named     bool // the partition is in the session
	told      *ends
	absent    time.Duration // when it was last reported as unknown
}

func newConsumer(r *readPath, number int, h consumerProfile, partitions int) *consumer {
	c := &consumer{consumerProfile: h, w: r.w, r: r}
	c.name = fmt.Sprintf("%s-%d", h.name, number)
	if h.version == kafkaGoVersion {
		_, p := placeOf(r.w.rng.Int32N(int32(partitions)))
		c.add(p)
	} else if h.permanent {
		for i := range int32(partitions) {
			_, p := placeOf(i)
			c.add(p)
		}
	}
	if h.temporary {
		for _, g := range r.tempTopics {
			// Two topics share a name, so only a consumer that fetches by id can tell them apart.
			if h.version >= 13 || g.name != r.tempTopics[0].name {
				c.add(topic.Partition{Topic: g.id})
			}
		}
	}
	return c
}

func (c *consumer) add(p topic.Partition) {
	c.positions = append(c.positions, &position{partition: p, name: c.r.nameOf(p.Topic), next: topic.NoOffset, begin: c.begins})
}

func (c *consumer) run() { c.later(c.w.between(0, 3*time.Second)) }

// later continues after a delay, unless the consumer disconnects first.
func (c *consumer) later(d time.Duration) {
	life := c.life
	c.w.after(d, c.name, func() {
		if c.life == life && !c.busy {
			c.poll()
		}
	})
}

// disconnect breaks the connection. The consumer continues at another agent, in a new session.
func (c *consumer) disconnect() {
	c.life++
	c.busy = false
	if c.at != nil {
		at := c.at
		at.conns = slices.DeleteFunc(at.conns, func(o *consumer) bool { return o == c })
		c.at = nil
	}
	c.later(c.w.between(10*time.Millisecond, time.Second))
}

// connect picks an agent, and reports whether one is available.
func (c *consumer) connect() bool {
	if c.at != nil {
		return true
	}
	f := c.r.fetchers[c.w.rng.IntN(len(c.r.fetchers))]
	if !f.up {
		return false
	}
	c.at = f
	f.conns = append(f.conns, c)
	c.forget()
	return true
}

// forget starts a new session.
func (c *consumer) forget() {
	c.session, c.epoch = 0, 0
	for _, p := range c.positions {
		p.named, p.told = false, nil
	}
}

// seek moves the consumer to other offsets, if its profile seeks.
func (c *consumer) seek() {
	if !c.seeks || c.w.quiet {
		return
	}
	p := c.positions[c.w.rng.IntN(len(c.positions))]
	switch c.w.rng.IntN(4) {
	case 0:
		p.next, p.begin = topic.NoOffset, segment.TimestampEarliest
	case 1:
		p.next, p.begin = topic.NoOffset, epoch+c.w.rng.Int64N(c.w.now.Milliseconds()+1)
	case 2:
		if p.next > 0 {
			p.next = topic.Offset(c.w.rng.Int64N(int64(p.next)))
		}
	default:
		// Seek past the end, to an offset that the log will soon reach.
		p.next = c.r.truth(p.partition).high + 1 + topic.Offset(c.w.rng.IntN(8))
	}
	c.w.logf("%s seeks in %s: to %d, time %d", c.name, p.partition, p.next, p.begin)
}

// due reports whether to fetch a partition. An unknown partition is skipped for a while, or permanently once its topic is deleted and
// the faults are over.
func (c *consumer) due(p *position) bool {
	return p.absent == 0 || (c.w.now-p.absent > 2*time.Second && !(c.w.quiet && c.r.deleted[p.partition.Topic]))
}

// poll looks up a missing offset, or fetches.
func (c *consumer) poll() {
	if !c.connect() {
		c.later(200 * time.Millisecond)
		return
	}
	for _, p := range c.positions {
		if p.next == topic.NoOffset && c.due(p) {
			c.list(p)
			return
		}
	}
	c.fetch()
}

// fetchExchange is a fetch and its response.
type fetchExchange struct {
	from             *consumer
	life             int
	version          int16
	session, epoch   int32
	maxWait          time.Duration
	maxBytes, atMost int32
	minBytes         int32
	wants            []wantedAt
	forgotten        []*position
	arrived          time.Duration
	answer           *kmsg.FetchResponse
}

// wantedAt is a requested partition and its state when the request arrived.
type wantedAt struct {
	*position
	partition      topic.Partition
	name           string
	offset         topic.Offset
	listed         bool // named in the request, rather than remembered by the session
	told           *ends
	logStart, high topic.Offset
	exists         bool
	removed        bool
	end            topic.Offset // of the returned records
}

func (c *consumer) fetch() {
	w := c.w
	x := &fetchExchange{from: c, life: c.life, version: c.version, session: c.session, epoch: c.epoch, minBytes: 1}
	x.maxWait = []time.Duration{0, 100 * time.Millisecond, 500 * time.Millisecond, 5 * time.Second}[w.rng.IntN(4)]
	x.maxBytes = []int32{1, 400, 4000, 1 << 20}[w.rng.IntN(4)]
	x.atMost = []int32{1, 300, 2000, 1 << 20}[w.rng.IntN(4)]
	if w.rng.IntN(8) == 0 {
		x.minBytes = 1 + w.rng.Int32N(1000)
	}
	if w.quiet {
		x.maxWait, x.minBytes = idleWait, 1
		restores := w.now < w.faultsEndedAt+grace // restores of deleted topics may still be in flight
		if slices.ContainsFunc(c.positions, func(p *position) bool { return p.absent != 0 && (restores || !c.r.deleted[p.partition.Topic]) }) {
			x.maxWait = 2 * time.Second // an unknown partition may exist by now
		}
		x.atMost = max(x.atMost, 300)
	}
	if !c.sessions {
		x.epoch = -1
	}
	for _, p := range c.positions {
		if p.next == topic.NoOffset || !c.due(p) {
			if p.named {
				x.forgotten = append(x.forgotten, p)
				p.named, p.told = false, nil
			}
			continue
		}
		x.wants = append(x.wants, wantedAt{position: p, partition: p.partition, name: p.name, offset: p.next,
			listed: !p.named || p.sent != p.next, told: p.told})
		p.sent, p.named = p.next, c.sessions
	}
	if len(x.wants) == 0 && len(x.forgotten) == 0 {
		c.later(500 * time.Millisecond)
		return
	}
	c.busy = true
	f, life := c.at, c.at.life
	w.after(f.network(), "fetch arrives", func() {
		if f.up && f.life == life && x.life == c.life {
			x.arrive(f)
			f.receive(x)
		}
	})
}

// idleWait is how long a fetch waits when there are no faults. It is so long that only the watch can end the wait.
const idleWait = 12 * time.Hour

// arrive records the true state when the request arrives.
func (x *fetchExchange) arrive(f *fetcher) {
	x.arrived = f.w.now
	for i := range x.wants {
		n := &x.wants[i]
		e := f.r.truth(n.partition)
		n.logStart, n.high, n.exists, n.removed = e.logStart, e.high, f.r.exists(x, n), f.checks.removed[n.partition]
	}
}

// find returns the request entry for a partition in a response.
func (x *fetchExchange) find(t *kmsg.FetchResponseTopic, index int32) *wantedAt {
	i := slices.IndexFunc(x.wants, func(n wantedAt) bool {
		return n.partition.Index == index && ((x.version >= 13 && n.partition.Topic == t.TopicID) || (x.version < 13 && n.name == t.Topic))
	})
	if i < 0 {
		return nil
	}
	return &x.wants[i]
}

// body returns the request in Kafka's wire format.
func (x *fetchExchange) body() *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.SessionID, req.SessionEpoch = x.version, x.session, x.epoch
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(x.maxWait.Milliseconds()), x.minBytes, x.maxBytes
	for i := range x.wants {
		n := &x.wants[i]
		if !n.listed {
			continue
		}
		t := kmsg.NewFetchRequestTopic()
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch = n.partition.Index, int64(n.offset), x.atMost, -1
		t.Partitions = append(t.Partitions, p)
		if t.Topic = n.name; x.version >= 13 {
			t.Topic, t.TopicID = "", n.partition.Topic
		}
		req.Topics = append(req.Topics, t)
	}
	for _, p := range x.forgotten {
		t := kmsg.NewFetchRequestForgottenTopic()
		t.Partitions = append(t.Partitions, p.partition.Index)
		if t.Topic = p.name; x.version >= 13 {
			t.Topic, t.TopicID = "", p.partition.Topic
		}
		req.ForgottenTopics = append(req.ForgottenTopics, t)
	}
	return req
}

// received handles a response.
func (c *consumer) received(x *fetchExchange) {
	if c.life != x.life {
		return
	}
	c.busy = false
	if c.sessions {
		if c.session = x.answer.SessionID; c.session != 0 {
			c.epoch = max(x.epoch, 0) + 1
		} else {
			c.forget()
		}
	}
	for i := range x.answer.Topics {
		t := &x.answer.Topics[i]
		for j := range t.Partitions {
			if n := x.find(t, t.Partitions[j].Partition); n != nil {
				c.take(n, &t.Partitions[j])
			}
		}
	}
	c.later(c.w.between(0, 100*time.Millisecond))
	if c.w.chance(0.02) {
		c.life++ // it pauses but keeps the connection
		c.later(c.w.between(time.Second, 12*time.Second))
	}
}

func (c *consumer) take(n *wantedAt, answer *kmsg.FetchResponseTopicPartition) {
	p := n.position
	p.told = nil
	switch answer.ErrorCode {
	case 0:
		p.absent = 0
		p.told = &ends{topic.Offset(answer.LogStartOffset), topic.Offset(answer.HighWatermark)}
		if n.end > n.offset && p.next == n.offset {
			p.next = n.end
		}
	case kafka.OffsetOutOfRange:
		if p.next == n.offset {
			p.next, p.begin = topic.NoOffset, segment.TimestampEarliest
		}
	case kafka.UnknownTopicOrPartition, kafka.UnknownTopicID:
		p.absent = c.w.now
	}
}

// atFinalGap reports whether the consumer stays before the last offsets of a partition, because it gets no marker for them.
func (c *consumer) atFinalGap(p *position, e ends) bool {
	unread := func(l placed) bool { return !l.erased && l.base+topic.Offset(l.records) > max(p.next, e.logStart) }
	return c.version == kafkaGoVersion && p.next >= 0 && p.next < e.high && !slices.ContainsFunc(c.w.checks.log[p.partition], unread)
}

// unread describes the unread parts of the partitions that still exist.
func (c *consumer) unread() string {
	for _, p := range c.positions {
		e := c.r.truth(p.partition)
		if _, there := c.r.alive[p.partition.Topic]; there && p.next != e.high && !c.atFinalGap(p, e) {
			return fmt.Sprintf("%s is at %d of %s, which is [%d,%d)", c.name, p.next, p.partition, e.logStart, e.high)
		}
	}
	return ""
}
