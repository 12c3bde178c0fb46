package chunk

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// answering is a peer that gives one answer to every request.
type answering struct {
	with  []byte
	asked int
}

func (a *answering) Ask(context.Context, string, []byte, int64) ([]byte, error) {
	a.asked++
	return bytes.Clone(a.with), nil
}

func (b *bucket) readerBeside(t *testing.T, peer PeerTransport) *Reader {
	return b.reader(t, func(c *Config, d *Deps) { d.Owners, d.Peers, c.PeerCooldown = ring{"peer"}, peer, time.Nanosecond })
}

func TestPeerWithCorruptBytesIsLeftAlone(t *testing.T) {
	b := newBucket()
	first, next := b.put(t, 1, 1000), b.put(t, 2, 1000)
	peer := &answering{with: bytes.Clone(b.bytes(first))}
	peer.with[500]++
	r := b.readerBeside(t, peer)
	for _, l := range []segment.Location{first, next} {
		if data, err := read(t, r, l, Tail); err != nil || !bytes.Equal(data, b.bytes(l)) {
			t.Fatalf("%d bytes, %v", len(data), err)
		}
	}
	if peer.asked != 1 {
		t.Errorf("the peer was asked %d times", peer.asked)
	}
}

// TestPeerIsNotBlamedForAnObject: otherwise a producer of another account could end the sharing of caches with one bad object.
func TestPeerIsNotBlamedForAnObject(t *testing.T) {
	b := newBucket()
	l := b.put(t, 1, 1000)
	l.Records++
	r := b.readerBeside(t, &answering{with: b.bytes(l)})
	if _, err := read(t, r, l, Tail); !errors.Is(err, segment.ErrFormat) {
		t.Errorf("a location with another number of records: %v", err)
	}
	if !r.peers.usable("peer") {
		t.Error("the peer is avoided")
	}
}

// gated is a bucket that answers when open is closed.
type gated struct {
	*bucket
	open chan struct{}
}

func (g gated) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	<-g.open
	return g.bucket.GetRange(ctx, key, position, length)
}

// TestWrongSizeFromAPeerFailsOnlyItsRead: a consumer's read shares the GET that a peer has caused, which goes beyond the object.
func TestWrongSizeFromAPeerFailsOnlyItsRead(t *testing.T) {
	b := gated{newBucket(), make(chan struct{})}
	l := b.put(t, 1, 1000)
	r := b.reader(t, func(_ *Config, d *Deps) { d.Stores = func(string) (Getter, error) { return b, nil } })
	peers, own := &Read{Location: locationOf(l.Object, l.Size+1, keyedSpan{span: spanOf(&l)}), forPeer: true}, &Read{Location: l}
	r.Acquire(t.Context(), []*Read{peers})
	r.Acquire(t.Context(), []*Read{own})
	defer r.Release(peers, own)
	close(b.open)
	if _, err := r.Await(t.Context(), peers); !errors.Is(err, objstore.ErrInvalid) {
		t.Errorf("the peer: %v", err)
	}
	if data, err := r.Await(t.Context(), own); err != nil || !bytes.Equal(data, b.bytes(l)) {
		t.Errorf("the consumer: %d bytes, %v", len(data), err)
	}
}
