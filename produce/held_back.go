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
	// leastStalls is how often a client must reach a limit in one measurement. An outage makes any client reach it once or twice.
	leastStalls = 8
	// leastGain is the shortest wait that is worth a report.
	leastGain = 20 * time.Millisecond
	// defaultBatch is the default size of a batch in Java and Python, in bytes.
	defaultBatch = 16 << 10
)

// measure is what a connection has done in some seconds.
type measure struct {
	from                              time.Duration
	requests, batches, bytes, records int
	largest                           int       // bytes of a batch
	compressed                        bool      // some batch was
	partitions                        [4]uint64 // a set of hashes
	longest                           int64     // milliseconds between the first and the last record of a batch

	// These count only stalls after which the client had something to send at once.
	stalls  int
	stalled time.Duration
	backlog time.Duration // in stalls that left records waiting
	idle    time.Duration // in stalls with small requests, and without a pause
	saved   float64       // what a linger would save of the latter, as the sum of the records' waits in seconds, at one record a second

	maxRecords int // in flight, in all measurements
	filled     int // how often the records in flight came near the size of the library's buffer
}

// resumed counts a stall. lag is the time from its end, and that of its pause, to the next request.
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

// bufferOf returns how many records a library buffers by default, if it has had exactly so many in flight and never more. Otherwise it is 0.
func bufferOf(l slowproducer.Library, most int) int {
	switch {
	case l == slowproducer.Librdkafka && most == 100_000:
		return most
	case l == slowproducer.FranzGo && (most == 10_000 || most == 50_000): // by version
		return most
	}
	return 0
}

// judge returns what has held the client back during the measurement, or nil. In doubt it names nothing.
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
		// With idempotence, it mostly has one request in flight for a partition, so a linger helps only if partitions share the five.
		// With a linger that fits, no batch stays open for much longer than a turn.
		if f.limit != window || partitions <= window || !mostly(m.stalled) || m.longest < turn.Milliseconds()*7/2 {
			return nil
		}
		p.Cause, p.Wait = slowproducer.Partitions, turn
	case mostly(m.backlog) && m.fullBatches(f.limit) && f.library != slowproducer.FranzGo && f.library != slowproducer.Sarama: // their defaults are large
		// Large batches seldom fill a request exactly.
		p.Cause, p.Possible = slowproducer.Batches, int64(float64(m.requests)*slowproducer.AdvisedRequest*3/4/took.Seconds())
	case mostly(m.idle) && f.limit == window && gain >= leastGain:
		p.Cause, p.Wait = slowproducer.Linger, gain
	default:
		return nil
	}
	return &p
}

// fullBatches reports whether a small batch size has limited the batches. A program that waits for each of its sends also has batches of
// one size. So below the usual limit of requests, only the default size counts. The same holds with compression, which hides the size.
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

// HeldBack has the producers that their own settings hold back. The zero value is ready for use.
type HeldBack struct {
	mu    sync.Mutex
	found map[*flow]finding // at most one for each open connection
}

type finding struct {
	slowproducer.Producer
	at time.Time
}

// note replaces what is known about a connection. A nil HeldBack notes nothing.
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

// Producers returns the busiest ones. A producer stays for at most two measurements after it has fallen silent.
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
