package produce

import (
	"cmp"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
)

// model is a producer that behaves like a client library, in steps of a millisecond.
type model struct {
	software      string
	id            string // empty: app
	rate          int    // records a second
	size          int    // bytes of a value
	partitions    int
	linger        time.Duration
	batch         int  // bytes
	request       int  // bytes; 0: as much as one advised batch
	limit         int  // requests in flight
	buffer        int  // records; 0: no limit
	burst         int  // the program sends so many records and waits for all of them; 0: it sends at its rate
	single        bool // a request has one partition, chosen by chance
	transactional bool
	distance      time.Duration // answers take so long to arrive

	queues    [][]time.Time // when records were due, by partition
	flying    [][]time.Time // by request
	sequences []int32
	offered   int
	buffered  int
	resumeAt  time.Time
	answers   chan modelAnswer
	arriving  []modelAnswer
	client    *client
	random    *rand.Rand

	took   []time.Duration // of acknowledged records, after the warm-up
	pauses int
}

type modelAnswer struct {
	at    time.Time
	pause time.Duration
}

// java is Java's client with its defaults, at 1 MB/s.
func java(change func(*model)) *model {
	m := &model{software: "apache-kafka-java", rate: 1000, size: 1000, partitions: 24, linger: 5 * time.Millisecond, batch: 16 << 10, limit: 5}
	if change != nil {
		change(m)
	}
	return m
}

func advised(m *model) { m.linger, m.batch = slowproducer.AdvisedLinger, slowproducer.AdvisedRequest }

// outcome is what the agent has done for some producers.
type outcome struct {
	puts  int
	named []slowproducer.Producer
}

// Times of a run. A long one has a whole measurement.
const modelWarmup, shortRun, longRun = 2 * time.Second, 5 * time.Second, measureFor + time.Second

// runModels runs producers against a real handler, in virtual time. An upload takes put.
func runModels(t *testing.T, length, put time.Duration, change func(*Config), models ...*model) (o outcome) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, change)
		defer r.stop()
		synctest.Wait()
		events, found := r.topics.known["events"], new(HeldBack)
		events.Partitions = 100
		r.topics.known["events"], r.bucket.took, r.runner.deps.HeldBack = events, put, found
		r.runner.deps.Transactions = everyTransaction{}
		dial := r.listen()
		for i, m := range models {
			m.connect(dial(), uint64(i))
		}
		for start := time.Now(); time.Since(start) < length; time.Sleep(time.Millisecond) {
			synctest.Wait()
			for i, m := range models {
				m.step(start, int64(i))
			}
			r.bucket.mu.Lock()
			clear(r.bucket.objects)
			o.puts = r.bucket.puts
			r.bucket.mu.Unlock()
		}
		o.named = found.Producers()
		for _, m := range models {
			m.client.conn.Close()
			slices.Sort(m.took)
		}
		synctest.Wait()
		if left := found.Producers(); len(left) > 0 {
			t.Errorf("named after they have left: %+v", left)
		}
	})
	return o
}

func (m *model) median() time.Duration { return m.took[len(m.took)/2] }

// bytesASecond returns the throughput of a long run.
func (m *model) bytesASecond() int64 {
	return int64(float64(len(m.took)*m.size) / (longRun - modelWarmup).Seconds())
}

func (m *model) connect(c *client, seed uint64) {
	m.client, m.random, m.answers = c, rand.New(rand.NewPCG(seed, 1)), make(chan modelAnswer, 1000)
	m.queues, m.sequences = make([][]time.Time, m.partitions), make([]int32, m.partitions)
	go func() {
		for first := true; ; first = false {
			var size int32
			if binary.Read(c.conn, binary.BigEndian, &size) != nil {
				return
			}
			body, res := make([]byte, size), kmsg.ProduceResponse{Version: 9}
			if _, err := io.ReadFull(c.conn, body); err != nil {
				return
			} else if first {
				continue
			}
			if err := res.ReadFrom(body[5:]); err != nil || res.Topics[0].Partitions[0].ErrorCode != 0 {
				c.t.Errorf("answer %+v: %v", res, err)
			}
			m.answers <- modelAnswer{time.Now().Add(m.distance), time.Duration(res.ThrottleMillis) * time.Millisecond}
		}
	}()
	m.write(&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: m.software, ClientSoftwareVersion: "1"})
}

func (m *model) write(req kmsg.Request) {
	if _, err := m.client.conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(cmp.Or(m.id, "app"))).AppendRequest(nil, req, 0)); err != nil {
		m.client.t.Fatal(err)
	}
	synctest.Wait()
}

func (m *model) step(start time.Time, id int64) {
	now := time.Now()
	for len(m.answers) > 0 {
		m.arriving = append(m.arriving, <-m.answers)
	}
	for ; len(m.arriving) > 0 && !m.arriving[0].at.After(now); m.arriving, m.flying = m.arriving[1:], m.flying[1:] {
		if pause := m.arriving[0].pause; pause > 0 {
			m.pauses, m.resumeAt = m.pauses+1, now.Add(pause)
		}
		m.buffered -= len(m.flying[0])
		for _, due := range m.flying[0] {
			if now.Sub(start) >= modelWarmup {
				m.took = append(m.took, now.Sub(due))
			}
		}
	}
	goal := int(now.Sub(start).Milliseconds()) * m.rate / 1000
	if m.burst > 0 {
		if goal = m.offered; m.buffered == 0 {
			goal += m.burst
		}
	}
	for ; m.offered < goal && (m.buffer == 0 || m.buffered < m.buffer); m.offered, m.buffered = m.offered+1, m.buffered+1 {
		m.queues[m.offered%m.partitions] = append(m.queues[m.offered%m.partitions], now)
	}
	for len(m.flying) < m.limit && !now.Before(m.resumeAt) && m.send(now, id) {
	}
}

// send sends a request, if a batch is due.
func (m *model) send(now time.Time, id int64) bool {
	perBatch := max(1, (m.batch-61)/(m.size+9))
	due := func(q []time.Time) bool { return len(q) >= perBatch || (len(q) > 0 && now.Sub(q[0]) >= m.linger) }
	if !slices.ContainsFunc(m.queues, due) {
		return false
	}
	var parts []part
	var records []time.Time
	for _, i := range m.random.Perm(m.partitions) {
		q := m.queues[i]
		n := min(len(q), perBatch)
		if n == 0 || (m.single && !due(q)) || (len(parts) > 0 && (m.single || (len(records)+n)*m.size > cmp.Or(m.request, slowproducer.AdvisedRequest))) {
			continue
		}
		parts = append(parts, part{"events", int32(i), recordtest.Batch(recordtest.Options{
			Values: slices.Repeat([]string{string(make([]byte, m.size))}, n), Time: q[0].UnixMilli(), Step: q[n-1].Sub(q[0]).Milliseconds() / int64(max(n-1, 1)),
			Idempotent: true, ProducerID: id, Sequence: m.sequences[i], Transactional: m.transactional,
		})})
		records, m.queues[i], m.sequences[i] = append(records, q[:n]...), q[n:], m.sequences[i]+int32(n)
	}
	req := request(-1, parts...)
	if m.transactional {
		req.TransactionID = new("app")
	}
	m.flying = append(m.flying, records)
	m.write(req)
	return true
}
