package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// lateService serves controlpb.LateService.
type lateService struct {
	controlpb.UnimplementedLateServiceServer
	*service
}

// surveyPause is how soon the leader looks at a newly watched source, and again at one that hasn't answered.
const surveyPause = 2 * time.Second

// runSurveys looks at the watched sources until ctx ends.
func (s *service) runSurveys(ctx context.Context) {
	for sched.Pause(ctx, surveyPause) {
		s.survey(ctx, mirroring.TopicsEvery)
	}
}

// survey looks at the watched sources that haven't answered within some time, and returns all of them.
func (s *service) survey(ctx context.Context, within time.Duration) (all []control.WatchedSource) {
	s.read(func(st *control.State, visited func(int)) { all = st.WatchedSources(visited) })
	ctx, cancel := context.WithTimeout(ctx, mirroring.AnswerTime)
	defer cancel()
	var looking sync.WaitGroup
	for _, w := range all {
		if last, now := s.mirrors.Survey(w.Group, w.Kafka), s.node.Now(); last.Fault != "" || now-last.At >= within.Milliseconds() {
			looking.Go(func() { s.mirrors.Look(ctx, w.Group, w.Kafka, w.Topics, now) })
		}
	}
	looking.Wait()
	return all
}

// addLate makes the status of a promoted mirror count all late records of its source, and none that are recovered.
func (s *service) addLate(st *control.State, r access.Rights, x *mirrorpb.Status) {
	m := x.GetMirror()
	if m.GetState() != mirrorpb.State_STATE_PROMOTED {
		return
	}
	group, kafka := m.GetSettings().GetGroup(), m.GetSource().GetKafka()
	last := s.mirrors.Survey(group, kafka)
	same, successor := st.LateOfMirror(topic.ID(m.GetTopicId()), last.Seen)
	x.Late, x.Recreated, x.Fault = same.GetRecords(), successor.GetRecords(), cmp.Or(x.GetFault(), last.Fault)
	late := map[int32]int64{}
	for _, p := range same.GetPartitions() {
		late[p.GetIndex()] = p.GetEnd() - p.GetFrom()
	}
	for i, p := range x.GetPartitions() {
		p.Position = proto.CloneOf(p.GetPosition())
		p.Position.Late = late[int32(i)]
	}
	if r.ActsFor(group) {
		x.SourceFile = s.mirrors.SourceFile(group, kafka)
	}
}

// lateWarnings names the late topics at Kafka that mirrorWarnings doesn't, because they have no mirror.
func (s *service) lateWarnings(st *control.State, r access.Rights, visited func(int)) []finding.Finding {
	if s.term.Load() == nil {
		return nil
	}
	var few finding.Few
	for _, w := range st.WatchedSources(visited) {
		if !r.SeesGroup(w.Group) {
			continue
		}
		all, fault := st.LateWithoutMirror(w.Group, w.Kafka, s.mirrors.Survey(w.Group, w.Kafka).Seen, visited)
		for _, late := range all {
			f := finding.LateRecords.Problem("%s/%s has never had a mirror, and has %d offsets that this cluster lacks", w.Kafka, late.GetName(), late.GetRecords())
			few.Add(f.Of(finding.Mirror, late.GetName()).Of(finding.Source, w.Kafka).Run("", "recover"))
		}
		if fault != "" {
			few.Add(finding.FollowedSource.Warning("nobody can see all late records of %s", w.Kafka).Because(fault).Of(finding.Source, w.Kafka))
		}
	}
	return few.All("topics may have late records", "isthmus recover")
}

// undoneAccess returns the changes of groups' access that the last failover is known to have undone, and that nobody has settled.
func (s *service) undoneAccess(st *control.State) (undone []*controlpb.UndoneChange) {
	t, p := s.term.Load(), st.Pair()
	if t == nil || p.GetFailover() == nil || st.LateDiscarded(p.GetFailover().GetIncarnation()) {
		return nil
	}
	for _, c := range cmp.Or(t.standby.of(p).report, &report.Report{}).LateChanges {
		if c.Group != "" {
			undone = append(undone, &controlpb.UndoneChange{Kind: "access", Time: c.Time, Change: c.Change, Group: c.Group})
		}
	}
	return undone
}

// withUndoneAccess adds those changes to a suspension, whose own list is from before the old bucket has answered. It may be nil.
func (s *service) withUndoneAccess(st *control.State, waits *controlpb.Suspension) *controlpb.Suspension {
	if waits == nil {
		return nil
	}
	more := slices.DeleteFunc(s.undoneAccess(st), func(u *controlpb.UndoneChange) bool {
		return slices.ContainsFunc(waits.GetUndone(), func(x *controlpb.UndoneChange) bool {
			return x.GetTime() == u.GetTime() && x.GetChange() == u.GetChange()
		})
	})
	if len(more) > 0 {
		waits = proto.CloneOf(waits)
		waits.Undone = append(waits.Undone, more...)
	}
	return waits
}

// checkResumes refuses to let a group in while it would get back what a failover has undone. It only shows the changes whose
// repetition nobody would notice, or the group could get in only by giving up all late records.
func (s *service) checkResumes(ctx context.Context, changes []*controlpb.WallChange) (refusal error) {
	if !slices.ContainsFunc(changes, func(c *controlpb.WallChange) bool { return c.GetResumeGroup() != "" }) {
		return nil
	}
	s.refreshStandby(ctx)
	s.node.Peek(func(st *control.State) {
		for _, u := range s.undoneAccess(st) {
			resumes := func(c *controlpb.WallChange) bool { return c.GetResumeGroup() == u.GetGroup() }
			if control.CanBeRepeated(u.GetChange()) && slices.Contains(st.Suspension().GetGroups(), u.GetGroup()) && slices.ContainsFunc(changes, resumes) {
				refusal = fmt.Errorf("%w: group %s stays suspended, because the failover has undone %q. "+
					"Repeat that change, or see isthmus recover for how to do without it", errInvalid, u.GetGroup(), u.GetChange())
				return
			}
		}
	})
	return refusal
}

func (s *lateService) authorize(ctx context.Context) (access.Caller, error) {
	who, rights, err := s.authorizePerson(ctx)
	if err == nil && !rights.Admin {
		err = errNoRight(rights, "admin")
	}
	return who, err
}

// ListLate lists the late records at Kafka, and the failovers of a pair.
func (s *lateService) ListLate(ctx context.Context, r *controlpb.ListLateRequest) (*controlpb.ListLateResponse, error) {
	if _, err := s.authorize(ctx); err != nil {
		return nil, err
	}
	var watched []control.WatchedSource
	if len(r.GetFound()) == 0 {
		watched = s.survey(ctx, 0)
	}
	answer := &controlpb.ListLateResponse{Topics: r.GetFound()}
	return answer, s.readFor(ctx, func(st *control.State, visited func(int)) {
		answer.Cluster, answer.ClusterId, answer.Incarnation = st.Meta().Cluster, st.Meta().ClusterID, st.Meta().Incarnation
		if len(r.GetFound()) == 0 {
			answer.Forks = st.Forks()
		}
		for _, w := range watched {
			s.listAt(st, w, answer, visited)
		}
		for _, late := range answer.GetTopics() {
			st.DescribeLate(late)
			visited(100)
		}
	})
}

func (s *lateService) listAt(st *control.State, w control.WatchedSource, answer *controlpb.ListLateResponse, visited func(int)) {
	last, file := s.mirrors.Survey(w.Group, w.Kafka), s.mirrors.SourceFile(w.Group, w.Kafka)
	all, fault := st.LateWithoutMirror(w.Group, w.Kafka, last.Seen, visited)
	for _, id := range w.Mirrors {
		same, successor := st.LateOfMirror(id, last.Seen)
		all = append(all, same, successor)
		visited(100)
	}
	for _, late := range all {
		if late != nil {
			late.SourceFile, answer.Topics = file, append(answer.Topics, late)
		}
	}
	if fault = cmp.Or(last.Fault, fault); fault != "" {
		answer.Faults = append(answer.Faults, w.Kafka+": "+fault)
	}
}

// ChangeLate logs a step of isthmus recover.
func (s *lateService) ChangeLate(ctx context.Context, r *controlpb.ChangeLateRequest) (*controlpb.ChangeLateResponse, error) {
	who, err := s.authorize(ctx)
	if err != nil {
		return nil, err
	}
	var code int16
	var reason string
	if err := s.turn(ctx, true, func(st *control.State) { code, reason = st.CheckLateChange(r) }); err != nil || code != 0 {
		return &controlpb.ChangeLateResponse{Error: int32(code), Reason: reason}, err
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{By: s.author(who), Op: &controlpb.Command_Late{Late: r}})
	if err != nil {
		return nil, fmt.Errorf("note late records: %w", err)
	}
	answer := &controlpb.ChangeLateResponse{Error: int32(results[0].Code), Reason: results[0].Reason}
	return answer, s.turn(ctx, false, func(st *control.State) { answer.Recovery = st.Recovery(r.GetTopic().GetOrigin()) })
}
