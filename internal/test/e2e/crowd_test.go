//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
)

// The attackers run in another process, so that they don't slow down the honest clients in this one. It is this test
// program again. It attacks the given loopback addresses until its standard input ends.
const crowdVariable = "ISTHMUS_E2E_CROWD" // addresses of the produce and the fetch agent, and the names of attacks, separated by semicolons

func init() {
	if what := os.Getenv(crowdVariable); what != "" {
		crowd(strings.Split(what, ";"))
		os.Exit(0)
	}
}

// attack is one type of misbehaviour. At each address, clients many of it run at the same time, and restart when they
// end.
type attack struct {
	clients int
	run     func(a *attacker) error
}

// attacks has all attacks by name. Each limits its connections and requests, so that a laptop is enough.
var attacks = map[string]attack{
	"half-open connections":      {300, (*attacker).halfOpen},
	"stalled large frames":       {100, (*attacker).stalledFrame},
	"frames byte by byte":        {100, (*attacker).dribble},
	"metadata flood, pipelined":  {4, (*attacker).metadataFlood},
	"answers that nobody reads":  {50, (*attacker).slowReader},
	"giant arrays":               {2, (*attacker).giantArrays},
	"huge topic lists":           {2, (*attacker).hugeTopicLists},
	"thousands of groups":        {20, (*attacker).groups},
	"members that never sync":    {50, (*attacker).neverSync},
	"thousands of producer ids":  {50, (*attacker).producerIDs},
	"thousands of connections":   {1500, (*attacker).connection},
	"reconnect storm":            {10, (*attacker).reconnect},
	"ApiVersions without end":    {4, (*attacker).apiVersions},
	"fetches that wait forever":  {300, (*attacker).endlessFetch},
	"tiny fetches of everything": {4, (*attacker).tinyFetches},
	"thousands of sessions":      {2, (*attacker).sessions},
	"many tiny partitions":       {2, (*attacker).tinyBatches},
}

// attacker is one hostile client.
type attacker struct {
	ctx     context.Context
	address string
	number  int
	sent    *atomic.Int64 // requests or connections
}

// Topics of the attacks. Honest clients use others.
const (
	hostileWide       = "hostile-wide"
	hostilePartitions = 1000
)

func crowd(args []string) {
	addresses, names := args[:2], args[2:]
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // only its end matters
		cancel()
	}()
	slices.Sort(names)
	sent := make([]atomic.Int64, len(names))
	var running sync.WaitGroup
	for n, name := range names {
		for _, address := range addresses {
			for i := range attacks[name].clients {
				running.Go(func() {
					a := &attacker{ctx: ctx, address: address, number: i, sent: &sent[n]}
					for ctx.Err() == nil {
						// An error usually means that the agent closed the connection, as it should.
						_ = attacks[name].run(a)
						a.pause(50 * time.Millisecond)
					}
				})
			}
		}
	}
	running.Wait()
	for n, name := range names {
		fmt.Printf("%s: %d\n", name, sent[n].Load())
	}
}

func (a *attacker) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-a.ctx.Done():
	}
}

// dial opens a connection that closes when the attack ends.
func (a *attacker) dial() (*direct, func(), error) {
	c, err := dialDirect(a.address)
	if err != nil {
		return nil, nil, err
	}
	a.sent.Add(1)
	stop := context.AfterFunc(a.ctx, func() { c.Close() })
	return c, func() { stop(); c.Close() }, nil
}

// with runs talk on a new connection.
func (a *attacker) with(talk func(c *direct) error) error {
	c, done, err := a.dial()
	if err != nil {
		return err
	}
	defer done()
	return talk(c)
}

// untilClosed waits until the agent closes the connection, or the attack ends.
func untilClosed(c *direct) error {
	_, err := io.Copy(io.Discard, c)
	return err
}

func (a *attacker) halfOpen() error {
	return a.with(func(c *direct) error {
		whole := requestBytes(12, metadataOf("x"))
		if _, err := c.Write(whole[:a.number%len(whole)]); err != nil {
			return err
		}
		return untilClosed(c)
	})
}

// stalledFrame announces a large frame and never sends it, in turn for Produce and other requests.
func (a *attacker) stalledFrame() error {
	return a.with(func(c *direct) error {
		key, size := byte(0), 90<<20
		if a.number%2 == 1 {
			key, size = 3, 15<<20
		}
		claim := append(binary.BigEndian.AppendUint32(nil, uint32(size)), 0, key, 0, 9, 0, 0, 0, 1, 0xff, 0xff, 0)
		if _, err := c.Write(claim); err != nil {
			return err
		}
		return untilClosed(c)
	})
}

// dribble sends a large frame just fast enough to avoid the stall timeout.
func (a *attacker) dribble() error {
	return a.with(func(c *direct) error {
		claim := append(binary.BigEndian.AppendUint32(nil, 4<<20), 0, 0, 0, 9, 0, 0, 0, 1, 0xff, 0xff, 0)
		for {
			if _, err := c.Write(claim); err != nil {
				return err
			}
			claim = []byte{0}
			if a.pause(200 * time.Millisecond); a.ctx.Err() != nil {
				return a.ctx.Err()
			}
		}
	})
}

func (a *attacker) metadataFlood() error {
	return a.flood(12, metadataOf(), 32)
}

func (a *attacker) apiVersions() error {
	return a.flood(0, kmsg.NewPtrApiVersionsRequest(), 64)
}

// flood always has ahead equal requests in flight, and reads the responses as they arrive.
func (a *attacker) flood(version int16, request kmsg.Request, ahead int) error {
	return a.with(func(c *direct) error {
		whole := requestBytes(version, request)
		tokens := make(chan struct{}, ahead)
		failed := make(chan error, 1)
		go func() {
			in := bufio.NewReaderSize(c, 64<<10)
			for {
				var length [4]byte
				_, err := io.ReadFull(in, length[:])
				if err == nil {
					_, err = in.Discard(int(binary.BigEndian.Uint32(length[:])))
				}
				if err != nil {
					failed <- err
					return
				}
				<-tokens
			}
		}()
		for {
			select {
			case tokens <- struct{}{}:
			case err := <-failed:
				return err
			case <-a.ctx.Done():
				return a.ctx.Err()
			}
			if _, err := c.Write(whole); err != nil {
				return err
			}
			a.sent.Add(1)
		}
	})
}

func requestBytes(version int16, request kmsg.Request) []byte {
	request.SetVersion(version)
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID("crowd")).AppendRequest(nil, request, 1)
}

// slowReader sends many requests for all topics, and reads no responses.
func (a *attacker) slowReader() error {
	return a.with(func(c *direct) error {
		if tcp, ok := c.Conn.(*net.TCPConn); ok {
			if err := tcp.SetReadBuffer(4 << 10); err != nil {
				return err
			}
		}
		whole := requestBytes(12, metadataOf())
		for range 64 {
			if _, err := c.Write(whole); err != nil {
				return err
			}
			a.sent.Add(1)
		}
		a.pause(time.Minute)
		return nil
	})
}

// giantArrays sends requests with impossible array lengths, and others with the longest arrays that fit.
func (a *attacker) giantArrays() error {
	for _, bytes := range [][]byte{
		{0, 0, 0, 14, 0, 3, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff},
		{0, 0, 0, 16, 0, 3, 0, 12, 0, 0, 0, 1, 0xff, 0xff, 0, 0xff, 0xff, 0xff, 0xff, 0x0f},
	} {
		err := a.with(func(c *direct) error {
			if _, err := c.Write(bytes); err != nil {
				return err
			}
			return untilClosed(c)
		})
		if a.ctx.Err() != nil {
			return err
		}
	}
	return a.with(func(c *direct) error {
		offsets := kmsg.NewPtrListOffsetsRequest()
		topic := kmsg.NewListOffsetsRequestTopic()
		topic.Topic = hostileWide
		topic.Partitions = make([]kmsg.ListOffsetsRequestTopicPartition, 200_000)
		for i := range topic.Partitions {
			topic.Partitions[i].Partition, topic.Partitions[i].Timestamp = int32(i), -1
		}
		offsets.Topics = append(offsets.Topics, topic)
		_, err := ask[kmsg.Response](c, 7, offsets)
		a.sent.Add(1)
		return err
	})
}

// hugeTopicLists asks for a hundred thousand topics that don't exist, with Metadata and Fetch.
func (a *attacker) hugeTopicLists() error {
	return a.with(func(c *direct) error {
		names := make([]string, 100_000)
		for i := range names {
			names[i] = fmt.Sprintf("no-%d-%d", a.number, i)
		}
		metadata := metadataOf(names...)
		if _, err := ask[kmsg.Response](c, 12, metadata); err != nil {
			return err
		}
		a.sent.Add(1)
		fetch := kmsg.NewPtrFetchRequest()
		fetch.MaxBytes, fetch.SessionEpoch = 1, -1
		for _, name := range names[:50_000] {
			topic := kmsg.NewFetchRequestTopic()
			topic.Topic, topic.Partitions = name, make([]kmsg.FetchRequestTopicPartition, 1)
			fetch.Topics = append(fetch.Topics, topic)
		}
		_, err := ask[kmsg.Response](c, 12, fetch)
		a.sent.Add(1)
		return err
	})
}

// joinOf returns the JoinGroup request of a member without an id.
func joinOf(group string, sessionTimeout time.Duration) *kmsg.JoinGroupRequest {
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType = group, "consumer"
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = int32(sessionTimeout.Milliseconds()), int32(sessionTimeout.Milliseconds())
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name, protocol.Metadata = "range", make([]byte, 64)
	join.Protocols = append(join.Protocols, protocol)
	return join
}

// groups creates one consumer group after another, and abandons them.
func (a *attacker) groups() error {
	return a.with(func(c *direct) error {
		for i := 0; ; i++ {
			group := fmt.Sprintf("hostile-%d-%d-%d", a.number, i, rand.Uint32())
			if _, err := ask[kmsg.Response](c, 4, joinOf(group, 30*time.Second)); err != nil {
				return err
			}
			commit := kmsg.NewPtrOffsetCommitRequest()
			commit.Group, commit.Generation = group, -1
			topic := kmsg.NewOffsetCommitRequestTopic()
			topic.Topic = hostileWide
			partition := kmsg.NewOffsetCommitRequestTopicPartition()
			topic.Partitions = append(topic.Partitions, partition)
			commit.Topics = append(commit.Topics, topic)
			if _, err := ask[kmsg.Response](c, 7, commit); err != nil {
				return err
			}
			a.sent.Add(2)
		}
	})
}

// neverSync joins a consumer group and disconnects. All clients use the same group, so the next member has to wait.
func (a *attacker) neverSync() error {
	return a.with(func(c *direct) error {
		join := joinOf("hostile-stuck", 6*time.Second)
		first, err := ask[*kmsg.JoinGroupResponse](c, 4, join)
		if err != nil {
			return err
		}
		a.sent.Add(1)
		join.MemberID = first.MemberID
		if err := c.send(4, join); err != nil {
			return err
		}
		a.pause(time.Duration(rand.IntN(3000)) * time.Millisecond)
		return nil
	})
}

func (a *attacker) producerIDs() error {
	return a.with(func(c *direct) error {
		for {
			id, err := ask[*kmsg.InitProducerIDResponse](c, 4, kmsg.NewPtrInitProducerIDRequest())
			if err != nil {
				return err
			}
			batch := recordtest.Batch(recordtest.Options{Idempotent: true, ProducerID: id.ProducerID, Time: time.Now().UnixMilli()})
			if _, err := ask[kmsg.Response](c, 9, produceOne(hostileWide, rand.Int32N(hostilePartitions), batch)); err != nil {
				return err
			}
			a.sent.Add(2)
		}
	})
}

func (a *attacker) connection() error {
	return a.with(func(c *direct) error {
		if _, err := ask[kmsg.Response](c, 0, kmsg.NewPtrApiVersionsRequest()); err != nil {
			return err
		}
		return untilClosed(c)
	})
}

func (a *attacker) reconnect() error {
	for a.ctx.Err() == nil {
		err := a.with(func(c *direct) error {
			if a.number%2 == 0 {
				return nil
			}
			_, err := ask[kmsg.Response](c, 0, kmsg.NewPtrApiVersionsRequest())
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *attacker) endlessFetch() error {
	return a.with(func(c *direct) error {
		for range 8 {
			fetch := fetchAll(hostileWide, 100, 0, -1, math.MaxInt32*time.Millisecond)
			fetch.MinBytes, fetch.MaxBytes = math.MaxInt32, math.MaxInt32
			if err := c.send(12, fetch); err != nil {
				return err
			}
			a.sent.Add(1)
		}
		return untilClosed(c)
	})
}

func (a *attacker) tinyFetches() error {
	fetch := fetchAll(hostileWide, hostilePartitions, 0, -1, 0)
	fetch.MaxBytes, fetch.MinBytes = 1, 0
	return a.flood(12, fetch, 8)
}

// sessions begins one fetch session after another, and uses none.
func (a *attacker) sessions() error {
	return a.flood(12, fetchAll(hostileWide, 1000, 0, 0, 0), 8)
}

func (a *attacker) tinyBatches() error {
	return a.flood(9, tinyBatchesOf(hostileWide, hostilePartitions), 5)
}

// tinyBatchesOf has one record for each partition.
func tinyBatchesOf(name string, partitions int32) *kmsg.ProduceRequest {
	r := kmsg.NewPtrProduceRequest()
	r.Acks, r.TimeoutMillis, r.Topics = -1, 30_000, []kmsg.ProduceRequestTopic{{Topic: name}}
	batch := recordtest.Batch(recordtest.Options{Time: time.Now().UnixMilli()})
	for i := range partitions {
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ProduceRequestTopicPartition{Partition: i, Records: batch})
	}
	return r
}
