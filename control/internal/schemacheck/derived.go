package schemacheck

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// DeriveCommand returns the command that gives a mirror a derived schema, and that schema's GUID.
func DeriveCommand(q *controlpb.DeriveSchemaRequest, step Step) (_ *controlpb.SchemasCommand, _ schema.GUID, err error) {
	var c *Candidate
	if err = CheckSize(q.GetBundle()); err == nil {
		err = step(func() (err error) { c, err = Parse(q.GetBundle(), nil, false); return err })
	}
	if err != nil {
		return nil, schema.GUID{}, err
	}
	from := &controlpb.Derivation{
		Source: q.GetFrom().GetSource(), Version: q.GetFrom().GetVersion(), Filter: q.GetFrom().GetFilter(), OfHeader: q.GetFrom().GetOfHeader(),
	}
	add := &controlpb.AddDerivedSchema{Schemas: c.Schemas, From: from}
	return &controlpb.SchemasCommand{TopicId: q.GetTopicId(), Op: &controlpb.SchemasCommand_Derive{Derive: add}}, c.GUID(), nil
}
