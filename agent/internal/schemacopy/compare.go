package schemacopy

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// samples is how many ids a trusted registry is asked for in turn, beside the highest.
const samples = 3

// knownIDs are the ids of the registry that topics have.
type knownIDs struct {
	builtIn map[int32]int32
	listed  time.Time                   // zero: builtIn is outdated
	equal   map[int32][sha256.Size]byte // by built-in id: the registry's last answer that was found equal
	turn    int
	differs int32 // was last found with another schema
}

// knownIDs returns them, the highest first.
func (c *Copier) knownIDs(ctx context.Context) ([]int32, error) {
	k := &c.known
	if !c.trusted || time.Since(k.listed) > retryInterval {
		topics, err := c.poll(ctx, true)
		if err != nil {
			return nil, err
		}
		before := k.equal
		k.builtIn, k.equal, k.listed = map[int32]int32{}, map[int32][sha256.Size]byte{}, time.Now()
		for _, t := range topics {
			for _, s := range t.GetSchemas() {
				if s.GetOutsideId() != 0 {
					k.builtIn[s.GetOutsideId()], k.equal[s.GetId()] = s.GetId(), before[s.GetId()]
				}
			}
		}
	}
	return slices.SortedFunc(maps.Keys(k.builtIn), func(a, b int32) int { return int(b - a) }), nil
}

// compare returns a fault unless the registry answers, and is the one that was copied from. It may lack some ids, since its owners may
// delete schemas.
func (c *Copier) compare(ctx context.Context) error {
	ids, err := c.knownIDs(ctx)
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		return c.registry.get(ctx, "/schemas/types", new([]string))
	}
	k, least := &c.known, len(ids)
	if c.trusted && len(ids) > 1+samples {
		k.turn = (k.turn + samples) % (len(ids) - 1)
		ids, least = slices.Concat(ids[:1], ids[1+k.turn:], ids[1:1+k.turn]), 1+samples
	} else if at := slices.Index(ids, k.differs); at > 0 { // so that each retry costs one request
		ids[0], ids[at] = ids[at], ids[0]
	}
	var lost error = &fault{public: "the registry has none of the schemas that were copied from it: if it was wiped, restore it"}
	for i, id := range ids {
		if i >= least && lost == nil {
			break
		}
		switch err := c.compareID(ctx, id); {
		case err == nil:
			lost = nil
		case faultOf(err) == nil || !faultOf(err).unfit:
			return err
		case lost != nil && !errors.Is(err, errAbsent):
			lost = err
		}
	}
	return lost
}

// compareID compares here, and not at the control plane: another schema under this id may be one that must not leave.
func (c *Copier) compareID(ctx context.Context, id int32) error {
	theirs, _, err := c.registry.bundle(ctx, idPath(id))
	if err != nil {
		return err
	}
	encoded, err := proto.Marshal(theirs)
	builtIn, sum := c.known.builtIn[id], sha256.Sum256(encoded)
	if err != nil || c.known.equal[builtIn] == sum {
		return err
	}
	ours, err := c.control.FindSchema(ctx, &controlpb.FindSchemaRequest{Id: builtIn})
	if err != nil {
		c.known.listed = time.Time{} // its topic may be gone
		return fmt.Errorf("read the copy of schema %d: %w", id, err)
	}
	want, err := normalForms(ours.GetBundle())
	if err != nil {
		return fmt.Errorf("read the copy of schema %d: %w", id, err)
	}
	if got, err := normalForms(theirs); err != nil || !slices.Equal(got, want) {
		c.known.differs = id
		differs := anotherSchema(id, err)
		c.doubt.Store(faultOf(differs))
		c.differences.Add(1)
		return differs
	}
	c.known.equal[builtIn] = sum
	return nil
}

func anotherSchema(id int32, cause error) error {
	return &fault{public: fmt.Sprintf("the registry has another schema under the id %d than was copied: if it was wiped or replaced, restore it", id), cause: cause}
}

// normalForms is equal for all spellings of a schema and its references.
func normalForms(b *schemapb.Bundle) (forms []string, err error) {
	parts, _, err := formats.Canonical(b, false)
	if err != nil {
		return nil, err
	}
	for _, p := range parts {
		forms = append(forms, p.Normal)
	}
	slices.Sort(forms)
	return append(slices.Compact(forms), b.GetSchema().GetType()), nil
}

// store gives a topic a schema. A refusal becomes a fault.
func (c *Copier) store(ctx context.Context, w want, got found) error {
	q := c.about(w)
	q.Bundle, q.Version, q.OutsideId, q.Guid = got.bundle, got.version, got.named.ID, got.named.GUIDBytes()
	err := c.control.CopySchema(ctx, q)
	if schema.CodeOf(err) == schema.Conflict {
		return anotherSchema(got.named.ID, err)
	}
	if err = refusal(err); faultOf(err) == nil {
		c.known.listed = time.Time{}
	}
	return err
}

// refusal turns a lasting refusal of the control plane into a fault.
func refusal(err error) error {
	switch schema.CodeOf(err) {
	case 0, schema.NotYet, schema.TooOften, schema.Unsupported:
		return err
	case schema.NotPermitted:
		return &fault{"its topic or the group's budget for schemas is full", err, true}
	}
	return &fault{"the control plane refuses it, and the agent's log says why", err, true}
}
