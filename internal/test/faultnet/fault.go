package faultnet

import (
	"io"
	"math/rand/v2"
	"net"
	"time"
)

// fault is what happens to a connection after some bytes have passed in one direction.
type fault struct {
	kind  faultKind
	way   direction
	after int64
	lasts time.Duration // how long half and swallow last before the connection is reset
}

type faultKind int

const (
	none     faultKind = iota
	reset              // both sides are reset
	half               // the receiver sees the end of the stream, the sender nothing
	swallow            // data is dropped, as on a link that is down
	slow               // every chunk is delayed, in both directions
	numKinds           // not a kind
)

type direction int

const (
	requests direction = iota // from the side that connects
	answers
)

// faults picks a random fault for each connection.
type faults struct {
	seed, number uint64
}

// next is the fault of the next connection. Without faults, it is none.
func (s *faults) next() fault {
	if s == nil {
		return fault{}
	}
	s.number++
	return draw(s.seed, s.number)
}

func draw(seed, number uint64) fault {
	r := rand.New(rand.NewPCG(seed, number))
	f := fault{kind: faultKind(r.IntN(int(numKinds)))}
	if r.IntN(3) > 0 {
		f.way = answers // lost responses are harder on clients than lost requests
	}
	f.after, f.lasts = 300+r.Int64N(3000), time.Duration(5+r.IntN(60))*time.Millisecond
	return f
}

// on is what the fault does in one direction.
func (f fault) on(way direction) fault {
	if f.way != way && f.kind != slow {
		return fault{}
	}
	return f
}

// delay delays a chunk of a slow connection.
func (f fault) delay() {
	if f.kind == slow {
		time.Sleep(f.lasts / 16)
	}
}

// ends reports whether the connection ends after so many bytes.
func (f fault) ends(passed int64) bool {
	return f.kind != none && f.kind != slow && passed >= f.after
}

// end ends a connection the way its fault does.
func (f fault) end(to, from net.Conn) {
	defer Reset(from)
	defer Reset(to)
	if f.kind == reset {
		return
	}
	if c, ok := to.(*net.TCPConn); ok && f.kind == half && c.CloseWrite() != nil {
		return
	}
	if from.SetReadDeadline(time.Now().Add(f.lasts)) == nil {
		_, _ = io.Copy(io.Discard, from) // ends by the deadline, or because the connection has ended
	}
}
