package produce

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/relay"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/internal/wire/wiretest"
)

// client is a connection to the rig's handler.
type client struct {
	t    *testing.T
	conn net.Conn
}

// listen serves the handler, and returns the function that opens a connection.
func (r *rig) listen() func() *client {
	server, err := wire.NewServer(wire.Default(), wire.Deps{}, []wire.API{API(r.handler)})
	if err != nil {
		r.t.Fatal(err)
	}
	pipes := wiretest.NewPipes()
	go server.Serve(pipes)
	r.t.Cleanup(server.Close)
	return func() *client { return &client{r.t, pipes.Dial()} }
}

// send returns when the agent can do no more for the request without time passing.
func (c *client) send(req *kmsg.ProduceRequest) {
	c.t.Helper()
	if _, err := c.conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, 0)); err != nil {
		c.t.Fatal(err)
	}
	synctest.Wait()
}

func (c *client) produce(records []byte) { c.send(request(-1, part{"events", 0, records})) }

// read returns the code of the first partition in the next response.
func (c *client) read() (int16, error) {
	var size int32
	if err := binary.Read(c.conn, binary.BigEndian, &size); err != nil {
		return 0, err
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(c.conn, body); err != nil {
		return 0, err
	}
	res := kmsg.ProduceResponse{Version: 9}
	if err := res.ReadFrom(body[5:]); err != nil {
		return 0, err
	}
	return res.Topics[0].Partitions[0].ErrorCode, nil
}

func (c *client) expect(codes ...int16) {
	c.t.Helper()
	for i, want := range codes {
		if got, err := c.read(); got != want || err != nil {
			c.t.Fatalf("response %d has code %d (%v), want %d", i, got, err, want)
		}
	}
}

// committed returns the rows of a producer id that the control plane has seen.
func (r *rig) committed(id int64) (rows []segment.Row) {
	r.seq.mu.Lock()
	defer r.seq.mu.Unlock()
	for _, c := range r.seq.commits {
		for _, row := range c.Manifest.Rows {
			if row.Producer.ID == id {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func (r *rig) expectCommitted(id int64, want ...segment.Producer) {
	r.t.Helper()
	var got []segment.Producer
	for _, row := range r.committed(id) {
		got = append(got, row.Producer)
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("committed %+v, want %+v", got, want)
	}
}

func sized(sequence int32, size int) []byte {
	return recordtest.Batch(recordtest.Options{Size: size, Time: time.Now().UnixMilli(), Idempotent: true, ProducerID: 7, Sequence: sequence})
}

func ordered(sequence int32, o segment.Order) segment.Producer {
	return segment.Producer{ID: 7, Order: o, First: sequence, Last: sequence}
}

// TestI5NoBatchPassesADroppedOne: whatever makes the agent drop a batch, the control plane doesn't see the one behind it, until the
// client has gone back.
func TestI5NoBatchPassesADroppedOne(t *testing.T) {
	failing := func(err error) func(*rig, *client) {
		return func(r *rig, c *client) {
			r.topics.errs["events"] = err
			c.produce(sized(0, 10))
			delete(r.topics.errs, "events")
		}
	}
	for name, test := range map[string]struct {
		drop func(*rig, *client)
		code int16
	}{
		"no answer to a lookup": {failing(errors.New("away")), kafka.NotEnoughReplicas},
		"unknown topic":         {failing(topic.ErrUnknown), kafka.UnknownTopicOrPartition},
		"no grant":              {failing(topic.ErrDenied), kafka.TopicAuthorizationFailed},
		"too large":             {func(_ *rig, c *client) { c.produce(sized(0, 2<<20)) }, kafka.MessageTooLarge},
		"changed bit": {func(_ *rig, c *client) {
			b := sized(0, 10)
			b[len(b)-1] ^= 1
			c.produce(b)
		}, kafka.CorruptMessage},
		"stopping": {func(r *rig, c *client) {
			r.drain()
			c.produce(sized(0, 10))
		}, kafka.NotLeaderForPartition},
		"no memory": {func(r *rig, c *client) {
			r.bucket.took = 3 * time.Second
			r.serve(request(-1, part{"events", 1, batchOfSize(900_000)}))
			req := request(-1, part{"events", 0, sized(0, 900_000)})
			req.TimeoutMillis = 1000
			c.send(req)
			time.Sleep(2 * time.Second)
		}, kafka.NotEnoughReplicas},
		"abandoned segment": {func(r *rig, c *client) {
			r.bucket.fault = func(put int, _ string) (before, after error) {
				if put == 1 {
					return objstore.ErrInvalid, nil
				}
				return nil, nil
			}
			c.produce(sized(0, 10))
			time.Sleep(time.Second)
		}, kafka.NotEnoughReplicas},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, func(c *Config) { c.Memory, c.FlushBytes = 1<<20, 512<<10 })
				defer r.stop()
				c := r.listen()()
				test.drop(r, c)
				c.produce(sized(1, 10))
				c.expect(test.code, kafka.NotEnoughReplicas)
				r.expectCommitted(7)

				c.produce(sized(0, 10))
				c.produce(sized(1, 10))
				c.expect(0, 0)
				r.expectCommitted(7, ordered(0, segment.Lowest), ordered(1, segment.Behind))
			})
		})
	}
}

func batchOfSize(size int) []byte {
	return recordtest.Batch(recordtest.Options{Size: size, Time: time.Now().UnixMilli()})
}

// TestAgentVouchesForTheBatchThatAClientGoesBackTo: that is how it learns that the client has given up the batch before.
func TestAgentVouchesForTheBatchThatAClientGoesBackTo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		c := r.listen()()
		c.produce(sized(0, 2<<20))
		c.expect(kafka.MessageTooLarge)
		c.produce(sized(1, 10))
		c.expect(kafka.NotEnoughReplicas)
		c.produce(sized(1, 10))
		c.expect(0)
		r.expectCommitted(7, ordered(1, segment.Lowest))
	})
}

// TestI5TargetHoldsBackTheRestOfALink: a small batch would fit where a large one didn't.
func TestI5TargetHoldsBackTheRestOfALink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *Config) { c.Memory, c.FlushBytes = 1<<20, 512<<10 })
		defer r.stop()
		r.bucket.took = time.Second
		accept := func(l *pipeline.Link, lowest bool, records []byte) <-chan relay.Answer {
			answer := make(chan relay.Answer, 1)
			in := relay.Batch{Topic: "events", Partition: topic.Partition{Topic: topic.ID{1}}, Turn: l.Arrive(lowest), Bytes: records}
			r.handler.AcceptRelayed(t.Context(), in, func(a relay.Answer) { answer <- a })
			return answer
		}
		var link pipeline.Link
		answers := []<-chan relay.Answer{accept(&link, true, sized(0, 900_000)), accept(&link, false, sized(1, 900_000)), accept(&link, false, sized(2, 10))}
		for i, want := range []int16{0, kafka.NotEnoughReplicas, kafka.NotEnoughReplicas} {
			if a := <-answers[i]; a.Code != want {
				t.Errorf("batch %d: %+v, want code %d", i, a, want)
			}
		}
		if a := <-accept(new(pipeline.Link), true, sized(1, 10)); a.Code != 0 {
			t.Errorf("on another link: %+v", a)
		}
		r.expectCommitted(7, ordered(0, segment.Lowest), ordered(1, segment.Lowest))
	})
}

// TestOrphansAreLeftOut: a client without idempotence loses its connection during a slow upload. It sends the batch to another agent and
// continues, so the old copy must not be committed. A client with acks=0 may leave at any time.
func TestOrphansAreLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		r.bucket.took = 3 * time.Second
		dial := r.listen()
		stays, leaves, silent := dial(), dial(), dial()
		stays.produce(batchOf(1))
		leaves.produce(batchOf(2))
		stays.produce(batchOf(4))
		silent.send(request(0, part{"events", 0, batchOf(8)}))
		silent.conn.Close()
		time.Sleep(time.Second)
		leaves.conn.Close()
		stays.expect(0, 0)
		var records []uint32
		for _, row := range r.committed(segment.NoProducer) {
			records = append(records, row.Records)
		}
		if want := []uint32{1, 12}; !slices.Equal(records, want) {
			t.Errorf("rows with %v records, want %v", records, want)
		}
	})
}

// TestOrphansSpoilOnlyTheirRows: if their holes would make too many rows, the rest of the segment is still committed.
func TestOrphansSpoilOnlyTheirRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		r.bucket.took = 3 * time.Second
		leaves, stays := pipeline.NewConn(new(pipeline.Budget)), pipeline.NewConn(new(pipeline.Budget))
		codes := map[int16]int{}
		var batches []*Batch
		add := func(turn pipeline.Turn, records []byte) {
			b := &relayedBatch{topics: r.topics, reply: func(a relay.Answer) {
				if !a.Unknown {
					codes[a.Code]++
				}
			}}
			b.batch = Batch{Ref: b, Share: "default", Bytes: records, Turn: turn}
			batches = append(batches, &b.batch)
		}
		for range segment.MaxRows {
			add(stays.ArrivePlain(), batchOf(1))
			add(leaves.ArrivePlain(), batchOf(1))
		}
		add(pipeline.Turn{Lowest: true}, sized(0, 10))
		if err := r.runner.submit(t.Context(), 0, batches); err != nil {
			t.Fatal(err)
		}
		leaves.Close()
		if err := r.runner.Drain(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.expectCommitted(7, ordered(0, segment.Lowest))
		if codes[0] != 1 || codes[kafka.NotEnoughReplicas] != segment.MaxRows {
			t.Errorf("answers by code: %v", codes)
		}
	})
}

// TestI10FailedLanesAreBounded: the agent closes a connection whose failed lanes it can't remember, and takes no batch behind them.
func TestI10FailedLanesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		c := r.listen()()
		var parts []part
		for i := range pipeline.MaxFailed + 1 {
			parts = append(parts, part{"ghosts", int32(i), sized(0, 10)})
		}
		c.send(request(-1, parts...))
		c.expect(kafka.UnknownTopicOrPartition)
		c.produce(sized(1, 10))
		if code, err := c.read(); !errors.Is(err, io.EOF) {
			t.Errorf("code %d (%v), want a closed connection", code, err)
		}
		r.expectCommitted(7)
	})
}
