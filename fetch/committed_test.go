package fetch

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// transactions is the truth about transactions. Each location is one batch of a producer, or the end of a transaction.
type transactions struct {
	writers map[topic.Offset]int64 // of transactional batches, by their first offsets
	open    map[int64]topic.Offset // where the open transaction of a producer begins
	aborted []segment.AbortedTransaction
}

// stable is the last stable offset of a log that ends at high.
func (x *transactions) stable(high topic.Offset) topic.Offset {
	for _, first := range x.open {
		high = min(high, first)
	}
	return high
}

// write places a batch of a transaction.
func (m *planned) write(t *rapid.T) {
	producer := rapid.Int64Range(1, 3).Draw(t, "producer")
	if m.writers == nil {
		m.writers, m.open = map[topic.Offset]int64{}, map[int64]topic.Offset{}
	}
	if _, some := m.open[producer]; !some {
		m.open[producer] = m.high()
	}
	m.writers[m.high()] = producer
	m.objects++
	m.put(loc(m.part, m.objects, m.high(), 1+rapid.Uint32Range(0, 3).Draw(t, "records"), 0))
}

// finish ends a transaction.
func (m *planned) finish(t *rapid.T) {
	producer := rapid.Int64Range(1, 3).Draw(t, "producer")
	first, some := m.open[producer]
	if !some {
		return
	}
	delete(m.open, producer)
	l := segment.Location{Partition: m.part, Base: m.high(), Empty: 1, Epoch: 1, Marker: segment.Marker{Kind: segment.Committed, Producer: producer}}
	if rapid.Bool().Draw(t, "commit") {
		m.put(l)
		return
	}
	l.Marker.Kind = segment.Aborted
	gone := segment.AbortedTransaction{Producer: producer, First: first, Last: l.Base}
	m.aborted = append(m.aborted, gone)
	m.put(l, gone)
}

// read does what Kafka's clients do with an answer for read_committed, and compares it with the truth.
func (m *planned) lookCommitted(t *rapid.T) {
	offset := topic.Offset(rapid.Int64Range(0, int64(m.high())).Draw(t, "offset"))
	v := m.p.look(m.now, m.since, m.part, offset, rapid.Int64Range(1, 400).Draw(t, "max"), 300, true)
	switch v.verdict {
	case atEnd:
		if offset < v.stable {
			t.Fatalf("offset %d at the end, and the last stable offset is %d", offset, v.stable)
		}
	case ready:
	default:
		return
	}
	if v.known && v.stable > m.stable(m.high()) {
		t.Fatalf("the last stable offset is %d, and %d was told", m.stable(m.high()), v.stable)
	}
	aborted, skipped := abortedFrom(v.aborted, offset), map[int64]bool{}
	for _, l := range v.locations {
		if v.until > 0 && l.Base >= v.until {
			break
		}
		for _, a := range aborted {
			if a.First < l.End() && a.Last >= l.Base {
				skipped[a.Producer] = true
			}
		}
		if l.Marker.Kind != segment.NoMarker {
			if l.Marker.Kind == segment.Aborted {
				delete(skipped, l.Marker.Producer)
			}
			continue
		}
		producer := m.writers[l.Base]
		if producer == 0 || l.End() <= offset {
			continue
		}
		if first, open := m.open[producer]; open && first <= l.Base {
			t.Fatalf("the batch at %d is shown, and its transaction is open", l.Base)
		}
		lost := slices.ContainsFunc(m.truth.aborted, func(a segment.AbortedTransaction) bool {
			return a.Producer == producer && a.First <= l.Base && l.Base < a.Last
		})
		if lost != skipped[producer] {
			t.Fatalf("from %d: the batch of producer %d at %d is aborted: %t, the client skips it: %t (told %v, limit %d)", offset, producer, l.Base, lost, skipped[producer], v.aborted, v.until)
		}
	}
}

// TestCommittedReadersSeeWhatIsCommitted: with events late, dropped and out of order with plans, a consumer with read_committed gets
// every record of committed transactions, and none of others.
func TestCommittedReadersSeeWhatIsCommitted(t *testing.T) {
	shown := 0
	rapid.Check(t, func(t *rapid.T) {
		m := newPlanned(rapid.IntRange(10, 100).Draw(t, "locations"))
		steps := map[string]func(*rapid.T){
			"write": m.write, "finish": m.finish, "place": m.place, "drop events": m.dropPending, "deliver": m.deliver, "pass time": m.passTime,
			"tell watch": m.tellWatch, "breakWatch": m.breakWatch, "ask": m.ask, "read": m.read, "answer": m.answer, "look": m.lookCommitted, "arrive": m.arrive,
		}
		often := []string{"write", "write", "finish", "finish", "place", "drop events", "deliver", "deliver", "deliver", "pass time", "tell watch", "breakWatch",
			"ask", "ask", "read", "read", "answer", "answer", "look", "look", "look", "look", "arrive"}
		for _, name := range rapid.SliceOfN(rapid.SampledFrom(often), 100, 300).Draw(t, "steps") {
			steps[name](t)
			m.checkHeld(t)
		}
		// With a new watch and without faults, a reader reaches the last stable offset.
		m.breakWatch(t)
		at := m.start
		for round := 0; ; round++ {
			if round == 1000 {
				t.Fatalf("a reader comes to %d and not to the last stable offset %d", at, m.stable(m.high()))
			}
			m.now += time.Second
			m.arrive(t)
			for m.tellWatch(t); len(m.events) > 0; {
				m.deliver(t)
			}
			for at < m.stable(m.high()) {
				v := m.p.look(m.now, m.since, m.part, at, 1<<20, 1000, true)
				if v.verdict != ready {
					break
				}
				if at = v.locations[len(v.locations)-1].End(); v.until > 0 {
					at = v.until
				}
				shown++
			}
			if at == m.stable(m.high()) {
				return
			}
			m.ask(t)
			for len(m.pending)+len(m.answers) > 0 {
				m.read(t)
				if len(m.answers) > 0 {
					m.p.answer(m.now, m.answers[0].pendingQuery, &m.answers[0].plan)
					m.answers = m.answers[1:]
				}
			}
		}
	})
	if shown == 0 {
		t.Error("nothing was ever shown")
	}
}

// TestAbortedTransactionsAreVisitedOnce: there may be as many of them as locations, so a view must not visit all for each location.
func TestAbortedTransactionsAreVisitedOnce(t *testing.T) {
	const n = 1000
	var aborted []segment.AbortedTransaction
	for i := range topic.Offset(n) {
		aborted = append(aborted, segment.AbortedTransaction{Producer: int64(i), First: 2 * i, Last: 2*i + 1})
	}
	var v view
	for i := range topic.Offset(n) { // the first half of the offsets
		v.limit(&segment.Location{Base: i, Records: 1}, 2*n, aborted)
	}
	visits := 0
	for _, source := range v.sources {
		visits += len(source.aborted)
	}
	if v.collectAborted(); visits != n || !slices.Equal(v.aborted, aborted[:n/2]) {
		t.Errorf("%d visits have found %d transactions, want %d and %d", visits, len(v.aborted), n, n/2)
	}
}
