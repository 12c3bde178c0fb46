package control

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// isthmus recover appends late records as an idempotent producer. It first tells the state at which offset of the old cluster each batch
// ends. The command that places a batch also moves the recovery there, so no crash can part the two.

const (
	// LateSuffix makes the name of the topic that gets the late records of a compacted one.
	LateSuffix = "-late"
	// maxFenced is how many earlier producers of a recovery are refused.
	maxFenced = 64
)

// lateTarget is where late records go.
type lateTarget struct {
	home, name, share string
	erasures          []*controlpb.Erasure // that may have missed some of the records
}

// DescribeLate sets the fields of a topic that follow from today's state.
func (s *State) DescribeLate(late *controlpb.LateTopic) {
	to, why := s.targetOf(late)
	late.Topic, late.Target, late.Fault, late.Erasures = to.home, to.name, why.Reason, nil
	for _, e := range to.erasures {
		late.Erasures = append(late.Erasures, e.GetNumber())
	}
	if t, exists := s.topics.byName.Get(to.home); exists {
		late.Registry, late.RegistryGroup = s.schemas.Of(t.topic.ID).GetRegistry(), s.schemas.Of(t.topic.ID).GetRegistryGroup()
	}
}

// homeOf returns the name and the share that an old cluster's topic has here, and the time from which the two may differ.
func (s *State) homeOf(late *controlpb.LateTopic) (name, share string, since int64, _ base.Status) {
	o := late.GetOrigin()
	if f := s.late.fork(o.GetIncarnation()); f != nil && !f.GetDiscarded() {
		name, share, since = late.GetName(), late.GetShare(), f.GetTime()
		if t, _ := s.topics.lookup(o.GetTopicId()); t != nil {
			name, share = t.topic.Name, t.topic.Share
		}
	} else if o.GetIncarnation() == 0 {
		name, share, since = s.homeAtKafka(late)
	}
	if len(o.GetTopicId()) > idBytes || topic.CheckName(name) != nil {
		return "", "", 0, base.Refuse(kafka.UnknownTopicOrPartition, "the late records of topic %.250q are no longer watched, or were discarded", late.GetName())
	}
	return name, share, since, base.Status{}
}

func (s *State) targetOf(late *controlpb.LateTopic) (to lateTarget, why base.Status) {
	var since int64
	if to.home, to.share, since, why = s.homeOf(late); why.Code != 0 {
		return to, why
	}
	home, exists := s.topics.byName.Get(to.home)
	there, _ := topic.ParseConfig(map[string]string{"cleanup.policy": cmp.Or(late.GetConfig()["cleanup.policy"], "delete")})
	if to.name = to.home; (exists && home.topic.Config.Cleanup.Keyed()) || (!exists && there.Cleanup.Keyed()) {
		to.name += LateSuffix
	}
	for _, name := range slices.Compact([]string{to.home, to.name}) {
		if t, exists := s.topics.byName.Get(name); exists {
			why = cmp.Or(why, s.checkLateTopic(t, to))
		}
	}
	to.erasures = s.erasuresSince(since, late.GetOrigin(), to)
	switch deleted := s.topicWithID(late.GetOrigin().GetTopicId()); {
	case why.Code != 0:
	case !s.HasShare(to.share):
		why = base.Refuse(kafka.PolicyViolation, "there is no share %.80q: create it first", to.share)
	case !exists && deleted != nil && late.GetOrigin().GetIncarnation() != 0:
		why = base.Refuse(kafka.PolicyViolation, "topic %s is deleted: isthmus topic undelete %[1]s", deleted.Name)
	default:
		why = s.checkLateReaders(to)
	}
	return to, why
}

func (s *State) checkLateTopic(t *topicEntry, to lateTarget) base.Status {
	switch name := t.topic.Name; {
	case t.topic.Share != to.share:
		return base.Refuse(kafka.PolicyViolation, "the records belong to share %.80s, and topic %s is in share %s, which has other readers", to.share, name, t.topic.Share)
	case s.mirrors.readOnly(t.topic.ID) != nil:
		return base.Refuse(kafka.PolicyViolation, "topic %s is a mirror here: promote it first", name)
	case name == to.name && t.topic.Config.Cleanup.Keyed():
		return base.Refuse(kafka.PolicyViolation, "topic %s is compacted, so the records could replace newer ones", name)
	}
	return base.Status{}
}

// checkLateReaders keeps a grant or an ACL from giving anybody the records of a topic that they may not read.
func (s *State) checkLateReaders(to lateTarget) base.Status {
	if to.name == to.home {
		return base.Status{}
	}
	home, target := &mirrorpb.Status{Share: to.share, Topic: to.home}, &mirrorpb.Status{Share: to.share, Topic: to.name}
	addReaders := s.access.Readers(math.MaxInt, unpaced)
	addReaders(home)
	addReaders(target)
	granted := func(x *mirrorpb.Status) []string { // the bucket is the same for both topics
		return base.Those(x.GetReaders(), func(group string) bool { return !slices.Contains(x.GetBucketReaders(), group) })
	}
	ofHome := granted(home)
	for _, group := range granted(target) {
		if !slices.Contains(ofHome, group) {
			return base.Refuse(kafka.PolicyViolation, "group %s could read %s, and may not read %s: narrow its grant", group, to.name, to.home)
		}
		if principal := readsOnlyTarget(&s.ClientRules(group).Policy, to); principal != "" {
			return base.Refuse(kafka.PolicyViolation, "%s of group %s could read %s, and may not read %s: deny that with an ACL", principal, group, to.name, to.home)
		}
	}
	return base.Status{}
}

// readsOnlyTarget returns a principal whose ACLs let it read the target of late records but not their own topic, or "".
func readsOnlyTarget(policy *acl.Policy, to lateTarget) string {
	if policy.Mode != acl.On {
		return ""
	}
	home, target := acl.OnTopic(to.home), acl.OnTopic(to.name)
	for _, principal := range policy.Principals() {
		anywhere := policy.Client(principal, "")
		for _, host := range slices.Concat([]string{""}, anywhere.Exceptions(acl.Read, home), anywhere.Exceptions(acl.Read, target)) {
			if c := policy.Client(principal, host); c.Decide(acl.Read, target).Allowed && !c.Decide(acl.Read, home).Allowed {
				return principal
			}
		}
	}
	return ""
}

// erasuresSince also goes by names, because a topic may have been created again after its erasure.
func (s *State) erasuresSince(since int64, o *controlpb.LateOrigin, to lateTarget) []*controlpb.Erasure {
	concerns := func(t *controlpb.ErasedTopic) bool {
		id := string(t.GetTopicId())
		if here := s.topicWithID(t.GetTopicId()); here != nil && (here.Name == to.home || here.Name == to.name) {
			return true
		}
		return t.GetName() == to.home || t.GetName() == to.name || id == string(o.GetTopicId())
	}
	return base.Those(s.erasures.byNumber.Values(), func(e *controlpb.Erasure) bool {
		return e.GetCreated() >= since && slices.ContainsFunc(e.GetRequest().GetTopics(), concerns)
	})
}

// lateTopicBeyond returns the topic with the late records of an erased one, unless the erasure has it too.
func (s *State) lateTopicBeyond(e *controlpb.Erasure, erased *controlpb.ErasedTopic) (name string, some bool) {
	t, exists := s.topics.byName.Get(erased.GetName() + LateSuffix)
	if !exists || t.topic.Share != erased.GetShare() || s.erasures.copy(e.GetNumber(), t.topic.ID[:]) != nil {
		return "", false
	}
	return t.topic.Name, true
}

// CheckLateChange returns why a change would be refused. So the leader can keep it out of the log.
func (s *State) CheckLateChange(q *controlpb.ChangeLateRequest) (code int16, reason string) {
	_, why := s.prepareLate(q, nil)
	return why.Code, why.Reason
}

func (s *State) changeLate(q *controlpb.ChangeLateRequest, by *controlpb.Author) base.Status {
	execute, why := s.prepareLate(q, by)
	if why.Code == 0 {
		execute()
	}
	return why
}

func (s *State) prepareLate(q *controlpb.ChangeLateRequest, by *controlpb.Author) (func(), base.Status) {
	switch {
	case s.rules < base.LateRules:
		return nil, base.Refuse(kafka.UnsupportedVersion, "recovering late records %s", base.NeedsUpgrade)
	case q.GetDiscardFork() != 0:
		return s.discardFork(q.GetDiscardFork(), by)
	case q.GetProducer() < 0 || slices.ContainsFunc(q.GetSteps(), func(x *controlpb.RecoveryStep) bool {
		return x.GetIndex() < 0 || x.GetNext() < 0 || !slices.IsSorted(slices.Concat([]int64{x.GetNext()}, x.GetEnds()))
	}):
		return nil, base.Refuse(kafka.InvalidRequest, "producers, partitions and offsets can't be negative, and offsets must rise")
	case q.GetProducer() == 0:
		return s.discardLate(q, by)
	}
	return s.planRecovery(q, by)
}

func (s *State) discardFork(incarnation uint32, by *controlpb.Author) (func(), base.Status) {
	f := s.late.fork(incarnation)
	if f == nil {
		return nil, base.Refuse(kafka.InvalidRequest, "no failover has left incarnation %d", incarnation)
	}
	return func() {
		s.late.forks.Set(forkKey(incarnation), &controlpb.Fork{Incarnation: incarnation, Time: f.GetTime(), Discarded: true})
		for _, r := range s.late.below(forkKey(incarnation)) {
			r = s.late.edit(r.GetOrigin())
			takeOver(r, 0)
			r.Partitions = nil
			s.late.put(r)
		}
		s.recordWhole(by, &topic.Topic{}, fmt.Sprintf("discard the late records and changes of incarnation %d", incarnation))
	}, base.Status{}
}

// takeOver gives a result of edit a new producer, or none. A batch of the last one may still be on its way, and must not be placed.
func takeOver(r *controlpb.Recovery, producer int64) {
	if r.GetProducer() != 0 {
		r.Fenced = append(slices.Clip(r.Fenced[max(len(r.Fenced)+1-maxFenced, 0):]), r.GetProducer())
	}
	r.Producer = producer
	for _, x := range r.GetPartitions() {
		setStep(r, x.GetIndex(), x.GetNext(), nil)
	}
}

func (s *State) discardLate(q *controlpb.ChangeLateRequest, by *controlpb.Author) (func(), base.Status) {
	name, share, _, why := s.homeOf(q.GetTopic())
	return func() {
		r := s.late.edit(q.GetTopic().GetOrigin())
		takeOver(r, 0)
		for _, x := range q.GetSteps() {
			setStep(r, x.GetIndex(), max(x.GetNext(), stepOf(r, x.GetIndex()).GetNext()), nil)
		}
		s.late.put(r)
		home := &topic.Topic{Name: name, Share: share}
		if t, exists := s.topics.byName.Get(name); exists && t.topic.Share == share {
			home = &t.topic
		}
		s.recordWhole(by, home, "discard the late records of topic "+name)
	}, why
}

func (s *State) planRecovery(q *controlpb.ChangeLateRequest, by *controlpb.Author) (func(), base.Status) {
	to, why := s.targetOf(q.GetTopic())
	t, exists := s.topics.byName.Get(to.name)
	r := s.late.edit(q.GetTopic().GetOrigin())
	begins := r.GetProducer() != q.GetProducer()
	switch {
	case why.Code != 0:
		return nil, why
	case !exists:
		return nil, base.Refuse(kafka.UnknownTopicOrPartition, "there is no topic %s", to.name)
	case len(to.erasures) > 0 && !q.GetDespiteErasures():
		return nil, base.Refuse(kafka.PolicyViolation, "the records could bring back what erasure %d has removed: use --force, and then erase again", to.erasures[0].GetNumber())
	case slices.Contains(r.GetFenced(), q.GetProducer()), !begins && string(r.GetTargetId()) != string(t.topic.ID[:]):
		return nil, base.Refuse(kafka.PolicyViolation, "another command has taken over the late records of topic %s, or their target has changed", to.home)
	case slices.ContainsFunc(q.GetSteps(), func(x *controlpb.RecoveryStep) bool { return x.GetNext() < stepOf(r, x.GetIndex()).GetNext() }):
		return nil, base.Refuse(kafka.PolicyViolation, "some of these late records of topic %s are recovered or trimmed by now", to.home)
	}
	addSchemas, err := s.schemas.PrepareLate(&t.topic, q.GetSchemas())
	if err != nil {
		return nil, base.Refuse(kafka.PolicyViolation, "topic %s can't get the schemas of the records: %v", to.name, err)
	}
	return func() {
		if begins {
			takeOver(r, q.GetProducer())
			r.Name, r.TargetId = q.GetTopic().GetName(), t.topic.ID[:]
			s.recordWhole(by, &t.topic, fmt.Sprintf("recover the late records of topic %s into %s", to.home, to.name))
		}
		for _, x := range q.GetSteps() {
			setStep(r, x.GetIndex(), x.GetNext(), x.GetEnds())
		}
		s.late.put(r)
		addSchemas()
		s.schemasChanged(t.topic.ID)
		if slices.ContainsFunc(q.GetSteps(), func(x *controlpb.RecoveryStep) bool { return len(x.GetEnds()) > 0 }) {
			s.markUnseen(to.erasures)
		}
	}, base.Status{}
}

// markUnseen keeps erasures from ever counting as done.
func (s *State) markUnseen(erasures []*controlpb.Erasure) {
	for _, e := range erasures {
		if e = s.erasures.erasure(e.GetNumber()); !e.GetLateRecords() {
			e = proto.CloneOf(e)
			e.LateRecords = true
			s.erasures.put(e)
		}
	}
}

// recoveryOf returns the recovery that a row's producer has or had in the current topic, or nil.
func (pl *placement) recoveryOf(row *segment.Row) *controlpb.Recovery {
	for _, key := range pl.recoveries {
		r, _ := pl.state.late.recoveries.Get(key)
		if id := row.Producer.ID; id > 0 && (r.GetProducer() == id || slices.Contains(r.GetFenced(), id)) {
			return r
		}
	}
	return nil
}

// fitsRecovery is false for a batch of isthmus recover that the state doesn't expect.
func (pl *placement) fitsRecovery(row *segment.Row) bool {
	r := pl.recoveryOf(row)
	return r == nil || (r.GetProducer() == row.Producer.ID && len(stepOf(r, row.Partition.Index).GetEnds()) > 0)
}

// countRecovered runs for each row that is placed.
func (pl *placement) countRecovered(row *segment.Row) {
	r := pl.recoveryOf(row)
	if ends := stepOf(r, row.Partition.Index).GetEnds(); len(ends) > 0 {
		r = pl.state.late.edit(r.GetOrigin())
		setStep(r, row.Partition.Index, ends[0], ends[1:])
		pl.state.late.put(r)
	}
}
