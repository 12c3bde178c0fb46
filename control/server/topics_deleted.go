package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ListDeleted lists the deleted topics that can be restored, latest first.
func (s *service) ListDeleted(ctx context.Context, _ *controlpb.ListDeletedRequest) (*controlpb.ListDeletedResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	answer := &controlpb.ListDeletedResponse{}
	s.read(func(st *control.State, visited func(int)) {
		for d := range st.DeletedTopics() {
			if visited(1 + int(d.Topic.Partitions)); !rights.SeesShare(d.Topic.Share) {
				continue
			}
			answer.Topics = append(answer.Topics, &controlpb.DeletedTopic{
				Name: d.Topic.Name, Id: slices.Clone(d.Topic.ID[:]), Share: d.Topic.Share, Partitions: d.Topic.Partitions,
				Bytes: d.Bytes, Deleted: d.Deleted, Until: d.Until, Mirror: restoredMirror(st, d.Topic.ID),
			})
		}
	})
	slices.SortStableFunc(answer.Topics, func(a, b *controlpb.DeletedTopic) int { return cmp.Compare(b.GetDeleted(), a.GetDeleted()) })
	return answer, nil
}

// restoredMirror returns a deleted topic's mirror as a restore would leave it, or nil. The source may have another name by now.
func restoredMirror(st *control.State, id topic.ID) *mirrorpb.Mirror {
	m := proto.CloneOf(st.MirrorOf(id))
	if from := m.GetSource(); from.GetKafka() == "" && len(from.GetTopicId()) == len(id) {
		if source, ok := st.TopicByID(topic.ID(from.GetTopicId())); ok {
			from.Topic = source.Name
		}
	}
	return m
}

// Restore restores a deleted topic.
func (s *service) Restore(ctx context.Context, r *controlpb.RestoreRequest) (*controlpb.RestoreResponse, error) {
	result, err := s.changeDeleted(ctx, r.GetId(), &controlpb.Command{Op: &controlpb.Command_RestoreTopic{
		RestoreTopic: &controlpb.RestoreTopicCommand{Id: r.GetId(), Name: r.GetName()},
	}})
	return &controlpb.RestoreResponse{Error: int32(result.Code), Reason: result.Reason}, err
}

// Purge frees the records of a deleted topic.
func (s *service) Purge(ctx context.Context, r *controlpb.PurgeRequest) (*controlpb.PurgeResponse, error) {
	result, err := s.changeDeleted(ctx, r.GetId(), &controlpb.Command{Op: &controlpb.Command_PurgeTopic{PurgeTopic: &controlpb.PurgeTopicCommand{Id: r.GetId()}}})
	return &controlpb.PurgeResponse{Error: int32(result.Code), Reason: result.Reason}, err
}

func (s *service) changeDeleted(ctx context.Context, id []byte, c *controlpb.Command) (result control.Result, err error) {
	who, rights, err := s.authorizeRights(ctx, access.CallDecide)
	if err != nil {
		return result, err
	}
	if !rights.Admin {
		s.node.Peek(func(st *control.State) {
			result.Code, result.Reason = st.CheckOwnersDeleted(who, id, c.GetRestoreTopic())
		})
		if result.Code != 0 {
			return result, nil
		}
	}
	c.By = s.author(who)
	results, err := s.node.Propose(ctx, c)
	if err != nil {
		return result, fmt.Errorf("change a deleted topic: %w", err)
	}
	return results[0], nil
}
