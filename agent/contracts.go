package agent

import (
	"bytes"
	"context"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// contractSource implements contract.Source.
type contractSource struct{ *client.Client }

func (a *Agent) newContracts() *contract.Cache {
	return contract.NewCache(contractSource{a.client}, int(a.config.Memory/8))
}

func (s contractSource) Values(ctx context.Context, t *topic.Topic) (map[int32]contract.Listed, error) {
	found, err := s.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: t.Name})
	switch {
	case schema.CodeOf(err) == schema.NoSubject, err == nil && !bytes.Equal(found[0].GetTopicId(), t.ID[:]):
		return nil, topic.ErrUnknown
	case err != nil:
		return nil, err
	}
	ids := map[int32]contract.Listed{}
	for _, w := range found[0].GetWanted() {
		if !w.GetKey() && !w.GetMissing() && w.GetId() != 0 {
			ids[w.GetId()] = contract.Listed{Wanted: true}
		}
	}
	for _, e := range found[0].GetSchemas() {
		if e.GetKey() {
			continue
		}
		ids[e.GetId()] = contract.Listed{Lasting: e.GetUsed() || ids[e.GetId()].Lasting}
		if e.GetOutsideId() != 0 {
			ids[e.GetOutsideId()] = contract.Listed{Lasting: e.GetUsed()}
		}
	}
	return ids, nil
}

func (s contractSource) Find(ctx context.Context, t *topic.Topic, tag schema.Tag) (*schemapb.Bundle, error) {
	found, err := s.FindSchema(ctx, &controlpb.FindSchemaRequest{TopicId: t.ID[:], Id: tag.ID, Guid: tag.GUIDBytes()})
	switch code := schema.CodeOf(err); {
	case code == schema.NoSchema:
		return nil, nil
	case code == schema.NotYet && len(found.GetSights()) > 0:
		return nil, contract.ErrWanted
	}
	return found.GetBundle(), err
}

func (contractSource) Parse(b *schemapb.Bundle) (contract.Schema, error) { return formats.Parse(b) }
