package fetch

import (
	"bytes"
	"net"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/record"
)

// ring is Owners that always names one agent.
type ring struct{ addr string }

func (r ring) Owner(string) (string, bool) { return r.addr, r.addr == "" }

// servePeers serves the chunks of h on a loopback port until the test ends.
func servePeers(t *testing.T, h *Handler) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := h.PeerServer()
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

// TestOwnerReadsForAll: consumers at three agents of a zone share one GET per segment, which the
// owner makes; and when the owner dies the others read the bucket.
func TestOwnerReadsForAll(t *testing.T) {
	w := newFixture(t, "events")
	patient := func(c *Config, _ *Deps) { // sockets need real time, and a timeout would cause another GET
		c.PlanTimeout, c.Patience, c.ReadTimeout = time.Minute, time.Minute, time.Minute
		c.PeerTimeout, c.PeerDialTimeout = time.Minute, time.Minute
	}
	owner := w.handler(patient)
	addr := servePeers(t, owner)
	others := []*Handler{w.handler(patient, func(_ *Config, d *Deps) { d.Owners = ring{addr} }), w.handler(patient, func(_ *Config, d *Deps) { d.Owners = ring{addr} })}
	var frames []frame
	for i := range int32(4) {
		frames = append(frames, frame{w.partition("events", i), []record.Batch{batchOf(uint64(i), 3, 10_000)}})
	}
	w.produce(frames...)
	for _, h := range append(others, owner) {
		var asks []ask
		for i := range int32(4) {
			asks = append(asks, ask{"events", i, 1, 1 << 20})
		}
		for range 2 {
			resp := serve(t, h, w.request(12, 1000, 1, 1<<20, asks...))
			for i, p := range resp.Topics[0].Partitions {
				if want := w.from(w.partition("events", int32(i)), 1); p.ErrorCode != 0 || !bytes.Equal(p.RecordBatches, want) {
					t.Fatalf("partition %d: code %d, %d bytes, wanted %d", i, p.ErrorCode, len(p.RecordBatches), len(want))
				}
			}
		}
	}
	if n := w.getCount(); n != 1 {
		t.Errorf("%d GETs for one segment and three agents", n)
	}
}
