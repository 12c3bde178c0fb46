package brokers

import (
	"encoding/binary"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Brokers explain in a message why they refuse records, but franz-go returns only the error code. So this file watches the client's
// connections for Produce responses.

// refusals holds the last message for each partition. All connections of a client share it.
type refusals struct {
	mu    sync.Mutex
	texts map[int32]string
}

func (r *refusals) text(partition int32) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.texts[partition]
}

func (r *refusals) watch(conn net.Conn) net.Conn {
	return &watched{Conn: conn, refusals: r, asked: map[int32]int16{}}
}

// maxAnswer is the size of the largest response that is buffered for parsing. A response has a few bytes per partition.
const maxAnswer = 1 << 20

// watched is a connection. franz-go writes one whole request at a time, and reads from one goroutine.
type watched struct {
	net.Conn
	refusals *refusals

	mu    sync.Mutex
	asked map[int32]int16 // versions of the unanswered Produce requests, by correlation id

	answer    []byte // the part of the current response read so far, starting with its length
	remaining int    // bytes still to come after its length and correlation id
	version   int16
	keep      bool
}

// Write records the version of a Produce request: length, key, version, correlation id.
func (w *watched) Write(p []byte) (int, error) {
	if len(p) >= 12 && binary.BigEndian.Uint16(p[4:]) == uint16(kmsg.Produce) {
		w.mu.Lock()
		w.asked[int32(binary.BigEndian.Uint32(p[8:]))] = int16(binary.BigEndian.Uint16(p[6:]))
		w.mu.Unlock()
	}
	return w.Conn.Write(p)
}

func (w *watched) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	w.see(p[:n])
	return n, err
}

const answerHead = 8 // length and correlation id

func (w *watched) see(p []byte) {
	for len(p) > 0 {
		if missing := answerHead - len(w.answer); missing > 0 {
			n := min(missing, len(p))
			w.answer, p = append(w.answer, p[:n]...), p[n:]
			if len(w.answer) < answerHead {
				return
			}
			w.begin()
		}
		n := min(w.remaining, len(p))
		if w.keep {
			w.answer = append(w.answer, p[:n]...)
		}
		p, w.remaining = p[n:], w.remaining-n
		if w.remaining > 0 {
			return
		}
		if w.keep {
			w.refusals.add(w.version, w.answer[answerHead:])
		}
		w.answer = w.answer[:0]
	}
}

func (w *watched) begin() {
	id := int32(binary.BigEndian.Uint32(w.answer[4:]))
	w.remaining = max(int(int32(binary.BigEndian.Uint32(w.answer)))-4, 0)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.version, w.keep = w.asked[id]
	w.keep = w.keep && w.remaining <= maxAnswer
	delete(w.asked, id)
}

// add keeps the messages of one response.
func (r *refusals) add(version int16, body []byte) {
	answer := kmsg.NewPtrProduceResponse()
	answer.SetVersion(version)
	if answer.IsFlexible() {
		if len(body) == 0 || body[0] != 0 {
			return // tagged fields in the header, which no version has
		}
		body = body[1:]
	}
	if err := answer.ReadFrom(body); err != nil {
		return // franz-go reports it
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 && p.ErrorMessage != nil && len(r.texts) < 1<<16 {
				r.texts[p.Partition] = *p.ErrorMessage
			}
		}
	}
}
