package redirect

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/internal/wire/wiretest"
)

func (r *rig) wokenAfter(want time.Duration, c *Conn, host string) {
	r.Helper()
	r.takes(want, "woken", func() bool { return c.Wake(r.now, Sender{Host: host}, false) })
}

func TestOnlyAJobThatMayWaitIsWoken(t *testing.T) {
	const rdkafka, offsets = slowproducer.Librdkafka, kmsg.AddOffsetsToTxn
	r := newRig(t, direct)
	r.wokenAfter(calmWakeAfter-second, r.connect(rdkafka, offsets), "a")
	r.change(2, time.Minute)
	r.wokenAfter(never, r.connect(rdkafka, offsets, kmsg.EndTxn), "a")
	r.wokenAfter(never, r.connect(slowproducer.Java, offsets), "a")
	c := r.connect(rdkafka, offsets, kmsg.AddPartitionsToTxn, kmsg.Metadata)
	if r.now += time.Minute; c.Wake(r.now, Sender{Host: "a"}, true) {
		t.Error("a client is woken that waits for an answer")
	}
	r.wokenAfter(wakeAfter, c, "a")

	own, other := r.agent.Open(r.now, ""), r.agent.Open(r.now, "")
	moved := r.connect(rdkafka, kmsg.EndTxn)
	r.wokenAfter(never, c, "a")
	r.wokenAfter(never, moved, "a")
	r.wokenAfter(never, other, "b")
	r.wokenAfter(never, r.agent.Open(r.now, ""), "a")
	r.wokenAfter(0, own, "a")
}

// A job that sends nothing after AddOffsetsToTxn loses its connection, and then the next ones, though the group is calm.
func TestAWaitingJobIsWokenAgainAndAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(nil)
		answer := wire.HandlerFunc(func(_ context.Context, r *wire.Request, reply func(wire.Reply)) {
			reply(wire.Reply{Body: r.Body.ResponseKind()})
		})
		apis := []wire.API{wire.ProduceAPI(answer), wire.FetchAPI(answer), s.Watch(wire.API{Key: int16(kmsg.AddOffsetsToTxn), Handler: answer})}
		server, err := wire.NewServer(wire.Default(), wire.Deps{Log: slog.New(slog.DiscardHandler)}, apis)
		if err != nil {
			t.Fatal(err)
		}
		pipes, served := wiretest.NewPipes(), make(chan error)
		go func() { served <- server.Serve(pipes) }()
		time.Sleep(5 * time.Minute)

		closed := make(chan time.Duration, 100)
		go func() {
			requests := []kmsg.Request{
				&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "librdkafka", ClientSoftwareVersion: "2.16.0"}, &kmsg.AddOffsetsToTxnRequest{},
			}
			for ; ; requests = requests[:1] {
				conn, opened := pipes.Dial(), time.Now()
				if exchange(conn, "job", requests) != nil {
					close(closed)
					return
				}
				_, _ = io.Copy(io.Discard, conn) // until the connection ends, in whatever way
				_ = conn.Close()
				closed <- time.Since(opened).Round(second)
			}
		}()
		// Other clients of the same host connect while the job replaces its connection, and are idle.
		var others atomic.Int32
		for _, o := range []struct{ id, software, version string }{
			{"other", "librdkafka", "2.16.0"}, {"job", "confluent-kafka-go", "2.16.0"}, {"job", "librdkafka", "2.0.2"},
		} {
			time.AfterFunc(3*second, func() {
				conn := pipes.Dial()
				hello := &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: o.software, ClientSoftwareVersion: o.version}
				if err := exchange(conn, o.id, []kmsg.Request{hello}); err != nil {
					t.Error(err)
				}
				others.Add(1)
				_, _ = io.Copy(io.Discard, conn)
				others.Add(-1)
				_ = conn.Close()
			})
		}
		for range 1200 {
			time.Sleep(100 * time.Millisecond)
			s.Sweep(server)
		}
		if n := others.Load(); n != 3 {
			t.Errorf("%d of 3 other clients have kept their connections", n)
		}
		server.Close()
		if err := <-served; !errors.Is(err, wire.ErrStopped) {
			t.Error(err)
		}
		var got []time.Duration
		for after := range closed {
			got = append(got, after)
		}
		if want := []time.Duration{2 * second, 4 * second, 8 * second, 16 * second, 32 * second, 58 * second}; !slices.Equal(got, want) {
			t.Errorf("the connections end after %v, want %v, the last with the server", got, want)
		}
		if len(s.agent.woken) > 0 || s.agent.wakeAt != 0 {
			t.Errorf("the agent still remembers %+v", s.agent.wakes)
		}
	})
}

func exchange(conn io.ReadWriter, clientID string, requests []kmsg.Request) error {
	for _, req := range requests {
		if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, req, 1)); err != nil {
			return err
		}
		var size uint32
		if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, conn, int64(size)); err != nil {
			return err
		}
	}
	return nil
}
