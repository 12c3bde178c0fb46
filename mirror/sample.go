package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

const (
	sampleBytes   = 1 << 20 // of one fetch
	sampleTimeout = 30 * time.Second

	// The formats of a topic are those of the last formatOffsets of formatPartitions partitions.
	formatOffsets, formatPartitions = 100, 4
	// samplesAtOnce bounds the fetches for all questions, and so their memory.
	samplesAtOnce = 4
)

// sample reads a few records of a source, apart from those that are copied.
type sample struct {
	name, clusterID string
	id              topic.ID
	partitions      []remote.Partition
	fetch           func(context.Context, remote.Partition, *kmsg.FetchRequest) (*kmsg.FetchResponse, error)
	checker         *record.Checker
}

// openSample finds a topic's partitions. kafka is empty for a topic of this cluster.
func (r *Runner) openSample(ctx context.Context, kafka, name string) (*sample, error) {
	s := &sample{name: name, checker: r.checker}
	if kafka == "" {
		s.fetch = func(ctx context.Context, _ remote.Partition, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
			return r.deps.Read(ctx, req)
		}
		t, err := r.deps.Describe(ctx, name)
		copy(s.id[:], t.GetId())
		for _, p := range t.GetPartitions() {
			s.partitions = append(s.partitions, remote.Partition{Start: p.GetStart(), Stable: p.GetStable()})
		}
		return s, err
	}
	return s, s.openAt(ctx, r.clusters[kafka])
}

func (s *sample) openAt(ctx context.Context, cluster *remote.Cluster) error {
	s.fetch = func(ctx context.Context, p remote.Partition, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
		req.MinBytes = 0 // Kafka then waits only for tiered storage
		return cluster.Fetch(ctx, p.Leader, true, req)
	}
	v, err := cluster.Survey(ctx, []string{s.name})
	if err != nil {
		return err
	}
	t := v.Topics[s.name]
	s.clusterID, s.id, s.partitions, err = v.ClusterID, t.ID, t.Partitions, t.Err
	for _, p := range t.Partitions {
		err = cmp.Or(err, p.Err)
	}
	return err
}

// read visits the records of one fetch. It returns the offset after them, and their size.
func (s *sample) read(ctx context.Context, index int, from int64, visit func(record.Content) error) (next int64, bytes int, _ error) {
	got, err := s.fetchAt(ctx, index, from)
	if err != nil {
		return from, 0, err
	}
	next, err = rows.Each(got, from, s.checker, visit)
	return next, len(got.RecordBatches), err
}

func (s *sample) fetchAt(ctx context.Context, index int, from int64) (*kmsg.FetchResponseTopicPartition, error) {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(index), from, sampleBytes
	req.IsolationLevel, req.MinBytes, req.MaxBytes, req.MaxWaitMillis = 1, 1, sampleBytes, 2000
	req.Topics = []kmsg.FetchRequestTopic{{Topic: s.name, TopicID: s.id, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	resp, err := s.fetch(ctx, s.partitions[index], req)
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || resp.Topics[0].TopicID != s.id || len(resp.Topics[0].Partitions) != 1 {
		return nil, errors.New("the source's answer lacks a partition that was asked for")
	}
	got := &resp.Topics[0].Partitions[0]
	if got.ErrorCode != 0 {
		return nil, fmt.Errorf("a fetch of topic %s fails with %w", s.name, kerr.ErrorForCode(got.ErrorCode))
	}
	return got, nil
}

// addFormats counts how the newest values of some topics are written. Only these counts leave the agent. A topic that can't be read
// before ctx ends gets none.
func (r *Runner) addFormats(ctx context.Context, kafka string, topics []*mirrorpb.SourceTopic) {
	var reading errgroup.Group
	reading.SetLimit(samplesAtOnce)
	for _, t := range topics {
		reading.Go(func() (err error) {
			if t.GetFault() == "" {
				t.Formats, err = r.formatsOf(ctx, kafka, t.GetName())
			}
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		r.deps.Log.Info("cannot tell how the values of a source are written", "source", kafka, "error", err)
	}
}

func (r *Runner) formatsOf(ctx context.Context, kafka, name string) (*mirrorpb.Formats, error) {
	if err := r.sampling.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer r.sampling.Release(1)
	s, err := r.openSample(ctx, kafka, name)
	if err != nil {
		return nil, err
	}
	counts, left := &mirrorpb.Formats{}, formatPartitions
	for i, p := range s.partitions {
		if p.Start >= p.Stable || left == 0 {
			continue
		}
		left--
		if _, _, err := s.read(ctx, i, max(p.Start, p.Stable-formatOffsets), func(c record.Content) error {
			filter.CountFormat(counts, c)
			return nil
		}); err != nil {
			return nil, err
		}
	}
	return counts, nil
}
