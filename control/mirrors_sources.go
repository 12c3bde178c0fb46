package control

import (
	"bytes"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// A group can follow more of a Kafka cluster than the records of its mirrors: committed offsets (mirrors_offsets.go), and new topics
// (mirrors_patterns.go).

func followedKey(group, source string) string { return group + "/" + source }

// followedBy returns what a group follows at a source, or nil.
func (s *State) followedBy(group, source string) *mirrorpb.FollowedSource {
	f, _ := s.mirrors.followed.Get(followedKey(group, source))
	return f
}

// FollowedSources returns what some groups follow, sorted. Callers must not change the messages.
func (s *State) FollowedSources(wanted func(group string) bool) []*mirrorpb.FollowedSource {
	return base.Those(s.mirrors.followed.Values(), func(f *mirrorpb.FollowedSource) bool { return wanted(f.GetGroup()) })
}

// FollowedBy returns what the agents of a group need to know about its followed sources.
func (s *State) FollowedBy(group string) (all []*mirrorpb.FollowedSource) {
	for key, f := range base.Each(&s.mirrors.followed, followedKey(group, "")) {
		if !strings.HasPrefix(key, followedKey(group, "")) {
			break
		}
		x := &mirrorpb.FollowedSource{Kafka: f.GetKafka(), Offsets: f.GetOffsets(), LeftOut: f.GetLeftOut()}
		for _, p := range f.GetPatterns() { // only a share's owners may know its readers
			x.Patterns = append(x.Patterns, &mirrorpb.Pattern{Topics: p.GetTopics(), Creates: p.GetCreates()})
		}
		all = append(all, x)
	}
	return all
}

// MirrorsAt returns the names of a group's mirrors of a source that could be promoted.
func (s *State) MirrorsAt(group, source string) (names []string) {
	for m, t := range s.eachMirror(s.mirrors.ofGroup[group]) {
		if promotable(m) && m.GetSource().GetKafka() == source {
			names = append(names, t.topic.Name)
		}
	}
	return names
}

func (s *State) hasMirrorAt(group, source string) bool {
	for m := range s.eachMirror(s.mirrors.ofGroup[group]) {
		if promotable(m) && m.GetSource().GetKafka() == source {
			return true
		}
	}
	return false
}

// toFollow returns a copy of what a group follows at a source, which a person may then change.
func (s *State) toFollow(group, source string, adds bool) (*mirrorpb.FollowedSource, base.Status) {
	f := s.followedBy(group, source)
	switch {
	case s.rules < base.FailoverRules:
		return nil, base.Refuse(kafka.UnsupportedVersion, "following a source's offsets or new topics %s", base.NeedsUpgrade)
	case adds && !s.hasMirrorAt(group, source):
		return nil, base.Refuse(kafka.PolicyViolation, "group %.80q copies no mirror of %.80q without a filter: isthmus mirror create", group, source)
	case f != nil:
		return proto.CloneOf(f), base.Status{}
	case adds && len(s.FollowedBy(group)) >= schema.MaxRegistries:
		return nil, base.Refuse(kafka.PolicyViolation, "group %s follows %d sources, which is the limit", group, schema.MaxRegistries)
	}
	return &mirrorpb.FollowedSource{Group: group, Kafka: source}, base.Status{}
}

// putFollowed stores what a group follows at a source, or forgets the source if that is nothing.
func (s *State) putFollowed(f *mirrorpb.FollowedSource) {
	if !f.GetOffsets() {
		s.endCopies(f.GetConsumerGroups())
		f.ConsumerGroups, f.MaxLagMs = nil, 0
	}
	if key := followedKey(f.GetGroup(), f.GetKafka()); f.GetOffsets() || len(f.GetPatterns()) > 0 {
		s.mirrors.followed.Set(key, f)
	} else {
		s.mirrors.followed.Delete(key)
	}
}

func (s *State) stopFollowing(f *mirrorpb.FollowedSource) {
	s.putFollowed(&mirrorpb.FollowedSource{Group: f.GetGroup(), Kafka: f.GetKafka(), ConsumerGroups: f.GetConsumerGroups()})
}

// leaveOut runs after a person has deleted, moved or promoted a mirror, and gets the mirror as it was. No pattern may undo that.
func (s *State) leaveOut(m *mirrorpb.Mirror) {
	f := s.followedBy(m.GetSettings().GetGroup(), m.GetSource().GetKafka())
	switch {
	case f == nil:
	case !s.hasMirrorAt(f.GetGroup(), f.GetKafka()):
		s.stopFollowing(f)
	case !everFiltered(m) && !isLeftOut(f, m.GetSource().GetTopicId()):
		f = shallowCopy(f)
		f.LeftOut = append(slices.Clip(f.LeftOut[max(len(f.LeftOut)+1-mirroring.MaxOfGroup, 0):]), m.GetSource().GetTopicId())
		s.putFollowed(f)
	}
}

func isLeftOut(f *mirrorpb.FollowedSource, id []byte) bool {
	return slices.ContainsFunc(f.GetLeftOut(), func(x []byte) bool { return bytes.Equal(x, id) })
}

// shallowCopy shares the long lists, because a failover changes the message once for each mirror.
func shallowCopy(f *mirrorpb.FollowedSource) *mirrorpb.FollowedSource {
	return &mirrorpb.FollowedSource{
		Group: f.GetGroup(), Kafka: f.GetKafka(), Offsets: f.GetOffsets(), MaxLagMs: f.GetMaxLagMs(),
		ConsumerGroups: f.GetConsumerGroups(), Patterns: f.GetPatterns(), LeftOut: f.GetLeftOut(),
	}
}

// followedIn returns what an agent's group follows at a source. It returns nil if that is nothing, or if the agent may not copy.
func (s *State) followedIn(session uint64, source string) *mirrorpb.FollowedSource {
	x, known := s.sessions.byID.Get(session)
	if !known || x.ended {
		return nil
	}
	who := s.callerOf(x)
	if f := s.followedBy(who.Group, source); f != nil && s.access.Copier(&who) {
		return f
	}
	return nil
}

// Follows reports whether an agent's group follows a source.
func (s *State) Follows(session uint64, source string) bool {
	return s.followedIn(session, source) != nil
}

// noteFollowed applies what an agent has read at a followed source.
func (s *State) noteFollowed(c *controlpb.MirrorsCommand, r *Result) {
	session, report := c.GetSession(), c.GetFollowed()
	if report.GetOffsets() != nil {
		s.copyOffsets(session, report.GetKafka(), report.GetOffsets())
	}
	if seen := report.GetNewTopics(); len(seen.GetTopics()) == 1 {
		create, why := s.prepareNewMirror(session, report.GetKafka(), seen, c.GetNewId())
		if r.setStatus(why); r.Code == 0 {
			create(r)
		}
	}
}

// followedPart implements base.Part.
type followedPart struct{ s *State }

func (followedPart) Since() uint64 { return 19 }

func (p followedPart) Snapshot() func(*base.Encoder) {
	all := p.s.mirrors.followed.Copy()
	return func(e *base.Encoder) { base.WriteMessages(e, all, e.String) }
}

func (p followedPart) Read(d *base.Decoder) {
	base.ReadMessages(d, &p.s.mirrors.followed, func() string { return d.String("followed source") })
	for key, f := range base.Each(&p.s.mirrors.followed, "") {
		if key != followedKey(f.GetGroup(), f.GetKafka()) {
			d.Fail("followed source %q has another name", key)
			return
		}
	}
}

// ForgetGroup also removes the group from the readers of patterns, because a later group may get its name.
func (p followedPart) ForgetGroup(name string) {
	for _, f := range p.s.mirrors.followed.Values() {
		if f.GetGroup() == name {
			p.s.stopFollowing(f)
			continue
		}
		f = proto.CloneOf(f)
		for _, pattern := range f.GetPatterns() {
			pattern.Readers = slices.DeleteFunc(pattern.Readers, func(reader string) bool { return reader == name })
		}
		p.s.putFollowed(f)
	}
}
