package control

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// schemaLevel is the first feature level at which agents name the schemas of their records in commits, and check contracts.
const schemaLevel = 4

// Registry returns the schema registry without access control, for reads that aren't made on behalf of a caller.
func (s *State) Registry() *registry.Registry { return &s.schemas }

// SchemasFor returns the schema registry as a caller may see it. A person must also name a group, to say which group's subjects to use.
// Reads report their progress to the callback visited, which may pause them to let commands run (see paced.Read).
func (s *State) SchemasFor(who access.Caller, group string, visited func(entries int)) registry.View {
	return s.schemas.For(s.access.SchemaCaller(who, group), visited)
}

func unpaced(int) {}

// schemaCallerOf describes a session's agent to access control, as a caller that claims to be an admin. The claim holds if the
// agent's binding gives that right, or if the cluster has no bindings.
func (s *State) schemaCallerOf(x *session) access.Caller {
	who := s.callerOf(x)
	who.Admin = true
	return who
}

// changeSchemas applies a command to the schema registry. The state can't check a person's rights, so the leader has done that.
func (s *State) changeSchemas(c *controlpb.SchemasCommand, by *controlpb.Author, r *Result) {
	who := access.Caller{Admin: true}
	x, known := s.sessions.byID.Get(c.GetSession())
	if known {
		who = s.schemaCallerOf(x)
	}
	execute, err := s.SchemasFor(who, c.GetGroup(), unpaced).Prepare(c, by)
	switch {
	case s.rules < base.SchemaRules:
		err = schema.Errorf(schema.Unsupported, "the schema registry %s", base.NeedsUpgrade)
	case c.GetSession() != 0 && (!known || x.ended):
		err = schema.Errorf(schema.NotYet, "the agent's session has ended: try again")
	case c.GetGroup() != "" && !s.isGroup(c.GetGroup()):
		err = schema.Errorf(schema.NoSubject, "there is no group %.80q", c.GetGroup())
	case execute != nil:
		execute()
		if id, ok := topicID(c.GetTopicId()); ok {
			if c.GetDerive() != nil { // the schema takes the version of its source's
				s.inheritSchemas(s.mirrors.of(id), s.topics.byID[id])
			}
			s.schemasChanged(id)
		}
	}
	if err != nil {
		r.Code, r.Reason, r.Number = kafka.InvalidRequest, err.Error(), uint64(schema.CodeOf(err))
	}
}

// schemasFit records that a topic uses the schemas of a row's records. It reports whether the row may be placed.
func (pl *placement) schemasFit(row int) bool {
	if pl.session.level < schemaLevel && pl.state.schemas.Of(pl.topic.topic.ID).GetContract() {
		return false
	}
	return pl.notes == nil || pl.schemas.Give(pl.notes, row, &pl.topic.topic)
}

// WithSchemas returns a topic with its contract and outside registry filled in. The cluster's schema registry stores both.
func (s *State) WithSchemas(t topic.Topic) topic.Topic {
	x := s.schemas.Of(t.ID)
	t.Contract, t.Registry = x.GetContract(), x.GetRegistry()
	return t
}

// MayProduce reports whether a group has a grant to write a topic.
func (s *State) MayProduce(group string, t *topic.Topic) bool {
	return s.access.NeedsNoGrant(t.Share) || s.clock.Now() < s.access.ProduceUntil(group, t.Share, t.Name)
}

// FieldWords implements access.Lookups.
func (h accessHost) FieldWords(id topic.ID) (words string, listed bool) {
	return h.s.schemas.Words(id), h.s.schemas.Of(id).GetListFields()
}

// registryHost implements registry.Host.
type registryHost struct{ accessHost }

func (h registryHost) Time() int64 { return h.s.clock.StateTime }

func (h registryHost) ShareOf(id topic.ID) string {
	if t := h.s.topicWithID(id[:]); t != nil {
		return t.Share
	}
	return ""
}

func (h registryHost) Changed(t *topic.Topic) { h.s.topics.changed(t) }

func (h registryHost) Record(by *controlpb.Author, t *topic.Topic, group, detail string) {
	if t != nil {
		h.s.access.Record(access.TopicEvent(by, t, detail))
		return
	}
	e := access.TopicEvent(by, &topic.Topic{}, detail)
	e.Group = group
	h.s.access.Record(e)
}

// Charge counts the bytes of schemas against a budget. Schemas that people add count against the share's pool. So a share's owners and the
// groups that they have invited can together store only as much as one group.
func (h registryHost) Charge(payer string, bytes int64) {
	if share, ok := registry.PayingShare(payer); ok {
		h.s.budgets.poolOf(share).add(schemaBudget, bytes)
	} else {
		h.s.budgets.of(payer).add(schemaBudget, bytes)
	}
}

func (h registryHost) Room(payer string, bytes int64) error {
	const ofShare = schema.MaxClusterBytes / poolsPart
	share, isShare := registry.PayingShare(payer)
	switch pool := h.s.budgets.pools[share]; {
	case isShare && pool != nil && pool.of[schemaBudget]+bytes > ofShare:
		return schema.Errorf(schema.NotPermitted, "the schemas that people and invited groups have added in share %s take all of their %d MiB: delete some permanently", share, ofShare>>20)
	case !isShare && !h.s.hasRoom(payer, schemaBudget, bytes):
		return &schema.Error{Code: schema.NotPermitted, Message: fmt.Sprintf("this needs %d bytes, but %s", bytes, h.s.budgetUse(payer, schemaBudget))}
	}
	return nil
}
