package chunk

import (
	"bytes"
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// putEncrypted stores a segment with eight rows of each of two topics. It returns their locations, and the segment's plain bytes.
func (b *bucket) putEncrypted(t *testing.T) (rows []segment.Location, plain []byte) {
	t.Helper()
	builder := segment.NewBuilder(testCluster, testShare)
	for i := range 16 {
		p := topic.Partition{Topic: topic.ID{byte(i / 8)}}
		builder.Add(p, recordtest.Batch(recordtest.Options{Records: 3, Size: 333, Seed: uint64(i)}))
		builder.EndRow(p)
	}
	o := segment.Object{Share: testShare, Group: "prod", ID: segment.ID{Incarnation: 1, Session: 7, Sequence: 1}}
	sealed, err := builder.Finish(o.ID)
	if err != nil {
		t.Fatal(err)
	}
	secret := segmenttest.Secret(o.ID)
	b.objects[segment.Key(testCluster, o)] = segmenttest.Object(&sealed, secret)
	for _, row := range sealed.Manifest.Rows {
		l := segment.Location{Partition: row.Partition, Records: row.Records, Object: o, Size: sealed.Manifest.Size, Position: row.Position, Length: row.Length}
		segmenttest.GiveKey(&l, secret)
		rows = append(rows, l)
	}
	return rows, bytes.Join(sealed.Body, nil)
}

// joined returns one location for adjacent rows.
func joined(rows []segment.Location) segment.Location {
	l := rows[0]
	for _, next := range rows[1:] {
		l.Length, l.Records = l.Length+next.Length, l.Records+next.Records
	}
	return l
}

func TestOverlappingReadsDecryptEachByteOnce(t *testing.T) {
	for seed := range uint64(20) {
		b := newBucket()
		rows, plain := b.putEncrypted(t)
		owner := b.reader(t)
		addr := servePeers(t, owner)
		readers := []*Reader{owner, b.reader(t, func(_ *Config, d *Deps) { d.Owners = ring{addr} })}
		var all sync.WaitGroup
		for i := range uint64(6) {
			all.Go(func() {
				random, r := rand.New(rand.NewPCG(seed, i)), readers[i%2]
				for range 10 {
					var reads []*Read
					for _, first := range []int{random.IntN(8), random.IntN(8), 8 + random.IntN(8)} {
						last := first + random.IntN(8-first%8)
						reads = append(reads, &Read{Location: joined(rows[first : last+1])})
					}
					r.Acquire(t.Context(), reads)
					for _, one := range reads {
						l := one.Location
						if got, err := r.Await(t.Context(), one); err != nil || one.retried || !bytes.Equal(got, plain[l.Position:][:l.Length]) {
							t.Errorf("seed %d: %d bytes at %d differ, or were read again: %v", seed, l.Length, l.Position, err)
						}
					}
					r.Release(reads...)
				}
			})
		}
		all.Wait()
	}
}

func TestAdjacentTopicsComeFromAPeerWithTheirOwnKeys(t *testing.T) {
	b := newBucket()
	rows, plain := b.putEncrypted(t)
	addr := servePeers(t, b.reader(t))
	r := newBucket().reader(t, func(_ *Config, d *Deps) { d.Owners = ring{addr} }) // its own bucket is empty
	reads := []*Read{{Location: rows[7]}, {Location: rows[8]}}
	r.Acquire(t.Context(), reads)
	defer r.Release(reads...)
	for _, one := range reads {
		if got, err := r.Await(t.Context(), one); err != nil || !bytes.Equal(got, plain[one.Location.Position:][:one.Location.Length]) {
			t.Errorf("the bytes at %d differ: %v", one.Location.Position, err)
		}
	}
}

func TestAReadWithoutItsKeyGetsNothingAndIsNoDamage(t *testing.T) {
	b := newBucket()
	rows, plain := b.putEncrypted(t)
	var log strings.Builder
	r := b.reader(t, func(_ *Config, d *Deps) { d.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	own := rows[0]
	refused := func(what string, key segment.Encryption, forPeer bool) {
		t.Helper()
		one := &Read{Location: own, forPeer: forPeer}
		one.Location.Encryption = key
		r.Acquire(t.Context(), []*Read{one})
		defer r.Release(one)
		if got, err := r.Await(t.Context(), one); got != nil || !errors.Is(err, segment.ErrNoKey) || errors.Is(err, segment.ErrFormat) {
			t.Errorf("%s: %d bytes, %v", what, len(got), err)
		}
	}
	refused("no key", segment.EncryptedWith(nil), false)
	refused("a peer's wrong key", rows[8].Encryption, true)
	gets := b.gets
	if got, err := read(t, r, own, Tail); err != nil || !bytes.Equal(got, plain[own.Position:][:own.Length]) || b.gets != gets {
		t.Fatalf("after a wrong key, the right one takes %d requests: %v", b.gets-gets, err)
	}
	refused("another key for decrypted bytes", rows[8].Encryption, false)
	refused("a peer that takes them for plain", segment.Encryption{}, true)
	if log.Len() > 0 {
		t.Errorf("the log says %s", &log)
	}
}

func TestDamagedCiphertextIsDamage(t *testing.T) {
	b := newBucket()
	rows, _ := b.putEncrypted(t)
	b.bytes(rows[3])[100] ^= 1
	r := b.reader(t)
	for i, l := range rows {
		if _, err := read(t, r, l, Tail); errors.Is(err, segment.ErrFormat) != (i == 3) || (err != nil && i != 3) {
			t.Errorf("row %d: %v", i, err)
		}
	}
}
