package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// positions returns where the readers begin. If the run writes, this is the end, so that it reads only its own
// records. Otherwise it is the beginning.
func (r *run) positions(ctx context.Context, produce, consume bool) (map[string]map[int32]kgo.Offset, error) {
	if !consume {
		return nil, nil
	}
	client, err := kgo.NewClient(r.config.connect(r.config.consumeBrokers())...)
	if err != nil {
		return nil, fmt.Errorf("connect to %v: %w", r.config.consumeBrokers(), err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	ends, err := listOffsets(ctx, admin.ListEndOffsets, r.config.topics(), produce)
	offsets := ends
	if err == nil && !produce {
		offsets, err = listOffsets(ctx, admin.ListStartOffsets, r.config.topics(), produce)
	}
	if err != nil {
		return nil, fmt.Errorf("list offsets of %v at %v: %w (run the produce benchmark first)", r.config.topics(), r.config.consumeBrokers(), err)
	}
	from := map[string]map[int32]kgo.Offset{}
	offsets.Each(func(o kadm.ListedOffset) {
		if from[o.Topic] == nil {
			from[o.Topic] = map[int32]kgo.Offset{}
		}
		from[o.Topic][o.Partition] = kgo.NewOffset().At(o.Offset)
		if end, ok := ends.Lookup(o.Topic, o.Partition); ok {
			r.available += end.Offset - o.Offset
		}
	})
	if !produce && r.available == 0 {
		return nil, fmt.Errorf("the topics %v are empty (run the produce benchmark first)", r.config.topics())
	}
	return from, nil
}

// ends returns the sum of the topics' end offsets.
func (r *run) ends(ctx context.Context) (int64, error) {
	client, err := kgo.NewClient(r.config.connect(r.config.Brokers)...)
	if err != nil {
		return 0, fmt.Errorf("connect to %v: %w", r.config.Brokers, err)
	}
	defer client.Close()
	admin, topics := kadm.NewClient(client), r.config.topics()
	var sum int64
	if r.config.Transactional {
		sum, err = sumAfterMarkers(ctx, admin.ListCommittedOffsets, admin.ListEndOffsets, topics)
	} else {
		sum, err = sumOffsets(ctx, admin.ListEndOffsets, topics)
	}
	if err != nil {
		return 0, fmt.Errorf("list the end offsets of %v: %w", topics, err)
	}
	return sum, nil
}

// offsetLister returns one kind of offset for each partition of some topics.
type offsetLister func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)

// sumAfterMarkers returns the sum of the end offsets once no transaction is open. Apache Kafka answers a commit before it writes the
// marker, and a marker that is still missing would count as a lost record.
func sumAfterMarkers(ctx context.Context, stable, ends offsetLister, topics []string) (int64, error) {
	for deadline := time.Now().Add(catchUp); ; {
		decided, err := sumOffsets(ctx, stable, topics)
		if err != nil {
			return 0, err
		}
		all, err := sumOffsets(ctx, ends, topics)
		if err != nil || all == decided {
			return all, err
		}
		if time.Now().After(deadline) {
			return 0, fmt.Errorf("a transaction is still open after %v", catchUp)
		}
		if !sched.Pause(ctx, 100*time.Millisecond) {
			return 0, ctx.Err()
		}
	}
}

func sumOffsets(ctx context.Context, list offsetLister, topics []string) (sum int64, err error) {
	offsets, err := listOffsets(ctx, list, topics, true)
	offsets.Each(func(o kadm.ListedOffset) { sum += o.Offset })
	return sum, err
}

// listOffsets asks for offsets until every partition has a leader, which takes a moment for new topics. If the cluster
// doesn't know a topic, it waits only for one that this run created.
func listOffsets(ctx context.Context, list offsetLister, topics []string, created bool) (kadm.ListedOffsets, error) {
	for deadline := time.Now().Add(catchUp); ; {
		offsets, err := list(ctx, topics...)
		if err == nil {
			err = offsets.Error()
		}
		missing := errors.Is(err, kerr.UnknownTopicOrPartition) && !created
		if missing || !kerr.IsRetriable(err) || time.Now().After(deadline) || !sched.Pause(ctx, 100*time.Millisecond) {
			return offsets, err
		}
	}
}
