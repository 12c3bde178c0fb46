package control

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A standby cluster must not silently lack last week's new topic. So the state keeps the patterns from which mirrors of Kafka were made,
// and an agent reports the topics that match and have no mirror.

// maxPatternReaders keeps a pattern small. More groups in a share are partners.
const maxPatternReaders = 100

func (c mirrorChange) putPattern(q *controlpb.PutPattern) (func(*Result), base.Status) {
	p := q.GetPattern()
	group, source := p.GetSettings().GetGroup(), &mirrorpb.Source{Kafka: q.GetKafka()}
	if !c.rights.ActsFor(group) || q.GetKafka() == "" {
		return nil, needsRight("member of group %.80q, and a source at Kafka", group)
	}
	f, why := c.s.toFollow(group, q.GetKafka(), !q.GetRemove())
	if why.Code != 0 {
		return nil, why
	}
	var old *mirrorpb.Pattern
	if i := slices.IndexFunc(f.GetPatterns(), func(x *mirrorpb.Pattern) bool { return x.GetTopics() == p.GetTopics() }); i >= 0 {
		old, why = f.GetPatterns()[i], c.mayDirect(f.GetPatterns()[i].GetShare(), source, group)
		f.Patterns = slices.Delete(f.Patterns, i, i+1)
	}
	text := fmt.Sprintf("ignore new topics %s/%s", q.GetKafka(), p.GetTopics())
	if q.GetRemove() {
		p = nil
	} else {
		why = cmp.Or(why, c.mayDirect(p.GetShare(), source, group), c.s.checkPattern(p, len(f.GetPatterns())))
		f.Patterns, text = append(f.Patterns, p), describePattern(q.GetKafka(), p)
	}
	if (p.GetCreates() || old.GetCreates()) && !c.rights.Admin { // no owner's budget would count those mirrors
		why = base.Refuse(kafka.TopicAuthorizationFailed, "a pattern that creates mirrors needs a binding with admin")
	}
	return func(*Result) {
		if !proto.Equal(old, p) {
			c.s.putFollowed(f)
			c.s.recordFollowed(c.by, cmp.Or(p, old).GetShare(), text)
		}
	}, why
}

func describePattern(source string, p *mirrorpb.Pattern) string {
	if !p.GetCreates() {
		return fmt.Sprintf("report new topics %s/%s: group %s", source, p.GetTopics(), p.GetSettings().GetGroup())
	}
	return fmt.Sprintf("mirror new topics %s/%s as %s in share %s: %s, readers %q",
		source, p.GetTopics(), p.GetName(), p.GetShare(), describeSettings(p.GetSettings()), p.GetReaders())
}

func (s *State) checkPattern(p *mirrorpb.Pattern, others int) base.Status {
	valid := func(pattern string) bool {
		return strings.Contains(pattern, "*") && topic.CheckName(strings.ReplaceAll(pattern, "*", "x")) == nil
	}
	switch readers := p.GetReaders(); {
	case !valid(p.GetTopics()) || !valid(p.GetName()):
		return base.Refuse(kafka.InvalidRequest, "%.250q and %.250q must be names of topics with a *", p.GetTopics(), p.GetName())
	case p.GetSettings().GetFilter() != nil:
		return base.Refuse(kafka.InvalidConfig, "a filter can't be meant for topics that don't exist yet")
	case !s.HasShare(p.GetShare()):
		return base.Refuse(kafka.InvalidConfig, "there is no share %.80q", p.GetShare())
	case len(readers) > maxPatternReaders || slices.ContainsFunc(readers, func(name string) bool { return !base.ValidName(name) }):
		return base.Refuse(kafka.InvalidRequest, "a pattern may name %d groups as its readers", maxPatternReaders)
	case others >= mirroring.MaxPatterns:
		return base.Refuse(kafka.PolicyViolation, "a group may have %d patterns at a source: remove one, with --new-topics ignore", mirroring.MaxPatterns)
	case p.GetCreates():
		return s.access.AllowUnattended(p.GetShare(), "", readers)
	}
	return base.Status{}
}

// recordFollowed adds an audit event about a followed source. The share may be empty.
func (s *State) recordFollowed(by *controlpb.Author, share, text string) {
	s.recordWhole(by, &topic.Topic{Share: share}, text)
}

// NewTopics sorts the topics in an agent's report. Those in due can get a mirror now, each in an answer of its own. The others match a
// pattern too, and stay without a mirror.
func (s *State) NewTopics(session uint64, source string, seen *mirrorpb.Answer, visited func(int)) (due []*mirrorpb.Answer, others []*mirrorpb.SourceTopic) {
	f := s.followedIn(session, source)
	mirrored := s.mirroredAt(f)
	for _, t := range seen.GetTopics() {
		p := mirroring.PatternOf(f, t.GetName())
		if visited(10 + len(f.GetLeftOut())/10); p == nil || mirrored[string(t.GetId())] || isLeftOut(f, t.GetId()) || topic.CheckName(t.GetName()) != nil {
			continue
		}
		unmirrored := &mirrorpb.SourceTopic{Name: t.GetName()}
		if p.GetCreates() && (len(t.GetPartitions()) > 0 || t.GetFault() != "") {
			alone := &mirrorpb.Answer{ClusterId: seen.GetClusterId(), HasRegistry: seen.GetHasRegistry(), Topics: []*mirrorpb.SourceTopic{t}}
			_, why := s.prepareNewMirror(session, source, alone, nil)
			if visited(len(mirrored)); why.Code == 0 {
				due = append(due, alone)
				continue
			}
			unmirrored.Fault = shortReason(why.Reason)
		}
		others = append(others, unmirrored)
	}
	return due, others
}

// mirroredAt returns the ids of the topics at a followed source that the group copies without a filter.
func (s *State) mirroredAt(f *mirrorpb.FollowedSource) map[string]bool {
	ids := map[string]bool{}
	for m := range s.eachMirror(s.mirrors.ofGroup[f.GetGroup()]) {
		if m.GetSource().GetKafka() == f.GetKafka() && !everFiltered(m) {
			ids[string(m.GetSource().GetTopicId())] = true
		}
	}
	return ids
}

// prepareNewMirror checks the mirror that a pattern creates for the only topic in an answer.
func (s *State) prepareNewMirror(session uint64, source string, seen *mirrorpb.Answer, id []byte) (func(*Result), base.Status) {
	f, t := s.followedIn(session, source), seen.GetTopics()[0]
	p := mirroring.PatternOf(f, t.GetName())
	if !p.GetCreates() || isLeftOut(f, t.GetId()) || s.mirroredAt(f)[string(t.GetId())] {
		return nil, base.Refuse(kafka.PolicyViolation, "no pattern creates a mirror of topic %.250q", t.GetName())
	}
	if !s.isCopiedCluster(f, seen.GetClusterId()) {
		return nil, base.Refuse(kafka.PolicyViolation, "source %s is another cluster than that of its mirrors: correct brokers in the source's file", source)
	}
	name := strings.ReplaceAll(p.GetName(), "*", t.GetName())
	by := &controlpb.Author{Identity: "the pattern " + source + "/" + p.GetTopics(), Group: f.GetGroup()}
	create, why := mirrorChange{s: s, rights: access.Rights{Admin: true}, by: by}.create(&controlpb.CreateMirror{
		Topic: name, Share: p.GetShare(), Kafka: source, Source: t.GetName(), Settings: p.GetSettings(), Seen: seen,
	}, id)
	if why.Code != 0 {
		return nil, why
	}
	if other, collides := s.Colliding(name); collides {
		return nil, base.Refuse(kafka.InvalidTopicException, "its name collides with that of topic %s", other)
	}
	partitions := int32(len(t.GetPartitions()))
	return create, cmp.Or(
		s.access.AllowUnattended(p.GetShare(), name, p.GetReaders()),
		s.roomForTopic(f.GetGroup(), int(partitions)),
		s.checkNewTopic(&controlpb.CreateTopicCommand{Name: name, Share: p.GetShare(), Partitions: partitions, Group: f.GetGroup()}),
	)
}

func (s *State) isCopiedCluster(f *mirrorpb.FollowedSource, cluster string) bool {
	known := false
	for m := range s.eachMirror(s.mirrors.ofGroup[f.GetGroup()]) {
		if m.GetSource().GetKafka() == f.GetKafka() && m.GetSource().GetClusterId() == cluster {
			return true
		}
		known = known || m.GetSource().GetKafka() == f.GetKafka()
	}
	return !known
}

// forgetPatternsIn removes the patterns of a deleted share, because a later share may get its name.
func (s *State) forgetPatternsIn(share string) {
	s.late.forgetPatternsIn(share)
	for _, f := range s.mirrors.followed.Values() {
		f = shallowCopy(f)
		f.Patterns = base.Those(f.GetPatterns(), func(p *mirrorpb.Pattern) bool { return p.GetShare() != share })
		s.putFollowed(f)
	}
}
