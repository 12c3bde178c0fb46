package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Found is what only the old clusters have.
type Found struct {
	ClusterID string
	Topics    []*controlpb.LateTopic // by name
	Changes   []*controlpb.UndoneChange
	Forks     []*controlpb.Fork
	Unknown   error // why there may be more

	open map[uint32]func(context.Context, *Run) error // by incarnation. With the states themselves, callers would compile their maps again
}

// Find compares this cluster with its watched sources at Kafka, and with the old bucket of its pair.
func Find(o *cli.Operator) (f Found, _ error) {
	var today *controlpb.ListLateResponse
	var pair *controlpb.Pair
	if err := o.Within(func(ctx context.Context) (err error) {
		if today, err = o.Client.ListLate(ctx); err != nil || len(today.GetForks()) == 0 {
			return err
		}
		config, err := o.Client.AccessConfig(ctx)
		pair = config.Pair
		return err
	}); err != nil {
		return f, err
	}
	f = Found{ClusterID: today.GetClusterId(), Topics: today.GetTopics(), open: map[uint32]func(context.Context, *Run) error{}}
	for _, fault := range today.GetFaults() {
		f.Unknown = errors.Join(f.Unknown, fmt.Errorf("there may be more late records at %s", fault))
	}
	if pair != nil { // without it, a person has given the old bucket up
		f.Forks = today.GetForks()
	}
	for _, fork := range f.Forks {
		if err := f.addOld(o, pair, today, fork); err != nil {
			f.Unknown = errors.Join(f.Unknown, fmt.Errorf("the old bucket may have late records: %w", err))
		}
	}
	slices.SortStableFunc(f.Topics, func(a, b *controlpb.LateTopic) int { return strings.Compare(a.GetTopic(), b.GetTopic()) })
	return f, nil
}

func (f *Found) addOld(o *cli.Operator, pair *controlpb.Pair, today *controlpb.ListLateResponse, fork *controlpb.Fork) error {
	x, err := readOld(o.Life, pair, today, fork)
	if x == nil || err != nil {
		return err
	}
	f.open[fork.GetIncarnation()], f.Changes = x.open, append(f.Changes, x.Changes...)
	for some := range slices.Chunk(x.Topics, 100) {
		if err := o.Within(func(ctx context.Context) error {
			described, err := o.Client.ListLate(ctx, some...)
			f.Topics = append(f.Topics, described.GetTopics()...)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// Open prepares a run to read a topic that was found in the old bucket.
func (f *Found) Open(ctx context.Context, r *Run) error {
	return f.open[r.Late.GetOrigin().GetIncarnation()](ctx, r)
}

// Knows reports whether a name is a pattern, or that of a topic of this cluster or its TOPIC-late.
func Knows(o *cli.Operator, name string) (known bool, err error) {
	if strings.Contains(name, "*") {
		return true, nil
	}
	err = o.Within(func(ctx context.Context) error {
		found, err := o.Client.Topics(ctx, topic.Query{Names: []string{name, name + control.LateSuffix}})
		known = slices.ContainsFunc(found, func(t topic.Found) bool { return t.Code == 0 })
		return err
	})
	return known, err
}

// Discard gives up the late records of a topic, as far as they were listed.
func Discard(o *cli.Operator, late *controlpb.LateTopic) error {
	q := &controlpb.ChangeLateRequest{Topic: brief(late)}
	for _, p := range late.GetPartitions() {
		q.Steps = append(q.Steps, &controlpb.RecoveryStep{Index: p.GetIndex(), Next: p.GetEnd()})
	}
	_, err := change(o, q)
	return err
}

// DiscardFork gives up all that only an old incarnation has.
func DiscardFork(o *cli.Operator, f *controlpb.Fork) error {
	_, err := change(o, &controlpb.ChangeLateRequest{DiscardFork: f.GetIncarnation()})
	return err
}

func change(o *cli.Operator, q *controlpb.ChangeLateRequest) (progress *controlpb.Recovery, err error) {
	err = o.Within(func(ctx context.Context) error {
		progress, err = o.Client.ChangeLate(ctx, q)
		return err
	})
	return progress, err
}
