package produce

import (
	"math/bits"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

const (
	// measureFor is how long a connection's requests are observed, before the agent judges whether the producer's settings slow it down.
	measureFor = 10 * time.Second
	// leastStalls is how often a producer must reach its limit of requests or buffered records within measureFor, to be reported as slowed
	// down by its settings. An outage makes any client reach its limit once or twice.
	leastStalls = 8
	// leastGain is the least waiting time that a longer linger must save before a producer is reported.
	leastGain = 20 * time.Millisecond
	// defaultBatch is the default size of a batch in Java and Python, in bytes.
	defaultBatch = 16 << 10
	// defaultRequest is Java's default max.request.size, in bytes.
	defaultRequest = 1 << 20
)

// measure holds the statistics of a connection for one period of measureFor.
type measure struct {
	from                              time.Duration
	requests, batches, bytes, records int
	largest                           int       // the size of the largest batch, in bytes
	largestRequest                    int       // in bytes
	compressed                        bool      // at least one batch was compressed
	partitions                        [4]uint64 // the partitions that got batches, as a bit set of their hashes
	longest                           int64     // the most milliseconds between the first and the last record of any batch

	// These fields count the client's waits at its limit of requests in flight. A wait counts only if the client sent again right after it.
	stalls  int
	stalled time.Duration
	backlog time.Duration // the time that the client waited at its limit of requests while it had more records queued
	idle    time.Duration // the time that the client waited at its limit of requests with no records queued, and wasn't asked to pause
	saved   float64       // the seconds of waiting that the advised linger would have saved, summed over records at one record a second

	maxRecords int // the most records that were ever in flight, also in earlier measurements
	filled     int // how often the records in flight reached 90% of the client library's limit of buffered records
}

// resumed counts a client's wait at its limit of requests in flight, once the client sends again. lag is the time that it took to send
// again, after the answer and any pause that the answer asked for.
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

// add adds a request to a connection's statistics. before and after are the numbers of records in flight without and with the request.
func (m *measure) add(batches []*Batch, before, after int, l slowproducer.Library) {
	m.requests, m.batches, m.records = m.requests+1, m.batches+len(batches), m.records+after-before
	earlier := m.bytes
	for _, b := range batches {
		m.bytes, m.largest, m.compressed = m.bytes+len(b.Bytes), max(m.largest, len(b.Bytes)), m.compressed || b.Bytes.Codec() != 0
		m.longest = max(m.longest, b.Bytes.MaxTimestamp()-b.Bytes.FirstTimestamp())
		hash := b.Partition.Topic[0] + byte(b.Partition.Index)
		m.partitions[hash/64] |= 1 << (hash % 64)
	}
	m.maxRecords, m.largestRequest = max(m.maxRecords, after), max(m.largestRequest, m.bytes-earlier)
	if near := bufferOf(l, m.maxRecords) * 9 / 10; before < near && after >= near {
		m.filled++
	}
}

// bufferOf returns a client library's default limit of buffered records, if most, the peak number of records in flight, equals that limit.
// Otherwise it returns 0.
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
		// With idempotence, librdkafka mostly has one request in flight for each partition, and five in all. So the advice helps only with
		// more than five partitions, and only as long as librdkafka sends one partition in each request. If a long linger has ended the
		// waits, no batch's timestamps span much more than the time between two requests for its partition.
		if f.limit != window || partitions <= window || m.batches != m.requests || !mostly(m.stalled) || m.longest < turn.Milliseconds()*7/2 {
			return nil
		}
		p.Cause, p.Wait, p.Connections = slowproducer.Partitions, turn, slowproducer.ConnectionsFor(partitions, f.connections)
	case f.library == slowproducer.Java && f.limit == window && m.stalls >= leastStalls && m.stalled >= took/2 && m.fullRequests(partitions):
		// A request has at most one batch of each partition. Larger requests take longer, so count on only half of the advised size.
		size := min(partitions*(m.bytes/m.batches)*3/4, slowproducer.JavaRequest/2)
		p.Cause, p.Possible = slowproducer.Requests, int64(float64(m.requests*size)/took.Seconds())
	// franz-go and Sarama have large batches by default.
	case mostly(m.backlog) && m.fullBatches(f.limit) && f.library != slowproducer.FranzGo && f.library != slowproducer.Sarama:
		// Estimate the throughput with larger batches. Large batches seldom fill a request exactly, so assume that they fill 3/4.
		p.Cause, p.Possible = slowproducer.Batches, int64(float64(m.requests)*slowproducer.AdvisedRequest*3/4/took.Seconds())
	case mostly(m.idle) && f.limit == window && gain >= leastGain:
		p.Cause, p.Wait = slowproducer.Linger, gain
	default:
		return nil
	}
	return &p
}

// fullBatches reports whether the client's batches are as large as its batch size setting allows. Equal sizes suggest that, but a program
// that waits for each send has equal sizes too. So if the client stays below five requests in flight, only batches of the default size
// count as full. The same holds for compressed batches, because compression hides the configured size.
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

// fullRequests reports whether Java's default limit has kept batches out of the client's requests, and the batches of all its partitions would
// make a request twice as large. The limit applies to estimated sizes, so compressed batches may exceed it a little.
func (m *measure) fullRequests(partitions int) bool {
	request, batch := m.bytes/m.requests, m.bytes/m.batches
	return m.largestRequest <= defaultRequest*5/4 && request+batch >= defaultRequest*7/8 && partitions*batch >= 2*request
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

// note records which setting slows down a connection's producer. With nil, it forgets the connection. It does nothing on a nil HeldBack.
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

// Producers returns the busiest producers that their own settings slow down. One that stops sending stays listed for at most 2*measureFor.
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
