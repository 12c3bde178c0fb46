package control

import (
	"cmp"
	"fmt"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// sharingSnapshot stores messages as protobuf, as the log does. None of them has a map, so each has one encoding.
type sharingSnapshot struct {
	shareListings, topicListings *btree.Map[string, *controlpb.Listing]
	requests                     *btree.Map[uint64, *controlpb.GrantRequest]
	records                      *btree.Map[string, *controlpb.GrantRecord]
	proofs                       *btree.Map[string, *controlpb.Proof]
	reviews                      *btree.Map[uint64, *controlpb.Review]
	keptOffsets, reviewDue       *btree.Map[string, int64]
	lastRequest, lastReview      uint64
}

func (t *sharingTable) snapshot() sharingSnapshot {
	return sharingSnapshot{
		t.shareListings.Copy(), t.topicListings.Copy(), t.requests.Copy(), t.records.Copy(), t.proofs.Copy(), t.reviews.Copy(),
		t.keptOffsets.Copy(), t.reviewDue.Copy(), t.lastRequest, t.lastReview,
	}
}

func (sn *sharingSnapshot) write(e *encoder) {
	e.uint(sn.lastRequest)
	e.uint(sn.lastReview)
	writeSharingMessages(e, sn.shareListings, e.string)
	writeSharingMessages(e, sn.topicListings, e.string)
	writeSharingMessages(e, sn.records, e.string)
	writeSharingMessages(e, sn.proofs, e.string)
	writeSharingMessages(e, sn.requests, e.uint)
	writeSharingMessages(e, sn.reviews, e.uint)
	for _, times := range []*btree.Map[string, int64]{sn.keptOffsets, sn.reviewDue} {
		e.uint(uint64(times.Len()))
		times.Scan(func(key string, at int64) bool { e.string(key); e.int(at); return true })
	}
}

func writeSharingMessages[K cmp.Ordered, M proto.Message](e *encoder, table *btree.Map[K, M], writeKey func(K)) {
	e.uint(uint64(table.Len()))
	table.Scan(func(key K, m M) bool {
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
		if err != nil && e.err == nil {
			e.err = fmt.Errorf("write snapshot: %w", err)
		}
		writeKey(key)
		e.bytes(b)
		return true
	})
}

func (s *State) readSharing(d *decoder) {
	t := &s.sharing
	t.lastRequest, t.lastReview = d.uint(), d.uint()
	name := func() string { return d.string("key") }
	readSharingMessages(d, &t.shareListings, name)
	readSharingMessages(d, &t.topicListings, name)
	readSharingMessages(d, &t.records, name)
	readSharingMessages(d, &t.proofs, name)
	readSharingMessages(d, &t.requests, func() uint64 { return d.upTo(t.lastRequest, "request") })
	readSharingMessages(d, &t.reviews, func() uint64 { return d.upTo(t.lastReview, "review") })
	for _, times := range []*btree.Map[string, int64]{&t.keptOffsets, &t.reviewDue} {
		for n := d.count("times"); n > 0 && d.err == nil; n-- {
			times.Set(name(), d.int())
		}
	}
	for number, r := range each(&t.requests, 0) {
		if number != r.GetNumber() {
			d.fail("request %d is stored as %d", r.GetNumber(), number)
			return
		}
		t.addRequest(r)
	}
	for number, r := range each(&t.reviews, 0) {
		if number != r.GetNumber() {
			d.fail("review %d is stored as %d", r.GetNumber(), number)
			return
		}
		t.addReview(r)
	}
}

func readSharingMessages[K cmp.Ordered, T any, M interface {
	*T
	proto.Message
}](d *decoder, table *btree.Map[K, M], readKey func() K) {
	for n := d.count("messages"); n > 0 && d.err == nil; n-- {
		key, m := readKey(), M(new(T))
		if err := proto.Unmarshal(d.bytes("message"), m); err != nil {
			d.fail("%s: %v", m.ProtoReflect().Descriptor().Name(), err)
		}
		table.Set(key, m)
	}
}

// indexEnds derives sharingTable.ends from the grants.
func (s *State) indexEnds() {
	s.access.grants.Scan(func(_ string, g *grant) bool {
		if g.pb.GetUntil() != 0 && !g.expired {
			s.sharing.ends.Set(endKey(g), g)
		}
		return true
	})
}
