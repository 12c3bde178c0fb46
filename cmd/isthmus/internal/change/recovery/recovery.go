// Package recovery appends late records: those that only the old cluster has after a failover or a promotion. The control plane counts
// each batch as it places it, so a repeated run adds no duplicate.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Source is a topic of the old cluster.
type Source interface {
	// Bounds returns the offsets between which a partition's records can be read now.
	Bounds(index int32) (start, end int64)
	// Read shows the batches with committed records between two offsets to each, with their first offsets. They may have further records.
	Read(ctx context.Context, index int32, from, end int64, each func(b record.Batch, base int64) error) error
	Close()
}

// Run appends the late records of one topic.
type Run struct {
	*cli.Operator
	Brokers         brokers.Config
	Late            *controlpb.LateTopic
	Source          Source
	DespiteErasures bool

	// A pair's old bucket sets these. Without the function, all records that Source shows are late.
	isLate  func(index int32) func(offset, producer int64) bool
	schemas []*controlpb.LateSchema

	producer *producer
	mu       sync.Mutex
	result   Result
}

// Result says what a run has done.
type Result struct {
	Topic    string `json:"topic"`
	Target   string `json:"target"`
	Appended int64  `json:"appended"`
	Expired  int64  `json:"offsets_expired"` // the old cluster had deleted them
	Waiting  int64  `json:"offsets_waiting"` // behind a transaction that is open in the old cluster
}

// partitionsAtOnce and batchesAtOnce bound the memory for records.
const partitionsAtOnce, batchesAtOnce = 16, 8

// Append appends the records. Even after an error, the result counts those that were acknowledged.
func (r *Run) Append(ctx context.Context) (Result, error) {
	r.result = Result{Topic: r.Late.GetTopic(), Target: r.Late.GetTarget()}
	target, err := r.prepareTarget()
	if err != nil {
		return r.result, err
	}
	if r.producer, err = newProducer(ctx, r.Brokers, target); err != nil {
		return r.result, err
	}
	defer r.producer.client.Close()
	// From here on no batch of an earlier run is placed, so the answer says for good how far those have come.
	progress, err := r.plan(r.schemas)
	if err != nil {
		return r.result, err
	}
	done := map[int32]int64{}
	for _, x := range progress.GetPartitions() {
		done[x.GetIndex()] = x.GetNext()
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(partitionsAtOnce)
	for _, p := range r.Late.GetPartitions() {
		group.Go(func() error {
			if err := r.appendPartition(ctx, p.GetIndex(), max(p.GetFrom(), done[p.GetIndex()]), p.GetEnd()); err != nil {
				return fmt.Errorf("partition %d: %w", p.GetIndex(), err)
			}
			return nil
		})
	}
	err = group.Wait()
	return r.result, err
}

// brief returns the part of a topic that the control plane needs to find it.
func brief(late *controlpb.LateTopic) *controlpb.LateTopic {
	config := map[string]string{"cleanup.policy": late.GetConfig()["cleanup.policy"]}
	return &controlpb.LateTopic{Origin: late.GetOrigin(), Name: late.GetName(), Share: late.GetShare(), Config: config}
}

func (r *Run) plan(schemas []*controlpb.LateSchema, steps ...*controlpb.RecoveryStep) (*controlpb.Recovery, error) {
	return change(r.Operator, &controlpb.ChangeLateRequest{
		Topic: brief(r.Late), Producer: r.producer.id, Steps: steps, Schemas: schemas, DespiteErasures: r.DespiteErasures,
	})
}

func (r *Run) count(add func(*Result)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	add(&r.result)
}

func (r *Run) appendPartition(ctx context.Context, index int32, from, end int64) error {
	start, readable := r.Source.Bounds(index)
	expired, waiting := max(min(start, end)-from, 0), max(end-max(readable, from), 0)
	if end -= waiting; from >= end {
		r.count(func(x *Result) { x.Waiting += waiting })
		return nil
	}
	w := &partitionWriter{Run: r, index: index, next: from}
	if r.isLate != nil {
		w.isLate = r.isLate(index)
	}
	err := r.Source.Read(ctx, index, from+expired, end, func(b record.Batch, base int64) error { return w.add(ctx, b, base, from, end) })
	if err == nil {
		err = w.flush(ctx)
	}
	if err == nil { // the last offsets may have no late records, and an erasure may have begun beside the last batches
		_, err = r.plan(nil, &controlpb.RecoveryStep{Index: index, Next: end})
	}
	r.count(func(x *Result) { x.Expired, x.Waiting = x.Expired+expired, x.Waiting+waiting })
	return err
}

// prepareTarget creates the topic that gets the records, and its partitions, as far as they are missing.
func (r *Run) prepareTarget() (t topic.Topic, err error) {
	ctx, cancel := context.WithTimeout(r.Life, cli.Timeout)
	defer cancel()
	name, partitions := r.Late.GetTarget(), r.Late.GetPartitionCount()
	t, exists, err := r.find(ctx, name)
	switch {
	case err != nil:
		return t, err
	case !exists:
		_, err = topics.Create(ctx, r.Operator, topics.New{Name: name, Partitions: partitions, Configs: r.newConfig()})
	case t.Partitions < partitions:
		err = topics.AddPartitions(ctx, r.Operator, name, partitions)
	}
	if err == nil {
		t, exists, err = r.find(ctx, name)
	}
	if err == nil && !exists {
		err = fmt.Errorf("topic %s has just been deleted", name)
	}
	if err == nil && t.Registry == "" && r.Late.GetRegistry() != "" {
		err = r.giveRegistry(ctx, t)
	}
	return t, err
}

func (r *Run) find(ctx context.Context, name string) (_ topic.Topic, exists bool, _ error) {
	found, err := r.Client.Topics(ctx, topic.Query{Names: []string{name}})
	if err != nil || len(found) != 1 {
		return topic.Topic{}, false, err
	}
	return found[0].Topic, found[0].Code == 0, nil
}

func (r *Run) newConfig() map[string]string {
	config := map[string]string{topic.ShareConfig: r.Late.GetShare()}
	if r.Late.GetTarget() == r.Late.GetTopic() {
		maps.Copy(config, r.Late.GetConfig())
		return config
	}
	// Nothing may expire before the application has looked at it.
	config["cleanup.policy"], config["retention.ms"], config["retention.bytes"] = "delete", "-1", "-1"
	if most := r.Late.GetConfig()["max.message.bytes"]; most != "" {
		config["max.message.bytes"] = most
	}
	return config
}

// giveRegistry lets the agents copy the schemas that the records name from their outside registry. They need a grant to write the topic.
func (r *Run) giveRegistry(ctx context.Context, t topic.Topic) error {
	group := r.Late.GetRegistryGroup()
	if group == "" {
		return errors.New("no group copies the schemas of the records: isthmus topic alter " + r.Late.GetTopic() + " --registry-group GROUP")
	}
	config, err := r.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	grant := client.AccessGrant{Group: group, Share: t.Share, Access: controlpb.RoleProduce, Topic: t.Name}
	if err := r.Client.PutGrant(ctx, grants.Named(grant, grants.WithOffers(config))); err != nil {
		return err
	}
	r.Note("group %s may now write %s, to copy its schemas from the registry %s", group, t.Name, r.Late.GetRegistry())
	return r.Client.AlterTopicSchemas(ctx, &controlpb.AlterTopicSchemasRequest{
		Topic: t.Name, Registry: new(r.Late.GetRegistry()), RegistryGroup: group, Promoted: new(true),
	})
}
