// Package contracttest has a contract.Source for tests. Each of its schemas accepts exactly its own text as a payload.
package contracttest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Delay is how long an answer is on its way.
const Delay = 10 * time.Millisecond

// Source gives all topics the same schemas. The zero value has none.
type Source struct {
	Schemas  sync.Map // from int32 to Schema
	Away     atomic.Bool
	Restores atomic.Uint32
	Reads    atomic.Int64
}

// Schema is one of a topic. Without a text, it can't be parsed.
type Schema struct {
	Type, Text        string
	Key, Used, Wanted bool
}

// GUID returns that of an id.
func GUID(id int32) string { return fmt.Sprintf("%016d", id) }

func (s *Source) answer() error {
	s.Reads.Add(1)
	if time.Sleep(Delay); s.Away.Load() {
		return errors.New("the control plane is away")
	}
	return nil
}

// Values implements contract.Source.
func (s *Source) Values(context.Context, *topic.Topic) (map[int32]contract.Listed, error) {
	ids := map[int32]contract.Listed{}
	for id, x := range s.Schemas.Range {
		if !x.(Schema).Key {
			ids[id.(int32)] = contract.Listed{Lasting: x.(Schema).Used, Wanted: x.(Schema).Wanted}
		}
	}
	return ids, s.answer()
}

// Find implements contract.Source.
func (s *Source) Find(_ context.Context, _ *topic.Topic, tag schema.Tag) (b *schemapb.Bundle, _ error) {
	for id, x := range s.Schemas.Range {
		if id, x := id.(int32), x.(Schema); id == tag.ID || GUID(id) == string(tag.GUID[:]) {
			if x.Wanted {
				return nil, contract.ErrWanted
			}
			b = &schemapb.Bundle{Schema: &schemapb.Schema{Id: id, Guid: []byte(GUID(id)), Type: x.Type, Text: x.Text}}
		}
	}
	return b, s.answer()
}

// Parse implements contract.Source.
func (*Source) Parse(b *schemapb.Bundle) (contract.Schema, error) {
	if b.GetSchema().GetText() == "" {
		return nil, errors.New("no text")
	}
	return parsed{b.GetSchema()}, nil
}

// Incarnation implements contract.Source.
func (s *Source) Incarnation() uint32 { return s.Restores.Load() }

type parsed struct{ of *schemapb.Schema }

func (p parsed) Type() string { return p.of.GetType() }

func (p parsed) Check(payload []byte) error {
	if string(payload) != p.of.GetText() {
		return errors.New("another payload")
	}
	return nil
}
