package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/agent/internal/schemacopy"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// filterSchemas finds the schemas of records for the filters of mirrors. Owners in other accounts see its errors, so only the log has
// addresses.
type filterSchemas struct {
	inside  *contract.Cache
	outside map[string]*schemacopy.Values
	log     *wire.RateLog
}

func (a *Agent) filterSchemas() filterSchemas {
	inside := a.contracts
	if a.config.has("produce") { // filters must not use up the lookups and the memory that contracts need
		inside = contract.NewCache(contractSource{a.client}, int(a.config.Memory/32))
	}
	return filterSchemas{inside, a.outsideSchemas, wire.NewRateLog(a.log, 10*time.Minute)}
}

// find implements mirror.Deps.Schema.
func (f filterSchemas) find(ctx context.Context, from *mirrorpb.Source, tag schema.Tag, since time.Time) (filter.Schema, error) {
	if from.GetKafka() == "" {
		s, err := f.inside.Schema(ctx, topicOf(from), tag, since)
		if err != nil || s == nil {
			return nil, f.public(ctx, from, err)
		}
		return s.(filter.Schema), nil // contractSource parses with package formats
	}
	values := f.outside[from.GetKafka()]
	if values == nil {
		return nil, fmt.Errorf("the agent's file for --source %s has no section registry: add it", from.GetKafka())
	}
	s, err := values.Schema(ctx, from.GetTopic(), tag, since)
	if s == nil {
		return nil, err
	}
	return s, nil
}

func topicOf(from *mirrorpb.Source) *topic.Topic {
	t := &topic.Topic{Name: from.GetTopic()}
	copy(t.ID[:], from.GetTopicId())
	return t
}

// public returns what owners may see of an error of the control plane.
func (f filterSchemas) public(ctx context.Context, from *mirrorpb.Source, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, contract.ErrWanted):
		return contract.ErrWanted
	case errors.Is(err, topic.ErrUnknown):
		return errors.New("the source is gone, or the agent's group may not see its schemas")
	case ctx.Err() != nil && !errors.Is(err, contract.ErrUnreadable):
		return errors.New("the control plane has not answered yet")
	}
	public := errors.New("the control plane doesn't tell the source's schemas, and the agent's log says why")
	if errors.Is(err, contract.ErrUnreadable) {
		public = contract.ErrUnreadable
	}
	f.log.Warn(from.GetTopic(), "cannot read a schema for a filter", "topic", from.GetTopic(), "error", err)
	return public
}
