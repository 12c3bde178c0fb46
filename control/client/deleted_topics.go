package client

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// DeletedTopic is a deleted topic that can be restored.
type DeletedTopic struct {
	Name       string
	ID         topic.ID
	Share      string
	Partitions int32
	Bytes      int64
	Deleted    time.Time
	Until      time.Time        // it can be restored until then
	Mirror     *mirrorpb.Mirror `json:"-"` // nil: the topic is no mirror
}

// DeletedTopics lists deleted topics, latest first. It needs admin.
func (c *Client) DeletedTopics(ctx context.Context) ([]DeletedTopic, error) {
	got, err := controlpb.NewDeletedTopicsServiceClient(c.conn(always)).ListDeleted(ctx, &controlpb.ListDeletedRequest{})
	if err != nil {
		return nil, fmt.Errorf("list deleted topics: %w", err)
	}
	deleted := make([]DeletedTopic, len(got.GetTopics()))
	for i, t := range got.GetTopics() {
		if len(t.GetId()) != len(topic.ID{}) {
			return nil, fmt.Errorf("list deleted topics: %w: topic id of %d B", ErrInternal, len(t.GetId()))
		}
		deleted[i] = DeletedTopic{
			Name: t.GetName(), ID: topic.ID(t.GetId()), Share: t.GetShare(), Partitions: t.GetPartitions(), Bytes: t.GetBytes(),
			Deleted: time.UnixMilli(t.GetDeleted()).UTC(), Until: time.UnixMilli(t.GetUntil()).UTC(), Mirror: t.GetMirror(),
		}
	}
	return deleted, nil
}

// RestoreTopic restores a deleted topic, under its old name if name is empty. code is a Kafka error code, and reason explains it.
func (c *Client) RestoreTopic(ctx context.Context, id topic.ID, name string) (code int16, reason string, err error) {
	got, err := controlpb.NewDeletedTopicsServiceClient(c.conn(onlyIfRefused)).Restore(ctx, &controlpb.RestoreRequest{Id: id[:], Name: name})
	if err != nil {
		return 0, "", fmt.Errorf("restore topic %s: %w", id, err)
	}
	return int16(got.GetError()), got.GetReason(), nil
}

// PurgeTopic frees the records of a deleted topic, which then can't be restored.
func (c *Client) PurgeTopic(ctx context.Context, id topic.ID) (code int16, reason string, err error) {
	got, err := controlpb.NewDeletedTopicsServiceClient(c.conn(onlyIfRefused)).Purge(ctx, &controlpb.PurgeRequest{Id: id[:]})
	if err != nil {
		return 0, "", fmt.Errorf("purge topic %s: %w", id, err)
	}
	return int16(got.GetError()), got.GetReason(), nil
}
