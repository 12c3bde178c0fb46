// Package erasure drives the search for records to erase, and starts their erasure. Workers search in parts, and only this package knows
// the whole search, so the cluster stores no value that was searched for.
//
// Search changes nothing. Start writes the tombstones that compacted topics need, and names the offsets to the control plane.
package erasure

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
)

// Cluster is the control plane.
type Cluster interface {
	PlanSearch(ctx context.Context, topic string, since int64) (*controlpb.PlanSearchResponse, error)
	SearchPart(ctx context.Context, r *controlpb.SearchPartRequest) (*searchpb.Result, error)
	DeletedTopics(ctx context.Context) ([]client.DeletedTopic, error)
	Erasures(ctx context.Context) ([]*controlpb.Receipt, error)
	Erasure(ctx context.Context, number uint64) (*controlpb.Receipt, error)
	StartErasure(ctx context.Context, r *controlpb.StartErasureRequest) (number uint64, err error)
}

// Brokers write tombstones.
type Brokers interface {
	// Check returns an error unless tombstones can be written to a topic.
	Check(ctx context.Context, topic string, id []byte) error
	// Write writes tombstones, and sets their offsets.
	Write(ctx context.Context, topic string, all []Tombstone) error
}

// Erasure is one run of the command.
type Erasure struct {
	Cluster Cluster
	Brokers Brokers
	Waiting *progress.Waiting

	Topics    []string
	Late      []string            // from LateTopics
	Condition *searchpb.Condition // nil: Partition and Offsets name the records
	Partition int32
	Offsets   offsets.Set
	Now       bool // tables expire their snapshots at once

	task      *progress.Task
	parts     *semaphore.Weighted // that are being searched, in all topics
	mu        sync.Mutex          // held while a result is handled
	searches  []*topicSearch
	ofValue   []int64 // how many records each value has found, with the histories of their keys
	heldBytes int     // the memory of all held results
	keyBytes  int     // the memory of all keys
}

// Search finds the records.
func (e *Erasure) Search(ctx context.Context) error {
	e.task = progress.Begin(ctx, "searching")
	defer e.task.End()
	if err := e.plan(ctx); err != nil {
		return err
	}
	e.ofValue = make([]int64, max(search.Count(e.Condition), 1))
	e.parts = semaphore.NewWeighted(partsAtOnce)
	if err := inParallel(ctx, e.searches, e.findMatches); err != nil {
		return err
	}
	if err := e.checkFields(); err != nil {
		return err
	}
	if err := inParallel(ctx, e.searches, e.findHistories); err != nil {
		return err
	}
	if err := e.patiently(ctx, func(ctx context.Context) (string, error) { return "", e.adoptUnjudged(ctx) }); err != nil {
		return err
	}
	return e.findDeleted(ctx)
}

// inParallel works on as many topics as it takes to keep the workers busy with small ones.
func inParallel[T any](ctx context.Context, topics []T, work func(context.Context, T) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(partsAtOnce)
	for _, t := range topics {
		group.Go(func() error { return work(ctx, t) })
	}
	return group.Wait()
}

// adoptUnjudged erases the unjudged records that a running erasure names anyway. If a topic has lost them before a mirror without the
// field, they would make this erasure incomplete. Merely ignoring them would let it be done before they are gone.
func (e *Erasure) adoptUnjudged(ctx context.Context) error {
	doubtful := map[string]*topicSearch{}
	for _, t := range e.searches {
		if slices.ContainsFunc(t.partitions, func(p partition) bool { return len(p.unjudged) > 0 }) {
			doubtful[string(t.id())] = t
		}
	}
	if len(doubtful) == 0 {
		return nil
	}
	all, err := e.Cluster.Erasures(ctx)
	if err != nil {
		return err
	}
	isDoubtful := func(t *controlpb.ErasedTopic) bool { return doubtful[string(t.GetTopicId())] != nil }
	for _, r := range all {
		if r.GetErasure().GetEnded() != 0 || !slices.ContainsFunc(r.GetErasure().GetRequest().GetTopics(), isDoubtful) {
			continue
		}
		if r, err = e.Cluster.Erasure(ctx, r.GetErasure().GetNumber()); err != nil {
			return err
		}
		for _, named := range r.GetErasure().GetRequest().GetTopics() {
			if isDoubtful(named) {
				doubtful[string(named.GetTopicId())].adopt(named.GetPartitions())
			}
		}
	}
	return nil
}

// findDeleted finds the deleted mirrors, and their deleted mirrors, because the user should know that they can't be restored afterwards.
func (e *Erasure) findDeleted(ctx context.Context) error {
	var deleted []client.DeletedTopic
	err := e.patiently(ctx, func(ctx context.Context) (_ string, err error) {
		deleted, err = e.Cluster.DeletedTopics(ctx)
		return "", err
	})
	for _, t := range e.searches {
		var sources [][]byte
		for _, c := range t.plan.GetCopies() {
			sources = append(sources, c.GetTopicId())
		}
		for ; len(sources) > 0; sources = sources[1:] {
			for _, d := range deleted {
				if source := d.Mirror.GetSource(); source.GetKafka() == "" && bytes.Equal(source.GetTopicId(), sources[0]) {
					t.deleted, sources = append(t.deleted, d.Name), append(sources, d.ID[:])
				}
			}
		}
	}
	return err
}

// plan fixes the ends of all topics. It leaves out the mirrors of other named topics, which a pattern often includes, because they follow anyway.
func (e *Erasure) plan(ctx context.Context) error {
	plans, faults, follows := map[string]*controlpb.PlanSearchResponse{}, map[string]error{}, map[string]bool{}
	names := slices.Concat(e.Topics, e.Late)
	err := inParallel(ctx, names, func(ctx context.Context, name string) error {
		plan, err := e.planTopic(ctx, name)
		e.mu.Lock()
		defer e.mu.Unlock()
		plans[name], faults[name] = plan, err
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	for _, name := range names {
		if follows[name] || faults[name] != nil {
			continue
		}
		for _, c := range plans[name].GetCopies() {
			follows[c.GetTopic()] = true
		}
		e.searches = append(e.searches, newTopicSearch(name, plans[name]))
	}
	for _, name := range names {
		if !follows[name] && faults[name] != nil {
			return faults[name]
		}
	}
	return nil
}

// planTopic waits until a mirror of Kafka has caught up. In a compacted topic it also waits for the transactions before the ends, because
// they decide which record of a key is the newest.
func (e *Erasure) planTopic(ctx context.Context, name string) (plan *controlpb.PlanSearchResponse, _ error) {
	var since int64
	err := e.patiently(ctx, func(ctx context.Context) (string, error) {
		now, err := e.Cluster.PlanSearch(ctx, name, since)
		if err != nil {
			return "", err
		}
		if since == 0 {
			since = now.GetTime()
		}
		if plan == nil && now.GetBehind() != "" {
			return "mirror " + name + " must catch up first: " + now.GetBehind(), nil
		}
		if plan == nil {
			plan = now
		}
		for i, p := range now.GetPartitions()[:min(len(now.GetPartitions()), len(plan.GetPartitions()))] {
			if plan.GetCompacted() && p.GetStable() < plan.GetPartitions()[i].GetEnd() {
				return fmt.Sprintf("a transaction is open in %s/%d (isthmus transaction list shows it)", name, i), nil
			}
		}
		return "", nil
	})
	return plan, err
}

// Check returns an error if Start could not give every key its tombstone.
func (e *Erasure) Check(ctx context.Context) error {
	for _, t := range e.searches {
		keys := t.undeleted()
		if len(keys) == 0 {
			continue
		}
		if t.plan.GetOfKafka() {
			return t.notDeletedAtSource(keys)
		}
		if err := e.Brokers.Check(ctx, t.name, t.id()); err != nil {
			return fmt.Errorf("topic %s is compacted, so its keys need tombstones, which a broker must write: %w", t.name, err)
		}
	}
	return nil
}

// checkCopies refuses to go on if a mirror was restored during the search, because it may have records that no other copy has. A restored
// mirror is stopped, and a new one follows and has only what its source has.
func (e *Erasure) checkCopies(ctx context.Context, t *topicSearch) error {
	return e.patiently(ctx, func(ctx context.Context) (string, error) {
		now, err := e.Cluster.PlanSearch(ctx, t.name, t.plan.GetTime())
		for _, c := range now.GetCopies() {
			if slices.ContainsFunc(t.plan.GetCopies(), func(x *controlpb.SearchCopy) bool { return bytes.Equal(x.GetTopicId(), c.GetTopicId()) }) {
				continue
			}
			if c.GetStopped() {
				return "", fmt.Errorf("a mirror of topic %s was restored during the search: run the command again", t.name)
			}
		}
		return "", err
	})
}

// ErrAfterTombstones is wrapped by the errors of Start once a tombstone may have been written.
var ErrAfterTombstones = errors.New("tombstones may have been written, so consumers may take the keys for deleted")

// ErrUncertain is wrapped by the errors of Start after which the erasure may exist.
var ErrUncertain = errors.New("it is unknown whether the erasure has started")

// Start writes the tombstones, and starts the erasure.
func (e *Erasure) Start(ctx context.Context) (number uint64, err error) {
	e.task = progress.Begin(ctx, "starting the erasure")
	defer e.task.End()
	r := &controlpb.StartErasureRequest{
		Token: make([]byte, 16), Incarnation: e.searches[0].plan.GetIncarnation(), Fields: e.Condition.GetFields(), Values: int32(search.Count(e.Condition)), Now: e.Now,
	}
	rand.Read(r.Token)
	if err := inParallel(ctx, e.searches, e.checkCopies); err != nil {
		return 0, err
	}
	if slices.ContainsFunc(e.searches, func(t *topicSearch) bool { return len(t.undeleted()) > 0 }) {
		defer func() {
			if err != nil {
				err = fmt.Errorf("%w\n%w", err, ErrAfterTombstones)
			}
		}()
	}
	for _, t := range e.searches {
		if err := e.deleteKeys(ctx, t); err != nil {
			return 0, err
		}
		r.Topics = append(r.Topics, t.erased())
	}
	err = e.patiently(ctx, func(ctx context.Context) (_ string, err error) {
		number, err = e.Cluster.StartErasure(ctx, r)
		return "", err
	})
	if _, refused := errors.AsType[*client.Refused](err); err != nil && !refused {
		err = fmt.Errorf("%w\n%w", err, ErrUncertain)
	}
	return number, err
}
