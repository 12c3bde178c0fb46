package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// While a cluster has a pair, every share has a second place. The state refuses a pair or a share that would break this, so a copy is
// always of the whole cluster.

// pairTable holds the cluster's two buckets.
type pairTable struct {
	pb     *controlpb.Pair // immutable; nil: there is no standby
	former string          // the standby's bucket of the last pair that was removed
}

// defaultMaxLag is how far a copy may be behind before that is a problem, in milliseconds.
const defaultMaxLag = base.Minute

// Pair returns the cluster's two buckets, or nil. Callers must not change it.
func (s *Reader) Pair() *controlpb.Pair { return s.pair.pb }

// FormerStandby returns the standby's bucket of the last pair that was removed, or "". Nothing deletes there any more.
func (s *Reader) FormerStandby() string { return s.pair.former }

// StandbyOf returns the second place of a share. It is nil only if there is no pair, or no such share. Callers must not change it.
func (s *Reader) StandbyOf(share string) *controlpb.BucketPlace {
	sh, ok := s.config.shares.Get(share)
	if !ok {
		return nil
	}
	return standbyIn(s.pair.pb, sh.PB)
}

func placeOf(sh *controlpb.Share) *controlpb.BucketPlace {
	return &controlpb.BucketPlace{Bucket: sh.GetBucket(), Region: sh.GetRegion(), KmsKey: sh.GetKmsKey(), Account: sh.GetAccount()}
}

func shareAt(sh *controlpb.Share, at *controlpb.BucketPlace) *controlpb.Share {
	return &controlpb.Share{
		Name: sh.GetName(), Bucket: at.GetBucket(), Region: at.GetRegion(), KmsKey: at.GetKmsKey(), Account: at.GetAccount(), Roles: slices.Clone(sh.GetRoles()),
	}
}

func findPaired(p *controlpb.Pair, share string) (int, bool) {
	return slices.BinarySearchFunc(p.GetShares(), share, func(x *controlpb.PairedShare, name string) int { return strings.Compare(x.GetName(), name) })
}

// namedIn returns what a pair says about one share, or nil.
func namedIn(p *controlpb.Pair, share string) *controlpb.BucketPlace {
	if i, ok := findPaired(p, share); ok {
		return p.GetShares()[i].GetStandby()
	}
	return nil
}

// nameIn changes what a pair says about one share.
func nameIn(p *controlpb.Pair, share string, at *controlpb.BucketPlace) {
	entry := &controlpb.PairedShare{Name: share, Standby: at}
	if i, ok := findPaired(p, share); ok {
		p.Shares[i] = entry
	} else {
		p.Shares = slices.Insert(p.Shares, i, entry)
	}
}

// standbyIn returns the second place that a pair gives to a share, or nil.
func standbyIn(p *controlpb.Pair, sh *controlpb.Share) *controlpb.BucketPlace {
	named := namedIn(p, sh.GetName())
	switch {
	case p == nil || named.GetBucket() != "":
		return named
	case named == nil && sh.GetBucket() == p.GetActive().GetBucket(): // every heartbeat asks, so the usual case parses no URL
		return p.GetStandby()
	}
	at := follow(sh.GetBucket(), p.GetActive(), p.GetStandby())
	if at != nil {
		at.KmsKey = cmp.Or(named.GetKmsKey(), at.GetKmsKey())
	}
	return at
}

// follow returns the place in one of a pair's buckets that belongs to a URL in the other, or nil.
func follow(bucket string, from, to *controlpb.BucketPlace) *controlpb.BucketPlace {
	at := proto.CloneOf(to)
	if at.Bucket = place.Follow(bucket, from.GetBucket(), to.GetBucket()); at.GetBucket() == "" {
		return nil
	}
	return at
}

// checkPaired refuses a new share, or a new key of a share, for which the standby has no place.
func (s *Reader) checkPaired(in *controlpb.Share) base.Status {
	have, known := s.config.shares.Get(in.GetName())
	if s.pair.pb == nil || (known && have.PB.GetKmsKey() == in.GetKmsKey()) {
		return base.Status{}
	}
	if why := s.checkSecondPlace(s.pair.pb, in); why.Code != 0 || known {
		return why
	}
	return s.checkApart(s.pair.pb, in)
}

// checkApart refuses a share whose named second bucket would join what is apart now, or would mix copies with live objects. Whoever has
// credentials for one share's bucket could read the other share, or the keys in meta/, and emptying the standby would destroy records.
func (s *Reader) checkApart(p *controlpb.Pair, sh *controlpb.Share) base.Status {
	named := namedIn(p, sh.GetName()).GetBucket()
	if named == "" {
		return base.Status{}
	}
	first, second := place.Of(sh.GetBucket()), place.Of(named)
	for name, other := range base.Each(&s.config.shares, "") {
		itsFirst, itsSecond := place.Of(other.PB.GetBucket()), place.Of(standbyIn(p, other.PB).GetBucket())
		switch {
		case name == sh.GetName():
		case second.SameBucket(itsFirst) || (second.SameBucket(itsSecond) && !first.SameBucket(itsFirst)):
			return base.Refuse(kafka.PolicyViolation, "share %q would be copied to %s, which share %q uses: give it a second bucket of its own", sh.GetName(), place.Name(named), name)
		case first.SameBucket(itsSecond):
			return base.Refuse(kafka.PolicyViolation, "share %q is in %s, which has the copy of share %q: use another bucket", sh.GetName(), place.Name(sh.GetBucket()), name)
		}
	}
	return base.Status{}
}

// checkSecondPlace refuses a share that a pair would not copy, or would protect less.
func (s *Reader) checkSecondPlace(p *controlpb.Pair, sh *controlpb.Share) base.Status {
	name, kind, at := sh.GetName(), BucketKind(sh.GetBucket()), standbyIn(p, sh)
	home, _ := s.config.shares.Get(topic.DefaultShare)
	needs := func(what, flag string) base.Status {
		return base.Refuse(kafka.PolicyViolation, "share %q %s: give isthmus standby create %s", name, what, flag)
	}
	ownKey := name != topic.DefaultShare && sh.GetKmsKey() != "" && sh.GetKmsKey() != home.PB.GetKmsKey()
	switch {
	case at == nil:
		return needs("is not in the cluster's bucket, so the standby needs a second bucket for it", "--share-bucket "+name+"=URL")
	case place.Of(at.GetBucket()).SameBucket(place.Of(sh.GetBucket())):
		return base.Refuse(kafka.PolicyViolation, "share %q would be copied within %s: a standby needs another bucket", name, place.Name(sh.GetBucket()))
	case kind == "gs" || kind == "azblob" || kind != BucketKind(at.GetBucket()): // its roles and tokens would not reach the second bucket
		return base.Refuse(kafka.PolicyViolation, "share %q would be copied from %s to %s, but a standby works only within S3: for Google, Azure or another cloud, use mirrors",
			name, place.Name(sh.GetBucket()), place.Name(at.GetBucket()))
	case ownKey && namedIn(p, name).GetKmsKey() == "":
		return needs("has a KMS key of its own, so it needs one at the standby too", "--share-kms-key "+name+"=ARN")
	case sh.GetKmsKey() != "" && at.GetKmsKey() == "":
		return needs("has a KMS key, so it needs one at the standby too", "--kms-key ARN")
	}
	return checkShare(fmt.Sprintf("the standby of share %q", name), shareAt(sh, at), s.rules())
}

// PlanPair returns the pair that PutPair would store, or why it would refuse.
func (s *Reader) PlanPair(in *controlpb.Pair) (*controlpb.Pair, base.Status) {
	next, why := s.mergePair(in)
	if why.Code != 0 {
		return nil, why
	}
	for name, sh := range base.Each(&s.config.shares, "") {
		if why := s.checkSecondPlace(next, sh.PB); why.Code != 0 {
			return nil, why
		}
		if was := standbyIn(s.pair.pb, sh.PB).GetBucket(); was == "" {
			if why := s.checkApart(next, sh.PB); why.Code != 0 {
				return nil, why
			}
		} else if place.Of(was) != place.Of(standbyIn(next, sh.PB).GetBucket()) {
			return nil, base.Refuse(kafka.PolicyViolation, "share %q is copied to %s already: to copy it elsewhere, run isthmus standby delete first", name, place.Name(was))
		}
	}
	return next, base.Status{}
}

// mergePair returns the present pair, or a new one, with the settings that in names.
func (s *Reader) mergePair(in *controlpb.Pair) (*controlpb.Pair, base.Status) {
	home, ok := s.config.shares.Get(topic.DefaultShare)
	if !ok || in.GetMaxLagMs() < 0 {
		return nil, base.Refuse(kafka.InvalidRequest, "a standby needs the share default, and a lag that isn't negative")
	}
	next := proto.CloneOf(s.pair.pb)
	if next == nil {
		now := s.clock.StateTime
		next = &controlpb.Pair{Standby: &controlpb.BucketPlace{}, MaxLagMs: defaultMaxLag, ErasedUntil: now, Since: now}
	}
	proto.Merge(next, &controlpb.Pair{Standby: in.GetStandby(), MaxLagMs: in.GetMaxLagMs()})
	next.Active = placeOf(home.PB)
	for _, x := range in.GetShares() {
		at := cmp.Or(proto.CloneOf(namedIn(next, x.GetName())), &controlpb.BucketPlace{})
		proto.Merge(at, x.GetStandby())
		if x.GetName() == topic.DefaultShare || topic.CheckConfig(topic.ShareConfig, x.GetName()) != nil {
			return nil, base.Refuse(kafka.InvalidRequest, "share %.80q can't have a second place of its own", x.GetName())
		}
		trial := shareAt(nil, at)
		trial.Bucket = cmp.Or(trial.GetBucket(), next.GetStandby().GetBucket())
		if why := checkShare(fmt.Sprintf("the standby of share %q", x.GetName()), trial, s.rules()); why.Code != 0 {
			return nil, why
		}
		nameIn(next, x.GetName(), at)
	}
	if len(next.GetShares()) > s.limits.MaxNames {
		return nil, s.names.TooMany(s.limits.MaxNames)
	}
	return next, checkShare("the standby", shareAt(nil, next.GetStandby()), s.rules())
}

// PutPair creates or changes the pair.
func (s *State) PutPair(in *controlpb.Pair, identity string) base.Status {
	next, why := s.PlanPair(in)
	if why.Code == 0 && !proto.Equal(next, s.pair.pb) {
		s.pair.pb = next
		s.recordChange(identity, "", "", "%s%s", PairPrefix, place.Name(next.GetStandby().GetBucket()))
	}
	return why
}

// PairPrefix begins the audit event of PutPair.
const PairPrefix = "put the standby in "

// RemovePair removes the pair, if there is one.
func (s *State) RemovePair(identity string) {
	if s.pair.pb != nil {
		s.pair.pb, s.pair.former = nil, place.Name(s.pair.pb.GetStandby().GetBucket())
		s.recordChange(identity, "", "", "remove the standby in %s", s.pair.former)
	}
}

// NoteCopy stores that the standby has a whole copy, and up to when it is rid of erased records too.
func (s *State) NoteCopy(p *controlpb.CopyProgress) {
	if s.pair.pb != nil && s.pair.pb.GetSince() == p.GetSince() {
		next := proto.CloneOf(s.pair.pb)
		next.Copied, next.ErasedUntil = true, max(next.GetErasedUntil(), min(p.GetDeletedUntil(), s.clock.StateTime))
		s.pair.pb = next
	}
}

// SwapBuckets makes each share's second place its first, and the other way round. There must be a pair.
func (s *State) SwapBuckets(failover *controlpb.Failover) {
	was := s.pair.pb
	home, _ := s.config.shares.Get(topic.DefaultShare)
	next := &controlpb.Pair{
		Active: was.GetStandby(), Standby: placeOf(home.PB), MaxLagMs: was.GetMaxLagMs(), Failover: failover, ErasedUntil: was.GetErasedUntil(), Since: s.clock.StateTime,
	}
	for _, name := range s.config.shares.Keys() {
		sh, _ := s.config.shares.Get(name)
		back, to := placeOf(sh.PB), standbyIn(was, sh.PB)
		sh.PB = shareAt(sh.PB, to)
		s.config.shares.Set(name, sh)
		if entry, owned := s.file.shares.Get(name); owned {
			s.file.shares.Set(name, shareAt(entry, to))
		}
		if namedIn(was, name) != nil || !proto.Equal(standbyIn(next, sh.PB), back) { // so that a switch back ends where this one began
			nameIn(next, name, back)
		}
	}
	s.pair.pb = next
	s.config.version++
}

// InActiveBucket returns a copy of a share of the access file. If the file names the share's second bucket, as it does after a switch,
// the copy has the first instead.
func (s *Reader) InActiveBucket(in *controlpb.Share) *controlpb.Share {
	p := s.pair.pb
	have, known := s.config.shares.Get(in.GetName())
	switch {
	case p == nil:
	case known && place.Of(in.GetBucket()) == place.Of(standbyIn(p, have.PB).GetBucket()):
		return shareAt(in, placeOf(have.PB))
	case !known && in.GetKmsKey() == p.GetStandby().GetKmsKey(): // nothing says what another key would be in the active bucket
		home, _ := s.config.shares.Get(topic.DefaultShare)
		if at := follow(in.GetBucket(), p.GetStandby(), placeOf(home.PB)); at != nil {
			return shareAt(in, at)
		}
	}
	return proto.CloneOf(in)
}

// takeStandby stores the settings that the access file has for the second bucket of a share.
func (r *fileRun) takeStandby(in *controlpb.Share) {
	name := in.GetName()
	if was := r.StandbyOf(name); was == nil || proto.Equal(was, placeOf(in)) {
		return
	}
	next := proto.CloneOf(r.pair.pb)
	if name == topic.DefaultShare {
		next.Standby = placeOf(in)
	} else {
		nameIn(next, name, placeOf(in))
	}
	if why := checkShare(fmt.Sprintf("the standby of share %q", name), in, r.rules()); why.Code != 0 {
		r.refuse("%s", why.Reason)
		return
	}
	r.pair.pb = next
	r.recordChange(fileAuthor, "", name, "put the standby of share %s in %s", name, place.Name(in.GetBucket()))
}

// forgetShare keeps a later share with the same name, which may be somebody else's, out of this one's second bucket.
func (t *pairTable) forgetShare(name string) {
	if i, ok := findPaired(t.pb, name); ok {
		t.pb = proto.CloneOf(t.pb)
		t.pb.Shares = slices.Delete(t.pb.Shares, i, i+1)
	}
}

// ForgetGroup, Since, Snapshot and Read implement base.Part.
func (*pairTable) ForgetGroup(string) {}

func (*pairTable) Since() uint64 { return 20 }

func (t *pairTable) Snapshot() func(*base.Encoder) {
	now := *t
	return func(e *base.Encoder) {
		base.WriteMessage(e, now.pb)
		e.String(now.former)
	}
}

func (t *pairTable) Read(d *base.Decoder) {
	pb := &controlpb.Pair{}
	base.ReadMessage(d, pb)
	if !slices.IsSortedFunc(pb.GetShares(), func(a, b *controlpb.PairedShare) int { return strings.Compare(a.GetName(), b.GetName()) }) {
		d.Fail("the shares of the pair are not sorted")
	}
	if t.former = d.String("former standby"); pb.GetStandby() != nil {
		t.pb = pb
	}
}
