package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/agent/internal/schemacopy"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// filterSchemas finds the schemas of records for the filters of mirrors. Owners in other accounts see its errors, so only the log has
// addresses.
type filterSchemas struct {
	control *client.Client
	inside  *contract.Cache
	outside map[string]*schemacopy.Values
	log     *wire.RateLog
}

func (a *Agent) filterSchemas() filterSchemas {
	inside := a.contracts
	if a.config.has("produce") { // filters must not use up the lookups and the memory that contracts need
		inside = contract.NewCache(contractSource{a.client}, int(a.config.Memory/32))
	}
	return filterSchemas{a.client, inside, a.outsideSchemas, wire.NewRateLog(a.log, 10*time.Minute)}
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
	values, err := f.outsideOf(from)
	if err != nil {
		return nil, err
	}
	s, err := values.Schema(ctx, from.GetTopic(), tag, since)
	if s == nil {
		return nil, err
	}
	return s, nil
}

// register implements mirror.Deps.RegisterSchema.
func (f filterSchemas) register(ctx context.Context, m *mirrorpb.Mirror, d filter.Derivation, from, derived *formats.Schema) (id int32, err error) {
	origin := &controlpb.Derivation{Source: from.Bundle().GetSchema().GetId(), Filter: m.GetVersion(), OfHeader: d.OfHeader()}
	if kafka := m.GetSource().GetKafka(); kafka != "" {
		if origin.Source, origin.Version, err = f.outside[kafka].Origin(ctx, m.GetSource().GetTopic(), d.Tag); err != nil {
			return 0, err
		}
	}
	id, err = f.control.DeriveSchema(ctx, &controlpb.DeriveSchemaRequest{TopicId: m.GetTopicId(), From: origin, Bundle: derived.Bundle()})
	if err != nil {
		return 0, f.refusal(m, d.OfHeader(), err)
	}
	return id, nil
}

// refusal returns what a mirror's owners may learn of why its schema wasn't registered.
func (f filterSchemas) refusal(m *mirrorpb.Mirror, ofHeader bool, err error) error {
	switch code := schema.CodeOf(err); {
	case code == schema.Unsupported, errors.Is(err, client.ErrOlder):
		return errors.New("a schema without the dropped fields " + base.NeedsUpgrade)
	case code == schema.Conflict && ofHeader:
		return filter.ErrHeaderSchemas
	case code == schema.NotPermitted: // the refusal would tell how much of its budget the group uses
		f.log.Warn(m.GetSource().GetTopic(), "cannot register a schema for a mirror", "topic", m.GetSource().GetTopic(), "error", err)
		return errors.New("the mirror has too many schemas, or its group has used up its --schema-bytes. The agent's log says which")
	case code != 0:
		return err
	}
	f.log.Warn(m.GetSource().GetTopic(), "cannot register a schema for a mirror", "topic", m.GetSource().GetTopic(), "error", err)
	return errors.New("the control plane doesn't register the mirror's schema, and the agent's log says why")
}

func (f filterSchemas) outsideOf(from *mirrorpb.Source) (*schemacopy.Values, error) {
	if values := f.outside[from.GetKafka()]; values != nil {
		return values, nil
	}
	return nil, fmt.Errorf("the agent's file for --source %s has no section registry: add it", from.GetKafka())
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
