package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// sharingSnapshot stores messages as protobuf, as the log does. No message has a map field, so each has only one encoding.
type sharingSnapshot struct {
	shareListings, topicListings *cow.Map[string, *controlpb.Listing]
	requests                     *cow.Map[uint64, *controlpb.GrantRequest]
	records                      *cow.Map[string, *controlpb.GrantRecord]
	proofs                       *cow.Map[string, *controlpb.Proof]
	reviews                      *cow.Map[uint64, *controlpb.Review]
	keptOffsets, reviewDue       *cow.Map[string, int64]
	lastRequest, lastReview      uint64
}

// Since, Snapshot and Read implement base.Part.
func (*sharingTable) Since() uint64 { return 11 }

func (t *sharingTable) Snapshot() func(*base.Encoder) {
	sn := sharingSnapshot{
		t.shareListings.Copy(), t.topicListings.Copy(), t.requests.Copy(), t.records.Copy(), t.proofs.Copy(), t.reviews.Copy(),
		t.keptOffsets.Copy(), t.reviewDue.Copy(), t.lastRequest, t.lastReview,
	}
	return sn.write
}

func (sn *sharingSnapshot) write(e *base.Encoder) {
	e.Uint(sn.lastRequest)
	e.Uint(sn.lastReview)
	base.WriteMessages(e, sn.shareListings, e.String)
	base.WriteMessages(e, sn.topicListings, e.String)
	base.WriteMessages(e, sn.records, e.String)
	base.WriteMessages(e, sn.proofs, e.String)
	base.WriteMessages(e, sn.requests, e.Uint)
	base.WriteMessages(e, sn.reviews, e.Uint)
	for _, times := range []*cow.Map[string, int64]{sn.keptOffsets, sn.reviewDue} {
		e.Uint(uint64(times.Len()))
		times.Scan(func(key string, at int64) bool { e.String(key); e.Int(at); return true })
	}
}

func (t *sharingTable) Read(d *base.Decoder) {
	t.lastRequest, t.lastReview = d.Uint(), d.Uint()
	name := func() string { return d.String("key") }
	base.ReadMessages(d, &t.shareListings, name)
	base.ReadMessages(d, &t.topicListings, name)
	base.ReadMessages(d, &t.records, name)
	base.ReadMessages(d, &t.proofs, name)
	base.ReadMessages(d, &t.requests, func() uint64 { return d.UpTo(t.lastRequest, "request") })
	base.ReadMessages(d, &t.reviews, func() uint64 { return d.UpTo(t.lastReview, "review") })
	for _, times := range []*cow.Map[string, int64]{&t.keptOffsets, &t.reviewDue} {
		for n := d.Count("times"); n > 0 && d.Err == nil; n-- {
			times.Set(name(), d.Int())
		}
	}
	for number, r := range base.Each(&t.requests, 0) {
		if number != r.GetNumber() {
			d.Fail("request %d is stored as %d", r.GetNumber(), number)
			return
		}
		t.addRequest(r)
	}
	for number, r := range base.Each(&t.reviews, 0) {
		if number != r.GetNumber() {
			d.Fail("review %d is stored as %d", r.GetNumber(), number)
			return
		}
		t.addReview(r)
	}
}

// IndexEnds derives sharingTable.ends and sharingTable.ended from the grants, after a snapshot has been read.
func (s *State) IndexEnds() {
	s.config.grants.Scan(func(_ string, g *grant) bool {
		if g.expired {
			s.sharing.indexEnded(g)
		} else if g.pb.GetUntil() != 0 {
			s.sharing.ends.Set(endKey(g), g)
		}
		return true
	})
}
