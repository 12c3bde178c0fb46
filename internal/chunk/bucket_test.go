package chunk

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	testCluster = "c1"
	testShare   = "s1"
)

// testConfig has timeouts that a busy machine doesn't reach, because many tests run in real time.
func testConfig() Config {
	return Config{
		Tail:        Limits{CacheBytes: 8 << 20, FlightBytes: 8 << 20, Reads: 64},
		Cold:        Limits{CacheBytes: 8 << 20, FlightBytes: 8 << 20, Reads: 16},
		MaxChunk:    1 << 20,
		ChunkAlign:  256 << 10,
		CoalesceGap: 64 << 10,
		ReadTimeout: time.Minute, LongExtent: 2 << 20, ReadAttempts: 4, RetryBackoff: 50 * time.Millisecond,
		HedgeBudget: 10, HedgeFloor: 5 * time.Millisecond,
		PeerTimeout: time.Minute, PeerDialTimeout: time.Minute, PeerCooldown: time.Second,
		PeerConns: 8, PeerServeConns: 256,
	}
}

// bucket holds segments in memory and counts GETs.
type bucket struct {
	mu      sync.Mutex
	objects map[string][]byte
	gets    int
	read    int64 // bytes
}

func newBucket() *bucket { return &bucket{objects: map[string][]byte{}} }

// put stores a segment with one batch and returns its location.
func (b *bucket) put(t *testing.T, sequence uint64, size int) segment.Location {
	t.Helper()
	p := topic.Partition{Topic: topic.ID{15: 1}}
	builder := segment.NewBuilder(testCluster, testShare)
	builder.Add(p, recordtest.Batch(recordtest.Options{Records: 3, Size: size, Seed: sequence}))
	o := segment.Object{Share: testShare, Group: "prod", ID: segment.ID{Incarnation: 1, Session: 7, Sequence: sequence}}
	sealed, err := builder.Finish(o.ID)
	if err != nil {
		t.Fatal(err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.objects[segment.Key(testCluster, o)] = bytes.Join(sealed.Body, nil)
	row := sealed.Manifest.Rows[0]
	return segment.Location{Partition: p, Records: row.Records, Object: o, Size: sealed.Manifest.Size,
		Position: row.Position, Length: row.Length, MaxTimestamp: row.MaxTimestamp}
}

// bytes returns what a location holds.
func (b *bucket) bytes(l segment.Location) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.objects[segment.Key(testCluster, l.Object)][l.Position : l.Position+l.Length]
}

func (b *bucket) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.gets++
	b.read += length
	body, ok := b.objects[key]
	switch {
	case !ok:
		return nil, fmt.Errorf("get %s: %w", key, objstore.ErrNotFound)
	case position+length > int64(len(body)):
		return nil, fmt.Errorf("get %s: %w", key, objstore.ErrInvalid)
	}
	data := objstore.Room(ctx, length)
	copy(data, body[position:])
	return data, nil
}

// reader makes a Reader of the bucket, and closes it when the test ends.
func (b *bucket) reader(t *testing.T, edit ...func(*Config, *Deps)) *Reader {
	t.Helper()
	cfg := testConfig()
	d := Deps{Cluster: testCluster, Poison: true, Sched: sched.Machine(), Log: slog.New(slog.DiscardHandler),
		Stores: func(share string) (Getter, error) {
			if share != testShare {
				return nil, fmt.Errorf("no grant for share %s", share)
			}
			return b, nil
		}}
	for _, f := range edit {
		f(&cfg, &d)
	}
	r, err := New(cfg, d)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// read returns a copy of the bytes of one location.
func read(t *testing.T, r *Reader, l segment.Location, class Class) ([]byte, error) {
	t.Helper()
	one := &Read{Location: l, Class: class}
	r.Acquire(t.Context(), []*Read{one})
	defer r.Release(one)
	data, err := r.Await(t.Context(), one)
	return bytes.Clone(data), err
}
