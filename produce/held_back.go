package produce

import (
	"math/bits"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

const (
	// measureFor is how long one measurement of a connection lasts.
	measureFor = 10 * time.Second
	// leastStalls is how often a client must reach a limit in one measurement to be reported. An outage makes any client reach its limit once
	// or twice.
	leastStalls = 8
	// leastGain is the least waiting time that a longer linger must save before a producer is reported.
	leastGain = 20 * time.Millisecond
	// defaultBatch is the default size of a batch in Java and Python, in bytes.
	defaultBatch = 16 << 10
)

// measure holds the statistics of a connection for one period of measureFor.
type measure struct {
	from                              time.Duration
	requests, batches, bytes, records int
	largest                           int       // the size of the largest batch, in bytes
	compressed                        bool      // at least one batch was compressed
	partitions                        [4]uint64 // the partitions that got batches, as a bit set of their hashes
	longest                           int64     // the most milliseconds between the first and the last record of any batch

	// These fields count stalls: waits at the limit of requests in flight. A stall counts only if the client sent again right after it.
	stalls  int
	stalled time.Duration
	backlog time.Duration // the time in stalls that left records waiting in the client
	idle    time.Duration // the time in stalls with small requests, if the answer asked for no pause
	saved   float64       // the seconds of waiting that a linger would save in those stalls, summed over records that come once a second

	maxRecords int // the most records that were ever in flight, also in earlier measurements
	filled     int // how often the records in flight came near the size of the library's buffer
}

// resumed counts a stall when the client sends again. lag is the time from the end of the stall and of any pause to that request.
func (m *measure) resumed(s *stall, lag time.Duration, cfg *Config) {
	if lag > slowproducer.AdvisedLinger/2 { // the client had nothing to send, or a quota has stopped it
		return
	}
	took := s.ended - s.began
	m.stalls, m.stalled = m.stalls+1, m.stalled+took
	switch {
	case !s.bunched(cfg):
	case !s.caughtUp:
		m.backlog += took + s.pause
	case s.pause == 0:
		now, then := took.Seconds(), max(took+s.spread-(window-1)*slowproducer.AdvisedLinger, 0).Seconds()
		m.idle, m.saved = m.idle+took, m.saved+(now*now-then*then)/2
	}
}

// add counts a request, which raises the records in flight from before to after.
func (m *measure) add(batches []*Batch, before, after int, l slowproducer.Library) {
	m.requests, m.batches, m.records = m.requests+1, m.batches+len(batches), m.records+after-before
	for _, b := range batches {
		m.bytes, m.largest, m.compressed = m.bytes+len(b.Bytes), max(m.largest, len(b.Bytes)), m.compressed || b.Bytes.Codec() != 0
		m.longest = max(m.longest, b.Bytes.MaxTimestamp()-b.Bytes.FirstTimestamp())
		hash := b.Partition.Topic[0] + byte(b.Partition.Index)
		m.partitions[hash/64] |= 1 << (hash % 64)
	}
	m.maxRecords = max(m.maxRecords, after)
	if near := bufferOf(l, m.maxRecords) * 9 / 10; before < near && after >= near {
		m.filled++
	}
}

// bufferOf returns the library's default limit of buffered records, if the peak number of records in flight equals that limit. Otherwise it
// returns 0.
func bufferOf(l slowproducer.Library, most int) int {
	switch {
	case l == slowproducer.Librdkafka && most == 100_000:
		return most
	case l == slowproducer.FranzGo && (most == 10_000 || most == 50_000): // the default depends on franz-go's version
		return most
	}
	return 0
}

// judge returns the setting that has slowed the client down during the measurement. It returns nil if there is none, or in doubt.
func (f *flow) judge(now time.Duration) *slowproducer.Producer {
	m := &f.measure
	took, partitions := now-m.from, 0
	for _, word := range m.partitions {
		partitions += bits.OnesCount64(word)
	}
	p := slowproducer.Producer{Bytes: int64(float64(m.bytes) / took.Seconds())}
	mostly := func(d time.Duration) bool {
		return m.stalls >= leastStalls && d >= took/2 && m.bytes/m.requests <= largeRequest
	}
	turn := took * time.Duration(partitions) / time.Duration(m.requests)
	gain := (time.Duration(m.saved/took.Seconds()*float64(time.Second)) - slowproducer.AdvisedLinger/2).Truncate(10 * time.Millisecond)
	full := m.filled >= leastStalls && bufferOf(f.library, m.maxRecords) > 0
	manyInFlight := f.library == slowproducer.Librdkafka && f.limit > window
	switch {
	case full && (manyInFlight || m.bytes/m.filled <= window*largeRequest):
		p.Cause, p.Possible = slowproducer.Buffer, 2*p.Bytes
	case f.library == slowproducer.Librdkafka:
		// With idempotence, librdkafka mostly has one request in flight for each partition. So a linger helps only if more than five partitions
		// share the five requests. With a good linger, no batch stays open much longer than the time between two requests for its partition.
		if f.limit != window || partitions <= window || !mostly(m.stalled) || m.longest < turn.Milliseconds()*7/2 {
			return nil
		}
		p.Cause, p.Wait = slowproducer.Partitions, turn
	// franz-go and Sarama have large batches by default.
	case mostly(m.backlog) && m.fullBatches(f.limit) && f.library != slowproducer.FranzGo && f.library != slowproducer.Sarama:
		// The estimate assumes requests that are three quarters full, because large batches seldom fill a request exactly.
		p.Cause, p.Possible = slowproducer.Batches, int64(float64(m.requests)*slowproducer.AdvisedRequest*3/4/took.Seconds())
	case mostly(m.idle) && f.limit == window && gain >= leastGain:
		p.Cause, p.Wait = slowproducer.Linger, gain
	default:
		return nil
	}
	return &p
}

// fullBatches reports whether a small batch size has limited the client's batches. A program that waits for each send also has batches of
// equal size. So if the client stays below the usual limit of requests, only batches of the default size count as full. The same holds for
// compressed batches, because compression hides the configured size.
func (m *measure) fullBatches(limit int) bool {
	mean := m.bytes / m.batches
	switch {
	case m.records < 2*m.batches:
		return false
	case limit < window:
		return mean >= defaultBatch*15/16 && m.largest <= defaultBatch
	case m.compressed:
		return mean >= defaultBatch/2 && mean <= defaultBatch*5/4
	}
	return mean >= defaultBatch*3/4 && mean >= m.largest*3/4
}

// HeldBack collects the producers that are slowed down by their own settings. The zero value is ready for use.
type HeldBack struct {
	mu    sync.Mutex
	found map[*flow]finding // at most one for each open connection
}

type finding struct {
	slowproducer.Producer
	at time.Time
}

// note replaces the finding for a connection, or deletes it if p is nil. It does nothing on a nil HeldBack.
func (h *HeldBack) note(f *flow, p *slowproducer.Producer) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if p == nil {
		delete(h.found, f)
		return
	}
	if h.found == nil {
		h.found = map[*flow]finding{}
	}
	h.found[f] = finding{*p, time.Now()}
}

// Producers returns the busiest of the slowed producers. A producer that stops sending stays listed for at most two measurements.
func (h *HeldBack) Producers() []slowproducer.Producer {
	var all []slowproducer.Producer
	h.mu.Lock()
	for f, found := range h.found {
		if time.Since(found.at) > 2*measureFor {
			delete(h.found, f)
		} else {
			all = append(all, found.Producer)
		}
	}
	h.mu.Unlock()
	all = slowproducer.Merge(all)
	return all[:min(len(all), slowproducer.MaxOfAgent)]
}
