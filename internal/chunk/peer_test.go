package chunk

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// ring is Owners that always names one agent.
type ring struct{ addr string }

func (r ring) Owner(string) (string, bool) { return r.addr, r.addr == "" }

// servePeers serves the chunks of r on a loopback port until the test ends.
func servePeers(t *testing.T, r *Reader) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return servePeersOn(t, r, l)
}

func servePeersOn(t *testing.T, r *Reader, l net.Listener) string {
	t.Helper()
	s := r.PeerServer()
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

// TestOwnerFails: an owner that refuses, is silent, sends garbage or is absent costs time but no records, and is
// avoided afterwards.
func TestOwnerFails(t *testing.T) {
	for what, behave := range map[string]func(net.Conn){
		"closes":  func(c net.Conn) { c.Close() },
		"silent":  func(c net.Conn) { _, _ = io.Copy(io.Discard, c) },
		"rubbish": func(c net.Conn) { _, _ = c.Write(bytes.Repeat([]byte{0xff}, 100)); _, _ = io.Copy(io.Discard, c) },
		"corrupt": func(c net.Conn) {
			q, err := readPeerRequest(c)
			if err != nil {
				return
			}
			n := int64(0)
			for _, s := range q.spans {
				n += s.size()
			}
			_, _ = c.Write(append(appendPeerHead(nil, peerOK, n), make([]byte, n)...))
		},
	} {
		t.Run(what, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			go func() {
				for {
					c, err := l.Accept()
					if err != nil {
						return
					}
					go func() { defer c.Close(); behave(c) }()
				}
			}()
			b := newBucket()
			r := b.reader(t, func(c *Config, d *Deps) {
				d.Owners = ring{l.Addr().String()}
				c.PeerTimeout, c.PeerCooldown = 50*time.Millisecond, time.Hour
			})
			for i := range uint64(3) {
				l := b.put(t, i, 1000)
				if data, err := read(t, r, l, Tail); err != nil || !bytes.Equal(data, b.bytes(l)) {
					t.Fatalf("%d bytes, %v", len(data), err)
				}
			}
			if r.peers.usable(l.Addr().String()) {
				t.Error("an owner that failed is asked again at once")
			}
		})
	}
}

// TestIdlePeerConnectionsEnd: connections to a peer that has moved don't stay open forever.
func TestIdlePeerConnectionsEnd(t *testing.T) {
	b := newBucket()
	r := b.reader(t)
	addr := servePeers(t, r)
	good := b.put(t, 1, 1000)
	c := newPeerClient(r.cfg, &Deps{Sched: r.sched})
	defer c.close()
	c.pool.keep = time.Millisecond
	for range 3 { // over a connection that was kept, or that has just ended
		if _, err := c.get(t.Context(), &load{object: good.Object, size: int64(good.Size), peer: addr, entries: []*entry{{span: spanOf(&good)}}}); err != nil {
			t.Fatal(err)
		}
	}
	idle := func() int {
		c.pool.mu.Lock()
		defer c.pool.mu.Unlock()
		return len(c.pool.idle)
	}
	eventually.True(t, "idle connections are closed", func() bool { return idle() == 0 })
}

// TestALargeChunkOverTLSTakesFewWrites: it has more than 60 TLS records.
func TestALargeChunkOverTLSTakesFewWrites(t *testing.T) {
	pair := testca.MustSign(t, nil, &x509.Certificate{DNSNames: []string{"peer"}})
	config := &tls.Config{Certificates: []tls.Certificate{pair.TLS()}, RootCAs: pair.Pool(), ServerName: "peer"}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var writes faultnet.Writes
	b := newBucket()
	r := b.reader(t, func(_ *Config, d *Deps) { d.PeerTLS = config })
	addr := servePeersOn(t, r, writes.Listener(l))
	large := b.put(t, 1, 330_000) // three values
	c := newPeerClient(r.cfg, &Deps{Sched: r.sched, PeerTLS: config})
	defer c.close()
	data, err := c.get(t.Context(), &load{object: large.Object, size: int64(large.Size), peer: addr, entries: []*entry{{span: spanOf(&large)}}})
	if err != nil || !bytes.Equal(data, b.bytes(large)) {
		t.Fatalf("%d bytes, %v", len(data), err)
	}
	if n := writes.Load(); n > 20 {
		t.Errorf("the handshake and %d bytes took %d writes", len(data), n)
	}
}

// TestPeerRefuses: the server refuses missing objects and invalid requests, and keeps the connection where it can.
func TestPeerRefuses(t *testing.T) {
	b := newBucket()
	r := b.reader(t)
	addr := servePeers(t, r)
	good := b.put(t, 1, 1000)
	c := newPeerClient(r.cfg, &Deps{Sched: r.sched})
	defer c.close()
	ask := func(o segment.Object, size int64, s span) ([]byte, error) {
		return c.get(t.Context(), &load{object: o, size: size, peer: addr, entries: []*entry{{span: s}}})
	}
	gone := good.Object
	gone.Nonce[0]++
	foreign := good.Object
	foreign.Share = "s2"
	for what, err := range map[string]error{
		"gone":      second(ask(gone, int64(good.Size), spanOf(&good))),
		"foreign":   second(ask(foreign, int64(good.Size), spanOf(&good))),
		"no batch":  second(ask(good.Object, int64(good.Size), span{int64(good.Position) + 1, int64(good.Position) + 100})),
		"too large": second(ask(good.Object, int64(good.Size)+1, spanOf(&good))),
	} {
		var refusal *peerRefusal
		if !errors.As(err, &refusal) {
			t.Errorf("%s: %v", what, err)
		}
		if what == "gone" && refusal != nil && refusal.status != peerNotFound {
			t.Errorf("gone: status %d", refusal.status)
		}
	}
	data, err := ask(good.Object, int64(good.Size), spanOf(&good))
	if err != nil || !bytes.Equal(data, b.bytes(good)) {
		t.Errorf("good: %v", err)
	}
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte{0xff, 0xff, 0xff, 0xff}); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadPeerAnswer(conn, 1, func() {}); err == nil {
		t.Error("an oversized request is answered")
	}
}

func second(_ []byte, err error) error { return err }

// TestPeerFrames: what is encoded is decoded.
func TestPeerFrames(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := peerRequest{class: Class(rapid.IntRange(0, 1).Draw(t, "class")), wait: time.Duration(rapid.IntRange(0, 1e6).Draw(t, "wait")) * time.Millisecond,
			object: segment.Object{Share: "s-1", Group: "g.2", ID: segment.ID{Incarnation: rapid.Uint32().Draw(t, "i"), Session: rapid.Uint64().Draw(t, "s"), Sequence: rapid.Uint64().Draw(t, "q")}},
			size:   1 << 20}
		encrypted := rapid.Bool().Draw(t, "encrypted")
		for range rapid.IntRange(1, 50).Draw(t, "spans") {
			from := rapid.Int64Range(0, 1000).Draw(t, "from")
			s := keyedSpan{span: span{from, from + rapid.Int64Range(1, 1000).Draw(t, "length")}}
			if encrypted {
				s.key = segment.EncryptedWith(rapid.SliceOfN(rapid.Byte(), segment.KeySize, segment.KeySize).Draw(t, "key"))
			}
			q.spans = append(q.spans, s)
		}
		b, err := appendPeerRequest(nil, &q)
		if err != nil {
			t.Fatal(err)
		}
		got, err := readPeerRequest(bytes.NewReader(b))
		if err != nil || !reflect.DeepEqual(got, q) {
			t.Fatalf("%v: %+v", err, got)
		}
	})
}

// FuzzPeerRequest: no frame panics, and what is accepted is within bounds.
func FuzzPeerRequest(f *testing.F) {
	var b []byte
	for _, key := range []segment.Encryption{segment.EncryptedWith(make([]byte, segment.KeySize)), {}} {
		q := &peerRequest{object: segment.Object{Share: "s", Group: "g"}, size: 100, spans: []keyedSpan{{span{0, 10}, key}, {span{20, 100}, key}}}
		var err error
		if b, err = appendPeerRequest(nil, q); err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Add(b[:20])
	f.Add([]byte{0, 0, 0, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		q, err := readPeerRequest(bytes.NewReader(b))
		if err != nil {
			return
		}
		total := int64(0)
		for _, s := range q.spans {
			if s.from < 0 || s.size() <= 0 || s.to > int64(q.size) {
				t.Fatalf("range %v of %d", s, q.size)
			}
			total += s.size()
		}
		if total > peerMaxBytes {
			t.Fatalf("%d bytes", total)
		}
		again, err := appendPeerRequest(nil, &q)
		if err != nil || !bytes.Equal(again, b[:len(again)]) {
			t.Fatalf("decoded and encoded differ: %v", err)
		}
	})
}

// FuzzPeerAnswer: no answer panics or is larger than was asked for.
func FuzzPeerAnswer(f *testing.F) {
	f.Add(append(appendPeerHead(nil, peerOK, 4), 1, 2, 3, 4), int64(4))
	f.Add(append(appendPeerHead(nil, peerFailed, 3), "why"...), int64(4))
	f.Add(appendPeerHead(nil, peerOK, 1<<31), int64(4))
	f.Fuzz(func(t *testing.T, b []byte, want int64) {
		if want < 0 || want > 1<<16 {
			return
		}
		got, err := ReadPeerAnswer(bytes.NewReader(b), want, func() {})
		if err == nil && int64(len(got)) != want {
			t.Fatalf("%d bytes, asked for %d", len(got), want)
		}
	})
}

// TestPeerServerStops: Close ends connections that wait for requests.
func TestPeerServerStops(t *testing.T) {
	s := newBucket().reader(t).PeerServer()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	conn, err := (&net.Dialer{}).DialContext(context.Background(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	s.Close()
	if err := <-served; err != nil {
		t.Error(err)
	}
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		t.Error("the connection lives")
	}
}
