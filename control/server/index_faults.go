package server

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// findingsAtOnce is how many findings one command records.
const findingsAtOnce = 2_000

func (s *service) checks() *control.Checks {
	s.compacting.Lock()
	defer s.compacting.Unlock()
	return s.compactions.Checks()
}

// Unchecked gives a worker objects to look for.
func (s *service) Unchecked(ctx context.Context, r *controlpb.UncheckedRequest) (*controlpb.UncheckedResponse, error) {
	if _, err := s.authorizeRead(ctx, access.CallJobs, r.GetSession(), len(r.GetSkip()), maxReportedKeys); err != nil {
		return nil, err
	}
	answer := &controlpb.UncheckedResponse{}
	var o objects
	for _, c := range s.checks().Next(s.node.Peek, r.GetSession(), r.GetSkip(), s.node.Now()) {
		if at := o.place(&segment.Location{Object: c.Object, Size: c.Size}); int(at) == len(answer.Slots) { // a worker can name its output twice
			answer.Slots = append(answer.Slots, c.Slot)
		}
	}
	answer.Objects = o.list
	return answer, nil
}

// Checked records what a worker has found. It writes only new findings to the log.
func (s *service) Checked(ctx context.Context, r *controlpb.CheckedRequest) (*controlpb.CheckedResponse, error) {
	if n := len(r.GetObjects()) + len(r.GetMissing()); n > control.MaxChecks || r.GetShare() == "" {
		return nil, fmt.Errorf("%w: %d objects of share %.64q: a report needs a share, and has at most %d", errInvalid, n, r.GetShare(), control.MaxChecks)
	}
	who, err := s.authorizeCall(ctx, access.Call{Kind: access.CallJobs, Share: r.GetShare()}, r.GetSession())
	if err != nil {
		return nil, err
	}
	var news []*controlpb.CheckedObject
	s.read(func(st *control.State, visited func(int)) { news = st.News(r, visited) })
	for part := range slices.Chunk(news, findingsAtOnce) {
		c := &controlpb.CheckedCommand{Session: r.GetSession(), Share: r.GetShare()}
		for _, o := range part { // without fields that only a newer agent knows
			c.Objects = append(c.Objects, &controlpb.CheckedObject{Slot: o.GetSlot(), Nonce: o.GetNonce(), Fault: o.GetFault()})
		}
		results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Checked{Checked: c}})
		if err != nil {
			return nil, fmt.Errorf("record the check of %d objects of share %q: %w", len(part), r.GetShare(), err)
		}
		if code := results[0].Code; code != 0 {
			return nil, fmt.Errorf("%w: note the check of objects of share %q: code %d: %s", errDenied, r.GetShare(), code, results[0].Reason)
		}
	}
	if len(news) > 0 {
		s.log.Warn("a worker found objects that are missing, too short, or present again", "share", r.GetShare(), "objects", len(news), "agent", who.Agent, "group", who.Group)
	}
	s.checks().Done(s.node.Peek, r)
	return &controlpb.CheckedResponse{}, nil
}

// indexEntry copies the name of an entry for the log, without fields that this version doesn't know.
func indexEntry(e *controlpb.IndexEntry) *controlpb.IndexEntry {
	p := &controlpb.Partition{TopicId: e.GetPartition().GetTopicId(), Index: e.GetPartition().GetIndex()}
	return &controlpb.IndexEntry{Partition: p, Offset: e.GetOffset(), Nonce: e.GetNonce()}
}

func indexEntries(all []*controlpb.IndexEntry) (out []*controlpb.IndexEntry) {
	for _, e := range all {
		out = append(out, indexEntry(e))
	}
	return out
}

// Unreadable records where the consumers of an agent stop. The answer is the same whether or not the state accepts the report, so it
// reveals nothing about topics that the agent may not read.
func (s *service) Unreadable(ctx context.Context, r *controlpb.UnreadableRequest) (*controlpb.UnreadableResponse, error) {
	who, err := s.authorizeRead(ctx, access.CallPlan, r.GetSession(), 0, 0)
	if err != nil {
		return nil, err
	}
	end, ok := s.checks().BeginReport(who.Group)
	if !ok {
		return &controlpb.UnreadableResponse{}, nil // the agent repeats its report
	}
	defer end()
	wanted := false
	s.node.Peek(func(st *control.State) { wanted = st.WantsReport(r, s.node.Now()) })
	if wanted {
		report := &controlpb.UnreadableRequest{Session: r.GetSession(), Entry: indexEntry(r.GetEntry()), Fault: r.GetFault()}
		if _, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Unreadable{Unreadable: report}}); err != nil {
			return nil, fmt.Errorf("record where consumers stop: %w", err)
		}
	}
	return &controlpb.UnreadableResponse{}, nil
}

// Entries lists index entries of a share.
func (s *service) Entries(r *controlpb.EntriesRequest, stream grpc.ServerStreamingServer[controlpb.EntriesResponse]) error {
	who, err := s.authorizeCall(stream.Context(), access.Call{Kind: access.CallMeter, Share: r.GetShare()}, 0)
	if err != nil {
		return err
	}
	if r.GetSecretOf() != "" {
		return s.sendSecret(who, r, stream)
	}
	var reach control.Reach
	if r.GetKeys() {
		if reach, err = s.reachOfAdmin(stream.Context(), who, r.GetShare(), "get the keys of the records in share "+r.GetShare()); err != nil {
			return err
		}
	}
	var list *control.EntryList
	s.read(func(st *control.State, visited func(int)) { list = st.ListEntries(r.GetShare(), visited) })
	var entries []control.Entry
	for !list.Done() {
		if err := stream.Context().Err(); err != nil {
			return err
		}
		s.node.Peek(func(st *control.State) { entries = slices.AppendSeq(entries[:0], list.Next(st)) })
		entries = slices.DeleteFunc(entries, func(e control.Entry) bool { return !r.GetAll() && e.Fault == segment.NoFault && e.Reporter == "" })
		if len(entries) == 0 {
			continue
		}
		if err := stream.Send(encodeEntries(entries, reach)); err != nil {
			return err
		}
	}
	return nil
}

func encodeEntries(entries []control.Entry, reach control.Reach) *controlpb.EntriesResponse {
	part := &controlpb.EntriesResponse{}
	var o objects
	var run *controlpb.EntryRun
	for i := range entries {
		e := &entries[i]
		if i == 0 || e.Partition != entries[i-1].Partition || e.EntryNotes != entries[i-1].EntryNotes {
			run = &controlpb.EntryRun{
				Topic: e.Topic, Deleted: e.Deleted, Partition: &controlpb.Partition{TopicId: slices.Clone(e.Partition.Topic[:]), Index: e.Partition.Index},
				Fault: controlpb.Fault(e.Fault), Finder: e.Finder, Reporter: e.Reporter,
			}
			part.Runs = append(part.Runs, run)
		}
		x := &controlpb.Extent{}
		o.extent(x, &e.Location, reach)
		run.Extents = append(run.Extents, x)
	}
	part.Objects = o.list
	return part
}

// Skip removes the records of index entries, in enough commands to keep each one short.
func (s *service) Skip(ctx context.Context, r *controlpb.SkipRequest) (*controlpb.SkipResponse, error) {
	who, err := s.authorizeRead(ctx, access.CallChange, 0, len(r.GetEntries())+len(r.GetReadable()), control.MaxSkips)
	if err != nil {
		return nil, err
	}
	if err := s.checkSkipper(r); err != nil {
		return nil, err
	}
	answer := &controlpb.SkipResponse{}
	records := map[topic.ID]int64{}
	left, readable := indexEntries(r.GetEntries()), indexEntries(r.GetReadable())
	for most := len(left); len(left)+len(readable) > 0; readable = nil {
		results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Skip{Skip: &controlpb.SkipCommand{
			Share: r.GetShare(), Entries: left[:min(most, len(left))], Readable: readable, Verified: r.GetVerified(), Identity: identityOf(who),
		}}})
		if err != nil {
			return nil, fmt.Errorf("skip %d index entries of share %q: %w", len(left), r.GetShare(), err)
		}
		if answer.Error, answer.Reason = int32(results[0].Code), results[0].Reason; answer.Error != 0 {
			break
		}
		done := results[0].Skipped
		left, most = left[done.Entries:], 2*done.Entries // entries that a command doesn't reach would only fill the log
		for id, n := range done.Records {
			records[id] += n
		}
	}
	for id, n := range records {
		answer.Skipped = append(answer.Skipped, &controlpb.SkippedRecords{TopicId: slices.Clone(id[:]), Records: n})
	}
	return answer, nil
}
