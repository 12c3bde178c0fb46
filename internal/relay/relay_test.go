package relay

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// bed is a link and its target, in a synctest bubble.
type bed struct {
	server   *Server
	link     *Link
	wire     *lossyConn // the link's end
	refused  atomic.Bool
	unwanted atomic.Bool
	cutOff   atomic.Bool
	received chan delivery
	served   chan error
	ran      chan error

	mu     sync.Mutex
	events []string // of the link, in order
}

type delivery struct {
	Batch
	answer func(Answer)
}

// lossyConn drops what is written while lost is set.
type lossyConn struct {
	net.Conn
	lost atomic.Bool
}

func (c *lossyConn) Write(p []byte) (int, error) {
	if c.lost.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

var errRefused = errors.New("the certificate was revoked")

func configOf(t *testing.T, refused *atomic.Bool) *tls.Config {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
		ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true, SessionTicketsDisabled: true,
		VerifyConnection: func(tls.ConnectionState) error {
			if refused.Load() {
				return errRefused
			}
			return nil
		},
	}
}

func newBed(t *testing.T) *bed {
	b := &bed{received: make(chan delivery, 100), served: make(chan error, 3), ran: make(chan error, 1)}
	b.server = NewServer(configOf(t, &b.refused), func(_ context.Context, in Batch, answer func(Answer)) { b.received <- delivery{in, answer} })
	t.Cleanup(b.server.Close)
	var err error
	if b.link, err = b.open(t); err != nil {
		t.Fatal(err)
	}
	go func() {
		b.ran <- b.link.Run(t.Context(), Hooks{
			Wanted: func() bool { return !b.unwanted.Load() }, Healthy: func() bool { return !b.cutOff.Load() }, Ending: func() { b.note("ending") },
		})
	}()
	return b
}

func (b *bed) open(t *testing.T) (*Link, error) {
	here, there := net.Pipe()
	b.wire = &lossyConn{Conn: here}
	go func() { b.served <- b.server.Serve(there) }()
	return Open(t.Context(), b.wire, configOf(t, new(atomic.Bool)))
}

func (b *bed) note(event string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.events = append(b.events, event)
}

// send sends a batch, and notes its answer under the batch's name.
func (b *bed) send(name string) bool {
	return b.link.Send(&Batch{Topic: name}, func(a Answer) {
		if a.Unknown {
			a.Text = "unknown"
		}
		b.note(name + " " + a.Text)
	})
}

func (b *bed) expect(t *testing.T, events ...string) {
	t.Helper()
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Equal(b.events, events) {
		t.Fatalf("events %q, want %q", b.events, events)
	}
}

// An older target names no times, and would end the link at the flag of a punctual batch.
func TestBatchesArePunctualOnlyAfterATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, answers := newBed(t), make(chan Answer, 1)
		for i, c := range []struct {
			punctual bool
			next     time.Duration
		}{{false, 0}, {false, 130 * time.Millisecond}, {true, 0}, {true, time.Microsecond}} {
			b.link.Send(&Batch{Topic: "events", Punctual: true}, func(a Answer) { answers <- a })
			got := <-b.received
			got.answer(Answer{Next: c.next})
			if a := <-answers; got.Punctual != c.punctual || a != (Answer{Next: c.next}) {
				t.Errorf("batch %d: punctual %v, answer %+v", i, got.Punctual, a)
			}
		}
	})
}

func TestBatchesAndAnswersArriveUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		sent := Batch{Topic: strings.Repeat("t", 249), Partition: topic.Partition{Topic: topic.ID{1, 15: 2}, Index: 3}, Transaction: 4,
			Patience: 5 * time.Second, Waited: 6 * time.Millisecond, Bytes: bytes.Repeat([]byte{7}, MaxBatch)}
		answers := make(chan Answer, 1)
		sent.Turn.Lowest, sent.Tags = true, tagset.Tags{Keys: "\x00id-1", Values: "\x00id-2\x010123456789abcdef"}
		b.link.Send(&sent, func(a Answer) { answers <- a })
		got := <-b.received
		sent.Turn = new(pipeline.Link).Arrive(true)
		if !reflect.DeepEqual(got.Batch, sent) {
			t.Error("the batch has changed")
		}
		want := Answer{Code: -1, Offset: topic.NoOffset, LogStart: 8, AppendTime: 9, Text: "why"}
		got.answer(want)
		if a := <-answers; a != want {
			t.Errorf("answer %+v", a)
		}
	})
}

// TestOnlyADroppedBatchSpendsTheLink: an error of the control plane concerns one client, and the others continue to share segments.
func TestOnlyADroppedBatchSpendsTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		answers := make(chan Answer, 1)
		for _, drop := range []bool{false, true} {
			b.link.Send(&Batch{}, func(a Answer) { answers <- a })
			got := <-b.received
			if drop {
				got.Turn.Drop()
			}
			got.answer(Answer{Code: 19})
			if a := <-answers; a.Spent != drop {
				t.Errorf("dropped %v: %+v", drop, a)
			}
		}
	})
}

// TestSlowAnswersKeepTheLink: pings show that both ends are there, and answers may come in any order.
func TestSlowAnswersKeepTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		b.send("a")
		b.send("b")
		first, second := <-b.received, <-b.received
		time.Sleep(time.Minute)
		second.answer(Answer{Text: "for " + second.Topic})
		first.answer(Answer{Text: "for " + first.Topic})
		b.expect(t, "b for b", "a for a")
	})
}

func TestBrokenLinkLeavesOutcomesUnknown(t *testing.T) {
	for name, test := range map[string]struct {
		fault func(*bed)
		cause error // for the target
	}{
		"the target is killed":    {func(b *bed) { b.server.Close() }, nil},
		"packets to it are lost":  {func(b *bed) { b.wire.lost.Store(true) }, os.ErrDeadlineExceeded},
		"a certificate has ended": {func(b *bed) { b.refused.Store(true) }, errRefused},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBed(t)
				b.send("a")
				b.send("b")
				synctest.Wait()
				test.fault(b)
				if ran, served := <-b.ran, <-b.served; ran == nil || !errors.Is(served, test.cause) {
					t.Errorf("the link ends with %v, and the target with %v", ran, served)
				}
				if b.send("c") {
					t.Error("a closed link takes a batch")
				}
				b.expect(t, "ending", "a unknown", "b unknown")
			})
		})
	}
}

// TestStoppingTargetAnswersEverything: also the batches that were sent before the other end knew.
func TestStoppingTargetAnswersEverything(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		go func() { b.server.Drain(t.Context()); b.note("drained") }()
		b.expect(t, "ending")
		if _, err := b.open(t); err == nil {
			t.Error("a stopping target accepts another link")
		}
		b.send("late")
		b.link.Finish()
		time.Sleep(3 * silence)
		(<-b.received).answer(Answer{Text: "stored"})
		if err := <-b.ran; err != nil {
			t.Error(err)
		}
		b.expect(t, "ending", "late stored", "drained")
	})
}

// TestFormerTargetIsNotAwaitedForLong: it may have lost its bucket, while the batches after these wait. That doesn't count
// while this agent has lost the control plane too.
func TestFormerTargetIsNotAwaitedForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		b.send("a")
		b.unwanted.Store(true)
		time.Sleep(pingEvery)
		b.expect(t, "ending")
		b.cutOff.Store(true)
		b.link.Finish()
		time.Sleep(time.Minute)
		b.expect(t, "ending")
		b.cutOff.Store(false)
		time.Sleep(silence)
		b.expect(t, "ending", "a unknown")
	})
}

func TestStrangersGetNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		b.refused.Store(true)
		if _, err := b.open(t); err == nil {
			t.Error("the link opens")
		}
		if err := <-b.served; !errors.Is(err, errRefused) {
			t.Errorf("the target reports %v", err)
		}
	})
}

func TestLinksAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t)
		for range maxLinks - 1 {
			_, silent := net.Pipe()
			go b.server.Serve(silent) // it times out
		}
		synctest.Wait()
		if _, err := b.open(t); err == nil {
			t.Error("one more link opens")
		}
		time.Sleep(silence + time.Second)
		if _, err := b.open(t); err != nil {
			t.Errorf("silent connections keep their places: %v", err)
		}
	})
}

func FuzzFrames(f *testing.F) {
	f.Add(appendBatch(nil, &Batch{Topic: "events", Patience: time.Second, Bytes: []byte("records")}))
	f.Add(appendAnswer(nil, 7, &Answer{Code: 19, Text: "why"}))
	f.Add(appendAnswer(nil, 8, &Answer{Next: time.Second}))
	f.Fuzz(func(t *testing.T, in []byte) {
		k, body, err := readFrame(bytes.NewReader(in), maxAnswerFrame)
		var again []byte
		if err == nil && k == kindBatch {
			var b Batch
			b, err = parseBatch(body)
			again = appendBatch(nil, &b)
		} else if err == nil && k == kindAnswer {
			number, a, failed := parseAnswer(body)
			again, err = appendAnswer(nil, number, &a), failed
		}
		switch {
		case err == nil && !bytes.HasPrefix(in, again):
			t.Fatalf("%x is encoded as %x", in, again)
		case err != nil && !errors.Is(err, errFrame) && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
			t.Fatalf("error %v", err)
		}
	})
}
