package bench

import (
	"encoding/binary"
	"sync"
	"time"
)

// Stamp identifies a record for a Ledger. It is at the beginning of the record's value.
type Stamp struct {
	Stream   uint32 // one producer and partition
	Sequence uint64 // position in the stream, from 0 and without gaps
	Due      time.Time
}

// StampSize is the length of an encoded Stamp in bytes.
const StampSize = 4 + 8 + 8

// Append encodes the stamp.
func (s Stamp) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, s.Stream)
	dst = binary.BigEndian.AppendUint64(dst, s.Sequence)
	return binary.BigEndian.AppendUint64(dst, uint64(s.Due.UnixNano()))
}

// ReadStamp decodes the stamp of a record's value. It returns false if the record is too short to have one.
func ReadStamp(value []byte) (s Stamp, ok bool) {
	if len(value) < StampSize {
		return Stamp{}, false
	}
	return Stamp{
		Stream:   binary.BigEndian.Uint32(value),
		Sequence: binary.BigEndian.Uint64(value[4:]),
		Due:      time.Unix(0, int64(binary.BigEndian.Uint64(value[12:]))),
	}, true
}

// Ledger follows streams of records from producers to one reader, and counts errors. A stream is the records of one
// producer in one partition, which must stay in order. A Ledger needs two bits for each record. Its methods are safe
// for concurrent use.
type Ledger struct {
	mu      sync.Mutex
	streams map[uint32]*stream
	counts  Counts
}

// Counts is what a Ledger has counted.
type Counts struct {
	Acked      int64 // records acknowledged to their producers
	Consumed   int64 // distinct records read
	Lost       int64 // acknowledged, but not read so far
	Duplicated int64 // read more than once
	Reordered  int64 // read after a later record of the stream
	Skipped    int64 // acknowledged, but not read before a later record of the stream: these are certainly lost
}

type stream struct {
	acked, seen bitmap
	highest     uint64 // highest sequence read, plus one
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger { return &Ledger{streams: map[uint32]*stream{}} }

// Acked counts an acknowledged record.
func (l *Ledger) Acked(id uint32, sequence uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.stream(id)
	if s.acked.set(sequence) {
		l.counts.Acked++
		if !s.seen.has(sequence) {
			l.counts.Lost++
			if sequence < s.highest {
				l.counts.Skipped++
			}
		}
	}
}

// Consumed counts a record that was read.
func (l *Ledger) Consumed(id uint32, sequence uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.stream(id)
	if !s.seen.set(sequence) {
		l.counts.Duplicated++
		return
	}
	l.counts.Consumed++
	acked := s.acked.has(sequence)
	if acked {
		l.counts.Lost--
	}
	if sequence+1 < s.highest {
		l.counts.Reordered++
		if acked {
			l.counts.Skipped--
		}
	}
	l.counts.Skipped += s.skipped(sequence)
	s.highest = max(s.highest, sequence+1)
}

// Counts returns the counts so far.
func (l *Ledger) Counts() Counts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts
}

// skipped counts the acknowledged records between the highest sequence read so far and this one. A record from another
// program can have any sequence, so it checks at most one page.
func (s *stream) skipped(sequence uint64) (n int64) {
	for i := s.highest; i < sequence && i-s.highest < pageBits; i++ {
		if s.acked.has(i) {
			n++
		}
	}
	return n
}

func (l *Ledger) stream(id uint32) *stream {
	s := l.streams[id]
	if s == nil {
		s = &stream{}
		l.streams[id] = s
	}
	return s
}

// bitmap is a set of numbers, with one bit for each. Its pages are allocated when they are needed, because a record
// from another program can have any sequence.
type bitmap map[uint64]*page

const pageBits = 4096

type page [pageBits / 64]uint64

// set adds n. It returns false if the set already had n.
func (b *bitmap) set(n uint64) bool {
	if *b == nil {
		*b = bitmap{}
	}
	p := (*b)[n/pageBits]
	if p == nil {
		p = new(page)
		(*b)[n/pageBits] = p
	}
	word, bit := &p[n%pageBits/64], uint64(1)<<(n%64)
	if *word&bit != 0 {
		return false
	}
	*word |= bit
	return true
}

func (b *bitmap) has(n uint64) bool {
	p := (*b)[n/pageBits]
	return p != nil && p[n%pageBits/64]&(1<<(n%64)) != 0
}
