package server

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// PollMirrors takes an agent's report, logs what is new in it, and tells the agent what to copy.
func (s *mirrorsService) PollMirrors(ctx context.Context, r *controlpb.PollMirrorsRequest) (*controlpb.PollMirrorsResponse, error) {
	session, report := r.GetSession(), r.GetReport()
	who, err := s.authorizeCall(ctx, access.Call{Kind: access.CallCommit}, session)
	if err != nil {
		return nil, err
	}
	if session == 0 || !slices.Contains(who.Roles, controlpb.RoleMirror) {
		return nil, fmt.Errorf("%w: it needs the mirror role, and a session", errDenied)
	}
	if err := checkReport(report); err != nil {
		return nil, err
	}
	faults, err := s.logNews(ctx, who.Group, session, report)
	if err != nil {
		return nil, err
	}
	for _, followed := range report.GetFollowed() {
		if err := s.logFollowed(ctx, who.Group, session, followed); err != nil {
			return nil, err
		}
	}
	work := &mirrorpb.Work{Time: s.node.Now()}
	if err := s.readFor(ctx, func(st *control.State, visited func(int)) {
		s.mirrors.Prune(work.GetTime(), func(id topic.ID) bool { _, exists := st.TopicByID(id); return exists })
		for i, p := range report.GetMirrors() {
			if positions := s.noteProgress(st, session, p, faults[i], visited); len(positions.GetPartitions()) > 0 {
				work.Positions = append(work.Positions, positions)
			}
			visited(10 + len(p.GetPartitions()))
		}
		work.Incarnation, work.Assignments = st.Meta().Incarnation, st.Assignments(session, visited)
		work.Followed = st.FollowedBy(who.Group)
	}); err != nil {
		return nil, err
	}
	work.Lists = takeLists(work.GetAssignments(), report.GetLists())
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(&mirrorpb.Work{Assignments: work.GetAssignments(), Followed: work.GetFollowed()})
	if err != nil {
		return nil, fmt.Errorf("encode the mirrors of group %s: %w", who.Group, err)
	}
	digest := sha256.Sum256(encoded)
	if work.Digest = digest[:]; bytes.Equal(work.GetDigest(), report.GetDigest()) {
		work.Assignments, work.Followed, work.Lists = nil, nil, nil
	}
	work.Questions = s.mirrors.Poll(who.Group, session, report, work.GetTime())
	return &controlpb.PollMirrorsResponse{Work: work}, nil
}

func checkReport(r *mirrorpb.Report) error {
	partitions := 0
	for _, p := range r.GetMirrors() {
		partitions += len(p.GetPartitions())
	}
	if partitions > mirroring.MaxPartitions || len(r.GetMirrors()) > mirroring.MaxOfGroup || len(r.GetSources()) > schema.MaxRegistries {
		return fmt.Errorf("%w: a report may have %d partitions, %d mirrors and %d sources", errInvalid, mirroring.MaxPartitions, mirroring.MaxOfGroup, schema.MaxRegistries)
	}
	if len(r.GetLists()) > maxReportedLists {
		return fmt.Errorf("%w: a report may name %d lists", errInvalid, maxReportedLists)
	}
	if !validFingerprint(r.GetSecretFingerprint()) {
		return fmt.Errorf("%w: the fingerprint of a secret has %d hex digits", errInvalid, fingerprintDigits)
	}
	seen := map[string]bool{}
	for _, p := range r.GetMirrors() {
		if seen[string(p.GetTopicId())] {
			return fmt.Errorf("%w: a report names a mirror twice", errInvalid)
		}
		seen[string(p.GetTopicId())] = true
	}
	for _, name := range r.GetSources() {
		if err := schema.CheckRegistry(name); err != nil {
			return fmt.Errorf("%w: %w", errInvalid, err)
		}
	}
	return checkFollowed(r.GetFollowed())
}

// logNews applies what a report changes. It returns the fault of each mirror in the report.
func (s *mirrorsService) logNews(ctx context.Context, group string, session uint64, r *mirrorpb.Report) (faults []string, _ error) {
	c := &controlpb.MirrorsCommand{Session: session}
	if err := s.readFor(ctx, func(st *control.State, visited func(int)) {
		for _, p := range r.GetMirrors() {
			news, fault := st.MirrorNews(session, p, s.node.Now())
			if refusal := admitListed(st, news, visited); refusal != "" {
				faults = append(faults, refusal)
			} else if faults = append(faults, cmp.Or(p.GetFault(), fault)); news != nil {
				c.Progress = append(c.Progress, news)
			}
			visited(10 + len(p.GetPartitions()))
		}
	}); err != nil || len(c.GetProgress()) == 0 {
		return faults, err
	}
	_, err := s.logFor(ctx, group, c)
	return faults, err
}

// logFor applies what an agent has reported, within its group's part of the queue.
func (s *mirrorsService) logFor(ctx context.Context, group string, c *controlpb.MirrorsCommand) (control.Result, error) {
	var results []control.Result
	pending, err := s.node.EnqueueFor(group, &controlpb.Command{Op: &controlpb.Command_Mirrors{Mirrors: c}})
	if err == nil {
		results, err = pending.Wait(ctx)
	}
	if err != nil {
		return control.Result{}, fmt.Errorf("note the progress of mirrors: %w", err)
	}
	return results[0], nil
}

// noteProgress remembers the lag and the fault of a mirror that the agent may copy, and returns the positions that it asks for.
func (s *mirrorsService) noteProgress(st *control.State, session uint64, p *mirrorpb.Progress, fault string, visited func(int)) *mirrorpb.Positions {
	positions := st.MirrorPositions(session, p)
	if positions == nil {
		return nil
	}
	if t, _ := st.TopicByID(topic.ID(p.GetTopicId())); s.mirrors.Note(session, p, t.Partitions, fault, s.node.Now()) {
		s.mirrors.Complete(st.MirrorStatus(access.Rights{Admin: true}, t.Name, s.node.Now()), s.node.Now())
		visited(int(t.Partitions))
	}
	return positions
}
