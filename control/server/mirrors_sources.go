package server

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// checkFollowed bounds what a report says about followed sources. An agent sends one part at a time.
func checkFollowed(all []*mirrorpb.SourceReport) error {
	if len(all) > 1 {
		return fmt.Errorf("%w: a report may be about one followed source", errInvalid)
	}
	for _, r := range all {
		offsets, partitions, names := 0, 0, map[string]bool{}
		for _, g := range r.GetOffsets().GetGroups() {
			if names[g.GetName()] || len(g.GetTopics()) == 0 {
				return fmt.Errorf("%w: a report names a consumer group twice, or one without offsets", errInvalid)
			}
			names[g.GetName()] = true
			for _, t := range g.GetTopics() {
				offsets += max(len(t.GetPartitions()), 1)
			}
		}
		for _, t := range r.GetNewTopics().GetTopics() {
			partitions += len(t.GetPartitions())
		}
		if offsets > mirroring.MaxOffsets || len(r.GetNewTopics().GetTopics()) > mirroring.MaxOfGroup || partitions > mirroring.MaxPartitions {
			return fmt.Errorf("%w: a report may have %d committed offsets, and %d new topics with %d partitions",
				errInvalid, mirroring.MaxOffsets, mirroring.MaxOfGroup, mirroring.MaxPartitions)
		}
	}
	return nil
}

// logFollowed applies what an agent has read at a followed source.
func (s *mirrorsService) logFollowed(ctx context.Context, group string, session uint64, r *mirrorpb.SourceReport) error {
	var follows bool
	var news control.OffsetNews
	var due []*mirrorpb.Answer
	var unmirrored []*mirrorpb.SourceTopic
	if err := s.readFor(ctx, func(st *control.State, visited func(int)) {
		if follows = st.Follows(session, r.GetKafka()); follows && r.GetOffsets() != nil {
			news = st.OffsetNews(session, r.GetKafka(), r.GetOffsets(), visited)
		}
		if follows && r.GetNewTopics() != nil {
			due, unmirrored = st.NewTopics(session, r.GetKafka(), r.GetNewTopics(), visited)
		}
	}); err != nil || !follows {
		return err
	}
	for _, part := range inParts(news.Changes) {
		c := &controlpb.MirrorsCommand{Session: session, Followed: &mirrorpb.SourceReport{Kafka: r.GetKafka(), Offsets: part}}
		if _, err := s.logFor(ctx, group, c); err != nil {
			return err
		}
	}
	for _, seen := range due {
		forgetFormats(seen)
		c := &controlpb.MirrorsCommand{
			Session: session, Followed: &mirrorpb.SourceReport{Kafka: r.GetKafka(), NewTopics: withoutUnknown(seen)}, NewId: make([]byte, len(topic.ID{})),
		}
		rand.Read(c.GetNewId()) // never fails
		switch result, err := s.logFor(ctx, group, c); {
		case err != nil:
			return err
		case result.Code != 0: // each topic was checked alone, and an earlier one may have taken the last room
			unmirrored = append(unmirrored, &mirrorpb.SourceTopic{Name: seen.GetTopics()[0].GetName(), Fault: result.Reason})
		}
	}
	if r.GetOffsets().GetIsthmus() {
		s.mirrors.NoteIsthmus(group, r.GetKafka(), s.node.Now())
	}
	if r.GetOffsets() != nil {
		s.mirrors.NoteOffsets(group, r.GetKafka(), news.Local[:min(len(news.Local), mirroring.MaxOfGroup)], news.Fault, s.node.Now())
	}
	if r.GetNewTopics() != nil {
		s.mirrors.NoteTopics(group, r.GetKafka(), unmirrored, r.GetNewTopics().GetFault(), s.node.Now())
	}
	return nil
}

// withoutUnknown returns the part of an answer that describes a new topic. A node stops at a field that only a newer agent knows.
func withoutUnknown(seen *mirrorpb.Answer) *mirrorpb.Answer {
	t := seen.GetTopics()[0]
	known := &mirrorpb.SourceTopic{Name: t.GetName(), Id: t.GetId(), Config: t.GetConfig()}
	for _, p := range t.GetPartitions() {
		known.Partitions = append(known.Partitions, &mirrorpb.SourcePartition{Start: p.GetStart(), Stable: p.GetStable(), End: p.GetEnd()})
	}
	return &mirrorpb.Answer{ClusterId: seen.GetClusterId(), HasRegistry: seen.GetHasRegistry(), Topics: []*mirrorpb.SourceTopic{known}}
}

// offsetsPart is about how many bytes of copied offsets one command has, so that it doesn't delay the commits behind it.
const offsetsPart = 64 << 10

// inParts divides changed offsets among several commands. changes may be nil.
func inParts(changes *mirrorpb.SourceOffsets) (parts []*mirrorpb.SourceOffsets) {
	size := offsetsPart
	add := func(g *mirrorpb.GroupOffsets) {
		if size >= offsetsPart {
			parts, size = append(parts, &mirrorpb.SourceOffsets{ClusterId: changes.GetClusterId()}), 0
		}
		last := parts[len(parts)-1]
		last.Groups, size = append(last.Groups, g), size+proto.Size(g)
	}
	for _, g := range changes.GetGroups() {
		if proto.Size(g) <= offsetsPart {
			add(g)
			continue
		}
		for _, t := range g.GetTopics() {
			for some := range slices.Chunk(t.GetPartitions(), 100) {
				add(&mirrorpb.GroupOffsets{Name: g.GetName(), Topics: []*mirrorpb.TopicOffsets{{TopicId: t.GetTopicId(), Partitions: some}}})
			}
		}
	}
	for some := range slices.Chunk(changes.GetEnded(), 1000) {
		parts = append(parts, &mirrorpb.SourceOffsets{Ended: some})
	}
	return parts
}

// sourceStatuses says for each followed source of a person's groups what a failover would lose.
func (s *service) sourceStatuses(st *control.State, r access.Rights, visited func(int)) (all []*mirrorpb.SourceStatus) {
	for _, f := range st.FollowedSources(r.SeesGroup) {
		x := &mirrorpb.SourceStatus{LagMs: new(int64(0)), Source: &mirrorpb.FollowedSource{
			Group: f.GetGroup(), Kafka: f.GetKafka(), Offsets: f.GetOffsets(), MaxLagMs: f.GetMaxLagMs(), ConsumerGroups: f.GetConsumerGroups(), Patterns: f.GetPatterns(),
		}}
		mirrored := map[string]bool{}
		for _, name := range st.MirrorsAt(f.GetGroup(), f.GetKafka()) {
			m := st.MirrorStatus(access.Rights{Admin: true}, name, s.node.Now())
			if visited(10 + len(m.GetPartitions())); m == nil {
				continue
			}
			s.mirrors.Complete(m, s.node.Now())
			x.Mirrors, x.OffsetsBehind, mirrored[m.GetMirror().GetSource().GetTopic()] = x.GetMirrors()+1, x.GetOffsetsBehind()+m.GetOffsetsBehind(), true
			if m.LagMs == nil || x.LagMs == nil {
				x.LagMs = nil
			} else {
				x.LagMs = new(max(x.GetLagMs(), m.GetLagMs()))
			}
		}
		if x.GetMirrors() == 0 { // all have stopped, or have got a filter
			x.LagMs = nil
		}
		s.mirrors.CompleteSource(x, func(name string) bool { return !mirrored[name] && mirroring.PatternOf(f, name) != nil }, s.node.Now())
		hideReaders(x, r)
		all = append(all, x)
	}
	return all
}

// hideReaders removes what would tell a member of the copying group who reads a share that the person doesn't own.
func hideReaders(x *mirrorpb.SourceStatus, r access.Rights) {
	f := x.GetSource()
	f.Patterns = slices.Clone(f.GetPatterns())
	for i, p := range f.GetPatterns() {
		if !r.SeesShare(p.GetShare()) {
			f.Patterns[i] = proto.CloneOf(p)
			f.Patterns[i].Readers = nil
		}
	}
	for i, t := range x.GetUnmirrored() {
		if !r.SeesShare(mirroring.PatternOf(f, t.GetName()).GetShare()) {
			x.Unmirrored[i] = &mirrorpb.SourceTopic{Name: t.GetName(), Fault: hide(t.GetFault())}
		}
	}
}

// standbyWarnings says which followed sources this cluster couldn't replace as well as it should. Only the leader knows that.
func (s *service) standbyWarnings(st *control.State, r access.Rights, visited func(int)) []finding.Finding {
	if s.term.Load() == nil {
		return nil
	}
	var broken, notable finding.Few
	for _, x := range s.sourceStatuses(st, r, visited) {
		source := x.GetSource().GetKafka()
		if x.GetProblem() != "" {
			f := finding.Standby.Problem("a failover from %s would lose more than --max-lag allows: %s", source, x.GetProblem()).Of(finding.Source, source)
			broken.Add(f.Run("", "mirror failover '*' --from %s --dry-run", source))
		}
		if x.GetOffsetsFault() != "" {
			notable.Add(finding.FollowedSource.Warning("the committed offsets of %s aren't all copied", source).Because(x.GetOffsetsFault()).Of(finding.Source, source))
		}
		if x.GetTopicsFault() != "" && x.GetTopicsFault() != x.GetOffsetsFault() {
			notable.Add(finding.FollowedSource.Warning("nobody can see whether %s has new topics", source).Because(x.GetTopicsFault()).Of(finding.Source, source))
		}
		if len(x.GetUnmirrored()) > 0 {
			notable.Add(describeUnmirrored(x))
		}
	}
	return append(broken.All("sources have problems", "isthmus mirror list"), notable.All("warnings about sources", "isthmus mirror list")...)
}

func describeUnmirrored(x *mirrorpb.SourceStatus) finding.Finding {
	const named = 5
	var names []string
	var why string
	for _, t := range x.GetUnmirrored() {
		if names = append(names, t.GetName()); why == "" && t.GetFault() != "" {
			why = t.GetName() + ": " + t.GetFault()
		}
	}
	if len(names) > named {
		names = append(names[:named], fmt.Sprintf("and %d more", len(names)-named))
	}
	source, p := x.GetSource().GetKafka(), mirroring.PatternOf(x.GetSource(), names[0])
	f := finding.FollowedSource.Warning("topics at %s match a pattern and have no mirror: %s", source, strings.Join(names, ", ")).Of(finding.Source, source)
	if why == "" && p.GetCreates() {
		why = "their mirrors are about to be created"
	} else if why == "" {
		why = "--new-topics mirror or ignore decides for later ones too"
		f = f.Run("To mirror them", "mirror create --from %s --share %s", source+"/"+p.GetTopics(), p.GetShare())
	}
	f.Text += " (" + why + ")"
	return f
}
