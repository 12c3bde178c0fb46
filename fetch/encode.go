package fetch

import (
	"encoding/binary"
	"net"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// answered is one partition of a response.
type answered struct {
	ref
	code     int16
	high     topic.Offset
	stable   topic.Offset // the last stable offset
	logStart topic.Offset
	aborted  []segment.AbortedTransaction
	records  gathered
	why      string // the reason for code, for the log; empty if the code is enough
}

// response is a Fetch answer to be encoded.
type response struct {
	version   int16
	code      int16
	sessionID int32
	committed bool // isolation level read_committed
	parts     []answered
}

// encode writes the response, versions 4 to 17, as slices to be gathered: the records are referenced without copying,
// and everything else is in new slices. The response header is not part of it.
func (r *response) encode() net.Buffers {
	e := encoder{version: r.version, flexible: r.version >= 12}
	e.int32(0) // throttle
	if r.version >= 7 {
		e.int16(r.code)
		e.int32(r.sessionID)
	}
	runs := byTopic(r.parts)
	e.arrayLen(len(runs))
	for _, run := range runs {
		if r.version >= 13 {
			e.b = append(e.b, run[0].id[:]...)
		} else {
			e.string(run[0].name)
		}
		e.arrayLen(len(run))
		for i := range run {
			e.partition(&run[i], r.committed)
		}
		e.tags()
	}
	e.tags()
	return e.finish()
}

// byTopic groups partitions by topic, in order of first appearance.
func byTopic(parts []answered) [][]answered {
	var groups [][]answered
	at := map[ref]int{}
	for start := 0; start < len(parts); {
		end := start + 1
		for end < len(parts) && parts[end].name == parts[start].name && parts[end].id == parts[start].id {
			end++
		}
		run := parts[start:end:end]
		start = end
		r := ref{name: run[0].name, id: run[0].id}
		i, again := at[r]
		if again {
			groups[i] = append(groups[i], run...)
			continue
		}
		at[r] = len(groups)
		groups = append(groups, run)
	}
	return groups
}

// encoder appends to b and inserts referenced slices between its parts without copying them.
type encoder struct {
	version  int16
	flexible bool
	out      net.Buffers
	b        []byte
}

func (e *encoder) partition(p *answered, committed bool) {
	e.int32(p.index)
	e.int16(p.code)
	e.int64(int64(p.high))
	e.int64(int64(p.stable))
	if e.version >= 5 {
		e.int64(int64(p.logStart))
	}
	if committed {
		e.arrayLen(len(p.aborted))
		for _, a := range p.aborted {
			e.int64(a.Producer)
			e.int64(int64(a.First))
			e.tags()
		}
	} else {
		e.nullArray()
	}
	if e.version >= 11 {
		e.int32(-1) // preferred read replica
	}
	e.bytesLen(p.records.size)
	e.refer(p.records.slices)
	e.tags()
}

func (e *encoder) int16(v int16) { e.b = binary.BigEndian.AppendUint16(e.b, uint16(v)) }
func (e *encoder) int32(v int32) { e.b = binary.BigEndian.AppendUint32(e.b, uint32(v)) }
func (e *encoder) int64(v int64) { e.b = binary.BigEndian.AppendUint64(e.b, uint64(v)) }

func (e *encoder) arrayLen(n int) {
	if e.flexible {
		e.b = binary.AppendUvarint(e.b, uint64(n)+1)
	} else {
		e.int32(int32(n))
	}
}

func (e *encoder) nullArray() {
	if e.flexible {
		e.b = append(e.b, 0)
	} else {
		e.int32(-1)
	}
}

// bytesLen begins a byte string. It is never null: clients loop on null records.
func (e *encoder) bytesLen(n int) { e.arrayLen(n) }

func (e *encoder) string(s string) {
	if e.flexible {
		e.b = binary.AppendUvarint(e.b, uint64(len(s))+1)
	} else {
		e.int16(int16(len(s)))
	}
	e.b = append(e.b, s...)
}

func (e *encoder) tags() {
	if e.flexible {
		e.b = append(e.b, 0)
	}
}

func (e *encoder) refer(slices net.Buffers) {
	if len(slices) == 0 {
		return
	}
	if len(e.b) > 0 {
		e.out = append(e.out, e.b)
		e.b = nil
	}
	e.out = append(e.out, slices...)
}

func (e *encoder) finish() net.Buffers {
	if len(e.b) > 0 {
		e.out = append(e.out, e.b)
	}
	return e.out
}
