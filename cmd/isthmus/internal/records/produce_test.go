package records

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lossy is a listener whose connections break in place of the next answer, once lose is set.
type lossy struct {
	net.Listener
	lose *atomic.Bool
}

func (l lossy) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return lossyConn{c, l.lose}, err
}

type lossyConn struct {
	net.Conn
	lose *atomic.Bool
}

func (c lossyConn) Write(p []byte) (int, error) {
	if c.lose.Swap(false) {
		return 0, fmt.Errorf("the answer is lost: %w", c.Close())
	}
	return c.Conn.Write(p)
}

// atEnd is an empty input that tells when it is read.
type atEnd chan struct{}

func (e atEnd) Read([]byte) (int, error) {
	select {
	case e <- struct{}{}:
	default:
	}
	return 0, io.EOF
}

func (k kafka) createSmall(most int, compression string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(k.ListenAddrs()...))
	k.must(err)
	defer client.Close()
	configs := map[string]*string{"max.message.bytes": new(strconv.Itoa(most)), "compression.type": &compression}
	_, err = kadm.NewClient(client).CreateTopic(k.context(), 1, 1, configs, "small")
	k.must(err)
}

// TestWaitingBatchesAreMerged: merged batches fit the topic, and keep their records once and in order when they are sent again.
func TestWaitingBatchesAreMerged(t *testing.T) {
	t.Parallel()
	const most, lines = 16_000, 5000
	r := rand.New(rand.NewPCG(1, 2))
	var input strings.Builder
	for i := range lines {
		fmt.Fprintf(&input, "record %5d of a long input that compresses well, ", i)
		for range map[int]int{2000: 950, 2001: 950, 4000: 500}[i] { // a few don't, and nearly fill a batch
			fmt.Fprintf(&input, "%016x", r.Uint64())
		}
		input.WriteString("\n")
	}
	for _, c := range []struct {
		codec, stored string
		merges        bool
	}{
		{"snappy", "producer", true}, {"gzip", "producer", true}, {"lz4", "producer", true}, {"zstd", "producer", true},
		{"none", "producer", false},
		{"snappy", "uncompressed", false}, // Kafka applies the limit again after it has decompressed a batch
	} {
		t.Run(c.codec+" as "+c.stored, func(t *testing.T) {
			t.Parallel()
			lose := new(atomic.Bool)
			k := startKafka(t, kfake.ListenFn(func(network, address string) (net.Listener, error) {
				l, err := net.Listen(network, address)
				return lossy{l, lose}, err
			}))
			ctx := k.context()
			k.createSmall(most, c.stored)

			var requests, fullest atomic.Int32
			read := make(atEnd, 1)
			k.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
				k.KeepControl()
				raw := request.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records
				var batch kmsg.RecordBatch
				if err := batch.ReadFrom(raw); err != nil || len(raw) > most {
					t.Errorf("a batch of %d bytes: %v", len(raw), err)
				}
				fullest.Store(max(fullest.Load(), batch.NumRecords))
				switch requests.Add(1) {
				case 1:
					select {
					case <-read:
					case <-ctx.Done():
					}
				case 3:
					lose.Store(true)
				}
				return nil, nil, false
			})
			p := Produce{Brokers: k.config, Topic: "small", Partition: AnyPartition, Input: Input{Format: "text"}, Compression: c.codec, Notes: t.Output()}
			k.must(p.Run(ctx, io.MultiReader(strings.NewReader(input.String()), read)))
			if got, err := k.consume(whole("small")); err != nil || got != input.String() {
				t.Errorf("%d of %d lines, or others: %v", strings.Count(got, "\n"), lines, err)
			}
			if merged := int(fullest.Load())*strings.Index(input.String(), "\n") > most; merged != c.merges || requests.Load() <= 3 {
				t.Errorf("%d requests, with up to %d records", requests.Load(), fullest.Load())
			}
		})
	}
}

func TestATopicWithTinyBatches(t *testing.T) {
	t.Parallel()
	k := startKafka(t)
	k.createSmall(120, "producer")
	lines := ""
	for i := range 20 {
		lines += fmt.Sprintf("%x\n", rand.NewPCG(1, uint64(i)).Uint64())
	}
	k.must(k.produce(Produce{Topic: "small", Partition: AnyPartition}, lines))
	k.expect(whole("small"), lines)
}
