package agent

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/kafka/broker"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/jobs"
	"github.com/isthmusdata/isthmus/produce"
)

// The packages of the roles declare the interfaces that they need. The types below implement them with the control plane's client.

// sequencer implements produce.Sequencer.
type sequencer struct {
	client     *client.Client
	membership *client.Membership
	group      string
}

func (s sequencer) Commits(ctx context.Context, session uint64) (produce.CommitStream, error) {
	stream, err := s.client.Commits(ctx, session)
	if err != nil {
		return nil, err // a nil pointer in the interface would not be nil
	}
	return stream, nil
}

func (s sequencer) EndSession(ctx context.Context, session uint64) error {
	return s.membership.EndSession(ctx, session)
}

func (s sequencer) Login(ctx context.Context) (produce.Session, error) {
	g, err := s.membership.Grant(ctx)
	return produce.Session{ID: g.Session, Incarnation: g.Incarnation, Cluster: g.Cluster, Group: s.group}, err
}

// index implements fetch.Index.
type index struct{ *client.Client }

func (i index) Watch(ctx context.Context) (fetch.Watch, error) {
	stream, err := i.Client.Watch(ctx)
	if err != nil {
		return nil, err // a nil pointer in the interface would not be nil
	}
	return stream, nil
}

// taskStore returns the bucket of a share, for a task that the worker has just got.
func (a *Agent) taskStore(ctx context.Context, share string) (jobs.Store, error) {
	return a.stores.jobsStoreIn(ctx, a.incarnation(), share)
}

// taskSource implements jobs.Control.
type taskSource struct {
	client      *client.Client
	group       string
	incarnation func() uint32
}

func (s taskSource) Lease(ctx context.Context, memory int64, skip []string) (jobs.Task, error) {
	t, err := s.client.LeaseTask(ctx, memory, skip)
	kind := jobs.Kind(t.Kind.String())
	switch t.Kind {
	case controlpb.TaskKind_TASK_KIND_DELETION:
		kind = jobs.Deletion
	case controlpb.TaskKind_TASK_KIND_SWEEP:
		kind = jobs.Sweep
	case controlpb.TaskKind_TASK_KIND_COMPACTION:
		kind = jobs.Compaction
	case controlpb.TaskKind_TASK_KIND_LOG_COMPACTION:
		kind = jobs.LogCompaction
	}
	t.Output.Group, t.Output.ID.Incarnation = s.group, s.incarnation()
	out := jobs.Task{Number: t.Number, Kind: kind, Share: t.Share, Keys: t.Keys, Claim: t.Claim, Output: t.Output, Encrypt: t.Encrypt}
	for _, r := range t.Runs {
		out.Runs = append(out.Runs, jobs.Run(r))
	}
	return out, err
}

func (s taskSource) Report(ctx context.Context, task uint64, found []objstore.Info) (over bool, err error) {
	keys, sizes := make([]string, len(found)), make([]uint32, len(found))
	for i, o := range found {
		keys[i], sizes[i] = o.Key, uint32(min(o.Size, math.MaxUint32))
	}
	return s.client.ReportObjects(ctx, task, keys, sizes)
}

func (s taskSource) Finish(ctx context.Context, r jobs.Result) (over bool, refused int, err error) {
	result := client.TaskResult{Task: r.Task, Failed: r.Failed, Left: r.Left, Claimed: r.Claimed, Damaged: r.Damaged}
	for _, x := range r.Outputs {
		result.Outputs = append(result.Outputs, client.CompactedObject(x))
	}
	for _, x := range r.Partitions {
		result.Partitions = append(result.Partitions, client.CompactedPartition(x))
	}
	for _, x := range r.Ranges {
		result.Ranges = append(result.Ranges, client.CompactedRange(x))
	}
	return s.client.FinishTask(ctx, result)
}

func (s taskSource) Unchecked(ctx context.Context, skip []string) ([]segment.Check, error) {
	return s.client.Unchecked(ctx, skip)
}

func (s taskSource) Checked(ctx context.Context, share string, checks []segment.Check) error {
	return s.client.Checked(ctx, share, checks)
}

func (s taskSource) ReportMissing(ctx context.Context, share string, missing []segment.Location) error {
	return s.client.ReportMissing(ctx, share, missing)
}

func (s taskSource) LeaseTables(ctx context.Context) (table.Task, error) {
	return s.client.LeaseTables(ctx)
}

func (s taskSource) FinishTables(ctx context.Context, task uint64, results []table.Result) (over bool, refused []uint64, err error) {
	return s.client.FinishTables(ctx, task, results)
}

func (s taskSource) TakeSearch(ctx context.Context) (*search.Task, error) {
	t, err := s.client.TakeSearch(ctx)
	if errors.Is(err, client.ErrOlder) { // such a leader has no searches
		return &search.Task{}, nil
	}
	return t, err
}

func (s taskSource) FinishSearch(ctx context.Context, number uint64, result *searchpb.Result, fault string) error {
	return s.client.FinishSearch(ctx, number, result, fault)
}

// controlPlane implements broker.Control.
type controlPlane struct{ *client.Client }

func (c controlPlane) Call(ctx context.Context, call broker.Call) ([]byte, error) {
	answer, err := c.Client.Call(ctx, client.TunnelCall(call))
	if errors.Is(err, client.ErrInvalid) {
		err = fmt.Errorf("%w: %w", broker.ErrInvalid, err)
	} else if wrong := (*client.WrongLogin)(nil); errors.As(err, &wrong) {
		err = fmt.Errorf("%w: %w", broker.ErrLoginEnded, err)
	}
	return answer, err
}

var (
	_ produce.Sequencer = sequencer{}
	_ fetch.Index       = index{}
	_ broker.Control    = controlPlane{}
	_ jobs.Control      = taskSource{}

	// The roles use these optional interfaces only if they find them.
	_ jobs.Checker            = taskSource{}
	_ fetch.Reporter          = index{}
	_ produce.ProducerChecker = (*client.Client)(nil)
	_ jobs.TableSource        = taskSource{}
)
